//! Pure: weighted sums of sample rows, which take most of the time of scaling.
//!
//! Samples and weights are 16-bit fixed-point numbers. Only the upper half of each product is kept:
//! processors have a single instruction for that, and the sums then fit into 16 bits.

use super::taps::{TAPS, WEIGHT_BITS};

/// Samples per iteration. Rows are padded to a multiple of it, with arbitrary values.
pub(super) const BLOCK: usize = 32;
/// Fractional bits of a sample, for precision in the upper half of a product.
const SAMPLE_BITS: i32 = 7;
/// Fractional bits that remain in a sum.
const SUM_BITS: i32 = SAMPLE_BITS + WEIGHT_BITS - 16;
/// Added to each sum for rounding: one half, plus the average truncation error of the products.
const ROUNDING: i16 = (1 << (SUM_BITS - 1)) + 4;

#[inline(always)]
pub(super) fn to_fixed_point(sample: u8) -> i16 {
    i16::from(sample) << SAMPLE_BITS
}

/// Computes each sample of `to` from the samples at the same position in the rows of `from`.
#[inline(always)]
#[expect(clippy::cast_sign_loss, reason = "the value was clamped to 0..=255")]
pub(super) fn weighted_sum(to: &mut [u8], from: [&[i16]; TAPS], weights: [i16; TAPS]) {
    let count = to.len();
    let from = from.map(|samples| &samples[..count]);
    for (index, out) in to.iter_mut().enumerate() {
        let mut sum = ROUNDING;
        for tap in 0..TAPS {
            let product = i32::from(weights[tap]) * i32::from(from[tap][index]);
            sum = sum.wrapping_add((product >> 16) as i16);
        }
        *out = (sum >> SUM_BITS).clamp(0, 255) as u8;
    }
}

/// [`weighted_sum`] with AVX2 intrinsics, because the compiler does not always vectorise the loop.
#[cfg(target_arch = "x86_64")]
#[target_feature(enable = "avx2")]
pub(super) fn weighted_sum_avx2(to: &mut [u8], from: [&[i16]; TAPS], weights: [i16; TAPS]) {
    use std::arch::x86_64::{
        _mm256_add_epi16, _mm256_mulhi_epi16, _mm256_packus_epi16, _mm256_permute4x64_epi64,
        _mm256_set1_epi16, _mm256_srai_epi16,
    };

    use safe_unaligned_simd::x86_64::{_mm256_loadu_si256, _mm256_storeu_si256};

    const HALF: usize = BLOCK / 2;
    /// `packus` leaves the quarters of a block in the order 0, 2, 1, 3.
    const IN_ORDER: i32 = 0b11_01_10_00;

    let (to, _) = to.as_chunks_mut::<BLOCK>();
    let mut rows = [&[][..]; TAPS];
    for (row, samples) in rows.iter_mut().zip(from) {
        let (blocks, _) = samples.as_chunks::<BLOCK>();
        *row = &blocks[..to.len()];
    }
    for (index, out) in to.iter_mut().enumerate() {
        let (mut low, mut high) = (_mm256_set1_epi16(ROUNDING), _mm256_set1_epi16(ROUNDING));
        for (row, weight) in rows.iter().zip(weights) {
            let weight = _mm256_set1_epi16(weight);
            let (halves, _) = row[index].as_chunks::<HALF>();
            let first = _mm256_mulhi_epi16(_mm256_loadu_si256(&halves[0]), weight);
            let second = _mm256_mulhi_epi16(_mm256_loadu_si256(&halves[1]), weight);
            (low, high) = (_mm256_add_epi16(low, first), _mm256_add_epi16(high, second));
        }
        let low = _mm256_srai_epi16::<SUM_BITS>(low);
        let bytes = _mm256_packus_epi16(low, _mm256_srai_epi16::<SUM_BITS>(high));
        _mm256_storeu_si256(out, _mm256_permute4x64_epi64::<IN_ORDER>(bytes));
    }
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use super::*;

    #[test]
    fn avx2_gives_the_same_sums() {
        if !std::arch::is_x86_feature_detected!("avx2") {
            return;
        }
        // The sharpest possible edges, so that sums exceed the range of a byte on both sides.
        let row = |tap: usize| -> Vec<i16> {
            let is_light = |index: usize| match index % 3 {
                0 => (2..6).contains(&tap),
                1 => !(2..6).contains(&tap),
                _ => (index * 7 + tap * 3) % 11 < 5,
            };
            let sample = |index| to_fixed_point(if is_light(index) { 255 } else { 0 });
            (0..3 * BLOCK).map(sample).collect()
        };
        let rows: [Vec<i16>; TAPS] = std::array::from_fn(row);
        let weights = [-512, -1200, 3000, 6904, 6904, 3000, -1200, -512];
        let (mut scalar, mut avx2) = (vec![0; 3 * BLOCK], vec![0; 3 * BLOCK]);
        weighted_sum(&mut scalar, rows.each_ref().map(|row| &row[..]), weights);
        #[expect(unsafe_code, reason = "the processor has AVX2")]
        // SAFETY: AVX2, the only feature that the function requires, was detected above.
        unsafe {
            weighted_sum_avx2(&mut avx2, rows.each_ref().map(|row| &row[..]), weights);
        }
        assert_eq!(scalar, avx2);
        assert!(scalar.contains(&0) && scalar.contains(&255));
    }
}
