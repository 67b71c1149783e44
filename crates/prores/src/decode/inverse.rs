//! Pure: the inverse DCT, from the lowest `N` x `N` frequencies of a block to as many samples.
//!
//! For half size, the weights are not those of a plain 4-point inverse DCT. They are a least-squares
//! fit to a full inverse DCT followed by a cubic filter, so that a video is equally sharp at both
//! sizes. They are symmetric, so the image does not shift.

use fearless_simd::prelude::*;

/// The weight of the DC coefficient in one dimension, 1 / sqrt(8).
const DC: f32 = 0.353_553_4;

/// The weight of each frequency in each sample of the first half of a block. In the other half, the
/// odd frequencies change their sign.
const HALF: [[f32; 4]; 2] = [[DC, 0.464, 0.325, 0.110], [DC, 0.194, -0.350, -0.371]];
const FULL: [[f32; 8]; 4] = {
    // Half the cosines of 1 to 7 sixteenths of pi.
    const A: f32 = 0.490_392_65;
    const B: f32 = 0.461_939_75;
    const C: f32 = 0.415_734_8;
    const E: f32 = 0.277_785_12;
    const F: f32 = 0.191_341_71;
    const G: f32 = 0.097_545_16;
    [
        [DC, A, B, C, DC, E, F, G],
        [DC, C, F, -G, -DC, -A, -B, -E],
        [DC, E, -F, -A, -DC, G, B, C],
        [DC, G, -B, -E, DC, C, -F, -A],
    ]
};

/// The weight of `frequency` in `sample`, for `N` samples per side.
#[inline(always)]
pub(super) fn weight<const N: usize>(frequency: usize, sample: usize) -> f32 {
    let weights = if N == 4 {
        HALF.as_flattened()
    } else {
        FULL.as_flattened()
    };
    let weight = weights[sample.min(N - 1 - sample) * N + frequency];
    if sample >= N / 2 && frequency % 2 == 1 {
        -weight
    } else {
        weight
    }
}

/// Transforms one row or column of the block in each lane.
#[inline(always)]
pub(super) fn inverse<S: Simd, const N: usize>(values: [S::f32s; N]) -> [S::f32s; N] {
    let mut samples = values;
    for sample in 0..N / 2 {
        let mut even = values[0] * weight::<N>(0, sample);
        let mut odd = values[1] * weight::<N>(1, sample);
        for pair in 1..N / 2 {
            even += values[2 * pair] * weight::<N>(2 * pair, sample);
            odd += values[2 * pair + 1] * weight::<N>(2 * pair + 1, sample);
        }
        (samples[sample], samples[N - 1 - sample]) = (even + odd, even - odd);
    }
    samples
}
