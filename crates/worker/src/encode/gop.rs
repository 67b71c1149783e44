//! Pure: where the GOPs and segments of a track start.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

/// The GOP and segment boundaries of a track. They are either regular, in any unit counted from the
/// first frame (frames, nanoseconds, samples), or aligned with the source's keyframes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SegmentGrid {
    gop: u64,
    segment: u64,
    last_segment: u64,
    /// Whether the first GOP is a segment of its own.
    has_short_first: bool,
    boundaries: Option<Boundaries>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Boundaries {
    /// Starts of the segments, in order.
    starts: Arc<[u64]>,
    /// Starts of the GOPs, in order; every segment starts with one.
    keys: Arc<[u64]>,
    /// Number of the first segment.
    number: u64,
}

impl SegmentGrid {
    /// A track of `total` units with a GOP every `gop` units and a segment every `segment` units. A
    /// last segment shorter than `shortest` is merged into the one before it, because players stall
    /// on segments of a few frames.
    pub fn new(total: u64, gop: u64, segment: u64, shortest: u64) -> Self {
        let (gop, segment) = (gop.max(1), segment.max(1));
        let tail = total % segment;
        let full = total / segment;
        let last_segment = match tail {
            0 => full.saturating_sub(1),
            _ if tail < shortest && full > 0 => full - 1,
            _ => full,
        };
        Self {
            gop,
            segment,
            last_segment,
            has_short_first: false,
            boundaries: None,
        }
    }

    /// Makes the first GOP a separate segment, so that playback can start early. This applies only
    /// if at least `shortest` of the track's `total` units remain after it.
    #[must_use]
    pub fn with_short_first(self, total: u64, shortest: u64) -> Self {
        Self {
            has_short_first: self.gop < self.segment && total >= self.gop + shortest,
            ..self
        }
    }

    /// Segments that start at `starts`, numbered from `number`, and GOPs that start at `keys`.
    pub fn irregular(starts: &[u64], keys: &[u64], number: u64) -> Self {
        Self {
            gop: u64::MAX,
            segment: u64::MAX,
            last_segment: u64::MAX,
            has_short_first: false,
            boundaries: Some(Boundaries {
                starts: starts.into(),
                keys: keys.into(),
                number,
            }),
        }
    }

    /// Number of the GOP that contains unit `at`.
    pub fn gop(&self, at: u64) -> u64 {
        match &self.boundaries {
            None => at / self.gop,
            Some(boundaries) => index_at(&boundaries.keys, at),
        }
    }

    /// Number of the segment that contains unit `at`.
    pub fn segment(&self, at: u64) -> u64 {
        match &self.boundaries {
            None if self.has_short_first && at < self.gop => 0,
            None => (at / self.segment).min(self.last_segment) + u64::from(self.has_short_first),
            Some(boundaries) => boundaries.number + index_at(&boundaries.starts, at),
        }
    }
}

/// Index of the last start up to `at`, or of the first start if `at` is before all of them.
fn index_at(starts: &[u64], at: u64) -> u64 {
    let next = starts.partition_point(|start| *start <= at).max(1);
    next as u64 - 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_and_gops_start_at_the_given_frames() {
        let grid = SegmentGrid::irregular(&[100, 230, 300], &[100, 150, 230, 300, 390], 7);
        let segments = [100, 229, 230, 299, 300, 419].map(|at| grid.segment(at));
        assert_eq!(segments, [7, 7, 8, 8, 9, 9]);
        let mut gops = vec![100];
        for at in 101..420 {
            if grid.gop(at) != grid.gop(at - 1) {
                gops.push(at);
            }
        }
        assert_eq!(gops, [100, 150, 230, 300, 390]);
        assert_eq!((grid.segment(3), grid.gop(3)), (7, 0));
    }

    #[test]
    fn segments_are_regular_and_a_short_last_one_is_merged() {
        let long = SegmentGrid::new(400, 50, 150, 13);
        assert_eq!([0, 149, 150, 399].map(|at| long.segment(at)), [0, 0, 1, 2]);
        let short = SegmentGrid::new(310, 50, 150, 13);
        assert_eq!([299, 300, 309].map(|at| short.segment(at)), [1, 1, 1]);
        let exact = SegmentGrid::new(300, 50, 150, 13);
        assert_eq!([299, 300].map(|at| exact.segment(at)), [1, 1]);
        let tiny = SegmentGrid::new(3, 50, 150, 13);
        assert_eq!(tiny.segment(2), 0);
        assert_eq!([0, 49, 50].map(|at| tiny.gop(at)), [0, 0, 1]);
    }

    #[test]
    fn the_first_gop_may_be_a_segment_of_its_own() {
        let segments = |total: u64| {
            let grid = SegmentGrid::new(total, 50, 150, 13).with_short_first(total, 13);
            [0, 49, 50, 149, 150, 400].map(|at| grid.segment(at.min(total - 1)))
        };
        assert_eq!(segments(400), [0, 0, 1, 1, 2, 3]);
        assert_eq!(segments(60), [0; 6], "the rest would be too short");
        let regular = SegmentGrid::new(400, 50, 50, 13).with_short_first(400, 13);
        assert_eq!([49, 50].map(|at| regular.segment(at)), [0, 1]);
    }
}
