//! Decodes rows of samples to finite floats, using lookup tables that are built on first use.

use std::sync::OnceLock;

use crate::math::{self, CHUNK, HALF_MAX, Planes};
use crate::space::Curve;

/// The red, green and blue samples of a row, as three planes of the same length.
#[derive(Debug, Clone, Copy)]
pub enum Row<'a> {
    /// The bits of half floats.
    F16([&'a [u16]; 3]),
    F32([&'a [f32]; 3]),
    /// Integers of `bits` bits, 1 to 16. Larger values count as the maximum.
    Integer {
        planes: [&'a [u16]; 3],
        bits: u8,
    },
}

/// A value for every 16-bit sample.
type Table = Box<[f32; 1 << 16]>;

#[derive(Debug)]
pub(crate) struct Decoder {
    curve: Option<Curve>,
    halves: OnceLock<Table>,
    /// Indexed by the bit depth minus 1.
    integers: [OnceLock<Table>; 16],
}

impl Decoder {
    pub(crate) fn new(curve: Option<Curve>) -> Self {
        Self {
            curve,
            halves: OnceLock::new(),
            integers: Default::default(),
        }
    }

    /// Decodes the chunk of `row` that begins at `start`. Values past the row's end are not set.
    pub(crate) fn decode(&self, row: Row<'_>, start: usize, out: &mut Planes) {
        match row {
            Row::F16(planes) => look_up(self.halves(), planes, start, out),
            Row::Integer { planes, bits } => look_up(self.integers(bits), planes, start, out),
            Row::F32(planes) => {
                for (plane, out) in planes.into_iter().zip(out) {
                    self.decode_floats(&plane[start..], out);
                }
            }
        }
    }

    fn decode_floats(&self, samples: &[f32], out: &mut [f32; CHUNK]) {
        let pairs = out.iter_mut().zip(samples);
        if self.curve.is_none() {
            pairs.for_each(|(out, sample)| *out = finite(*sample));
            return;
        }
        let table = self.integers(16);
        for (out, sample) in pairs {
            *out = if (0.0..=1.0).contains(sample) {
                let (cell, fraction) = math::split(sample * 65535.0, 65535.0);
                math::lerp(table[cell as usize], table[cell as usize + 1], fraction)
            } else {
                self.light(*sample)
            };
        }
    }

    fn light(&self, sample: f32) -> f32 {
        let sample = finite(sample);
        self.curve.map_or(sample, |curve| {
            math::narrow(curve(sample.into())).clamp(-HALF_MAX, HALF_MAX)
        })
    }

    fn halves(&self) -> &Table {
        self.halves.get_or_init(|| {
            table(
                (0..=u16::MAX)
                    .map(|bits| self.light(from_half(bits)))
                    .collect(),
            )
        })
    }

    fn integers(&self, bits: u8) -> &Table {
        let bits = bits.clamp(1, 16);
        self.integers[usize::from(bits - 1)].get_or_init(|| {
            let top = u16::MAX >> (16 - bits);
            let levels = (0..=top).map(|code| f32::from(code) / f32::from(top));
            let mut values: Vec<f32> = levels.map(|level| self.light(level)).collect();
            values.resize(1 << 16, self.light(1.0));
            table(values)
        })
    }
}

fn table(values: Vec<f32>) -> Table {
    values
        .try_into()
        .expect("there is a value for every sample")
}

fn look_up(table: &Table, planes: [&[u16]; 3], start: usize, out: &mut Planes) {
    for (plane, out) in planes.into_iter().zip(out) {
        for (out, sample) in out.iter_mut().zip(&plane[start..]) {
            *out = table[usize::from(*sample)];
        }
    }
}

/// Replaces NaN and negative infinity with 0, and clamps to the range of half floats.
#[inline]
fn finite(sample: f32) -> f32 {
    if sample > f32::NEG_INFINITY {
        math::clamp(sample, -HALF_MAX, HALF_MAX)
    } else {
        0.0
    }
}

pub(crate) fn from_half(bits: u16) -> f32 {
    let magnitude = match bits & 0x7fff {
        0x7c00 => f32::INFINITY,
        0x7c01.. => f32::NAN,
        subnormal @ ..0x400 => f32::from(subnormal) / 16_777_216.0,
        normal => f32::from_bits((u32::from(normal) << 13) + ((127 - 15) << 23)),
    };
    if bits & 0x8000 == 0 {
        magnitude
    } else {
        -magnitude
    }
}
