//! Parses positions in a video: frame numbers, seconds and timecodes.

use api_types::library::video::Video;
use protocol::media::FrameRate;
use protocol::sequence::NumberRange;
use protocol::subclip::Clock;

use crate::{Error, Kind};

const HINT: &str = "use a timecode (01:00:10:00), seconds (1.5s) or a frame number (250)";

/// Returns the frame of `video` at a position, counted from 0. Seconds count from the start of the
/// video and are rounded to the nearest frame. If the video has frame numbers, a number is one
/// of those.
pub(crate) fn frame(text: &str, video: &Video) -> Result<u64, Error> {
    let not_analysed = || {
        let message = format!("{} has not been analysed yet", video.filename);
        Error::new(Kind::Refused, message).hint("wait until its frame rate is known, and try again")
    };
    if (video.sequence.is_some() || video.first_frame_number.is_some())
        && let Ok(number) = text.parse::<i64>()
    {
        let range = frame_numbers(video).ok_or_else(not_analysed)?;
        return index_of(number, range).ok_or_else(|| {
            let (name, NumberRange { first, last }) = (&video.filename, range);
            let message =
                format!("frame {number} is outside {name}, which has frames {first} to {last}");
            Error::new(Kind::Usage, message)
        });
    }
    if let Ok(frame) = text.parse() {
        return Ok(frame);
    }
    let rate = video.frame_rate.ok_or_else(not_analysed)?;
    check_start(text, video)?;
    frame_at(text, rate, video.start_timecode.as_deref()).map_err(|reason| {
        Error::new(Kind::Usage, format!("invalid position {text:?}: {reason}")).hint(HINT)
    })
}

/// Returns the number of frames at `rate` in a duration, which is written like a position.
pub(crate) fn duration(text: &str, rate: FrameRate) -> Result<u64, Error> {
    let frames = text.parse::<u64>().or_else(|_| frame_at(text, rate, None));
    frames.map_err(|reason| {
        Error::new(Kind::Usage, format!("invalid duration {text:?}: {reason}"))
            .hint("use seconds (2.5s), a timecode (00:00:02:12) or a number of frames (60)")
    })
}

/// The numbers of the first and last frame; `None` if the video has none, or hasn't been analysed.
pub(crate) fn frame_numbers(video: &Video) -> Option<NumberRange> {
    if let Some(sequence) = &video.sequence {
        return sequence.frames;
    }
    let first = video.first_frame_number?;
    let last = first.saturating_add_unsigned(video.duration_frames?.saturating_sub(1));
    Some(NumberRange { first, last })
}

/// The index of a frame number. The number after the last frame is valid, as an out point.
fn index_of(number: i64, range: NumberRange) -> Option<u64> {
    let is_inside = (range.first..=range.last.saturating_add(1)).contains(&number);
    is_inside.then(|| number.abs_diff(range.first))
}

/// Formats a position as a frame number, or else as a timecode or an index.
pub(crate) fn label(number: Option<i64>, timecode: Option<&str>, index: u64) -> String {
    match (number, timecode) {
        (Some(number), _) => format!("frame {number}"),
        (None, Some(timecode)) => timecode.to_owned(),
        (None, None) => format!("frame {index}"),
    }
}

/// Fails if `text` is a timecode before the first frame of `video`.
pub(crate) fn check_start(text: &str, video: &Video) -> Result<(), Error> {
    if let Some((rate, frames)) = video.frame_rate.zip(video.duration_frames)
        && let Some(start) = video.start_timecode.as_deref()
        && is_timecode(text)
        && let Ok(frame) = frame_at(text, rate, Some(start))
        && is_before_start(frame, frames, rate, start)
    {
        let name = &video.filename;
        let message = format!("{text} is before the first frame of {name}, which is at {start}");
        return Err(Error::new(Kind::Usage, message)
            .hint("use the video's source timecode, or seconds from its start, such as 1.5s"));
    }
    Ok(())
}

/// Whether `frame` came from a timecode before `start`. Timecodes wrap at midnight, so such a frame
/// is in the next day, past the end of the video.
fn is_before_start(frame: u64, frames: u64, rate: FrameRate, start: &str) -> bool {
    let midnight = frame_at("00:00:00:00", rate, Some(start)).unwrap_or_default();
    midnight > 0 && frame >= midnight && frame > frames
}

/// Whether `text` is meant as a timecode rather than as a frame number or seconds.
pub(crate) fn is_timecode(text: &str) -> bool {
    text.contains([':', ';'])
}

fn frame_at(text: &str, rate: FrameRate, start: Option<&str>) -> Result<u64, String> {
    if !is_timecode(text) {
        let ns = text.strip_suffix('s').and_then(nanoseconds);
        let ns = ns.ok_or("it is not a timecode, a time in seconds or a frame number")?;
        return Ok(rate.ns_to_frame(ns));
    }
    // Like the node, count from zero if the video has no valid start timecode.
    let clock = Clock::starting(rate, start.unwrap_or_default())
        .or_else(|_| Clock::starting(rate, "00:00:00:00"))
        .map_err(|error| error.to_string())?;
    clock.frame_of(text).map_err(|error| error.to_string())
}

/// Parses seconds such as `1.04` into nanoseconds, without floating point.
pub(crate) fn nanoseconds(seconds: &str) -> Option<u64> {
    let (whole, fraction) = seconds.split_once('.').unwrap_or((seconds, ""));
    let is_number = |digits: &str| digits.bytes().all(|digit| digit.is_ascii_digit());
    if whole.is_empty() || !is_number(whole) || !is_number(fraction) || fraction.len() > 9 {
        return None;
    }
    format!("{whole}{fraction:0<9}").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frame_numbers_count_from_the_first_frame() {
        let range = NumberRange {
            first: 1001,
            last: 1010,
        };
        let indexes = [1000, 1001, 1011, 1012].map(|number| index_of(number, range));
        assert_eq!(indexes, [None, Some(0), Some(10), None]);
    }

    #[test]
    fn a_timecode_before_the_start_is_recognised() {
        let pal = FrameRate::new(25, 1).unwrap();
        let is_before = |text: &str, start: &str| {
            is_before_start(frame_at(text, pal, Some(start)).unwrap(), 50, pal, start)
        };
        assert!(is_before("00:00:00:05", "01:00:00:00"));
        assert!(!is_before("02:00:00:00", "01:00:00:00"));
        assert!(!is_before("02:00:00:00", "00:00:00:00"));
        assert!(!is_before("00:00:00:05", "23:59:59:00"));
    }

    #[test]
    fn seconds_and_timecodes_become_frames() {
        let pal = FrameRate::new(25, 1).unwrap();
        let ntsc = FrameRate::new(30000, 1001).unwrap();
        let start = Some("01:00:00:00");
        assert_eq!(frame_at("90s", pal, start), Ok(2250));
        assert_eq!(frame_at("1.16s", pal, start), Ok(29));
        assert_eq!(frame_at("1.5s", ntsc, None), Ok(45));
        assert_eq!(frame_at("1001s", ntsc, None), Ok(30_000));
        assert_eq!(frame_at("01:00:02:05", pal, start), Ok(55));
        assert_eq!(frame_at("00:00:02:05", pal, None), Ok(55));
        for text in ["", "s", "1.5", "-1s", "1e3s", "1:30", "99999999999999s"] {
            assert!(frame_at(text, pal, None).is_err(), "{text}");
        }
    }
}
