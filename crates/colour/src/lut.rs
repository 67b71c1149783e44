//! Applies a studio's LUT with tetrahedral interpolation.

use protocol::preset::Lut;

use crate::math::{self, CHUNK, HALF_MAX, Interval, Planes, Tetrahedra};
use crate::space::Curve;

#[derive(Debug)]
pub(crate) struct Table {
    size: u32,
    domain: Interval,
    /// Code values from 0 to 255. Red varies fastest.
    entries: Vec<[f32; 4]>,
}

impl Table {
    /// `lut` must have passed [`Lut::check`].
    pub(crate) fn new(lut: &Lut) -> Self {
        let entries = lut.table.as_chunks().0.iter();
        let entries = entries
            .map(|&[red, green, blue]| [red, green, blue, 0].map(|value| f32::from(value) / 257.0));
        Self {
            size: lut.size.into(),
            domain: Interval::new(lut.input.levels(true)),
            entries: entries.collect(),
        }
    }

    /// Clips a chunk to the LUT's domain, and writes its codes.
    pub(crate) fn apply<const N: usize>(&self, planes: &Planes, out: &mut [[u8; N]]) {
        for (pixel, codes) in out.iter_mut().zip(&self.codes(planes, 1.0)) {
            for channel in 0..3 {
                pixel[channel] = codes[channel].to_le_bytes()[0];
            }
        }
    }

    /// Like [`Self::apply`], with 16-bit codes.
    pub(crate) fn apply_deep(&self, planes: &Planes, out: &mut [[u16; 3]]) {
        for (pixel, codes) in out.iter_mut().zip(&self.codes(planes, 257.0)) {
            *pixel = [0, 1, 2].map(|channel| u16::try_from(codes[channel]).unwrap_or(u16::MAX));
        }
    }

    /// The 8-bit codes of a chunk, multiplied by `gain` before they are rounded.
    #[inline]
    fn codes(&self, planes: &Planes, gain: f32) -> [[u32; 4]; CHUNK] {
        let strides = [1, self.size, self.size * self.size];
        let diagonal = strides.iter().sum();
        let cells = math::float(self.size - 1);
        let mut origins = [0; CHUNK];
        let mut fractions = [[0.0; CHUNK]; 3];
        for axis in 0..3 {
            for at in 0..CHUNK {
                let position = math::clamp(self.domain.fraction(planes[axis][at]), 0.0, 1.0);
                let (cell, fraction) = math::split(position * cells, cells);
                origins[at] += cell * strides[axis];
                fractions[axis][at] = fraction;
            }
        }
        let tetrahedra = Tetrahedra::new(&fractions, strides);
        let mut codes = [[0; 4]; CHUNK];
        for (at, codes) in codes.iter_mut().enumerate() {
            let entry = |offset: u32| self.entries[(origins[at] + offset) as usize];
            // Adding a little keeps rounding errors around 0 positive.
            *codes = tetrahedra
                .get(at)
                .interpolate(diagonal, entry)
                .map(|code| math::round((code + 0.001) * gain));
        }
        codes
    }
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
