//! Pure: tone mapping of HDR, and gamut mapping of BT.2020, to SDR in BT.709.
//!
//! The light of a pixel is computed in nits by ITU-R BT.2100, compressed by the curve of BT.2390
//! (5.4), converted from BT.2020 to BT.709 primaries, and encoded for a BT.1886 display. Diffuse
//! white, 203 nits by BT.2408, becomes nearly SDR white, as graders expect; highlights are
//! compressed into the range above it.
//!
//! This is computed once for a 3D LUT; each pixel is then looked up and interpolated.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use pixels::colour::{Lut, Step};

use crate::curves;
use crate::gamut::{self, Gamut};
use crate::math::{self, Matrix, Rgb};

/// Transfer function of the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transfer {
    /// PQ (SMPTE ST 2084).
    Pq,
    /// HLG (ARIB STD-B67) on a display of 1000 nits.
    Hlg,
    /// SDR; only the primaries are those of BT.2020.
    Sdr,
    /// SDR with the curve of sRGB (IEC 61966-2-1).
    Srgb,
}

/// Colour primaries of the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Primaries {
    Bt2020,
    P3,
    Bt709,
}

/// Properties of the source.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Source {
    pub transfer: Transfer,
    pub primaries: Primaries,
    /// Peak luminance in nits.
    pub peak: f32,
}

/// Luminance of diffuse white in nits (ITU-R BT.2408, 2.1), which SDR white stands for.
const DIFFUSE_WHITE: f32 = 203.0;
/// Peak luminance of the display for HLG, and for PQ where the source does not specify it.
pub const DEFAULT_PEAK: f32 = 1000.0;
/// Gamma of an SDR display (ITU-R BT.1886).
const GAMMA: f32 = 2.4;

/// The step that converts the R′G′B′ of `source` to SDR in BT.709. It takes a while to compute.
pub fn step(source: Source) -> Step {
    let gamut = Gamut::bradford(match source.primaries {
        Primaries::Bt2020 => gamut::BT2020,
        Primaries::P3 => gamut::P3,
        Primaries::Bt709 => gamut::BT709,
    });
    let to_bt709 = Matrix::new(gamut.to(&Gamut::REC709));
    Step::Lut(Lut::from_fn(&|rgb| source.to_sdr(rgb, &to_bt709)))
}

/// Decodes PQ (ST 2084) to a fraction of 10 000 nits.
fn pq_to_light(code: f32) -> f32 {
    let power = code.max(0.0).powf(1.0 / PQ_M2);
    ((power - PQ_C1).max(0.0) / (PQ_C2 - PQ_C3 * power)).powf(1.0 / PQ_M1)
}

/// Encodes a fraction of 10 000 nits as PQ (ST 2084).
fn light_to_pq(light: f32) -> f32 {
    let power = light.max(0.0).powf(PQ_M1);
    ((PQ_C1 + PQ_C2 * power) / (1.0 + PQ_C3 * power)).powf(PQ_M2)
}

const PQ_M1: f32 = 2610.0 / 16384.0;
const PQ_M2: f32 = 2523.0 / 4096.0 * 128.0;
const PQ_C1: f32 = 3424.0 / 4096.0;
const PQ_C2: f32 = 2413.0 / 4096.0 * 32.0;
const PQ_C3: f32 = 2392.0 / 4096.0 * 32.0;

/// Decodes HLG to scene light from 0 to 1 (BT.2100, table 5).
fn hlg_to_scene(code: f32) -> f32 {
    const A: f32 = 0.178_832_77;
    const B: f32 = 1.0 - 4.0 * A;
    const C: f32 = 0.559_910_7;
    let code = code.clamp(0.0, 1.0);
    if code <= 0.5 {
        code * code / 3.0
    } else {
        (((code - C) / A).exp() + B) / 12.0
    }
}

/// Contribution of each primary to the luminance.
const BT2020_LUMA: Rgb = [0.2627, 0.6780, 0.0593];
const BT709_LUMA: Rgb = [0.2126, 0.7152, 0.0722];

fn luminance(light: Rgb, luma: Rgb) -> f32 {
    light
        .iter()
        .zip(luma)
        .map(|(light, share)| light * share)
        .sum()
}

impl Source {
    /// Converts non-linear RGB to linear light, where 1 is SDR white.
    fn to_linear(self, rgb: Rgb) -> Rgb {
        match self.transfer {
            Transfer::Pq => rgb.map(|code| pq_to_light(code) * 10_000.0 / DIFFUSE_WHITE),
            Transfer::Hlg => {
                let scene = rgb.map(hlg_to_scene);
                // The system gamma of a display of 1000 nits is 1.2 (BT.2100, note 5f).
                let gain = luminance(scene, BT2020_LUMA).max(1e-6).powf(0.2);
                scene.map(|light| light * gain * DEFAULT_PEAK / DIFFUSE_WHITE)
            }
            Transfer::Sdr => rgb.map(|code| code.clamp(0.0, 1.0).powf(GAMMA)),
            Transfer::Srgb => rgb.map(|code| math::narrow(curves::srgb(code.into()))),
        }
    }

