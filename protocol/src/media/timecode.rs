//! Pure: SMPTE timecodes (ST 12-1): parsing, printing, drop-frame counting, frame numbers.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;

use crate::media::FrameRate;

/// The counting mode of a timecode: nominal frames per second, and whether it is drop-frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Counting {
    per_second: u32,
    drop_frame: bool,
}

/// A position on a 24-hour clock in hours, minutes, seconds and frames. Always valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Timecode {
    frame: u32,
    counting: Counting,
}

/// Why a text is not a valid timecode.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("a timecode must have the form HH:MM:SS:FF, or HH:MM:SS;FF for drop-frame")]
    Shape,
    #[error(
        "hours must be at most 23, minutes and seconds at most 59, and frames less than the frame rate"
    )]
    Range,
    #[error("this frame number is skipped in drop-frame timecode")]
    Dropped,
    #[error("drop-frame timecode requires 29.97 fps or a multiple of it")]
    NotDroppable,
}

impl Counting {
    /// Timecode counting for video at `rate`. A rate such as 24000/1001 counts as the next integer,
    /// 24.
    ///
    /// `None` if the rate is above 999 frames per second, or if `drop_frame` is set at a rate that
    /// has no such counting.
    pub fn new(rate: FrameRate, drop_frame: bool) -> Option<Self> {
        let per_second = rate.num().div_ceil(rate.den());
        if per_second > 999 || (drop_frame && !Self::can_drop(rate)) {
            return None;
        }
        Some(Self {
            per_second,
            drop_frame,
        })
    }

    /// Whether drop-frame counting is possible at `rate`. ST 12-1, 5.2.2 defines it for 30000/1001
    /// and 60000/1001. Cameras and NLEs also use it at 120000/1001, and some phones at exactly 30
    /// frames per second.
    pub fn can_drop(rate: FrameRate) -> bool {
        rate.num().div_ceil(rate.den()).is_multiple_of(30)
    }

    /// Nominal frames per second: 30 for 30000/1001.
    pub const fn per_second(self) -> u32 {
        self.per_second
    }

    pub const fn is_drop_frame(self) -> bool {
        self.drop_frame
    }

    /// Number of frames in 24 hours, after which the timecode wraps around.
    pub const fn frames_in_day(self) -> u32 {
        144 * self.frames_in_ten_minutes()
    }

    /// Frame numbers skipped at the start of a minute: 2 at 29.97, 4 at 59.94.
    const fn dropped_per_minute(self) -> u32 {
        if self.drop_frame {
            self.per_second / 15
        } else {
            0
        }
    }

    /// Number of frames in ten minutes, nine of which skip frame numbers in drop-frame counting.
    const fn frames_in_ten_minutes(self) -> u32 {
        600 * self.per_second - 9 * self.dropped_per_minute()
    }
}

impl Timecode {
    /// The timecode of frame `frame` after midnight; wraps around after 24 hours.
    pub fn from_frame(frame: u64, counting: Counting) -> Self {
        let frame = frame % u64::from(counting.frames_in_day());
        Self {
            frame: u32::try_from(frame).expect("a day has fewer than 2^32 frames"),
            counting,
        }
    }

    /// Converts a recorder's frame count since midnight, at a timecode base of `per_second`, to a
    /// timecode for video at `rate`. The base can be a fraction of the frame rate: frame 15 at base
    /// 30 is frame 30 at 60 frames per second.
    ///
    /// Returns `None` if either rate has no valid timecode counting.
    pub fn counted(frame: u64, per_second: u32, drop_frame: bool, rate: FrameRate) -> Option<Self> {
        let own_rate = FrameRate::new(per_second, 1)?;
        // Some phones set the flag at rates without drop-frame counting.
        let drop_frame = drop_frame && Counting::can_drop(own_rate) && Counting::can_drop(rate);
        let own = Self::from_frame(frame, Counting::new(own_rate, drop_frame)?);
        let counting = Counting::new(rate, drop_frame)?;
        let (hours, minutes, seconds, frames) = own.fields();
        let frames = u64::from(frames) * u64::from(counting.per_second) / u64::from(per_second);
        let frames = u32::try_from(frames).ok()?;
        Self::from_fields(hours, minutes, seconds, frames, counting).ok()
    }

