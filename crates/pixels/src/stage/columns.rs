//! The horizontal pass of the scaler.
//!
//! A shuffle of half a vector of input gives the same pair of taps for four outputs. That needs the
//! filters to start at most one pair apart. Beyond 2:1, the line's pairs are therefore first dealt
//! out to several phases, and all filters start in the first phase.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch, i16x32, i32x8, i32x16, u8x64};

use super::filter::{Filters, WEIGHT_BITS};
use super::line::{self, BLOCK, Word};
use crate::vector::{self, HALF_BYTES, VECTOR_BYTES, unrolled};

/// Two words, which are multiplied by two weights and added in one instruction.
const PAIR_BYTES: usize = 4;
/// The number of outputs in half a vector, and in the two vectors that are computed together.
const GROUP: usize = HALF_BYTES / PAIR_BYTES;
const BATCH: usize = 4 * GROUP;
/// The input that a batch can read. Any `u8` is an offset in it, which saves bounds checks.
const WINDOW_BYTES: usize = 256 + VECTOR_BYTES;

/// The horizontal filters, arranged for vectors.
#[derive(Debug, Clone)]
pub(super) struct Columns {
    level: Level,
    phases: usize,
    /// Whether the filters start exactly one pair apart, as at 2:1 and 4:1, and need no shuffle.
    is_regular: bool,
    /// Unused samples before the line, in which the first filters start.
    pub(super) lead: usize,
    /// The distance in bytes from a filter's first pair to each of its pairs.
    offsets: Vec<usize>,
    /// The position in bytes of the first batch's input.
    start: usize,
    /// Each pattern, and the number of consecutive batches for which it stays in registers.
    runs: Vec<(Pattern, usize)>,
    /// As long as the line, which is dealt out into it.
    spare: Vec<Word>,
    output: Vec<Word>,
}

/// The filters of a batch.
#[derive(Debug, Clone, PartialEq)]
struct Pattern {
    /// The distance in bytes from the first group's input to that of each group and the next batch.
    groups: [u8; 5],
    /// The shuffle, and the weights of each pair.
    lanes: Vec<[[Word; 2]; BATCH]>,
}

impl Columns {
    /// Arranges `filters` for lines of `width` samples.
    pub(super) fn new(filters: &Filters, width: usize, level: Level) -> Self {
        let (starts, count) = (&filters.starts, filters.starts.len());
        // Padding aligns the line with vectors, or regular filters with the phases.
        let padding = |phases: usize| match phases {
            1 => filters.taps.wrapping_neg() % BATCH,
            _ => starts[count / 2].wrapping_neg() % (2 * phases),
        };
        let word = |start: usize, phases| match phases {
            1 => start + padding(1),
            _ => (start + padding(phases)) / (2 * phases) * 2,
        };
        let fits = |starts: &[usize], phases| {
            word(starts[starts.len() - 1], phases) - word(starts[0], phases) <= 2 * (GROUP - 1)
        };
        let mut phases = 1;
        while !starts.chunks(GROUP).all(|starts| fits(starts, phases)) {
            phases *= 2;
        }

        let lead = filters.taps + padding(phases);
        let word = |index: usize| word(starts[index.min(count - 1)], phases);
        let taps = |index: usize| {
            let (first, taps) = (phases * word(index), filters.get(index));
            taps.map(move |(sample, weight)| (sample + lead - first, weight))
        };
        let pairs = (0..count).flat_map(taps).map(|(tap, _)| tap / 2 + 1).max();
        let pairs = pairs.unwrap_or(1);
        let phase_pairs = (width + lead + 2 * pairs).div_ceil(2 * phases);
        let phase_pairs = (phase_pairs + WINDOW_BYTES / PAIR_BYTES).next_multiple_of(BLOCK / 2);

        // Shuffled groups are ordered so that packing the results keeps each half in its place.
        let is_regular = (0..count).all(|index| word(index) == word(0) + 2 * index);
        let order = [[0, 2, 1, 3], [0, 1, 2, 3]][usize::from(is_regular)];
        let distance = |from, to| u8::try_from(2 * (word(to) - word(from))).expect("filters fit");
        let mut runs = Vec::new();
        for first in (0..count).step_by(BATCH) {
            let mut lanes = vec![[[[0; 2]; 2]; BATCH]; 1 + pairs];
            for index in (first..count).take(BATCH) {
                let lane = order[index % BATCH / GROUP] * GROUP + index % GROUP;
                let byte = distance(index - lane % GROUP, index);
                lanes[0][lane] = [[byte, byte + 1], [byte + 2, byte + 3]];
                for (tap, weight) in taps(index) {
                    lanes[1 + tap / 2][lane][tap % 2] = weight.to_le_bytes();
                }
            }

            let groups = std::array::from_fn(|group| distance(first, first + group * GROUP));
            let pattern = Pattern { groups, lanes };
            match runs.last_mut() {
                Some((last, batches)) if *last == pattern => *batches += 1,
                _ => runs.push((pattern, 1)),
            }
        }

        let offset = |pair: usize| (pair % phases * phase_pairs + pair / phases) * PAIR_BYTES;
        Self {
            level,
            phases,
            is_regular,
            lead,
            offsets: (0..pairs).map(offset).collect(),
            start: 2 * word(0),
            runs,
            spare: line::new(2 * phases * phase_pairs),
            output: line::new(count),
        }
    }