    /// The tone mapping curve of BT.2390, 5.4.1: it keeps dark values, and rolls off towards the
    /// peak.
    fn tone_map(self, light: f32) -> f32 {
        if matches!(self.transfer, Transfer::Sdr | Transfer::Srgb) || self.peak <= DIFFUSE_WHITE {
            return light.min(1.0);
        }
        let top = light_to_pq(self.peak / 10_000.0);
        let most = light_to_pq(DIFFUSE_WHITE / 10_000.0) / top;
        let at = (light_to_pq(light * DIFFUSE_WHITE / 10_000.0) / top).min(1.0);
        let knee = 1.5 * most - 0.5;
        let rolled_off = if at < knee {
            at
        } else {
            let t = (at - knee) / (1.0 - knee);
            let (t2, t3) = (t * t, t * t * t);
            (2.0 * t3 - 3.0 * t2 + 1.0) * knee
                + (t3 - 2.0 * t2 + t) * (1.0 - knee)
                + (3.0 * t2 - 2.0 * t3) * most
        };
        pq_to_light(rolled_off * top) * 10_000.0 / DIFFUSE_WHITE
    }

    /// Converts non-linear RGB of the source to that of SDR.
    fn to_sdr(self, rgb: Rgb, to_bt709: &Matrix) -> Rgb {
        let light = self.to_linear(rgb);
        let brightest = light.iter().copied().fold(0.0, f32::max);
        // The same factor for all three components preserves the hue.
        let share = if brightest > 1e-6 {
            self.tone_map(brightest) / brightest
        } else {
            1.0
        };
        let bt2020 = light.map(|light| light * share);
        // Clip colours outside the BT.709 gamut to its boundary.
        let mut sdr = to_bt709.apply(bt2020).map(|light| light.max(0.0));
        // Colours that are too bright are desaturated towards grey of the same luminance: clipping
        // each component would change the hue.
        let grey = luminance(sdr, BT709_LUMA).min(1.0);
        let brightest = sdr.iter().copied().fold(0.0, f32::max);
        let keep = if brightest > 1.0 {
            (1.0 - grey) / (brightest - grey)
        } else {
            1.0
        };
        sdr = sdr.map(|colour| (grey + (colour - grey) * keep).clamp(0.0, 1.0));
        sdr.map(|colour| colour.powf(1.0 / GAMMA))
    }
}

#[cfg(test)]
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "code values are rounded"
)]
mod tests {
    use pixels::stage::{Description, Layout, Model, Plane, Stage, Subsampling};

    use super::*;

    const PQ: Source = Source {
        transfer: Transfer::Pq,
        primaries: Primaries::Bt2020,
        peak: DEFAULT_PEAK,
    };

    /// 10-bit code value of a grey with this luminance.
    fn pq_code(nits: f32) -> u16 {
        (64.0 + 876.0 * light_to_pq(nits / 10_000.0)).round() as u16
    }

    /// The 8-bit BT.709 pixel for a 10-bit BT.2020 pixel in the limited range.
    fn mapped(step: &Step, pixel: [u16; 3]) -> [u8; 3] {
        let chroma = [Subsampling::Full; 2];
        let layout = |kr_kb, depth| Layout::planar(1, 1, Model::Yuv { kr_kb, chroma }, depth);
        let description = Description {
            colour: vec![step.clone()],
            ..Description::new(layout((0.2627, 0.0593), 10), layout((0.2126, 0.0722), 8))
        };

        let (input, mut output, stride) = (pixel.map(u16::to_le_bytes), [[0]; 3], 2);
        let from = input.each_ref().map(|word| Plane {
            bytes: &word[..],
            stride,
        });
        let mut to = output.each_mut().map(|byte| Plane {
            bytes: &mut byte[..],
            stride,
        });
        Stage::new(&description, 1)
            .unwrap()
            .run(&from, &mut to)
            .unwrap();
        output.map(|[byte]| byte)
    }

    #[test]
    fn code_values_have_the_luminance_of_the_standards() {
        // BT.2408, table 1: 58 % of PQ are 203 nits, 38 % are 26.
        assert!((pq_to_light(0.58) * 10_000.0 - 203.0).abs() < 4.0);
        assert!((pq_to_light(0.38) * 10_000.0 - 26.0).abs() < 1.0);
        assert!((light_to_pq(1.0) - 1.0).abs() < 1e-4);
        // 75 % of HLG are 203 nits on a display of 1000 nits.
        let hlg = Source {
            transfer: Transfer::Hlg,
            ..PQ
        };
        let white = hlg.to_linear([0.75; 3]);
        assert!((white[1] - 1.0).abs() < 0.02, "{white:?}");
    }

    #[test]
    fn greys_stay_grey_and_keep_their_order() {
        let lut = step(PQ);
        let mut before = 0;
        for code in 64..=940 {
            let [y, cb, cr] = mapped(&lut, [code, 512, 512]);
            assert!(y >= before, "{code}");
            assert!(
                cb.abs_diff(128) <= 1 && cr.abs_diff(128) <= 1,
                "{code}: {cb} {cr}"
            );
            before = y;
        }
        assert_eq!(mapped(&lut, [64, 512, 512]), [16, 128, 128]);
        // 1000 nits are white, and higher values are not brighter.
        assert!(mapped(&lut, [pq_code(1000.0), 512, 512])[0] >= 234);
        assert!(mapped(&lut, [940, 512, 512])[0] >= 234);
    }

