//! Derives the frame count and frame rate from timestamps, for files without an index.

use protocol::failure::Failure;
use protocol::media::FrameRate;

use super::codec::Container;
use super::scan::{Scan, Stream};
use super::video_format::field_fraction;
use crate::container::timing::{Timing, unrounded};
use crate::input::check::Refusal;

/// The declared frame rate is considered wrong if the file runs more than this many frames longer
/// than the rate implies.
const SLOWER_FRAMES: u64 = 3;

/// Returns the frame count and timing from the timestamps of a full scan.
pub(super) fn timing(
    stream: &Stream,
    scan: &Scan,
    container: Container,
) -> Result<(u64, Timing), Failure> {
    let frames = stream.shown;
    if frames == 0 {
        return Err(match &scan.error {
            Some(text) => Refusal::Damaged.with_detail(text),
            None => Refusal::NoFrames.into(),
        });
    }
    Ok((
        frames,
        of_starts(stream, frames, &stream.starts, container)?,
    ))
}

/// The frame rate in the headers of the stream or the container.
pub(super) fn declared(stream: &Stream) -> Option<FrameRate> {
    let parsed = stream.parsed.as_ref();
    parsed
        .and_then(|caps| field_fraction(caps, "framerate"))
        .or_else(|| field_fraction(&stream.caps, "framerate"))
        .map(unrounded)
}

/// The timing of `frames` frames of `stream`. `starts_ns` has the timestamps of those that have one.
pub(super) fn of_starts(
    stream: &Stream,
    frames: u64,
    starts_ns: &[u64],
    container: Container,
) -> Result<Timing, Failure> {
    let declared = declared(stream);
    let stamped = starts_ns.len() as u64;
    let mut starts: Vec<i64> = starts_ns
        .iter()
        .map(|start| i64::try_from(*start).unwrap_or(i64::MAX))
        .collect();
    starts.sort_unstable();
    // AVI and MXF have a constant rate instead of timestamps. Timestamps are also ignored if some
    // are missing or duplicated. qtdemux 1.22 outputs duplicates when fragments differ in their
    // composition offset.
    let has_grid = matches!(container.name, "avi" | "mxf");
    let repeated = starts.windows(2).any(|pair| pair[0] == pair[1]);
    let (first, last) = (starts.first().copied(), starts.last().copied());
    let span_ns = last
        .unwrap_or(0)
        .saturating_sub(first.unwrap_or(0))
        .unsigned_abs();
    // Some cameras declare a rate that they do not reach, and timestamp only every other frame.
    if let Some(frame_rate) = declared.filter(|_| !has_grid && stamped < frames && stamped > 1) {
        let declared_ns = frame_rate.frame_to_ns(frames - 1);
        let frame_ns = frame_rate.frame_to_ns(1);
        if span_ns > declared_ns + SLOWER_FRAMES * frame_ns {
            let timing = Timing {
                frame_rate,
                variable: true,
                duration_ns: span_ns + frame_ns,
            };
            return Ok(timing);
        }
    }
    if let Some(frame_rate) = declared.filter(|_| has_grid || stamped < frames || repeated) {
        return Ok(Timing::constant(frame_rate, frames));
    }
    let gaps = i64::try_from(starts.len()).unwrap_or(i64::MAX).max(2) - 1;
    let mean = last.unwrap_or(0).saturating_sub(first.unwrap_or(0)) / gaps;
    let length = stream
        .frame_ns
        .and_then(|ns| i64::try_from(ns).ok())
        .unwrap_or(mean);
    let end = last.unwrap_or(0).saturating_add(length);
    // Convert the timestamps back to the container's resolution, so that `Timing` can recognise
    // rounding errors: milliseconds in Matroska and FLV, and 90 kHz in MPEG.
    let ticks: u32 = match container.name {
        "mkv" | "webm" | "flv" => 1000,
        "ts" | "ps" => 90_000,
        _ => 1_000_000_000,
    };
    let to_ticks = |ns: i64| {
        let ticks = (i128::from(ns) * i128::from(ticks) + 500_000_000) / 1_000_000_000;
        i64::try_from(ticks).unwrap_or(i64::MAX)
    };
    let in_ticks: Vec<i64> = starts.iter().map(|ns| to_ticks(*ns)).collect();
    Timing::of(&in_ticks, to_ticks(end), ticks, declared).ok_or_else(|| Refusal::NoFrames.into())
}

/// Returns the number of displayed frames and their total duration in nanoseconds. For a variable
/// frame rate, both refer to the video after conversion to a constant rate.
pub(super) fn displayed(images: u64, timing: &Timing) -> (u64, u64) {
    if !timing.variable {
        return (images, timing.duration_ns);
    }
    let rate = timing.frame_rate;
    let frames = rate.ns_to_frame(timing.duration_ns).max(1);
    (frames, rate.frame_to_ns(frames))
}
