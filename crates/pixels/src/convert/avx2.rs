//! Pure: the converter's inner loops for processors with AVX2.

#![expect(
    unsafe_code,
    reason = "an `Avx2` exists only if the processor has AVX2"
)]

use std::arch::x86_64::{
    __m256i, _MM_HINT_T1, _mm_cvtsi32_si128, _mm_packs_epi32, _mm_packus_epi16, _mm_prefetch,
    _mm256_add_epi16, _mm256_add_epi32, _mm256_adds_epi16, _mm256_castsi256_si128,
    _mm256_cvtepu8_epi16, _mm256_extracti128_si256, _mm256_hadd_epi32, _mm256_madd_epi16,
    _mm256_max_epi16, _mm256_min_epi16, _mm256_mulhrs_epi16, _mm256_mullo_epi16, _mm256_set_m128i,
    _mm256_set1_epi16, _mm256_set1_epi32, _mm256_setzero_si256, _mm256_sll_epi16, _mm256_sra_epi16,
    _mm256_srai_epi32,
};

use safe_unaligned_simd::x86_64::{
    _mm_loadu_si128, _mm_storeu_si128, _mm256_loadu_si256, _mm256_storeu_si256,
};

use super::portable::Portable;
use super::{BLOCK, Converter, Kernels, LINE_BITS};
use crate::Avx2;
use crate::taps::WEIGHT_BITS;

/// Samples in a vector.
const LANES: usize = 16;

impl Avx2 {
    /// Runs `converter`, with its portable parts compiled for AVX2 too.
    pub(super) fn convert(
        self,
        converter: &mut Converter,
        from: (&[u8], usize),
        to: (&mut [u8], usize),
    ) -> Option<()> {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { convert(self, converter, from, to) }
    }
}

impl Kernels for Avx2 {
    #[inline(always)]
    fn add_rows<const N: usize>(self, sums: &mut [i16], rows: [(&[u8], i16); N], depth: u8) {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { add_rows(sums, rows, depth) }
    }

    #[inline(always)]
    fn sum_symmetric(
        self,
        sums: &mut [i16],
        rows: [&[u8]; 8],
        weights: [i16; 4],
        depth: u8,
        upcoming: [&[u8]; 2],
    ) {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { sum_symmetric(sums, rows, weights, depth, upcoming) }
    }

    #[inline(always)]
    fn halve(self, from: &[i16], weights: &[[i16; 2]], to: &mut [[i16; BLOCK]]) {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { halve(from, weights, to) }
    }

    #[inline(always)]
    fn resample(
        self,
        from: &[i16],
        starts: &[usize],
        weights: &[[i16; 8]],
        to: &mut [[i16; BLOCK]],
    ) {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { resample(from, starts, weights, to) }
    }

    #[inline(always)]
    fn quantise(self, samples: &[i16], rounding: &[i16; LANES], depth: u8, to: &mut [u8]) {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { quantise(samples, rounding, depth, to) }
    }
}

#[target_feature(enable = "avx2")]
fn convert(
    avx2: Avx2,
    converter: &mut Converter,
    from: (&[u8], usize),
    to: (&mut [u8], usize),
) -> Option<()> {
    converter.convert_with(avx2, from, to)
}

#[target_feature(enable = "avx2")]
fn add_rows<const N: usize>(sums: &mut [i16], rows: [(&[u8], i16); N], depth: u8) {
    let (blocks, rest) = sums.as_chunks_mut::<LANES>();
    let done_bytes = if depth > 8 {
        add_blocks(blocks, rows, depth, |bytes: &[u8; 2 * LANES]| {
            _mm256_loadu_si256(bytes)
        })
    } else {
        add_blocks(blocks, rows, depth, |bytes: &[u8; LANES]| {
            _mm256_cvtepu8_epi16(_mm_loadu_si128(bytes))
        })
    };
    let rows = rows.map(|(row, weight)| (&row[done_bytes..], weight));
    Portable.add_rows(rest, rows, depth);
}

