//! Pure: index of in-place files by folder and path.

use std::collections::BTreeMap;
use std::ops::Bound;

use protocol::id::VideoId;

use crate::library::in_place::Loss;
use crate::library::video::Video;

/// Maps each in-place file to its video. Videos whose file was replaced are not indexed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct InPlaceIndex(BTreeMap<Box<str>, BTreeMap<Box<str>, VideoId>>);

impl InPlaceIndex {
    pub(crate) fn find(&self, folder: &str, path: &str) -> Option<VideoId> {
        self.0.get(folder)?.get(path).copied()
    }

    /// The videos in a folder, sorted by path and starting after `path`.
    pub(crate) fn after(&self, folder: &str, path: Option<&str>) -> impl Iterator<Item = VideoId> {
        let from = path.map_or(Bound::Unbounded, Bound::Excluded);
        let files = self.0.get(folder).into_iter();
        let files = files.flat_map(move |files| files.range::<str, _>((from, Bound::Unbounded)));
        files.map(|(_, id)| *id)
    }

    /// The videos under the directory `path`, sorted by path. An empty `path` means the whole
    /// storage.
    pub(crate) fn below(&self, storage: &str, path: &str) -> impl Iterator<Item = VideoId> {
        let (from, to) = if path.is_empty() {
            (String::new(), Bound::Unbounded)
        } else {
            // `0` is the character after `/`, so this range covers every path with the prefix.
            (format!("{path}/"), Bound::Excluded(format!("{path}0")))
        };
        let files = self.0.get(storage).into_iter();
        let files = files.flat_map(move |files| {
            let to = match &to {
                Bound::Excluded(to) => Bound::Excluded(to.as_str()),
                _ => Bound::Unbounded,
            };
            files.range::<str, _>((Bound::Included(from.as_str()), to))
        });
        files.map(|(_, id)| *id)
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        let (before, after) = (old.and_then(place), new.and_then(place));
        if before == after {
            return;
        }
        if let (Some((folder, path)), Some(old)) = (before, old)
            && let Some(files) = self.0.get_mut(folder)
        {
            // Remove the entry only if it still belongs to this video. Another video may have taken
            // over the path.
            if files.get(path) == Some(&old.id) {
                files.remove(path);
            }
            if files.is_empty() {
                self.0.remove(folder);
            }
        }
        if let (Some((folder, path)), Some(new)) = (after, new) {
            let files = self.0.entry(folder.into()).or_default();
            files.insert(path.into(), new.id);
        }
    }
}

fn place(video: &Video) -> Option<(&str, &str)> {
    let place = video.in_place.as_deref()?;
    let is_replaced = place.missing.is_some_and(|it| it.why == Loss::Replaced);
    (!is_replaced).then_some((&place.folder, &place.path))
}
