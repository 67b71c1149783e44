//! Derives the frame count and frame rate from timestamps, for files without an index.

use container::timing::{Timing, unrounded};
use protocol::failure::Failure;
use protocol::media::FrameRate;

use super::scan::{Scan, Stream};
use super::video_format::field_fraction;
use crate::source::check::Refusal;
use crate::source::formats::Container;

/// The declared frame rate is considered wrong if the file runs more than this many frames longer
/// than the rate implies.
const SLOWER_FRAMES: u64 = 3;

/// Maximum number of empty chunks that Xvid writes to an AVI file while it holds back B-frames.
const XVID_DELAY_FRAMES: u64 = 4;
/// The delay of an MP3 encoder at 44.1 kHz, which is longer than that of AAC and AC-3.
const AUDIO_DELAY_NS: u64 = 25_100_000;
/// Maximum number of frames that are missing, or displayed after a missing one, if a recording ends
/// in the middle of a group of B-frames.
const REORDERED_FRAMES: usize = 8;
/// A higher frame rate in a header is the clock of a variable-rate encoder, such as 90 kHz.
const DECLARED_RATE_MAX: u64 = 1000;
/// An AVI file that declares more frames per second has empty chunks instead of timestamps.
const AVI_RATE_MAX: u64 = 120;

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

/// The timing of soft-telecined video that lacks some timestamps, as on a DVD. `rate` is that of the
/// pairs of fields, and `span_ns` the distance between the first and the last timestamp.
fn of_telecine(rate: FrameRate, frames: u64, repeated_fields: u64, span_ns: u64) -> Timing {
    /// The cadence can start and end at any phase.
    const DRIFT_MAX_FIELDS: u64 = 2;
    let duration_ns = rate.frame_to_ns(2 * frames + repeated_fields) / 2;

    // With 2:3 pulldown, every second frame repeats a field.
    let is_film = Some(rate) == FrameRate::new(30_000, 1001)
        && frames.abs_diff(2 * repeated_fields) <= 2 * DRIFT_MAX_FIELDS
        && span_ns <= duration_ns;
    match FrameRate::new(24_000, 1001).filter(|_| is_film) {
        Some(film_rate) => Timing::constant(film_rate, frames),
        None => Timing {
            variable: true,
            duration_ns: duration_ns.max(span_ns + rate.frame_to_ns(1)),
            ..Timing::constant(rate, frames)
        },
    }
}

