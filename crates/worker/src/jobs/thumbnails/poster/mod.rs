//! Makes poster images from the first frame that is not blank.

mod after_seek;
pub mod first_frame;

use std::path::Path;
use std::time::Duration;

use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFrameRef, VideoInfo};
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::manifest::{Manifest, Still};
use protocol::media::poster::{POSITIONS_PERMILLE, width_limit};
use protocol::media::probe::Probe;
use protocol::worker::StillsTask;

use super::image::{self, Format, fit_width};
use crate::base::cpu_wait::Timeout;
use crate::base::pipeline::{Pipeline, Running, app_sink, chain, internal};
use crate::decode::{self, Deinterlace, VideoDecoder};
use crate::jobs::ladder::no_frames;
use crate::source::Input;
use crate::stage::{self, JPEG, Request, Settings};
use crate::write::output::Output;

/// Number of consecutive frames (ten seconds) to decode if all keyframes are blank or the file is
/// not seekable.
const SEARCH_FRAMES: usize = 250;
/// Minimum contrast of a poster frame. Frames with less count as blank.
const CONTRAST_MIN: u64 = 10;
/// Every poster is written in both formats: WebP is smaller, JPEG is supported everywhere. Above
/// these qualities, the files grow faster than the images improve.
const FORMATS: [Format; 2] = [Format::Jpeg(82), Format::WebP(78)];
const TIMEOUT: Duration = Duration::from_secs(20);

/// Renders `task` from `input` into `output`, and reports the number of written images.
pub(crate) fn run(
    task: &StillsTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let mut frame = choose_frame(task, input)?;
    let size = task.probe.video.display.even();
    let mut colour = stage::rendition_colour(&task.probe.video);
    let total = (task.widths.len() * FORMATS.len()) as u64;
    let mut stills = Vec::new();

    // Each poster is scaled from the next larger one, so the full frame is read only once.
    let mut widths = task.widths.clone();
    widths.sort_unstable_by_key(|width| width_limit(size, *width));
    for width in widths.into_iter().rev() {
        let resolution = fit_width(size, width_limit(size, width));
        let scale = Settings::scale(colour, resolution, VideoFormat::I420).with_colour(JPEG);
        (frame, colour) = (stage::convert(&scale, &frame)?, JPEG);
        for format in FORMATS {
            let image = image::encode(&frame, colour, resolution, format)?;
            let stem = format!("thumb-{width}");
            stills.push(Still {
                resolution,
                width_class: width,
                object: output.write(&stem, format.extension(), &image)?,
            });
            progress(stills.len() as u64, total);
        }
    }
    stills.sort_by_key(|still| still.width_class);

    let raw = crate::jobs::probe::raw::of(Path::new(input), &task.probe)?;
    let raw = serde_json::to_vec(&raw).map_err(|error| internal(&error.to_string()))?;
    Ok(Manifest {
        stills,
        raw_probe: Some(output.write("probe", "json", &raw)?),
        ..Manifest::default()
    })
}

/// The frame stage that makes upright frames of the full size.
fn plan(probe: &Probe) -> stage::Plan {
    let request = Request {
        deinterlace: Deinterlace::Linear,
        ..Request::new(probe.video.display.even(), VideoFormat::I420)
    };
    stage::Plan::new(probe, request)
}

/// Decodes the frames of [`plan`], one at a time, to sink 0.
fn describe(probe: &Probe) -> Result<Pipeline, Failure> {
    let stage = plan(probe);
    Ok(chain![
        // One thread gives the first frame soonest; frame threads would fill their queue first.
        VideoDecoder::new(probe, 1).describe()?,
        stage.before_gate(),
        stage.after_gate(),
        app_sink(0, 1).set("async", true).set("wait-on-eos", false),
    ])
}

