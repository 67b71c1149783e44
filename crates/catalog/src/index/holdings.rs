//! Pure: index of originals by their project and the places that hold them.

use protocol::id::VideoId;

use crate::archive::index::ArchiveIndex;
use crate::library::video::Video;
use crate::persistent::{Map, Set};
use crate::placement::Holding;

/// All complete originals, including sidecar files and those in the trash.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct HoldingIndex {
    /// The originals of each holding, and their total size.
    groups: Map<Holding, (Set<VideoId>, u128)>,
    pub(crate) archived: ArchiveIndex,
}

impl HoldingIndex {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Holding, &Set<VideoId>, u64)> {
        self.groups.iter().map(|(holding, (videos, bytes))| {
            (holding, videos, u64::try_from(*bytes).unwrap_or(u64::MAX))
        })
    }

    /// Updates the index when `old` is replaced by `new` in the library.
    pub(super) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        self.replace(old, new, false);
    }

    pub(super) fn link_trash(&mut self, video: &Video) {
        self.replace(None, Some(video), true);
    }

    pub(super) fn unlink_trash(&mut self, video: &Video) {
        self.replace(Some(video), None, true);
    }

    fn replace(&mut self, old: Option<&Video>, new: Option<&Video>, is_in_trash: bool) {
        self.archived.updated(old, new);
        let entry = |video: &Video| {
            let holding = Holding {
                is_listed: video.is_listed() && !is_in_trash,
                is_in_trash,
                ..Holding::of(video)?
            };
            Some((holding, video.id, u128::from(video.size_bytes)))
        };
        let (old, new) = (old.and_then(entry), new.and_then(entry));
        if old == new {
            return;
        }
        if let Some((holding, id, size_bytes)) = old
            && let Some((videos, bytes)) = self.groups.get_mut(&holding)
            && videos.remove(&id)
        {
            *bytes -= size_bytes;
            if videos.is_empty() {
                self.groups.remove(&holding);
            }
        }
        if let Some((holding, id, size_bytes)) = new {
            let (videos, bytes) = self.groups.entry(holding).or_default();
            if videos.insert(id) {
                *bytes += size_bytes;
            }
        }
    }
}
