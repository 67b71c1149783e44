//! Decodes ProRes at half resolution, for tasks whose outputs are no larger than that.
//!
//! A frame that is unsupported, damaged or very detailed is decoded by libavcodec instead, and comes
//! out at full size in libavcodec's format. The elements downstream must therefore be able to
//! convert and scale it, and must read its strides from the buffer's video meta.

mod element;
mod fallback;
#[cfg(test)]
mod tests;

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::Resolution;
use protocol::media::probe::{Alpha, VideoTrack};

use crate::base::subclass;

const NAME: &str = "reelmeshproresdec";

/// Registers the element with GStreamer.
pub(crate) fn register() -> Result<(), Failure> {
    subclass::register(NAME, element::HalfProres::static_type())
}

/// The size of the decoded frames, before rotation. `None` if the element does not support `video`,
/// or if the upright output size `largest` needs more than half the resolution.
pub(crate) fn decoded_size(video: &VideoTrack, largest: Resolution) -> Option<Resolution> {
    let Resolution { width, height } = video.coded;
    let needed = if video.rotation % 180 == 90 {
        (largest.height, largest.width)
    } else {
        (largest.width, largest.height)
    };
    let is_supported = video.codec == "prores"
        && video.field_order == "progressive"
        // The element drops alpha, and a crop is counted in full-size pixels.
        && video.alpha != Alpha::Straight
        && video.geometry.crop.is_empty()
        && matches!(video.chroma.as_str(), "4:2:2" | "4:4:4")
        // Half of an odd size would include padding, and shift the image.
        && width % 2 == 0
        && height % 2 == 0;
    let (width, height) = (width / 2, height / 2);
    (is_supported && width >= needed.0 && height >= needed.1)
        .then_some(Resolution { width, height })
}

/// The element with its properties. `format` is `I420`, `Y42B`, `I420_10LE` or `I422_10LE`.
pub(crate) fn element(video: &VideoTrack, format: gst_video::VideoFormat, threads: u16) -> String {
    let Resolution { width, height } = video.coded;
    format!(
        "{NAME} coded-width={width} coded-height={height} format={format} max-threads={threads}"
    )
}
