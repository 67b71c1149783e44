//! Pure: estimates the memory of a worker from the frames that its pipeline holds.
//!
//! The factors are upper bounds of the resident memory that was measured with UHD and 8K sources.

use protocol::media::Resolution;
use protocol::media::probe::Probe;
use protocol::preset::EditCodec;

use super::output::Output;

/// Decoded frames in a pipeline's queues and converters.
const QUEUED_FRAMES: u64 = 8;
/// Frames that a decoder of long GOPs keeps for reference and reordering.
const REFERENCE_FRAMES: u64 = 16;
/// Frames that each thread of a decoder holds.
const FRAMES_PER_THREAD: u64 = 2;
/// Memory for the speech engine without its model.
const SPEECH_ENGINE_BYTES: u64 = 256 << 20;

/// The memory with one thread, and for each further thread.
pub(super) fn bytes(output: Output<'_>, source: &Probe) -> (u64, u64) {
    let (codec, encoded_pixels) = match output {
        Output::Renditions { renditions, .. } => {
            let sizes = renditions.iter().map(|rendition| rendition.resolution);
            (EditCodec::H264, sizes.map(pixels).sum())
        }
        Output::Encoded { codec, size, .. } => (codec, pixels(size)),
        Output::H264 { .. } | Output::Copy { is_smart: true } => {
            (EditCodec::H264, pixels(source.video.display))
        }
        Output::Stills => (EditCodec::H264, 0),
        // While it loads, the engine holds the model as it is stored and as it is converted.
        Output::Transcript { model_bytes } => {
            let model_bytes = model_bytes.saturating_mul(2);
            return (model_bytes.saturating_add(SPEECH_ENGINE_BYTES), 0);
        }
        _ => return (0, 0),
    };

    let has_references = source.found.keyframes.longest_gap > 1;
    let frames = QUEUED_FRAMES + REFERENCE_FRAMES * u64::from(has_references);
    let frame_bytes = frame_bytes(source);
    let (fixed, per_thread) = encoder_bytes_per_pixel(codec);

    let thread_bytes = frame_bytes * FRAMES_PER_THREAD + encoded_pixels * per_thread;
    let fixed_bytes = frame_bytes * frames + encoded_pixels * fixed;
    (fixed_bytes + thread_bytes, thread_bytes)
}

/// The size of a decoded frame.
fn frame_bytes(source: &Probe) -> u64 {
    let video = &source.video;
    let pixels = pixels(video.coded);
    if source.sequence().is_some() {
        // Four floating-point samples.
        return pixels * 16;
    }

    let samples = match video.chroma.as_str() {
        "4:2:0" => pixels * 3 / 2,
        "4:2:2" => pixels * 2,
        _ => pixels * 4,
    };
    samples * u64::from(video.bit_depth.div_ceil(8))
}

/// The memory of conversion, encoding and verification: once, and for each thread.
fn encoder_bytes_per_pixel(codec: EditCodec) -> (u64, u64) {
    match codec.family() {
        // x264 looks ahead by dozens of frames.
        "h264" if codec.is_review() => (100, 20),
        // libav's rate control has a table of 32 bytes for each pixel.
        "dnxhd" => (32, 46),
        _ if codec.keeps_alpha() => (56, 28),
        _ => (32, 14),
    }
}

/// Sides are capped, because the probe of an unsupported file can claim any size.
pub(super) fn pixels(size: Resolution) -> u64 {
    let side = |pixels: u32| u64::from(pixels.min(u16::MAX.into()));
    side(size.width) * side(size.height)
}
