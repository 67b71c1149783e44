//! Pure: maps constant-rate output frames to the frames of a variable-rate source.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use protocol::media::{FrameRange, FrameRate};

/// Assigns output frames to source frames, which arrive in presentation order.
///
/// An output frame shows the source frame that is visible at its middle. So no frame is more than
/// half a frame early or late, however long the video is.
#[derive(Debug, Clone)]
pub(crate) struct FrameMapper {
    rate: FrameRate,
    next: u64,
}

impl FrameMapper {
    pub(crate) const fn new(rate: FrameRate) -> Self {
        Self { rate, next: 0 }
    }

    /// Advances to the source frame that starts at `at_ns`, and returns the output frames that show
    /// the previous source frame. Time counts from the first source frame.
    pub(crate) fn until(&mut self, at_ns: u64) -> Range<u64> {
        // Rounding to nearest gives the first output frame whose middle is after `at_ns`.
        self.up_to(self.rate.ns_to_frame(at_ns))
    }

    /// Output frames that show the last source frame, in a video of `frames` output frames.
    pub(crate) fn up_to(&mut self, frames: u64) -> Range<u64> {
        let from = self.next;
        self.next = frames.max(from);
        from..self.next
    }
}

/// The source frame that each of `frames` output frames shows. `starts_ns` are the start times of
/// the source frames, counted from the first.
pub(crate) fn map(starts_ns: impl Iterator<Item = u64>, rate: FrameRate, frames: u64) -> Vec<u32> {
    let mut mapper = FrameMapper::new(rate);
    let mut map = Vec::new();
    let mut visible = 0;
    for (source_frame, at_ns) in (0..).zip(starts_ns) {
        let shown = mapper.until(at_ns.min(rate.frame_to_ns(frames)));
        map.extend(shown.map(|_| visible));
        visible = source_frame;
    }
    map.extend(mapper.up_to(frames).map(|_| visible));
    map
}

/// The start times of consecutive source frames, counted from the start of the video.
#[derive(Debug, Clone)]
pub(crate) struct Starts {
    /// The number of the first of these frames.
    pub(crate) first: u64,
    pub(crate) ns: Vec<u64>,
}

impl Starts {
    /// The source frame that the output frame `frame` of the constant `rate` shows.
    pub(crate) fn source(&self, rate: FrameRate, frame: u64) -> u64 {
        let begun = self.ns.partition_point(|ns| rate.ns_to_frame(*ns) <= frame);
        self.first + (begun as u64).saturating_sub(1)
    }

    /// The source frames that the output frames `frames` show.
    pub(crate) fn sources(&self, rate: FrameRate, frames: FrameRange) -> FrameRange {
        FrameRange {
            start: self.source(rate, frames.start),
            end: self.source(rate, frames.end.saturating_sub(1)) + 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(starts_ms: &[u64], frames: u64, expected: &[u32]) {
        let rate = FrameRate::new(25, 1).expect("not zero");
        let starts = starts_ms.iter().map(|ms| ms * 1_000_000);
        assert_eq!(map(starts, rate, frames), expected);
    }

    #[test]
    fn frames_are_repeated_and_dropped() {
        check(&[0, 40, 80], 3, &[0, 1, 2]);
        check(&[0, 40, 160], 6, &[0, 1, 1, 1, 2, 2]);
        check(&[0, 15, 40, 41], 3, &[1, 3, 3]);
        check(&[0, 59, 61], 3, &[0, 1, 2]);
        check(&[0], 2, &[0, 0]);
        check(&[0, 40, 4000], 2, &[0, 1]);
    }

    #[test]
    fn a_part_needs_the_source_frames_that_it_shows() {
        let rate = FrameRate::new(25, 1).expect("not zero");
        for starts_ms in [
            &[0, 40, 80, 120][..],
            &[0, 15, 41, 160, 200, 210],
            &[0, 900],
        ] {
            let starts: Vec<u64> = starts_ms.iter().map(|ms| ms * 1_000_000).collect();
            let all = map(starts.iter().copied(), rate, 8);
            for start in 0..8 {
                for end in start + 1..=8 {
                    let shown = &all[start..end];
                    let range = FrameRange {
                        start: start as u64,
                        end: end as u64,
                    };
                    let expected = FrameRange {
                        start: shown[0].into(),
                        end: u64::from(shown[shown.len() - 1]) + 1,
                    };
                    let starts = Starts {
                        first: 0,
                        ns: starts.clone(),
                    };
                    assert_eq!(starts.sources(rate, range), expected, "{starts_ms:?}");
                }
            }
        }
    }

    #[test]
    fn timing_does_not_drift_within_a_day() {
        let rate = FrameRate::new(30_000, 1001).expect("not zero");
        let mut mapper = FrameMapper::new(rate);
        let mut frames = 0;
        // 29.5 frames per second for a day.
        for source_frame in 0..2_548_800_u64 {
            let at_ns = source_frame * 2_000_000_000 / 59;
            let shown = mapper.until(at_ns);
            frames += shown.end - shown.start;
            assert!(rate.frame_to_ns(frames).abs_diff(at_ns) <= rate.frame_to_ns(1) / 2 + 1);
        }
    }
}
