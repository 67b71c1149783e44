//! Pure: builds the LUT that tone-maps a log curve for a BT.709 display.
//!
//! Light up to middle grey is unchanged, and highlights are compressed to fit below white. The tone
//! curve is applied to the largest of the three channels and the others are scaled with it, so a
//! lamp desaturates as it gets brighter but keeps its hue.

use colour::gamut::{Rgb, applied};
use protocol::preset::{LUT_SIZE_MAX, Lut};

use super::curves::Curve;

/// The light level at which highlight compression starts.
const KNEE: f64 = 0.2;
/// The light level that maps to white: six stops above middle grey.
const WHITE: f64 = 0.18 * 64.0;
/// Saturation above this threshold is compressed into the display's gamut.
const PURITY_KEPT: f64 = 0.85;

/// Builds the LUT for a curve. It has the maximum grid size, because black falls between two grid
/// points and a finer grid lifts it less.
pub fn lut(curve: &Curve) -> Lut {
    let matrix = curve.to_bt709();
    let last = f64::from(LUT_SIZE_MAX - 1);
    let lights = (0..LUT_SIZE_MAX).map(|at| curve.light(f64::from(at) / last));
    let lights: Vec<f64> = lights.collect();
    let mut table = Vec::with_capacity(lights.len().pow(3) * 3);
    for blue in &lights {
        for green in &lights {
            for red in &lights {
                let colour = to_display(applied(&matrix, [*red, *green, *blue]));
                table.extend(colour.map(number));
            }
        }
    }
    Lut {
        name: curve.title.to_owned(),
        size: LUT_SIZE_MAX,
        input: curve.input,
        table,
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "between 0 and 65535"
)]
fn number(level: f64) -> u16 {
    (level.clamp(0.0, 1.0) * f64::from(u16::MAX)).round() as u16
}

/// Converts scene-linear light to the display signal.
pub(super) fn to_display(light: Rgb) -> Rgb {
    let strongest = light.into_iter().fold(f64::MIN, f64::max);
    if strongest <= 0.0 {
        return [0.0; 3];
    }
    let level = tone_map(strongest);
    let purity = 1.0 - light.into_iter().fold(f64::MAX, f64::min) / strongest;
    let paleness = ((level - KNEE).max(0.0) / (1.0 - KNEE)).powi(4);
    let kept = if purity > 0.0 {
        compress_saturation(purity) / purity * (1.0 - paleness)
    } else {
        1.0
    };
    light.map(|value| encoded(level * (1.0 - (1.0 - value / strongest) * kept)))
}

/// Applies the extended Reinhard tone curve above the knee.
fn tone_map(light: f64) -> f64 {
    if light <= KNEE {
        return light;
    }
    let [above, white] = [light, WHITE].map(|each| (each - KNEE) / (1.0 - KNEE));
    let level = above * (1.0 + above / (white * white)) / (1.0 + above);
    (KNEE + (1.0 - KNEE) * level).min(1.0)
}

/// Compresses saturation so that it stays below 1. A higher saturation would need negative channel
/// values.
fn compress_saturation(purity: f64) -> f64 {
    if purity <= PURITY_KEPT {
        return purity;
    }
    let above = (purity - PURITY_KEPT) / (1.0 - PURITY_KEPT);
    PURITY_KEPT + (1.0 - PURITY_KEPT) * above / (1.0 + above)
}

/// The transfer function of ITU-R BT.709.
fn encoded(light: f64) -> f64 {
    if light < 0.018 {
        4.5 * light.max(0.0)
    } else {
        1.099 * light.powf(0.45) - 0.099
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::colour_transforms::curves::ALL;

    const STEP: f64 = 1.0 / 255.0;

    /// Finds the signal level that decodes to `light`.
    fn level_of(curve: &Curve, light: f64) -> f64 {
        let (mut low, mut high) = (0.0, 1.0);
        for _ in 0..40 {
            let middle = f64::midpoint(low, high);
            if curve.light(middle) < light {
                low = middle;
            } else {
                high = middle;
            }
        }
        high
    }

    /// Applies the LUT to a grey level, with linear interpolation.
    fn grey(lut: &Lut, level: f64) -> f64 {
        let size = usize::from(lut.size);
        let at = level * f64::from(lut.size - 1);
        let point = |point: usize| f64::from(lut.table[3 * point * (1 + size + size * size)]);
        let below = (0..size - 1)
            .rfind(|point| number_of(*point) <= at)
            .unwrap_or(0);
        let rest = at - number_of(below);
        (point(below) * (1.0 - rest) + point(below + 1) * rest) / f64::from(u16::MAX)
    }

    fn number_of(point: usize) -> f64 {
        f64::from(u8::try_from(point).unwrap())
    }

    #[test]
    fn black_stays_black_and_a_grey_card_looks_as_from_a_camera_for_bt_709() {
        for curve in ALL {
            let lut = lut(&curve);
            assert_eq!(lut.check(), Ok(()));
            let at = |light| grey(&lut, level_of(&curve, light));
            assert!(at(0.0) < 2.0 * STEP, "{}: black is {}", curve.name, at(0.0));
            assert!(
                (at(0.18) - 0.409).abs() < STEP,
                "{}: {}",
                curve.name,
                at(0.18)
            );
            assert!(
                (0.7..0.85).contains(&at(0.9)),
                "{}: {}",
                curve.name,
                at(0.9)
            );
        }
    }

    /// The web player has its own implementation of these transforms, and its test uses the same
    /// numbers. This ensures that an edit proxy has the colours shown in the web UI.
    #[test]
    fn colours_are_those_of_the_player() {
        // In units of 1/10,000.
        let shown_by_the_player = [
            ("s-log2", [7853, 4458, 3107]),
            ("s-log3", [7569, 3606, 2453]),
            ("s-log3-cine", [7378, 3691, 2188]),
            ("logc3", [8043, 4466, 3064]),
            ("logc4", [9680, 8405, 8327]),
            ("v-log", [7431, 3387, 2262]),
            ("apple-log", [6175, 2549, 1445]),
            ("canon-log", [6871, 4831, 3240]),
            ("canon-log2", [7937, 4105, 2842]),
            ("canon-log3", [7941, 4673, 2989]),
            ("f-log", [6081, 3007, 1762]),
            ("f-log2", [7826, 3876, 2838]),
            ("n-log", [7461, 4119, 2657]),
            ("d-log", [7605, 4141, 2431]),
        ];
        for (curve, (name, expected)) in ALL.iter().zip(shown_by_the_player) {
            assert_eq!(curve.name, name);
            let [first, last] = curve.input.levels(false);
            let light = [0.55, 0.42, 0.3].map(|it| curve.light((it - first) / (last - first)));
            let found = to_display(applied(&curve.to_bt709(), light));
            for (found, expected) in found.into_iter().zip(expected) {
                let expected = f64::from(expected) / 10_000.0;
                assert!(
                    (found - expected).abs() < 1e-4,
                    "{name}: {found} {expected}"
                );
            }
        }
    }
}
