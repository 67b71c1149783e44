//! Pure: index of in-place files by folder and path, and by essence hash.

use std::ops::Bound;

use protocol::id::{BlobHash, VideoId};

use crate::library::in_place::Loss;
use crate::library::video::Video;
use crate::persistent::{Map, Set};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct InPlaceIndex {
    /// Maps each file to the video that owns it. Videos whose file was replaced are not indexed.
    by_path: Map<Box<str>, Map<Box<str>, VideoId>>,
    by_essence: Set<(BlobHash, Option<VideoId>)>,
    /// Pairs of a video that owns a file and a video that shares it.
    followers: Set<(VideoId, Option<VideoId>)>,
}

impl InPlaceIndex {
    pub(crate) fn with_essence(&self, essence: BlobHash) -> impl Iterator<Item = VideoId> {
        videos_with(&self.by_essence, essence)
    }

    /// The videos that share the file of `owner`.
    pub(crate) fn followers(&self, owner: VideoId) -> impl Iterator<Item = VideoId> {
        videos_with(&self.followers, owner)
    }

    pub(crate) fn find(&self, folder: &str, path: &str) -> Option<VideoId> {
        self.by_path.get(folder)?.get(path).copied()
    }

    /// The videos in a folder, sorted by path and starting after `path`.
    pub(crate) fn after(&self, folder: &str, path: Option<&str>) -> impl Iterator<Item = VideoId> {
        let from = path.map_or(Bound::Unbounded, Bound::Excluded);
        let files = self.by_path.get(folder).into_iter();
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
        let files = self.by_path.get(storage).into_iter();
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
        if let Some(old) = old
            && let Some(location) = old.in_place.as_deref()
        {
            if let Some(essence) = location.essence {
                self.by_essence.remove(&(essence, Some(old.id)));
            }
            if let Some(owner) = location.follows {
                self.followers.remove(&(owner, Some(old.id)));
            }
        }
        if let Some(new) = new
            && let Some(location) = new.in_place.as_deref()
        {
            let id = Some(new.id);
            self.by_essence
                .extend(location.essence.map(|key| (key, id)));
            self.followers.extend(location.follows.map(|key| (key, id)));
        }
        let (before, after) = (old.and_then(location), new.and_then(location));
        if before == after {
            return;
        }
        if let (Some((folder, path)), Some(old)) = (before, old)
            && let Some(files) = self.by_path.get_mut(folder)
        {
            // Remove the entry only if it still belongs to this video. Another video may have taken
            // over the path.
            if files.get(path) == Some(&old.id) {
                files.remove(path);
            }
            if files.is_empty() {
                self.by_path.remove(folder);
            }
        }
        if let (Some((folder, path)), Some(new)) = (after, new) {
            let files = self.by_path.entry(folder.into()).or_default();
            files.insert(path.into(), new.id);
        }
    }
}

/// The videos that are paired with `key`. No pair contains `None`; it is the lower bound of the range.
fn videos_with<K: Ord + Copy>(
    pairs: &Set<(K, Option<VideoId>)>,
    key: K,
) -> impl Iterator<Item = VideoId> {
    let pairs = pairs.range((key, None)..);
    pairs.map_while(move |(other, id)| id.filter(|_| *other == key))
}

fn location(video: &Video) -> Option<(&str, &str)> {
    let location = video.in_place.as_deref()?;
    let is_replaced = location.missing.is_some_and(|it| it.why == Loss::Replaced);
    (!is_replaced && location.follows.is_none()).then_some((&location.folder, &location.path))
}
