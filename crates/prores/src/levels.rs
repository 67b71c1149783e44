//! Pure: quantises DCT coefficients and entropy-codes them.

use std::ops::Range;

use crate::bits::Bits;
use crate::quantiser::Quantiser;
use crate::slice::{MACROBLOCKS_MAX, Slice};
use crate::tables::{DC, FIRST_DC, LEVEL, RUN};
use crate::transform::Lanes;

/// Rounding offset of the dead-zone quantiser: fractions of at least `1 - ROUNDING` round up. For
/// the same frame size in bytes, this gives a better SSIM than rounding to nearest.
const ROUNDING: f32 = 0.36;

/// The quantised coefficients of a slice, in scan order.
#[derive(Debug)]
pub(crate) struct Levels {
    /// One row per frequency, with one coefficient per block.
    rows: [[i16; MACROBLOCKS_MAX * 8]; 64],
    /// For each row, a bitmask of its non-zero coefficients; bit 0 is the first block.
    present: [u64; 64],
}

impl Default for Levels {
    fn default() -> Self {
        Self {
            rows: [[0; MACROBLOCKS_MAX * 8]; 64],
            present: [0; 64],
        }
    }
}

impl Levels {
    /// Quantises the coefficients of `slice`.
    #[inline(always)]
    pub(crate) fn quantise(&mut self, slice: &Slice, quantiser: &Quantiser) {
        let luma_blocks = slice.macroblocks() * 4;
        for (order, position) in quantiser.scan.iter().enumerate() {
            let rounding = if order == 0 { 0.5 } else { ROUNDING };
            let (luma, chroma) = (quantiser.luma[order], quantiser.chroma[order]);
            let mut present = 0;
            for (number, group) in slice.groups().iter().enumerate() {
                let first = number * 8;
                let factors = if first + 8 <= luma_blocks {
                    [luma; 8]
                } else if first >= luma_blocks {
                    [chroma; 8]
                } else {
                    // Only a slice of one macroblock has luma and chroma in the same group.
                    [luma, luma, luma, luma, chroma, chroma, chroma, chroma]
                };
                let levels = quantised(group[usize::from(*position)], factors, rounding);
                self.rows[order][first..first + 8].copy_from_slice(&levels);
                present |= not_zero(levels) << first;
            }
            self.present[order] = present;
        }
    }

    /// Codes the plane that consists of `blocks`.
    #[inline(always)]
    pub(crate) fn code(&self, blocks: Range<usize>, bits: &mut impl Bits) {
        self.code_dc(&blocks, bits);
        let all = u64::MAX >> (64 - blocks.len());
        let (mut run, mut level) = (4, 2);
        // Coefficient positions, used to compute run lengths. They count through all blocks of a
        // row, then continue in the next row.
        let (mut row_start, mut next) = (0, 0);
        for (row, present) in self.rows.iter().zip(self.present).skip(1) {
            let row = &row[blocks.clone()];
            let mut present = (present >> blocks.start) & all;
            while present != 0 {
                let block = present.trailing_zeros() as usize;
                present &= present - 1;
                let (runs, levels) = (RUN[run], LEVEL[level]);
                run = row_start + block - next;
                next = row_start + block + 1;
                let value = row[block];
                level = usize::from(value.unsigned_abs());
                bits.code(runs, run);
                bits.code(levels, level - 1);
                bits.put(u32::from(value < 0), 1);
                run = run.min(RUN.len() - 1);
                level = level.min(LEVEL.len() - 1);
            }
            row_start += row.len();
        }
        bits.align();
    }

    /// Codes the DC coefficient of each block as its difference from that of the previous block.
    #[inline(always)]
    fn code_dc(&self, blocks: &Range<usize>, bits: &mut impl Bits) {
        let (mut codebook, mut before, mut falls) = (FIRST_DC, 0, false);
        for (number, dc) in self.rows[0][blocks.clone()].iter().enumerate() {
            let dc = isize::from(*dc);
            let difference = dc - before;
            // The sign is relative: a positive value continues in the direction of the previous
            // difference.
            let onwards = if falls { -difference } else { difference };
            let code = onwards.unsigned_abs() * 2 - usize::from(onwards < 0);
            bits.code(codebook, code);
            codebook = DC[if number == 0 {
                5
            } else {
                code.min(DC.len() - 1)
            }];
            falls = number > 0 && difference < 0;
            before = dc;
        }
    }
}

/// Multiplies `values` by `factors`, and rounds up fractions of at least `1 - rounding`.
#[inline(always)]
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    reason = "coefficients have 13 bits at most"
)]
fn quantised(values: Lanes, factors: Lanes, rounding: f32) -> [i16; 8] {
    // A float of 2^23 has no fractional bits, so adding it rounds and leaves the integer in the
    // lowest bits. A cast would not be vectorised, because it checks the range.
    const WHOLE: f32 = 8_388_608.0;
    std::array::from_fn(|lane| {
        let size = values[lane].abs() * factors[lane] + (rounding - 0.5) + WHOLE;
        let sign = (values[lane].to_bits() as i32) >> 31;
        (((size.to_bits() & 0xffff) as i32 ^ sign) - sign) as i16
    })
}

/// A bitmask of the non-zero levels; bit 0 is the first.
#[inline(always)]
fn not_zero(levels: [i16; 8]) -> u64 {
    let flags = u64::from_le_bytes(levels.map(|level| u8::from(level != 0)));
    // Moves the lowest bit of each byte into the highest byte.
    flags.wrapping_mul(0x0102_0408_1020_4080) >> 56
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_remainders_are_dropped() {
        let values = [0.0, 0.6, 0.7, -0.6, -0.7, 1.6, -1.7, 4000.0];
        let levels = quantised(values, [1.0; 8], 0.36);
        assert_eq!(levels, [0, 0, 1, 0, -1, 1, -2, 4000]);
        assert_eq!(not_zero(levels), 0b1111_0100);
        assert_eq!(quantised(values, [2.0; 8], 0.5)[..3], [0, 1, 1]);
    }
}
