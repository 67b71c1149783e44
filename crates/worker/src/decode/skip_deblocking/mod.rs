//! Makes the H.265 decoder skip the deblocking filter of non-reference frames.
//!
//! No other frame is predicted from them, and downscaling to half the size hides their block edges.
//! libav has an option for this, but its GStreamer element doesn't, so the stream is rewritten.

mod pps;
mod rewrite;
#[cfg(test)]
mod tests;

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::Resolution;
use protocol::media::probe::VideoTrack;

use self::rewrite::Rewriter;
use crate::base::pipeline::{codec_data, pad_of};
use crate::decode::elements::turned;
use crate::source::codec::is_progressive;

/// Whether to skip the filter if no output is larger than the upright size `largest`.
pub(crate) fn applies(video: &VideoTrack, largest: Resolution) -> bool {
    let visible = video.geometry.crop.apply(video.coded);
    let largest = turned(largest, video.rotation);
    let is_halved = largest.width <= visible.width / 2 && largest.height <= visible.height / 2;
    // A field has only half the rows, so downscaling wouldn't hide its block edges.
    video.codec == "hevc" && is_halved && is_progressive(video)
}

/// Rewrites the frames that enter `decoder`. A byte stream, as in MPEG-TS, stays unchanged.
pub(crate) fn install(decoder: &gst::Element) -> Result<(), Failure> {
    let pad = pad_of(decoder, "sink")?;
    let stream = Mutex::new(Stream::default());
    let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    pad.add_probe(mask, move |_, info| {
        if let Some(gst::EventView::Caps(event)) = info.event().map(|event| event.view()) {
            stream.lock().set_caps(event.caps());
        } else if let Some(buffer) = info.buffer_mut()
            && let Some(rewriter) = stream.lock().rewriter.as_mut()
            && let Some(frame) = buffer
                .map_readable()
                .ok()
                .and_then(|it| rewriter.rewrite(&it))
        {
            let memory = gst::Memory::from_mut_slice(frame);
            buffer.make_mut().replace_all_memory(memory);
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// The decoder's input.
#[derive(Default)]
struct Stream {
    caps: Option<gst::Caps>,
    rewriter: Option<Rewriter>,
}

impl Stream {
    /// Starts again only if `caps` are new. Otherwise, the decoder keeps its in-band parameter sets.
    fn set_caps(&mut self, caps: &gst::CapsRef) {
        if self.caps.as_deref() != Some(caps) {
            self.caps = Some(caps.to_owned());
            self.rewriter = rewriter_for(caps);
        }
    }
}

fn rewriter_for(caps: &gst::CapsRef) -> Option<Rewriter> {
    Rewriter::new(&codec_data(caps)?)
}
