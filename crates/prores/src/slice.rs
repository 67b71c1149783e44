//! Pure: how a picture is cut into slices, and a slice into blocks.

use crate::Scan;

/// Macroblocks per slice. Slices at the right edge can be narrower.
pub(crate) const MACROBLOCKS_MAX: usize = 8;
/// Width and height of a macroblock in luma samples.
pub(crate) const MACROBLOCK: usize = 16;
/// Maximum number of blocks in one plane of a slice.
pub(crate) const BLOCKS_MAX: usize = MACROBLOCKS_MAX * 4;
/// Number of 32-bit lanes in the widest vector. Buffers have this much room after their values.
pub(crate) const LANES_MAX: usize = 16;
/// The coarsest quantiser that a slice header can name.
pub(crate) const QUANTISER_MAX: u8 = 224;

/// Position of a slice in macroblocks, and how many it has: 1, 2, 4 or 8.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Position {
    pub(crate) column: usize,
    pub(crate) row: usize,
    pub(crate) macroblocks: usize,
}

/// How the blocks of a macroblock are arranged, in coded order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arrangement {
    /// Luma: two rows of two.
    Rows,
    /// 4:4:4 chroma: two columns of two.
    Columns,
    /// 4:2:2 chroma: one column of two.
    Column,
}

impl Arrangement {
    /// The arrangements of the Y, Cb and Cr planes.
    pub(crate) fn of_planes(is_444: bool) -> [Self; 3] {
        let chroma = if is_444 { Self::Columns } else { Self::Column };
        [Self::Rows, chroma, chroma]
    }

    /// Width of a macroblock in blocks.
    #[inline(always)]
    pub(crate) fn across(self) -> usize {
        if self == Self::Column { 1 } else { 2 }
    }

    /// The number of blocks of the slice at `position`.
    #[inline(always)]
    pub(crate) fn blocks(self, position: Position) -> usize {
        position.macroblocks * self.across() * 2
    }

    /// The number of the block in column `x` and row `y` of a slice.
    #[inline(always)]
    pub(crate) fn block(self, x: usize, y: usize) -> usize {
        match self {
            Self::Rows => x / 2 * 4 + y * 2 + x % 2,
            Self::Columns | Self::Column => x * 2 + y,
        }
    }
}

/// The slices of each picture of a frame, row by row. Each has `widest` macroblocks, or the largest
/// power of two that still fits.
///
/// Both fields have the same number of rows even if one has a line less, as libavcodec expects.
pub(crate) fn positions(
    (width, height): (u16, u16),
    scan: Scan,
    widest: usize,
) -> impl Iterator<Item = Position> {
    let columns = usize::from(width).div_ceil(MACROBLOCK);
    let rows = usize::from(height).div_ceil(MACROBLOCK * scan.first_lines().len());

    (0..rows).flat_map(move |row| {
        let mut column = 0;
        std::iter::from_fn(move || {
            let macroblocks = widest.min(1 << (columns - column).checked_ilog2()?);
            column += macroblocks;
            Some(Position {
                column: column - macroblocks,
                row,
                macroblocks,
            })
        })
    })
}

/// The factor of the quantisation matrices that the `quantiser` of a slice header stands for.
pub(crate) fn scale_of(quantiser: u8) -> f32 {
    match quantiser {
        0..=128 => f32::from(quantiser),
        _ => f32::from(quantiser - 96) * 4.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_slices_of_a_row_become_narrower() {
        let widths = |size, scan| -> Vec<usize> {
            let positions = positions(size, scan, 8);
            positions.map(|position| position.macroblocks).collect()
        };

        assert_eq!(widths((720, 16), Scan::Progressive), [8, 8, 8, 8, 8, 4, 1]);
        assert_eq!(widths((33, 17), Scan::Progressive), [2, 1, 2, 1]);
        assert_eq!(widths((33, 32), Scan::TopFieldFirst), [2, 1]);
    }
}
