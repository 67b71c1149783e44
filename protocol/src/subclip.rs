//! Pure: render modes of subclips, and conversion between source frames and timecodes.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::probe::{Probe, VideoTrack};
use crate::media::timecode::{self, Counting, Timecode};
use crate::media::{FrameRange, FrameRate};
use crate::preset::{EditCodec, Preset};
use crate::sequence::FrameNumber;

/// How a subclip is rendered to a file. `smart`: the video is copied from the first keyframe on,
/// and the frames before it are re-encoded; all of it is re-encoded if the source does not allow
/// this. `instant`: the video is copied, and an edit list hides the frames before the in point.
/// `encode`: all of the video is re-encoded.
// Append only.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Record,
    Serialize,
    Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Mode {
    #[default]
    Smart = 0,
    Instant = 1,
    Encode = 2,
}

impl Mode {
    pub const ALL: [Self; 3] = [Self::Smart, Self::Instant, Self::Encode];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Smart => "smart",
            Self::Instant => "instant",
            Self::Encode => "encode",
        }
    }
}

impl std::fmt::Display for Mode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

/// What a subclip's file contains, if its [`Mode`] doesn't decide that. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum Quality {
    /// The frames are copied where possible, and otherwise encoded with the source's bit depth,
    /// chroma, alpha and fields.
    Original = 0,
    /// The frames are encoded with this copy of a preset.
    Preset(Box<Preset>) = 1,
}

/// How the video of a subclip's file or a pulled file is made. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[repr(u8)]
pub enum Method {
    /// All frames are copied.
    Copy = 0,
    /// The frames before the first keyframe are encoded to match the others, which are copied.
    Smart = 1,
    /// All frames are encoded as H.264, as in [`Mode::Encode`].
    H264 = 2,
    /// All frames are encoded as in a proxy.
    Encode(EditCodec) = 3,
}

/// The bit rate in kbit/s of a subclip in [`Mode::Encode`]: that of its original of `size_bytes`,
/// including audio, within the useful range of H.264.
pub fn encoded_kbps(video: &VideoTrack, size_bytes: u64) -> u32 {
    const MIN_BITS_PER_HUNDRED_PIXELS: u128 = 12;

    let duration_ns = u128::from(video.duration_ns.max(1));
    let source = u128::from(size_bytes) * 8 * 1_000_000 / duration_ns;
    let (size, rate) = (video.display, video.frame_rate);
    let pixels = u128::from(size.width) * u128::from(size.height);
    let pixels = pixels * u128::from(rate.num()) / u128::from(rate.den());
    let least = pixels * MIN_BITS_PER_HUNDRED_PIXELS / 100 / 1000;
    u32::try_from(source.max(least).clamp(300, 60_000)).unwrap_or(u32::MAX)
}

/// Checks whether frames copied from `video` can share a track with newly encoded frames.
///
/// # Errors
/// The reason why they can't, as a clause to embed in a sentence.
pub fn check_smart_render(video: &VideoTrack) -> Result<(), &'static str> {
    let is_hevc = matches!(&*video.codec, "h265" | "hevc");
    if video.codec != "h264" && !is_hevc {
        return Err("smart rendering requires H.264 or HEVC");
    }
    if video.variable_frame_rate {
        return Err("smart rendering requires a constant frame rate");
    }
    if video.field_order != "progressive" {
        return Err("smart rendering does not support interlaced video");
    }
    if video.coded != video.coded.even() {
        return Err("smart rendering requires an even width and height");
    }
    if is_hevc {
        return check_hevc(video);
    }

    if (video.bit_depth, video.chroma.as_str()) != (8, "4:2:0") {
        return Err("smart rendering requires 8-bit 4:2:0 H.264");
    }
    // Encoded frames would have another range, gamut or bit depth than the copied ones.
    if video.hdr || video.colour.full_range || matches!(video.colour.primaries, 9 | 11 | 12) {
        return Err("smart rendering does not support HDR, wide-gamut or full-range H.264");
    }
    if !video.geometry.is_identity() {
        return Err("smart rendering does not support cropped or mirrored H.264");
    }
    if video.rotation != 0 || video.coded != video.display {
        return Err("smart rendering does not support rotated or anamorphic H.264");
    }
    Ok(())
}

