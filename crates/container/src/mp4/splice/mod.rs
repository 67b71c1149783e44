//! Pure: lets the frames of two encoders share a track, by giving their parameter sets different ids.

pub mod avcc;
pub mod hevc;