    /// The length of the lines that [`Self::run`] takes.
    pub(super) const fn line_words(&self) -> usize {
        self.spare.len()
    }

    /// Filters `line`, and leaves arbitrary samples in it.
    pub(super) fn run(&mut self, line: &mut Vec<Word>) -> &[Word] {
        if self.is_regular {
            dispatch!(self.level, simd => self.filter::<_, true>(simd, line));
        } else {
            dispatch!(self.level, simd => self.filter::<_, false>(simd, line));
        }
        &self.output
    }

    #[inline(always)]
    fn filter<S: Simd, const IS_REGULAR: bool>(&mut self, simd: S, line: &mut Vec<Word>) {
        vector::deal::<S, i32x8<S>>(simd, line, &mut self.spare, self.phases);

        let (line, output) = (line.as_flattened(), self.output.as_flattened_mut());
        let length = line.len() - self.offsets.iter().max().unwrap_or(&0);
        let (mut start, mut outputs) = (self.start, output.chunks_exact_mut(VECTOR_BYTES));
        let read =
            |lanes: &[[Word; 2]]| u8x64::from_slice(simd, lanes.as_flattened().as_flattened());
        unrolled!(
            pairs = for pair in self.offsets.len() => {
                (&line[self.offsets[pair]..][..length], i16x32::splat(simd, 0))
            },
            for (Pattern { groups, lanes }, batches) in &self.runs {
                let (groups, lanes) = (groups.map(usize::from), &lanes[..=pairs.len()]);
                let shuffle = read(&lanes[0]);
                for ((_, weights), lanes) in pairs.iter_mut().zip(&lanes[1..]) {
                    *weights = read(lanes).bitcast();
                }

                for output in outputs.by_ref().take(*batches) {
                    let mut sums = i32x16::splat(simd, 1 << (WEIGHT_BITS - 1));
                    for (input, weights) in &*pairs {
                        let window = &input[start..][..WINDOW_BYTES];
                        let samples = if IS_REGULAR {
                            u8x64::from_slice(simd, &window[..2 * VECTOR_BYTES])
                        } else {
                            let half = |group: usize| &window[groups[group]..];
                            let left = vector::halves(simd, window, half(2));
                            let right = vector::halves(simd, half(1), half(3));
                            left.combine(right).swizzle_dyn_within_blocks(shuffle)
                        };
                        sums += weights.pairwise_dot_product(samples.bitcast::<i16x32<S>>());
                    }

                    let (left, right) = (sums >> WEIGHT_BITS).split();
                    let words = if IS_REGULAR {
                        left.saturating_narrow(right)
                    } else {
                        vector::unzip(left, right)
                    };
                    words.to_bytes().store_slice(output);
                    start += groups[4];
                }
            }
        );
    }
}
