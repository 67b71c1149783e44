//! Pure: the discrete cosine transform (DCT) of one plane of a slice, with a block in each lane.
//!
//! This is the Arai-Agui-Nakajima (AAN) algorithm, which needs five multiplications for eight
//! samples. Its results must still be divided by [`SCALE`], which is part of the weights.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use super::picture::Plane;
use crate::Scan;
use crate::slice::{Arrangement, BLOCKS_MAX, LANES_MAX, MACROBLOCK, Position};

/// The AAN scale factor of each frequency in one dimension. A 2D coefficient is too large by 8
/// times the product of its two factors.
const SCALE: [f32; 8] = [
    1.0,
    1.387_039_8,
    1.306_563,
    1.175_875_6,
    1.0,
    0.785_694_96,
    0.541_196_1,
    0.275_899_38,
];

/// The Y, Cb or Cr plane of a picture, and how it is coded.
#[derive(Debug)]
pub(super) struct Component<'a> {
    plane: Plane<'a>,
    arrangement: Arrangement,
    /// The position in a block and the weight of each coefficient, in coded order.
    weights: [(u8, f32); 64],
}

/// The coefficients of one plane of a slice, divided by the quantisation matrix. They are in coded
/// order: the first of every block, then the second of every block, and so on.
#[derive(Debug, Clone)]
#[repr(C, align(64))]
pub(super) struct Coefficients {
    /// The last coefficient is followed by at least [`LANES_MAX`] zeros.
    pub(super) values: [f32; 64 * BLOCKS_MAX + LANES_MAX],
    pub(super) blocks: usize,
}

/// For each line of a block and each block, its eight samples.
#[repr(align(64))]
struct Lines([[[u8; 16]; BLOCKS_MAX]; 8]);

impl<'a> Component<'a> {
    pub(super) fn new(
        plane: Plane<'a>,
        arrangement: Arrangement,
        matrix: &[u8; 64],
        scan: Scan,
    ) -> Self {
        // Coefficients are on a scale of 12 bits.
        let gain = 16.0 / f32::from(1_u16 << (plane.depth - 8));
        let weights = scan.order().map(|position| {
            let at = usize::from(position);
            let too_large = 8.0 * SCALE[at % 8] * SCALE[at / 8];
            (position, gain / (too_large * f32::from(matrix[at])))
        });

        Self {
            plane,
            arrangement,
            weights,
        }
    }

    /// Copies the samples of the slice at `position` block by block.
    #[inline(always)]
    fn gather(&self, position: Position, lines: &mut Lines) {
        let width = self.arrangement.across() * 8;
        let columns = (position.column * width, position.macroblocks * width);
        let mut spare = [[0; 2]; _];

        for y in 0..MACROBLOCK {
            let line = position.row * MACROBLOCK + y;
            let samples = self.plane.line(line, columns, &mut spare).as_flattened();
            for (x, samples) in samples.as_chunks().0.iter().enumerate() {
                lines.0[y % 8][self.arrangement.block(x, y / 8) % BLOCKS_MAX] = *samples;
            }
        }
    }
}

impl Default for Coefficients {
    fn default() -> Self {
        Self {
            values: [0.0; _],
            blocks: 0,
        }
    }
}

impl Coefficients {
    /// Transforms the samples of the slice at `position`.
    pub(super) fn load(&mut self, level: Level, component: &Component<'_>, position: Position) {
        dispatch!(level, simd => self.load_with(simd, component, position));
    }

    #[inline(always)]
    fn load_with<S: Simd>(&mut self, simd: S, component: &Component<'_>, position: Position) {
        let mut lines = Lines([[[0; _]; _]; _]);
        component.gather(position, &mut lines);
        self.blocks = component.arrangement.blocks(position);
        let middle = 1_u16 << (component.plane.depth - 1);

        for first in (0..self.blocks).step_by(S::f32s::LEN) {
            let mut rows = [[S::f32s::splat(simd, 0.0); 8]; 8];
            for (row, line) in rows.iter_mut().zip(&lines.0) {
                *row = one_direction::<S>(transposed(simd, &line[first..], middle));
            }

            let mut columns = rows;
            for (x, column) in columns.iter_mut().enumerate() {
                *column = one_direction::<S>(std::array::from_fn(|y| rows[y][x]));
            }

            // If there are more lanes than blocks, each store overwrites the excess of the last.
            for (order, (position, weight)) in component.weights.iter().enumerate() {
                let at = usize::from(*position) % 64;
                let values = &mut self.values[order * self.blocks + first..][..S::f32s::LEN];
                (columns[at % 8][at / 8] * *weight).store_slice(values);
            }
        }

        self.values[64 * self.blocks..][..LANES_MAX].fill(0.0);
    }
}

/// Turns one line of each of the first `blocks` into eight vectors, one for each column. The samples
/// are limited to twice `middle`, and centred on it.
#[inline(always)]
fn transposed<S: Simd>(simd: S, blocks: &[[u8; 16]], middle: u16) -> [S::f32s; 8] {
    let bytes = &blocks.as_flattened()[..4 * S::u8s::LEN];
    let mut pairs = [S::u32s::splat(simd, 0); 4];
    for (pair, bytes) in pairs.iter_mut().zip(bytes.chunks_exact(S::u8s::LEN)) {
        let samples: S::u16s = S::u8s::from_slice(simd, bytes).bitcast();
        *pair = samples.min(middle | (middle - 1)).bitcast();
    }

    for _ in 0..2 {
        let [a, b, c, d] = pairs;
        (pairs[0], pairs[2]) = a.deinterleave(b);
        (pairs[1], pairs[3]) = c.deinterleave(d);
    }

    let mut columns = [S::f32s::splat(simd, 0.0); 8];
    for (x, column) in columns.iter_mut().enumerate() {
        let pair = pairs[x / 2];
        let samples = if x % 2 == 0 {
            pair & 0xffff
        } else {
            pair >> 16
        };
        *column = (samples.cast_signed() - i32::from(middle)).to_float();
    }
    columns
}

/// The DCT of eight samples.
#[inline(always)]
fn one_direction<S: Simd>(s: [S::f32s; 8]) -> [S::f32s; 8] {
    const COS_4: f32 = std::f32::consts::FRAC_1_SQRT_2;
    const COS_6: f32 = 0.382_683_43;
    const COS_2_LESS_6: f32 = 0.541_196_1;
    const COS_2_PLUS_6: f32 = 1.306_563;

    let (s07, d07) = (s[0] + s[7], s[0] - s[7]);
    let (s16, d16) = (s[1] + s[6], s[1] - s[6]);
    let (s25, d25) = (s[2] + s[5], s[2] - s[5]);
    let (s34, d34) = (s[3] + s[4], s[3] - s[4]);

    let (outer, outer_difference) = (s07 + s34, s07 - s34);
    let (inner, inner_difference) = (s16 + s25, s16 - s25);
    let turned = (inner_difference + outer_difference) * COS_4;

    let (a, b, c) = (d34 + d25, (d25 + d16) * COS_4, d16 + d07);
    let common = (a - c) * COS_6;
    let (a, c) = (a * COS_2_LESS_6 + common, c * COS_2_PLUS_6 + common);
    let (plus, minus) = (d07 + b, d07 - b);

    [
        outer + inner,
        plus + c,
        outer_difference + turned,
        minus - a,
        outer - inner,
        minus + a,
        outer_difference - turned,
        plus - c,
    ]
}
