//! Applies a studio's LUT to the frames of an image sequence.

use pixels::colour::Step;
use protocol::preset::Lut;

use crate::math::{self, CHUNK, HALF_MAX, Planes};
use crate::space::Curve;
use crate::{Error, video};

#[derive(Debug)]
pub(crate) struct Table(Vec<Step>);

impl Table {
    pub(crate) fn new(lut: &Lut) -> Result<Self, Error> {
        video::lut::steps(lut, None, true).map(Self)
    }

    /// Clips a chunk to the LUT's domain, and writes its codes. Overwrites `planes`.
    pub(crate) fn apply<const N: usize>(&self, planes: &mut Planes, out: &mut [[u8; N]]) {
        pixels::colour::apply(&self.0, planes);
        for (channel, plane) in planes.iter().enumerate() {
            for (pixel, value) in out.iter_mut().zip(plane) {
                pixel[channel] = code(*value, 255.0)[0];
            }
        }
    }

    /// Like [`Self::apply`], with 16-bit codes.
    pub(crate) fn apply_deep(&self, planes: &mut Planes, out: &mut [[u16; 3]]) {
        pixels::colour::apply(&self.0, planes);
        for (channel, plane) in planes.iter().enumerate() {
            for (pixel, value) in out.iter_mut().zip(plane) {
                pixel[channel] = u16::from_le_bytes(code(*value, 65535.0));
            }
        }
    }
}

/// The little-endian code of `value`, where 1 has the code `white`.
#[inline]
fn code(value: f32, white: f32) -> [u8; 2] {
    let [low, high, ..] = math::round(math::clamp(value, 0.0, 1.0) * white).to_le_bytes();
    [low, high]
}

/// Encodes linear light with the curve that a LUT or a grade expects.
///
/// The table inverts the decoding curve numerically. It is indexed by the bits of a float, which
/// gives it 32 steps per stop.
#[derive(Debug)]
pub(crate) struct Shaper {
    /// The signal at each step: first for positive light, then for negative light.
    signals: Vec<f32>,
}

impl Shaper {
    /// Below this level, the steps are linear.
    const OFFSET: f32 = 1.0 / 1_048_576.0;
    const FRACTION_BITS: u32 = 18;

    /// The number of steps for each sign: 36 stops up to 2¹⁶, and the end of the last one.
    const STEPS: u32 = 36 * 32 + 1;

    pub(crate) fn new(curve: Curve) -> Self {
        Self::tabulate(|light| math::bisect(-0.5, 1.5, |signal| curve(signal.into()) >= light))
    }

    /// Unlike [`Self::new`], this keeps all negative light, which a grade's saturation mixes into
    /// the other channels. Source: Academy S-2016-001.
    pub(crate) fn acescct() -> Self {
        Self::tabulate(|light| {
            math::narrow(if light > 0.0078125 {
                (light.log2() + 9.72) / 17.52
            } else {
                10.5402377416545 * light + 0.0729055341958355
            })
        })
    }

    fn tabulate(encode: impl Fn(f64) -> f32) -> Self {
        let signal = |index: u32| {
            let bits = Self::OFFSET.to_bits() + ((index % Self::STEPS) << Self::FRACTION_BITS);
            let magnitude = f64::from(f32::from_bits(bits) - Self::OFFSET);
            let light = if index < Self::STEPS {
                magnitude
            } else {
                -magnitude
            };
            encode(light)
        };
        Self {
            signals: (0..2 * Self::STEPS).map(signal).collect(),
        }
    }

    pub(crate) fn apply(&self, planes: &mut Planes) {
        let one = 1 << Self::FRACTION_BITS;
        for plane in planes {
            let mut steps = [0; CHUNK];
            for (value, step) in plane.iter_mut().zip(&mut steps) {
                let magnitude = math::min(value.abs(), HALF_MAX);
                let bits = (magnitude + Self::OFFSET)
                    .to_bits()
                    .wrapping_sub(Self::OFFSET.to_bits());
                *step = bits / one + if *value < 0.0 { Self::STEPS } else { 0 };
                *value = math::float(bits % one) / math::float(one);
            }
            for (value, step) in plane.iter_mut().zip(steps) {
                let ends = &self.signals[step as usize..step as usize + 2];
                *value = math::lerp(ends[0], ends[1], *value);
            }
        }
    }
}
