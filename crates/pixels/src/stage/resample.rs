//! Scales one component and converts its range, a row at a time.
//!
//! The vertical pass comes first, which leaves fewer rows for the slower horizontal pass. Both
//! multiply two neighbouring taps at once, and round only their exact sums.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use super::columns::Columns;
use super::filter::{Axis, Filters, WEIGHT_BITS};
use super::line::{self, BLOCK, LINE_BITS, Levels, Word};
use super::vector::{self, unrolled};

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
            sum,
            taps: Vec::new(),
            line: line::new(columns.as_ref().map_or(width, Columns::line_words)),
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
        let lead = self.columns.as_ref().map_or(0, |columns| columns.lead);
        let line = &mut self.line[lead..][..self.width];
        match self.sum {
            Sum::Bytes => dispatch!(level, simd => sum_bytes(simd, input, taps, line)),
            Sum::Words { depth: 8, bias } => {
                dispatch!(level, simd => sum_words::<_, 1>(simd, input, taps, bias, 8, line));
            }
            Sum::Words { depth, bias } => {
                dispatch!(level, simd => sum_words::<_, 2>(simd, input, taps, bias, depth, line));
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
    let width = line.len();
    unrolled!(
        pairs = for [(upper, first), (lower, second)] in taps => {
            let weights = S::i16s::splat(simd, second << 8 | first & 0xff);
            (&input[upper..][..width], &input[lower..][..width], weights.bitcast())
        },
        for start in blocks::<S>(width) {
            prefetch::<S, 1>(simd, input, taps, pairs.len(), start, width);

            let mut sums = [S::i16s::splat(simd, 0); 2];
            for (upper, lower, weights) in pairs {
                let upper: S::u8s = vector::load(simd, upper, start);
                let (left, right) = upper.interleave(vector::load::<S, S::u8s>(simd, lower, start));
                sums[0] += vector::multiply_pairs(simd, left, *weights);
                sums[1] += vector::multiply_pairs(simd, right, *weights);
            }
            store::<S>(sums, &mut line[start..]);
        }
    );
}

/// Samples have `BYTES` bytes.
#[inline(always)]
fn sum_words<S: Simd, const BYTES: usize>(
    simd: S,
    input: &[u8],
    taps: &Taps,
    bias: i32,
    depth: u8,
    line: &mut [Word],
) {
    let (width, shift) = (line.len(), u32::from(depth));
    let row = |start: usize| &input[start..][..width * BYTES];
    unrolled!(
        pairs = for [(upper, first), (lower, second)] in taps => {
            let weights = i32::from(second) << 16 | i32::from(first.cast_unsigned());
            (row(upper), row(lower), S::i32s::splat(simd, weights).bitcast::<S::i16s>())
        },
        for start in blocks::<S>(width) {
            prefetch::<S, BYTES>(simd, input, taps, pairs.len(), start, width);

            let mut sums = [S::i32s::splat(simd, bias); 4];
            for (upper, lower, weights) in pairs {
                let upper = words::<S, BYTES>(simd, upper, start);
                let lower = words::<S, BYTES>(simd, lower, start);
                for (index, sum) in sums.iter_mut().enumerate() {
                    let samples = vector::zip(simd, upper[index / 2], lower[index / 2], index % 2);
                    *sum += samples.pairwise_dot_product(*weights);
                }
            }

            let left = vector::unzip(simd, sums[0] >> shift, sums[1] >> shift);
            let right = vector::unzip(simd, sums[2] >> shift, sums[3] >> shift);
            store::<S>([left, right], &mut line[start..]);
        }
    );
}

/// The starts of the blocks of two vectors that cover a line. The last overlaps the one before it.
#[inline(always)]
fn blocks<S: Simd>(width: usize) -> impl Iterator<Item = usize> {
    let block = 2 * S::i16s::LEN;
    let last = width.checked_sub(block).expect("a line has a whole block");
    (0..width.div_ceil(block)).map(move |number| last.min(number * block))
}

/// Asks for a block's share of the next rows. A filter moves on by a quarter of its taps.
#[inline(always)]
fn prefetch<S: Simd, const BYTES: usize>(
    simd: S,
    input: &[u8],
    taps: &Taps,
    pairs: usize,
    start: usize,
    width: usize,
) {
    const CACHE_LINE_BYTES: usize = 64;

    let rows = pairs.div_ceil(2);
    let start = taps[pairs - 1][1].0 + (width + start * rows) * BYTES;
    for line in 0..(S::u8s::LEN * rows * BYTES).div_ceil(CACHE_LINE_BYTES) {
        vector::prefetch(simd, input, start + line * CACHE_LINE_BYTES);
    }
}

/// Reads a block of samples.
#[inline(always)]
fn words<S: Simd, const BYTES: usize>(simd: S, row: &[u8], start: usize) -> [S::i16s; 2] {
    let bytes = &row[start * BYTES..(start + S::u8s::LEN) * BYTES];
    if BYTES == 1 {
        let (left, right) = S::u8s::from_slice(simd, bytes).widen();
        [left.bitcast(), right.bitcast()]
    } else {
        [
            vector::load(simd, bytes, 0),
            vector::load(simd, bytes, S::u8s::LEN),
        ]
    }
}

#[inline(always)]
fn store<S: Simd>(block: [S::i16s; 2], line: &mut [Word]) {
    let (left, right) = line[..S::u8s::LEN]
        .as_flattened_mut()
        .split_at_mut(S::u8s::LEN);
    block[0].to_bytes().store_slice(left);
    block[1].to_bytes().store_slice(right);
}
