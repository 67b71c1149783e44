//! Parses positions in a video: frame numbers, seconds and timecodes.

use protocol::http::library::video::Video;
use protocol::media::FrameRate;
use protocol::subclip::Clock;

use crate::{Error, Kind};

const HINT: &str = "use a timecode (01:00:10:00), seconds (1.5s) or a frame number (250)";

/// Returns the frame of `video` at a position, counted from 0. Seconds count from the start of the
/// video and are rounded to the nearest frame.
pub(crate) fn frame(text: &str, video: &Video) -> Result<u64, Error> {
    if let Ok(frame) = text.parse() {
        return Ok(frame);
    }
    let rate = video.frame_rate.ok_or_else(|| {
        let message = format!("{} has not been analysed yet", video.filename);
        Error::new(Kind::Refused, message).hint("wait until its frame rate is known, and try again")
    })?;
    frame_at(text, rate, video.start_timecode.as_deref()).map_err(|reason| {
        Error::new(Kind::Usage, format!("invalid position {text:?}: {reason}")).hint(HINT)
    })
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
