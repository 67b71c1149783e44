//! Pure: encoder elements and their settings, for software and hardware.
//!
//! Only the settings for x264 were measured. Those for hardware follow the documentation of
//! GStreamer 1.22, and an encoder is offered only where a trial with the same settings succeeds:
//! see `gpu::trial`.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::gpu::GpuEncoder;
use protocol::media::{Rendition, Resolution, VideoCodec};
use protocol::worker::{Encoder, LadderTask, Urgency};

use super::nvenc_preset;
use crate::base::pipeline::{Caps, Element, Pipeline, caps, chain, element};

/// Longest keyframe interval that every hardware encoder accepts.
pub(crate) const GOP_FRAMES_MAX: u32 = 1024;
/// NVENC's constant quality level for small, medium and large frames.
const NVENC_QUALITY: [u32; 3] = [21, 22, 24];
/// Quantiser of an H.264 edit proxy from a hardware encoder.
const INTRA_QUANTISER: u32 = 20;
/// The time after a keyframe in which an encoder ignores requests if it must ignore all: 31 years.
const IGNORE_REQUESTS_NS: u64 = 1_000_000_000_000_000_000;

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

/// How a hardware encoder spends its bit rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RateControl {
    /// The bit rate is a maximum, and simple content gets less. For streaming.
    Quality,
    /// The bit rate is the average. For subclips, which should match their source.
    Average,
}

/// The elements that encode raw frames in software: to AV1, or to H.264 with its parameter sets in
/// the caps.
///
/// IDR frames are inserted only where the worker requests them, at the same positions in every
/// rendition. Only x264 uses more than one of `threads`, which doesn't change its parameter sets.
pub(crate) fn software(
    index: usize,
    rendition: &Rendition,
    keys: KeyframeInterval,
    threads: u16,
) -> Pipeline {
    match rendition.codec {
        VideoCodec::H264 => chain![x264(index, rendition, keys, threads), h264_output("high")],
        VideoCodec::Av1 => svt_av1(index, rendition, keys),
    }
}

/// H.264 with its parameter sets in the caps, and one frame in each buffer.
pub(crate) fn h264_output(profile: &str) -> Caps {
    caps("video/x-h264")
        .with("profile", profile)
        .with("stream-format", "avc")
        .with("alignment", "au")
}

/// The most threads with which x264 outputs a keyframe before the next one is requested, `frames`
/// later. Each thread holds back one frame, and a request that comes earlier is lost.
pub(crate) fn threads_max(frames: u64) -> u16 {
    let spare = frames.saturating_sub((LOOK_AHEAD + ENCODER_DELAY + THREADED_DELAY).into());
    u16::try_from(spare).unwrap_or(u16::MAX).max(1)
}

/// Like [`software`], for a hardware encoder and NV12 frames. If the encoder cannot follow keyframe
/// requests, `keys` must be a fixed interval.
///
/// B-frames are disabled, because drivers differ in how they place them around a requested
/// keyframe.
pub(crate) fn hardware(
    encoder: &GpuEncoder,
    index: usize,
    rendition: &Rendition,
    keys: KeyframeInterval,
    rate_control: RateControl,
) -> Pipeline {
    let mut element = hardware_element(encoder, index);
    let gop = if encoder.keyframes_on_request {
        // The encoder's own interval is so long that it is never reached.
        keys.max.saturating_mul(4).clamp(8, GOP_FRAMES_MAX)
    } else {
        element = element.set("min-force-key-unit-interval", IGNORE_REQUESTS_NS);
        keys.max
    };

    let kbps = rendition.video_kbps;
    // The target is given in percent of the maximum. Quality level 0 leaves the choice to NVENC.
    let (max_kbps, percent, quality) = match rate_control {
        RateControl::Quality => (kbps, 85, NVENC_QUALITY[size_class(rendition)]),
        RateControl::Average => (kbps.saturating_mul(3) / 2, 66, 0),
    };
    let element = element.set("bitrate", u64::from(max_kbps) * percent / 100);

    let element = match encoder.kind {
        Encoder::Nv | Encoder::NvCuda => element
            .set(rate_property(encoder), "vbr")
            .set("max-bitrate", max_kbps)
            .set("vbv-buffer-size", max_kbps.saturating_mul(2))
            .set("const-quality", quality)
            .set("spatial-aq", true)
            .set("gop-size", gop)
            .set("aud", false),
        Encoder::Qsv => element
            .set("rate-control", "vbr")
            .set("max-bitrate", max_kbps)
            .set("target-usage", 4)
            .set("gop-size", gop),
        _ => element
            .set("rate-control", "vbr")
            .set("target-percentage", percent)
            .set("target-usage", 4)
            .set("mbbrc", "enabled")
            .set("key-int-max", gop)
            .set("aud", false),
    };
    chain![element, "h264parse", h264_output("high")]
}

