//! The frame stage: everything that happens to a frame between the decoder and the encoder.

pub(crate) mod full_range;
pub mod hdr_to_sdr;
pub(crate) mod overlays;
pub(crate) mod rgb_to_yuv;
pub(crate) mod scale;
pub(crate) mod widen;
pub(crate) mod yuv_to_rgb;
