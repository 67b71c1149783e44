//! Pure: encoder elements and their settings, for software and hardware.
//!
//! Only the settings for x264 were measured. Those for hardware follow the documentation of
//! GStreamer 1.22, and an encoder is offered only where a trial with the same settings succeeds:
//! see [`trials`].

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::cluster::format_level::Since;
use protocol::media::{FrameRate, Rendition, Resolution, VideoCodec};
use protocol::worker::{Device, Encoder};

use crate::pipeline::Pipeline;

use crate::ladder::pipeline::KeyframeInterval;

/// Placeholders for the names of a device's elements. [`fill`] replaces them.
const ENCODER: &str = "{encoder}";
const DECODER: &str = "{decoder}";
pub(crate) const SCALER: &str = "{scaler}";

/// Replaces the placeholders in `text` by the elements of `device`.
pub(crate) fn fill(device: &Device, text: &str) -> String {
    let stem = device.element.strip_suffix("lpenc");
    let stem = stem.or_else(|| device.element.strip_suffix("enc"));
    let stem = stem.unwrap_or(&device.element);
    let scaler = match device.encoder {
        Encoder::Nv => "cudascale".to_owned(),
        Encoder::Va | Encoder::VaLowPower => stem.replace("h264", "postproc"),
        _ => "vapostproc".to_owned(),
    };
    text.replace(ENCODER, &device.element)
        .replace(DECODER, &format!("{stem}dec"))
        .replace(SCALER, &scaler)
}

/// Test pipelines for one kind of encoder, tried on every device that has its elements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trial {
    pub encoder: Encoder,
    /// Encodes test frames with [`Pipeline::encoder`] 0 into sink 0.
    pub encode: Pipeline,
    /// Like `encode`, but the frames are first encoded, decoded and scaled without leaving the
    /// device; `None` if this kind of encoder does not support that.
    pub on_device: Option<Pipeline>,
}

impl Trial {
    /// Number of frames that a trial encodes.
    pub const FRAMES: u32 = 24;
    /// The frame, besides the first, that must be encoded as a keyframe.
    pub const KEYFRAME: u32 = 12;
}

/// The encoder for `rendition`: `encoder` for H.264, and SVT-AV1 for AV1.
pub(crate) fn of(rendition: &Rendition, encoder: Encoder) -> Encoder {
    match *rendition.codec {
        VideoCodec::H264 => encoder,
        VideoCodec::Av1 => Encoder::SvtAv1,
    }
}

/// The elements that encode raw frames to AV1, or to H.264 with its parameter sets in the caps.
/// Hardware encoders are placeholders for [`fill`].
///
/// IDR frames are inserted only where the worker requests them, at the same positions in every
/// rendition.
pub(crate) fn element(
    encoder: Encoder,
    index: usize,
    rendition: &Rendition,
    keys: KeyframeInterval,
) -> String {
    let settings = match encoder {
        Encoder::X264 => return x264(index, rendition, keys),
        Encoder::SvtAv1 => return svt_av1(index, rendition, keys),
        encoder => hardware(encoder, rendition, keys),
    };
    format!(
        "{} name={} {settings} ! h264parse ! video/x-h264,profile=high,stream-format=avc,alignment=au",
        ENCODER,
        Pipeline::encoder(index),
    )
}

