//! Decodes a source to progressive frames at a constant rate, and checks that none is lost.

pub(crate) mod audio;
pub(crate) mod coded_samples;
pub(crate) mod colour;
pub(crate) mod conform;
pub(crate) mod constant_rate;
pub(crate) mod decoder_check;
pub(crate) mod decoder_errors;
pub(crate) mod decoder_pool;
pub(crate) mod decoders;
pub mod elements;
pub(crate) mod evidence;
pub(crate) mod fingerprint;
pub(crate) mod first_field;
pub(crate) mod frame_order;
pub(crate) mod frame_range;
pub(crate) mod half_prores;
pub(crate) mod pixel_format;
pub(crate) mod range;
pub(crate) mod shared_frames;
pub(crate) mod skip_deblocking;
pub(crate) mod source_times;
