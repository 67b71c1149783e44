//! Pure: taps of the cubic filter that scales a row of samples.

/// Fractional bits of a weight.
pub(super) const WEIGHT_BITS: i32 = 14;

/// The first input sample, and the weights from there on, of a filter at `centre` that is stretched
/// by `ratio`.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    reason = "small numbers"
)]
pub(super) fn weights(centre: f64, ratio: f64) -> (i64, Vec<i16>) {
    let reach = REACH * ratio;
    let first = (centre - reach).ceil() as i64;
    let last = (centre + reach).floor() as i64;
    let weights: Vec<f64> = (first..=last)
        .map(|sample| cubic((sample as f64 - centre) / ratio))
        .collect();
    let sum: f64 = weights.iter().sum();
    let one = f64::from(1 << WEIGHT_BITS);
    let mut weights: Vec<i16> = weights
        .iter()
        .map(|weight| (weight / sum * one).round() as i16)
        .collect();
    // Weights must add up to exactly one, so that a uniform image stays unchanged.
    let missing = (1 << WEIGHT_BITS) - weights.iter().copied().map(i32::from).sum::<i32>();
    if let Some(largest) = weights.iter_mut().max() {
        *largest += missing as i16;
    }
    (first, weights)
}

/// Radius of [`cubic`] in samples.
const REACH: f64 = 2.0;

/// The Keys cubic kernel with a = -0.75, which is about as sharp as Lanczos with two thirds of the
/// taps. Catmull-Rom (a = -0.5) blurs visibly when each rendition is scaled from the one above it.
fn cubic(x: f64) -> f64 {
    const A: f64 = -0.75;
    let x = x.abs();
    if x < 1.0 {
        ((A + 2.0) * x - (A + 3.0)) * x * x + 1.0
    } else if x < REACH {
        (((x - 5.0) * x + 8.0) * x - 4.0) * A
    } else {
        0.0
    }
}