/// Settings for hardware encoders. B-frames are disabled, because drivers differ in how they place
/// them around a requested keyframe.
fn hardware(encoder: Encoder, rendition: &Rendition, keys: KeyframeInterval) -> String {
    let kbps = rendition.video_kbps;
    let max_kbps = kbps.saturating_mul(3) / 2;
    // Set the encoder's own keyframe interval so long that it is never reached, because the worker
    // requests each keyframe.
    let keyint_max = keys.max.saturating_mul(4).clamp(8, 1024);
    match encoder {
        Encoder::Nv => format!(
            "rc-mode=vbr bitrate={kbps} max-bitrate={max_kbps} gop-size={keyint_max} bframes=0 aud=false"
        ),
        Encoder::Va | Encoder::VaLowPower => {
            format!("rate-control=cbr bitrate={kbps} key-int-max={keyint_max} b-frames=0 aud=false")
        }
        Encoder::Qsv => format!(
            "rate-control=vbr bitrate={kbps} max-bitrate={max_kbps} gop-size={keyint_max} b-frames=0"
        ),
        Encoder::V4l2 | Encoder::X264 | Encoder::SvtAv1 => format!(
            "extra-controls=\"controls,video_bitrate={},video_gop_size={keyint_max}\"",
            u64::from(kbps) * 1000,
        ),
    }
}

/// Converts raw frames to the format that hardware encoders accept. Ends with `!`, or is empty.
pub(crate) const fn format(encoder: Encoder) -> &'static str {
    match encoder {
        Encoder::X264 | Encoder::SvtAv1 => "",
        _ => "videoconvert ! video/x-raw,format=NV12 ! ",
    }
}

/// Caps feature for this encoder's device memory; `None` if frames cannot stay on the device.
pub(crate) const fn memory(encoder: Encoder) -> Option<&'static str> {
    match encoder {
        Encoder::Nv => Some("CUDAMemory"),
        Encoder::Va | Encoder::VaLowPower | Encoder::Qsv => Some("VAMemory"),
        Encoder::V4l2 | Encoder::X264 | Encoder::SvtAv1 => None,
    }
}

/// Copies frames out of device memory.
pub(crate) const fn download(encoder: Encoder) -> &'static str {
    match encoder {
        Encoder::Nv => "cudadownload",
        _ => SCALER,
    }
}

/// Decodes H.264 into device memory, and sets the frame rate, which the decoder may not know.
pub(crate) fn decoder(memory: &str, rate: Option<FrameRate>) -> String {
    let (num, den) = rate.map_or((0, 1), |rate| (rate.num(), rate.den()));
    format!("{DECODER} ! capssetter caps=\"video/x-raw(memory:{memory}),framerate={num}/{den}\"")
}

/// Whether every hardware encoder accepts frames of this size.
pub fn supports_size(size: Resolution) -> bool {
    (160..=4096).contains(&size.width) && (64..=4096).contains(&size.height)
}

/// The trials of all kinds of encoders, best first.
pub fn trials() -> Vec<Trial> {
    let rendition = |width, height| Rendition {
        name: "trial".to_owned(),
        resolution: Resolution { width, height },
        video_kbps: 2000,
        skipped: Since(0),
        codec: Since::default(),
    };
    let keys = KeyframeInterval::fixed(Trial::KEYFRAME);
    let source = format!(
        "videotestsrc num-buffers={} pattern=smpte ! video/x-raw,format=I420,width=640,height=360,framerate=30/1",
        Trial::FRAMES,
    );
    let sink = format!(
        "appsink name={} sync=false async=false wait-on-eos=false",
        Pipeline::sink(0)
    );
    let trial = |encoder| {
        let small = rendition(320, 180);
        Trial {
            encoder,
            encode: Pipeline {
                text: format!(
                    "{source} ! {}{} ! {sink}",
                    format(encoder),
                    element(encoder, 0, &rendition(640, 360), keys),
                ),
            },
            on_device: memory(encoder).map(|memory| Pipeline {
                text: format!(
                    "{source} ! {}{} ! h264parse ! {} ! {} ! video/x-raw(memory:{memory}),width=320,height=180 ! {} ! {sink}",
                    format(encoder),
                    element(encoder, 1, &rendition(640, 360), keys),
                    decoder(memory, FrameRate::new(30, 1)),
                    SCALER,
                    element(encoder, 0, &small, keys),
                ),
            }),
        }
    };
    Encoder::ALL.into_iter().map(trial).collect()
}