    #[test]
    fn grey_card_and_diffuse_white_have_sdr_levels() {
        let lut = step(PQ);
        // An 18 % grey card has 26 nits. BT.709 encodes it as 41 to 43 %, which is 106 to 110.
        let card = mapped(&lut, [pq_code(26.0), 512, 512])[0];
        assert!((104..=112).contains(&card), "{card}");
        // Diffuse white leaves room for highlights, but still looks white.
        let white = mapped(&lut, [pq_code(203.0), 512, 512])[0];
        assert!((205..=225).contains(&white), "{white}");
    }

    #[test]
    fn colours_within_bt709_are_preserved() {
        // Red, green and blue of BT.709 at 50 nits, in BT.2020 primaries. That is below the knee of
        // the curve.
        const BT709_TO_BT2020: [Rgb; 3] = [
            [0.6274, 0.3293, 0.0433],
            [0.0691, 0.9195, 0.0114],
            [0.0164, 0.0880, 0.8956],
        ];
        let lut = step(PQ);
        // Half-saturated colours, as cameras record them, and fully saturated ones, for which one
        // step of the LUT is large.
        for (sdr, tolerance) in [
            ([1.0, 0.3, 0.3], 2.5),
            ([0.3, 1.0, 0.3], 2.5),
            ([0.3, 0.3, 1.0], 2.5),
            ([0.9, 0.6, 0.45], 2.5),
            ([1.0, 0.0, 0.0], 14.0),
            ([0.0, 1.0, 0.0], 14.0),
            ([0.0, 0.0, 1.0], 14.0),
        ] {
            let nits = BT709_TO_BT2020.map(|row| luminance(sdr, row) * 50.0);
            let [r, g, b] = nits.map(|nits| light_to_pq(nits / 10_000.0));
            let y = luminance([r, g, b], BT2020_LUMA);
            let code = |value: f32, scale: f32, zero: f32| (zero + scale * value).round() as u16;
            let source = [
                code(y, 876.0, 64.0),
                code((b - y) / 1.8814, 896.0, 512.0),
                code((r - y) / 1.4746, 896.0, 512.0),
            ];
            let level = (50.0_f32 / DIFFUSE_WHITE).powf(1.0 / GAMMA);
            let [r, g, b] = sdr.map(|colour: f32| colour.powf(1.0 / GAMMA) * level);
            let y = luminance([r, g, b], BT709_LUMA);
            let expected = [
                16.0 + 219.0 * y,
                128.0 + 224.0 * (b - y) / 1.8556,
                128.0 + 224.0 * (r - y) / 1.5748,
            ];
            let got = mapped(&lut, source).map(f32::from);
            for (got, expected) in got.iter().zip(expected) {
                assert!(
                    (got - expected).abs() < tolerance,
                    "{sdr:?}: {got} {expected}"
                );
            }
        }
    }

    #[test]
    fn colours_outside_bt709_keep_their_hue() {
        let lut = step(PQ);
        // Pure green of BT.2020 at 100 nits is outside the BT.709 gamut. It must remain a strong
        // green.
        let level = light_to_pq(0.01);
        let y = 0.678 * level;
        let code = |value: f32, scale: f32, zero: f32| (zero + scale * value).round() as u16;
        let green = [
            code(y, 876.0, 64.0),
            code(-y / 1.8814, 896.0, 512.0),
            code(-y / 1.4746, 896.0, 512.0),
        ];
        let [y, cb, cr] = mapped(&lut, green);
        assert!(y > 100 && cb < 75 && cr < 60, "{y} {cb} {cr}");
    }

    #[test]
    fn sdr_in_bt2020_keeps_its_luma() {
        let bt2020 = Source {
            transfer: Transfer::Sdr,
            ..PQ
        };
        let lut = step(bt2020);
        for (code, expected) in [(64, 16_u8), (502, 126), (940, 235)] {
            let [y, cb, cr] = mapped(&lut, [code, 512, 512]);
            assert!(y.abs_diff(expected) <= 1, "{code}: {y}");
            assert_eq!((cb, cr), (128, 128));
        }
    }

    #[test]
    fn srgb_keeps_its_light_on_a_bt1886_display() {
        let steps = [step(Source {
            transfer: Transfer::Srgb,
            primaries: Primaries::Bt709,
            ..PQ
        })];
        // The sRGB codes of 1 %, 18 % and 100 % of white.
        let found = pixels::colour::apply_to_pixel(&steps, [0.0999, 0.4614, 1.0]);
        for (found, light) in found.into_iter().zip([0.01_f32, 0.18, 1.0]) {
            assert!((found - light.powf(1.0 / GAMMA)).abs() < 1e-3, "{light}");
        }
    }
}
