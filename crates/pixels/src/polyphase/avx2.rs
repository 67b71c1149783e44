//! Pure: the fast scaler's inner loops for processors with AVX2.

#![expect(
    unsafe_code,
    reason = "an `Avx2` exists only if the processor has AVX2"
)]

use std::arch::x86_64::{
    __m256i, _mm_packus_epi16, _mm256_add_epi16, _mm256_castsi256_si128, _mm256_extracti128_si256,
    _mm256_hadd_epi16, _mm256_maddubs_epi16, _mm256_mulhrs_epi16, _mm256_packus_epi16,
    _mm256_set_m128i, _mm256_set1_epi16, _mm256_setzero_si256, _mm256_shuffle_epi8,
    _mm256_unpackhi_epi8, _mm256_unpacklo_epi8,
};

use safe_unaligned_simd::x86_64::{
    _mm_loadu_si128, _mm_storeu_si128, _mm256_loadu_si256, _mm256_storeu_si256,
};

use super::filter::{Columns, QUAD, WINDOW};
use super::{BLOCK, Kernels, TAPS_MAX, VECTOR, WEIGHT_BITS};
use crate::Avx2;

impl Kernels for Avx2 {
    fn vertical<const TAPS: usize>(self, rows: [&[u8]; TAPS], weights: &[i8; TAPS], to: &mut [u8]) {
        // SAFETY: `detect` found AVX2, the only feature that the function requires.
        unsafe { vertical(rows, weights, to) }
    }

    fn horizontal(self, columns: &Columns, line: &[u8], to: &mut [[u8; BLOCK]]) {
        // SAFETY: `detect` found AVX2, the only feature that the functions require.
        unsafe {
            match columns.quads {
                2 => horizontal::<2>(columns, line, to),
                3 => horizontal::<3>(columns, line, to),
                _ => horizontal::<4>(columns, line, to),
            }
        }
    }
}

#[target_feature(enable = "avx2")]
fn vertical<const TAPS: usize>(rows: [&[u8]; TAPS], weights: &[i8; TAPS], to: &mut [u8]) {
    let mut pairs = [_mm256_setzero_si256(); TAPS_MAX / 2];
    for (both, pair) in pairs.iter_mut().zip(weights.as_chunks::<2>().0) {
        *both = _mm256_set1_epi16(i16::from_le_bytes(pair.map(i8::cast_unsigned)));
    }
    vertical_vectors(rows, &pairs, to);
    if !to.len().is_multiple_of(VECTOR) {
        // The last vector overlaps the one before it.
        let start = to.len() - VECTOR;
        vertical_vectors(rows.map(|row| &row[start..]), &pairs, &mut to[start..]);
    }
}

/// Writes the whole vectors of `to`. Each of `pairs` has the weights of two rows.
#[target_feature(enable = "avx2")]
#[inline]
fn vertical_vectors<const TAPS: usize>(
    rows: [&[u8]; TAPS],
    pairs: &[__m256i; TAPS_MAX / 2],
    to: &mut [u8],
) {
    let (to, _) = to.as_chunks_mut::<VECTOR>();
    let mut inputs = [&[][..]; TAPS];
    for (input, row) in inputs.iter_mut().zip(rows) {
        *input = &row.as_chunks::<VECTOR>().0[..to.len()];
    }
    for (index, to) in to.iter_mut().enumerate() {
        let (mut low, mut high) = (_mm256_setzero_si256(), _mm256_setzero_si256());
        for pair in 0..TAPS / 2 {
            let upper = _mm256_loadu_si256(&inputs[2 * pair][index]);
            let lower = _mm256_loadu_si256(&inputs[2 * pair + 1][index]);
            low = add_products(low, _mm256_unpacklo_epi8(upper, lower), pairs[pair]);
            high = add_products(high, _mm256_unpackhi_epi8(upper, lower), pairs[pair]);
        }
        _mm256_storeu_si256(to, _mm256_packus_epi16(rounded(low), rounded(high)));
    }
}

#[target_feature(enable = "avx2")]
fn horizontal<const QUADS: usize>(columns: &Columns, line: &[u8], to: &mut [[u8; BLOCK]]) {
    let (weights, _) = columns.weights.as_chunks::<QUADS>();
    for ((to, block), weights) in to.iter_mut().zip(&columns.blocks).zip(weights) {
        let input = |group: usize| {
            let start = block.windows[group] as usize;
            &line[start..start + Columns::PADDING]
        };
        let mut sums = [_mm256_setzero_si256(); 2];
        for (vector, sum) in sums.iter_mut().enumerate() {
            let (low, high) = (input(vector), input(vector + 2));
            let shuffle = _mm256_loadu_si256(&block.shuffle[vector]);
            for (quad, weights) in weights.iter().enumerate() {
                let window = |input: &[u8]| {
                    let bytes = input[QUAD * quad..].first_chunk::<WINDOW>();
                    _mm_loadu_si128(bytes.expect("the input covers all taps"))
                };
                let samples = _mm256_set_m128i(window(high), window(low));
                let samples = _mm256_shuffle_epi8(samples, shuffle);
                *sum = add_products(*sum, samples, _mm256_loadu_si256(&weights[vector]));
            }
        }
        let words = rounded(_mm256_hadd_epi16(sums[0], sums[1]));
        let second = _mm256_extracti128_si256::<1>(words);
        _mm_storeu_si128(to, _mm_packus_epi16(_mm256_castsi256_si128(words), second));
    }
}

/// Adds the products of two neighbouring samples and their weights to each of `sums`.
#[target_feature(enable = "avx2")]
#[inline]
fn add_products(sums: __m256i, samples: __m256i, weights: __m256i) -> __m256i {
    _mm256_add_epi16(sums, _mm256_maddubs_epi16(samples, weights))
}

/// Rounds `sums` to whole samples.
#[target_feature(enable = "avx2")]
#[inline]
fn rounded(sums: __m256i) -> __m256i {
    _mm256_mulhrs_epi16(sums, _mm256_set1_epi16(1 << (15 - WEIGHT_BITS)))
}
