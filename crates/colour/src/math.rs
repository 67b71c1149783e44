//! Single-precision helpers, written so that the compiler can vectorise loops over them.

pub(crate) use pixels::colour::math::*;

use crate::gamut;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Matrix([Rgb; 3]);

impl Matrix {
    pub(crate) fn new(matrix: gamut::Matrix) -> Self {
        Self(matrix.map(|row| row.map(narrow)))
    }

    #[inline]
    pub(crate) fn apply(&self, [red, green, blue]: Rgb) -> Rgb {
        let dot = |row: Rgb| row[0] * red + row[1] * green + row[2] * blue;
        [dot(self.0[0]), dot(self.0[1]), dot(self.0[2])]
    }

    pub(crate) fn apply_to_planes(self, [red, green, blue]: &mut Planes) {
        for ((red, green), blue) in red.iter_mut().zip(green).zip(blue) {
            [*red, *green, *blue] = self.apply([*red, *green, *blue]);
        }
    }
}

/// Finds by bisection the point between `low` and `high` at which `is_past` becomes true.
pub(crate) fn bisect(mut low: f32, mut high: f32, is_past: impl Fn(f32) -> bool) -> f32 {
    for _ in 0..20 {
        let middle = low.midpoint(high);
        if is_past(middle) {
            high = middle;
        } else {
            low = middle;
        }
    }
    high
}
