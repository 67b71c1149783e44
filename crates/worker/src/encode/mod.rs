//! Video encoders and their settings.

pub mod av1;
pub mod encoder;
pub mod gop;
