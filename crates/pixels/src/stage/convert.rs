//! Changes the colours of scaled 4:4:4 rows, and subsamples the result.

use fearless_simd::prelude::*;
use fearless_simd::{Level, dispatch, f32x16, i32x16};

use super::description::{Description, Layout, Model, Plane};
use super::filter::{Axis, Field};
use super::line::{BLOCK, Cache, LINE_BITS, Levels, Word};
use super::resample::{Grid, Resampler};
use super::source::Source;
use crate::colour::math::{self, CHUNK};
use crate::colour::{self, Step};

type Matrix = [[f32; 4]; 3];

const _: () = assert!(BLOCK == CHUNK, "lines have whole chunks");

/// Gives the rows of the output's three colour components.
#[derive(Debug, Clone)]
pub(super) struct Converter {
    level: Level,
    sources: [Source; 3],
    /// From the input's codes to the output's R′G′B′, and from that to its codes.
    steps: Vec<Step>,
    encoding: Matrix,
    /// Each row has three converted lines of `line_words`.
    cache: Cache,
    line_words: usize,
    resamplers: [Resampler; 3],
}

impl Converter {
    /// Returns `None` if each output component depends on one input component only.
    pub(super) fn new(description: &Description, field: Field, level: Level) -> Option<Self> {
        let Description {
            input,
            output,
            target,
            ..
        } = description;
        if description.colour.is_empty() && kr_kb(input) == kr_kb(output) {
            return None;
        }

        let pixels = Axis::both(output, 0, *target, field);
        let grid = |axes, layout, index| Grid {
            axes,
            levels: Levels::of(layout, index),
            depth: LINE_BITS,
        };
        let sources = [0, 1, 2].map(|index| {
            let source = Source::new(
                description,
                index,
                field,
                &grid(pixels, input, index),
                level,
            );
            source.expect("every input has three colour components")
        });
        let resamplers = [0, 1, 2].map(|index| {
            let samples = Axis::both(output, index, *target, field);
            let [from, to] = [pixels, samples].map(|axes| grid(axes, output, index));
            Resampler::new(&from, &to, level)
        });

        let (mut decoding, mut steps) = (decoding(input), &*description.colour);
        while let [Step::Matrix(next), rest @ ..] = steps {
            (decoding, steps) = (product(*next, decoding), rest);
        }

        let line_words = pixels[0].count.next_multiple_of(BLOCK);
        Some(Self {
            level,
            sources,
            steps: [&[Step::Matrix(decoding)], steps].concat(),
            encoding: encoding(output),
            cache: Cache::new(resamplers[1].rows_max, 3 * line_words),
            line_words,
            resamplers,
        })
    }

    /// Forgets the rows of the last frame.
    pub(super) fn clear(&mut self) {
        self.cache.clear();
        self.sources.iter_mut().for_each(Source::clear);
    }

    pub(super) fn row(&mut self, index: usize, row: usize, input: &[Plane<&[u8]>]) -> &[Word] {
        let resampler = &mut self.resamplers[index];
        resampler.select(row, |row| {
            let start = self.cache.load(row, |lines| {
                let rows = self.sources.each_mut().map(|source| source.row(row, input));
                dispatch!(self.level, simd => convert(simd, &self.steps, self.encoding, rows, lines));
            });
            start + index * self.line_words * size_of::<Word>()
        });
        resampler.run(self.cache.bytes())
    }
}

/// Writes one line for each of `rows` into `lines`.
#[inline(always)]
fn convert<S: Simd>(simd: S, steps: &[Step], last: Matrix, rows: [&[Word]; 3], lines: &mut [Word]) {
    let lines = lines.as_chunks_mut::<CHUNK>().0;
    let chunks = lines.len() / 3;
    let mut planes = [[0.0; CHUNK]; 3];
    for chunk in 0..chunks {
        for (plane, row) in planes.iter_mut().zip(rows) {
            for (value, word) in plane.iter_mut().zip(&row.as_chunks::<CHUNK>().0[chunk]) {
                *value = i16::from_le_bytes(*word).into();
            }
        }

        colour::apply_inline(simd, steps, &mut planes);

        for (index, [a, b, c, offset]) in last.into_iter().enumerate() {
            let outputs = lines[index * chunks + chunk].chunks_exact_mut(16);
            for (output, at) in outputs.zip((0..).step_by(16)) {
                let read = |plane: usize| f32x16::from_slice(simd, &planes[plane][at..][..16]);
                // Processors convert larger values differently.
                let codes = (read(0) * a + read(1) * b + read(2) * c + (offset + 0.5)).min(32767.0);
                let (left, right) = codes.to_int::<i32x16<S>>().split();
                let bytes = left.saturating_narrow(right).to_bytes();
                bytes.store_slice(output.as_flattened_mut());
            }
        }
    }
}

/// The matrix that applies `first`, and then `second`.
fn product(second: Matrix, first: Matrix) -> Matrix {
    second.map(|[a, b, c, offset]| {
        let mut row = [0, 1, 2, 3].map(|at| a * first[0][at] + b * first[1][at] + c * first[2][at]);
        row[3] += offset;
        row
    })
}

const fn kr_kb(layout: &Layout) -> Option<(f64, f64)> {
    match layout.model {
        Model::Yuv { kr_kb, .. } => Some(kr_kb),
        Model::Rgb | Model::Grey => None,
    }
}

/// Converts the codes of `layout` to R′G′B′ (ITU-T H.273, 8.3).
fn decoding(layout: &Layout) -> Matrix {
    let levels = [0, 1, 2].map(|index| Levels::of(layout, index));
    matrices(layout)[0].map(|row| {
        let [a, b, c] = [0, 1, 2].map(|index| row[index] / levels[index].span);
        let offset = a * levels[0].zero + b * levels[1].zero + c * levels[2].zero;
        [a, b, c, -offset].map(math::narrow)
    })
}

/// The inverse of [`decoding`].
fn encoding(layout: &Layout) -> Matrix {
    [0, 1, 2].map(|index| {
        let Levels { zero, span } = Levels::of(layout, index);
        let [a, b, c] = matrices(layout)[1][index].map(|weight| weight * span);
        [a, b, c, zero].map(math::narrow)
    })
}

/// The matrices from the components of `layout` to R′G′B′, and back.
fn matrices(layout: &Layout) -> [[[f64; 3]; 3]; 2] {
    let Some((kr, kb)) = kr_kb(layout) else {
        return [[[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]]; 2];
    };

    let (red, blue, kg) = (2.0 * (1.0 - kr), 2.0 * (1.0 - kb), 1.0 - kr - kb);
    let green = [1.0, -blue * kb / kg, -red * kr / kg];
    let (cb, cr) = ([-kr / blue, -kg / blue, 0.5], [0.5, -kg / red, -kb / red]);
    [
        [[1.0, 0.0, red], green, [1.0, blue, 0.0]],
        [[kr, kg, kb], cb, cr],
    ]
}
