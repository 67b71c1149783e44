//! Single-precision helpers, written so that the compiler can vectorise loops over them.
//!
//! Nothing here fuses a multiplication with an addition, so every processor gives the same result.

/// The number of pixels that pass through each step together. They fit into the L1 cache.
pub const CHUNK: usize = 128;
/// The largest half float. Brighter light is clamped to it.
pub const HALF_MAX: f32 = 65504.0;

pub type Rgb = [f32; 3];
/// The red, green and blue values of a chunk.
pub type Planes = [[f32; CHUNK]; 3];

#[expect(clippy::cast_possible_truncation, reason = "rounding is intended")]
pub fn narrow(value: f64) -> f32 {
    value as f32
}

/// The smaller value. Unlike `f32::min`, this is a single instruction.
#[inline(always)]
pub fn min(value: f32, limit: f32) -> f32 {
    if value < limit { value } else { limit }
}

#[inline(always)]
pub fn max(value: f32, limit: f32) -> f32 {
    if value > limit { value } else { limit }
}

/// Clamps `value`; NaN becomes `low`.
#[inline(always)]
pub fn clamp(value: f32, low: f32, high: f32) -> f32 {
    min(max(value, low), high)
}

/// Rounds a value from 0 to 2²² to an integer. Unlike a cast, this vectorises.
#[inline(always)]
pub fn round(value: f32) -> u32 {
    (value + 8_388_608.0).to_bits() & 0x7f_ffff
}

/// Splits a position from 0 to `cells` into a cell and the fraction within it.
#[inline(always)]
pub fn split(position: f32, cells: f32) -> (u32, f32) {
    let cell = round(clamp(position - 0.5, 0.0, cells - 1.0));
    (cell, position - float(cell))
}

#[inline(always)]
#[expect(clippy::cast_precision_loss, reason = "callers pass less than 2²⁴")]
pub fn float(value: u32) -> f32 {
    value.cast_signed() as f32
}

#[inline(always)]
pub fn lerp(from: f32, to: f32, fraction: f32) -> f32 {
    from + (to - from) * fraction
}

/// `base` to the power of `exponent`, up to [`HALF_MAX`], for a positive `base`. Unlike `f32::powf`,
/// this vectorises.
#[inline(always)]
pub(super) fn power(base: f32, exponent: f32) -> f32 {
    use std::f32::consts::{FRAC_1_SQRT_2, LN_2, LOG2_E};

    // Split off whole stops, so that the rest is near 1, where the series of artanh converges fast.
    let stops = base.to_bits().wrapping_sub(FRAC_1_SQRT_2.to_bits()) & 0xff80_0000;
    let rest = f32::from_bits(base.to_bits().wrapping_sub(stops));
    let ratio = (rest - 1.0) / (rest + 1.0);
    let artanh = ratio * polynomial(ratio * ratio, [1.0 / 7.0, 1.0 / 5.0, 1.0 / 3.0, 1.0]);
    let logarithm = float(stops) / 8_388_608.0 + 2.0 * LOG2_E * artanh;

    // Likewise for the series of the exponential function. 127 is the bias of a float's exponent.
    let stops = clamp(logarithm * exponent, -126.0, 16.0);
    let biased = round(stops + 127.0);
    let rest = (stops - (float(biased) - 127.0)) * LN_2;
    let series = [720.0, 120.0, 24.0, 6.0, 2.0, 1.0, 1.0].map(f32::recip);
    min(
        polynomial(rest, series) * f32::from_bits(biased << 23),
        HALF_MAX,
    )
}

/// Horner's method. The highest coefficient comes first.
#[inline(always)]
fn polynomial<const N: usize>(value: f32, coefficients: [f32; N]) -> f32 {
    let mut sum = coefficients[0];
    for coefficient in &coefficients[1..] {
        sum = sum * value + coefficient;
    }
    sum
}
