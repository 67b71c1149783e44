//! Pure: index of originals by their project and the nodes that hold them.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::VideoId;

use super::{link, unlink};
use crate::library::video::Video;
use crate::placement::Holding;

/// All complete originals, including sidecar files and those in the trash.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct HoldingIndex(BTreeMap<Holding, BTreeSet<VideoId>>);

impl HoldingIndex {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Holding, &BTreeSet<VideoId>)> {
        self.0.iter()
    }

    /// Updates the index when `old` is replaced by `new` in the library.
    pub(super) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        let entry = |video: &Video| Some((Holding::of(video)?, video.id));
        let (old, new) = (old.and_then(entry), new.and_then(entry));
        if old == new {
            return;
        }
        if let Some((holding, id)) = old {
            unlink(&mut self.0, &holding, &id);
        }
        if let Some((holding, id)) = new {
            link(&mut self.0, holding, id);
        }
    }

    pub(super) fn link_trash(&mut self, video: &Video) {
        if let Some(holding) = in_trash(video) {
            link(&mut self.0, holding, video.id);
        }
    }

    pub(super) fn unlink_trash(&mut self, video: &Video) {
        if let Some(holding) = in_trash(video) {
            unlink(&mut self.0, &holding, &video.id);
        }
    }
}

fn in_trash(video: &Video) -> Option<Holding> {
    Some(Holding {
        is_listed: false,
        ..Holding::of(video)?
    })
}
