//! Pure: the blocks of a slice, which is up to eight macroblocks side by side.

use std::ops::Range;

use crate::picture::Plane;
use crate::transform::{Blocks, transform};

/// Macroblocks per slice. Slices at the right edge can be narrower.
pub(crate) const MACROBLOCKS_MAX: usize = 8;
/// Width and height of a macroblock in luma samples. Chroma is half as wide.
pub(crate) const MACROBLOCK: usize = 16;

/// Position of a slice in macroblocks, and how many it has: 1, 2, 4 or 8.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SlicePosition {
    pub(crate) column: usize,
    pub(crate) row: usize,
    pub(crate) macroblocks: usize,
}

/// Coefficients of a slice: the blocks of luma, then those of both chroma planes.
///
/// A macroblock has four blocks of luma and two of each chroma plane, so there are as many groups of
/// eight blocks as macroblocks.
#[derive(Debug, Clone)]
pub(crate) struct Slice {
    macroblocks: usize,
    groups: [Blocks; MACROBLOCKS_MAX],
}

impl Default for Slice {
    fn default() -> Self {
        Self {
            macroblocks: 0,
            groups: [[[0.0; 8]; 64]; MACROBLOCKS_MAX],
        }
    }
}

impl Slice {
    /// Loads the samples at `position` and applies the DCT.
    #[inline(always)]
    pub(crate) fn load(&mut self, planes: &[Plane<'_>; 3], position: SlicePosition) {
        self.macroblocks = position.macroblocks;
        let mut block = 0;
        for (plane, blocks_across) in planes.iter().zip([2, 1, 1]) {
            let mut lines = [[0.0; MACROBLOCKS_MAX * MACROBLOCK]; MACROBLOCK];
            for (line, samples) in lines.iter_mut().enumerate() {
                let samples = &mut samples[..position.macroblocks * blocks_across * 8];
                let left = position.column * blocks_across * 8;
                plane.line(position.row * MACROBLOCK + line, left, samples);
            }
            for macroblock in 0..position.macroblocks {
                for (down, across) in (0..2).flat_map(|y| (0..blocks_across).map(move |x| (y, x))) {
                    let left = (macroblock * blocks_across + across) * 8;
                    let (group, lane) = (&mut self.groups[block / 8], block % 8);
                    for y in 0..8 {
                        let samples = &lines[down * 8 + y][left..left + 8];
                        for (x, sample) in samples.iter().enumerate() {
                            group[y * 8 + x][lane] = *sample;
                        }
                    }
                    block += 1;
                }
            }
        }
        for group in &mut self.groups[..position.macroblocks] {
            transform(group);
        }
    }

    pub(crate) fn groups(&self) -> &[Blocks] {
        &self.groups[..self.macroblocks]
    }

    pub(crate) fn macroblocks(&self) -> usize {
        self.macroblocks
    }

    /// The blocks of each plane.
    pub(crate) fn planes(&self) -> [Range<usize>; 3] {
        [0..4, 4..6, 6..8].map(|of| of.start * self.macroblocks..of.end * self.macroblocks)
    }
}
