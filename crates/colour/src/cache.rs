//! Approximates an expensive view with a sparse, adaptive 3D table that is filled on demand.
//!
//! Each axis is divided into stops. A block covers one stop on each axis with 4 × 4 × 4 cells. When
//! a pixel first falls into a cell, interpolation is compared with the view at several points. If
//! it is too inaccurate, the cell gets a finer block of its own. In inaccurate cells of that block,
//! every pixel is evaluated exactly.
//!
//! The table holds unclipped linear light, so that clipping adds no edges to interpolate across.

use std::fmt::Debug;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU8, Ordering};

use pixels::colour::{Tetrahedra, Tetrahedron};

use crate::math::{self, CHUNK, Planes, Rgb};
use crate::srgb;

/// A view transform from linear AP1 to unclipped linear Rec.709.
pub(crate) trait ExactView: Debug + Send + Sync {
    /// The limits to which inputs are clamped, within the range of half floats.
    fn domain(&self) -> (f32, f32);
    fn evaluate(&self, ap1: Rgb) -> Rgb;
}

/// Added to magnitudes before they are divided into stops, so that the first stop starts at 0.
const OFFSET: f32 = 1.0 / 128.0;
/// The number of stops from `OFFSET` to 2¹⁶.
const STOPS: u32 = 23;
/// The number of blocks per axis: the stops of positive values, then those of negative values.
const BLOCKS: u32 = 2 * STOPS;
/// The number of cells per axis of a block.
const CELLS: u32 = 4;
/// The bits of a float's mantissa that give the position within a cell.
const FRACTION_BITS: u32 = 21;
const STRIDES: [u32; 3] = [1, CELLS + 1, (CELLS + 1) * (CELLS + 1)];
const DIAGONAL: u32 = STRIDES[0] + STRIDES[1] + STRIDES[2];
/// The number of grid points in a block, rounded up to a power of two to avoid bounds checks.
const POINTS: usize = 128;

/// The largest accepted interpolation error at the probes, in 8-bit code values.
const TOLERANCE: f32 = 0.9;
/// The factor by which a finer block is assumed to reduce the error without being checked. It is 16
/// where the view is smooth, and 4 at a crease.
const REFINEMENT: f32 = 2.5;
/// The points of a cell at which interpolation is checked: its centre, the centres of its faces, and
/// the middles of two opposite edges along each axis.
const PROBES: [Rgb; 13] = [
    [0.5, 0.5, 0.5],
    [0.0, 0.5, 0.5],
    [1.0, 0.5, 0.5],
    [0.5, 0.0, 0.5],
    [0.5, 1.0, 0.5],
    [0.5, 0.5, 0.0],
    [0.5, 0.5, 1.0],
    [0.5, 0.0, 1.0],
    [0.5, 1.0, 0.0],
    [0.0, 0.5, 1.0],
    [1.0, 0.5, 0.0],
    [0.0, 1.0, 0.5],
    [1.0, 0.0, 0.5],
];

/// The states of a cell. Threads that check a cell at the same time store the same state.
const UNCHECKED: u8 = 0;
const ACCURATE: u8 = 1;
const ACCURATE_IF_REFINED: u8 = 2;
const INACCURATE: u8 = 3;

#[derive(Debug)]
pub(crate) struct Cache {
    view: Box<dyn ExactView>,
    blocks: Vec<OnceLock<Box<Block>>>,
}

/// A cell is identified by the index of its first grid point.
#[derive(Debug)]
struct Block {
    /// The input at the first grid point.
    origin: Rgb,
    /// The size of a cell; negative on axes with negative inputs.
    step: Rgb,
    points: [[f32; 4]; POINTS],
    states: [AtomicU8; POINTS],
    finer: OnceLock<Box<[OnceLock<Box<Self>>; POINTS]>>,
}

impl Cache {
    pub(crate) fn new(view: impl ExactView + 'static) -> Self {
        Self {
            view: Box::new(view),
            blocks: (0..BLOCKS.pow(3)).map(|_| OnceLock::new()).collect(),
        }
    }

