//! Pure: decodes camera log curves to scene-linear light with BT.709 primaries.
//!
//! Each curve cites the manufacturer's specification. The constants were taken from colour-science
//! (github.com/colour-science/colour) and `OpenColorIO`, which cite those documents; the N-Log
//! constants come from the specification itself. Light is relative: 0.18 is middle grey.

#![allow(
    clippy::unreadable_literal,
    clippy::excessive_precision,
    reason = "constants as they are published"
)]

use colour::curves::{log_c3, log_c4, s_log3, ten, v_log};
use colour::gamut::{
    ARRI_WIDE_GAMUT3, ARRI_WIDE_GAMUT4, BT709, BT2020, D65, Matrix, Primaries, S_GAMUT3,
    S_GAMUT3_CINE, V_GAMUT, inverse, product, to_xyz,
};
use protocol::preset::LutInput::{self, CodeValues, Levels};

/// A log curve and the gamut that it is recorded in.
#[derive(Debug, Clone, Copy)]
pub struct Curve {
    /// The name used in the API and in `Recording::log`.
    pub name: &'static str,
    /// The name shown in camera menus.
    pub title: &'static str,
    /// ARRI and Apple define their curves on levels, so the code values depend on a file's range.
    /// The other manufacturers define theirs on code values.
    pub(super) input: LutInput,
    to_light: fn(f64) -> f64,
    /// All gamuts here share the D65 white point.
    gamut: Primaries,
}

/// Canon, "Input Transform Version 202007 for EOS C300 Mark II".
const CINEMA_GAMUT: Primaries = [[0.74, 0.27], [0.17, 1.14], [0.08, -0.1]];

const fn curve(
    name: &'static str,
    title: &'static str,
    input: LutInput,
    to_light: fn(f64) -> f64,
    gamut: Primaries,
) -> Curve {
    Curve {
        name,
        title,
        input,
        to_light,
        gamut,
    }
}

/// All curves, in the order in which users see them.
pub const ALL: [Curve; 14] = [
    curve("s-log2", "S-Log2", CodeValues, s_log2, S_GAMUT3),
    curve("s-log3", "S-Log3", CodeValues, s_log3, S_GAMUT3),
    curve(
        "s-log3-cine",
        "S-Log3 (S-Gamut3.Cine)",
        CodeValues,
        s_log3,
        S_GAMUT3_CINE,
    ),
    curve("logc3", "ARRI LogC3", Levels, log_c3, ARRI_WIDE_GAMUT3),
    curve("logc4", "ARRI LogC4", Levels, log_c4, ARRI_WIDE_GAMUT4),
    curve("v-log", "V-Log", CodeValues, v_log, V_GAMUT),
    curve("apple-log", "Apple Log", Levels, apple_log, BT2020),
    // The first cameras with Canon Log record only BT.709 primaries.
    curve("canon-log", "Canon Log", CodeValues, canon_log, BT709),
    // The camera manuals give Cinema Gamut as the preset for Canon Log 2 and 3.
    curve(
        "canon-log2",
        "Canon Log 2",
        CodeValues,
        canon_log2,
        CINEMA_GAMUT,
    ),
    curve(
        "canon-log3",
        "Canon Log 3",
        CodeValues,
        canon_log3,
        CINEMA_GAMUT,
    ),
    // F-Gamut and N-Gamut have the BT.2020 primaries.
    curve("f-log", "F-Log", CodeValues, f_log, BT2020),
    curve("f-log2", "F-Log2", CodeValues, f_log2, BT2020),
    curve("n-log", "N-Log", CodeValues, n_log, BT2020),
    curve(
        "d-log",
        "D-Log",
        CodeValues,
        d_log,
        [[0.71, 0.31], [0.21, 0.88], [0.09, -0.08]],
    ),
];

/// The curve with this name.
pub fn find(name: &str) -> Option<&'static Curve> {
    ALL.iter().find(|curve| curve.name == name)
}

impl Curve {
    /// Converts one channel to scene-linear light. `value` is a level or a code value divided by
    /// 1023, depending on the curve's input.
    pub(super) fn light(&self, value: f64) -> f64 {
        (self.to_light)(value)
    }

    /// The matrix that converts the curve's gamut to BT.709.
    pub(super) fn to_bt709(self) -> Matrix {
        product(&inverse(&to_xyz(&BT709, D65)), &to_xyz(&self.gamut, D65))
    }
}

