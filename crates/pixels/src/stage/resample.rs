//! Scales one component and converts its range, a row at a time.
//!
//! The vertical pass comes first, which leaves fewer rows for the slower horizontal pass. Both
//! multiply two neighbouring taps at once, and round only their exact sums.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use super::filter::{Axis, Filters, WEIGHT_BITS};
use super::line::{self, BLOCK, LINE_BITS, Levels, Word};

/// Two words, which are multiplied by two weights and added in one instruction.
const PAIR_BYTES: usize = 4;

/// The samples that a resampler reads or writes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Grid {
    pub(super) axes: [Axis; 2],
    pub(super) levels: Levels,
}

#[derive(Debug, Clone)]
pub(super) struct Resampler {
    level: Level,
    rows: Filters,
    /// Bits per input sample. With 8, samples are bytes.
    depth: u8,
    /// The start of each vertical sum: the change of the black level, and the rounding.
    bias: i32,
    /// The position and the weight of each input row of the current output row.
    taps: Vec<(usize, i16)>,
    /// The result of the vertical pass, in `width` samples after `lead` unused ones.
    line: Vec<Word>,
    lead: usize,
    width: usize,
    columns: Option<Columns>,
}

impl Resampler {
    /// Input rows have `depth` bits, and at least [`BLOCK`] samples must be readable in each.
    #[expect(clippy::cast_possible_truncation, reason = "sums have 30 bits")]
    pub(super) fn new(from: &Grid, to: &Grid, depth: u8, level: Level) -> Self {
        let total = (f64::from(1 << WEIGHT_BITS) * to.levels.span / from.levels.span).round();
        let offset = to.levels.zero * f64::from(1 << WEIGHT_BITS) - from.levels.zero * total;
        let offset = offset / f64::from(1 << (LINE_BITS - depth));

        let width = from.axes[0].count.max(BLOCK);
        let filters = Filters::new(&from.axes[0], &to.axes[0], 1 << WEIGHT_BITS);
        let lanes = dispatch!(level, simd => lanes(simd));
        let columns = (!filters.is_identity()).then(|| Columns::new(&filters, width, lanes));
        Self {
            level,
            rows: Filters::new(&from.axes[1], &to.axes[1], total as i32),
            depth,
            bias: offset.round() as i32 + (1 << (depth - 1)),
            taps: Vec::new(),
            line: line::new(columns.as_ref().map_or(width, |it| it.spare.len())),
            lead: columns.as_ref().map_or(0, |it| it.lead),
            width,
            columns,
        }
    }

    /// The most input rows that one output row needs.
    pub(super) const fn rows_max(&self) -> usize {
        self.rows.taps
    }

    /// Selects the output row `row`. `locate` returns the position of an input row in bytes.
    pub(super) fn select(&mut self, row: usize, mut locate: impl FnMut(usize) -> usize) {
        self.taps.clear();
        let taps = self.rows.get(row);
        self.taps
            .extend(taps.map(|(row, weight)| (locate(row), weight)));
        if self.taps.len() % 2 == 1 {
            self.taps.push((self.taps[0].0, 0));
        }
    }

    /// Computes the selected row from `input`. The result is padded to whole blocks.
    pub(super) fn run(&mut self, input: &[u8]) -> &[Word] {
        let (taps, bias, depth) = (self.taps.as_chunks().0, self.bias, self.depth);
        let line = self.line[self.lead..][..self.width].as_flattened_mut();
        if depth == 8 {
            dispatch!(self.level, simd => vertical::<_, 1>(simd, input, taps, bias, depth, line));
        } else {
            dispatch!(self.level, simd => vertical::<_, 2>(simd, input, taps, bias, depth, line));
        }

        let Some(columns) = &mut self.columns else {
            return &self.line;
        };
        dispatch!(self.level, simd => columns.apply(simd, &mut self.line));
        &columns.output
    }
}

const fn lanes<S: Simd>(_: S) -> usize {
    S::i32s::LEN
}

