//! Scales one component and converts its range, a row at a time.
//!
//! The vertical pass comes first, which leaves fewer rows for the slower horizontal pass. Both
//! multiply two neighbouring taps at once, and round only their exact sums.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch, i16x16, i16x32, i32x8, u8x32, u8x64};

use super::columns::Columns;
use super::filter::{Axis, Filters, WEIGHT_BITS};
use super::line::{self, BLOCK, LINE_BITS, Levels, Word};
use crate::vector::{self, VECTOR_BYTES, unrolled};

/// Fractional bits of the weights of [`Sum::Bytes`], as in HEVC's interpolation filters.
const BYTE_WEIGHT_BITS: u8 = LINE_BITS - 8;
/// The most taps that such weights can describe well: those of 4:1.
const BYTE_TAPS_MAX: usize = 16;

/// The samples that a resampler reads or writes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Grid {
    pub(super) axes: [Axis; 2],
    pub(super) levels: Levels,
    /// The bits per sample that are read, or that are kept of the result. 8 bits are a byte.
    pub(super) depth: u8,
}

#[derive(Debug, Clone)]
pub(super) struct Resampler {
    level: Level,
    rows: Filters,
    /// The most input rows that one output row needs.
    pub(super) rows_max: usize,
    sum: Sum,
    /// The position and the weight of each input row of the current output row.
    taps: Vec<(usize, i16)>,
    /// The result of the vertical pass, in `width` samples after the lead of `columns`.
    line: Vec<Word>,
    width: usize,
    columns: Option<Columns>,
}

/// The arithmetic of the vertical pass.
#[derive(Debug, Clone, Copy)]
enum Sum {
    /// Bytes and short weights, whose sums fit into a word. Ladders need its speed.
    Bytes,
    /// Words, and sums that start at `bias`: the change of the black level, and the rounding.
    Words { depth: u8, bias: i32 },
}

impl Resampler {
    /// At least [`BLOCK`] samples must be readable in each input row.
    #[expect(clippy::cast_possible_truncation, reason = "sums have 30 bits")]
    pub(super) fn new(from: &Grid, to: &Grid, level: Level) -> Self {
        let [from_rows, to_rows] = [&from.axes[1], &to.axes[1]];
        let keeps_bytes = from.depth == 8 && to.depth == 8 && from.levels == to.levels;
        let (sum, total) = if keeps_bytes && Filters::taps(from_rows, to_rows) <= BYTE_TAPS_MAX {
            (Sum::Bytes, 1 << BYTE_WEIGHT_BITS)
        } else {
            let (one, depth) = (f64::from(1 << WEIGHT_BITS), from.depth);
            let total = (one * to.levels.span / from.levels.span).round();
            let offset = to.levels.zero * one - from.levels.zero * total;
            let offset = (offset / f64::from(1 << (LINE_BITS - depth))).round();
            let bias = offset as i32 + (1 << (depth - 1));
            (Sum::Words { depth, bias }, total as i32)
        };

        let width = from.axes[0].count.max(BLOCK);
        let filters = Filters::new(&from.axes[0], &to.axes[0], 1 << WEIGHT_BITS);
        let columns = (!filters.is_identity()).then(|| Columns::new(&filters, width, level));
        Self {
            level,
            rows: Filters::new(from_rows, to_rows, total),
            rows_max: Filters::taps(from_rows, to_rows).min(from_rows.count),
            sum,
            taps: Vec::new(),
            line: line::new(columns.as_ref().map_or(width, Columns::line_words)),
            width,
            columns,
        }
    }

    /// Selects the output row `row`. `locate` returns the position of an input row in bytes.
    pub(super) fn select(&mut self, row: usize, mut locate: impl FnMut(usize) -> usize) {
        self.taps.clear();
        for (row, weight) in self.rows.get(row) {
            self.taps.push((locate(row), weight));
        }
        if self.taps.len() % 2 == 1 {
            self.taps.push((self.taps[self.taps.len() - 1].0, 0));
        }
    }

    /// Computes the selected row from `input`. The result is padded to whole blocks.
    pub(super) fn run(&mut self, input: &[u8]) -> &[Word] {
        let (level, taps) = (self.level, self.taps.as_chunks().0);
        let weights = || self.taps.iter().map(|(_, weight)| *weight);
        let is_symmetric = || taps.len() % 2 == 0 && weights().eq(weights().rev());
        let lead = self.columns.as_ref().map_or(0, |columns| columns.lead);
        let line = &mut self.line[lead..][..self.width];
        match self.sum {
            Sum::Bytes => dispatch!(level, simd => sum_bytes(simd, input, taps, line)),
            Sum::Words { depth: 8, bias } => {
                dispatch!(level, simd => sum_words::<_, 1, 1>(simd, input, taps, bias, 8, line));
            }
            Sum::Words { depth, bias } if depth < LINE_BITS && is_symmetric() => {
                dispatch!(level, simd => sum_words::<_, 2, 2>(simd, input, taps, bias, depth, line));
            }
            Sum::Words { depth, bias } => {
                dispatch!(level, simd => sum_words::<_, 2, 1>(simd, input, taps, bias, depth, line));
            }
        }

        match &mut self.columns {
            Some(columns) => columns.run(&mut self.line),
            None => &self.line,
        }
    }
}

