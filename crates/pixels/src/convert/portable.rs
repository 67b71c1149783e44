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
}

#[inline(always)]
#[expect(clippy::cast_possible_truncation, reason = "the value was clamped")]
fn dot(samples: &[i16], weights: &[i16]) -> i16 {
    let pairs = samples[..weights.len()].iter().zip(weights);
    let products = pairs.map(|(sample, weight)| i32::from(*sample) * i32::from(*weight));
    let sum = products.fold(1 << (WEIGHT_BITS - 1), i32::wrapping_add);
    (sum >> WEIGHT_BITS).clamp(i16::MIN.into(), i16::MAX.into()) as i16
}
