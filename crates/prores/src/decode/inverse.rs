//! Pure: the reduced inverse DCT, which turns the low frequencies of 8x8 blocks into fewer samples.
//!
//! The weights are not those of a plain 4-point or 2-point inverse DCT. They are a least-squares
//! fit to a full inverse DCT followed by the cubic filter of the `pixels` crate, so that a video is
//! equally sharp on both paths. They are symmetric, so the image does not shift.

use std::array::from_fn;

use crate::tables::PROGRESSIVE_SCAN;
use crate::transform::Lanes;

/// The weight of the DC coefficient in one dimension, 1 / sqrt(8).
const DC_WEIGHT: f32 = 0.353_553_4;
/// The weights of frequencies 1 to 3 for the outer and the inner two of four samples.
const OUTER: [f32; 3] = [0.464, 0.325, 0.110];
const INNER: [f32; 3] = [0.194, -0.350, -0.371];
/// The weight of frequency 1 for two samples.
const PAIR: f32 = 0.330;

/// The index in the scan of each of the lowest 4x4 frequencies, by row and column.
pub(super) const ORDER: [[usize; 4]; 4] = {
    let mut order = [[0; 4]; 4];
    let mut index = 0;
    while index < 16 {
        let position = PROGRESSIVE_SCAN[index] as usize;
        order[position / 8][position % 8] = index;
        index += 1;
    }
    order
};

/// Transforms eight blocks from `W` x `H` coefficients to as many samples. Both are 2 or 4.
#[inline(always)]
pub(super) fn inverse<const W: usize, const H: usize>(blocks: &mut [[Lanes; W]; H]) {
    for x in 0..W {
        let mut column: [Lanes; H] = from_fn(|y| blocks[y][x]);
        one_direction(&mut column);
        for (row, lanes) in blocks.iter_mut().zip(column) {
            row[x] = lanes;
        }
    }
    for row in blocks {
        one_direction(row);
    }
}

#[inline(always)]
fn one_direction(values: &mut [Lanes]) {
    for lane in 0..8 {
        match values {
            [a, b] => {
                let (even, odd) = (a[lane] * DC_WEIGHT, b[lane] * PAIR);
                (a[lane], b[lane]) = (even + odd, even - odd);
            }
            [a, b, c, d] => {
                let (mean, first, second, third) = (a[lane] * DC_WEIGHT, b[lane], c[lane], d[lane]);
                let (even, odd) = (
                    mean + second * OUTER[1],
                    first * OUTER[0] + third * OUTER[2],
                );
                (a[lane], d[lane]) = (even + odd, even - odd);
                let (even, odd) = (
                    mean + second * INNER[1],
                    first * INNER[0] + third * INNER[2],
                );
                (b[lane], c[lane]) = (even + odd, even - odd);
            }
            _ => unreachable!("a block has two or four samples per side"),
        }
    }
}
