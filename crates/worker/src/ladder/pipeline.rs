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

use protocol::media::probe::{Probe, VideoTrack};
use protocol::media::{Rendition, VideoCodec};
use protocol::worker::{Encoder, LadderTask};

use crate::elements::{Error, entry, source, upright, video_decoder};
use crate::encode::encoder::{self, ENCODER_DELAY, LOOK_AHEAD};
use crate::pipeline::Pipeline;
use crate::thumbnails::sprites::pipeline as sprites;
use crate::video::colour;

/// Interval in frames between the IDR frames that the worker requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyframeInterval {
    pub min: u32,
    pub max: u32,
}

impl KeyframeInterval {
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
    fn every(self, step: u32) -> Self {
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

/// Builds the pipeline for `task`: one sink per rendition, in order, and one for the thumbnails.
/// Frames stay in device memory if possible.
///
/// If `task` has only some of the renditions of `ladder`, frames are still scaled through the other
/// sizes, so that they are identical to those of the full ladder.
///
/// # Errors
/// The container or codec is not supported, or there are no renditions.
pub(super) fn of(task: &LadderTask, ladder: &[Rendition]) -> Result<Pipeline, Error> {
    let (probe, renditions) = (&task.probe, &task.renditions);
    let keys = if task.keys.is_empty() {
        KeyframeInterval::fixed(task.gop_frames)
    } else {
        KeyframeInterval::between(&task.keys, task.frames.end, task.gop_frames)
    };
    let device_pipeline = match task.device.as_ref().filter(|device| device.whole) {
        Some(_) => on_device(probe, renditions, keys, task.encoder)?,
        None => None,
    };
    let cells = task.cells.as_ref();
    let (mut pipeline, branch) = if let Some(pipeline) = device_pipeline {
        let branch =
            cells.map(|cells| sprites::branch_on_device(renditions.len(), cells, task.encoder));
        (pipeline, branch)
    } else {
        let pipeline = describe_part(probe, ladder, renditions, keys, task.threads, task.encoder)?;
        let branch = cells.map(|cells| sprites::branch(renditions.len(), cells));
        (pipeline, branch)
    };
    pipeline.text.push_str(&branch.unwrap_or_default());
    if let Some(device) = &task.device {
        pipeline.text = encoder::fill(device, &pipeline.text);
    }
    Ok(pipeline)
}

/// Builds the pipeline that decodes in software. `keys` is the interval between requested IDR
/// frames, and `threads` is the total number of threads.
///
/// # Errors
/// The container or codec is not supported, or there are no renditions.
pub(crate) fn describe(
    probe: &Probe,
    renditions: &[Rendition],
    keys: KeyframeInterval,
    threads: u16,
    encoder: Encoder,
) -> Result<Pipeline, Error> {
    describe_part(probe, renditions, renditions, keys, threads, encoder)
}

/// Scales to each size of `ladder`, and encodes those that are in `renditions`.
fn describe_part(
    probe: &Probe,
    ladder: &[Rendition],
    renditions: &[Rendition],
    keys: KeyframeInterval,
    threads: u16,
    encoder: Encoder,
) -> Result<Pipeline, Error> {
    let first = ladder.first().ok_or(Error::NoRenditions)?;
    let video = &probe.video;
    source(&probe.container)?;
    let mut text = format!(
        "{} ! {} ! {}identity name={} silent=true ! {}{}",
        entry(),
        video_decoder(&video.codec, decoder_threads(threads))?,
        normalise(video),
        Pipeline::GATE,
        upright(video.rotation),
        crop_to_even(video, first),
    );
    // Four frames are enough for the encoders to run in parallel. x264 buffers its own look-ahead,
    // and the branches never join again, so they cannot deadlock.
    let queue = "queue max-size-buffers=4 max-size-bytes=0 max-size-time=0";
    let mut steps = ladder.iter().enumerate();
    for (index, rendition) in renditions.iter().enumerate() {
        if index > 0 {
            let _ = write!(text, " tee{}. ! {queue} ! ", index - 1);
        }
        for (step, size) in steps.by_ref() {
            let is_8_bit = step > 0 || !is_progressive(video) || !needs_tone_mapping(video);
            let _ = write!(text, "{} ! ", scale(size, is_8_bit));
            // Tone mapping costs least after scaling.
            if step == 0 && is_progressive(video) {
                text.push_str(&to_sdr(video));
            }
            if size == rendition {
                break;
            }
        }
        let _ = write!(
            text,
            "tee name=tee{index} tee{index}. ! {queue} ! {}{}{} ! appsink name={} sync=false async=false max-buffers=8",
            fewer_frames(index, rendition, video, ""),
            encoder::format(encoder::of(rendition, encoder)),
            encoder::element(
                encoder::of(rendition, encoder),
                index,
                rendition,
                keys.every(rendition.step())
            ),
            Pipeline::sink(index),
        );
    }
    Ok(Pipeline { text })
}

/// Elements for a rendition with a reduced frame rate: one at which the worker drops frames, and
/// one that sets the new rate for the encoder. Ends with `!`, or is empty.
fn fewer_frames(index: usize, rendition: &Rendition, video: &VideoTrack, memory: &str) -> String {
    if rendition.step() == 1 {
        return String::new();
    }
    let rate = rendition.frame_rate(video.frame_rate);
    format!(
        "identity name={} silent=true ! capssetter caps=\"video/x-raw{memory},framerate={}/{}\" ! ",
        Pipeline::thinner(index),
        rate.num(),
        rate.den(),
    )
}

/// Builds the pipeline that decodes, scales and encodes entirely on the device of `encoder`.
/// Returns `None` if the video needs a step that only the CPU can do.
///
/// # Errors
/// The container is not supported.
fn on_device(
    probe: &Probe,
    renditions: &[Rendition],
    keys: KeyframeInterval,
    encoder: Encoder,
) -> Result<Option<Pipeline>, Error> {
    let (video, first) = (&probe.video, renditions.first());
    let (Some(memory), Some(first)) = (encoder::memory(encoder), first) else {
        return Ok(None);
    };
    let supported = video.codec == "h264"
        && (video.bit_depth, video.chroma.as_str()) == (8, "4:2:0")
        && is_progressive(video)
        && !needs_tone_mapping(video)
        && !video.colour.full_range
        && video.rotation == 0
        && video.coded == video.display
        && crop_to_even(video, first).is_empty()
        && renditions
            .iter()
            .all(|rendition| *rendition.codec == VideoCodec::H264);
    if !supported {
        return Ok(None);
    }
    source(&probe.container)?;
    let mut text = format!(
        "{} ! h264parse ! {} ! identity name={} silent=true ! identity name={} silent=true ! ",
        entry(),
        encoder::decoder(memory, Some(video.frame_rate)),
        Pipeline::DECODED,
        Pipeline::GATE,
    );
    let queue = "queue max-size-buffers=4 max-size-bytes=0 max-size-time=0";
    for (index, rendition) in renditions.iter().enumerate() {
        if index > 0 {
            let _ = write!(text, " tee{}. ! {queue} ! ", index - 1);
        }
        let size = rendition.resolution;
        let _ = write!(
            text,
            "{} ! video/x-raw(memory:{memory}),width={},height={} ! tee name=tee{index} tee{index}. ! {queue} ! {}{} ! appsink name={} sync=false async=false max-buffers=8",
            encoder::SCALER,
            size.width,
            size.height,
            fewer_frames(index, rendition, video, &format!("(memory:{memory})")),
            encoder::element(encoder, index, rendition, keys.every(rendition.step())),
            Pipeline::sink(index),
        );
    }
    Ok(Some(Pipeline { text }))
}

/// Converts frames to progressive 4:2:0 in a colour space that H.264 players support, at the
/// probe's constant rate. They have 8 bits, or 10 if [`to_sdr`] follows. Each element passes frames
/// through if there is nothing to do.
fn normalise(video: &VideoTrack) -> String {
    let mut text = format!(
        "{} ! videoconvert ! {} ! ",
        colour::normalised(video),
        raw_caps(video),
    );
    if !is_progressive(video) {
        // The deinterlacer supports 8 bits only.
        text.push_str(&to_sdr(video));
        // Output one frame per coded frame, so that the frame count matches the source. This comes
        // before the gate, because the deinterlacer gives the first and last frames their
        // neighbour's timestamp.
        text.push_str("deinterlace mode=interlaced fields=top method=yadif ! ");
    }
    text
}

fn is_progressive(video: &VideoTrack) -> bool {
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
    let (first, second) = if colour::complete(video).matrix == 1 {
        ("bt709", "bt601")
    } else {
        ("bt601", "bt709")
    };
    format!(
        "capsfilter caps=\"video/x-raw,format=I420,colorimetry=(string){{{first},{second},2:4:5:2,2:4:16:2,2:4:16:3,smpte240m}}\"",
    )
}

/// Crops the odd last column or row if that alone gives the rendition's size.
fn crop_to_even(video: &VideoTrack, rendition: &Rendition) -> String {
    let (display, wanted) = (video.display, rendition.resolution);
    let square = video.pixel_aspect.0 == video.pixel_aspect.1;
    if square && display != wanted && display.even() == wanted {
        format!(
            "videocrop right={} bottom={} ! ",
            display.width - wanted.width,
            display.height - wanted.height,
        )
    } else {
        String::new()
    }
}

/// Scales to the size of `rendition`. Our own scaler supports 8-bit frames only.
fn scale(rendition: &Rendition, is_8_bit: bool) -> String {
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

/// Number of decoder threads. Decoding is about a third of the work. The minimum is two, because
/// without frame threading libav 5.1 outputs garbage when H.264 decoding starts at a non-IDR
/// keyframe.
fn decoder_threads(threads: u16) -> u16 {
    (threads / 3).clamp(2, 16)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use protocol::cluster::format_level::Since;
    use protocol::media::Resolution;
    use testkit::probe::ProbeBuilder;

    pub(crate) fn probe() -> Probe {
        ProbeBuilder::new(1920, 1080, 1800)
            .frame_rate(30_000, 1001)
            .build()
    }

    fn rendition(name: &str, width: u32, height: u32, video_kbps: u32) -> Rendition {
        Rendition {
            name: name.to_owned(),
            resolution: Resolution { width, height },
            video_kbps,
            skipped: Since(0),
            codec: Since::default(),
        }
    }

    fn text(probe: &Probe, renditions: &[Rendition], threads: u16) -> String {
        describe(
            probe,
            renditions,
            KeyframeInterval::fixed(60),
            threads,
            Encoder::X264,
        )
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
                "x264enc name=encoder{index} pass=qual {rate} vbv-buf-capacity=2000 speed-preset=superfast threads=1 key-int-max=240 aud=false option-string=\"mbtree=1:rc-lookahead=20:b-adapt=0:{structure}:vbv-init=0.4:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:deadzone-inter=16:deadzone-intra=11:dct-decimate=0:min-keyint=121:open-gop=0\" ! video/x-h264,profile=high,stream-format=avc,alignment=au"
            )
        };
        let expected = format!(
            "queue name=entry max-size-buffers=0 max-size-bytes=8388608 max-size-time=0 ! \
             h264parse ! avdec_h264 max-threads=2 output-corrupt=true ! \
             identity name=decoded silent=true ! \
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
                "bframes=2:b-pyramid=none:partitions=i8x8:subme=1"
            ),
            x264(
                1,
                "quantizer=18 bitrate=720",
                "bframes=3:partitions=i8x8:subme=2"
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
        let part = describe_part(&probe(), &ladder, &ladder[2..], keys, 2, Encoder::X264);
        let text = part.expect("offered").text;
        let steps = ["height=1080", "height=720", "height=360", "name=encoder0"];
        let places: Vec<_> = steps.iter().map(|step| text.find(step)).collect();
        assert!(places[0].is_some() && places.is_sorted(), "{text}");
        assert_eq!(text.matches("x264enc").count(), 1, "{text}");
    }

    #[test]
    fn odd_rotated_and_interlaced_frames_are_corrected() {
        let mut probe = probe();
        probe.video.display = Resolution {
            width: 1079,
            height: 1919,
        };
        probe.video.rotation = 90;
        probe.video.field_order = "tff".to_owned();
        let text = text(&probe, &[rendition("1080p", 1078, 1918, 5000)], 2);
        let steps = [
            "deinterlace mode=interlaced fields=top",
            "videoflip video-direction=90r",
            "videocrop right=1 bottom=1",
            "width=1078,height=1918",
        ];
        let places: Vec<_> = steps.iter().map(|step| text.find(step)).collect();
        assert!(places.iter().all(Option::is_some), "{text}");
        assert!(places.is_sorted(), "{text}");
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
            "format=I420_10LE,colorimetry=(string)2:6:15:7",
            "height=1080",
            "reelmeshtosdr ! tee name=tee0",
            "height=360",
        ];
        let places: Vec<_> = steps.iter().map(|step| progressive.find(step)).collect();
        assert!(places.iter().all(Option::is_some), "{progressive}");
        assert!(places.is_sorted(), "{progressive}");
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

    #[test]
    fn anamorphic_frames_are_scaled_and_not_cropped() {
        let mut probe = probe();
        probe.video.pixel_aspect = (64, 45);
        probe.video.display = Resolution {
            width: 1025,
            height: 577,
        };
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
        // With more than one thread, x264enc puts forced IDR frames in the wrong positions.
        assert_eq!(text.matches("threads=1 key-int").count(), 3, "{text}");
    }

    #[test]
    fn frames_stay_on_the_device_if_the_cpu_is_not_needed() {
        let renditions = [
            rendition("1080p", 1920, 1080, 5000),
            rendition("360p", 640, 360, 800),
        ];
        let keys = KeyframeInterval::fixed(60);
        let device_text = |probe: &Probe, encoder| {
            let made = on_device(probe, &renditions, keys, encoder);
            made.expect("offered").map(|pipeline| pipeline.text)
        };
        let text = device_text(&probe(), Encoder::Nv).expect("it is plain");
        assert!(
            !text.contains("videoscale") && !text.contains("videoconvert"),
            "{text}"
        );
        assert_eq!(text.matches("{encoder} name=encoder").count(), 2);
        assert_eq!(text.matches("(memory:CUDAMemory),width=").count(), 2);
        assert_eq!(device_text(&probe(), Encoder::V4l2), None);
        let changes: [fn(&mut VideoTrack); 5] = [
            |video| video.rotation = 90,
            |video| video.field_order = "tff".to_owned(),
            |video| video.codec = "prores".to_owned(),
            |video| video.bit_depth = 10,
            |video| video.hdr = true,
        ];
        for change in changes {
            let mut probe = probe();
            change(&mut probe.video);
            assert_eq!(device_text(&probe, Encoder::Nv), None);
        }
    }

    #[test]
    fn hardware_can_encode_frames_that_were_decoded_in_software() {
        let renditions = [rendition("360p", 640, 360, 800)];
        let keys = KeyframeInterval::fixed(60);
        let made = describe(&probe(), &renditions, keys, 2, Encoder::Va);
        let text = made.expect("offered").text;
        assert!(text.contains("avdec_h264"), "{text}");
        assert!(
            text.contains("format=NV12 ! {encoder} name=encoder0"),
            "{text}"
        );
    }
}
