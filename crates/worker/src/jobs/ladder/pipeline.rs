//! Pure: the pipeline that decodes a video once and encodes all its renditions.
//!
//! Each rendition is scaled from the one above it. That costs less than scaling each from the
//! source, and looks the same with a sharp filter.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;

use gst_video::VideoFormat;
use protocol::gpu::{Gpu, Stages};
use protocol::media::probe::{Probe, VideoTrack};
use protocol::media::{FrameRate, Rendition};
use protocol::worker::{FileStep, LadderTask, ProxyTask, Urgency};

use crate::base::pipeline::Pipeline;
use crate::decode::elements::{
    Error, crop, downscaled_decoder, entry, reducing_decoder, source, turned, upright,
    video_decoder,
};
use crate::decode::{colour, half_prores};
use crate::encode::encoder::{self, ENCODER_DELAY, LOOK_AHEAD, RateControl};
use crate::jobs::gpu;
use crate::jobs::gpu::plan::LadderPlan;
use crate::jobs::thumbnails::sprites::pipeline as sprites;
use crate::stage::scale::UNPACK;
use crate::stage::widen;

/// Interval in frames between the IDR frames that the worker requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyframeInterval {
    pub min: u32,
    pub max: u32,
}

impl KeyframeInterval {
    /// The interval between the IDR frames of `task`.
    pub(crate) fn of(task: &LadderTask) -> Self {
        // On-demand tasks always list their keyframes. If those are regular, the encoder needs the
        // settings of the regular pieces, so that the parameter sets are the same.
        let is_on_demand = matches!(task.urgency, Urgency::Prefetch | Urgency::Requested);
        let gop = u64::from(task.gop_frames.max(1));
        let gops = task.frames.start / gop..task.frames.end.div_ceil(gop);
        let regular = gops.map(|number| number * gop);
        if task.keys.is_empty() || (is_on_demand && task.keys.iter().copied().eq(regular)) {
            Self::fixed(task.gop_frames)
        } else {
            Self::between(&task.keys, task.frames.end, task.gop_frames)
        }
    }

    /// An IDR frame every `gop_frames` frames.
    pub fn fixed(gop_frames: u32) -> Self {
        let gop_frames = gop_frames.max(1);
        Self {
            min: gop_frames,
            max: gop_frames,
        }
    }

    /// IDR frames at `frames`, in a track that ends at `end`. They must be at least
    /// [`KeyframeInterval::min_distance`] of `gop_frames` apart.
    pub fn between(frames: &[u64], end: u64, gop_frames: u32) -> Self {
        let ends = frames.iter().skip(1).copied().chain([end]);
        let distances = frames.iter().zip(ends).map(|(from, to)| to - from);
        let max = distances.max().unwrap_or(1);
        let min = Self::min_distance(gop_frames);
        Self {
            min,
            max: u32::try_from(max).unwrap_or(u32::MAX).max(min),
        }
    }

    /// The interval in encoded frames when only every `step`-th frame is encoded.
    pub(crate) fn every(self, step: u32) -> Self {
        Self {
            min: (self.min / step).max(1),
            max: self.max.div_ceil(step),
        }
    }

    /// Minimum distance in frames between requested keyframes: `gop_frames`, capped at the
    /// encoder's look-ahead plus its delay.
    pub fn min_distance(gop_frames: u32) -> u32 {
        gop_frames.clamp(1, LOOK_AHEAD + ENCODER_DELAY)
    }
}

/// Number of threads of the software decoder, and of each software encoder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Threads {
    pub(crate) decoder: u16,
    pub(crate) encoder: u16,
}

impl Threads {
    pub(crate) fn of(task: &LadderTask) -> Self {
        let mut threads = Self::new(task.threads, task.urgency);
        if let Some(frames) = shortest_followed_gop(task) {
            threads.encoder = threads.encoder.min(encoder::threads_max(frames));
        }
        if decodes_on_one_thread(task) {
            threads.decoder = 1;
        }
        threads
    }

