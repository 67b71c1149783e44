//! Applies an ASC CDL, like the "no clamp" style that OpenColorIO uses by default.

use protocol::grade::{Cdl, Decimal};

use crate::math::{self, HALF_MAX, Planes, Rgb};

/// The weights of Rec.709, which the ASC specifies for every colour space.
const LUMA: Rgb = [0.2126, 0.7152, 0.0722];

/// An ASC CDL in floating point.
#[derive(Debug, Clone, Copy)]
pub struct Grade {
    slope: Rgb,
    offset: Rgb,
    /// `None` if it is 1 for all channels, which is common and much faster.
    power: Option<Rgb>,
    saturation: f32,
}

impl Grade {
    pub fn new(cdl: &Cdl) -> Self {
        let float = |number: Decimal| math::narrow(number.into());
        Self {
            slope: cdl.slope.map(float),
            offset: cdl.offset.map(float),
            power: (cdl.power != Cdl::IDENTITY.power).then(|| cdl.power.map(float)),
            saturation: float(cdl.saturation),
        }
    }

    pub(crate) fn apply(&self, pixel: Rgb) -> Rgb {
        let rgb: Rgb = std::array::from_fn(|at| {
            let value = pixel[at] * self.slope[at] + self.offset[at];
            match self.power {
                Some(power) if value > 0.0 => math::min(value.powf(power[at]), HALF_MAX),
                _ => value,
            }
        });
        let luma = LUMA[0] * rgb[0] + LUMA[1] * rgb[1] + LUMA[2] * rgb[2];
        rgb.map(|value| math::lerp(luma, value, self.saturation))
    }

    pub(crate) fn apply_to_planes(&self, [red, green, blue]: &mut Planes) {
        for ((red, green), blue) in red.iter_mut().zip(green).zip(blue) {
            [*red, *green, *blue] = self.apply([*red, *green, *blue]);
        }
    }
}
