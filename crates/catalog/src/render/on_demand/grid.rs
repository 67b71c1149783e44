//! Pure: where the on-demand segments and the GOPs of a generation start.
//!
//! Every node derives the full playlists from this, so it depends only on the plan and the probe.

use std::ops::Range;

use protocol::media::probe::Probe;
use protocol::media::{FrameRange, SHORTEST_SEGMENT_MS};

use super::Stream;
use crate::render::generation::Generation;

/// Keyframes of a copied source that are closer than this many frames, or than a GOP if that is
/// shorter, are not keyframes of the other renditions. It covers the encoder's look-ahead and delay.
const KEYFRAME_DISTANCE: u32 = 28;

/// The on-demand segments of a stream of `parent`, in source frames. Empty if there is no such
/// stream.
pub fn segments(parent: &Generation, probe: &Probe, stream: Stream) -> Vec<FrameRange> {
    let grid = Grid::of(parent, probe, stream);
    (0..grid.count)
        .map(|segment| grid.frames(segment..segment + 1))
        .collect()
}

/// The first frames of the GOPs in `frames`, which consists of whole on-demand segments.
pub fn keyframes(parent: &Generation, probe: &Probe, frames: FrameRange) -> Vec<u64> {
    if !parent.keeps_top() {
        let gop = u64::from(parent.gop_frames.max(1));
        let numbers = frames.start.div_ceil(gop)..frames.end.div_ceil(gop);
        return numbers.map(|number| number * gop).collect();
    }
    // The choice of keyframes depends on both ends of the parent's segment.
    let cuts = &parent.cuts;
    let first = cuts.partition_point(|cut| *cut <= frames.start);
    let after = cuts.partition_point(|cut| *cut < frames.end);
    let around = FrameRange {
        start: cuts[first.saturating_sub(1)],
        end: cuts.get(after).copied().unwrap_or(probe.video.frames),
    };
    let apart = parent.gop_frames.clamp(1, KEYFRAME_DISTANCE);
    let mut keys = parent.keys(probe, around, apart.into());
    keys.retain(|key| (frames.start..frames.end).contains(key));
    keys
}

/// The on-demand segments of one stream.
pub(super) struct Grid {
    pub(super) count: u32,
    starts: Starts,
    frames: u64,
}

enum Starts {
    Every(u64),
    Listed(Vec<u64>),
}

impl Grid {
    pub(super) fn of(parent: &Generation, probe: &Probe, stream: Stream) -> Self {
        let (frames, rate) = (probe.video.frames, probe.video.frame_rate);
        let shortest = rate.frames_in_ms(SHORTEST_SEGMENT_MS);
        let listed = |starts: Vec<u64>| (starts.len() as u64, Starts::Listed(starts));
        let (count, starts) = match stream {
            Stream::Video(position) if usize::from(position) >= parent.renditions.len() => {
                listed(Vec::new())
            }
            Stream::Video(_) if parent.keeps_top() => {
                listed(starts_at_keyframes(parent, probe, shortest))
            }
            Stream::Video(_) => {
                let gop = u64::from(parent.gop_frames.max(1));
                (regular_count(frames, gop, shortest), Starts::Every(gop))
            }
            Stream::Audio if parent.audio.is_empty() => listed(Vec::new()),
            Stream::Audio if parent.keeps_top() => listed(parent.cuts.clone()),
            Stream::Audio => {
                // The worker measures audio in nanoseconds, which can round differently.
                let length = u64::from(parent.segment_frames.max(1));
                let count = regular_count(
                    rate.frame_to_ns(frames),
                    rate.frame_to_ns(length).max(1),
                    SHORTEST_SEGMENT_MS * 1_000_000,
                );
                (count, Starts::Every(length))
            }
        };
        Self {
            count: u32::try_from(count).unwrap_or(u32::MAX),
            starts,
            frames,
        }
    }

    /// The source frames of consecutive segments.
    pub(super) fn frames(&self, segments: Range<u32>) -> FrameRange {
        FrameRange {
            start: self.start(segments.start),
            end: self.start(segments.end),
        }
    }

    /// The first frame of a segment, or the end of the video if there is no such segment.
    pub(super) fn start(&self, segment: u32) -> u64 {
        match &self.starts {
            _ if segment >= self.count => self.frames,
            Starts::Every(length) => u64::from(segment) * length,
            Starts::Listed(starts) => starts[segment as usize],
        }
    }
}

/// The number of segments of `length` in `total`. A tail below `shortest` joins the one before it.
fn regular_count(total: u64, length: u64, shortest: u64) -> u64 {
    (total / length + u64::from(total % length >= shortest)).max(1)
}

/// Starts a segment at each cut and at the keyframes between them. Very short GOPs of the source are
/// grouped, because every render has a start-up cost.
fn starts_at_keyframes(parent: &Generation, probe: &Probe, shortest: u64) -> Vec<u64> {
    let end = probe.video.frames;
    let least = (u64::from(parent.gop_frames) * 3 / 4).max(shortest);
    let mut cuts = parent.cuts.iter().copied().peekable();
    let mut starts: Vec<u64> = Vec::new();
    for key in keyframes(parent, probe, FrameRange { start: 0, end }) {
        let is_cut = cuts.next_if_eq(&key).is_some();
        let next_cut = cuts.peek().copied().unwrap_or(end);
        let is_due = starts.last().is_none_or(|last| key >= last + least);
        if is_cut || (is_due && key + shortest <= next_cut) {
            starts.push(key);
        }
    }
    starts
}
