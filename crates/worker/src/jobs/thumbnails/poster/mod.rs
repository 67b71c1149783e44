//! Makes poster images from the first frame that is not blank.

mod after_seek;
pub mod first_frame;
mod padding;
pub mod pipeline;
mod webp;

use std::path::Path;
use std::time::Duration;

use gst::prelude::*;
use gst_video::prelude::*;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::{Manifest, Still};
use protocol::media::poster::POSITIONS_PERMILLE;
use protocol::media::{FrameRange, Resolution};
use protocol::worker::StillsTask;

use crate::base::cpu_wait::Timeout;
use crate::base::pipeline::{Pipeline, Running, internal};
use crate::source::Input;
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

/// Image format with its quality, at most 100.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Jpeg(u32),
    WebP(u32),
}

impl Format {
    const fn extension(self) -> &'static str {
        match self {
            Self::Jpeg(_) => "jpg",
            Self::WebP(_) => "webp",
        }
    }

    /// Caps and encoder. JFIF has one colour space, full-range BT.601; WebP has limited-range
    /// BT.601 (RFC 9649, 2.5).
    fn element(self) -> String {
        match self {
            Self::Jpeg(quality) => format!(
                "video/x-raw,format=I420,colorimetry=1:4:7:1 ! jpegenc name={} quality={quality}",
                Pipeline::encoder(0),
            ),
            Self::WebP(quality) => format!(
                "video/x-raw,format=I420,colorimetry=2:4:7:1 ! webpenc quality={quality} speed=2"
            ),
        }
    }
}

/// Renders `task` from `input` into `output`, and reports the number of written images.
pub(crate) fn run(
    task: &StillsTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let frame = choose_frame(task, input)?;
    let size = task.probe.video.display.even();
    let total = (task.widths.len() * FORMATS.len()) as u64;
    let mut stills = Vec::new();
    for &width in &task.widths {
        let resolution = fit_width(size, protocol::media::poster::width_limit(size, width));
        for format in FORMATS {
            let image = encode(&frame, resolution, format)?;
            let stem = format!("thumb-{width}");
            stills.push(Still {
                resolution,
                width_class: width,
                object: output.write(&stem, format.extension(), &image)?,
            });
            progress(stills.len() as u64, total);
        }
    }
    let raw = crate::jobs::probe::raw::of(Path::new(input), &task.probe)?;
    let raw = serde_json::to_vec(&raw).map_err(|error| internal(&error.to_string()))?;
    Ok(Manifest {
        stills,
        raw_probe: Some(output.write("probe", "json", &raw)?),
        ..Manifest::default()
    })
}

/// Scales `size` down to `width`, with even sides; never up.
pub(crate) fn fit_width(size: Resolution, width: u32) -> Resolution {
    if size.width <= width {
        return size;
    }
    let height = u64::from(size.height) * u64::from(width) / u64::from(size.width.max(1));
    Resolution {
        width,
        height: u32::try_from(height).unwrap_or(u32::MAX),
    }
    .even()
}

/// The first frame that is not blank, or else the one with the most contrast.
fn choose_frame(task: &StillsTask, input: &str) -> Result<gst::Sample, Failure> {
    let description = pipeline::describe(&task.probe)?;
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
    let running = input.open_video(description, None)?;
    let sink = running.sink(0)?;
    running.play()?;
    for _ in 0..SEARCH_FRAMES {
        let Some(sample) = next_frame(&running, &sink)? else {
            break;
        };
        if keep_better(&mut best, sample)? {
            break;
        }
    }
    best.map(|(_, sample)| sample).ok_or_else(no_frames)
}

fn first_of(
    input: Input<'_>,
    description: &Pipeline,
    frames: FrameRange,
) -> Result<Option<gst::Sample>, Failure> {
    if let Some(sample) = first_frame::get(input).filter(|_| frames.start == 0) {
        return Ok(Some(sample));
    }

    let running = input.open_video(description, Some(frames))?;
    let sink = running.sink(0)?;
    running.play()?;
    next_frame(&running, &sink)
}

/// The next decoded frame; `None` at the end.
fn next_frame(running: &Running, sink: &gst_app::AppSink) -> Result<Option<gst::Sample>, Failure> {
    let mut timeout = Timeout::after(TIMEOUT);
    loop {
        // Most frames arrive within this time. A frame doesn't end the wait for the bus below.
        if let Some(sample) = sink.try_pull_sample(gst::ClockTime::from_mseconds(200)) {
            return Ok(Some(sample));
        }
        if sink.is_eos() || timeout.has_expired() {
            return Ok(None);
        }
        running.poll_bus()?;
    }
}

/// Like [`next_frame`], but leaves errors on the bus.
fn pull_sample(sink: &gst_app::AppSink) -> Option<gst::Sample> {
    let mut timeout = Timeout::after(TIMEOUT);
    loop {
        let sample = sink.try_pull_sample(gst::ClockTime::from_mseconds(100));
        if sample.is_some() || sink.is_eos() || timeout.has_expired() {
            return sample;
        }
    }
}

