//! Colour conversions of decoded video frames.
//!
//! They touch every pixel, so they belong in this crate, which is optimised in every build.

pub mod full_range;
pub mod hdr_to_sdr;
pub mod lut;
pub mod tone_mapping;
pub mod xyz;
