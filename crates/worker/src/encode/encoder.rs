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
use protocol::worker::Encoder;

use crate::base::pipeline::Pipeline;

use crate::jobs::ladder::pipeline::KeyframeInterval;

/// Longest keyframe interval that every hardware encoder accepts.
pub(crate) const GOP_FRAMES_MAX: u32 = 1024;
/// NVENC's constant quality level for small, medium and large frames.
const NVENC_QUALITY: [u32; 3] = [21, 22, 24];
/// Quantiser of an H.264 edit proxy from a hardware encoder.
const INTRA_QUANTISER: u32 = 20;
/// Makes an encoder ignore every keyframe request after the first, for the next 31 years.
const IGNORE_REQUESTS: &str = " min-force-key-unit-interval=1000000000000000000";
const H264_OUTPUT: &str = "h264parse ! video/x-h264,profile=high,stream-format=avc,alignment=au";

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
) -> String {
    match rendition.codec {
        VideoCodec::H264 => x264(index, rendition, keys, threads),
        VideoCodec::Av1 => svt_av1(index, rendition, keys),
    }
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
/// keyframe. `gpu::setup` replaces NVENC's legacy preset where a current one is available.
pub(crate) fn hardware(
    encoder: &GpuEncoder,
    index: usize,
    rendition: &Rendition,
    keys: KeyframeInterval,
    rate_control: RateControl,
) -> String {
    let (gop, requests) = if encoder.keyframes_on_request {
        // The encoder's own interval is so long that it is never reached.
        (keys.max.saturating_mul(4).clamp(8, GOP_FRAMES_MAX), "")
    } else {
        (keys.max, IGNORE_REQUESTS)
    };
    let kbps = rendition.video_kbps;
    // The target is given in percent of the maximum. Quality level 0 leaves the choice to NVENC.
    let (max_kbps, percent, quality) = match rate_control {
        RateControl::Quality => (kbps, 85, NVENC_QUALITY[size_class(rendition)]),
        RateControl::Average => (kbps.saturating_mul(3) / 2, 66, 0),
    };
    let kbps = u64::from(max_kbps) * percent / 100;
    let nvenc = format!(
        "preset=hq bitrate={kbps} max-bitrate={max_kbps} vbv-buffer-size={} const-quality={quality} spatial-aq=true gop-size={gop} aud=false",
        max_kbps.saturating_mul(2),
    );
    let settings = match encoder.kind {
        Encoder::Nv => format!("rc-mode=vbr {nvenc} bframes=0"),
        Encoder::NvCuda => format!("rate-control=vbr {nvenc} b-frames=0"),
        Encoder::Va | Encoder::VaLowPower => format!(
            "rate-control=vbr bitrate={kbps} target-percentage={percent} target-usage=4 mbbrc=enabled key-int-max={gop} b-frames=0 aud=false"
        ),
        Encoder::Qsv => format!(
            "rate-control=vbr bitrate={kbps} max-bitrate={max_kbps} target-usage=4 gop-size={gop} idr-interval=0 b-frames=0"
        ),
        Encoder::X264 | Encoder::SvtAv1 => unreachable!("a GPU has no software encoder"),
    };
    let (element, name) = (&encoder.element, Pipeline::encoder(index));
    format!("{element} name={name} {settings}{requests} ! {H264_OUTPUT}")
}

/// The elements that encode every NV12 frame as an IDR frame with a constant quantiser, for an edit
/// proxy.
pub(crate) fn hardware_intra(encoder: &GpuEncoder, index: usize) -> String {
    let qp = INTRA_QUANTISER;
    let settings = match encoder.kind {
        Encoder::Nv => format!("preset=hq rc-mode=constqp qp-const={qp} gop-size=1 bframes=0"),
        Encoder::NvCuda => format!("preset=hq rate-control=cqp qp-i={qp} gop-size=1 b-frames=0"),
        Encoder::Qsv => format!("rate-control=cqp qp-i={qp} gop-size=1 idr-interval=0 b-frames=0"),
        _ => format!("rate-control=cqp qpi={qp} key-int-max=1 b-frames=0"),
    };
    let (element, name) = (&encoder.element, Pipeline::encoder(index));
    format!("{element} name={name} {settings} aud=false ! {H264_OUTPUT}")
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
fn x264(index: usize, rendition: &Rendition, keys: KeyframeInterval, threads: u16) -> String {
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
    format!(
        "x264enc name={}{RATE_CONTROL}{} bitrate={kbps} vbv-buf-capacity={BUFFER_MS} speed-preset=superfast threads={threads} key-int-max={keyint_max} aud=false option-string=\"mbtree=1:rc-lookahead={ahead}:b-adapt=0:{bframes}:{search}:vbv-init={}:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:deadzone-inter=16:deadzone-intra=11:min-keyint={keyint_min}:open-gop=0\" ! video/x-h264,profile=high,stream-format=avc,alignment=au",
        Pipeline::encoder(index),
        QUALITY[size],
        f64::from(INITIAL_BUFFER_MS) / f64::from(BUFFER_MS),
    )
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
fn svt_av1(index: usize, rendition: &Rendition, keys: KeyframeInterval) -> String {
    let keyint_max = keys.max.saturating_mul(4).max(8);
    let (preset, quality) = av1_settings(rendition);
    format!(
        "svtav1enc name={} preset={preset} crf={quality} intra-period-length={keyint_max} parameters-string=\"{}\" ! av1parse ! video/x-av1,stream-format=obu-stream,alignment=tu",
        Pipeline::encoder(index),
        av1_parameters(rendition.video_kbps),
    )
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
