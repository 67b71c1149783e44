//! Pure: the filters of the fast scaler, and their layout for the horizontal pass.

use super::{BLOCK, TAPS_MAX, WEIGHT_BITS};
use crate::taps;

/// Output samples whose input is loaded at once, and taps that are applied to them at once.
pub(super) const QUAD: usize = 4;
/// Bytes that are loaded at once.
pub(super) const WINDOW: usize = QUAD * QUAD;

/// The weights of consecutive input samples for one output sample.
#[derive(Debug)]
pub(super) struct Filter {
    pub(super) first: usize,
    /// Number of weights in use. The others are zero.
    pub(super) taps: usize,
    pub(super) weights: [i8; TAPS_MAX],
}

impl Filter {
    /// The filters that scale `from` samples to `to`. Returns `None` for upscaling, or if a filter
    /// has too many taps.
    pub(super) fn all(from: u32, to: u32) -> Option<Vec<Self>> {
        if !(1..=from).contains(&to) {
            return None;
        }
        let ratio = f64::from(from) / f64::from(to);
        let filter = |at| {
            let (first, weights) = taps::weights((f64::from(at) + 0.5) * ratio - 0.5, ratio);
            // Beyond the edges the outermost sample is repeated.
            let samples = (first..).map(|sample| sample.clamp(0, i64::from(from) - 1));
            let taps = samples.zip(shortened(&weights));
            Self::of(taps.filter(|(_, weight)| *weight != 0))
        };
        (0..to).map(filter).collect()
    }

    /// Collects `taps`, which are input samples in ascending order with their weights.
    fn of(taps: impl Iterator<Item = (i64, i32)>) -> Option<Self> {
        let mut taps = taps.peekable();
        let mut filter = Self {
            first: usize::try_from(taps.peek()?.0).ok()?,
            taps: 0,
            weights: [0; TAPS_MAX],
        };
        for (sample, weight) in taps {
            let tap = usize::try_from(sample).ok()? - filter.first;
            *filter.weights.get_mut(tap)? += i8::try_from(weight).ok()?;
            filter.taps = tap + 1;
        }
        Some(filter)
    }
}

/// Reduces `weights` to [`WEIGHT_BITS`]. Rounding their running sum keeps both their total and the
/// centre of the filter.
fn shortened(weights: &[i16]) -> impl Iterator<Item = i32> {
    const SHIFT: i32 = taps::WEIGHT_BITS - WEIGHT_BITS;
    weights.iter().scan(1 << (SHIFT - 1), |sum, weight| {
        let before = *sum >> SHIFT;
        *sum += i32::from(*weight);
        Some((*sum >> SHIFT) - before)
    })
}

/// The horizontal filters, arranged so that a byte shuffle of one window yields four taps of four
/// neighbouring output samples. The next four taps need the same shuffle, four bytes further on.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) blocks: Vec<Block>,
    /// Number of taps, in fours.
    pub(super) quads: usize,
    /// For each block, `quads` sets of weights. They are in the order of [`Block::shuffle`].
    pub(super) weights: Vec<[[i8; 2 * WINDOW]; 2]>,
}

/// The input of [`BLOCK`] output samples, in groups of four.
#[derive(Debug, Default)]
pub(super) struct Block {
    /// Where the first window of each group starts in the line.
    pub(super) windows: [u32; QUAD],
    /// The indexes in its window of each output sample's first four taps: see [`position`].
    pub(super) shuffle: [[u8; 2 * WINDOW]; 2],
}

/// The vector and the byte at which the four taps of a block's output sample `at` start. The first
/// vector has the groups 0 and 2, so that a horizontal addition puts all four in order.
pub(super) const fn position(at: usize) -> (usize, usize) {
    let group = at / QUAD;
    (group % 2, group / 2 * WINDOW + at % QUAD * QUAD)
}

impl Columns {
    /// Bytes past the end of an input line that are read but do not affect the result.
    pub(super) const PADDING: usize = WINDOW + TAPS_MAX;

    /// Arranges `filters`. Returns `None` if the input of a group does not fit into a window.
    pub(super) fn new(filters: &[Filter]) -> Option<Self> {
        let taps = filters.iter().map(|filter| filter.taps).max()?;
        let quads = taps.div_ceil(QUAD).max(2);
        let mut columns = Self {
            blocks: Vec::new(),
            quads,
            weights: Vec::new(),
        };
        for filters in filters.chunks(BLOCK) {
            let mut block = Block::default();
            let mut weights = vec![[[0; 2 * WINDOW]; 2]; quads];
            for (window, group) in block.windows.iter_mut().zip(filters.chunks(QUAD)) {
                *window = u32::try_from(group.iter().map(|it| it.first).min()?).ok()?;
            }
            for (at, filter) in filters.iter().enumerate() {
                let (vector, byte) = position(at);
                let index = filter.first - block.windows[at / QUAD] as usize;
                let index = u8::try_from(index)
                    .ok()
                    .filter(|_| index + QUAD <= WINDOW)?;
                let indexes = [0, 1, 2, 3].map(|tap| index + tap);
                block.shuffle[vector][byte..][..QUAD].copy_from_slice(&indexes);
                for (weights, quad) in weights.iter_mut().zip(filter.weights.chunks(QUAD)) {
                    weights[vector][byte..][..QUAD].copy_from_slice(quad);
                }
            }
            columns.blocks.push(block);
            columns.weights.extend(weights);
        }
        Some(columns)
    }
}