/// Writes the weighted sums of rows whose samples have `BYTES` bytes.
#[inline(always)]
fn vertical<S: Simd, const BYTES: usize>(
    simd: S,
    input: &[u8],
    taps: &[[(usize, i16); 2]],
    bias: i32,
    depth: u8,
    line: &mut [u8],
) {
    let (block, width) = (2 * S::i16s::LEN, line.len() / 2);
    for start in (0..width).step_by(block) {
        // The last block overlaps the one before it.
        let start = start.min(width - block);

        let mut sums = [S::i32s::splat(simd, bias); 4];
        for [(upper, first), (lower, second)] in taps {
            let weights = i32::from(*second) << 16 | i32::from(first.cast_unsigned());
            let weights: S::i16s = S::i32s::splat(simd, weights).bitcast();
            let upper = load::<S, BYTES>(simd, input, upper + start * BYTES);
            let lower = load::<S, BYTES>(simd, input, lower + start * BYTES);
            for half in 0..2 {
                let (left, right) = upper[half].interleave(lower[half]);
                sums[2 * half] += left.pairwise_dot_product(weights);
                sums[2 * half + 1] += right.pairwise_dot_product(weights);
            }
        }

        let outputs = line[2 * start..][..2 * block].chunks_exact_mut(S::u8s::LEN);
        for (output, [left, right]) in outputs.zip(sums.as_chunks().0) {
            let shift = u32::from(depth);
            let words = (*left >> shift).saturating_narrow(*right >> shift);
            words.to_bytes().store_slice(output);
        }
    }
}

/// Reads two vectors of samples.
#[inline(always)]
fn load<S: Simd, const BYTES: usize>(simd: S, input: &[u8], start: usize) -> [S::i16s; 2] {
    let bytes = &input[start..start + BYTES * S::u8s::LEN];
    let first = S::u8s::from_slice(simd, &bytes[..S::u8s::LEN]);
    if BYTES == 1 {
        let (left, right) = first.widen();
        [left.bitcast(), right.bitcast()]
    } else {
        let second = S::u8s::from_slice(simd, &bytes[S::u8s::LEN..]);
        [first.bitcast(), second.bitcast()]
    }
}

/// The horizontal filters, arranged so that a shuffle of one vector of input gives the same pair of
/// taps for a whole vector of output.
///
/// That needs the filters to start at most one pair apart. Beyond 2:1, the line's pairs are first
/// dealt out to several phases, and all filters start in the first phase.
#[derive(Debug, Clone)]
struct Columns {
    phases: usize,
    /// Unused samples before the line. They align regular filters, which saves a pair of taps.
    lead: usize,
    /// The distance in bytes from a filter's first pair to each of its pairs.
    offsets: Vec<usize>,
    /// For each vector of output: the position of its input, its shuffle, and its weights by pair.
    windows: Vec<usize>,
    shuffles: Vec<u8>,
    weights: Vec<i16>,
    /// As long as the line, which is dealt out into it.
    spare: Vec<Word>,
    output: Vec<Word>,
}

