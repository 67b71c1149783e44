//! The colour appearance model of ACES 2.0, a simplified form of Hellwig and Fairchild (2022).

use crate::gamut::{self, Gamut};
use crate::math::{Matrix, Rgb};

/// The lightness of the display's white.
pub(super) const WHITE: f32 = 100.0;
/// The exponent from the achromatic response to lightness, for a dim surround.
pub(super) const GAMMA: f32 = 1.137056;
/// The luminance adaptation factor at 100 nits.
const ADAPTATION: f32 = 0.7937005;
/// The compressed cone response to white.
const WHITE_RESPONSE: f32 = 0.032368027;
const CONES: gamut::Primaries = [[0.8336, 0.1735], [2.3854, -1.4659], [0.087, -0.125]];

/// A colour's appearance, which the specification calls `JMh`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Appearance {
    pub(super) lightness: f32,
    pub(super) colourfulness: f32,
    /// In degrees, from 0 to 360.
    pub(super) hue: f32,
}

/// Converts between appearances and the RGB values of one gamut.
#[derive(Debug)]
pub(super) struct Model {
    rgb_to_cones: Matrix,
    cones_to_rgb: Matrix,
    responses_to_opponents: Matrix,
    opponents_to_responses: Matrix,
}

impl Model {
    pub(super) fn new(gamut: &Gamut) -> Self {
        let from_xyz = gamut::inverse(&gamut::to_xyz(&CONES, [0.333, 0.333]));
        // Adapt fully to the gamut's white.
        let cones = gamut::product(&from_xyz, &gamut.xyz()).map(|row| {
            let white: f64 = row.iter().sum();
            row.map(|value| value * f64::from(ADAPTATION) / white)
        });
        let chroma_scale = 400.0 * 43.0 * 0.9;
        let opponents = [
            [2.0, 1.0, 0.05].map(|weight| weight / (3.05 * f64::from(WHITE_RESPONSE))),
            [11.0, -12.0, 1.0].map(|weight| weight * chroma_scale / 11.0),
            [1.0, 1.0, -2.0].map(|weight| weight * chroma_scale / 9.0),
        ];
        Self {
            rgb_to_cones: Matrix::new(cones),
            cones_to_rgb: Matrix::new(gamut::inverse(&cones)),
            responses_to_opponents: Matrix::new(opponents),
            opponents_to_responses: Matrix::new(gamut::inverse(&opponents)),
        }
    }

    pub(super) fn appearance(&self, rgb: Rgb) -> Appearance {
        let responses = self.rgb_to_cones.apply(rgb).map(compress);
        let [achromatic, red, yellow] = self.responses_to_opponents.apply(responses);
        let hue = yellow.atan2(red).to_degrees();
        Appearance {
            lightness: WHITE * achromatic.max(0.0).powf(GAMMA),
            colourfulness: (red * red + yellow * yellow).sqrt(),
            hue: if hue < 0.0 { hue + 360.0 } else { hue },
        }
    }

    pub(super) fn rgb(&self, colour: Appearance) -> Rgb {
        let (sin, cos) = colour.hue.to_radians().sin_cos();
        let opponents = [
            achromatic(colour.lightness),
            colour.colourfulness * cos,
            colour.colourfulness * sin,
        ];
        let responses = self.opponents_to_responses.apply(opponents);
        self.cones_to_rgb.apply(responses.map(expand))
    }
}

/// The achromatic response, relative to that of white.
pub(super) fn achromatic(lightness: f32) -> f32 {
    (lightness / WHITE).powf(1.0 / GAMMA)
}

/// The lightness of a grey whose luminance is given relative to white.
pub(super) fn lightness(luminance: f32) -> f32 {
    WHITE * (compress(luminance * ADAPTATION) / WHITE_RESPONSE).powf(GAMMA)
}

/// The inverse of [`lightness`].
pub(super) fn luminance(lightness: f32) -> f32 {
    expand(achromatic(lightness) * WHITE_RESPONSE) / ADAPTATION
}

fn compress(cone: f32) -> f32 {
    let power = cone.abs().powf(0.42);
    (power / (27.13 + power)).copysign(cone)
}

fn expand(response: f32) -> f32 {
    let magnitude = response.abs().min(0.99);
    (27.13 * magnitude / (1.0 - magnitude))
        .powf(1.0 / 0.42)
        .copysign(response)
}
