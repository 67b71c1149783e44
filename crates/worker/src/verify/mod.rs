//! Verification of encoded frames against the source.

pub(crate) mod decoder_check;
pub(crate) mod decoder_errors;
pub(crate) mod evidence;
pub(crate) mod fingerprint;
pub(crate) mod frame_check;
pub(crate) mod frame_order;