fn choose_by_seeking(input: Input<'_>, description: &Pipeline) -> Result<gst::Sample, Failure> {
    let running = input.open_video(description, None)?;
    let sink = running.sink(0)?;
    ignore_gaps(&sink)?;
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
        running.play()?;
        for _ in 0..SEARCH_FRAMES {
            let Some(sample) = pull_sample(&sink) else {
                break;
            };
            if keep_better(&mut best, sample)? {
                break;
            }
        }
    }
    match (best, first) {
        (Some((_, sample)), _) | (None, sample) => Ok(sample),
    }
}

/// Keeps gap events from `sink`. A demuxer sends them between the frames of a slide show, and the
/// sink would preroll on one instead of on a frame.
fn ignore_gaps(sink: &gst_app::AppSink) -> Result<(), Failure> {
    let pad = sink.static_pad("sink");
    let pad = pad.ok_or_else(|| internal("the sink has no pad"))?;
    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |_, info| {
        match info.event().map(|event| event.type_()) {
            Some(gst::EventType::Gap) => gst::PadProbeReturn::Handled,
            _ => gst::PadProbeReturn::Ok,
        }
    });
    Ok(())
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

fn no_frames() -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::NoFrames,
        "No frames could be decoded, so the file may be damaged. Export it again and upload the new file.",
        "",
    )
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
        let error = || internal("a decoded frame cannot be read");
        let info = sample
            .caps()
            .and_then(|caps| gst_video::VideoInfo::from_caps(caps).ok())
            .ok_or_else(error)?;
        let buffer = sample.buffer().ok_or_else(error)?;
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info)
            .map_err(|_| error())?;
        let luma = frame.plane_data(0).map_err(|_| error())?;
        let stride = usize::try_from(frame.plane_stride()[0]).map_err(|_| error())?;
        let width = usize::try_from(frame.width()).unwrap_or(0);
        Ok(Self::of(luma, stride.max(1), width))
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

/// Encodes the I420 `frame` as an image of `resolution`.
pub(crate) fn encode(
    frame: &gst::Sample,
    resolution: Resolution,
    format: Format,
) -> Result<Vec<u8>, Failure> {
    let is_built_in = matches!(format, Format::WebP(_)) && !webp::has_element_for(resolution);
    let encoder = if is_built_in {
        "video/x-raw,format=RGBA".to_owned()
    } else {
        format.element()
    };
    let is_jpeg = matches!(format, Format::Jpeg(_));
    let detour = if is_jpeg && is_limited_bt601(frame) {
        super::THROUGH_RGB
    } else {
        ""
    };
    // Scaling first leaves fewer pixels to convert.
    let description = Pipeline {
        text: format!(
            "appsrc name={} format=time ! {} ! video/x-raw,width={},height={},pixel-aspect-ratio=1/1 ! {detour}videoconvert ! {} ! appsink name={} sync=false async=false",
            Pipeline::SOURCE,
            Pipeline::SCALE,
            resolution.width,
            resolution.height,
            encoder,
            Pipeline::sink(0),
        ),
    };
    let running = Running::build(&description)?;
    if is_jpeg {
        padding::install(&running)?;
    }
    let source = running
        .element(Pipeline::SOURCE)?
        .downcast::<gst_app::AppSrc>()
        .map_err(|_| internal("the image encoder has no appsrc"))?;
    source.set_caps(frame.caps_owned().as_ref());
    running.play()?;
    let mut buffer = frame
        .buffer_owned()
        .ok_or_else(|| internal("a frame has no buffer"))?;
    let timed = buffer.make_mut();
    timed.set_pts(gst::ClockTime::ZERO);
    timed.set_dts(gst::ClockTime::NONE);
    source
        .push_buffer(buffer)
        .and_then(|_| source.end_of_stream())
        .map_err(|error| internal(&format!("the image encoder stopped: {error}")))?;
    let sink = running.sink(0)?;
    let sample = pull_sample(&sink);
    let Some(buffer) = sample.as_ref().and_then(|sample| sample.buffer()) else {
        running.poll_bus()?;
        return Err(internal("the image encoder produced no image"));
    };
    let image = buffer
        .map_readable()
        .map_err(|error| internal(&error.to_string()))?;
    if is_built_in {
        return webp::encode(&image, resolution);
    }
    Ok(image.to_vec())
}

fn is_limited_bt601(frame: &gst::Sample) -> bool {
    let info = frame.caps().map(gst_video::VideoInfo::from_caps);
    info.and_then(Result::ok).is_some_and(|info| {
        let colours = info.colorimetry();
        colours.matrix() == gst_video::VideoColorMatrix::Bt601
            && colours.range() != gst_video::VideoColorRange::Range0_255
    })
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

    #[test]
    fn stills_are_never_wider_than_the_source() {
        let size = |width, height| Resolution { width, height };
        assert_eq!(fit_width(size(1920, 1080), 640), size(640, 360));
        assert_eq!(fit_width(size(500, 280), 640), size(500, 280));
        assert_eq!(fit_width(size(1080, 1920), 320), size(320, 568));
    }
}
