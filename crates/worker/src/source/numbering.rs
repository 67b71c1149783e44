//! Pure: finds the number in the video of each decoded frame, from its timestamp or by counting.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

use container::mp4::samples::Runs;
use protocol::media::FrameRate;

/// The frames of an index. Each of them, hidden or not, is given to the decoder with the timestamp
/// of its rank.
#[derive(Debug, Clone)]
pub(crate) struct IndexedFrames {
    pub(super) runs: Runs,
    /// The number in the video of the first frame of `runs`.
    pub(super) first: u64,
    /// Start of each frame of `runs`, if the rate is variable.
    pub(super) starts_ns: Option<Arc<[u64]>>,
}

/// How frames are numbered.
#[derive(Debug)]
pub(crate) enum Method {
    /// By the rank in their timestamps.
    Ranks(IndexedFrames),
    /// By counting through these ranks, which ascend. The index's order can then be wrong.
    CountedRanks(IndexedFrames, Vec<u64>),
    /// By counting the frames of a demuxer.
    Counted,
    /// Like `Counted`, at a variable rate. The decoder's count can differ from this one, the probe's.
    CountedVariable(u64),
    /// By a demuxer's timestamps, at a constant rate.
    Timed,
}

/// Numbers the frames of one decoder.
#[derive(Debug)]
pub(crate) struct Numbering {
    method: Method,
    rate: FrameRate,
    /// The number of the next frame, or its position in the counted ranks.
    next: u64,
    /// The first and the latest timestamp.
    span: Option<(u64, u64)>,
    first_gap: Option<u64>,
}

impl Numbering {
    pub(crate) const fn new(method: Method, rate: FrameRate) -> Self {
        Self {
            method,
            rate,
            next: 0,
            span: None,
            first_gap: None,
        }
    }

    pub(crate) const fn rate(&self) -> FrameRate {
        self.rate
    }

    /// The number of the next frame, which has the timestamp `pts`; `None` if it is hidden.
    pub(crate) fn number(&mut self, pts: Option<u64>) -> Option<u64> {
        let (rate, span) = (self.rate, self.span);
        if let Some(pts) = pts {
            self.span = Some((span.map_or(pts, |(first, _)| first), pts));
        }
        let later = pts.zip(span).filter(|(pts, (_, latest))| pts > latest);
        let frame = match &self.method {
            Method::Ranks(index) => return index.frame(rate.ns_to_frame(pts?)),
            Method::CountedRanks(index, ranks) => {
                if span.is_none() {
                    // The decoder leaves out the leading frames of an open GOP.
                    let own = rate.ns_to_frame(pts?);
                    self.next = ranks.partition_point(|rank| *rank < own) as u64;
                }
                let rank = ranks.get(usize::try_from(self.next).ok()?);
                self.next += 1;
                index.frame(*rank?)?
            }
            Method::Timed => {
                let own = later.map(|(pts, (first, _))| rate.ns_to_frame(pts.abs_diff(first)));
                let frame = own.unwrap_or(self.next);
                self.next = self.next.max(frame + 1);
                return Some(frame);
            }
            Method::Counted | Method::CountedVariable(_) => {
                self.next += 1;
                self.next - 1
            }
        };
        if later.is_some_and(|(pts, (_, latest))| rate.ns_to_frame(pts - latest) > 1) {
            self.first_gap.get_or_insert(frame);
        }
        Some(frame)
    }

    /// The first counted frame after a gap in the timestamps. If frames are lost, it is there.
    pub(crate) const fn first_gap(&self) -> Option<u64> {
        self.first_gap
    }

    /// Whether a number that is left out means that a frame is lost.
    pub(crate) const fn is_exact(&self) -> bool {
        !matches!(self.method, Method::CountedVariable(_))
    }

    /// Whether fewer frames have been counted at a variable rate than the probe has found.
    pub(crate) const fn is_short(&self) -> bool {
        matches!(self.method, Method::CountedVariable(count) if self.next < count)
    }

    /// Whether decoded frames lack their presentation times.
    pub(crate) const fn replaces_timestamps(&self) -> bool {
        self.index().is_some()
    }

    /// The timestamp for `frame`. With an index, it counts from the first frame of the video.
    pub(crate) fn pts(&self, frame: u64) -> Option<u64> {
        let Some(index) = self.index() else {
            return Some(self.span?.0 + self.rate.frame_to_ns(frame));
        };
        match &index.starts_ns {
            Some(starts) => {
                let position = usize::try_from(frame.checked_sub(index.first)?).ok()?;
                starts.get(position).copied()
            }
            None => Some(self.rate.frame_to_ns(frame)),
        }
    }

    /// The frame at the constant rate that first shows `frame`, which is the latest or a lost one.
    pub(crate) fn output_frame(&self, frame: u64) -> u64 {
        let ns = match self.method {
            Method::CountedVariable(_) => self.span.map(|(first, latest)| latest.abs_diff(first)),
            _ => self.index().and_then(|_| self.pts(frame)),
        };
        ns.map_or(frame, |ns| self.rate.ns_to_frame(ns))
    }

    const fn index(&self) -> Option<&IndexedFrames> {
        match &self.method {
            Method::Ranks(index) | Method::CountedRanks(index, _) => Some(index),
            Method::Counted | Method::CountedVariable(_) | Method::Timed => None,
        }
    }
}

impl IndexedFrames {
    /// The number in the video of the frame with `rank`; `None` if it is hidden.
    pub(super) fn frame(&self, rank: u64) -> Option<u64> {
        Some(self.first + self.runs.frame_of(rank)?)
    }
}