    /// Applies the view to the first `pixels` of a chunk, and returns their linear light. Overwrites
    /// `planes`.
    pub(crate) fn apply(&self, planes: &mut Planes, pixels: usize) -> [[f32; 4]; CHUNK] {
        let view = &*self.view;
        let (blocks, cells) = locate(planes, view.domain());
        let tetrahedra = Tetrahedra::new(planes, STRIDES);
        let block = |at: usize| {
            self.blocks[blocks[at] as usize].get_or_init(|| Block::for_stops(view, blocks[at]))
        };
        // Every pixel is interpolated, and those that need more work are listed without a branch.
        let mut results = [[0.0; 4]; CHUNK];
        let (mut pending, mut count) = ([0; CHUNK], 0);
        for at in 0..pixels.min(CHUNK) {
            let block = block(at);
            results[at] = block.interpolate(cells[at], tetrahedra.get(at));
            pending[count % CHUNK] = at;
            count += usize::from(block.state(cells[at]) != ACCURATE);
        }
        for &at in &pending[..count] {
            let point = [planes[0][at], planes[1][at], planes[2][at]];
            block(at).refine(view, cells[at], point, &mut results[at]);
        }
        results
    }
}

/// Returns each pixel's block and cell, and replaces its values with its position in that cell.
fn locate(planes: &mut Planes, (low, high): (f32, f32)) -> ([u32; CHUNK], [u32; CHUNK]) {
    let (mut blocks, mut cells) = ([0; CHUNK], [0; CHUNK]);
    let [red, green, blue] = planes;
    let on_axis = |value: &mut f32| {
        let input = math::clamp(*value, low, high);
        // The exponent is the stop, and the mantissa is linear within it.
        let bits = (input.abs() + OFFSET)
            .to_bits()
            .wrapping_sub(OFFSET.to_bits());
        let (position, one) = (bits >> FRACTION_BITS, 1 << FRACTION_BITS);
        *value = math::float(bits % one) / math::float(one);
        (
            position / CELLS + if input < 0.0 { STOPS } else { 0 },
            position % CELLS,
        )
    };
    for at in 0..CHUNK {
        let (red, green, blue) = (
            on_axis(&mut red[at]),
            on_axis(&mut green[at]),
            on_axis(&mut blue[at]),
        );
        blocks[at] = red.0 + green.0 * BLOCKS + blue.0 * BLOCKS * BLOCKS;
        cells[at] = red.1 + green.1 * STRIDES[1] + blue.1 * STRIDES[2];
    }
    (blocks, cells)
}

impl Block {
    /// The block at `index` in [`Cache::blocks`].
    fn for_stops(view: &dyn ExactView, index: u32) -> Box<Self> {
        let starts = [1, BLOCKS, BLOCKS * BLOCKS].map(|stride| {
            let position = index / stride % BLOCKS;
            let start = OFFSET * math::float(1 << (position % STOPS));
            if position < STOPS { start } else { -start }
        });
        let origin = starts.map(|start| start - OFFSET.copysign(start));
        Self::new(
            view,
            origin,
            starts.map(|start| start / math::float(CELLS)),
            UNCHECKED,
        )
    }

    fn new(view: &dyn ExactView, origin: Rgb, step: Rgb, state: u8) -> Box<Self> {
        let mut block = Box::new(Self {
            origin,
            step,
            points: [[0.0; 4]; POINTS],
            states: std::array::from_fn(|_| AtomicU8::new(state)),
            finer: OnceLock::new(),
        });
        for index in 0..(CELLS + 1).pow(3) {
            block.points[index as usize] = block.evaluate(view, index, [0.0; 3]);
        }
        block
    }

    fn input(&self, cell: u32, point: Rgb) -> Rgb {
        std::array::from_fn(|axis| {
            let position = math::float(cell / STRIDES[axis] % (CELLS + 1)) + point[axis];
            self.origin[axis] + position * self.step[axis]
        })
    }

