//! Renders one piece of a string-out: a track for each rendition, a poster, and PCM audio.
//!
//! Decoder and encoders are separate pipelines, and only pixels are copied between them. The
//! source's captions, timecode and other metadata therefore can't reach the result or change its
//! parameter sets.

mod canvas;
mod pipeline;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use colour::video::lut::Transform;
use gst::prelude::*;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::{Manifest, Still};
use protocol::media::{FrameRange, Rendition, Resolution, SHORTEST_SEGMENT_MS};
use protocol::stringout::Conform;
use protocol::worker::StringoutPieceTask;

use self::canvas::Canvas;
use crate::base::pipeline::{Pipeline, Running, internal};
use crate::decode::elements::Error;
use crate::decode::range::{Access, Decoding, count_buffers};
use crate::encode::gop::SegmentGrid;
use crate::encode::{boundary, short_gop};
use crate::jobs::ladder::{Rung, TrackClock, pad};
use crate::jobs::thumbnails::poster;
use crate::jobs::{audio, proxy};
use crate::source::Input;
use crate::verify::frame_check::FrameCheck;
use crate::write::output::Output;

/// Progress for an encoded frame. A decoded buffer counts as 1, so that decoding up to the in point
/// of a source without random access is not mistaken for a stall.
const FRAME_STEPS: u64 = 1 << 20;
const POSTER_QUALITY: u32 = 82;

/// Renders `task` from `input` into `output`, and reports progress.
pub(crate) fn run(
    task: &StringoutPieceTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let total = task.frames().len().saturating_mul(FRAME_STEPS);
    let mut audio_steps = 0;
    let subclip = audio::stringout::piece(task, input, output, &mut |steps| {
        audio_steps = steps;
        progress(steps, total.max(steps));
    })?;
    let video = video(task, input, output, &mut |decoded, encoded| {
        let steps = audio_steps + decoded;
        progress(steps + encoded * FRAME_STEPS, steps + total);
    })?;
    Ok(Manifest { subclip, ..video })
}

/// Renders the tracks and the poster, and reports the numbers of decoded and encoded frames.
fn video(
    task: &StringoutPieceTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let top = task.renditions.first().ok_or(Error::NoRenditions)?;
    let (rate, frames) = (task.piece.format.rate, task.frames().len());
    let (gop, segment) = (task.gop_frames.into(), task.segment_frames.into());
    let grid = SegmentGrid::new(frames, gop, segment, rate.frames_in_ms(SHORTEST_SEGMENT_MS));

    let encoders = Running::build(&pipeline::encode(task))?;
    let all = FrameRange {
        start: 0,
        end: frames,
    };
    boundary::smooth(&encoders, &task.renditions, rate, frames)?;
    short_gop::compensate(&encoders, &task.renditions, &grid, all, task.gop_frames)?;
    let clock = TrackClock::with_grid(rate, grid);
    let canvas = Arc::new(Canvas::new(encoders.app_source()?, top.resolution, rate)?);
    let (entry, gop_clock) = (pad(&encoders, Pipeline::SOURCE, "src")?, clock.clone());
    let frame_check = FrameCheck::attach(&entry, false, move |ns| gop_clock.gop(ns));
    let rungs = task
        .renditions
        .iter()
        .enumerate()
        .map(|(index, rendition)| {
            Rung::new(rendition, frames, clock.clone(), output).connect(&encoders, index)
        });
    let rungs = rungs.collect::<Result<Vec<_>, Failure>>()?;
    let decoded = Arc::new(AtomicU64::new(0));
    let mut report = || {
        let done = rungs.iter().map(|rung| rung.done.load(Ordering::Relaxed));
        progress(
            decoded.load(Ordering::Relaxed),
            done.min().unwrap_or(0).min(frames),
        );
    };
    encoders.play()?;

    if let Some(item) = task.visible_item() {
        let (decoder, decoding) = open_source(task, item, input, top, &canvas)?;
        count_buffers(
            &pad(&decoder, Pipeline::GATE, "sink")?,
            Arc::clone(&decoded),
        );
        let mut encoding = Ok(());
        let result = decoder.run(|| {
            report();
            if encoding.is_ok() {
                encoding = encoders.drain_bus();
            }
            encoding.is_ok()
        });
        if let Err(failure) = encoding.and(result) {
            // The decoder can't stop while it is blocked on the encoders' queue.
            drop(encoders);
            return Err(failure);
        }
        drop(decoder);
        decoding.finish()?;
    } else {
        let sent = canvas.send_until(canvas.black(), frames);
        sent.map_err(|error| internal(&error.to_string()))?;
    }
    let first = canvas.finish().filter(|_| canvas.sent() == frames);
    let first = first.ok_or_else(|| frame_missing(task, canvas.sent()))?;
    encoders.run(|| {
        report();
        true
    })?;
    drop(encoders);

    let tracks = rungs.iter().map(|rung| rung.finish(&mut BTreeMap::new()));
    let tracks = tracks.collect::<Result<Vec<_>, Failure>>()?;
    frame_check.check(tracks.iter(), |ns| clock.ticks(ns), output)?;
    Ok(Manifest {
        frames: Some(task.frames()),
        tracks,
        stills: vec![write_poster(&first, top.resolution, output)?],
        ..Manifest::default()
    })
}

