//! The ACES 2.0 output transform for SDR at 100 nits, limited to Rec.709.
//!
//! It keeps each colour's hue, and applies a tone scale, chroma compression and gamut compression
//! (docs.acescentral.com, "Output Transforms"). The constants are those for 100 nits.
//!
//! ACES 2.0 is © Contributors to the ACES Project (Apache-2.0); see `LICENSE-THIRD-PARTY`.

mod boundary;
mod hues;
mod model;

use self::hues::HueTables;
use self::model::{Appearance, Model, WHITE};
use crate::cache::ExactView;
use crate::gamut::Gamut;
use crate::math::Rgb;

#[derive(Debug)]
pub(crate) struct Aces2 {
    scene: Model,
    display: Model,
    tables: HueTables,
}

impl Aces2 {
    pub(crate) fn new() -> Self {
        let (scene, display) = (Model::new(&Gamut::AP1), Model::new(&Gamut::REC709));
        let tables = HueTables::new(&scene, &display);
        Self {
            scene,
            display,
            tables,
        }
    }
}

impl ExactView for Aces2 {
    fn domain(&self) -> (f32, f32) {
        (0.0, 1024.0)
    }

    fn evaluate(&self, ap1: Rgb) -> Rgb {
        let scene = self.scene.appearance(ap1);
        let lightness = model::lightness(tone_scale(model::luminance(scene.lightness)));
        if lightness <= 0.0 {
            return [0.0; 3];
        }
        let reach = self.tables.reach(scene.hue);
        let toned = Appearance {
            lightness,
            colourfulness: compress_chroma(scene, lightness, reach),
            hue: scene.hue,
        };
        self.display
            .rgb(self.tables.boundary(scene.hue).compress(toned, reach))
    }
}

/// Maps scene luminance to display luminance: 0.18 to 10 nits, and 128 to 100 nits.
fn tone_scale(luminance: f32) -> f32 {
    const FLARE: f32 = 0.04;
    let compressed = 1.0471038 * (luminance / (luminance + 0.9198583)).powf(1.15);
    compressed * compressed / (compressed + FLARE)
}

/// The colourfulness of `scene` at its tone-mapped `lightness`. Shadows and midtones gain
/// saturation, and highlights lose it.
fn compress_chroma(scene: Appearance, lightness: f32, reach: f32) -> f32 {
    let level = lightness / WHITE;
    let headroom = (1.0 - level).max(0.0);
    let unit = chroma_unit(scene.hue);
    let response = model::achromatic(lightness);
    let limit = response * reach / unit;
    let chroma = scene.colourfulness * response / model::achromatic(scene.lightness) / unit;
    let softness = (level * level + 0.005).sqrt();
    let expanded = limit - toe(limit - chroma, limit - 0.001, headroom * 1.3, softness);
    toe(expanded, limit, level * 2.4, headroom) * unit
}

/// A Fourier series that approximates the colourfulness of the AP1 cusp.
fn chroma_unit(hue: f32) -> f32 {
    let (sin, cos) = hue.to_radians().sin_cos();
    let first = 11.34072 * cos + 14.66441 * sin;
    let second = 16.46899 * (cos * cos - sin * sin) - 6.37224 * 2.0 * sin * cos;
    let third = 7.8838 * cos * (4.0 * cos * cos - 3.0) + 9.19364 * sin * (3.0 - 4.0 * sin * sin);
    (77.12896 + first + second + third) * 1.000053
}

/// Lowers values between 0 and `limit` along a hyperbola.
fn toe(value: f32, limit: f32, strength: f32, softness: f32) -> f32 {
    if value > limit {
        return value;
    }
    let softness = softness.max(0.001);
    let shift = (strength * strength + softness * softness).sqrt();
    let scaled = value * (limit + shift) / (limit + softness);
    let shifted = scaled - shift;
    shifted.midpoint((shifted * shifted + 4.0 * softness * scaled).sqrt())
}
