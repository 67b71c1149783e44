//! Pure: decodes the slices of consecutive macroblock rows into the output planes.

use fearless_simd::dispatch;
use fearless_simd::prelude::*;

use super::entropy::{Batch, Levels, PLANES};
use super::inverse::inverse;
use super::{Error, Frame, Size, Slice, Target};
use crate::slice::{Arrangement, BLOCKS_MAX};

/// A horizontal part of a frame that can be decoded independently of the others.
#[derive(Debug)]
pub struct Band<'a> {
    pub(super) frame: &'a Frame<'a>,
    pub(super) size: Size,
    pub(super) slices: &'a [Slice<'a>],
    /// The band's own lines of each plane.
    pub(super) targets: [Target<'a>; 3],
}

/// For each line of a block and each block of one plane of a slice, its `N` samples.
#[repr(align(64))]
struct Lines<const N: usize>([[[[u8; 2]; N]; BLOCKS_MAX]; N]);

impl Band<'_> {
    /// Decodes the band. If a slice is damaged, the result is an error, but every line is written.
    pub fn decode(mut self) -> Result<(), Error> {
        let mut batch = Batch::new(self.frame.simd);
        let mut result = Ok(());

        for slices in self.slices.chunks(PLANES) {
            for plane in 0..3 {
                let decoded = batch.decode(self.frame, slices, plane, self.size);
                result = result.and(decoded);
                dispatch!(self.frame.simd, simd => match self.size {
                    Size::Half => self.write::<_, 4>(simd, &batch, slices, plane),
                    Size::Full => self.write::<_, 8>(simd, &batch, slices, plane),
                });
            }
        }
        result
    }

    /// Turns the levels in `batch` into `N` x `N` samples per block of `plane`.
    #[inline(always)]
    fn write<S: Simd, const N: usize>(
        &mut self,
        simd: S,
        batch: &Batch,
        slices: &[Slice<'_>],
        plane: usize,
    ) {
        let mut lines = Lines([[[[0; 2]; N]; _]; N]);
        for (slice, levels) in slices.iter().zip(batch.planes()) {
            lines.transform(simd, self.frame, plane, levels);
            self.store(&lines, slice, plane);
        }
    }

    /// Copies the visible samples of `slice` into `plane`.
    #[inline(always)]
    fn store<const N: usize>(&mut self, lines: &Lines<N>, slice: &Slice<'_>, plane: usize) {
        let arrangement = Arrangement::of_planes(self.frame.is_444)[plane];
        let Target { bytes, stride } = &mut self.targets[plane];
        let (width, _) = self.frame.plane_sizes(self.size)[plane];
        let left = slice.position.column * arrangement.across() * N;
        let visible = (slice.position.macroblocks * arrangement.across() * N).min(width - left);
        let top = (slice.position.row - self.slices[0].position.row) * 2 * N;

        for y in 0..2 * N {
            let line = (top + y) * self.frame.pictures() + slice.first_line;
            let start = line * *stride + left * 2;
            // The target ends with the last visible line.
            let Some(line) = bytes.get_mut(start..start + visible * 2) else {
                break;
            };

            let samples = |x| &lines.0[y % N][arrangement.block(x, y / N) % BLOCKS_MAX];
            let (whole, rest) = line.as_chunks_mut::<2>().0.as_chunks_mut::<N>();
            for (x, block) in whole.iter_mut().enumerate() {
                *block = *samples(x);
            }
            if !rest.is_empty() {
                rest.copy_from_slice(&samples(whole.len())[..rest.len()]);
            }
        }
    }
}

impl<const N: usize> Lines<N> {
    /// Dequantises and transforms `levels`, with a block in each lane.
    /// If there are fewer blocks, the other lanes are computed too, but never used.
    #[inline(always)]
    fn transform<S: Simd>(&mut self, simd: S, frame: &Frame<'_>, plane: usize, levels: &Levels) {
        let Levels {
            values,
            blocks,
            scale,
        } = levels;
        let matrix = &frame.matrices[plane.min(1)];

        // Dequantised coefficients are on a scale of 12 bits. The extreme values are reserved for
        // synchronisation in SDI.
        let (gain, middle, low, high) = if frame.is_444 {
            (1.0, 2048.5, 4.0, 4091.0)
        } else {
            (0.25, 512.5, 4.0, 1019.0)
        };

        for first in (0..*blocks).step_by(S::f32s::LEN) {
            let mut columns = [[S::f32s::splat(simd, 0.0); N]; N];
            // The progressive scan starts with the lowest 4x4 frequencies.
            for (order, position) in frame.scan.order()[..N * N].iter().enumerate() {
                let at = usize::from(*position) % 64;
                let levels = &values[order * blocks + first..][..S::i32s::LEN];
                let levels: S::f32s = S::i32s::from_slice(simd, levels).to_float();
                columns[at % 8 % N][at / 8 % N] = levels * (f32::from(matrix[at]) * scale * gain);
            }
            for column in &mut columns {
                *column = inverse::<S, N>(*column);
            }

            for (y, line) in self.0.iter_mut().enumerate() {
                let row = inverse::<S, N>(std::array::from_fn(|x| columns[x][y]));
                let mut samples = [S::i32s::splat(simd, 0); N];
                for (sample, value) in samples.iter_mut().zip(row) {
                    *sample = (value + middle).max(low).min(high).to_int();
                }
                transpose::<S, N>(samples, line[first..].as_flattened_mut().as_flattened_mut());
            }
        }
    }
}

/// Turns a vector for each column into the `N` samples of one block after the other.
#[inline(always)]
fn transpose<S: Simd, const N: usize>(columns: [S::i32s; N], bytes: &mut [u8]) {
    let mut pairs = columns;
    for pair in 0..N / 2 {
        pairs[pair] = columns[2 * pair] | columns[2 * pair + 1] << 16;
    }

    for _ in 0..(N / 2).ilog2() {
        let before = pairs;
        for pair in 0..N / 4 {
            (pairs[2 * pair], pairs[2 * pair + 1]) = before[pair].interleave(before[pair + N / 4]);
        }
    }

    for (pair, bytes) in pairs[..N / 2]
        .iter()
        .zip(bytes.chunks_exact_mut(S::u8s::LEN))
    {
        pair.to_bytes().store_slice(bytes);
    }
}
