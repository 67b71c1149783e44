//! Renders one piece of a string-out: a track for each rendition, a poster, and PCM audio.
//!
//! Decoder and encoders are separate pipelines, and only pixels are copied between them. The
//! source's captions, timecode and other metadata therefore can't reach the result or change its
//! parameter sets.

mod feed;
mod pipeline;

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::{Manifest, Still};
use protocol::media::{FrameRange, Resolution, SHORTEST_SEGMENT_MS};
use protocol::stringout::Conform;
use protocol::worker::StringoutPieceTask;

use self::feed::Feed;
use crate::base::pipeline::{Running, filter_buffers, internal};
use crate::decode::colour::HD;
use crate::decode::elements::Error;
use crate::decode::range::{Access, Decoding};
use crate::encode::gop::SegmentGrid;
use crate::jobs::audio;
use crate::jobs::ladder::clock::TrackClock;
use crate::jobs::ladder::tracks::{self, Tracks};
use crate::jobs::thumbnails::image::{self, Format};
use crate::source::Input;
use crate::stage;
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
    let size = task
        .renditions
        .first()
        .ok_or(Error::NoRenditions)?
        .resolution;
    let (rate, frames) = (task.piece.format.rate, task.frames().len());
    let (gop, segment) = (task.gop_frames.into(), task.segment_frames.into());
    let grid = SegmentGrid::new(frames, gop, segment, rate.frames_in_ms(SHORTEST_SEGMENT_MS));

    let encoders = Running::build(&pipeline::encode(task))?;
    let options = tracks::Options {
        renditions: &task.renditions,
        frames: FrameRange {
            start: 0,
            end: frames,
        },
        gop_frames: task.gop_frames,
        clock: TrackClock::with_grid(rate, grid),
        is_listed: false,
        begun: &[],
    };
    let tracks = Tracks::attach(&encoders, options, output)?;
    let feed = Arc::new(Feed::new(encoders.app_source()?, size, rate)?);
    encoders.play()?;

    let mut decoded = 0;
    if let Some(item) = task.visible_item() {
        let decoding = open_source(task, item, input, size, &feed)?;
        let result = decoding.run(|count| {
            decoded = count;
            progress(decoded, tracks.encoded_frames());
            encoders.drain_bus()
        });
        if let Err(failure) = result {
            // The decoder can't stop while it is blocked on the encoders' queue.
            drop(encoders);
            return Err(failure);
        }
        decoding.finish()?;
    } else {
        let sent = feed.send_until(&feed.black(), frames);
        sent.map_err(|error| internal(&error.to_string()))?;
    }

    let first = feed.finish().filter(|_| feed.sent() == frames);
    let first = first.ok_or_else(|| frame_missing(task, feed.sent()))?;
    encoders.run(|| {
        progress(decoded, tracks.encoded_frames());
        true
    })?;
    drop(encoders);

    Ok(Manifest {
        frames: Some(task.frames()),
        tracks: tracks.finish(&mut BTreeMap::new())?,
        stills: vec![write_poster(&first, size, output)?],
        ..Manifest::default()
    })
}

/// Builds the pipeline that sends the source frame for each frame of the piece to `feed`.
fn open_source(
    task: &StringoutPieceTask,
    item: Conform,
    input: &str,
    size: Resolution,
    feed: &Arc<Feed>,
) -> Result<Decoding, Failure> {
    let probe = task.probe.as_ref();
    let probe = probe.ok_or_else(|| internal("the item has no probe result"))?;
    let (offsets, rate) = (task.piece.offsets, probe.video.frame_rate);
    let decoding = Decoding::open(
        Input::new(input, probe),
        &pipeline::decode(task, probe, size)?,
        item.source_frames(offsets),
        Access::of(probe),
    )?;

    let shown = (offsets.start..offsets.end).map(|offset| item.source_frame(offset));
    let shown: Arc<[u64]> = shown.collect();
    // The frames of the piece that show the source frame at `time`.
    let showing = move |time: Option<gst::ClockTime>| {
        let frame = time.map_or(u64::MAX, |time| rate.ns_to_frame(time.nseconds()));
        let start = shown.partition_point(|it| *it < frame);
        start as u64..shown.partition_point(|it| *it <= frame) as u64
    };
    // Discard unused frames before they are scaled.
    let in_filter = showing.clone();
    filter_buffers(&decoding.output, move |_, buffer| {
        !in_filter(buffer.pts()).is_empty()
    });

    let feed = Arc::clone(feed);
    decoding.running.on_sample(0, move |sample| {
        let frames = showing(sample.buffer().and_then(gst::BufferRef::pts));
        // Nothing is sent after a lost frame, so that no other frame replaces it.
        if frames.start != feed.sent() {
            return Ok(());
        }

        let image = sample.buffer().zip(sample.caps());
        let image = image.and_then(|(buffer, caps)| stage::copy(buffer, caps));
        let image = image.ok_or_else(|| internal("a decoded frame cannot be read"))?;
        let sent = feed.send_until(&image, frames.end);
        sent.map_err(|error| internal(&format!("the encoders stopped: {error}")))
    })?;
    Ok(decoding)
}

fn write_poster(frame: &gst::Sample, size: Resolution, output: &Output) -> Result<Still, Failure> {
    let width_class = StringoutPieceTask::POSTER_WIDTH;
    let resolution = image::fit_width(size, width_class);
    let jpeg = image::encode(frame, HD, resolution, Format::Jpeg(POSTER_QUALITY))?;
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
