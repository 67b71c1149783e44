//! Distinguishes audio tracks that are too short to decode from damaged ones.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use gst::prelude::*;

/// Number of coded frames that can decode to nothing. Vorbis outputs the overlap of two adjacent
/// frames, so a track with a single frame is empty.
const SILENT_FRAMES_MAX: usize = 1;

/// The audio decoders of a pipeline, each with the number of coded frames it has received.
#[derive(Debug, Default)]
pub(crate) struct AudioDecoders(Vec<(gst::Element, Arc<AtomicUsize>)>);

impl AudioDecoders {
    pub(crate) fn of(pipeline: &gst::Pipeline) -> Self {
        let elements = pipeline.iterate_elements().into_iter().flatten();
        let decoders = elements.filter(gst::Element::is::<gst_audio::AudioDecoder>);
        let counted = decoders.map(|decoder| {
            let frames = count(&decoder);
            (decoder, frames)
        });
        Self(counted.collect())
    }

    /// Whether `error` only means that a decoder produced no audio from a nearly empty track. The
    /// decoder ends its stream as usual, so the track is silent.
    pub(crate) fn is_end_of_short_track(&self, error: &gst::message::Error) -> bool {
        let is_source = |decoder: &gst::Element| error.src() == Some(decoder.upcast_ref());
        let frames = self.0.iter().find(|(decoder, _)| is_source(decoder));
        error.error().matches(gst::StreamError::Decode)
            && frames.is_some_and(|(_, frames)| frames.load(Ordering::Relaxed) <= SILENT_FRAMES_MAX)
    }
}

/// Counts the frames that arrive at `decoder`. Header buffers from parsers and matroskademux have
/// no timestamp and are not counted.
fn count(decoder: &gst::Element) -> Arc<AtomicUsize> {
    let frames = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&frames);
    if let Some(pad) = decoder.static_pad("sink") {
        pad.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
            if info.buffer().is_some_and(|buffer| buffer.pts().is_some()) {
                counted.fetch_add(1, Ordering::Relaxed);
            }
            gst::PadProbeReturn::Ok
        });
    }
    frames
}
