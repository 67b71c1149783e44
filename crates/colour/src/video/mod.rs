//! Colour conversions of decoded video frames, mostly as steps for [`pixels::stage`].

pub mod lut;
pub mod tone_mapping;
pub mod xyz;
