//! Loads a GPU's encoder before a job starts.

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::{Api, Gpu};
use protocol::worker::Task;

use super::plan;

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
