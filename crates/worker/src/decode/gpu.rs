//! The elements that decode and deinterlace on a GPU.
//!
//! Each part ends with caps that name the memory of its frames. Without them, GStreamer could
//! negotiate a copy through system memory.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use protocol::failure::Failure;
use protocol::gpu::{Api, Decoder};

use super::decoders;
use crate::base::pipeline::{
    self, Caps, Element, Pipeline, chain, filter_buffers, on_buffer, pad_of, raw_video, retag,
};
use crate::source::codec::VideoCodec;

/// An element as a GPU's trial reports it: its factory, followed by any `property=value`.
pub(crate) fn element(reported: &str) -> Element {
    let mut words = reported.split(' ');
    let element = pipeline::element(words.next().unwrap_or_default());
    let properties = words.filter_map(|word| word.split_once('='));
    properties.fold(element, |element, (name, value)| element.set(name, value))
}

/// Caps of raw frames in the GPU's memory.
pub(crate) fn gpu_caps(api: Api) -> Caps {
    raw_video().in_memory(match api {
        Api::Nvidia => "memory:CUDAMemory",
        Api::Va => "memory:VAMemory",
    })
}

/// Parser and decoder. They output frames in the `memory` of an API, or else in system memory.
///
/// The first error stops the decoder. By default it would go on and output garbage.
///
/// Hardware decoders don't report the chroma siting, so frames get the default of H.264 and HEVC.
/// GStreamer would take small frames for centred, and x264 would write that into the stream.
pub(crate) fn decoder(decoder: &Decoder, memory: Option<Api>) -> Pipeline {
    chain![
        VideoCodec::named(&decoder.codec).and_then(VideoCodec::input_element),
        element(&decoder.element)
            .set("max-errors", 0)
            .with_workaround(decoders::prepare),
        memory.map_or_else(raw_video, gpu_caps),
        retag(raw_video().with("chroma-site", "mpeg2")),
    ]
}

/// Outputs one progressive frame for each coded frame.
pub(crate) fn deinterlace(api: Api, deinterlacer: &str) -> Pipeline {
    chain![
        element(deinterlacer).on_build(keep_first_fields),
        gpu_caps(api)
    ]
}

/// Passes only the first frame that `deinterlacer` outputs for each input frame. It outputs one per
/// field, but the frame count must match the source.
fn keep_first_fields(deinterlacer: &gst::Element) -> Result<(), Failure> {
    let is_due = Arc::new(AtomicBool::new(false));
    let arrived = Arc::clone(&is_due);

    on_buffer(&pad_of(deinterlacer, "sink")?, move |_, _| {
        arrived.store(true, Ordering::Relaxed);
    });
    filter_buffers(&pad_of(deinterlacer, "src")?, move |_, _| {
        is_due.swap(false, Ordering::Relaxed)
    });
    Ok(())
}
