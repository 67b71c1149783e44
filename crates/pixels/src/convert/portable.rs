//! Pure: the converter's inner loops for any processor.

use super::{BLOCK, Kernels, LINE_BITS};
use crate::taps::WEIGHT_BITS;

#[derive(Debug, Clone, Copy)]
pub(super) struct Portable;

impl Kernels for Portable {
    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "the product has 16 bits")]
    fn add_rows<const N: usize>(self, sums: &mut [i16], rows: [(&[u8], i16); N], depth: u8) {
        // Samples are widened to 15 bits, and the product is rounded as `pmulhrsw` does it.
        let shift = LINE_BITS + 1 - depth;
        let add = |sum: &mut i16, sample: i16, weight: i16| {
            let product = i32::from(sample << shift) * i32::from(weight);
            *sum = sum.wrapping_add(((product + (1 << 14)) >> 15) as i16);
        };
        for (row, weight) in rows {
            if depth > 8 {
                for (sum, bytes) in sums.iter_mut().zip(row.as_chunks().0) {
                    add(sum, i16::from_le_bytes(*bytes), weight);
                }
            } else {
                for (sum, byte) in sums.iter_mut().zip(row) {
                    add(sum, i16::from(*byte), weight);
                }
            }
        }
    }

    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "the product has 16 bits")]
    fn sum_symmetric(
        self,
        sums: &mut [i16],
        rows: [&[u8]; 8],
        weights: [i16; 4],
        depth: u8,
        _upcoming: [&[u8]; 2],
    ) {
        // The sum of two samples has one more bit, so it is shifted less and its weight is doubled.
        let shift = LINE_BITS - depth;
        sums.fill(0);
        for (tap, weight) in weights.into_iter().enumerate() {
            let pairs = rows[tap]
                .as_chunks()
                .0
                .iter()
                .zip(rows[7 - tap].as_chunks().0);
            for (sum, (upper, lower)) in sums.iter_mut().zip(pairs) {
                let pair = i16::from_le_bytes(*upper).wrapping_add(i16::from_le_bytes(*lower));
                let product = i32::from(pair << shift) * i32::from(2 * weight);
                *sum = sum.wrapping_add(((product + (1 << 14)) >> 15) as i16);
            }
        }
    }

    fn halve(self, from: &[i16], weights: &[[i16; 2]], to: &mut [[i16; BLOCK]]) {
        for (at, to) in to.as_flattened_mut().iter_mut().enumerate() {
            *to = dot(&from[2 * at..], weights.as_flattened());
        }
    }

    fn resample(
        self,
        from: &[i16],
        starts: &[usize],
        weights: &[[i16; 8]],
        to: &mut [[i16; BLOCK]],
    ) {
        let filters = starts
            .iter()
            .zip(weights.chunks(weights.len() / starts.len()));
        for (to, (start, weights)) in to.as_flattened_mut().iter_mut().zip(filters) {
            *to = dot(&from[*start..], weights.as_flattened());
        }
    }

    #[inline(always)]
    #[expect(clippy::cast_sign_loss, reason = "the values were clamped")]
    fn quantise(self, samples: &[i16], rounding: &[i16; 16], depth: u8, to: &mut [u8]) {
        if depth > 8 {
            let (shift, max) = (LINE_BITS - depth, (1 << depth) - 1);
            each(samples, rounding, to.as_chunks_mut().0, |sum| {
                (sum >> shift).max(0).min(max).to_le_bytes()
            });
        } else {
            each(samples, rounding, to, |sum| {
                (sum >> (LINE_BITS - 8)).clamp(0, 255) as u8
            });
        }
    }
}

#[inline(always)]
#[expect(clippy::cast_possible_truncation, reason = "the value was clamped")]
fn dot(samples: &[i16], weights: &[i16]) -> i16 {
    let pairs = samples[..weights.len()].iter().zip(weights);
    let products = pairs.map(|(sample, weight)| i32::from(*sample) * i32::from(*weight));
    let sum = products.fold(1 << (WEIGHT_BITS - 1), i32::wrapping_add);
    (sum >> WEIGHT_BITS).clamp(i16::MIN.into(), i16::MAX.into()) as i16
}

/// Adds `rounding` to `samples` and passes them through `narrow`, in blocks that the compiler
/// vectorises.
#[inline(always)]
fn each<T>(samples: &[i16], rounding: &[i16; 16], to: &mut [T], narrow: impl Fn(i16) -> T) {
    let (blocks, rest) = samples[..to.len()].as_chunks::<16>();
    let (to_blocks, to_rest) = to.as_chunks_mut::<16>();
    for (to, block) in to_blocks.iter_mut().zip(blocks) {
        for at in 0..16 {
            to[at] = narrow(block[at].saturating_add(rounding[at]));
        }
    }
    for ((to, sample), rounding) in to_rest.iter_mut().zip(rest).zip(rounding) {
        *to = narrow(sample.saturating_add(*rounding));
    }
}