    /// Frame threads often wait for each other's reference frames, so it takes three to keep two
    /// cores busy.
    pub(crate) fn new(cores: u16, urgency: Urgency) -> Self {
        if urgency == Urgency::Requested {
            // A single GOP has too few frames for more threads.
            let all = cores.saturating_add(cores / 2).clamp(1, 8);
            Self {
                decoder: all.max(3),
                encoder: all,
            }
        } else {
            // Decoding is about a third of the work. The renditions are encoded in parallel, and
            // x264 is most efficient with one thread.
            Self {
                decoder: (cores / 3).clamp(3, 16),
                encoder: 1,
            }
        }
    }
}

/// Whether `task` has one core for a whole video that decodes quickly. Frame threads would save
/// little waiting, and they need a tenth more CPU time, partly to allocate their frames.
fn decodes_on_one_thread(task: &LadderTask) -> bool {
    /// Four seconds of 1080p30.
    const PIXELS_MAX: u64 = 120 * 1920 * 1080;

    let video = &task.probe.video;
    let frame_pixels = u64::from(video.coded.width) * u64::from(video.coded.height);
    let is_small = frame_pixels.saturating_mul(video.frames) <= PIXELS_MAX;
    let is_quick = is_small && video.codec == "h264" && video.bit_depth == 8;
    let is_whole = task.frames.len() == video.frames;
    is_quick && is_whole && task.threads == 1 && task.urgency != Urgency::Requested
}

/// The number of encoded frames in the shortest GOP of `task` that another one follows.
fn shortest_followed_gop(task: &LadderTask) -> Option<u64> {
    let frames = if task.keys.is_empty() {
        task.gop_frames.into()
    } else {
        task.keys.windows(2).map(|pair| pair[1] - pair[0]).min()?
    };
    let step = task.renditions.iter().map(Rendition::step).max()?;
    Some(frames / u64::from(step))
}

/// Four frames are enough for the encoders to run in parallel. x264 buffers its own look-ahead, and
/// the branches never join again, so they cannot deadlock.
pub(crate) const QUEUE: &str = "queue max-size-buffers=4 max-size-bytes=0 max-size-time=0";

/// Builds the pipeline for `task`: one sink per rendition, in order, and one for the thumbnails.
/// It uses `gpu` for every stage that it can. `rate_control` applies to hardware encoders.
///
/// If `task` has only some of the renditions of `ladder`, frames are still scaled through the other
/// sizes, so that they are identical to those of the full ladder.
///
/// # Errors
/// The container or codec is not supported, or there are no renditions.
pub(crate) fn of(
    task: &LadderTask,
    ladder: &[Rendition],
    gpu: Option<&Gpu>,
    rate_control: RateControl,
) -> Result<Pipeline, Error> {
    let plan = gpu.map(|gpu| LadderPlan::new(task, ladder, gpu));
    if let Some(plan) = plan.filter(|plan| plan.stages() != Stages::default()) {
        return gpu::ladder::describe(task, ladder, &plan, rate_control);
    }
    let (renditions, keys) = (&task.renditions, KeyframeInterval::of(task));
    let pipeline = in_software(&task.probe, ladder, renditions, keys, Threads::of(task))?;
    Ok(with_thumbnails(task, pipeline.text))
}

/// The decoder of `proxy`, if the renditions of `task` can be made from its frames.
pub(crate) fn shared_decoder(task: &LadderTask, proxy: &ProxyTask) -> Option<String> {
    let (video, top) = (&task.probe.video, task.renditions.first()?);
    let threads = Threads::of(task).decoder;
    let decoder = crate::jobs::proxy::pipeline::software_decoder(proxy, threads)?;

    // The half-resolution ProRes decoder outputs the proxy's format, which can have only 8 bits.
    let is_good_enough = video_decoder(video, threads).is_ok_and(|full| full == decoder)
        || (scaled_format(video, top) == Some(VideoFormat::I420)
            && half_prores::decoded_size(video, top.resolution).is_some());
    // At a variable rate, a piece lacks the stored frames that it doesn't show.
    let has_same_frames = match proxy.step {
        FileStep::Video(frames) => frames == task.frames && task.by_index && task.is_piece(),
        FileStep::Whole => {
            task.frames.len() == video.frames && !(task.by_index && video.variable_frame_rate)
        }
        FileStep::Audio(_) | FileStep::Join => false,
    };
    (is_good_enough && has_same_frames && proxy.probe == task.probe).then_some(decoder)
}

