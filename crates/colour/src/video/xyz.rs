//! Converts the XYZ of digital cinema (SMPTE ST 428-1) to RGB with the primaries of BT.709.
//!
//! The white level and the display gamma are FFmpeg's, so a DCP looks as in players that use it.

use std::sync::LazyLock;

const CINEMA_GAMMA: f32 = 2.6;
const DISPLAY_GAMMA: f32 = 2.2;
const TO_BT709: [[f32; 3]; 3] = [
    [3.2409699, -1.5373832, -0.4986108],
    [-0.9692436, 1.8759675, 0.0415551],
    [0.0556301, -0.2039770, 1.0569715],
];

/// The linear light of each 12-bit code.
static LINEAR: LazyLock<Vec<f32>> = LazyLock::new(|| {
    let linear = |code: u16| (f32::from(code) / 4095.0).powf(CINEMA_GAMMA);
    (0..4096).map(linear).collect()
});
/// The output code of each 16-bit linear value.
static ENCODED: LazyLock<Vec<u16>> = LazyLock::new(|| {
    let encode = |value: u16| quantise((f32::from(value) / 65535.0).powf(DISPLAY_GAMMA.recip()));
    (0..=u16::MAX).map(encode).collect()
});

/// Converts pixels that have alpha, X, Y and Z as 16-bit samples in the machine's byte order.
pub fn to_rgb(pixels: &mut [[[u8; 2]; 4]]) {
    let (linear, encoded) = (LINEAR.as_slice(), ENCODED.as_slice());
    for [_, samples @ ..] in pixels {
        let xyz = samples.map(|sample| linear[usize::from(u16::from_ne_bytes(sample) >> 4)]);
        *samples = TO_BT709.map(|row| {
            let value = row[0] * xyz[0] + row[1] * xyz[1] + row[2] * xyz[2];
            encoded[usize::from(quantise(value))].to_ne_bytes()
        });
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast clips colours outside the gamut"
)]
fn quantise(value: f32) -> u16 {
    (value * 65535.0 + 0.5) as u16
}
