//! Pure: the fast scaler's inner loops for any processor.

use super::filter::{Columns, QUAD, position};
use super::{BLOCK, Kernels, WEIGHT_BITS};

#[derive(Debug, Clone, Copy)]
pub(super) struct Portable;

impl Kernels for Portable {
    fn vertical<const TAPS: usize>(self, rows: [&[u8]; TAPS], weights: &[i8; TAPS], to: &mut [u8]) {
        let rows = rows.map(|row| &row[..to.len()]);
        for (at, to) in to.iter_mut().enumerate() {
            let taps = rows.iter().zip(weights);
            *to = rounded(taps.map(|(row, weight)| product(row[at], *weight)));
        }
    }

    fn horizontal(self, columns: &Columns, line: &[u8], to: &mut [[u8; BLOCK]]) {
        let weights = columns.weights.chunks(columns.quads);
        for ((to, block), weights) in to.iter_mut().zip(&columns.blocks).zip(weights) {
            for (at, to) in to.iter_mut().enumerate() {
                let (vector, byte) = position(at);
                let window = block.windows[at / QUAD] as usize;
                let samples = &line[window + usize::from(block.shuffle[vector][byte])..];
                let quads = samples.as_chunks::<QUAD>().0.iter().zip(weights);
                *to = rounded(quads.flat_map(|(samples, weights)| {
                    let taps = samples.iter().zip(&weights[vector][byte..][..QUAD]);
                    taps.map(|(sample, weight)| product(*sample, *weight))
                }));
            }
        }
    }
}

#[inline(always)]
fn product(sample: u8, weight: i8) -> i16 {
    i16::from(sample) * i16::from(weight)
}

/// The sum of `products` as a sample.
#[inline(always)]
#[expect(clippy::cast_sign_loss, reason = "the value was clamped")]
fn rounded(products: impl Iterator<Item = i16>) -> u8 {
    let sum = products.fold(1 << (WEIGHT_BITS - 1), i16::wrapping_add);
    (sum >> WEIGHT_BITS).clamp(0, 255) as u8
}