/// Like [`of`] in software, with a `decoder` from [`shared_decoder`].
pub(crate) fn with_shared_decoder(
    task: &LadderTask,
    ladder: &[Rendition],
    decoder: &str,
) -> Result<Pipeline, Error> {
    let (video, top) = (
        &task.probe.video,
        ladder.first().ok_or(Error::NoRenditions)?,
    );
    let decoder = format!("{decoder} ! identity name={} silent=true", Pipeline::SHARED);

    let (keys, threads) = (KeyframeInterval::of(task), Threads::of(task));
    let encoders = encoders(ladder, &task.renditions, video.frame_rate, keys, threads);
    Ok(with_thumbnails(
        task,
        decode_with(&decoder, video, top) + &encoders,
    ))
}

fn with_thumbnails(task: &LadderTask, mut text: String) -> Pipeline {
    if let Some(cells) = &task.cells {
        text += &sprites::branch(task.renditions.len(), cells);
    }
    Pipeline { text }
}

/// Scales to each size of `ladder`, and encodes those that are in `renditions`.
fn in_software(
    probe: &Probe,
    ladder: &[Rendition],
    renditions: &[Rendition],
    keys: KeyframeInterval,
    threads: Threads,
) -> Result<Pipeline, Error> {
    let top = ladder.first().ok_or(Error::NoRenditions)?;
    let encoders = encoders(ladder, renditions, probe.video.frame_rate, keys, threads);
    let text = decode_to_top(probe, top, threads)? + &encoders;
    Ok(Pipeline { text })
}

/// Decodes the video to upright, progressive 8-bit SDR frames with the size of `top`. Ends with `!`.
pub(crate) fn decode_to_top(
    probe: &Probe,
    top: &Rendition,
    threads: Threads,
) -> Result<String, Error> {
    let video = &probe.video;
    source(&probe.container)?;
    let decoder = match scaled_format(video, top) {
        Some(format) if half_prores::decoded_size(video, top.resolution).is_some() => {
            reducing_decoder(video, top.resolution, format, threads.decoder)?
        }
        _ => downscaled_decoder(video, top.resolution, threads.decoder)?,
    };
    Ok(decode_with(&decoder, video, top))
}

/// Like [`decode_to_top`], with the elements `decoder`.
fn decode_with(decoder: &str, video: &VideoTrack, top: &Rendition) -> String {
    let (before_gate, after_gate) = match scaled_format(video, top) {
        Some(format) => (tag(video), convert_to_top(video, top, format)),
        None => (normalise(video), to_top(video, top)),
    };
    format!(
        "{} ! {decoder} ! {before_gate}identity name={} silent=true ! {after_gate}",
        entry(),
        Pipeline::GATE,
    )
}

/// The pixel format of the frames of `top`, if the scaler also converts them.
fn scaled_format(video: &VideoTrack, top: &Rendition) -> Option<VideoFormat> {
    let is_cropped = !video.geometry.crop.is_empty() || !crop_to_even(video, top).is_empty();
    let format = if needs_tone_mapping(video) {
        VideoFormat::I42010le
    } else {
        VideoFormat::I420
    };
    (converts_while_scaling(video) && !is_cropped).then_some(format)
}

/// Takes frames with the first size of `ladder`, and encodes `renditions` to one sink each.
pub(crate) fn encoders(
    ladder: &[Rendition],
    renditions: &[Rendition],
    rate: FrameRate,
    keys: KeyframeInterval,
    threads: Threads,
) -> String {
    let mut text = String::new();
    let mut steps = ladder.iter().enumerate();
    for (index, rendition) in renditions.iter().enumerate() {
        if index > 0 {
            let _ = write!(text, " tee{}. ! {QUEUE} ! ", index - 1);
        }
        for (step, size) in steps.by_ref() {
            if step > 0 {
                let _ = write!(text, "{} ! ", scale(size, true));
            }
            if size == rendition {
                break;
            }
        }
        let _ = write!(
            text,
            "tee name=tee{index} tee{index}. ! {QUEUE} ! {}{} ! appsink name={} sync=false async=false max-buffers=8",
            fewer_frames(index, rendition, rate),
            encoder::software(
                index,
                rendition,
                keys.every(rendition.step()),
                threads.encoder
            ),
            Pipeline::sink(index),
        );
    }
    text
}

