//! 3D LUTs, with tetrahedral interpolation. As in the player, grey depends only on grey points.

use std::fmt;
use std::hint::select_unpredictable;
use std::sync::Arc;

use fearless_simd::prelude::*;
use fearless_simd::{f32x8, i16x16, i32x8, u32x8};

use super::math::{CHUNK, Planes, Rgb, clamp, float, max, min, round, split};
use crate::vector;

/// The sum of a pixel's weights. They are stored negated, so that this fits into a signed word.
const WEIGHT_TOTAL: u32 = 1 << 15;
/// The number of edges that start at a point: one along each axis, and the cell's diagonal.
const EDGES: u32 = 4;
const DIAGONAL: u32 = EDGES - 1;

/// A table for values from 0 to 1. Input beyond them is clipped. Clones share the table.
#[derive(Clone, PartialEq, Eq)]
pub struct Lut {
    size: u32,
    /// An edge has the values at both of its ends for each channel, as signed words. A tetrahedron
    /// is the diagonal and one other edge, so a pixel needs only two reads.
    edges: Arc<Vec<[[u8; 4]; 4]>>,
}

impl Lut {
    /// `table` has red, green and blue for each of `size`³ points, and red varies fastest. Returns
    /// `None` if it has another length, or if there is no cell.
    pub fn new(size: u8, table: &[u16]) -> Option<Self> {
        let (side, points) = (usize::from(size), table.as_chunks::<3>().0);
        let strides = [1, side, side * side, 1 + side + side * side];
        let edge = |index: usize, stride: usize| {
            // Edges that leave the table are never read.
            let (start, end) = (
                points[index],
                points[(index + stride).min(points.len() - 1)],
            );
            let ends = |at: usize| pair(start[at].into(), end[at].into()) ^ 0x8000_8000;
            [ends(0), ends(1), ends(2), 0].map(u32::to_le_bytes)
        };
        let edges = (0..points.len()).flat_map(|index| strides.map(|stride| edge(index, stride)));
        (size >= 2 && table.len() == 3 * side.pow(3)).then(|| Self {
            size: size.into(),
            edges: Arc::new(edges.collect()),
        })
    }

    /// Tabulates `function` at 65 points on each axis. With 33, saturated colours are visibly off
    /// after a change of gamut.
    #[expect(clippy::cast_possible_truncation, reason = "the values are clamped")]
    pub fn from_fn(function: &dyn Fn(Rgb) -> Rgb) -> Self {
        const SIZE: u32 = 65;

        let point = |index: u32| {
            let rgb = [1, SIZE, SIZE * SIZE].map(|it| float(index / it % SIZE) / float(SIZE - 1));
            function(rgb).map(|value| round(clamp(value, 0.0, 1.0) * 65535.0) as u16)
        };
        let table: Vec<_> = (0..SIZE.pow(3)).flat_map(point).collect();
        Self::new(SIZE as u8, &table).expect("the table has every point")
    }

    #[inline(always)]
    pub(super) fn apply<S: Simd>(&self, simd: S, planes: &mut Planes) {
        let (mut indices, mut weights) = ([[0; CHUNK]; 2], [[0; CHUNK]; 2]);
        for at in 0..CHUNK {
            let found = self.locate([planes[0][at], planes[1][at], planes[2][at]]);
            [indices[0][at], indices[1][at]] = found.0;
            [weights[0][at], weights[1][at]] = found.1;
        }

        let edges = self.edges.as_slice();
        for start in (0..CHUNK).step_by(8) {
            // This value removes the bias of the signed values.
            let mut sums = [i32x8::splat(simd, 1 << 30); 3];
            for (indices, weights) in indices.iter().zip(&weights) {
                let weights: i16x16<S> = u32x8::from_slice(simd, &weights[start..][..8]).bitcast();
                let channels = gather(simd, edges, &indices[start..][..8]);
                for (sum, ends) in sums.iter_mut().zip(channels) {
                    *sum -= weights.pairwise_dot_product(ends.bitcast::<i16x16<S>>());
                }
            }

            for (plane, sum) in planes.iter_mut().zip(sums) {
                let values = sum.to_float::<f32x8<S>>() * (65535.0 * float(WEIGHT_TOTAL)).recip();
                values.store_slice(&mut plane[start..][..8]);
            }
        }
    }

