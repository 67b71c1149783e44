//! Decodes ProRes at half resolution, for tasks whose outputs are no larger than that.
//!
//! A frame that is very detailed, interlaced or of another size comes out at full size, so the
//! elements downstream must accept a change of size at any frame. The pixel formats are those of
//! `avdec_prores`, without alpha. The frame header's colours are ignored, because the frame stage
//! takes them from the probe.

mod element;
#[cfg(test)]
mod tests;

use gst::prelude::*;
use protocol::media::Resolution;
use protocol::media::probe::{Alpha, VideoTrack};

use crate::base::pipeline::{Element, own_element};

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

/// The decoder for a `video` that has a [`decoded_size`].
pub(crate) fn element(video: &VideoTrack, threads: u16) -> Element {
    let coded = video.coded;
    own_element("reelmeshproresdec", element::HalfProres::static_type).on_build(move |element| {
        let decoder = element.downcast_ref::<element::HalfProres>();
        decoder
            .expect("the element has this type")
            .configure(coded, threads);
        Ok(())
    })
}