/// Whether the frames of `video` need another bit depth or chroma subsampling, but no change that
/// [`Pipeline::SCALE`] cannot make: of the matrix, the range or the interlacing.
pub(crate) fn converts_while_scaling(video: &VideoTrack) -> bool {
    let codes = colour::complete(video);
    let differs = match video.chroma.as_str() {
        "4:2:0" => video.bit_depth > 8,
        chroma => matches!(chroma, "4:2:2" | "4:4:4"),
    };
    let keeps_matrix = matches!(codes.matrix, 1 | 5 | 6) || needs_tone_mapping(video);
    // `colour::normalised` converts the range of 8-bit frames.
    let keeps_range = !codes.full_range || video.bit_depth == 8;
    differs && keeps_matrix && keeps_range && is_progressive(video)
}

/// Replaces [`normalise`] if [`converts_while_scaling`]. It sets the same tags, but converts only
/// the formats that our scaler cannot read, such as packed ones. Ends with `!`.
fn tag(video: &VideoTrack) -> String {
    let mut text = colour::normalised(video);
    if !needs_tone_mapping(video) {
        let colorimetry = output_colorimetry(video);
        let _ = write!(
            text,
            " ! capssetter caps=\"video/x-raw,colorimetry=(string){colorimetry}\""
        );
    }
    format!("{text} ! {UNPACK} ! ")
}

/// Turns the output of [`tag`] into the frames of the `top` rendition. Tone mapping and rotation
/// come last, where frames are smallest. Ends with `!`.
fn convert_to_top(video: &VideoTrack, top: &Rendition, format: VideoFormat) -> String {
    let size = turned(top.resolution, video.rotation);
    format!(
        "{} ! video/x-raw,format={format},width={},height={},pixel-aspect-ratio=1/1 ! {}{}",
        Pipeline::SCALE,
        size.width,
        size.height,
        to_sdr(video),
        upright(video),
    )
}

/// Turns the output of [`normalise`] into the frames of the `top` rendition. Ends with `!`.
pub(crate) fn to_top(video: &VideoTrack, top: &Rendition) -> String {
    // Tone mapping costs least after scaling.
    let to_sdr = if is_progressive(video) {
        to_sdr(video)
    } else {
        String::new()
    };
    format!(
        "{}{}{} ! {to_sdr}",
        upright(video),
        crop_to_even(video, top),
        scale(top, to_sdr.is_empty()),
    )
}

/// Elements for a rendition with a reduced frame rate: one at which the worker drops frames, and
/// one that sets the new rate for the encoder. Ends with `!`, or is empty.
pub(crate) fn fewer_frames(index: usize, rendition: &Rendition, rate: FrameRate) -> String {
    if rendition.step() == 1 {
        return String::new();
    }
    let rate = rendition.frame_rate(rate);
    format!(
        "identity name={} silent=true ! capssetter caps=\"video/x-raw,framerate={}/{}\" ! ",
        Pipeline::thinner(index),
        rate.num(),
        rate.den(),
    )
}

/// Converts frames to cropped, progressive 4:2:0 in a colour space that H.264 players support, at the
/// probe's constant rate. They have 8 bits, or 10 if [`to_sdr`] follows. Each element passes frames
/// through if there is nothing to do.
pub(crate) fn normalise(video: &VideoTrack) -> String {
    let mut text = format!(
        "{} ! {}{} ! {} ! ",
        colour::normalised(video),
        colour::before_matrix_conversion(video),
        widen::converter(video),
        raw_caps(video),
    );
    if !is_progressive(video) {
        // The deinterlacer supports 8 bits only.
        text.push_str(&to_sdr(video));
        // Output one frame per coded frame, so that the frame count matches the source. This comes
        // before the gate, because the deinterlacer gives the first and last frames their
        // neighbour's timestamp.
        text.push_str(&deinterlace(video, "yadif"));
    }
    // Crop before the gate, where frames are fingerprinted, so that hidden pixels don't count.
    text + &crop(video)
}

