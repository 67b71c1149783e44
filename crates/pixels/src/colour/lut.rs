//! 3D LUTs, with tetrahedral interpolation. As in the player, grey depends only on grey points.

use std::fmt;
use std::hint::select_unpredictable;
use std::sync::Arc;

use super::math::{CHUNK, Planes, Rgb, clamp, float, max, min, round, split};

/// A table for values from 0 to 1. Input beyond them is clipped. Clones share the table.
#[derive(Clone, PartialEq, Eq)]
pub struct Lut {
    size: u32,
    /// Red and green in one word, and blue in the other, so that a point is read at once.
    points: Arc<[[u32; 2]]>,
}

impl Lut {
    /// `table` has red, green and blue for each of `size`³ points, and red varies fastest. Returns
    /// `None` if it has another length, or if there is no cell.
    pub fn new(size: u8, table: &[u16]) -> Option<Self> {
        let points = table.as_chunks::<3>().0.iter();
        (size >= 2 && table.len() == 3 * usize::from(size).pow(3)).then(|| Self {
            size: size.into(),
            points: points.map(|rgb| pack(rgb.map(u32::from))).collect(),
        })
    }

    /// Tabulates `function` at 65 points on each axis. With 33, saturated colours are visibly off
    /// after a change of gamut.
    pub fn from_fn(function: &dyn Fn(Rgb) -> Rgb) -> Self {
        const SIZE: u32 = 65;

        let point = |index: u32| {
            let rgb = [1, SIZE, SIZE * SIZE].map(|it| float(index / it % SIZE) / float(SIZE - 1));
            pack(function(rgb).map(|value| round(clamp(value, 0.0, 1.0) * 65535.0)))
        };
        Self {
            size: SIZE,
            points: (0..SIZE.pow(3)).map(point).collect(),
        }
    }

    #[inline(always)]
    pub(super) fn apply(&self, planes: &mut Planes) {
        let strides = [1, self.size, self.size * self.size];
        let diagonal = strides[0] + strides[1] + strides[2];
        let cells = float(self.size - 1);

        // Wrapping arithmetic vectorises in builds with overflow checks too.
        let mut origins = [0; CHUNK];
        for (plane, stride) in planes.iter_mut().zip(strides) {
            for (value, origin) in plane.iter_mut().zip(&mut origins) {
                let (cell, fraction) = split(clamp(*value, 0.0, 1.0) * cells, cells);
                *origin = cell.wrapping_mul(stride).wrapping_add(*origin);
                *value = fraction;
            }
        }
        let tetrahedra = Tetrahedra::new(planes, strides);

        let mut corners = [[[0; 2]; CHUNK]; 4];
        let [first, second] = &tetrahedra.offsets;
        let offsets = [&[0; CHUNK], first, second, &[diagonal; CHUNK]];
        for (corner, offsets) in corners.iter_mut().zip(offsets) {
            let mut indices = origins;
            for (index, offset) in indices.iter_mut().zip(offsets) {
                *index = index.wrapping_add(*offset);
            }
            // Only this loop takes one pixel at a time. The compiler unrolls it.
            for (points, indices) in corner.chunks_exact_mut(8).zip(indices.chunks_exact(8)) {
                for (point, index) in points.iter_mut().zip(indices) {
                    *point = self.points[*index as usize];
                }
            }
        }

        for at in 0..CHUNK {
            for (channel, plane) in planes.iter_mut().enumerate() {
                let value = |corner: usize| unpack(corners[corner][at], channel);
                let values = [value(0), value(1), value(2), value(3)];
                plane[at] = tetrahedra.get(at).blend(values) * (1.0 / 65535.0);
            }
        }
    }
}

impl fmt::Debug for Lut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Lut({})", self.size)
    }
}

const fn pack([red, green, blue]: [u32; 3]) -> [u32; 2] {
    [red | green << 16, blue]
}

#[inline(always)]
fn unpack([red_green, blue]: [u32; 2], channel: usize) -> f32 {
    float([red_green & 0xffff, red_green >> 16, blue][channel])
}

/// For each pixel of a chunk, the tetrahedron that contains it in a cell of a 3D table.
#[derive(Debug)]
pub struct Tetrahedra {
    offsets: [[u32; CHUNK]; 2],
    fractions: Planes,
}

impl Tetrahedra {
    /// Takes the arguments of [`Tetrahedron::new`] for a whole chunk.
    #[inline(always)]
    pub fn new(points: &Planes, strides: [u32; 3]) -> Self {
        let (mut offsets, mut fractions) = ([[0; CHUNK]; 2], [[0.0; CHUNK]; 3]);
        for at in 0..CHUNK {
            let found = Tetrahedron::new([points[0][at], points[1][at], points[2][at]], strides);
            [offsets[0][at], offsets[1][at]] = found.offsets;
            [fractions[0][at], fractions[1][at], fractions[2][at]] = found.fractions;
        }
        Self { offsets, fractions }
    }

    #[inline(always)]
    pub fn get(&self, at: usize) -> Tetrahedron {
        let Self { offsets, fractions } = self;
        Tetrahedron {
            offsets: [offsets[0][at], offsets[1][at]],
            fractions: [fractions[0][at], fractions[1][at], fractions[2][at]],
        }
    }
}

/// The tetrahedron that contains a point in a cell of a 3D table.
#[derive(Debug, Clone, Copy)]
pub struct Tetrahedron {
    /// The offsets of the two corners that are not on the cell's diagonal.
    offsets: [u32; 2],
    /// The point's fractions in descending order.
    fractions: [f32; 3],
}

impl Tetrahedron {
    /// `strides` are the distances between neighbouring table entries along each axis.
    #[inline(always)]
    pub fn new([red, green, blue]: Rgb, strides: [u32; 3]) -> Self {
        let (low, high) = (min(red, green), max(red, green));
        // Noise makes these comparisons unpredictable, so they must not become branches.
        let first = select_unpredictable(red > green, strides[0], strides[1]);
        let last = select_unpredictable(red > green, strides[1], strides[0]);
        let first = select_unpredictable(blue > high, strides[2], first);
        let last = select_unpredictable(blue < low, strides[2], last);
        Self {
            offsets: [
                first,
                (strides[0] + strides[1] + strides[2]).wrapping_sub(last),
            ],
            fractions: [max(high, blue), clamp(blue, low, high), min(low, blue)],
        }
    }

    /// Interpolates between the corners. Entries have four lanes to fill a vector register.
    #[inline(always)]
    pub fn interpolate(self, diagonal: u32, entry: impl Fn(u32) -> [f32; 4]) -> [f32; 4] {
        let (origin, end) = (entry(0), entry(diagonal));
        let (first, second) = (entry(self.offsets[0]), entry(self.offsets[1]));
        std::array::from_fn(|at| self.blend([origin[at], first[at], second[at], end[at]]))
    }

    /// Interpolates one channel between its values at the corners.
    #[inline(always)]
    fn blend(self, [origin, first, second, end]: [f32; 4]) -> f32 {
        let [high, middle, low] = self.fractions;
        origin + high * (first - origin) + middle * (second - first) + low * (end - second)
    }
}