/// The positions and weights of input rows, in pairs.
type Taps = [[(usize, i16); 2]];

#[inline(always)]
fn sum_bytes<S: Simd>(simd: S, input: &[u8], taps: &Taps, line: &mut [Word]) {
    let (width, last) = (line.len(), taps[taps.len() - 1][1].0);
    unrolled!(
        pairs = for pair in taps.len() => {
            let [(upper, first), (lower, second)] = taps[pair];
            let weights = i16x16::splat(simd, second << 8 | first & 0xff);
            (&input[upper..][..width], &input[lower..][..width], weights.bitcast())
        },
        for start in vector::blocks(width) {
            prefetch(simd, input, last + width, start, pairs.len().div_ceil(2));

            let mut sums = [i16x16::splat(simd, 0); 2];
            for (upper, lower, weights) in &*pairs {
                let upper: u8x32<S> = vector::load(simd, upper, start);
                let lower = vector::load(simd, lower, start);
                for (part, sum) in sums.iter_mut().enumerate() {
                    *sum += vector::multiply_pairs(vector::zip(upper, lower, part), *weights);
                }
            }

            let (left, right) = (sums[0].split(), sums[1].split());
            store(left.0.combine(right.0), left.1.combine(right.1), &mut line[start..]);
        }
    );
}

/// Samples have `BYTES` bytes. A symmetric filter has two `SIDES`, whose rows are added first. That
/// halves the multiplications.
#[inline(always)]
fn sum_words<S: Simd, const BYTES: usize, const SIDES: usize>(
    simd: S,
    input: &[u8],
    taps: &Taps,
    bias: i32,
    depth: u8,
    line: &mut [Word],
) {
    let (width, shift) = (line.len(), u32::from(depth));
    let row = |tap: usize| &input[taps.as_flattened()[tap].0..][..width * BYTES];
    let (count, last) = (2 * taps.len(), taps[taps.len() - 1][1].0);
    unrolled!(
        pairs = for pair in taps.len() / SIDES => {
            let [(_, first), (_, second)] = taps[pair];
            let weights = i32::from(second) << 16 | i32::from(first.cast_unsigned());
            let rows = [2 * pair, 2 * pair + 1].map(|tap| [row(tap), row(count - 1 - tap)]);
            (rows, i32x8::splat(simd, weights).bitcast::<i16x16<S>>())
        },
        for start in vector::blocks(width) {
            let rows = (pairs.len() * SIDES).div_ceil(2);
            prefetch(simd, input, last + width * BYTES, start, rows * BYTES);

            let mut sums = [i32x8::splat(simd, bias); 4];
            for ([upper, lower], weights) in &*pairs {
                let upper = words::<S, BYTES>(simd, &upper[..SIDES], start);
                let lower = words::<S, BYTES>(simd, &lower[..SIDES], start);
                for (index, sum) in sums.iter_mut().enumerate() {
                    let samples = vector::zip(upper[index / 2], lower[index / 2], index % 2);
                    *sum += samples.pairwise_dot_product(*weights);
                }
            }

            let left = vector::unzip(sums[0] >> shift, sums[1] >> shift);
            let right = vector::unzip(sums[2] >> shift, sums[3] >> shift);
            store(left, right, &mut line[start..]);
        }
    );
}

/// Asks for the share of the rows at `next` that belongs to the block at `start`. They have `bytes`
/// for each column, because a filter moves on by a quarter of its taps.
#[inline(always)]
fn prefetch<S: Simd>(simd: S, input: &[u8], next: usize, start: usize, bytes: usize) {
    const CACHE_LINE_BYTES: usize = 64;

    for line in 0..(VECTOR_BYTES * bytes).div_ceil(CACHE_LINE_BYTES) {
        vector::prefetch(simd, input, next + start * bytes + line * CACHE_LINE_BYTES);
    }
}

/// Adds a block of samples of each of `rows`.
#[inline(always)]
fn words<S: Simd, const BYTES: usize>(simd: S, rows: &[&[u8]], start: usize) -> [i16x16<S>; 2] {
    let mut sum = i16x32::splat(simd, 0);
    for row in rows {
        let bytes = &row[start * BYTES..(start + VECTOR_BYTES) * BYTES];
        sum += if BYTES == 1 {
            let (left, right) = u8x32::from_slice(simd, bytes).widen();
            left.combine(right).cast_signed()
        } else {
            u8x64::from_slice(simd, bytes).bitcast()
        };
    }
    sum.split().into()
}

#[inline(always)]
fn store<S: Simd>(left: i16x16<S>, right: i16x16<S>, line: &mut [Word]) {
    let block = line[..VECTOR_BYTES].as_flattened_mut();
    left.combine(right).to_bytes().store_slice(block);
}
