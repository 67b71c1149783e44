//! Pure: decodes ProRes 422 and 4444 at full or half size, and verifies coded frames.
//!
//! At half size, only the lowest 4x4 frequencies of each 8x8 block are read and transformed. Damage
//! in the other frequencies therefore goes unnoticed. Alpha is never decoded.
//!
//! [`Frame::parse`] reads the headers, and [`Frame::bands`] splits the work into parts that the
//! caller can run in parallel.

mod band;
mod detail;
mod entropy;
mod header;
mod inverse;
mod verify;

use fearless_simd::Level;

pub use band::Band;

use crate::Scan;
use crate::slice::Position;
use crate::tables::Matrices;

/// Why a frame cannot be decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The frame may be valid, but needs another decoder.
    #[error("ProRes {0} is not supported")]
    Unsupported(&'static str),
    #[error("the ProRes frame is damaged")]
    Damaged,
    #[error("an output plane is too small for the ProRes frame")]
    TargetTooSmall,
}

/// The width and height of the output. Each value is the number of samples per side of a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Size {
    Half = 4,
    Full = 8,
}

/// An output plane with one sample in each little-endian 16-bit word. Lines start `stride` bytes
/// apart.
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
    scan: Scan,
    is_444: bool,
    /// Bits per alpha value; 0 without alpha.
    alpha_bits: u32,
    matrices: Matrices,
    /// The slices of all pictures, sorted by row.
    slices: Vec<Slice<'a>>,
    /// The instruction set, which only tests change.
    pub(crate) simd: Level,
}

/// A coded slice, whose header has not been read.
#[derive(Debug, Clone, Copy)]
struct Slice<'a> {
    bytes: &'a [u8],
    position: Position,
    /// The first line of its picture: 1 in a bottom field, otherwise 0.
    first_line: usize,
}

impl Size {
    /// A width or height at this size, rounded up.
    pub fn of(self, side: u16) -> u16 {
        side.div_ceil(8 / self as u16)
    }
}

impl Frame<'_> {
    /// Width and height at full size.
    pub fn coded_size(&self) -> (u16, u16) {
        (self.width, self.height)
    }

    pub fn scan(&self) -> Scan {
        self.scan
    }

    /// Whether the output is 4:4:4 with 12 bits per sample. Otherwise it is 4:2:2 with 10 bits.
    pub fn is_444(&self) -> bool {
        self.is_444
    }

    /// Width and height of the Y, Cb and Cr planes of the output in samples.
    pub fn plane_sizes(&self, size: Size) -> [(usize, usize); 3] {
        let [width, height] = [self.width, self.height].map(|side| usize::from(size.of(side)));
        let chroma_width = if self.is_444 {
            width
        } else {
            width.div_ceil(2)
        };
        [width, chroma_width, chroma_width].map(|width| (width, height))
    }

    /// Splits the frame into at most `count` bands, which together fill the Y, Cb and Cr `targets`.
    /// The output does not depend on `count`.
    pub fn bands<'a>(
        &'a self,
        size: Size,
        mut targets: [Target<'a>; 3],
        count: usize,
    ) -> Result<Vec<Band<'a>>, Error> {
        if size != Size::Full && self.scan != Scan::Progressive {
            return Err(Error::Unsupported("with fields at half size"));
        }

        for (target, (width, height)) in targets.iter_mut().zip(self.plane_sizes(size)) {
            let last_line = target.stride.saturating_mul(height - 1);
            let length = last_line.saturating_add(width * 2);
            if target.stride < width * 2 || target.bytes.len() < length {
                return Err(Error::TargetTooSmall);
            }
            *target = target.split_off(length);
        }

        let slices_per_row = self.slices.partition_point(|slice| slice.position.row == 0);
        let rows = (self.slices.len() / slices_per_row).div_ceil(count.max(1));
        let lines = rows * 2 * size as usize * self.pictures();
        let bands = self
            .slices
            .chunks(rows * slices_per_row)
            .map(|slices| Band {
                frame: self,
                size,
                slices,
                targets: targets
                    .each_mut()
                    .map(|target| target.split_off(lines * target.stride)),
            });
        Ok(bands.collect())
    }

    fn pictures(&self) -> usize {
        self.scan.first_lines().len()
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