/// Builds the pipeline that sends the source frame for each frame of the piece to `canvas`.
fn open_source(
    task: &StringoutPieceTask,
    item: Conform,
    input: &str,
    top: &Rendition,
    canvas: &Arc<Canvas>,
) -> Result<(Running, Decoding), Failure> {
    let probe = task.probe.as_ref();
    let probe = probe.ok_or_else(|| internal("the item has no probe result"))?;
    let (offsets, rate) = (task.piece.offsets, probe.video.frame_rate);
    let (running, decoding) = Decoding::open(
        Input::new(input, probe),
        &pipeline::decode(task, probe, top)?,
        item.source_frames(offsets),
        if probe.video.random_access {
            Access::Index
        } else {
            Access::Sequential
        },
    )?;
    if let Some(lut) = &task.lut {
        let is_full_range = probe.video.is_full_range();
        let transform = Transform::new(lut.clone(), task.grade.as_ref(), is_full_range);
        proxy::install_lut(transform, &running)?;
    }

    let shown = (offsets.start..offsets.end).map(|offset| item.source_frame(offset));
    let shown: Arc<[u64]> = shown.collect();
    // The frames of the piece that show the source frame at `time`.
    let showing = move |time: Option<gst::ClockTime>| {
        let frame = time.map_or(u64::MAX, |time| rate.ns_to_frame(time.nseconds()));
        let start = shown.partition_point(|it| *it < frame);
        start as u64..shown.partition_point(|it| *it <= frame) as u64
    };
    // Discard unused frames before they are scaled. See `frame_range::install` for `Handled`.
    let in_probe = showing.clone();
    decoding
        .output
        .add_probe(gst::PadProbeType::BUFFER, move |_, info| {
            if in_probe(info.buffer().and_then(|buffer| buffer.pts())).is_empty() {
                gst::PadProbeReturn::Handled
            } else {
                gst::PadProbeReturn::Ok
            }
        });

    let (canvas, failure_slot) = (Arc::clone(canvas), running.failure_slot());
    let callbacks = gst_app::AppSinkCallbacks::builder().new_sample(move |sink| {
        let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
        let frames = showing(sample.buffer().and_then(gst::BufferRef::pts));
        // Nothing is sent after a lost frame, so that no other frame replaces it.
        if frames.start == canvas.sent() {
            let unreadable = || failure_slot.set(internal("a decoded frame cannot be read"));
            canvas.send_until(canvas.centred(&sample).ok_or_else(unreadable)?, frames.end)?;
        }
        Ok(gst::FlowSuccess::Ok)
    });
    running.sink(0)?.set_callbacks(callbacks.build());
    Ok((running, decoding))
}

fn write_poster(frame: &gst::Sample, size: Resolution, output: &Output) -> Result<Still, Failure> {
    let width_class = StringoutPieceTask::POSTER_WIDTH;
    let resolution = poster::fit_width(size, width_class);
    let jpeg = poster::encode(frame, resolution, poster::Format::Jpeg(POSTER_QUALITY))?;
    Ok(Still {
        resolution,
        width_class,
        object: output.write("poster", "jpg", &jpeg)?,
    })
}

/// The failure of a piece that ended after `sent` frames.
fn frame_missing(task: &StringoutPieceTask, sent: u64) -> Failure {
    let offset = task.piece.offsets.start + sent;
    let frame = task.piece.item.map_or(0, |item| item.source_frame(offset));
    let message = format!("Frame {frame} of the source video could not be decoded.");
    Failure::new(
        FailureClass::Verification,
        FailureCode::ResultMismatch,
        message,
        "",
    )
}
