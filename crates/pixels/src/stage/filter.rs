//! Where samples lie along one axis, and the cubic filters that compute one set of them from another.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "positions in a frame, and weights near 1"
)]

use super::description::{Layout, Rect, Subsampling};

/// Fractional bits of a weight.
pub(super) const WEIGHT_BITS: u32 = 14;
/// Radius of [`cubic`] in samples.
const REACH: f64 = 2.0;

/// The rows that are scaled together: those whose number leaves `parity` when divided by `count`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Field {
    pub(super) parity: usize,
    pub(super) count: usize,
}

impl Field {
    pub(super) const FRAME: Self = Self {
        parity: 0,
        count: 1,
    };
}

/// The columns or the rows of a component that cover a rectangle.
#[derive(Debug, Clone, Copy)]
pub(super) struct Axis {
    /// The lowest column or row of the plane, and the distance to the next one that is used.
    pub(super) first: usize,
    pub(super) step: usize,
    pub(super) count: usize,
    pub(super) is_reversed: bool,
    /// Pixels from the rectangle's edge to the first sample, between samples, and between the edges.
    origin: f64,
    spacing: f64,
    extent: f64,
}

impl Axis {
    /// The columns and the rows of the component at `index`.
    pub(super) fn both(layout: &Layout, index: usize, rect: Rect, field: Field) -> [Self; 2] {
        let [across, down] = layout.subsampling(index);
        [
            Self::new(rect.x, rect.width, across, Field::FRAME),
            Self::new(rect.y, rect.height, down, field),
        ]
    }

    fn new(start: u32, length: u32, subsampling: Subsampling, field: Field) -> Self {
        let pixels = subsampling.step();
        let (low, high) = (
            start as usize / pixels,
            (start + length - 1) as usize / pixels,
        );
        // A field without a row of its own borrows the other one's.
        let first = (low + (low + field.parity) % field.count).min(high);
        let siting = match subsampling {
            Subsampling::Centred(pixels) => f64::from(pixels) / 2.0,
            Subsampling::Full | Subsampling::Cosited(_) => 0.5,
        };
        Self {
            first,
            step: field.count,
            count: (high - first) / field.count + 1,
            is_reversed: false,
            origin: (first * pixels) as f64 + siting - f64::from(start),
            spacing: (pixels * field.count) as f64,
            extent: length.into(),
        }
    }

    pub(super) fn reverse(&mut self) {
        self.origin = self.extent - self.origin - (self.count - 1) as f64 * self.spacing;
        self.is_reversed = !self.is_reversed;
    }

    /// The column or row of the plane that has the sample at `index`.
    pub(super) const fn position(&self, index: usize) -> usize {
        let from_lowest = if self.is_reversed {
            self.count - 1 - index
        } else {
            index
        };
        self.first + from_lowest * self.step
    }
}

/// For each output sample, the weights of consecutive input samples.
#[derive(Debug, Clone)]
pub(super) struct Filters {
    /// The first sample of each filter, counted from `taps` samples before the input.
    pub(super) starts: Vec<usize>,
    /// The number of weights of each filter. Those outside the input are zero.
    pub(super) taps: usize,
    weights: Vec<i16>,
}

impl Filters {
    /// Filters whose weights add up to exactly `total`, so that a uniform image stays uniform.
    pub(super) fn new(from: &Axis, to: &Axis, total: i32) -> Self {
        let (zoom, stretch) = (from.extent / to.extent, stretch(from, to));
        let (reach, taps) = (REACH * stretch, Self::taps(from, to));
        let mut filters = Self {
            starts: Vec::with_capacity(to.count),
            taps,
            weights: vec![0; to.count * taps],
        };

        let mut exact = Vec::new();
        for (index, weights) in filters.weights.chunks_mut(taps).enumerate() {
            let position = (to.origin + index as f64 * to.spacing) * zoom;
            let centre = (position - from.origin) / from.spacing;
            let first = (centre - reach).floor() + 1.0;
            // Beyond the edges, the outermost sample is repeated.
            let sample = |tap: usize| ((first + tap as f64) as usize).min(from.count - 1);
            let start = ((first + taps as f64) as usize).clamp(1, from.count - 1 + taps);
            filters.starts.push(start);

            exact.clear();
            exact.resize(taps, 0.0);
            for tap in 0..taps {
                exact[sample(tap) + taps - start] += cubic((first + tap as f64 - centre) / stretch);
            }
            quantise(&exact, total, weights);
        }
        filters
    }

    /// The number of weights of each filter.
    pub(super) fn taps(from: &Axis, to: &Axis) -> usize {
        (2.0 * REACH * stretch(from, to)).ceil() as usize
    }

    /// The input samples of the output sample at `index`, with their weights, which are not zero.
    pub(super) fn get(&self, index: usize) -> impl Iterator<Item = (usize, i16)> {
        let weights = self.weights[index * self.taps..][..self.taps].iter();
        let taps = (self.starts[index]..).zip(weights.copied());
        let taps = taps.filter(|(_, weight)| *weight != 0);
        taps.map(|(sample, weight)| (sample - self.taps, weight))
    }

    /// Whether each output sample is the input sample with the same index.
    pub(super) fn is_identity(&self) -> bool {
        (0..self.starts.len()).all(|index| self.get(index).map(|tap| tap.0).eq([index]))
    }
}

/// A filter is stretched so that it covers all input samples, which prevents aliasing.
fn stretch(from: &Axis, to: &Axis) -> f64 {
    (from.extent * to.spacing / (to.extent * from.spacing)).max(1.0)
}

/// The Keys cubic kernel with a = -0.75, which is about as sharp as Lanczos with two thirds of the
/// taps. Catmull-Rom (a = -0.5) blurs visibly when each rendition is scaled from the one above it.
fn cubic(x: f64) -> f64 {
    const A: f64 = -0.75;

    let x = x.abs();
    if x < 1.0 {
        ((A + 2.0) * x - (A + 3.0)) * x * x + 1.0
    } else if x < REACH {
        (((x - 5.0) * x + 8.0) * x - 4.0) * A
    } else {
        0.0
    }
}

/// Rounds the running sum of `exact`, which keeps both the total and the centre of the filter.
fn quantise(exact: &[f64], total: i32, weights: &mut [i16]) {
    let scale = f64::from(total) / exact.iter().sum::<f64>();
    let (mut sum, mut given) = (0.0, 0.0);
    for (weight, exact) in weights.iter_mut().zip(exact) {
        sum += exact;
        let rounded = (sum * scale).round();
        *weight = (rounded - given) as i16;
        given = rounded;
    }
}
