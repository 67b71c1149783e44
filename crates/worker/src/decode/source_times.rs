//! Restores the timestamps of variable-rate frames after the deinterlacer.
//!
//! deinterlace 1.22 gives each frame the timestamp of the previous one. At a variable rate, every
//! frame would be early, and the frame after a gap would fill it.

use std::collections::VecDeque;
use std::sync::Arc;

use gst::prelude::*;
use parking_lot::Mutex;

use crate::base::pipeline::Pipeline;

/// Gives the frames that reach the element of `gate` the timestamps that they had after decoding,
/// if its pipeline deinterlaces in software.
pub(crate) fn restore(gate: &gst::Pad) -> Option<()> {
    let gate = gate.parent_element()?;
    let pipeline = gate.parent()?.downcast::<gst::Bin>().ok()?;
    pipeline.by_name(Pipeline::SOFTWARE_DEINTERLACER)?;
    let decoded = pipeline.by_name(Pipeline::DECODED)?.static_pad("src")?;
    let times = Arc::new(Mutex::new(VecDeque::new()));
    let queued = Arc::clone(&times);
    decoded.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        queued
            .lock()
            .extend(info.buffer().map(|buffer| buffer.pts()));
        gst::PadProbeReturn::Ok
    });
    let deinterlaced = gate.static_pad("sink")?;
    deinterlaced.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        if let Some((pts, buffer)) = times.lock().pop_front().zip(info.buffer_mut()) {
            buffer.make_mut().set_pts(pts);
        }
        gst::PadProbeReturn::Ok
    });
    Some(())
}