/// Makes a progressive frame from one field of each frame. Ends with `!`.
pub(crate) fn deinterlace(video: &VideoTrack, method: &str) -> String {
    let field = if video.keeps_bottom_field() {
        "bottom"
    } else {
        "top"
    };
    let name = Pipeline::SOFTWARE_DEINTERLACER;
    format!("deinterlace mode=interlaced fields={field} method={method} name={name} ! ")
}

pub(crate) fn is_progressive(video: &VideoTrack) -> bool {
    video.field_order == "progressive"
}

/// Whether the video needs tone mapping or a smaller gamut for an SDR display.
pub(crate) fn needs_tone_mapping(video: &VideoTrack) -> bool {
    video.hdr || colour::is_wide_gamut(video)
}

/// Converts 10-bit HDR or a wide gamut to 8-bit SDR. Ends with `!`, or is empty.
pub(crate) fn to_sdr(video: &VideoTrack) -> String {
    if needs_tone_mapping(video) {
        format!("{} ! ", Pipeline::TO_SDR)
    } else {
        String::new()
    }
}

/// Caps for 8-bit frames, or for 10-bit ones that need tone mapping. Named limited-range colour
/// spaces are kept; others are converted to the first in the list, because full-range and RGB
/// frames would look washed out under a limited-range tag.
pub(crate) fn raw_caps(video: &VideoTrack) -> String {
    if needs_tone_mapping(video) {
        return format!(
            "video/x-raw,format=I420_10LE,colorimetry=(string){}",
            colour::notation(colour::limited(video))
        );
    }
    if keeps_colour_tags(video) {
        let colorimetry = output_colorimetry(video);
        return format!("video/x-raw,format=I420,colorimetry=(string){colorimetry}");
    }
    let (first, second) = if colour::complete(video).matrix == 1 {
        ("bt709", "bt601")
    } else {
        ("bt601", "bt709")
    };
    format!(
        "capsfilter caps=\"video/x-raw,format=I420,colorimetry=(string){{{first},{second},2:4:5:2,2:4:16:2,2:4:16:3,smpte240m}}\"",
    )
}

/// The colorimetry that frames have after [`raw_caps`] and [`to_sdr`].
pub(crate) fn output_colorimetry(video: &VideoTrack) -> String {
    let codes = colour::limited(video);
    let own = colour::notation(codes);
    if keeps_colour_tags(video) {
        own
    } else if needs_tone_mapping(video) || codes.matrix == 1 {
        "bt709".to_owned()
    } else if ["2:4:5:2", "2:4:16:2", "2:4:16:3"].contains(&own.as_str()) {
        own
    } else {
        "bt601".to_owned()
    }
}

/// Whether the transfer function can differ from that of BT.709 and BT.601, as sRGB does. Nothing
/// converts it, so the tags must state it. A video that was probed below format level 5 is left
/// as it was.
fn keeps_colour_tags(video: &VideoTrack) -> bool {
    let codes = colour::complete(video);
    let has_other_curve = !matches!(codes.transfer, 1 | 6 | 11 | 14 | 15);
    let is_converted = needs_tone_mapping(video) || !matches!(codes.matrix, 1 | 5 | 6);

    video.codec == crate::source::sequence::CODEC
        || (has_other_curve && !is_converted && video.resolved_colour.is_some())
}

/// Crops the odd last column or row if that alone gives the rendition's size.
pub(crate) fn crop_to_even(video: &VideoTrack, rendition: &Rendition) -> String {
    let (display, target) = (video.display, rendition.resolution);
    let square = video.pixel_aspect.0 == video.pixel_aspect.1;
    let is_larger = display.width >= target.width && display.height >= target.height;
    if square && is_larger && display != target && display.even() == target {
        format!(
            "videocrop right={} bottom={} ! ",
            display.width - target.width,
            display.height - target.height,
        )
    } else {
        String::new()
    }
}