/// Decodes S-Log2. Source: Sony, "S-Log2 Technical Paper" V1.0, in which 1 is a white of 90 %
/// reflectance.
fn s_log2(code: f64) -> f64 {
    const CUT: f64 = 0.030001222851889303;

    let value = (code * 1023.0 - 64.0) / 876.0;
    0.9 * if value >= CUT {
        219.0 * (ten((value - 0.616596 - 0.03) / 0.432699) - 0.037584) / 155.0
    } else {
        (value - CUT) / 3.53881278538813
    }
}

/// Apple, "Apple Log Profile White Paper".
fn apple_log(value: f64) -> f64 {
    const SLOPE: f64 = 47.28711236;
    const BLACK: f64 = 0.05641088;
    if value >= SLOPE * (0.01 + BLACK) * (0.01 + BLACK) {
        f64::exp2((value - 0.69336945) / 0.08550479) - 0.00964052
    } else {
        (value.max(0.0) / SLOPE).sqrt() - BLACK
    }
}

/// Decodes the Canon Log curves, which are mirrored below black. Source: Canon, "Input Transform
/// Version 202007 for EOS C300 Mark II", in which 1 is a reflectance of 0.9.
fn canon(value: f64, black: f64, slope: f64, gain: f64) -> f64 {
    let light = (ten((value - black).abs() / slope) - 1.0) / gain;
    0.9 * if value < black { -light } else { light }
}

fn canon_log(value: f64) -> f64 {
    canon(value, 0.12512248, 0.45310179, 10.1596)
}

fn canon_log2(value: f64) -> f64 {
    canon(value, 0.092864125, 0.24136077, 87.09937546)
}

fn canon_log3(value: f64) -> f64 {
    const SLOPE: f64 = 0.36726845;
    const GAIN: f64 = 14.98325;
    0.9 * if value < 0.097465473 {
        -(ten((0.12783901 - value) / SLOPE) - 1.0) / GAIN
    } else if value <= 0.15277891 {
        (value - 0.12512219) / 1.9754798
    } else {
        (ten((value - 0.12240537) / SLOPE) - 1.0) / GAIN
    }
}

/// Fujifilm, "F-Log Data Sheet Ver.1.1" and "F-Log2 Data Sheet Ver.1.0": one formula with two sets of constants.
fn fuji(value: f64, cut: f64, constants: [f64; 6]) -> f64 {
    let [gain, shift, slope, grey, straight, black] = constants;
    if value >= cut {
        (ten((value - grey) / slope) - shift) / gain
    } else {
        (value - black) / straight
    }
}

fn f_log(value: f64) -> f64 {
    let constants = [0.555556, 0.009468, 0.344676, 0.790453, 8.735631, 0.092864];
    fuji(value, 0.100537775223865, constants)
}

fn f_log2(value: f64) -> f64 {
    let constants = [5.555556, 0.064829, 0.245281, 0.384316, 8.799461, 0.092864];
    fuji(value, 0.100686685370811, constants)
}

/// Nikon, "N-Log Specification Document" 1.0.0.
fn n_log(value: f64) -> f64 {
    let code = value * 1023.0;
    if code < 452.0 {
        (code / 650.0).powi(3) - 0.0075
    } else {
        f64::exp((code - 619.0) / 150.0)
    }
}

/// DJI, "White Paper on D-Log and D-Gamut of DJI Cinema Color System". D-Log M is a different,
/// unpublished curve.
fn d_log(value: f64) -> f64 {
    if value > 0.14 {
        (ten(3.89616 * value - 2.27752) - 0.0108) / 0.9892
    } else {
        (value - 0.0929) / 6.025
    }
}

#[cfg(test)]
mod tests {
    use colour::gamut::applied;
    use pixels::colour::apply_to_pixel;
    use pixels::colour::math::narrow;

    use super::*;

