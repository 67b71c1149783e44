//! Pure: places decoded samples on a track that starts with the first video frame.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::audio_clock::samples_in;

/// Smaller differences between positions come from rounding, as in edit lists. The jitter of the
/// source's timestamps was already removed by `input::audio_gaps`.
const ROUNDING_NS: i64 = 5_000_000;

/// An audio track that is filled in order; decides which samples of each buffer go where.
#[derive(Debug)]
pub(crate) struct Timeline {
    length: u64,
    /// [`ROUNDING_NS`] in samples.
    rounding: i64,
    /// Samples written so far.
    written: u64,
    /// Position of the next buffer if it continues the last one.
    expected: Option<i64>,
}

/// Describes how to write a buffer: `silence` samples of silence, then its samples
/// `skip..skip + take`.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Placement {
    pub(crate) silence: u64,
    pub(crate) skip: u64,
    pub(crate) take: u64,
}

impl Timeline {
    pub(crate) fn new(length: u64, sample_rate: u32) -> Self {
        Self {
            length,
            rounding: samples_in(ROUNDING_NS, sample_rate),
            written: 0,
            expected: None,
        }
    }

    /// Prepares for a new decoder, which fills the track up to `length`.
    pub(crate) fn restart(&mut self, length: u64) {
        self.length = length.max(self.written);
        self.expected = None;
    }

    pub(crate) fn place(&mut self, at: Option<i64>, count: u64) -> Placement {
        let start = match (at, self.expected) {
            (Some(at), Some(expected)) if (at - expected).abs() <= self.rounding => expected,
            (Some(at), _) => at,
            (None, expected) => expected.unwrap_or(0),
        };
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        let end = start.saturating_add(count);
        self.expected = Some(end);
        let limit = |at: i64| u64::try_from(at).unwrap_or(0).min(self.length);
        let first = limit(start).max(self.written);
        let last = limit(end).max(first);
        if last == first {
            // The whole buffer is before the write position or after the end of the track.
            return Placement {
                silence: 0,
                skip: 0,
                take: 0,
            };
        }
        let placed = Placement {
            silence: first - self.written,
            skip: u64::try_from(i64::try_from(first).unwrap_or(i64::MAX) - start).unwrap_or(0),
            take: last - first,
        };
        self.written = last;
        placed
    }

    pub(crate) fn is_full(&self) -> bool {
        self.remaining() == 0
    }

    pub(crate) fn remaining(&self) -> u64 {
        self.length - self.written
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn placed(silence: u64, skip: u64, take: u64) -> Placement {
        Placement {
            silence,
            skip,
            take,
        }
    }

    #[test]
    fn audio_before_the_first_video_frame_is_cut_and_a_late_start_is_silent() {
        let mut early = Timeline::new(10_000, 48_000);
        assert_eq!(early.place(Some(-1500), 1000), placed(0, 0, 0));
        assert_eq!(early.place(Some(-500), 1000), placed(0, 500, 500));
        let mut late = Timeline::new(10_000, 48_000);
        assert_eq!(late.place(Some(2000), 1000), placed(2000, 0, 1000));
    }

    #[test]
    fn rounding_is_ignored_and_gaps_and_overlaps_are_not() {
        let mut timeline = Timeline::new(100_000, 48_000);
        assert_eq!(timeline.place(Some(0), 1000), placed(0, 0, 1000));
        assert_eq!(timeline.place(Some(1200), 1000), placed(0, 0, 1000));
        assert_eq!(timeline.place(Some(5000), 1000), placed(3000, 0, 1000));
        assert_eq!(timeline.place(Some(4000), 2500), placed(0, 2000, 500));
        assert_eq!(timeline.place(None, 100), placed(0, 0, 100));
    }

    #[test]
    fn nothing_goes_beyond_the_end() {
        let mut timeline = Timeline::new(1500, 48_000);
        assert_eq!(timeline.place(Some(0), 1000), placed(0, 0, 1000));
        assert_eq!(timeline.place(Some(1000), 1000), placed(0, 0, 500));
        assert!(timeline.is_full());
        assert_eq!(timeline.place(Some(2000), 1000), placed(0, 0, 0));
        let mut sparse = Timeline::new(1500, 48_000);
        assert_eq!(sparse.place(Some(9000), 10), placed(0, 0, 0));
        assert_eq!(sparse.remaining(), 1500);
    }
}