/// Maximum look-ahead of the encoder, and the number of frames that it holds back in addition.
pub(crate) const LOOK_AHEAD: u32 = 20;
pub(crate) const ENCODER_DELAY: u32 = 8;
/// Size limits in pixels: frames up to the first limit count as small, and frames above the second
/// as large.
const SMALL_PIXELS: u64 = 640 * 480;
const LARGE_PIXELS: u64 = 1280 * 720;
/// Maximum x264 bit rate for small, medium and large frames, in percent of the target bit rate. Its
/// rate control overshoots by 2 to 3 % in pieces of a few seconds, and smaller frames match the
/// quality of `veryfast` with fewer bits.
const MAX_BIT_RATE_PERCENT: [u32; 3] = [90, 94, 97];
/// CRF for small, medium and large frames. Most content stays below the maximum bit rate. Small
/// frames get higher quality, because the player upscales them.
const QUALITY: [u32; 3] = [18, 19, 21];
const RATE_CONTROL: &str = " pass=qual quantizer=";

/// Switches x264 from CRF to CBR, so that it uses the full bit rate even for simple content.
pub(crate) fn at_fixed_rate(text: &str) -> String {
    match text.split_once(RATE_CONTROL) {
        Some((before, after)) => {
            let after = after.trim_start_matches(|c: char| c.is_ascii_digit());
            format!("{before} pass=cbr{after}")
        }
        None => text.to_owned(),
    }
}

/// Settings that match the quality of x264's `veryfast` preset at 60 % of its cost:
///
/// - The preset is `superfast`, for its small motion search. Macroblock-tree rate control and a
///   short look-ahead are re-enabled.
/// - Scene cut detection is off. It costs 7 % and makes no visible difference with a keyframe every
///   two seconds.
/// - Medium and large frames use two consecutive non-reference B-frames and no 4×4 intra blocks.
///   That looks as good for a tenth less work.
/// - Large frames get the shortest subpixel search. Small ones get that of `veryfast`, which costs
///   little.
/// - The VBV buffer of a piece starts less than half full. Otherwise the first seconds would exceed
///   the bit rate.
/// - Weaker adaptive quantisation, stronger deblocking, and keeping small coefficients cost nothing
///   and match the source better.
///
/// Figures: `docs/internals/performance.md`.
///
/// IDR frames are inserted only where the worker requests them, at the same positions in every
/// rendition, because `key-int-max` and `min-keyint` exceed the requested interval.
fn x264(index: usize, rendition: &Rendition, keys: KeyframeInterval) -> String {
    let keyint_max = keys.max.saturating_mul(4).max(8);
    let keyint_min = keyint_max / 2 + 1;
    let size = size_class(rendition);
    let (bframes, search) = [
        ("bframes=3", "partitions=i8x8:subme=2"),
        ("bframes=2:b-pyramid=none", "partitions=i8x8"),
        ("bframes=2:b-pyramid=none", "partitions=i8x8:subme=1"),
    ][size];
    let bframes = if keys.min < 12 { "bframes=0" } else { bframes };
    let kbps = u64::from(rendition.video_kbps) * u64::from(MAX_BIT_RATE_PERCENT[size]) / 100;
    // GStreamer 1.22 loses a keyframe request while the previous keyframe is still in the encoder,
    // which holds a few frames more than its look-ahead.
    let ahead = (keys.min / 2)
        .max(keys.min.saturating_sub(ENCODER_DELAY))
        .clamp(1, LOOK_AHEAD);
    format!(
        "x264enc name={}{RATE_CONTROL}{} bitrate={kbps} vbv-buf-capacity=2000 speed-preset=superfast threads=1 key-int-max={keyint_max} aud=false option-string=\"mbtree=1:rc-lookahead={ahead}:b-adapt=0:{bframes}:{search}:vbv-init=0.4:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:deadzone-inter=16:deadzone-intra=11:dct-decimate=0:min-keyint={keyint_min}:open-gop=0\" ! video/x-h264,profile=high,stream-format=avc,alignment=au",
        Pipeline::encoder(index),
        QUALITY[size],
    )
}

