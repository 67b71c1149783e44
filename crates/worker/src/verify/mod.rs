//! Verification of encoded frames against the source.

pub(crate) mod fingerprint;
pub(crate) mod frame_check;
