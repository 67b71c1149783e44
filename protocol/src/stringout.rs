//! Pure: the timing of string-outs: how a source's frames and audio map to the timeline.
//!
//! Sources keep their speed, so a different frame rate drops or repeats frames. Every position is
//! computed from a frame count, so rounding errors don't accumulate from cut to cut.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::{FrameRange, FrameRate, Resolution};

/// Sample rate of a string-out's stereo audio.
pub const SAMPLE_RATE: u32 = 48_000;

/// The frame size and frame rate of a string-out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Format {
    pub size: Resolution,
    pub rate: FrameRate,
}

impl Format {
    /// The audio sample nearest to the start of `frame`.
    pub fn sample_at(self, frame: u64) -> u64 {
        let samples = u128::from(frame) * u128::from(self.rate.den()) * u128::from(SAMPLE_RATE);
        rounded(samples, self.rate.num().into())
    }
}

/// The kind of source that an item has. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ItemKind {
    #[default]
    Video = 0,
    /// An audio-only file, which plays over black.
    Audio = 1,
    /// One frame, which is held for the item's duration.
    Still = 2,
}

/// A range of a source, conformed to the frame rate of a timeline. An *offset* counts timeline
/// frames from the start of the range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Conform {
    /// Frames of the source; never empty.
    pub source: FrameRange,
    pub source_rate: FrameRate,
    pub rate: FrameRate,
}

impl Conform {
    /// Holds frame 0 for `frames` timeline frames, by giving it a frame rate at which it lasts that
    /// long. Such a rate exists for up to nine hours.
    pub fn held(frames: u64, rate: FrameRate) -> Self {
        let den = u32::try_from(frames.saturating_mul(rate.den().into())).unwrap_or(u32::MAX);
        Self {
            source: FrameRange { start: 0, end: 1 },
            source_rate: FrameRate::new(rate.num(), den).unwrap_or(rate),
            rate,
        }
    }

    /// Source frames per timeline frame, as a fraction.
    fn ratio(self) -> (u128, u128) {
        (
            u128::from(self.source_rate.num()) * u128::from(self.rate.den()),
            u128::from(self.source_rate.den()) * u128::from(self.rate.num()),
        )
    }

    /// The duration in timeline frames, rounded to the nearest. At least 1.
    pub fn frames(self) -> u64 {
        let (num, den) = self.ratio();
        rounded(u128::from(self.source.len()) * den, num).max(1)
    }

    /// The source frame that is shown at `offset`. It is always inside the range.
    pub fn source_frame(self, offset: u64) -> u64 {
        let (num, den) = self.ratio();
        let passed = u64::try_from(u128::from(offset) * num / den).unwrap_or(u64::MAX);
        self.source.start + passed.min(self.source.len().saturating_sub(1))
    }

    /// The source frames from the first to the last that `offsets` show.
    pub fn source_frames(self, offsets: FrameRange) -> FrameRange {
        FrameRange {
            start: self.source_frame(offsets.start),
            end: self.source_frame(offsets.end.saturating_sub(1)) + 1,
        }
    }

    /// The offsets that show the source frames `frames`, or `None` if they are all outside the
    /// range. A dropped frame maps to the next offset.
    pub fn offsets(self, frames: FrameRange) -> Option<FrameRange> {
        if frames.end <= self.source.start || self.source.end <= frames.start {
            return None;
        }
        let (num, den) = self.ratio();
        let offset = |frame: u64| {
            let passed = u128::from(frame.saturating_sub(self.source.start));
            u64::try_from((passed * den).div_ceil(num)).unwrap_or(u64::MAX)
        };
        let start = offset(frames.start).min(self.frames() - 1);
        let end = offset(frames.end).clamp(start + 1, self.frames());
        Some(FrameRange { start, end })
    }
}

/// The part of one item that one job renders. It doesn't depend on the item's position, so
/// reordering a string-out renders no video again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Piece {
    pub format: Format,
    /// The whole item; `None` for a gap, which is black and silent.
    pub item: Option<Conform>,
    /// Timeline frames, counted from the start of the item.
    pub offsets: FrameRange,
}

impl Piece {
    /// The piece's audio samples, counted from the item's in point.
    pub fn samples(self) -> Range<u64> {
        self.format.sample_at(self.offsets.start)..self.format.sample_at(self.offsets.end)
    }
}

fn rounded(num: u128, den: u128) -> u64 {
    u64::try_from((num + den / 2) / den).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const RATES: [&str; 7] = ["12", "23.976", "24", "25", "29.97", "50", "119.88"];

    fn conform(source: Range<u64>, from: &str, to: &str) -> Conform {
        let Range { start, end } = source;
        Conform {
            source: FrameRange { start, end },
            source_rate: FrameRate::parse(from).expect("a rate"),
            rate: FrameRate::parse(to).expect("a rate"),
        }
    }

    #[test]
    fn frames_are_dropped_or_repeated_to_keep_the_speed() {
        let shown = |item: Conform| -> Vec<u64> {
            (0..item.frames()).map(|at| item.source_frame(at)).collect()
        };
        assert_eq!(shown(conform(10..16, "50", "25")), [10, 12, 14]);
        assert_eq!(shown(conform(10..14, "24", "30")), [10, 10, 11, 12, 13]);
        assert_eq!(shown(conform(10..11, "119.88", "24")), [10]);
    }

    proptest! {
        #[test]
        fn a_held_frame_lasts_exactly_as_long_as_requested(
            rate in 0..RATES.len(), frames in 1..=432_000_u64,
        ) {
            let still = Conform::held(frames, FrameRate::parse(RATES[rate]).expect("a rate"));
            prop_assert_eq!((still.frames(), still.source_frame(frames - 1)), (frames, 0));
        }

        #[test]
        fn a_comment_maps_back_to_the_frame_that_it_was_made_on(
            from in 0..RATES.len(), to in 0..RATES.len(), start in 0..9_000_u64, length in 1..200_u64,
        ) {
            let item = conform(start..start + length, RATES[from], RATES[to]);
            for at in 0..item.frames() {
                let source = item.source_frames(FrameRange { start: at, end: at + 1 });
                prop_assert!(start <= source.start && source.end <= start + length);
                let back = item.offsets(source).expect("inside the item");
                prop_assert!((back.start..back.end).contains(&at));
                prop_assert_eq!(item.source_frame(back.start), source.start);
            }
        }
    }
}
