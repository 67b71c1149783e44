//! Pure: decodes progressive ProRes 422 and 4444 at half the width and height.
//!
//! Only the lowest 4x4 frequencies of each 8x8 block are read and transformed, and even fewer if the
//! chroma is subsampled further. Damage in the other frequencies therefore goes unnoticed.
//!
//! [`Frame::parse`] reads the headers, and [`Frame::bands`] splits the work into parts that the
//! caller can run in parallel. Memory use does not depend on the input.

mod band;
mod detail;
mod entropy;
#[cfg(test)]
mod fuzz;
mod header;
mod inverse;
#[cfg(test)]
mod tests;

pub use band::Band;

use crate::tables::Matrices;

/// Why a frame cannot be decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The frame may be valid, but needs a full decoder.
    #[error("ProRes {0} cannot be decoded at half resolution")]
    Unsupported(&'static str),
    #[error("the ProRes frame is damaged")]
    Damaged,
    #[error("an output plane is too small for the ProRes frame")]
    TargetTooSmall,
}

/// The sample format of the output, which is independent of that of the coded frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Layout {
    pub chroma: Chroma,
    pub depth: Depth,
}

/// Chroma subsampling of the output.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Chroma {
    Yuv420,
    Yuv422,
}

/// Bits per output sample.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Depth {
    Eight,
    /// Stored in little-endian 16-bit words.
    Ten,
}

/// An output plane, whose lines start `stride` bytes apart.
#[derive(Debug)]
pub struct Target<'a> {
    pub bytes: &'a mut [u8],
    pub stride: usize,
}

/// A coded frame with valid headers.
#[derive(Debug)]
pub struct Frame<'a> {
    width: u16,
    height: u16,
    colour: [u8; 3],
    is_444: bool,
    matrices: Matrices,
    /// Macroblocks per slice, except at the right edge.
    widest_slice: usize,
    slices_per_row: usize,
    /// The size of each slice in bytes, big-endian. They add up to the length of `slices`.
    slice_sizes: &'a [[u8; 2]],
    slices: &'a [u8],
}

impl Frame<'_> {
    /// Width and height at full resolution.
    pub fn coded_size(&self) -> (u16, u16) {
        (self.width, self.height)
    }

    /// Colour primaries, transfer characteristics and matrix coefficients (ITU-T H.273).
    pub fn colour(&self) -> [u8; 3] {
        self.colour
    }

    /// Width and height of each output plane in samples. Odd sizes are rounded up.
    pub fn plane_sizes(&self, chroma: Chroma) -> [(usize, usize); 3] {
        let [width, height] = [self.width, self.height].map(|side| usize::from(side).div_ceil(2));
        let chroma = match chroma {
            Chroma::Yuv420 => (width.div_ceil(2), height.div_ceil(2)),
            Chroma::Yuv422 => (width.div_ceil(2), height),
        };
        [(width, height), chroma, chroma]
    }

    /// Splits the frame into at most `count` bands, which together fill the Y, Cb and Cr `targets`.
    /// The output does not depend on `count`.
    pub fn bands<'a>(
        &'a self,
        layout: Layout,
        mut targets: [Target<'a>; 3],
        count: usize,
    ) -> Result<Vec<Band<'a>>, Error> {
        let sample_bytes = match layout.depth {
            Depth::Eight => 1,
            Depth::Ten => 2,
        };
        for (target, (width, height)) in targets.iter_mut().zip(self.plane_sizes(layout.chroma)) {
            let line_bytes = width * sample_bytes;
            let last_line = target.stride.saturating_mul(height - 1);
            let length = last_line.saturating_add(line_bytes);
            if target.stride < line_bytes || target.bytes.len() < length {
                return Err(Error::TargetTooSmall);
            }
            *target = target.split_off(length);
        }
        let lines_per_row = match layout.chroma {
            Chroma::Yuv420 => [8, 4, 4],
            Chroma::Yuv422 => [8; 3],
        };
        let rows = (self.slice_sizes.len() / self.slices_per_row).div_ceil(count.max(1));
        let mut remaining = self.slices;
        let bands = self.slice_sizes.chunks(rows * self.slices_per_row);
        let bands = bands.map(|slice_sizes| {
            let (slices, rest) = remaining.split_at(header::total(slice_sizes));
            remaining = rest;
            Band {
                frame: self,
                layout,
                slice_sizes,
                slices,
                targets: std::array::from_fn(|plane| {
                    let target = &mut targets[plane];
                    target.split_off(rows * lines_per_row[plane] * target.stride)
                }),
            }
        });
        Ok(bands.collect())
    }
}

impl Target<'_> {
    /// Removes and returns the first `length` bytes, or all if there are fewer.
    fn split_off(&mut self, length: usize) -> Self {
        let all = std::mem::take(&mut self.bytes);
        let (bytes, rest) = all.split_at_mut(length.min(all.len()));
        self.bytes = rest;
        Self {
            bytes,
            stride: self.stride,
        }
    }
}