/// Scales to the size of `rendition`. Our own scaler supports 8-bit frames only.
pub(crate) fn scale(rendition: &Rendition, is_8_bit: bool) -> String {
    let size = rendition.resolution;
    let element = if is_8_bit {
        Pipeline::SCALE
    } else {
        "videoscale method=lanczos add-borders=false"
    };
    format!(
        "{element} ! video/x-raw,width={},height={},pixel-aspect-ratio=1/1",
        size.width, size.height,
    )
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use protocol::media::{FrameRange, Resolution};
    use testkit_base::probe::ProbeBuilder;
    use testkit_base::samples;

    pub(crate) fn probe() -> Probe {
        ProbeBuilder::new(1920, 1080, 1800)
            .frame_rate(30_000, 1001)
            .build()
    }

    fn rendition(name: &str, width: u32, height: u32, video_kbps: u32) -> Rendition {
        samples::rendition(name, Resolution { width, height }, video_kbps)
    }

    fn text(probe: &Probe, renditions: &[Rendition], threads: u16) -> String {
        let keys = KeyframeInterval::fixed(60);
        let threads = Threads::new(threads, Urgency::Background);
        in_software(probe, renditions, renditions, keys, threads)
            .expect("offered")
            .text
    }

    #[test]
    fn a_ladder_decodes_once_and_scales_in_a_cascade() {
        let renditions = [
            rendition("1080p", 1920, 1080, 5000),
            rendition("360p", 640, 360, 800),
        ];
        let caps = raw_caps(&probe().video);
        let x264 = |index: usize, rate: &str, structure: &str| {
            format!(
                "x264enc name=encoder{index} pass=qual {rate} vbv-buf-capacity=2000 speed-preset=superfast threads=1 key-int-max=240 aud=false option-string=\"mbtree=1:rc-lookahead=20:b-adapt=0:{structure}:vbv-init=0.4:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:deadzone-inter=16:deadzone-intra=11:min-keyint=121:open-gop=0\" ! video/x-h264,profile=high,stream-format=avc,alignment=au"
            )
        };
        let expected = format!(
            "queue name=entry max-size-buffers=0 max-size-bytes=8388608 max-size-time=0 ! \
             h264parse ! avdec_h264 max-threads=3 output-corrupt=true ! \
             identity name=decoded silent=true ! \
             reelmeshconform width=1920 height=1080 par-n=1 par-d=1 ! \
             capssetter caps=\"video/x-raw,framerate=30000/1001,colorimetry=(string)2:3:5:1\" ! videoconvert ! {caps} ! \
             identity name=gate silent=true ! \
             reelmeshscale ! \
             video/x-raw,width=1920,height=1080,pixel-aspect-ratio=1/1 ! tee name=tee0 tee0. ! \
             queue max-size-buffers=4 max-size-bytes=0 max-size-time=0 ! {} ! \
             appsink name=sink0 sync=false async=false max-buffers=8 tee0. ! \
             queue max-size-buffers=4 max-size-bytes=0 max-size-time=0 ! \
             reelmeshscale ! \
             video/x-raw,width=640,height=360,pixel-aspect-ratio=1/1 ! tee name=tee1 tee1. ! \
             queue max-size-buffers=4 max-size-bytes=0 max-size-time=0 ! {} ! \
             appsink name=sink1 sync=false async=false max-buffers=8",
            x264(
                0,
                "quantizer=21 bitrate=4850",
                "bframes=2:b-pyramid=none:partitions=i8x8:subme=1:fast-pskip=0:dct-decimate=1"
            ),
            x264(
                1,
                "quantizer=18 bitrate=720",
                "bframes=3:partitions=i8x8:subme=2:dct-decimate=0"
            ),
        );
        assert_eq!(text(&probe(), &renditions, 2), expected);
    }

    #[test]
    fn a_part_of_a_ladder_is_scaled_like_the_whole() {
        let ladder = [
            rendition("1080p", 1920, 1080, 5000),
            rendition("720p", 1280, 720, 2800),
            rendition("360p", 640, 360, 800),
        ];
        let keys = KeyframeInterval::fixed(60);
        let threads = Threads::new(2, Urgency::Opening);
        let part = in_software(&probe(), &ladder, &ladder[2..], keys, threads);
        let text = part.expect("offered").text;
        let steps = ["height=1080", "height=720", "height=360", "name=encoder0"];
        let positions: Vec<_> = steps.iter().map(|step| text.find(step)).collect();
        assert!(positions[0].is_some() && positions.is_sorted(), "{text}");
        assert_eq!(text.matches("x264enc").count(), 1, "{text}");
    }

    #[test]
    fn odd_rotated_and_interlaced_frames_are_corrected() {
        let mut probe = probe();
        probe.video.display = samples::resolution(1079, 1919);
        probe.video.rotation = 90;
        probe.video.field_order = "tff".to_owned();
        let text = text(&probe, &[rendition("1080p", 1078, 1918, 5000)], 2);
        let steps = [
            "deinterlace mode=interlaced fields=top",
            "videoflip video-direction=90r",
            "videocrop right=1 bottom=1",
            "width=1078,height=1918",
        ];
        let positions: Vec<_> = steps.iter().map(|step| text.find(step)).collect();
        assert!(positions.iter().all(Option::is_some), "{text}");
        assert!(positions.is_sorted(), "{text}");
    }

    #[test]
    fn hdr_is_tone_mapped_once_after_scaling() {
        let mut probe = probe();
        probe.video.hdr = true;
        probe.video.bit_depth = 10;
        probe.video.colour = protocol::media::probe::Colour {
            primaries: 9,
            transfer: 18,
            matrix: 9,
            full_range: false,
        };
        let renditions = [
            rendition("1080p", 1920, 1080, 5000),
            rendition("360p", 640, 360, 800),
        ];
        let progressive = text(&probe, &renditions, 2);
        let steps = [
            "colorimetry=(string)2:6:15:7",
            "reelmeshscale ! video/x-raw,format=I420_10LE,width=1920,height=1080",
            "reelmeshtosdr ! tee name=tee0",
            "height=360",
        ];
        let positions: Vec<_> = steps.iter().map(|step| progressive.find(step)).collect();
        assert!(positions.iter().all(Option::is_some), "{progressive}");
        assert!(positions.is_sorted(), "{progressive}");
        assert_eq!(progressive.matches(Pipeline::TO_SDR).count(), 1);
        // The deinterlacer supports 8 bits only.
        probe.video.field_order = "tff".to_owned();
        let interlaced = text(&probe, &renditions, 2);
        assert!(
            interlaced.contains("reelmeshtosdr ! deinterlace"),
            "{interlaced}"
        );
        assert_eq!(interlaced.matches(Pipeline::TO_SDR).count(), 1);
        // Text from a file must not get into the pipeline.
        probe.video.colorimetry = "bt2020\" ! filesink".to_owned();
        assert!(!text(&probe, &renditions, 2).contains("filesink"));
    }

    /// The pipeline for a 1080p rendition of 10-bit 4:2:2 ProRes in UHD, after `change`.
    fn from_prores(change: impl Fn(&mut VideoTrack)) -> String {
        let mut probe = ProbeBuilder::new(3840, 2160, 60).build();
        let video = &mut probe.video;
        (video.codec, video.chroma) = ("prores".to_owned(), "4:2:2".to_owned());
        video.bit_depth = 10;
        change(video);
        let size = turned(samples::resolution(1920, 1080), video.rotation);
        text(
            &probe,
            &[rendition("1080p", size.width, size.height, 5000)],
            2,
        )
    }

    #[test]
    fn large_frames_are_reduced_before_they_are_rotated() {
        let text = from_prores(|video| video.rotation = 90);
        let steps = [
            "reelmeshproresdec",
            "reelmeshscale ! video/x-raw,format=I420,width=1920,height=1080",
            "videoflip video-direction=90r ! tee",
        ];
        let positions: Vec<_> = steps.iter().map(|step| text.find(step)).collect();
        assert!(positions[0].is_some() && positions.is_sorted(), "{text}");
        let text = from_prores(|video| video.coded.width = 2880);
        assert!(
            text.contains("avdec_prores") && text.contains(steps[1]),
            "{text}"
        );
    }

    #[test]
    fn videoconvert_changes_the_matrix_and_range_and_handles_fields() {
        let changes: [fn(&mut VideoTrack); 3] = [
            |video| video.colour.full_range = true,
            |video| video.colour.matrix = 7,
            |video| video.field_order = "tff".to_owned(),
        ];
        for change in changes {
            let text = from_prores(change);
            assert!(text.contains("avdec_prores"), "{text}");
            assert!(text.contains("videoconvert ! capsfilter"), "{text}");
        }
    }

    #[test]
    fn our_own_element_converts_rgb() {
        let text = from_prores(|video| video.chroma = "rgb".to_owned());
        assert!(text.contains("reelmeshrgbtoyuv ! capsfilter"), "{text}");
    }

    #[test]
    fn anamorphic_frames_are_scaled_and_not_cropped() {
        let mut probe = probe();
        probe.video.pixel_aspect = (64, 45);
        probe.video.display = samples::resolution(1025, 577);
        let text = text(&probe, &[rendition("576p", 1024, 576, 1500)], 2);
        assert!(!text.contains("videocrop"), "{text}");
    }

    #[test]
    fn each_encoder_has_one_thread_and_the_decoder_the_rest() {
        let renditions = [
            rendition("1080p", 1920, 1080, 5000),
            rendition("720p", 1280, 720, 2800),
            rendition("360p", 640, 360, 800),
        ];
        let text = text(&probe(), &renditions, 16);
        assert!(text.contains("avdec_h264 max-threads=5"), "{text}");
        assert_eq!(text.matches("threads=1 key-int").count(), 3, "{text}");
    }

    #[test]
    fn an_on_demand_task_has_the_regular_interval_only_if_all_its_gops_do() {
        let interval = |end, keys: &[u64]| {
            KeyframeInterval::of(&LadderTask {
                cuts: vec![60],
                first_segment: 1,
                keys: keys.to_vec(),
                segment_frames: 180,
                by_index: true,
                urgency: Urgency::Prefetch,
                ..samples::ladder_task(probe(), FrameRange { start: 60, end }, Vec::new(), 60)
            })
        };
        assert_eq!(interval(130, &[60, 120]), KeyframeInterval::fixed(60));
        assert_eq!(interval(310, &[60]), KeyframeInterval { min: 28, max: 250 });
    }

    #[test]
    fn a_short_video_on_one_core_has_no_frame_threads() {
        let decoder_threads = |end, change: fn(&mut LadderTask)| {
            let probe = ProbeBuilder::new(1920, 1080, end).build();
            let frames = FrameRange { start: 0, end };
            let mut task = samples::ladder_task(probe, frames, Vec::new(), 50);
            task.threads = 1;
            change(&mut task);
            Threads::of(&task).decoder
        };
        assert_eq!(decoder_threads(120, |_| ()), 1);
        assert_eq!(decoder_threads(121, |_| ()), 3);

        let changes: [fn(&mut LadderTask); 4] = [
            |task| task.threads = 2,
            |task| task.frames.start = 50,
            |task| task.urgency = Urgency::Requested,
            |task| task.probe.video.bit_depth = 10,
        ];
        for change in changes {
            assert_eq!(decoder_threads(120, change), 3);
        }
    }

    #[test]
    fn a_requested_task_encodes_on_all_cores() {
        let threads = [1, 2, 4, u16::MAX].map(|cores| Threads::new(cores, Urgency::Requested));
        let threads = threads.map(|threads| (threads.decoder, threads.encoder));
        assert_eq!(threads, [(3, 1), (3, 3), (6, 6), (8, 8)]);
    }
}
