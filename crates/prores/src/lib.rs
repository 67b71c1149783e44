//! Pure: Apple ProRes (SMPTE RDD 36): an [`Encoder`], and a decoder in [`decode`].
//!
//! A frame has one picture, or one for each field, and a picture is cut into slices of up to eight
//! macroblocks. The inner loops are written once, and compiled for each instruction set. They use no
//! fused or approximate operations, so every processor gives the same bytes.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]
#![allow(
    clippy::inline_always,
    reason = "inlined code is compiled for the target features of its caller"
)]

pub mod decode;
mod encode;
mod slice;
mod tables;
#[cfg(test)]
mod tests;

pub use encode::{Encoder, Format, Profile, Samples};

/// Whether frames are progressive or interlaced, and their field order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scan {
    Progressive = 0,
    TopFieldFirst = 1,
    BottomFieldFirst = 2,
}

impl Scan {
    /// The first line of each picture of a frame, in coded order.
    fn first_lines(self) -> &'static [usize] {
        match self {
            Self::Progressive => &[0],
            Self::TopFieldFirst => &[0, 1],
            Self::BottomFieldFirst => &[1, 0],
        }
    }

    /// The position in a block of each coefficient, in coded order.
    fn order(self) -> &'static [u8; 64] {
        match self {
            Self::Progressive => &tables::PROGRESSIVE_SCAN,
            _ => &tables::INTERLACED_SCAN,
        }
    }
}