fn check_hevc(video: &VideoTrack) -> Result<(), &'static str> {
    if !matches!(
        (video.bit_depth, &*video.chroma),
        (8 | 10, "4:2:0" | "4:2:2")
    ) {
        return Err("smart rendering requires HEVC in 4:2:0 or 4:2:2, with 8 or 10 bits");
    }
    if video.coded.width.min(video.coded.height) <= 64 {
        return Err("smart rendering requires HEVC that is larger than 64×64 pixels");
    }
    if !video.is_plain_hevc {
        return Err(
            "smart rendering requires HEVC that is known to have no dynamic metadata or second layer",
        );
    }
    Ok(())
}

/// Whether this source can be copied only with our own parsers, which [`Mode::Smart`] doesn't use.
/// `apply` uses it, so a change needs a new format level.
pub fn is_newly_copied(probe: &Probe) -> bool {
    let video = &probe.video;
    let is_remuxed = matches!(&*video.codec, "h264" | "h265" | "hevc")
        && video.field_order == "progressive"
        && !video.variable_frame_rate;

    !(probe.has_sample_index() || is_remuxed || probe.is_audio() || probe.sequence().is_some())
}

impl Method {
    /// A sentence that says how a subclip of `video` is made. `mode` is `None` if a [`Quality`]
    /// decides the method.
    pub fn describe(self, mode: Option<Mode>, video: &VideoTrack) -> String {
        let sentence = match (self, mode) {
            (Self::Copy, Some(Mode::Instant)) => {
                "The video is copied; an edit list hides the frames before the in point."
            }
            (Self::Copy, _) => "The video is copied without re-encoding.",
            (Self::Smart, _) => {
                "The video is copied from the first keyframe onwards; the frames before it are re-encoded."
            }
            (Self::H264, Some(Mode::Smart)) => match check_smart_render(video) {
                Ok(()) => "The whole video is re-encoded.",
                Err(why) => return format!("The whole video is re-encoded: {why}."),
            },
            (Self::H264, _) => "The whole video is re-encoded.",
            (Self::Encode(codec), _) => {
                return format!("The whole video is re-encoded as {}.", codec.name());
            }
        };
        sentence.to_owned()
    }
}

/// Converts between the frames of a source, counted from zero, and its timecodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Clock {
    rate: FrameRate,
    start: Timecode,
    first_number: Option<FrameNumber>,
    is_sequence: bool,
}

/// Why a string is not a valid timecode for a [`Clock`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PointError {
    #[error(transparent)]
    Timecode(#[from] timecode::Error),
    #[error("the source uses non-drop-frame timecode; use the form HH:MM:SS:FF")]
    NotDropFrame,
}

impl Clock {
    /// The clock of a source. Without a start timecode it begins at 00:00:00:00.
    ///
    /// `None` if the rate is too high for timecodes.
    pub fn of(probe: &Probe) -> Option<Self> {
        let rate = probe.video.frame_rate;
        let given = probe.timecode.as_ref();
        let given = given.and_then(|given| Timecode::parse(&given.text, rate).ok());
        let start = match given {
            Some(start) => start,
            None => Timecode::from_frame(0, Counting::new(rate, false)?),
        };
        let first_number = probe.sequence().map(|sequence| sequence.first);
        Some(Self {
            rate,
            start,
            first_number,
            is_sequence: first_number.is_some(),
        })
    }

    /// A clock for video at `rate` that begins at the timecode `start`.
    ///
    /// # Errors
    /// `start` is not a valid timecode at this rate.
    pub fn starting(rate: FrameRate, start: &str) -> Result<Self, timecode::Error> {
        let start = Timecode::parse(start, rate)?;
        Ok(Self {
            rate,
            start,
            first_number: None,
            is_sequence: false,
        })
    }

    /// This clock for an image sequence whose first frame has the number `first`.
    #[must_use]
    pub const fn numbered_from(mut self, first: FrameNumber) -> Self {
        self.first_number = Some(first);
        self.is_sequence = true;
        self
    }