impl Columns {
    /// Arranges `filters` for lines of `width` samples, and vectors of `lanes` pairs.
    fn new(filters: &Filters, width: usize, lanes: usize) -> Self {
        let (starts, count) = (&filters.starts, filters.starts.len());
        let lead = |phases: usize| starts[count / 2].wrapping_neg() % (2 * phases);
        let first_pair = |start: usize, phases: usize| (start + lead(phases)) / (2 * phases);
        let fits = |starts: &[usize], phases| {
            first_pair(starts[starts.len() - 1], phases) - first_pair(starts[0], phases) < lanes
        };
        let mut phases = 1;
        while !starts.chunks(lanes).all(|starts| fits(starts, phases)) {
            phases *= 2;
        }

        let lead = lead(phases);
        let taps = |index: usize| {
            let first = 2 * phases * first_pair(starts[index], phases);
            let taps = filters.get(index);
            taps.map(move |(sample, weight)| (sample + lead - first, weight))
        };
        let pairs = (0..count).flat_map(taps).map(|(tap, _)| tap / 2 + 1).max();
        let pairs = pairs.unwrap_or(1);
        let phase_pairs = (width + lead + 2 * pairs).div_ceil(2 * phases) + lanes;
        let phase_pairs = phase_pairs.next_multiple_of(BLOCK / 2);

        let vectors = count.div_ceil(lanes).next_multiple_of(2);
        let mut columns = Self {
            phases,
            lead,
            offsets: (0..pairs)
                .map(|pair| (pair % phases * phase_pairs + pair / phases) * PAIR_BYTES)
                .collect(),
            windows: vec![0; vectors],
            shuffles: vec![0; vectors * lanes * PAIR_BYTES],
            weights: vec![0; vectors * pairs * lanes * 2],
            spare: line::new(2 * phases * phase_pairs),
            output: line::new(count),
        };
        for (index, shuffle) in (0..count).zip(columns.shuffles.as_chunks_mut().0) {
            let (vector, lane) = (index / lanes, index % lanes);
            let window = first_pair(starts[vector * lanes], phases) * PAIR_BYTES;
            let byte = first_pair(starts[index], phases) * PAIR_BYTES - window;
            let byte = u8::try_from(byte).expect("the pair is within the vector");

            columns.windows[vector] = window;
            *shuffle = [byte, byte + 1, byte + 2, byte + 3];
            for (tap, weight) in taps(index) {
                columns.weights[((vector * pairs + tap / 2) * lanes + lane) * 2 + tap % 2] = weight;
            }
        }
        columns
    }

    /// Filters `line` into the output, and leaves arbitrary samples in `line`.
    #[inline(always)]
    fn apply<S: Simd>(&mut self, simd: S, line: &mut Vec<Word>) {
        for _ in 0..self.phases.ilog2() {
            deal(simd, line.as_flattened(), self.spare.as_flattened_mut());
            std::mem::swap(line, &mut self.spare);
        }

        let (line, bytes) = (line.as_flattened(), S::u8s::LEN);
        let outputs = self.output.as_flattened_mut().chunks_exact_mut(bytes);
        let windows = self.windows.as_chunks::<2>().0.iter();
        let shuffles = self.shuffles.chunks_exact(2 * bytes);
        let weights = self.weights.chunks_exact(self.offsets.len() * bytes);
        for (((output, windows), shuffles), weights) in
            outputs.zip(windows).zip(shuffles).zip(weights)
        {
            let mut sums = [S::i32s::splat(simd, 1 << (WEIGHT_BITS - 1)); 2];
            let halves = weights.split_at(weights.len() / 2);
            for (half, weights) in [halves.0, halves.1].into_iter().enumerate() {
                let shuffle = S::u8s::from_slice(simd, &shuffles[half * bytes..][..bytes]);
                for (offset, weights) in self.offsets.iter().zip(weights.chunks_exact(bytes / 2)) {
                    let start = windows[half] + offset;
                    let window = S::u8s::from_slice(simd, &line[start..start + bytes]);
                    let samples: S::i16s = window.swizzle_dyn(shuffle).bitcast();
                    sums[half] += samples.pairwise_dot_product(S::i16s::from_slice(simd, weights));
                }
            }

            let words = (sums[0] >> WEIGHT_BITS).saturating_narrow(sums[1] >> WEIGHT_BITS);
            words.to_bytes().store_slice(output);
        }
    }
}

/// Moves the even pairs to the first half, and the odd ones to the second. Each repetition doubles
/// the number of phases.
#[inline(always)]
fn deal<S: Simd>(simd: S, from: &[u8], to: &mut [u8]) {
    let bytes = S::u8s::LEN;
    let (evens, odds) = to.split_at_mut(to.len() / 2);
    let outputs = evens
        .chunks_exact_mut(bytes)
        .zip(odds.chunks_exact_mut(bytes));
    for (input, (even, odd)) in from.chunks_exact(2 * bytes).zip(outputs) {
        let left: S::i32s = S::u8s::from_slice(simd, &input[..bytes]).bitcast();
        let right: S::i32s = S::u8s::from_slice(simd, &input[bytes..]).bitcast();
        let pairs = left.deinterleave(right);
        pairs.0.to_bytes().store_slice(even);
        pairs.1.to_bytes().store_slice(odd);
    }
}