    /// The timecode with these fields.
    pub fn from_fields(
        hours: u32,
        minutes: u32,
        seconds: u32,
        frames: u32,
        counting: Counting,
    ) -> Result<Self, Error> {
        if hours > 23 || minutes > 59 || seconds > 59 || frames >= counting.per_second {
            return Err(Error::Range);
        }
        let dropped = counting.dropped_per_minute();
        if seconds == 0 && !minutes.is_multiple_of(10) && frames < dropped {
            return Err(Error::Dropped);
        }
        let minute = hours * 60 + minutes;
        let number = (minute * 60 + seconds) * counting.per_second + frames;
        Ok(Self {
            frame: number - dropped * (minute - minute / 10),
            counting,
        })
    }

    /// Parses `HH:MM:SS:FF` or `HH:MM:SS;FF`.
    ///
    /// A `;`, `.` or `,` before the frames selects drop-frame counting.
    pub fn parse(text: &str, rate: FrameRate) -> Result<Self, Error> {
        let (rest, frames) = text.rsplit_once([':', ';', '.', ',']).ok_or(Error::Shape)?;
        let drop_frame = !text[rest.len()..].starts_with(':');
        let mut parts = rest.split([':', ';']);
        let mut field = || number(parts.next().unwrap_or_default());
        let (hours, minutes, seconds) = (field()?, field()?, field()?);
        if parts.next().is_some() {
            return Err(Error::Shape);
        }
        let counting = Counting::new(rate, drop_frame).ok_or(Error::NotDroppable)?;
        Self::from_fields(hours, minutes, seconds, number(frames)?, counting)
    }

    /// Frames since midnight; numbers skipped by drop-frame counting are not included.
    pub const fn frame(self) -> u32 {
        self.frame
    }

    pub const fn counting(self) -> Counting {
        self.counting
    }

    /// `(hours, minutes, seconds, frames)` as printed.
    pub const fn fields(self) -> (u32, u32, u32, u32) {
        let Counting { per_second, .. } = self.counting;
        let dropped = self.counting.dropped_per_minute();
        let tens = self.frame / self.counting.frames_in_ten_minutes();
        let rest = self.frame % self.counting.frames_in_ten_minutes();
        // The first of ten minutes is complete; the others are shorter by the skipped numbers.
        let full = 60 * per_second;
        let minute = if rest < full {
            0
        } else {
            1 + (rest - full) / (full - dropped)
        };
        let number = self.frame + dropped * (9 * tens + minute);
        let seconds = number / per_second;
        (
            seconds / 3600,
            seconds / 60 % 60,
            seconds % 60,
            number % per_second,
        )
    }

    /// The timecode `frames` later, wrapping around at midnight.
    #[must_use]
    pub fn plus(self, frames: u64) -> Self {
        let day = u64::from(self.counting.frames_in_day());
        Self::from_frame(u64::from(self.frame) + frames % day, self.counting)
    }
}

impl fmt::Display for Timecode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (hours, minutes, seconds, frames) = self.fields();
        let mark = if self.counting.drop_frame { ';' } else { ':' };
        let width = if self.counting.per_second > 100 { 3 } else { 2 };
        write!(
            f,
            "{hours:02}:{minutes:02}:{seconds:02}{mark}{frames:0width$}"
        )
    }
}

