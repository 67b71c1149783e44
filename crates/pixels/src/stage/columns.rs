//! The horizontal pass of the scaler.
//!
//! A shuffle of one vector of input gives the same pair of taps for a whole vector of output. That
//! needs the filters to start at most one pair apart. Beyond 2:1, the line's pairs are therefore first
//! dealt out to several phases, and all filters start in the first phase.

use std::collections::BTreeMap;

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use super::filter::{Filters, WEIGHT_BITS};
use super::line::{self, BLOCK, Word};
use super::vector::{self, unrolled};

/// Two words, which are multiplied by two weights and added in one instruction.
const PAIR_BYTES: usize = 4;

/// The horizontal filters, arranged for vectors of one width.
#[derive(Debug, Clone)]
pub(super) struct Columns {
    level: Level,
    phases: usize,
    /// Unused samples before the line. They align regular filters, which saves a pair of taps.
    pub(super) lead: usize,
    /// The distance in bytes from a filter's first pair to each of its pairs.
    offsets: Vec<usize>,
    /// For each vector of output, the positions in bytes of its input and of its pattern.
    vectors: Vec<[u32; 2]>,
    /// A pattern is a shuffle, and a vector of weights for each pair. Equal ones are stored once.
    patterns: Vec<u8>,
    /// As long as the line, which is dealt out into it.
    spare: Vec<Word>,
    output: Vec<Word>,
}

impl Columns {
    /// Arranges `filters` for lines of `width` samples.
    pub(super) fn new(filters: &Filters, width: usize, level: Level) -> Self {
        let lanes = dispatch!(level, simd => lanes(simd));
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
        let first_pair = |index: usize| first_pair(starts[index], phases);
        let taps = |index: usize| {
            let first = 2 * phases * first_pair(index);
            let taps = filters.get(index);
            taps.map(move |(sample, weight)| (sample + lead - first, weight))
        };
        let pairs = (0..count).flat_map(taps).map(|(tap, _)| tap / 2 + 1).max();
        let pairs = pairs.unwrap_or(1);
        let phase_pairs = (width + lead + 2 * pairs).div_ceil(2 * phases) + lanes;
        let phase_pairs = phase_pairs.next_multiple_of(BLOCK / 2);

        let (mut patterns, mut known) = (Vec::new(), BTreeMap::new());
        let mut vectors = vec![[0; 2]; count.div_ceil(lanes).next_multiple_of(2)];
        for (vector, first) in vectors.iter_mut().zip((0..count).step_by(lanes)) {
            let mut pattern = vec![[[0; 2]; 2]; (1 + pairs) * lanes];
            for (lane, index) in (first..count).take(lanes).enumerate() {
                let byte = (first_pair(index) - first_pair(first)) * PAIR_BYTES;
                let byte = u8::try_from(byte).expect("the pair is within the vector");
                pattern[lane] = [[byte, byte + 1], [byte + 2, byte + 3]];
                for (tap, weight) in taps(index) {
                    pattern[(1 + tap / 2) * lanes + lane][tap % 2] = weight.to_le_bytes();
                }
            }

            let bytes = pattern.into_flattened().into_flattened();
            let pattern = *known.entry(bytes).or_insert_with_key(|bytes| {
                patterns.extend(bytes);
                patterns.len() - bytes.len()
            });
            *vector = [first_pair(first) * PAIR_BYTES, pattern]
                .map(|position| u32::try_from(position).expect("lines are short"));
        }

        let offset = |pair: usize| (pair % phases * phase_pairs + pair / phases) * PAIR_BYTES;
        Self {
            level,
            phases,
            lead,
            offsets: (0..pairs).map(offset).collect(),
            vectors,
            patterns,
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
        dispatch!(self.level, simd => self.filter(simd, line));
        &self.output
    }

    #[inline(always)]
    fn filter<S: Simd>(&mut self, simd: S, line: &mut Vec<Word>) {
        vector::deal::<S, S::i32s>(simd, line, &mut self.spare, self.phases);

        let (line, patterns, bytes) = (line.as_flattened(), &*self.patterns, S::u8s::LEN);
        let length = line.len() - self.offsets.iter().max().unwrap_or(&0);
        unrolled!(pairs = for offset in self.offsets => &line[offset..][..length], {
            let outputs = self.output.as_flattened_mut().chunks_exact_mut(bytes);
            for (output, vectors) in outputs.zip(self.vectors.as_chunks::<2>().0) {
                let mut sums = [S::i32s::splat(simd, 1 << (WEIGHT_BITS - 1)); 2];
                for (sum, [start, pattern]) in sums.iter_mut().zip(vectors) {
                    let (start, pattern) = (*start as usize, *pattern as usize);
                    let pattern = &patterns[pattern..pattern + (1 + pairs.len()) * bytes];
                    let shuffle = vector::load(simd, pattern, 0);
                    for (number, pair) in pairs.iter().enumerate() {
                        let samples = vector::permute(simd, vector::load(simd, pair, start), shuffle);
                        let weights: S::i16s = vector::load(simd, pattern, (1 + number) * bytes);
                        *sum += weights.pairwise_dot_product(samples.bitcast::<S::i16s>());
                    }
                }

                let words = (sums[0] >> WEIGHT_BITS).saturating_narrow(sums[1] >> WEIGHT_BITS);
                words.to_bytes().store_slice(output);
            }
        });
    }
}

const fn lanes<S: Simd>(_: S) -> usize {
    S::i32s::LEN
}
