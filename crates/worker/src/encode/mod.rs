//! Video encoders and their settings.

mod alignment;
pub(crate) mod boundary;
mod dnxhr;
pub mod encoder;
pub(crate) mod file;
pub mod gop;
pub(crate) mod keyframe_request;
mod nvenc_preset;
mod prores;
pub(crate) mod short_gop;