/// Adds whole vectors, which `load` reads from `BYTES` bytes. Returns the bytes read from each row.
#[target_feature(enable = "avx2")]
#[inline]
fn add_blocks<const N: usize, const BYTES: usize>(
    sums: &mut [[i16; LANES]],
    rows: [(&[u8], i16); N],
    depth: u8,
    load: impl Fn(&[u8; BYTES]) -> __m256i,
) -> usize {
    let shift = _mm_cvtsi32_si128((LINE_BITS + 1 - depth).into());
    let mut inputs = [(&[][..], _mm256_setzero_si256()); N];
    for (input, (row, weight)) in inputs.iter_mut().zip(rows) {
        let (blocks, _) = row.as_chunks::<BYTES>();
        *input = (&blocks[..sums.len()], _mm256_set1_epi16(weight));
    }
    for (index, block) in sums.iter_mut().enumerate() {
        let mut sum = _mm256_loadu_si256(block);
        for (row, weight) in &inputs {
            let samples = _mm256_sll_epi16(load(&row[index]), shift);
            sum = _mm256_add_epi16(sum, _mm256_mulhrs_epi16(samples, *weight));
        }
        _mm256_storeu_si256(block, sum);
    }
    sums.len() * BYTES
}

/// A 4K frame is larger than the caches, and the processor's own prefetcher stops at every page.
#[target_feature(enable = "avx2")]
fn sum_symmetric(
    sums: &mut [i16],
    rows: [&[u8]; 8],
    weights: [i16; 4],
    depth: u8,
    upcoming: [&[u8]; 2],
) {
    const BYTES: usize = 2 * LANES;
    let (blocks, rest) = sums.as_chunks_mut::<LANES>();
    // A multiplication takes fewer instructions than a shift by a variable count.
    let widen = _mm256_set1_epi16(1 << (LINE_BITS - depth));
    let mut inputs = [(&[][..], &[][..], _mm256_setzero_si256()); 4];
    for (tap, input) in inputs.iter_mut().enumerate() {
        let row = |tap: usize| &rows[tap].as_chunks::<BYTES>().0[..blocks.len()];
        *input = (row(tap), row(7 - tap), _mm256_set1_epi16(2 * weights[tap]));
    }
    for (index, block) in blocks.iter_mut().enumerate() {
        // A cache line holds two vectors, so the rows take turns.
        let ahead = upcoming[index % 2].as_ptr().wrapping_add(index * BYTES);
        _mm_prefetch::<_MM_HINT_T1>(ahead.cast());
        let mut sum = _mm256_setzero_si256();
        for (upper, lower, weight) in &inputs {
            let (upper, lower) = (&upper[index], &lower[index]);
            let pair = _mm256_add_epi16(_mm256_loadu_si256(upper), _mm256_loadu_si256(lower));
            let pair = _mm256_mullo_epi16(pair, widen);
            sum = _mm256_add_epi16(sum, _mm256_mulhrs_epi16(pair, *weight));
        }
        _mm256_storeu_si256(block, sum);
    }
    let rows = rows.map(|row| &row[blocks.len() * BYTES..]);
    Portable.sum_symmetric(rest, rows, weights, depth, upcoming);
}

/// At 2:1, the pairs of samples that `pmaddwd` multiplies are already side by side.
#[target_feature(enable = "avx2")]
fn halve(from: &[i16], weights: &[[i16; 2]], to: &mut [[i16; BLOCK]]) {
    // The cubic filter has four pairs of taps at this ratio.
    let Ok(weights) = <&[[i16; 2]; 4]>::try_from(weights) else {
        return Portable.halve(from, weights, to);
    };
    let mut inputs = [(&[][..], _mm256_setzero_si256()); 4];
    for (pair, (input, [even, odd])) in inputs.iter_mut().zip(weights).enumerate() {
        let (blocks, _) = from[2 * pair..].as_chunks::<LANES>();
        let both = i32::from(*odd) << 16 | i32::from(even.cast_unsigned());
        *input = (&blocks[..to.len()], _mm256_set1_epi32(both));
    }
    for (index, to) in to.iter_mut().enumerate() {
        let mut sums = _mm256_setzero_si256();
        for (samples, weights) in &inputs {
            let products = _mm256_madd_epi16(_mm256_loadu_si256(&samples[index]), *weights);
            sums = _mm256_add_epi32(sums, products);
        }
        store(sums, to);
    }
}