fn number(digits: &str) -> Result<u32, Error> {
    if !(1..=3).contains(&digits.len()) || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return Err(Error::Shape);
    }
    digits.parse().map_err(|_| Error::Shape)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn rate(num: u32, den: u32) -> FrameRate {
        FrameRate::new(num, den).expect("not zero")
    }

    fn countings() -> Vec<(FrameRate, Counting)> {
        [
            (24000, 1001, false),
            (24, 1, false),
            (25, 1, false),
            (30000, 1001, false),
            (30000, 1001, true),
            (30, 1, false),
            (50, 1, false),
            (60000, 1001, false),
            (60000, 1001, true),
            (60, 1, false),
        ]
        .into_iter()
        .map(|(num, den, drop)| {
            let rate = rate(num, den);
            (rate, Counting::new(rate, drop).expect("defined"))
        })
        .collect()
    }

    fn check(text: &str, rate: FrameRate, frame: u32) {
        let timecode = Timecode::parse(text, rate).expect("a timecode");
        assert_eq!(timecode.frame(), frame, "{text}");
        assert_eq!(timecode.to_string(), text);
    }

    #[test]
    fn every_frame_of_a_day_round_trips() {
        // Several frame rates share a counting mode.
        let mut modes: Vec<_> = countings().into_iter().map(|(_, mode)| mode).collect();
        modes.sort_by_key(|mode| (mode.per_second, mode.drop_frame));
        modes.dedup();

        for counting in modes {
            for frame in 0..counting.frames_in_day() {
                let timecode = Timecode::from_frame(u64::from(frame), counting);
                let (hours, minutes, seconds, frames) = timecode.fields();
                let back = Timecode::from_fields(hours, minutes, seconds, frames, counting);
                assert_eq!(back, Ok(timecode), "{frame} at {counting:?}");
            }
        }
    }

    #[test]
    fn drop_frame_skips_two_numbers_but_not_in_every_tenth_minute() {
        let ntsc = rate(30000, 1001);
        check("00:00:59;29", ntsc, 1799);
        check("00:01:00;02", ntsc, 1800);
        check("00:09:59;29", ntsc, 17_981);
        check("00:10:00;00", ntsc, 17_982);
        check("01:00:00;00", ntsc, 107_892);
        check("01:00:00:00", ntsc, 108_000);
        check("23:59:59;29", ntsc, 2_589_407);
        assert_eq!(Timecode::parse("00:01:00;01", ntsc), Err(Error::Dropped));
        let fast = rate(60000, 1001);
        check("00:01:00;04", fast, 3600);
        check("01:00:00;00", fast, 215_784);
        assert_eq!(Timecode::parse("00:01:00;03", fast), Err(Error::Dropped));
    }

    #[test]
    fn a_recorder_may_count_at_a_part_of_the_frame_rate() {
        let check = |frame, per_second, drop, (num, den), expected: Option<&str>| {
            let found = Timecode::counted(frame, per_second, drop, rate(num, den));
            assert_eq!(found.map(|found| found.to_string()).as_deref(), expected);
        };
        check(108_000, 30, false, (60_000, 1001), Some("01:00:00:00"));
        check(216_015, 30, false, (60_000, 1001), Some("02:00:00:30"));
        check(1800, 30, true, (60_000, 1001), Some("00:01:00;04"));
        check(1_793_106, 30, true, (30, 1), Some("16:37:10;02"));
        check(90_000, 25, false, (100, 1), Some("01:00:00:00"));
        check(50, 50, false, (25, 1), Some("00:00:01:00"));
        check(48, 24, true, (24, 1), Some("00:00:02:00"));
        check(5, 0, false, (25, 1), None);
    }

    #[test]
    fn timecodes_wrap_around_at_midnight() {
        for (rate, text) in [
            (rate(25, 1), "23:59:58:00"),
            (rate(30000, 1001), "23:59:58;00"),
            (rate(60000, 1001), "23:59:58:00"),
        ] {
            let start = Timecode::parse(text, rate).expect("a timecode");
            let two_seconds = u64::from(start.counting().per_second()) * 2;
            let end = start.plus(two_seconds);
            assert_eq!(end.frame(), 0);
            assert_eq!(start.plus(two_seconds + 1).frame(), 1);
            assert!(end.to_string().starts_with("00:00:00"));
        }
    }

    #[test]
    fn invalid_timecodes_are_refused() {
        let pal = rate(25, 1);
        for (text, error) in [
            ("", Error::Shape),
            ("01:00:00", Error::Shape),
            ("1:2:3:4:5", Error::Shape),
            ("01:00:00:-1", Error::Shape),
            ("01:00:00:1234", Error::Shape),
            ("24:00:00:00", Error::Range),
            ("00:60:00:00", Error::Range),
            ("00:00:00:25", Error::Range),
            ("00:00:00;00", Error::NotDroppable),
        ] {
            assert_eq!(Timecode::parse(text, pal), Err(error), "{text}");
        }
    }

    proptest! {
        #[test]
        fn any_text_is_parsed_or_refused(text in ".{0,16}") {
            for (rate, _) in countings() {
                let _any = Timecode::parse(&text, rate);
            }
        }

        #[test]
        fn printing_and_parsing_agree(frame in any::<u64>(), steps in any::<u64>()) {
            for (rate, counting) in countings() {
                let timecode = Timecode::from_frame(frame, counting);
                prop_assert_eq!(Timecode::parse(&timecode.to_string(), rate), Ok(timecode));
                let day = u64::from(counting.frames_in_day());
                let later = (u64::from(timecode.frame()) + steps % day) % day;
                prop_assert_eq!(u64::from(timecode.plus(steps).frame()), later);
            }
        }
    }
}