    fn evaluate(&self, view: &dyn ExactView, cell: u32, point: Rgb) -> [f32; 4] {
        let [red, green, blue] = view.evaluate(self.input(cell, point));
        [red, green, blue, 0.0]
    }

    #[inline]
    fn point(&self, index: u32) -> [f32; 4] {
        self.points[index as usize % POINTS]
    }

    #[inline]
    fn interpolate(&self, cell: u32, tetrahedron: Tetrahedron) -> [f32; 4] {
        tetrahedron.interpolate(DIAGONAL, |offset| self.point(cell + offset))
    }

    /// Replaces `result`, which was interpolated in `cell`, unless it is accurate.
    #[inline]
    fn refine(&self, view: &dyn ExactView, cell: u32, point: Rgb, result: &mut [f32; 4]) {
        let state = match self.checked_state(view, cell) {
            ACCURATE => return,
            ACCURATE_IF_REFINED => ACCURATE,
            _ => UNCHECKED,
        };
        let cells = math::float(CELLS);
        let finer = self
            .finer
            .get_or_init(|| Box::new([const { OnceLock::new() }; POINTS]));
        let block = finer[cell as usize].get_or_init(|| {
            Self::new(
                view,
                self.input(cell, [0.0; 3]),
                self.step.map(|step| step / cells),
                state,
            )
        });
        let (mut cell, mut point) = (0, point);
        for (fraction, stride) in point.iter_mut().zip(STRIDES) {
            let position;
            (position, *fraction) = math::split(*fraction * cells, cells);
            cell += position * stride;
        }
        *result = if block.checked_state(view, cell) == ACCURATE {
            block.interpolate(cell, Tetrahedron::new(point, STRIDES))
        } else {
            block.evaluate(view, cell, point)
        };
    }

    #[inline]
    fn state(&self, cell: u32) -> u8 {
        self.states[cell as usize % POINTS].load(Ordering::Relaxed)
    }

    #[inline]
    fn checked_state(&self, view: &dyn ExactView, cell: u32) -> u8 {
        match self.state(cell) {
            UNCHECKED => self.check(view, cell),
            state => state,
        }
    }

    /// Compares interpolation with the view, and stores and returns the cell's state.
    #[cold]
    fn check(&self, view: &dyn ExactView, cell: u32) -> u8 {
        let mut errors = [0.0_f32; 3];
        for probe in PROBES {
            let exact = self.evaluate(view, cell, probe);
            let approximate = self.interpolate(cell, Tetrahedron::new(probe, STRIDES));
            errors = [0, 1, 2].map(|at| errors[at].max((exact[at] - approximate[at]).abs()));
        }
        let corners = [0, 1, 2, 3, 4, 5, 6, 7].map(|corner| {
            let offsets = (0..3).map(|axis| ((corner >> axis) & 1) * STRIDES[axis]);
            self.point(cell + offsets.sum::<u32>())
        });
        let errors = [0, 1, 2].map(|at| code_error(errors[at], corners.map(|corner| corner[at])));
        let state = match errors.into_iter().fold(0.0, f32::max) / TOLERANCE {
            ..1.0 => ACCURATE,
            1.0..REFINEMENT => ACCURATE_IF_REFINED,
            _ => INACCURATE,
        };
        self.states[cell as usize].store(state, Ordering::Relaxed);
        state
    }
}

/// The largest error in code values that an error in linear light causes anywhere between the
/// values at a cell's corners.
fn code_error(error: f32, corners: [f32; 8]) -> f32 {
    let darkest = corners.into_iter().fold(f32::MAX, f32::min) - error;
    let brightest = corners.into_iter().fold(f32::MIN, f32::max) + error;
    let is_clipped = brightest + error < 0.0 || darkest - error > 1.0;
    if is_clipped {
        0.0
    } else {
        error * srgb::slope(darkest)
    }
}
