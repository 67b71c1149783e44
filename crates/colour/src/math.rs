//! Single-precision helpers, written so that the compiler can vectorise loops over them.

use std::hint::select_unpredictable;

use crate::gamut;

/// The number of pixels that pass through each step together. They fit into the L1 cache.
pub(crate) const CHUNK: usize = 128;
/// The largest half float. Brighter light is clamped to it.
pub(crate) const HALF_MAX: f32 = 65504.0;

pub(crate) type Rgb = [f32; 3];
/// The red, green and blue values of a chunk.
pub(crate) type Planes = [[f32; CHUNK]; 3];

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

/// The values that the fractions 0 and 1 stand for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Interval {
    first: f32,
    length: f32,
}

impl Interval {
    pub(crate) const UNIT: Self = Self {
        first: 0.0,
        length: 1.0,
    };

    pub(crate) fn new([first, last]: [f64; 2]) -> Self {
        Self {
            first: narrow(first),
            length: narrow(last - first),
        }
    }

    #[inline]
    pub(crate) fn fraction(self, value: f32) -> f32 {
        (value - self.first) / self.length
    }

    #[inline]
    pub(crate) fn value(self, fraction: f32) -> f32 {
        self.first + self.length * fraction
    }
}

#[expect(clippy::cast_possible_truncation, reason = "rounding is intended")]
pub(crate) fn narrow(value: f64) -> f32 {
    value as f32
}

/// The smaller value. Unlike `f32::min`, this is a single instruction.
#[inline]
pub(crate) fn min(value: f32, limit: f32) -> f32 {
    if value < limit { value } else { limit }
}

#[inline]
pub(crate) fn max(value: f32, limit: f32) -> f32 {
    if value > limit { value } else { limit }
}

/// Clamps `value`; NaN becomes `low`.
#[inline]
pub(crate) fn clamp(value: f32, low: f32, high: f32) -> f32 {
    min(max(value, low), high)
}

/// Rounds a value from 0 to 2²² to an integer. Unlike a cast, this vectorises.
#[inline]
pub(crate) fn round(value: f32) -> u32 {
    (value + 8_388_608.0).to_bits() & 0x7f_ffff
}

/// Splits a position from 0 to `cells` into a cell and the fraction within it.
#[inline]
pub(crate) fn split(position: f32, cells: f32) -> (u32, f32) {
    let cell = round(clamp(position - 0.5, 0.0, cells - 1.0));
    (cell, position - float(cell))
}

#[inline]
#[expect(clippy::cast_precision_loss, reason = "callers pass less than 2²⁴")]
pub(crate) fn float(value: u32) -> f32 {
    value.cast_signed() as f32
}

#[inline]
pub(crate) fn lerp(from: f32, to: f32, fraction: f32) -> f32 {
    from + (to - from) * fraction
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

/// For each pixel of a chunk, the tetrahedron that contains it in a cell of a 3D table.
pub(crate) struct Tetrahedra {
    offsets: [[u32; CHUNK]; 2],
    fractions: Planes,
}

impl Tetrahedra {
    /// Takes the arguments of [`Tetrahedron::new`] for a whole chunk.
    #[inline]
    pub(crate) fn new(points: &Planes, strides: [u32; 3]) -> Self {
        let (mut offsets, mut fractions) = ([[0; CHUNK]; 2], [[0.0; CHUNK]; 3]);
        for at in 0..CHUNK {
            let found = Tetrahedron::new([points[0][at], points[1][at], points[2][at]], strides);
            [offsets[0][at], offsets[1][at]] = found.offsets;
            [fractions[0][at], fractions[1][at], fractions[2][at]] = found.fractions;
        }
        Self { offsets, fractions }
    }

    #[inline]
    pub(crate) fn get(&self, at: usize) -> Tetrahedron {
        let Self { offsets, fractions } = self;
        Tetrahedron {
            offsets: [offsets[0][at], offsets[1][at]],
            fractions: [fractions[0][at], fractions[1][at], fractions[2][at]],
        }
    }
}

/// The tetrahedron that contains a point in a cell of a 3D table.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Tetrahedron {
    /// The offsets of the two corners that are not on the cell's diagonal.
    offsets: [u32; 2],
    /// The point's fractions in descending order.
    fractions: [f32; 3],
}

impl Tetrahedron {
    /// `strides` are the distances between neighbouring table entries along each axis.
    #[inline]
    pub(crate) fn new([red, green, blue]: Rgb, strides: [u32; 3]) -> Self {
        let (low, high) = (min(red, green), max(red, green));
        // Noise makes these comparisons unpredictable, so they must not become branches.
        let first = select_unpredictable(red > green, strides[0], strides[1]);
        let last = strides[0] + strides[1] - first;
        let first = select_unpredictable(blue > high, strides[2], first);
        let last = select_unpredictable(blue < low, strides[2], last);
        Self {
            offsets: [first, strides[0] + strides[1] + strides[2] - last],
            fractions: [max(high, blue), clamp(blue, low, high), min(low, blue)],
        }
    }

    /// Interpolates between the corners. Entries have four lanes to fill a vector register.
    #[inline]
    pub(crate) fn interpolate(self, diagonal: u32, entry: impl Fn(u32) -> [f32; 4]) -> [f32; 4] {
        let (origin, end) = (entry(0), entry(diagonal));
        let (first, second) = (entry(self.offsets[0]), entry(self.offsets[1]));
        let [high, middle, low] = self.fractions;
        std::array::from_fn(|at| {
            origin[at]
                + high * (first[at] - origin[at])
                + middle * (second[at] - first[at])
                + low * (end[at] - second[at])
        })
    }
}
