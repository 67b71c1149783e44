//! The form of samples between the steps: rows of signed words, in which black to white spans 14 bits.

use super::description::{ALPHA, Layout, Model};

/// An 8-bit sample is shifted up to this many bits. The rest of a word holds a filter's overshoot.
pub(super) const LINE_BITS: u8 = 14;
/// Kernels take up to this many samples at once, so lines are padded to a multiple of it.
pub(super) const BLOCK: usize = 128;

/// A sample in little-endian bytes, so that one kernel reads both lines and the planes of a frame.
pub(super) type Word = [u8; 2];

const _: () = assert!(
    cfg!(target_endian = "little"),
    "vectors are cast from bytes"
);

/// A line with room for `samples`.
pub(super) fn new(samples: usize) -> Vec<Word> {
    vec![[0; 2]; samples.next_multiple_of(BLOCK)]
}

/// Rounds a sample to a word, and clips it.
#[inline(always)]
pub(super) fn round(sample: f32) -> Word {
    // After this addition, the low bits of a float are the integer in two's complement.
    let sum = crate::colour::math::clamp(sample, -32768.0, 32767.0) + 12_582_912.0;
    let [low, high, ..] = sum.to_le_bytes();
    [low, high]
}

/// How a component's values are coded in a line.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Levels {
    /// The code of black, or of neutral chroma.
    pub(super) zero: f64,
    /// The distance from black to white, or between the extremes of chroma.
    pub(super) span: f64,
}

impl Levels {
    /// See ITU-T H.273, 8.3.
    pub(super) fn of(layout: &Layout, index: usize) -> Self {
        let is_chroma = matches!((index, layout.model), (1 | 2, Model::Yuv { .. }));
        let full = 256.0 - 256.0 / f64::from(1 << layout.depth);
        let (zero, span) = match (layout.is_full_range || index == ALPHA, is_chroma) {
            (true, false) => (0.0, full),
            (true, true) => (128.0, full),
            (false, false) => (16.0, 219.0),
            (false, true) => (128.0, 224.0),
        };
        let unit = f64::from(1 << (LINE_BITS - 8));
        Self {
            zero: zero * unit,
            span: span * unit,
        }
    }
}

/// The most recent rows of an image, so that neighbouring filters compute each row once.
#[derive(Debug, Clone)]
pub(super) struct Cache {
    words: Vec<Word>,
    row_words: usize,
    /// The row in each slot.
    rows: Vec<Option<usize>>,
}

impl Cache {
    /// A cache for any `rows` consecutive rows.
    pub(super) fn new(rows: usize, row_words: usize) -> Self {
        Self {
            words: vec![[0; 2]; rows * row_words],
            row_words,
            rows: vec![None; rows],
        }
    }

    pub(super) fn clear(&mut self) {
        self.rows.fill(None);
    }

    /// The position of `row` in [`Self::bytes`]. `fill` computes the row if it is missing.
    pub(super) fn load(&mut self, row: usize, fill: impl FnOnce(&mut [Word])) -> usize {
        let slot = row % self.rows.len();
        let start = slot * self.row_words;
        if self.rows[slot].replace(row) != Some(row) {
            fill(&mut self.words[start..][..self.row_words]);
        }
        start * size_of::<Word>()
    }

    pub(super) fn bytes(&self) -> &[u8] {
        self.words.as_flattened()
    }
}