/// The elements that encode every NV12 frame as an IDR frame with a constant quantiser, for an edit
/// proxy.
pub(crate) fn hardware_intra(encoder: &GpuEncoder, index: usize) -> Pipeline {
    let (mode, quantiser, interval) = match encoder.kind {
        Encoder::Nv => ("constqp", "qp-const", "gop-size"),
        Encoder::NvCuda | Encoder::Qsv => ("cqp", "qp-i", "gop-size"),
        _ => ("cqp", "qpi", "key-int-max"),
    };
    let element = hardware_element(encoder, index)
        .set(rate_property(encoder), mode)
        .set(quantiser, INTRA_QUANTISER)
        .set(interval, 1)
        .set("aud", false);
    chain![element, "h264parse", h264_output("high")]
}

/// The encoder without B-frames, and with no I-frames other than IDR frames.
fn hardware_element(encoder: &GpuEncoder, index: usize) -> Element {
    let element = element(&encoder.element).named(Pipeline::encoder(index));
    let nvenc = |element: Element| element.set("preset", "hq").on_build(nvenc_preset::update);
    match encoder.kind {
        Encoder::Nv => nvenc(element).set("bframes", 0),
        Encoder::NvCuda => nvenc(element).set("b-frames", 0),
        Encoder::Qsv => element.set("idr-interval", 0).set("b-frames", 0),
        _ => element.set("b-frames", 0),
    }
}

const fn rate_property(encoder: &GpuEncoder) -> &'static str {
    match encoder.kind {
        Encoder::Nv => "rc-mode",
        _ => "rate-control",
    }
}

/// Whether every hardware encoder accepts frames of this size.
pub(crate) fn supports_size(size: Resolution) -> bool {
    (160..=4096).contains(&size.width) && (64..=4096).contains(&size.height)
}

