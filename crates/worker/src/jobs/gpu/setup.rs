//! Loads GPU elements, and adjusts them in ways that a pipeline description cannot express.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use gst::glib;
use gst::prelude::*;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::{Api, Gpu};
use protocol::worker::{Encoder, Task};

use super::plan;
use crate::base::pipeline::Pipeline;

/// NVENC's default among the presets P1 to P7.
const NVENC_PRESET: &str = "p4";

/// The detail of the failure of a task for which NVENC has no session left.
pub const NO_SESSION: &str = "No NVENC session is free";

/// Loads NVIDIA's encoder, if `task` uses it. The plug-in opens a session while it loads, and omits
/// the encoder if that fails, so an encoder that is missing after its trial means that NVENC is full.
pub(crate) fn load_encoder(task: &Task, gpu: &Gpu) -> Result<(), Failure> {
    if let Some(encoder) = &gpu.encoder
        && gpu.api == Api::Nvidia
        && plan::stages(task, gpu).sessions > 0
        && gst::ElementFactory::make(&encoder.element).build().is_err()
    {
        return Err(Failure::new(
            FailureClass::Resource,
            FailureCode::NoEncoder,
            "The GPU's encoder is not available. Check whether another program is encoding on the node.",
            NO_SESSION,
        ));
    }
    Ok(())
}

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
