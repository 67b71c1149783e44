//! Decodes ProRes with our own decoder, at half resolution if no output is larger than that.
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
use protocol::media::fallback::RenderPath;
use protocol::media::probe::{Alpha, VideoTrack};

use super::elements::{VideoDecoder, turned};
use crate::base::pipeline::{Element, own_element};

/// `None` if the job needs another decoder. That includes libavcodec for alpha, and for the recovery
/// of frames that ours refuses.
pub(super) fn decoder(job: &VideoDecoder<'_>) -> Option<Element> {
    let video = &job.probe.video;
    let halved = job.reduced_size().map(|_| video.coded);
    let is_supported = video.codec == "prores"
        && (video.alpha == Alpha::None || halved.is_some())
        && job.probe.render_path() != RenderPath::Recovery;

    is_supported.then(|| element(halved, job.threads))
}

/// Half the size of `video`, if it can be decoded at that size, and that covers the upright output
/// size `largest`.
pub(super) fn half_size(video: &VideoTrack, largest: Resolution) -> Option<Resolution> {
    let Resolution { width, height } = video.coded;
    let needed = turned(largest, video.rotation);
    let is_supported = video.codec == "prores"
        && video.field_order == "progressive"
        // The element drops alpha, and a crop is counted in full-size pixels.
        && video.alpha != Alpha::Straight
        && video.geometry.crop.is_empty()
        // Half of an odd size would include padding, and shift the image.
        && width % 2 == 0
        && height % 2 == 0;

    let (width, height) = (width / 2, height / 2);
    (is_supported && width >= needed.width && height >= needed.height)
        .then_some(Resolution { width, height })
}

/// The decoder, which halves only frames of the size `halved`.
fn element(halved: Option<Resolution>, threads: u16) -> Element {
    own_element("reelmeshproresdec", element::ProresDecoder::static_type).on_build(move |element| {
        let decoder = element.downcast_ref::<element::ProresDecoder>();
        decoder
            .expect("the element has this type")
            .configure(halved, threads);
        Ok(())
    })
}