    /// This clock with the video's first frame number, which only the probe of a sequence has.
    #[must_use]
    pub const fn with_first_number(mut self, first: Option<FrameNumber>) -> Self {
        self.first_number = first;
        self
    }

    pub const fn is_sequence(&self) -> bool {
        self.is_sequence
    }

    /// The number of the first frame; `None` if the frames only count from 0.
    pub const fn first_number(&self) -> Option<FrameNumber> {
        self.first_number
    }

    pub const fn start(&self) -> Timecode {
        self.start
    }

    pub const fn rate(&self) -> FrameRate {
        self.rate
    }

    /// The timecode of `frame`. Wraps around at midnight.
    pub fn at(&self, frame: u64) -> Timecode {
        self.start.plus(frame)
    }

    /// The frame at the timecode `text`, at most 24 hours after the start.
    ///
    /// A `:` before the frames is also accepted for a drop-frame source, since its timecodes are
    /// unambiguous.
    ///
    /// # Errors
    /// The text is not a valid timecode of this source.
    pub fn frame_of(&self, text: &str) -> Result<u64, PointError> {
        let counting = self.start.counting();
        let drop_frame = counting.is_drop_frame();
        let mark = text.rfind([':', ';', '.', ',']);
        let mark = mark.ok_or(timecode::Error::Shape)?;
        if !drop_frame && !text[mark..].starts_with(':') {
            return Err(PointError::NotDropFrame);
        }
        let own = if drop_frame { ";" } else { ":" };
        let text = format!("{}{own}{}", &text[..mark], &text[mark + 1..]);
        let point = Timecode::parse(&text, self.rate)?;
        let day = counting.frames_in_day();
        let frames = (u64::from(point.frame()) + u64::from(day)) - u64::from(self.start.frame());
        Ok(frames % u64::from(day))
    }
}

impl FrameRange {
    /// Whether the range is non-empty and fits within the first `frames` frames.
    pub const fn is_within(self, frames: u64) -> bool {
        !self.is_empty() && self.end <= frames
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn clock(num: u32, den: u32, start: &str) -> Clock {
        Clock::starting(FrameRate::new(num, den).unwrap(), start).unwrap()
    }

    #[test]
    fn timecodes_round_trip_at_every_rate_and_across_midnight() {
        for (num, den, mark) in [
            (24000, 1001, ':'),
            (24, 1, ':'),
            (25, 1, ':'),
            (30000, 1001, ':'),
            (30000, 1001, ';'),
            (30, 1, ':'),
            (50, 1, ':'),
            (60000, 1001, ';'),
            (60, 1, ':'),
        ] {
            let clock = clock(num, den, &format!("23:59:58{mark}00"));
            for frame in [0, 1, 47, 48, 59, 119, 120, 121, 10_000, 1_000_000] {
                let text = clock.at(frame).to_string();
                assert_eq!(clock.frame_of(&text), Ok(frame), "{text} at {num}/{den}");
            }
        }
    }

    #[test]
    fn drop_frame_accepts_a_colon_but_other_sources_require_it() {
        let drop = clock(30000, 1001, "01:00:00;00");
        assert_eq!(drop.frame_of("01:01:00:02"), Ok(1800));
        assert_eq!(
            drop.frame_of("01:01:00:01"),
            Err(timecode::Error::Dropped.into())
        );
        let whole = clock(25, 1, "00:00:00:00");
        assert_eq!(whole.frame_of("00:00:01;00"), Err(PointError::NotDropFrame));
        for bad in ["", "1", "00:00:00", "é:;é", "00:00:00:25"] {
            assert!(whole.frame_of(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_range_is_within_if_it_is_not_empty_and_ends_in_time() {
        let range = |start, end| FrameRange { start, end };
        assert!(range(0, 10).is_within(10));
        assert!(range(9, 10).is_within(10));
        assert!(!range(9, 11).is_within(10));
        assert!(!range(5, 5).is_within(10));
        assert!(!range(6, 5).is_within(10));
    }
}
