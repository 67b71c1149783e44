//! Pure: quantises and entropy-codes one plane of a slice (SMPTE RDD 36, 7.1.1).
//!
//! The encoder knows each codeword's context in advance, so only the writing of bits is serial.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use super::bits::{BitWriter, Bytes, codeword};
use super::transform::Coefficients;
use crate::slice::{BLOCKS_MAX, LANES_MAX, scale_of};
use crate::tables::{DC, FIRST_DC, LEVEL, RUN, pick};

/// Rounding offset of the dead-zone quantiser: fractions of at least `1 - ROUNDING` round up. For
/// the same frame size in bytes, this gives a better SSIM than rounding to nearest.
const ROUNDING: f32 = 0.36;

/// A plane starts as if it followed a run of 4 and a level of 2.
const START: [i32; 2] = [-5 << 16, 2 << 1];
const CAPACITY: usize = 64 * BLOCKS_MAX + 2 * LANES_MAX;

/// Memory that is reused for every plane.
#[derive(Debug)]
pub(super) struct Coder {
    /// [`START`], then the AC levels that are not zero. Each has its position in the upper 16 bits,
    /// counted from 1, then its magnitude, and its sign in the lowest bit.
    levels: [i32; CAPACITY],
    /// The value and length of each DC codeword.
    dc: [(u32, u32); BLOCKS_MAX],
    /// The codewords for each run and level, with the sign.
    runs: [u32; CAPACITY],
    magnitudes: [u32; CAPACITY],
    /// The length of the level's codeword in the upper 16 bits, and of both in the lower ones.
    lengths: [u32; CAPACITY],
    pub(super) bytes: Bytes,
}

impl Default for Coder {
    fn default() -> Self {
        Self {
            levels: [0; _],
            dc: [(0, 0); _],
            runs: [0; _],
            magnitudes: [0; _],
            lengths: [0; _],
            bytes: [0; _],
        }
    }
}

impl Coder {
    /// The coded plane.
    pub(super) fn encode(&mut self, level: Level, plane: &Coefficients, quantiser: u8) -> &[u8] {
        let count = dispatch!(level, simd => self.prepare(simd, plane, quantiser));
        let length = dispatch!(level, _ => self.write(plane.blocks, count));
        &self.bytes[..length]
    }

    /// The length of what [`Self::encode`] returns.
    pub(super) fn size(&mut self, level: Level, plane: &Coefficients, quantiser: u8) -> usize {
        let count = dispatch!(level, simd => self.prepare(simd, plane, quantiser));
        let dc: u32 = self.dc[..plane.blocks].iter().map(|(_, bits)| bits).sum();
        let ac: u32 = self.lengths[..count].iter().map(|bits| bits & 0xffff).sum();
        (dc + ac).div_ceil(8) as usize
    }

    /// Computes all codewords, and returns the number of AC levels.
    #[inline(always)]
    fn prepare<S: Simd>(&mut self, simd: S, plane: &Coefficients, quantiser: u8) -> usize {
        let factor = 1.0 / scale_of(quantiser);
        let (dc, ac) = plane.values.split_at(plane.blocks);
        let ac = &ac[..(63 * plane.blocks).next_multiple_of(LANES_MAX)];

        self.code_dc(dc, factor);
        let count = self.quantise(simd, ac, factor);
        self.code_ac(count.next_multiple_of(S::i32s::LEN));
        count
    }

    /// Codes the DC coefficient of each block as its difference from that of the previous block.
    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "levels have 13 bits")]
    fn code_dc(&mut self, values: &[f32], factor: f32) {
        let (mut codebook, mut before, mut falls) = (FIRST_DC, 0, false);
        for (number, (value, coded)) in values.iter().zip(&mut self.dc).enumerate() {
            let dc = (value * factor + 0.5_f32.copysign(*value)) as i32;
            let difference = dc - before;
            // The sign is relative: a positive value continues in the direction of the previous
            // difference.
            let reverses = difference != 0 && falls != (difference < 0);
            let code = difference.unsigned_abs() * 2 - u32::from(reverses);
            *coded = codeword(codebook, code);

            let context = if number == 0 { 5 } else { code as usize };
            codebook = DC[context.min(DC.len() - 1)];
            falls = number > 0 && difference < 0;
            before = dc;
        }
    }

    /// Fills [`Self::levels`], and returns the number of AC levels.
    #[inline(always)]
    fn quantise<S: Simd>(&mut self, simd: S, values: &[f32], factor: f32) -> usize {
        let (start, levels) = self.levels.split_at_mut(START.len());
        start.copy_from_slice(&START);
        let mut positions = S::i32s::from_slice(simd, &POSITIONS[..S::i32s::LEN]);
        let mut count = 0;

        for values in values.chunks_exact(S::f32s::LEN) {
            let values = S::f32s::from_slice(simd, values);
            let magnitudes: S::i32s = (values.abs() * factor + ROUNDING).to_int();
            let signs = (values.to_bits() >> 31).cast_signed();
            let is_present = magnitudes.simd_gt(0);

            let present = (positions | magnitudes << 1 | signs).compress(is_present);
            present.store_slice(&mut levels[count..][..S::i32s::LEN]);
            count += is_present.to_bitmask().count_ones() as usize;
            positions += POSITIONS[S::i32s::LEN - 1];
        }
        count
    }

    /// Computes the codewords of `count` levels. Stale levels at the end give unused codewords.
    #[inline(always)]
    fn code_ac(&mut self, count: usize) {
        let run = |from: i32, to: i32| ((to >> 16) - (from >> 16) - 1).cast_unsigned() & 0xffff;
        let magnitude = |level: i32| (level.cast_unsigned() & 0xffff) >> 1;

        for index in 0..count.min(CAPACITY - START.len()) {
            let [first, second, level] = [0, 1, 2].map(|step| self.levels[index + step]);
            let (run, run_bits) = codeword(pick(&RUN, run(first, second)), run(second, level));
            let (code, bits) =
                codeword(pick(&LEVEL, magnitude(second)), magnitude(level).max(1) - 1);

            self.runs[index] = run;
            self.magnitudes[index] = code << 1 | level.cast_unsigned() & 1;
            self.lengths[index] = (bits + 1) << 16 | (run_bits + bits + 1);
        }
    }

    /// Writes the codewords, and returns their length in bytes.
    #[inline(always)]
    fn write(&mut self, blocks: usize, count: usize) -> usize {
        let mut writer = BitWriter::new(&mut self.bytes);
        for (code, bits) in &self.dc[..blocks] {
            writer.put(u64::from(*code), *bits);
        }

        let codes = self.runs[..count].iter().zip(&self.magnitudes);
        for ((run, magnitude), lengths) in codes.zip(&self.lengths) {
            let both = u64::from(*run) << (lengths >> 16) | u64::from(*magnitude);
            writer.put(both, lengths & 0xffff);
        }
        writer.finish().len()
    }
}

/// The positions of the first vector of levels.
const POSITIONS: [i32; LANES_MAX] = {
    let mut positions = [1 << 16; LANES_MAX];
    let mut lane = 1;
    while lane < LANES_MAX {
        positions[lane] += positions[lane - 1];
        lane += 1;
    }
    positions
};
