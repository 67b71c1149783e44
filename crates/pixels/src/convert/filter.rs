//! Pure: the filters that resample one axis of a plane, with its chroma siting.

use super::{Axis, BLOCK, Siting};
use crate::taps;

/// The weights of consecutive input samples for one output sample.
#[derive(Debug)]
pub(super) struct Filter {
    /// Position of the first input sample, which can be outside the plane.
    pub(super) first: isize,
    pub(super) weights: Vec<i16>,
}

impl Filter {
    /// The filters of the first `count` samples of `to`.
    #[expect(clippy::cast_possible_truncation, reason = "positions in a frame")]
    pub(super) fn all(from: Axis, to: Axis, count: usize) -> Vec<Self> {
        // Distance in pixels from the edge of the frame to the first sample.
        let origin = |axis: Axis| match axis.siting {
            Siting::Full | Siting::Cosited => 0.5,
            Siting::Centred => 1.0,
        };
        let zoom = f64::from(from.pixels) / f64::from(to.pixels);
        let ratio = zoom * f64::from(to.step()) / f64::from(from.step());
        let offset = (origin(to) * zoom - origin(from)) / f64::from(from.step());
        let filter = |at: u32| {
            let (first, mut weights) =
                taps::weights(offset + f64::from(at) * ratio, ratio.max(1.0));
            // With even weights, the products of neutral chroma need no rounding.
            let mut carry = 0;
            for weight in &mut weights {
                let exact = *weight + carry;
                (*weight, carry) = (exact & !1, exact & 1);
            }
            let is_used = |weight: &i16| *weight != 0;
            let start = weights.iter().position(is_used).unwrap_or(0);
            let end = weights.iter().rposition(is_used).unwrap_or(0);
            Self {
                first: first as isize + start.cast_signed(),
                weights: weights[start..=end].to_vec(),
            }
        };
        (0..).take(count).map(filter).collect()
    }

    /// The first four weights, if four more mirror them. That is the case at exactly 2:1.
    pub(super) fn symmetric_half(&self) -> Option<[i16; 4]> {
        let (first, rest) = self.weights.split_first_chunk::<4>()?;
        first.iter().eq(rest.iter().rev()).then_some(*first)
    }

    /// The weights in `count` groups, padded with zeros.
    fn groups<const N: usize>(&self, count: usize) -> impl Iterator<Item = [i16; N]> {
        let weight = |tap: usize| self.weights.get(tap).copied().unwrap_or(0);
        (0..count).map(move |group| std::array::from_fn(|at| weight(group * N + at)))
    }
}

/// The horizontal filter, arranged for the kernel that applies it. Positions count from the start
/// of the line's left margin.
#[derive(Debug)]
pub(super) enum Columns {
    Unchanged,
    /// Exactly 2:1, as from UHD to HD, where all samples have the same weights.
    Halved {
        start: usize,
        weights: Vec<[i16; 2]>,
    },
    Resampled {
        starts: Vec<usize>,
        weights: Vec<[i16; 8]>,
    },
}

impl Columns {
    /// Returns the filter, and the margin in samples that it reads on each side of a line.
    pub(super) fn new(from: Axis, to: Axis) -> Option<(Self, usize)> {
        if from == to {
            return Some((Self::Unchanged, 0));
        }
        let filters = Filter::all(from, to, to.samples().next_multiple_of(BLOCK));
        let (first, last) = (filters.first()?, filters.last()?);
        let taps = filters.iter().map(|filter| filter.weights.len()).max()?;
        // Trimmed filters can start out of order, but by less than their length.
        let overhang = last.first.unsigned_abs().saturating_sub(from.samples());
        let margin = overhang.max(first.first.unsigned_abs()) + 2 * taps.next_multiple_of(8);
        let start = |filter: &Filter| margin.checked_add_signed(filter.first);
        let repeats = |pair: &[Filter]| {
            pair[1].first == pair[0].first + 2 && pair[1].weights == pair[0].weights
        };
        let columns = if filters.windows(2).all(repeats) {
            Self::Halved {
                start: start(first)?,
                weights: first.groups(taps.div_ceil(2)).collect(),
            }
        } else {
            let groups = |filter| Filter::groups(filter, taps.div_ceil(8));
            Self::Resampled {
                starts: filters.iter().map(start).collect::<Option<_>>()?,
                weights: filters.iter().flat_map(groups).collect(),
            }
        };
        Some((columns, margin))
    }
}
