//! Writes one component of the output: rounded to its depth, and surrounded by black.

use std::ops::Range;

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch};

use super::description::{ALPHA, Component, Description, Layout};
use super::filter::{Axis, Field};
use super::line::{self, BLOCK, LINE_BITS, Levels, Word};
use super::vector;
use crate::colour::math;

/// Thresholds of a 2×2 ordered (Bayer) dither, in eighths. It keeps the levels of 10 bits in 8.
const BAYER: [[i16; 2]; 2] = [[1, 5], [7, 3]];

#[derive(Debug, Clone)]
pub(super) struct Sink {
    level: Level,
    layout: Layout,
    pub(super) component: Component,
    /// The rows and columns of the plane that show the image.
    pub(super) rows: Range<usize>,
    columns: Range<usize>,
    /// Added before the surplus bits are dropped, by the parity of the row and the column.
    rounding: [[i16; 2]; 2],
    /// A whole row of black, or of opaque alpha, and the samples of the current row.
    blank: Vec<u8>,
    samples: Vec<u8>,
}

impl Sink {
    /// Returns `None` if the output has no component at `index`.
    pub(super) fn new(
        description: &Description,
        index: usize,
        dithers: bool,
        level: Level,
    ) -> Option<Self> {
        let layout = description.output;
        let [columns, rows] = Axis::both(&layout, index, description.target, Field::FRAME);
        let width = (layout.width as usize).div_ceil(layout.subsampling(index)[0].step());

        let step = 1 << (LINE_BITS - layout.depth);
        let levels = Levels::of(&layout, index);
        let blank = if index == ALPHA {
            levels.span
        } else {
            levels.zero
        };
        let blank = i16::from_le_bytes(line::round(math::narrow(blank))) / step;
        let blank = (blank.cast_unsigned() << layout.shift).to_le_bytes();

        let eighths = if dithers { BAYER } else { [[4; 2]; 2] };
        Some(Self {
            level,
            layout,
            component: layout.component(index)?,
            rows: rows.first..rows.first + rows.count,
            columns: columns.first..columns.first + columns.count,
            rounding: eighths.map(|row| row.map(|eighths| eighths * step / 8)),
            blank: blank[..layout.bytes()].repeat(width),
            samples: line::new(columns.count).into_flattened(),
        })
    }

    /// Writes `line`, which is the image's row number `row`, to `output`, which is a row of the plane.
    pub(super) fn write(&mut self, line: &[Word], row: usize, output: &mut [u8]) {
        let Range { start, end } = self.columns;
        let (bytes, rounding) = (self.layout.bytes(), self.rounding[row % 2]);

        // Whole blocks of a planar row need no copy.
        let is_planar = self.component.step == bytes;
        let direct = if is_planar {
            (end - start) / BLOCK * BLOCK
        } else {
            0
        };
        let (first, rest) = line.split_at(direct);
        let place = &mut output[self.component.offset + start * self.component.step..];
        for (line, samples) in [(first, place), (rest, &mut self.samples)] {
            dispatch!(self.level, simd => quantise(simd, line, rounding, &self.layout, samples));
        }

        self.store(&self.blank[..start * bytes], 0, output);
        self.store(
            &self.samples[..(end - start - direct) * bytes],
            start + direct,
            output,
        );
        self.store(&self.blank[end * bytes..], end, output);
    }

    pub(super) fn write_blank(&self, output: &mut [u8]) {
        self.store(&self.blank, 0, output);
    }

    fn store(&self, samples: &[u8], column: usize, output: &mut [u8]) {
        let Component { offset, step, .. } = self.component;
        let output = output.get_mut(offset + column * step..).unwrap_or_default();
        match self.layout.bytes() {
            _ if samples.is_empty() => {}
            bytes if bytes == step => output[..samples.len()].copy_from_slice(samples),
            1 => scatter::<1>(samples, step, output),
            _ => scatter::<2>(samples, step, output),
        }
    }
}

#[inline(always)]
fn quantise<S: Simd>(
    simd: S,
    line: &[Word],
    rounding: [i16; 2],
    layout: &Layout,
    samples: &mut [u8],
) {
    let bytes = S::u8s::LEN;
    let rounding = S::i16s::from_fn(simd, |column| rounding[column % 2]);
    let (surplus, shift) = (u32::from(LINE_BITS - layout.depth), u32::from(layout.shift));
    let max = (1 << layout.depth) - 1;

    let outputs = samples.chunks_exact_mut(layout.bytes() * bytes);
    for (input, output) in line.as_flattened().chunks_exact(2 * bytes).zip(outputs) {
        let mut words = [S::u16s::splat(simd, 0); 2];
        for (words, input) in words.iter_mut().zip(input.chunks_exact(bytes)) {
            let exact: S::i16s = vector::load(simd, input, 0);
            *words = (exact.saturating_add(rounding) >> surplus)
                .max(0)
                .min(max)
                .bitcast();
        }

        if layout.depth == 8 {
            words[0].relaxed_narrow(words[1]).store_slice(output);
        } else {
            for (words, output) in words.into_iter().zip(output.chunks_exact_mut(bytes)) {
                (words << shift).to_bytes().store_slice(output);
            }
        }
    }
}

/// Stores samples of `BYTES` bytes, `step` bytes apart.
fn scatter<const BYTES: usize>(samples: &[u8], step: usize, output: &mut [u8]) {
    for (index, sample) in samples.as_chunks::<BYTES>().0.iter().enumerate() {
        output[index * step..][..BYTES].copy_from_slice(sample);
    }
}
