//! Writes one component of the output: rounded to its depth, and surrounded by black.

use std::ops::Range;

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch, i16x32, u8x64};

use super::description::{ALPHA, Component, Description, Layout};
use super::filter::{Axis, Field};
use super::line::{self, LINE_BITS, Levels, Word};
use crate::colour::math;
use crate::vector::{self, VECTOR_BYTES};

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
        let (layout, rounding) = (&self.layout, self.rounding[row % 2]);
        let (bytes, count) = (layout.bytes(), end - start);

        // A planar row needs no copy. Its last block must start in an even column, like the dither.
        let is_direct = self.component.step == bytes && count >= VECTOR_BYTES && count % 2 == 0;
        let place = &mut output[self.component.offset + start * self.component.step..];
        let (line, samples) = if is_direct {
            (&line[..count], place)
        } else {
            (&line[..self.samples.len() / 2], &mut *self.samples)
        };
        dispatch!(self.level, simd => quantise(simd, line, rounding, layout, samples));

        self.store(&self.blank[..start * bytes], 0, output);
        if !is_direct {
            self.store(&self.samples[..count * bytes], start, output);
        }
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
    let rounding = i16x32::from_fn(simd, |column| rounding[column % 2]);
    let (surplus, shift) = (u32::from(LINE_BITS - layout.depth), u32::from(layout.shift));
    let max = (1 << layout.depth) - 1;

    for start in vector::blocks(line.len()) {
        let input = line[start..start + VECTOR_BYTES].as_flattened();
        let exact: i16x32<S> = u8x64::from_slice(simd, input).bitcast();
        let words = (exact.saturating_add(rounding) >> surplus).clamp(0, max);
        let output = &mut samples[start * layout.bytes()..];
        if layout.depth == 8 {
            let (left, right) = words.cast_unsigned().split();
            let bytes = left.relaxed_narrow(right);
            bytes.store_slice(&mut output[..VECTOR_BYTES]);
        } else {
            let bytes = (words << shift).to_bytes();
            bytes.store_slice(&mut output[..input.len()]);
        }
    }
}

/// Stores samples of `BYTES` bytes, `step` bytes apart.
fn scatter<const BYTES: usize>(samples: &[u8], step: usize, output: &mut [u8]) {
    for (index, sample) in samples.as_chunks::<BYTES>().0.iter().enumerate() {
        output[index * step..][..BYTES].copy_from_slice(sample);
    }
}
