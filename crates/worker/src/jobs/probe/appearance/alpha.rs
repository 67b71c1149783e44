//! Decides whether a video has an alpha channel to composite.

use std::path::Path;

use gst_video::VideoFormat;
use protocol::failure::Failure;

use crate::decode::conform::alpha::is_all_zero;
use crate::jobs::probe::first_frame::{Decoding, FirstFrame};
use crate::source::codec::VideoCodec;
use crate::source::formats::Container;

/// Codecs in which the fourth byte of a 32-bit RGB pixel can be either alpha or padding.
const PADDED_CODECS: [&str; 4] = ["ffv1", "huffyuv", "lagarith", "raw"];
/// Number of frames that are searched for a visible pixel. A title can start fully transparent.
const SEARCH_FRAMES: usize = 250;

/// Whether the decoded frames have an alpha channel that is more than padding.
pub(super) fn is_in_frames(
    path: &Path,
    container: Container,
    codec: VideoCodec,
    first: &FirstFrame,
) -> Result<bool, Failure> {
    // Decoders use this format for 16-bit RGB without alpha too. PNG can have a transparent colour.
    let is_opaque = first.coded_format.is_some_and(|coded| !coded.has_alpha);
    if first.format == VideoFormat::Argb64 && is_opaque && codec.name != "png" {
        return Ok(false);
    }

    // GStreamer has no equivalents of `b48r` and `v410` without alpha.
    if codec.name == "raw" && matches!(first.format, VideoFormat::Argb64 | VideoFormat::Y410) {
        return Ok(false);
    }

    let format = gst_video::VideoFormatInfo::from_format(first.format);
    // avidemux labels all uncompressed 32-bit frames as padded.
    let is_unlabelled =
        (container.name, codec.name, first.format) == ("avi", "raw", VideoFormat::Bgrx);
    if !format.has_alpha() && !is_unlabelled || format.has_palette() {
        return Ok(false);
    }
    if !format.is_rgb() || !PADDED_CODECS.contains(&codec.name) || !first.has_zero_alpha {
        return Ok(true);
    }
    let decoding = Decoding::new(path, container, codec, None)?;
    if decoding.play().is_err() {
        return Ok(false);
    }
    let frames = std::iter::from_fn(|| decoding.next_frame().ok());
    Ok(frames.take(SEARCH_FRAMES).any(|frame| !is_all_zero(&frame)))
}
