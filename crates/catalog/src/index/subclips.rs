//! Pure: index of subclips by video and by the generations that hold their files.

use protocol::id::{GenerationId, SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::time::Timestamp;

use super::{link, unlink};
use crate::editing::subclip::Subclip;
use crate::persistent::{Map, Set};

/// Subclips by video and by generation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SubclipIndex {
    /// The subclips of each video in the order that a user chose. Subclips without a position
    /// follow, sorted by in point.
    pub(crate) by_video: Map<VideoId, Set<SubclipSortKey>>,
    by_file: Set<(GenerationId, SubclipId)>,
}

/// Sort key of a subclip within its video.
pub(crate) type SubclipSortKey = (u32, FrameRange, Timestamp, SubclipId);

fn sort_key(subclip: &Subclip) -> SubclipSortKey {
    let rank = subclip.rank.unwrap_or(u32::MAX);
    (rank, subclip.frames, subclip.created_at, subclip.id)
}

impl SubclipIndex {
    pub(crate) fn with_file(&self, file: GenerationId) -> impl Iterator<Item = SubclipId> {
        let from = self.by_file.range((file, SubclipId::LEAST)..);
        from.map_while(move |(other, id)| (*other == file).then_some(*id))
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Subclip>, new: Option<&Subclip>) {
        if let Some(old) = old {
            unlink(&mut self.by_video, &old.video, &sort_key(old));
            for file in old.files().ids() {
                self.by_file.remove(&(file, old.id));
            }
        }
        if let Some(new) = new {
            link(&mut self.by_video, new.video, sort_key(new));
            for file in new.files().ids() {
                self.by_file.insert((file, new.id));
            }
        }
    }
}