/// Maximum look-ahead of the encoder, and the number of frames that it holds back in addition.
pub(crate) const LOOK_AHEAD: u32 = 20;
pub(crate) const ENCODER_DELAY: u32 = 8;
/// Frames that x264 holds back for its look-ahead thread, which it has only with frame threads.
const THREADED_DELAY: u32 = 4;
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
/// The size of x264's VBV buffer, and how much of it is full at the start. It ends half full, so a
/// fuller start would exceed the bit rate unless the difference is repaid: see `boundary`.
pub(super) const BUFFER_MS: u32 = 2000;
pub(super) const INITIAL_BUFFER_MS: u32 = 800;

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
/// - Weaker adaptive quantisation, stronger deblocking, and keeping small coefficients cost nothing
///   and match the source better.
/// - Large frames are searched for motion before a block is skipped (`fast-pskip=0`). Without that,
///   film grain needs far more bits for the same quality. The search adds a few percent of bits to
///   other content, which dropping isolated coefficients (`dct-decimate`) saves again.
///
/// Figures: `docs/internals/performance.md`.
///
/// IDR frames are inserted only where the worker requests them, at the same positions in every
/// rendition, because `key-int-max` and `min-keyint` exceed the requested interval.
pub(super) fn x264(
    index: usize,
    rendition: &Rendition,
    keys: KeyframeInterval,
    threads: u16,
) -> Element {
    // At a few frames per second, a GOP is shorter than the encoder's delay, and requests would be
    // lost. x264 then counts the frames itself.
    let keyint_max = if keys.min == keys.max && keys.max < ENCODER_DELAY {
        keys.max
    } else {
        keys.max.saturating_mul(4).max(8)
    };
    let keyint_min = keyint_max / 2 + 1;
    let size = size_class(rendition);
    let (bframes, search) = [
        ("bframes=3", "partitions=i8x8:subme=2:dct-decimate=0"),
        ("bframes=2:b-pyramid=none", "partitions=i8x8:dct-decimate=0"),
        (
            "bframes=2:b-pyramid=none",
            "partitions=i8x8:subme=1:fast-pskip=0:dct-decimate=1",
        ),
    ][size];
    let bframes = if keys.min < 12 { "bframes=0" } else { bframes };
    let kbps = u64::from(rendition.video_kbps) * u64::from(MAX_BIT_RATE_PERCENT[size]) / 100;
    // GStreamer 1.22 loses a keyframe request while the previous keyframe is still in the encoder,
    // which holds a few frames more than its look-ahead.
    let ahead = (keys.min / 2)
        .max(keys.min.saturating_sub(ENCODER_DELAY))
        .clamp(1, LOOK_AHEAD);
    let initial = f64::from(INITIAL_BUFFER_MS) / f64::from(BUFFER_MS);
    let options = format!(
        "mbtree=1:rc-lookahead={ahead}:b-adapt=0:{bframes}:{search}:vbv-init={initial}:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:deadzone-inter=16:deadzone-intra=11:min-keyint={keyint_min}:open-gop=0",
    );

    element("x264enc")
        .named(Pipeline::encoder(index))
        .set("pass", "qual")
        .set("quantizer", QUALITY[size])
        .set("bitrate", kbps)
        .set("vbv-buf-capacity", BUFFER_MS)
        .set("speed-preset", "superfast")
        .set("threads", threads)
        .set("key-int-max", keyint_max)
        .set("aud", false)
        .set("option-string", options)
}

/// SVT-AV1 preset and CRF for small, medium and large frames. With SVT-AV1 2.3, the SSIM is at most
/// 0.002 below that of x264.
const AV1_SETTINGS: [(u32, u32); 3] = [(10, 30), (12, 25), (12, 27)];
/// The highest bit rate that SVT-AV1 supports.
const AV1_KBPS_MAX: u32 = 100_000;

/// The preset and the CRF of SVT-AV1 for `rendition`.
pub(super) fn av1_settings(rendition: &Rendition) -> (u32, u32) {
    AV1_SETTINGS[size_class(rendition)]
}

/// Settings for SVT-AV1. As with x264, keyframes are inserted only where the worker requests them.
fn svt_av1(index: usize, rendition: &Rendition, keys: KeyframeInterval) -> Pipeline {
    let (preset, quality) = av1_settings(rendition);
    let encoder = element("svtav1enc")
        .named(Pipeline::encoder(index))
        .set("preset", preset)
        .set("crf", quality)
        .set("intra-period-length", keys.max.saturating_mul(4).max(8))
        .set("parameters-string", av1_parameters(rendition.video_kbps));

    let output = caps("video/x-av1")
        .with("stream-format", "obu-stream")
        .with("alignment", "tu");
    chain![encoder, "av1parse", output]
}

/// SVT-AV1's own options for one thread and at most `kbps`. The element ignores its `max-bitrate`
/// in CRF mode, and the library's default overshoot exceeds the limit by 30 %.
pub(super) fn av1_parameters(kbps: u32) -> String {
    format!("lp=1:mbr={}:mbr-overshoot-pct=10", kbps.min(AV1_KBPS_MAX))
}

/// The size class of a rendition: 0 for small, 1 for medium and 2 for large frames.
fn size_class(rendition: &Rendition) -> usize {
    let size = rendition.resolution;
    let pixels = u64::from(size.width) * u64::from(size.height);
    usize::from(pixels > SMALL_PIXELS) + usize::from(pixels > LARGE_PIXELS)
}
