//! The timeline of a rendition's track.

use protocol::media::{FrameRate, SHORTEST_SEGMENT_MS};
use protocol::worker::LadderTask;

use crate::encode::gop::SegmentGrid;

/// Converts timestamps of frames after the gate to ticks, GOPs and segments.
#[derive(Debug, Clone)]
pub(crate) struct TrackClock {
    pub(super) rate: FrameRate,
    pub(super) grid: SegmentGrid,
}

impl TrackClock {
    pub(crate) fn new(task: &LadderTask) -> Self {
        let video = &task.probe.video;
        let rate = video.frame_rate;
        Self {
            rate,
            grid: if task.cuts.is_empty() {
                let shortest = rate.frames_in_ms(SHORTEST_SEGMENT_MS);
                let (gop, segment) = (task.gop_frames.into(), task.segment_frames.into());
                let grid = SegmentGrid::new(video.frames, gop, segment, shortest);
                if task.by_index {
                    grid
                } else {
                    // Make the first segment short, so that playback starts early. A video that is
                    // rendered in pieces does not need this, because its first piece is equally
                    // short.
                    grid.with_short_first(video.frames, shortest)
                }
            } else {
                SegmentGrid::irregular(&task.cuts, &task.keys, task.first_segment)
            },
        }
    }

    pub(crate) const fn with_grid(rate: FrameRate, grid: SegmentGrid) -> Self {
        Self { rate, grid }
    }

    /// Ticks per second. This is the numerator of the frame rate, so that each frame lasts a whole
    /// number of ticks and no time is rounded.
    pub(crate) fn timescale(&self) -> u32 {
        self.rate.num()
    }

    pub(crate) fn ticks(&self, ns: u64) -> u64 {
        self.frame_ticks(self.rate.ns_to_frame(ns))
    }

    pub(crate) fn gop(&self, ns: u64) -> u64 {
        self.grid.gop(self.rate.ns_to_frame(ns))
    }

    pub(super) fn segment(&self, ns: u64) -> u64 {
        self.grid.segment(self.rate.ns_to_frame(ns))
    }

    /// Start of `frame` in ticks.
    pub(crate) fn frame_ticks(&self, frame: u64) -> u64 {
        frame.saturating_mul(self.rate.den().into())
    }

    /// End in ticks of a track whose last frame is displayed at `ns`.
    pub(super) fn end(&self, ns: u64) -> u64 {
        self.ticks(ns.saturating_add(self.rate.frame_to_ns(1)))
    }
}