/// SVT-AV1 preset and CRF for small, medium and large frames. With SVT-AV1 2.3, the SSIM is at most
/// 0.002 below that of x264. Figures: `docs/internals/performance.md`.
const AV1_SETTINGS: [(u32, u32); 3] = [(10, 30), (12, 25), (12, 27)];

/// Settings for SVT-AV1. As with x264, keyframes are inserted only where the worker requests them.
fn svt_av1(index: usize, rendition: &Rendition, keys: KeyframeInterval) -> String {
    let keyint_max = keys.max.saturating_mul(4).max(8);
    let (preset, quality) = AV1_SETTINGS[size_class(rendition)];
    format!(
        "svtav1enc name={} preset={preset} crf={quality} max-bitrate={} intra-period-length={keyint_max} parameters-string=\"lp=1\" ! av1parse ! video/x-av1,stream-format=obu-stream,alignment=tu",
        Pipeline::encoder(index),
        rendition.video_kbps,
    )
}

/// The size class of a rendition: 0 for small, 1 for medium and 2 for large frames.
fn size_class(rendition: &Rendition) -> usize {
    let size = rendition.resolution;
    let pixels = u64::from(size.width) * u64::from(size.height);
    usize::from(pixels > SMALL_PIXELS) + usize::from(pixels > LARGE_PIXELS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decoder_and_scaler_belong_to_the_same_device() {
        let check = |encoder, element: &str, expected: &str| {
            let device = Device {
                encoder,
                element: element.to_owned(),
                sessions: Some(1),
                whole: true,
            };
            assert_eq!(fill(&device, "{decoder} ! {scaler} ! {encoder}"), expected);
        };
        check(
            Encoder::Nv,
            "nvh264device1enc",
            "nvh264device1dec ! cudascale ! nvh264device1enc",
        );
        check(
            Encoder::VaLowPower,
            "varenderD129h264lpenc",
            "varenderD129h264dec ! varenderD129postproc ! varenderD129h264lpenc",
        );
        check(
            Encoder::Qsv,
            "qsvh264enc",
            "qsvh264dec ! vapostproc ! qsvh264enc",
        );
    }

    #[test]
    fn a_trial_uses_the_settings_of_a_ladder() {
        let keys = KeyframeInterval::fixed(Trial::KEYFRAME);
        let rendition = Rendition {
            name: String::new(),
            resolution: Resolution {
                width: 640,
                height: 360,
            },
            video_kbps: 2000,
            skipped: Since(0),
            codec: Since::default(),
        };
        for trial in trials() {
            let own = element(trial.encoder, 0, &rendition, keys);
            assert!(trial.encode.text.contains(&own), "{trial:?}");
            let named = trial.encode.text.contains(ENCODER);
            assert_eq!(named, !trial.encoder.is_software());
            let stays = trial.on_device.is_some();
            assert_eq!(stays, memory(trial.encoder).is_some());
        }
    }

    #[test]
    fn hardware_encoders_get_the_bit_rate_and_add_no_keyframes() {
        let rendition = Rendition {
            name: String::new(),
            resolution: Resolution {
                width: 1920,
                height: 1080,
            },
            video_kbps: 5000,
            skipped: Since(0),
            codec: Since::default(),
        };
        assert_eq!(
            element(Encoder::Va, 2, &rendition, KeyframeInterval::fixed(60)),
            "{encoder} name=encoder2 rate-control=cbr bitrate=5000 key-int-max=240 b-frames=0 aud=false ! h264parse ! video/x-h264,profile=high,stream-format=avc,alignment=au"
        );
        let v4l2 = element(Encoder::V4l2, 0, &rendition, KeyframeInterval::fixed(60));
        assert!(v4l2.contains("video_bitrate=5000000"), "{v4l2}");
    }
}
