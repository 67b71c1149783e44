//! Pure: entropy-decodes the same plane of many slices at once (SMPTE RDD 36, 7.1.1).
//!
//! Each codeword depends on the one before it, so each plane gets one lane of the vectors. The loops
//! over the lanes have no branches, so that the compiler vectorises them.
//!
//! A plane has the DC coefficients of all its blocks, then the first AC coefficient of all blocks,
//! and so on. The higher frequencies come last, so half size doesn't read them.

#![expect(clippy::needless_bitwise_bool, reason = "`&&` would be a branch")]

use std::hint::select_unpredictable as select;

use fearless_simd::{Level, dispatch};

use super::{Error, Frame, Size, Slice};
use crate::slice::{Arrangement, BLOCKS_MAX, LANES_MAX};
use crate::tables::{Codebook, DC, FIRST_DC, LEVEL, RUN, pick};

/// Number of planes in a batch. Two of the widest vectors hide each other's latency.
pub(super) const PLANES: usize = 2 * LANES_MAX;

/// The room for each coded plane. 2,048 valid levels need less.
const PLANE_BYTES: usize = 16_384;
/// Zeros after each plane, which stop a lane that runs past its end.
const PADDING: usize = 16;
const BYTES: usize = PLANES * PLANE_BYTES;
/// The index of a lane that has met an invalid codeword.
const INVALID: u32 = 1 << 30;
/// The index in [`Levels::values`] to which lanes write after they have stopped.
const UNUSED: usize = 64 * BLOCKS_MAX;

type Lanes = [u32; PLANES];

/// Memory that is reused for every batch.
#[derive(Debug)]
pub(super) struct Batch {
    simd: Level,
    /// The coded planes, each followed by [`PADDING`].
    bytes: Box<[u8; BYTES + 8]>,
    planes: Box<[Levels; PLANES]>,
}

/// One plane of a slice.
#[derive(Debug, Clone)]
#[repr(C, align(64))]
pub(super) struct Levels {
    /// The quantised coefficients in coded order.
    pub(super) values: [i32; 64 * BLOCKS_MAX + LANES_MAX],
    pub(super) blocks: usize,
    /// The factor of the quantisation matrix.
    pub(super) scale: f32,
}

/// How far each lane has got.
#[derive(Debug, Default)]
struct Progress {
    /// The next bit in [`Batch::bytes`].
    position: Lanes,
    /// The index of the last level that was read.
    index: Lanes,
    /// Number of blocks; 0 in a lane without data.
    blocks: Lanes,
}

impl Batch {
    pub(super) fn new(simd: Level) -> Self {
        let empty = Levels {
            values: [0; _],
            blocks: 0,
            scale: 0.0,
        };
        Self {
            simd,
            bytes: boxed(0),
            planes: boxed(empty),
        }
    }

    /// The result of [`Self::decode`] for each slice.
    pub(super) fn planes(&self) -> &[Levels; PLANES] {
        &self.planes
    }