    /// 10-bit code values and their reflectances, from the manufacturers' tables as quoted by
    /// colour-science.
    const CODES: [(&str, &[(f64, f64)]); 11] = [
        ("s-log2", &[(90.0, 0.0), (347.0, 0.18), (582.0, 0.9)]),
        ("s-log3", &[(95.0, 0.0), (420.0, 0.18), (598.0, 0.9)]),
        ("s-log3-cine", &[(95.0, 0.0), (420.0, 0.18), (598.0, 0.9)]),
        ("v-log", &[(128.0, 0.0), (433.0, 0.18), (602.0, 0.9)]),
        (
            "canon-log",
            &[(128.0, 0.0), (169.0, 0.02), (351.0, 0.18), (614.0, 0.9)],
        ),
        // Canon's percentages are relative to a white of 0.9.
        (
            "canon-log2",
            &[(95.0, 0.0), (407.0, 0.18), (575.0, 0.9), (797.0, 7.2)],
        ),
        ("canon-log3", &[(128.0, 0.0), (351.0, 0.18)]),
        ("f-log", &[(95.0, 0.0), (470.0, 0.18), (705.0, 0.9)]),
        ("f-log2", &[(95.0, 0.0), (400.0, 0.18), (570.0, 0.9)]),
        ("n-log", &[(372.0, 0.18), (452.0, 0.328), (619.0, 1.0)]),
        ("d-log", &[(95.0, 0.0), (408.0, 0.18), (586.0, 0.9)]),
    ];

    /// Reference values for curves whose specifications give the signal instead of code values.
    const SIGNALS: [(&str, &[(f64, f64)]); 3] = [
        (
            "logc3",
            &[(0.092809, 0.0), (0.149658, 0.010591), (0.391007, 0.18)],
        ),
        (
            "logc4",
            &[(95.0 / 1023.0, 0.0), (0.278396, 0.18), (1.0, 469.8)],
        ),
        (
            "apple-log",
            &[
                (0.150477, 0.0),
                (0.488272, 0.18),
                (0.681686, 0.9),
                (1.0, 12.0),
            ],
        ),
    ];

    #[test]
    fn curves_decode_what_the_makers_publish() {
        // Allow a tolerance, because the manufacturers' tables are rounded to whole code values.
        let check = |name: &str, level: f64, light: f64, step: f64| {
            let curve = find(name).unwrap();
            let (below, above) = (curve.light(level - step), curve.light(level + step));
            assert!(
                below <= light && light <= above,
                "{name} at {level}: {below} to {above}"
            );
        };
        for (name, codes) in CODES {
            for (code, light) in codes {
                check(name, code / 1023.0, *light, 0.6 / 1023.0);
            }
        }
        for (name, signals) in SIGNALS {
            for (signal, light) in signals {
                check(name, *signal, *light, 0.0005);
            }
        }
        assert_eq!(CODES.len() + SIGNALS.len(), ALL.len());
    }

    /// Passes the manufacturers' values through the step that workers apply to frames.
    #[test]
    fn both_ranges_give_the_published_light() {
        let tables = CODES.into_iter().map(|it| (it, true));
        for ((name, values), is_code) in tables.chain(SIGNALS.map(|it| (it, false))) {
            let lut = super::super::lut(find(name).unwrap());
            for is_full_range in [false, true] {
                let steps = colour::video::lut::steps(&lut, None, is_full_range).unwrap();
                for (value, light) in values {
                    let level = match (is_code, is_full_range) {
                        (true, true) => value / 1023.0,
                        (true, false) => (value - 64.0) / 876.0,
                        (false, _) => *value,
                    };

                    let found = f64::from(apply_to_pixel(&steps, [narrow(level); 3])[1]);
                    let [expected, ..] = super::super::table::to_display([*light; 3]);
                    assert!(
                        (found - expected).abs() < 2.0 / 255.0,
                        "{name} at {value}, full range {is_full_range}: {found} for {expected}"
                    );
                }
            }
        }
    }

    #[test]
    fn colours_become_those_of_bt_709() {
        for curve in ALL {
            for value in applied(&curve.to_bt709(), [0.18; 3]) {
                assert!((value - 0.18).abs() < 1e-10, "{}", curve.name);
            }
        }
        let check = |name: &str, published: Matrix| {
            let found = find(name).unwrap().to_bt709();
            for (found, published) in found.iter().flatten().zip(published.iter().flatten()) {
                assert!(
                    (found - published).abs() < 5e-4,
                    "{name}: {found} {published}"
                );
            }
        };
        check(
            "d-log",
            [
                [1.6746, -0.5797, -0.0949],
                [-0.0981, 1.334, -0.2359],
                [-0.041, -0.243, 1.284],
            ],
        );
        check(
            "f-log",
            [
                [1.6605, -0.5876, -0.0728],
                [-0.1246, 1.1329, -0.0083],
                [-0.0182, -0.1006, 1.1187],
            ],
        );
    }
}
