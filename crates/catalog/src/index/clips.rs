//! Pure: index of subclips by video and by the generations that hold their files.

use protocol::id::{ClipId, GenerationId, VideoId};
use protocol::media::FrameRange;
use protocol::time::Timestamp;

use super::{link, unlink};
use crate::editing::subclip::Clip;
use crate::persistent::{Map, Set};

/// Subclips by video and by generation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ClipIndex {
    /// The subclips of each video in the order that a user chose. Subclips without a position
    /// follow, sorted by in point.
    pub(crate) by_video: Map<VideoId, Set<ClipSortKey>>,
    pub(crate) by_generation: Map<GenerationId, ClipId>,
}

/// Sort key of a subclip within its video.
pub(crate) type ClipSortKey = (u32, FrameRange, Timestamp, ClipId);

fn sort_key(clip: &Clip) -> ClipSortKey {
    let rank = clip.rank.unwrap_or(u32::MAX);
    (rank, clip.frames, clip.created_at, clip.id)
}

impl ClipIndex {
    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Clip>, new: Option<&Clip>) {
        let generations = |clip: &Clip| [clip.rendering, clip.rendered].into_iter().flatten();
        if let Some(old) = old {
            unlink(&mut self.by_video, &old.video, &sort_key(old));
            for generation in generations(old) {
                self.by_generation.remove(&generation);
            }
        }
        if let Some(new) = new {
            link(&mut self.by_video, new.video, sort_key(new));
            for generation in generations(new) {
                self.by_generation.insert(generation, new.id);
            }
        }
    }
}
