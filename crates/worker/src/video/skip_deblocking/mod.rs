//! Makes the H.265 decoder skip the deblocking filter of non-reference frames.
//!
//! No other frame is predicted from them, and downscaling to half the size hides their block edges.
//! libav has an option for this, but its GStreamer element doesn't, so the stream is rewritten.

mod bits;
mod parameter_sets;
mod rewrite;
#[cfg(test)]
mod tests;

use std::sync::Mutex;

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::Resolution;
use protocol::media::probe::VideoTrack;

use self::rewrite::Rewriter;
use crate::audio::lock;
use crate::elements::turned;
use crate::pipeline::internal;

/// Whether to skip the filter if no output is larger than the upright size `largest`.
pub(crate) fn applies(video: &VideoTrack, largest: Resolution) -> bool {
    let (coded, largest) = (video.coded, turned(largest, video.rotation));
    video.codec == "hevc" && largest.width <= coded.width / 2 && largest.height <= coded.height / 2
}

/// Rewrites the frames that enter `decoder`. A byte stream, as in MPEG-TS, stays unchanged.
pub(crate) fn install(decoder: &gst::Element) -> Result<(), Failure> {
    let pad = decoder.static_pad("sink");
    let pad = pad.ok_or_else(|| internal("the decoder has no sink pad"))?;
    let rewriter = Mutex::new(None);
    let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    pad.add_probe(mask, move |_, info| {
        if let Some(gst::EventView::Caps(event)) = info.event().map(|event| event.view()) {
            *lock(&rewriter) = rewriter_for(event.caps());
        } else if let Some(buffer) = info.buffer_mut()
            && let Some(rewriter) = lock(&rewriter).as_mut()
            && let Some(frame) = (buffer.map_readable().ok()).and_then(|it| rewriter.rewrite(&it))
        {
            let memory = gst::Memory::from_mut_slice(frame);
            buffer.make_mut().replace_all_memory(memory);
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

fn rewriter_for(caps: &gst::CapsRef) -> Option<Rewriter> {
    let hvcc = caps.structure(0)?.get::<gst::Buffer>("codec_data").ok()?;
    Rewriter::new(&hvcc.map_readable().ok()?)
}