    /// Decodes the frequencies for `size` in `plane` of at most [`PLANES`] slices. A damaged plane
    /// keeps the levels before the damage, and doesn't affect the others.
    #[expect(clippy::cast_possible_truncation, reason = "positions in the batch")]
    pub(super) fn decode(
        &mut self,
        frame: &Frame<'_>,
        slices: &[Slice<'_>],
        plane: usize,
        size: Size,
    ) -> Result<(), Error> {
        let frequencies = (size as u32).pow(2);
        let mut progress = Progress::default();
        let mut ends = Lanes::default();
        let mut start = 0;

        for (lane, (slice, levels)) in slices.iter().zip(self.planes.iter_mut()).enumerate() {
            // A damaged header gives empty planes, which is an error for luma.
            let (scale, planes) = slice.parse().unwrap_or_default();
            let data = &planes[plane][..planes[plane].len().min(PLANE_BYTES - PADDING)];
            levels.scale = scale;
            levels.blocks = Arrangement::of_planes(frame.is_444)[plane].blocks(slice.position);
            levels.values[..frequencies as usize * levels.blocks].fill(0);

            // Monochrome frames can omit their chroma.
            if plane == 0 || !data.is_empty() {
                let end = start + data.len();
                self.bytes[start..end].copy_from_slice(data);
                self.bytes[end..end + PADDING].fill(0);
                progress.position[lane] = start as u32 * 8;
                progress.blocks[lane] = levels.blocks as u32;
                ends[lane] = end as u32 * 8;
                start = end + PADDING;
            }
        }

        dispatch!(self.simd, _ => {
            self.decode_dc(&mut progress);
            self.decode_ac(&mut progress, frequencies);
        });

        let is_intact = |lane: usize| {
            let (index, blocks) = (progress.index[lane], progress.blocks[lane]);
            // A plane ends with fewer than 32 bits of padding.
            let is_complete = |unread| unread < 32 || index >= frequencies * blocks;
            let unread = ends[lane].checked_sub(progress.position[lane]);
            blocks == 0 || index < 64 * blocks && unread.is_some_and(is_complete)
        };
        (0..PLANES)
            .all(is_intact)
            .then_some(())
            .ok_or(Error::Damaged)
    }

    /// Decodes one DC coefficient per block.
    #[inline(always)]
    fn decode_dc(&mut self, progress: &mut Progress) {
        let Progress {
            position,
            index,
            blocks,
        } = progress;
        let (mut levels, mut contexts, mut falls) = ([0; PLANES], [5; PLANES], [0; PLANES]);

        for block in 0..blocks.iter().copied().max().unwrap_or(0) {
            let (windows, _) = self.peek(position);
            let mut targets = Lanes::default();

            for lane in 0..PLANES {
                let codebook = if block == 0 {
                    FIRST_DC
                } else {
                    pick(&DC, contexts[lane])
                };
                let (code, bits) = codeword(windows[lane], codebook);
                let is_active = (block < blocks[lane]) & (index[lane] != INVALID);
                let is_read = is_active & (bits < 32);
                position[lane] += select(is_read, bits, 0);
                index[lane] = select(is_active, select(is_read, block, INVALID), index[lane]);
                targets[lane] = select(is_read, block, INVALID);

                // An odd code reverses the direction of the previous difference.
                let sign = select(code == 0, 0, falls[lane] ^ code & 1);
                levels[lane] += signed(select(is_read, code, 0).div_ceil(2), sign);
                if block > 0 {
                    (contexts[lane], falls[lane]) = (code, sign);
                }
            }
            self.store(&targets, &levels);
        }
    }

    /// Decodes runs and levels, until each lane has passed the `frequencies` or reached zeros.
    #[inline(always)]
    fn decode_ac(&mut self, progress: &mut Progress, frequencies: u32) {
        let Progress {
            position,
            index,
            blocks,
        } = progress;
        let limits = blocks.map(|blocks| blocks * frequencies);
        let (mut runs, mut magnitudes) = ([4; PLANES], [2; PLANES]);

        loop {
            let (high, low) = self.peek(position);
            let (mut targets, mut levels) = (Lanes::default(), [0; PLANES]);
            let mut steps = 0;

            for lane in 0..PLANES {
                let (run, run_bits) = codeword(high[lane], pick(&RUN, runs[lane]));
                let window = high[lane].wrapping_shl(run_bits)
                    | low[lane].wrapping_shr(run_bits.wrapping_neg());
                let (code, bits) = codeword(window, pick(&LEVEL, magnitudes[lane]));
                let magnitude = code.wrapping_add(1);
                (runs[lane], magnitudes[lane]) = (run, magnitude);
                levels[lane] = signed(magnitude, window.wrapping_shl(bits) >> 31);

                let is_active = (high[lane] != 0) & (index[lane] < limits[lane]);
                let is_valid = (run_bits | bits) < 32;
                let next = select(
                    is_valid,
                    index[lane].wrapping_add(run).wrapping_add(1),
                    INVALID,
                );
                let step = select(
                    is_active & is_valid,
                    run_bits.wrapping_add(bits).wrapping_add(1),
                    0,
                );
                position[lane] = position[lane].wrapping_add(step);
                index[lane] = select(is_active, next, index[lane]);
                targets[lane] = select(is_active, next, INVALID);
                steps |= step;
            }

            if steps == 0 {
                return;
            }
            self.store(&targets, &levels);
        }
    }

    /// The 32 bits from each of the `positions` on, and at least 25 that follow them.
    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "the lower half")]
    fn peek(&self, positions: &Lanes) -> (Lanes, Lanes) {
        let mut words = [[0; 8]; PLANES];
        for (word, position) in words.iter_mut().zip(positions) {
            word.copy_from_slice(&self.bytes[*position as usize / 8 % BYTES..][..8]);
        }

        let (mut high, mut low) = (Lanes::default(), Lanes::default());
        for lane in 0..PLANES {
            let word = u64::from_be_bytes(words[lane]) << (positions[lane] % 8);
            (high[lane], low[lane]) = ((word >> 32) as u32, word as u32);
        }
        (high, low)
    }

    #[inline(always)]
    fn store(&mut self, indices: &Lanes, levels: &[i32; PLANES]) {
        for lane in 0..PLANES {
            self.planes[lane].values[UNUSED.min(indices[lane] as usize)] = levels[lane];
        }
    }
}

/// An array on the heap, which is never on the stack.
fn boxed<T: Clone, const N: usize>(value: T) -> Box<[T; N]> {
    let array = vec![value; N].try_into().ok();
    array.expect("the length is that of the array")
}

/// `magnitude`, negated if `sign` is 1.
#[inline(always)]
fn signed(magnitude: u32, sign: u32) -> i32 {
    select(sign == 0, magnitude, magnitude.wrapping_neg()).cast_signed()
}

/// The value and length of the codeword at the start of `window`. A length of 32 or more is invalid.
#[inline(always)]
#[expect(clippy::cast_precision_loss, reason = "the value has 24 bits")]
fn codeword(window: u32, codebook: Codebook) -> (u32, u32) {
    let Codebook {
        rice_order,
        golomb_order,
        prefix_max,
    } = codebook;

    // A float's exponent counts the leading zeros, also in the lanes of AVX2.
    let prefix = 150_u32.wrapping_sub(((window >> 8).cast_signed() as f32).to_bits() >> 23);
    let is_rice = prefix <= prefix_max;
    let golomb_bits = prefix
        .wrapping_mul(2)
        .wrapping_add(golomb_order)
        .wrapping_sub(prefix_max);
    let bits = select(is_rice, prefix.wrapping_add(1 + rice_order), golomb_bits);

    // The offset also removes the one bit that ends the prefix.
    let offset = select(
        is_rice,
        prefix.wrapping_sub(1) << rice_order,
        ((prefix_max + 1) << rice_order).wrapping_sub(1 << golomb_order),
    );
    (
        window
            .wrapping_shr(bits.wrapping_neg())
            .wrapping_add(offset),
        bits,
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encode::bits;

    #[test]
    fn every_codeword_of_the_encoder_is_read_back() {
        for codebook in [&[FIRST_DC][..], &DC, &RUN, &LEVEL].concat() {
            for value in (0..600).chain([4095, 8191, 16_000]) {
                let (code, bits) = bits::codeword(codebook, value);
                let window = code << (32 - bits) | u32::MAX >> bits;
                assert_eq!(codeword(window, codebook), (value, bits));
            }
        }
    }
}