    /// The two edges of a pixel's tetrahedron: the index of each, and the weights of its ends.
    /// Wrapping arithmetic vectorises in builds with overflow checks too.
    #[inline(always)]
    fn locate(&self, mut pixel: Rgb) -> ([u32; 2], [u32; 2]) {
        let strides = [EDGES, EDGES * self.size, EDGES * self.size * self.size];
        let cells = float(self.size - 1);
        let mut origin = 0;
        for (value, stride) in pixel.iter_mut().zip(strides) {
            let (cell, fraction) = split(clamp(*value, 0.0, 1.0) * cells, cells);
            (origin, *value) = (cell.wrapping_mul(stride).wrapping_add(origin), fraction);
        }

        // The low bits of each stride name its axis.
        let found = Tetrahedron::new(pixel, [strides[0], strides[1] + 1, strides[2] + 2]);
        let [first, second] = found.offsets;
        let edge = (first / EDGES * EDGES) | (second.wrapping_sub(first) % EDGES);

        let [high, middle, low] = found.fractions.map(|it| round(it * float(WEIGHT_TOTAL)));
        let outer = pair(high.wrapping_sub(WEIGHT_TOTAL), low.wrapping_neg());
        let inner = pair(middle.wrapping_sub(high), low.wrapping_sub(middle));
        (
            [origin | DIAGONAL, origin.wrapping_add(edge)],
            [outer, inner],
        )
    }
}

impl fmt::Debug for Lut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Lut({})", self.size)
    }
}

#[inline(always)]
const fn pair(start: u32, end: u32) -> u32 {
    start & 0xffff | end << 16
}

/// Reads the edges at eight `indices`, and transposes them to one vector for each channel.
#[inline(always)]
fn gather<S: Simd>(simd: S, edges: &[[[u8; 4]; 4]], indices: &[u32]) -> [u32x8<S>; 4] {
    let mut rows = [u32x8::splat(simd, 0); 4];
    for (at, row) in rows.iter_mut().enumerate() {
        let (low, high) = (
            &edges[indices[at] as usize],
            &edges[indices[at + 4] as usize],
        );
        *row = vector::halves(simd, low.as_flattened(), high.as_flattened()).bitcast();
    }

    for _ in 0..2 {
        let input = rows;
        for (at, row) in rows.iter_mut().enumerate() {
            *row = vector::zip(input[at / 2], input[at / 2 + 2], at % 2);
        }
    }
    rows
}

/// For each pixel of a chunk, the tetrahedron that contains it in a cell of a 3D table.
#[derive(Debug)]
pub struct Tetrahedra {
    offsets: [[u32; CHUNK]; 2],
    fractions: Planes,
}

impl Tetrahedra {
    /// Takes the arguments of [`Tetrahedron::new`] for a whole chunk.
    #[inline(always)]
    pub fn new(points: &Planes, strides: [u32; 3]) -> Self {
        let (mut offsets, mut fractions) = ([[0; CHUNK]; 2], [[0.0; CHUNK]; 3]);
        for at in 0..CHUNK {
            let found = Tetrahedron::new([points[0][at], points[1][at], points[2][at]], strides);
            [offsets[0][at], offsets[1][at]] = found.offsets;
            [fractions[0][at], fractions[1][at], fractions[2][at]] = found.fractions;
        }
        Self { offsets, fractions }
    }

    #[inline(always)]
    pub fn get(&self, at: usize) -> Tetrahedron {
        let Self { offsets, fractions } = self;
        Tetrahedron {
            offsets: [offsets[0][at], offsets[1][at]],
            fractions: [fractions[0][at], fractions[1][at], fractions[2][at]],
        }
    }
}

/// The tetrahedron that contains a point in a cell of a 3D table.
#[derive(Debug, Clone, Copy)]
pub struct Tetrahedron {
    /// The offsets of the two corners that are not on the cell's diagonal.
    offsets: [u32; 2],
    /// The point's fractions in descending order.
    fractions: [f32; 3],
}

impl Tetrahedron {
    /// `strides` are the distances between neighbouring table entries along each axis.
    #[inline(always)]
    pub fn new([red, green, blue]: Rgb, strides: [u32; 3]) -> Self {
        let (low, high) = (min(red, green), max(red, green));
        // Noise makes these comparisons unpredictable, so they must not become branches.
        let first = select_unpredictable(red > green, strides[0], strides[1]);
        let last = select_unpredictable(red > green, strides[1], strides[0]);
        let first = select_unpredictable(blue > high, strides[2], first);
        let last = select_unpredictable(blue < low, strides[2], last);
        Self {
            offsets: [
                first,
                (strides[0] + strides[1] + strides[2]).wrapping_sub(last),
            ],
            fractions: [max(high, blue), clamp(blue, low, high), min(low, blue)],
        }
    }

    /// Interpolates between the corners. Entries have four lanes to fill a vector register.
    #[inline(always)]
    pub fn interpolate(self, diagonal: u32, entry: impl Fn(u32) -> [f32; 4]) -> [f32; 4] {
        let (origin, end) = (entry(0), entry(diagonal));
        let (first, second) = (entry(self.offsets[0]), entry(self.offsets[1]));
        let [high, middle, low] = self.fractions;
        std::array::from_fn(|at| {
            let [origin, first, second, end] = [origin[at], first[at], second[at], end[at]];
            origin + high * (first - origin) + middle * (second - first) + low * (end - second)
        })
    }
}
