//! Converts the samples of image sequences for an sRGB display, and the colours of [`video`].
//!
//! A [`Converter`] decodes samples to linear light, changes their primaries and applies a view.
//! The result depends only on the pixel, so it is the same in whichever order frames are converted.
//!
//! - NaN and negative infinity count as 0, and positive infinity as the largest half float.
//! - Negative values are colours outside the gamut. They are kept until the view clips them.
//! - sRGB and Rec.709 frames are already tone-mapped, so the ACES views treat them as the plain
//!   view does. Rec.709 means a display gamma of 2.4 (BT.1886).
//! - The output of a LUT is taken to be sRGB.
//! - A grade comes first, in the colour space that `Transform::grade_space` names.

#![allow(
    clippy::unreadable_literal,
    clippy::excessive_precision,
    reason = "constants as they are published"
)]

mod aces1;
mod aces2;
mod cache;
mod converter;
pub mod curves;
mod exposure;
pub mod gamut;
mod grade;
mod identify;
mod lut;
mod math;
mod samples;
mod space;
mod srgb;
#[cfg(test)]
mod tests;
pub mod video;

pub use converter::{Converter, Error};
pub use exposure::Exposure;
pub use identify::identify;
pub use samples::Row;