/// The frame rate in the headers of the stream or the container.
pub(super) fn declared(stream: &Stream) -> Option<FrameRate> {
    let caps = stream.parsed.iter().chain([&stream.caps]);
    let mut rates = caps.filter_map(|caps| field_fraction(caps, "framerate"));
    let rate = rates.find(|rate| rate.frames_in_ms(1000) <= DECLARED_RATE_MAX);
    rate.map(unrounded)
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
    // MXF and AVI have a constant rate instead of timestamps, unless frames were dropped.
    // Timestamps are also ignored if some are missing or duplicated. qtdemux 1.22 outputs
    // duplicates when fragments differ in their composition offset.
    let has_grid = match container.name {
        "avi" => declared.is_none_or(|rate| !has_dropped_frames(stream, rate)),
        name => name == "mxf" && !stream.has_empty_frames,
    };
    let in_ms = matches!(container.name, "mkv" | "webm" | "flv");
    let repeated = starts.windows(2).any(|pair| pair[0] == pair[1]);
    let (first, last) = (starts.first().copied(), starts.last().copied());
    let span_ns = last
        .unwrap_or(0)
        .saturating_sub(first.unwrap_or(0))
        .unsigned_abs();
    let is_sparse = stamped < frames || repeated && in_ms;
    let repeated_fields = stream.field_counts.repeated_fields;
    if let Some(rate) = declared.filter(|_| !has_grid && is_sparse && repeated_fields > 0) {
        return Ok(of_telecine(rate, frames, repeated_fields, span_ns));
    }
    // Some cameras declare a rate that they do not reach, and timestamp only every other frame.
    if let Some(frame_rate) = declared.filter(|_| !has_grid && is_sparse && stamped > 1) {
        let declared_ns = frame_rate.frame_to_ns(frames - 1);
        let frame_ns = frame_rate.frame_to_ns(1);
        if span_ns > declared_ns + SLOWER_FRAMES * frame_ns {
            let timing = Timing {
                variable: true,
                duration_ns: span_ns + frame_ns,
                ..Timing::constant(frame_rate, frames)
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
        // Parsers derive the duration from the declared rate, even if that is a clock rate.
        .filter(|ns| *ns >= 1_000_000_000 / DECLARED_RATE_MAX)
        .and_then(|ns| i64::try_from(ns).ok())
        .unwrap_or(mean);
    let end = last.unwrap_or(0).saturating_add(length);
    // Convert the timestamps back to the container's resolution, so that `Timing` can recognise
    // rounding errors: milliseconds in Matroska and FLV, and 90 kHz in MPEG.
    let ticks: u32 = match container.name {
        _ if in_ms => 1000,
        "ts" | "ps" => 90_000,
        _ => 1_000_000_000,
    };
    let to_ticks = |ns: i64| {
        let ticks = (i128::from(ns) * i128::from(ticks) + 500_000_000) / 1_000_000_000;
        i64::try_from(ticks).unwrap_or(i64::MAX)
    };
    let in_ticks: Vec<i64> = starts.iter().map(|ns| to_ticks(*ns)).collect();
    let timing = Timing::of(&in_ticks, to_ticks(end), ticks, declared);
    let timing = timing.ok_or(Refusal::NoFrames)?;
    if !timing.variable {
        return Ok(timing);
    }
    if container.name == "avi" {
        let declared = declared.filter(|rate| rate.frames_in_ms(1000) <= AVI_RATE_MAX);
        let frame_rate = declared.unwrap_or(timing.frame_rate);
        return Ok(Timing {
            frame_rate,
            ..timing
        });
    }
    let is_reordered = !starts_ns.is_sorted();
    let rate = is_reordered.then(|| rate_before_the_end(&in_ticks, ticks, declared));
    Ok(rate
        .flatten()
        .map_or(timing, |rate| Timing::constant(rate, frames)))
}

/// Whether an AVI file has empty chunks other than those of an encoder's delay.
fn has_dropped_frames(stream: &Stream, rate: FrameRate) -> bool {
    // FFmpeg leaves the chunks after the first frame empty for the delay of the audio encoder.
    let first_gap = missing_frames(stream.starts.get(..2).unwrap_or_default(), rate);
    let delay = if stream.is_packed() {
        XVID_DELAY_FRAMES
    } else {
        first_gap.min(rate.ns_to_frame(AUDIO_DELAY_NS + rate.frame_to_ns(1) / 2))
    };
    missing_frames(&stream.starts, rate) > delay
}

/// The number of frames at `rate` that are missing between those at `starts_ns`.
pub(super) fn missing_frames(starts_ns: &[u64], rate: FrameRate) -> u64 {
    let span = starts_ns.iter().max().zip(starts_ns.iter().min());
    let slots = span.map_or(0, |(last, first)| rate.ns_to_frame(last - first) + 1);
    slots.saturating_sub(starts_ns.len() as u64)
}

/// The constant rate of a recording that lacks only B-frames at its end, which would have been
/// stored after its last frames.
fn rate_before_the_end(
    starts: &[i64],
    ticks: u32,
    declared: Option<FrameRate>,
) -> Option<FrameRate> {
    // A hierarchy of up to seven B-frames has at most three reference frames after a gap.
    let count = starts.len().checked_sub(3)?;
    let regular = starts.get(..count).filter(|_| count >= REORDERED_FRAMES)?;
    let timing = Timing::of(regular, starts[count], ticks, declared).filter(|it| !it.variable)?;
    let ns =
        |start: &i64| start.abs_diff(starts[0]).saturating_mul(1_000_000) / u64::from(ticks) * 1000;
    let frame = |start: &i64| timing.frame_rate.ns_to_frame(ns(start));
    let last: Vec<u64> = starts[count - 1..].iter().map(frame).collect();
    let is_close = *last.last()? < (starts.len() + REORDERED_FRAMES) as u64;
    (is_close && last.is_sorted_by(|a, b| a < b)).then_some(timing.frame_rate)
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
