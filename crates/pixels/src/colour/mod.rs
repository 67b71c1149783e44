//! The steps that change the colour of each pixel: a matrix, an ASC CDL and a 3D LUT.

mod lut;
pub mod math;

use fearless_simd::{Level, Simd, dispatch};

pub use self::lut::{Lut, Tetrahedra, Tetrahedron};
use self::math::{CHUNK, Planes, Rgb};

/// One change to the three components of every pixel.
#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    /// Each row has the weights of the three components, and an offset.
    Matrix([[f32; 4]; 3]),
    Grade(Grade),
    Lut(Lut),
}

impl Step {
    /// Maps `first` to 0 and `last` to 1. `None` if they are 0 and 1 already.
    pub fn normalise([first, last]: [f64; 2]) -> Option<Self> {
        let [gain, offset] = [1.0, -first].map(|it| math::narrow(it / (last - first)));
        (first != 0.0 || (last - 1.0).abs() > f64::EPSILON).then_some(Self::Matrix([
            [gain, 0.0, 0.0, offset],
            [0.0, gain, 0.0, offset],
            [0.0, 0.0, gain, offset],
        ]))
    }
}

/// An ASC CDL, like the "no clamp" style that OpenColorIO uses by default.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Grade {
    pub slope: Rgb,
    pub offset: Rgb,
    /// `None` if it is 1 for all channels, which is common and faster.
    pub power: Option<Rgb>,
    pub saturation: f32,
}

/// Applies `steps` to a chunk of pixels.
pub fn apply(steps: &[Step], planes: &mut Planes) {
    dispatch!(Level::new(), simd => apply_inline(simd, steps, planes));
}

/// Like [`apply`], for a single pixel.
pub fn apply_to_pixel(steps: &[Step], pixel: Rgb) -> Rgb {
    let mut planes = pixel.map(|value| [value; CHUNK]);
    apply(steps, &mut planes);
    planes.map(|plane| plane[0])
}

/// Like [`apply`], with the instructions that the caller has chosen.
#[inline(always)]
pub(crate) fn apply_inline<S: Simd>(simd: S, steps: &[Step], planes: &mut Planes) {
    for step in steps {
        match step {
            Step::Matrix(rows) => multiply(*rows, planes),
            Step::Grade(grade) => grade.apply(planes),
            Step::Lut(lut) => lut.apply(simd, planes),
        }
    }
}

#[inline(always)]
fn multiply(rows: [[f32; 4]; 3], planes: &mut Planes) {
    for at in 0..CHUNK {
        let [red, green, blue] = [planes[0][at], planes[1][at], planes[2][at]];
        for (plane, row) in planes.iter_mut().zip(rows) {
            plane[at] = row[0] * red + row[1] * green + row[2] * blue + row[3];
        }
    }
}

impl Grade {
    #[inline(always)]
    fn apply(self, planes: &mut Planes) {
        for (channel, plane) in planes.iter_mut().enumerate() {
            for value in plane.iter_mut() {
                *value = *value * self.slope[channel] + self.offset[channel];
            }
            if let Some(power) = self.power {
                for value in plane {
                    let raised = math::power(*value, power[channel]);
                    *value = if *value > 0.0 { raised } else { *value };
                }
            }
        }

        for at in 0..CHUNK {
            // The ASC specifies the weights of Rec.709 for every colour space.
            let luma = 0.2126 * planes[0][at] + 0.7152 * planes[1][at] + 0.0722 * planes[2][at];
            for plane in planes.iter_mut() {
                plane[at] = math::lerp(luma, plane[at], self.saturation);
            }
        }
    }
}