#[target_feature(enable = "avx2")]
fn resample(from: &[i16], starts: &[usize], weights: &[[i16; 8]], to: &mut [[i16; BLOCK]]) {
    let groups = weights.len() / starts.len();
    let blocks = starts
        .as_chunks::<BLOCK>()
        .0
        .iter()
        .zip(weights.chunks_exact(groups * BLOCK));
    for (to, (starts, weights)) in to.iter_mut().zip(blocks) {
        // Vector `n` has the partial sums of output sample `n`, and then those of sample `n + 4`.
        let mut sums = [_mm256_setzero_si256(); 4];
        for group in 0..groups {
            let samples = |at: usize| {
                let samples = from[starts[at] + 8 * group..].first_chunk::<8>();
                _mm_loadu_si128(samples.expect("the line has a margin"))
            };
            let weights = |at: usize| _mm_loadu_si128(&weights[at * groups + group]);
            for (at, sum) in sums.iter_mut().enumerate() {
                let samples = _mm256_set_m128i(samples(at + 4), samples(at));
                let weights = _mm256_set_m128i(weights(at + 4), weights(at));
                *sum = _mm256_add_epi32(*sum, _mm256_madd_epi16(samples, weights));
            }
        }
        let first = _mm256_hadd_epi32(sums[0], sums[1]);
        let second = _mm256_hadd_epi32(sums[2], sums[3]);
        store(_mm256_hadd_epi32(first, second), to);
    }
}

#[target_feature(enable = "avx2")]
fn quantise(samples: &[i16], rounding: &[i16; LANES], depth: u8, to: &mut [u8]) {
    let offsets = _mm256_loadu_si256(rounding);
    let shift = _mm_cvtsi32_si128((LINE_BITS - depth).into());
    let rounded = samples.as_chunks::<LANES>().0.iter().map(|block| {
        _mm256_sra_epi16(_mm256_adds_epi16(_mm256_loadu_si256(block), offsets), shift)
    });
    let (done, rest) = if depth > 8 {
        let (min, max) = (_mm256_setzero_si256(), _mm256_set1_epi16((1 << depth) - 1));
        let (blocks, rest) = to.as_chunks_mut::<{ 2 * LANES }>();
        for (to, block) in blocks.iter_mut().zip(rounded) {
            _mm256_storeu_si256(to, _mm256_min_epi16(_mm256_max_epi16(block, min), max));
        }
        (blocks.len(), rest)
    } else {
        let (blocks, rest) = to.as_chunks_mut::<LANES>();
        for (to, block) in blocks.iter_mut().zip(rounded) {
            let second = _mm256_extracti128_si256::<1>(block);
            _mm_storeu_si128(to, _mm_packus_epi16(_mm256_castsi256_si128(block), second));
        }
        (blocks.len(), rest)
    };
    Portable.quantise(&samples[done * LANES..], rounding, depth, rest);
}

/// Rounds `sums` to samples.
#[target_feature(enable = "avx2")]
#[inline]
fn store(sums: __m256i, to: &mut [i16; BLOCK]) {
    let sums = _mm256_add_epi32(sums, _mm256_set1_epi32(1 << (WEIGHT_BITS - 1)));
    let sums = _mm256_srai_epi32::<WEIGHT_BITS>(sums);
    let second = _mm256_extracti128_si256::<1>(sums);
    _mm_storeu_si128(to, _mm_packs_epi32(_mm256_castsi256_si128(sums), second));
}