/// The first frame that is not blank, or else the one with the most contrast.
fn choose_frame(task: &StillsTask, input: &str) -> Result<gst::Sample, Failure> {
    let description = describe(&task.probe)?;
    let input = Input::new(input, &task.probe);
    if task.probe.is_audio() {
        let first = FrameRange { start: 0, end: 1 };
        return first_of(input, &description, first)?.ok_or_else(no_frames);
    }
    match input.keyframes()? {
        Some(keys) => choose_by_index(input, &description, &keys),
        None => choose_by_seeking(input, &description),
    }
}

/// Tries individual keyframes, then consecutive frames from the start.
fn choose_by_index(
    input: Input<'_>,
    description: &Pipeline,
    keys: &[u32],
) -> Result<gst::Sample, Failure> {
    let frames = input.probe.source_frames();
    let mut best = None;
    let mut tried = Vec::new();
    for position in POSITIONS_PERMILLE {
        let target = frames * position / 1000;
        let before = keys.partition_point(|key| u64::from(*key) <= target);
        let key = before.checked_sub(1).and_then(|index| keys.get(index));
        let start = key.map_or(0, |key| u64::from(*key));
        if tried.contains(&start) {
            continue;
        }
        tried.push(start);
        let range = FrameRange {
            start,
            end: start + 1,
        };
        // A damaged file may have a keyframe that cannot be decoded: try the next position.
        let Ok(Some(sample)) = first_of(input, description, range) else {
            continue;
        };
        if keep_better(&mut best, sample)? {
            break;
        }
    }
    if let Some((_, sample)) = best.take_if(|(contrast, _)| *contrast >= CONTRAST_MIN) {
        return Ok(sample);
    }
    // The keyframes of a short video can all be blank, so try the frames after the first.
    search(&decode::open(input, description, None)?, &mut best)?;
    best.map(|(_, sample)| sample).ok_or_else(no_frames)
}

fn first_of(
    input: Input<'_>,
    description: &Pipeline,
    frames: FrameRange,
) -> Result<Option<gst::Sample>, Failure> {
    if let Some(frame) = first_frame::get(input).filter(|_| frames.start == 0) {
        return stage::convert(&plan(input.probe).settings, &frame).map(Some);
    }

    let running = decode::open(input, description, Some(frames))?;
    running.play()?;
    running.next_sample(0, TIMEOUT)
}

/// Tries the consecutive frames of `running`.
fn search(running: &Running, best: &mut Option<(u64, gst::Sample)>) -> Result<(), Failure> {
    running.play()?;
    for _ in 0..SEARCH_FRAMES {
        let Some(sample) = running.next_sample(0, TIMEOUT)? else {
            break;
        };
        if keep_better(best, sample)? {
            break;
        }
    }
    Ok(())
}

fn choose_by_seeking(input: Input<'_>, description: &Pipeline) -> Result<gst::Sample, Failure> {
    let running = decode::open(input, description, None)?;
    let sink = running.sink(0)?;
    ignore_gaps(&running.pad(&Pipeline::sink(0), "sink")?);
    after_seek::start_at_keyframe(&running, &input.probe.video.codec)?;
    // The demuxer must have read the headers before a seek.
    running.pause()?;
    let mut best: Option<(u64, gst::Sample)> = None;
    let first = preroll(&running, &sink)?;
    // mxfdemux 1.22 sometimes aborts the process on a seek (`find_edit_entry`).
    let mut seekable = input.probe.container != "mxf";
    // tsdemux seeks by the clock, which the rewrite can slow down.
    seekable &= input.probe.found.programme != protocol::media::programme::Programme::Rewritten;
    let mut found = false;
    for position in POSITIONS_PERMILLE.into_iter().filter(|_| seekable) {
        let at = input
            .probe
            .video
            .frame_rate
            .frame_to_ns(input.probe.frames_before_hold())
            / 1000
            * position;
        let flags = gst::SeekFlags::FLUSH | gst::SeekFlags::KEY_UNIT | gst::SeekFlags::SNAP_BEFORE;
        if running
            .seek(flags, gst::ClockTime::from_nseconds(at))
            .is_err()
        {
            seekable = false;
            break;
        }
        // A damaged file may have nothing after its last keyframe: try the next position.
        let Ok(sample) = preroll(&running, &sink) else {
            continue;
        };
        found = keep_better(&mut best, sample)?;
        if found {
            break;
        }
    }
    // The only keyframe of a short video can be blank, so try the frames after it.
    if !found && (!seekable || best.is_some()) {
        // After damage, the best frame so far will do.
        let _searched = search(&running, &mut best);
    }
    Ok(best.map_or(first, |(_, sample)| sample))
}

