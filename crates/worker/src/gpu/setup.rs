//! Adjusts GPU elements in ways that a pipeline description cannot express.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use gst::glib;
use gst::prelude::*;
use protocol::worker::Encoder;

use crate::pipeline::Pipeline;

/// NVENC's default among the presets P1 to P7.
const NVENC_PRESET: &str = "p4";

/// Adjusts the GPU elements of `pipeline`, if it has any.
pub(crate) fn apply(pipeline: &gst::Pipeline) {
    for element in pipeline.children() {
        let name = element.factory().map(|factory| factory.name());
        let name = name.as_deref().unwrap_or_default();
        if Encoder::Nv.is_element(name) || Encoder::NvCuda.is_element(name) {
            prefer_current_preset(&element);
        }
        if element.name() == Pipeline::DEINTERLACER {
            keep_first_fields(&element);
        }
    }
}

/// Replaces the legacy preset, which new drivers reject, if this version of GStreamer has another.
fn prefer_current_preset(encoder: &gst::Element) {
    let property = encoder.find_property("preset");
    let presets = property.and_then(|property| glib::EnumClass::with_type(property.value_type()));
    if let Some(preset) = presets.and_then(|presets| presets.to_value_by_nick(NVENC_PRESET)) {
        encoder.set_property_from_value("preset", &preset);
    }
}

/// Passes only the first frame that `deinterlacer` outputs for each input frame. It outputs one per
/// field, but the frame count must match the source.
fn keep_first_fields(deinterlacer: &gst::Element) {
    let pads = deinterlacer
        .static_pad("sink")
        .zip(deinterlacer.static_pad("src"));
    let Some((sink, src)) = pads else { return };
    let is_due = Arc::new(AtomicBool::new(false));
    let arrived = Arc::clone(&is_due);
    sink.add_probe(gst::PadProbeType::BUFFER, move |_, _| {
        arrived.store(true, Ordering::Relaxed);
        gst::PadProbeReturn::Ok
    });
    src.add_probe(gst::PadProbeType::BUFFER, move |_, _| {
        if is_due.swap(false, Ordering::Relaxed) {
            gst::PadProbeReturn::Ok
        } else {
            // Discard the frame with `Handled`. With `Drop`, GStreamer 1.22 releases the buffer
            // twice (see `frame_range::install`).
            gst::PadProbeReturn::Handled
        }
    });
}