/// Keeps gap events from the `pad` of a sink. A demuxer sends them between the frames of a slide
/// show, and the sink would preroll on one instead of on a frame.
fn ignore_gaps(pad: &gst::Pad) {
    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |_, info| {
        match info.event().map(|event| event.type_()) {
            Some(gst::EventType::Gap) => gst::PadProbeReturn::Handled,
            _ => gst::PadProbeReturn::Ok,
        }
    });
}

/// Keeps the better frame; returns whether the new one is not blank.
fn keep_better(
    best: &mut Option<(u64, gst::Sample)>,
    sample: gst::Sample,
) -> Result<bool, Failure> {
    let stats = FrameStats::of_sample(&sample)?;
    let good = !stats.is_blank();
    if good
        || best
            .as_ref()
            .is_none_or(|(contrast, _)| stats.contrast > *contrast)
    {
        *best = Some((stats.contrast, sample));
    }
    Ok(good)
}

fn preroll(running: &Running, sink: &gst_app::AppSink) -> Result<gst::Sample, Failure> {
    let mut timeout = Timeout::after(TIMEOUT);
    let step = gst::ClockTime::from_mseconds(100);
    loop {
        if let Some(sample) = sink.try_pull_preroll(step) {
            return Ok(sample);
        }
        if running.poll_bus()? || sink.is_eos() || timeout.has_expired() {
            return Err(no_frames());
        }
    }
}

/// Brightness and contrast of a frame, from its luma plane.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FrameStats {
    mean: u64,
    /// Mean absolute deviation from `mean`.
    contrast: u64,
}

impl FrameStats {
    fn of_sample(sample: &gst::Sample) -> Result<Self, Failure> {
        let read = || {
            let info = VideoInfo::from_caps(sample.caps()?).ok()?;
            let frame = VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info).ok()?;
            let stride = frame.plane_stride()[0].unsigned_abs() as usize;
            Some(Self::of(
                frame.plane_data(0).ok()?,
                stride,
                info.width() as usize,
            ))
        };
        read().ok_or_else(|| internal("a decoded frame cannot be read"))
    }

    /// Samples every fourth pixel of every fourth line.
    fn of(luma: &[u8], stride: usize, width: usize) -> Self {
        let pixels = || {
            luma.chunks(stride)
                .step_by(4)
                .flat_map(|line| line.iter().take(width).step_by(4))
                .map(|&pixel| u64::from(pixel))
        };
        let count = (pixels().count() as u64).max(1);
        let mean = pixels().sum::<u64>() / count;
        let contrast = pixels().map(|pixel| pixel.abs_diff(mean)).sum::<u64>() / count;
        Self { mean, contrast }
    }

    /// Whether the frame is too dark or too flat for a poster, as titles on black and fades are.
    /// Luma is 16 for black and 235 for white.
    fn is_blank(self) -> bool {
        !(32..=225).contains(&self.mean) || self.contrast < CONTRAST_MIN
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uniform_frames_are_blank() {
        for level in [16, 128, 235] {
            assert!(FrameStats::of(&[level; 64 * 64], 64, 64).is_blank());
        }
        let varied: Vec<u8> = (0..=199).cycle().take(64 * 64).collect();
        assert!(!FrameStats::of(&varied, 64, 64).is_blank());
    }
}
