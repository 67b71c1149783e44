//! Reads one component of the input: cropped, in the output's orientation, and with alpha applied.

use fearless_simd::{Level, Simd, dispatch, i16x16};

use super::description::{ALPHA, Alpha, Component, Description, Layout, Plane};
use super::filter::{Axis, Field};
use super::line::{self, BLOCK, Cache, LINE_BITS, Levels, Word};
use super::resample::{Grid, Resampler};
use crate::colour::math;
use crate::vector;

/// Gives the scaled rows of a component.
#[derive(Debug, Clone)]
pub(super) struct Source {
    level: Level,
    view: View,
    matte: Option<Matte>,
    /// The unpacked rows. `None` if the resampler can read the plane itself.
    cache: Option<Cache>,
    resampler: Resampler,
}

impl Source {
    /// `to` is the grid of the result. Returns `None` if the input has no component at `index`.
    pub(super) fn new(
        description: &Description,
        index: usize,
        field: Field,
        to: &Grid,
        level: Level,
    ) -> Option<Self> {
        let view = View::new(description, index, field)?;
        let matte = Matte::new(description, index, &view);
        let is_direct = matte.is_none() && view.is_planar();

        let from = Grid {
            axes: view.axes,
            levels: Levels::of(&view.layout, index),
            depth: if is_direct {
                view.layout.depth
            } else {
                LINE_BITS
            },
        };
        let resampler = Resampler::new(&from, to, level);
        let row_words = view.axes[0].count.next_multiple_of(BLOCK);
        Some(Self {
            level,
            view,
            matte,
            cache: (!is_direct).then(|| Cache::new(resampler.rows_max, row_words)),
            resampler,
        })
    }

    /// Forgets the rows of the last frame.
    pub(super) fn clear(&mut self) {
        self.cache.iter_mut().for_each(Cache::clear);

        let matte = self
            .matte
            .iter_mut()
            .flat_map(|matte| &mut matte.view.strip);
        for strip in matte.chain(&mut self.view.strip) {
            strip.number = None;
        }
    }

    pub(super) fn row(&mut self, row: usize, input: &[Plane<&[u8]>]) -> &[Word] {
        let Some(cache) = &mut self.cache else {
            let plane = input[self.view.component.plane];
            self.resampler
                .select(row, |row| self.view.locate(row, plane.stride));
            return self.resampler.run(plane.bytes);
        };

        self.resampler.select(row, |row| {
            cache.load(row, |line| {
                self.view.unpack(self.level, row, input, line);
                if let Some(matte) = &mut self.matte {
                    matte.view.unpack(self.level, row, input, &mut matte.line);
                    dispatch!(self.level, _ => matte.apply(line));
                }
            })
        });
        self.resampler.run(cache.bytes())
    }
}

/// The samples of a component, as columns and rows of the output.
#[derive(Debug, Clone)]
struct View {
    layout: Layout,
    component: Component,
    axes: [Axis; 2],
    /// Set if the output's rows are columns of the plane.
    strip: Option<Strip>,
}

impl View {
    fn new(description: &Description, index: usize, field: Field) -> Option<Self> {
        let (layout, rotation) = (description.input, description.rotation);
        let mut axes = Axis::both(&layout, index, description.crop, field);
        if description.is_mirrored != matches!(rotation, 180 | 270) {
            axes[0].reverse();
        }
        if matches!(rotation, 90 | 180) {
            axes[1].reverse();
        }

        let is_transposed = description.is_transposed();
        axes.rotate_left(is_transposed.into());
        Some(Self {
            layout,
            component: layout.component(index)?,
            axes,
            strip: is_transposed.then(|| Strip::new(axes[0].count)),
        })
    }

    /// Whether each row is stored as the resampler reads it.
    fn is_planar(&self) -> bool {
        let (layout, columns) = (&self.layout, &self.axes[0]);
        let is_native = layout.shift == 0 && !layout.is_big_endian && layout.depth <= LINE_BITS;
        let is_in_order = self.strip.is_none() && !columns.is_reversed;
        is_native && is_in_order && self.component.step == layout.bytes() && columns.count >= BLOCK
    }

    /// The position in bytes of the leftmost sample of `row`, which is not transposed.
    const fn locate(&self, row: usize, stride: usize) -> usize {
        let [columns, rows] = &self.axes;
        rows.position(row) * stride + self.component.offset + columns.first * self.component.step
    }

    fn unpack(&mut self, level: Level, row: usize, input: &[Plane<&[u8]>], line: &mut [Word]) {
        let [columns, rows] = self.axes;
        let (component, plane) = (self.component, input[self.component.plane]);
        let (bytes, step) = if let Some(strip) = &mut self.strip {
            let byte = component.offset + rows.position(row) * component.step;
            (
                strip.column(level, plane, &columns, byte),
                size_of::<Word>(),
            )
        } else {
            (
                &plane.bytes[self.locate(row, plane.stride)..],
                columns.step * component.step,
            )
        };

        let line = &mut line[..columns.count];
        dispatch!(level, _ => unpack(&self.layout, bytes, step, line));
        if columns.is_reversed && self.strip.is_none() {
            line.reverse();
        }
    }
}

/// A few neighbouring columns of a plane, stored as rows. Reading each column by itself would fetch
/// a cache line for every sample.
#[derive(Debug, Clone)]
struct Strip {
    /// Which strip of the plane this is, from the left.
    number: Option<usize>,
    words: Vec<Word>,
    spare: Vec<Word>,
}

impl Strip {
    const BYTES: usize = 64;
    const WORDS: usize = Self::BYTES / size_of::<Word>();

    fn new(rows: usize) -> Self {
        let words = line::new(rows).repeat(Self::WORDS);
        Self {
            number: None,
            spare: words.clone(),
            words,
        }
    }

    /// The samples at `byte` of each of `rows`, one word apart.
    fn column(&mut self, level: Level, plane: Plane<&[u8]>, rows: &Axis, byte: usize) -> &[u8] {
        let (number, byte) = (byte / Self::BYTES, byte % Self::BYTES);
        if self.number.replace(number) != Some(number) {
            dispatch!(level, simd => self.read(simd, plane, rows, number * Self::BYTES));
        }

        let start = byte / 2 * self.words.len() / Self::WORDS;
        &self.words[start..].as_flattened()[byte % 2..]
    }

    #[inline(always)]
    fn read<S: Simd>(&mut self, simd: S, plane: Plane<&[u8]>, rows: &Axis, start: usize) {
        let (copies, _) = self
            .words
            .as_flattened_mut()
            .as_chunks_mut::<{ Self::BYTES }>();
        for (index, copy) in copies[..rows.count].iter_mut().enumerate() {
            let bytes = &plane.bytes[rows.position(index) * plane.stride + start..];
            vector::prefetch(simd, bytes, 2 * Self::BYTES);
            match bytes.first_chunk() {
                Some(whole) => *copy = *whole,
                None => copy[..bytes.len()].copy_from_slice(bytes),
            }
        }
        vector::deal::<S, i16x16<S>>(simd, &mut self.words, &mut self.spare, Self::WORDS);
    }
}

/// Fills `line` from samples that are `step` bytes apart.
#[inline(always)]
fn unpack(layout: &Layout, bytes: &[u8], step: usize, line: &mut [Word]) {
    // The compiler vectorises a constant step.
    match (layout.bytes(), step) {
        (1, 1) => gather::<1>(bytes, 1, line),
        (1, 2) => gather::<1>(bytes, 2, line),
        (1, 3) => gather::<1>(bytes, 3, line),
        (1, 4) => gather::<1>(bytes, 4, line),
        (1, _) => gather::<1>(bytes, step, line),
        (_, 2) => gather::<2>(bytes, 2, line),
        (_, 4) => gather::<2>(bytes, 4, line),
        (_, 8) => gather::<2>(bytes, 8, line),
        _ => gather::<2>(bytes, step, line),
    }

    if layout.is_big_endian && layout.bytes() == 2 {
        for word in line.iter_mut() {
            *word = u16::from_be_bytes(*word).to_le_bytes();
        }
    }

    let (shift, spare) = (layout.shift & 15, (16 - layout.depth) & 15);
    for word in line {
        let sample = u16::from_le_bytes(*word) >> shift << spare;
        *word = (sample >> (15 - LINE_BITS)).div_ceil(2).to_le_bytes();
    }
}

/// Copies samples of `BYTES` bytes, which are `step` bytes apart, into words.
#[inline(always)]
fn gather<const BYTES: usize>(bytes: &[u8], step: usize, line: &mut [Word]) {
    let read = |sample: &[u8]| [sample[0], if BYTES == 2 { sample[1] } else { 0 }];

    // The plane can end right after the last sample.
    let (last, others) = line.split_last_mut().expect("a row has samples");
    *last = read(&bytes[others.len() * step..]);
    for (word, sample) in others.iter_mut().zip(bytes.chunks_exact(step)) {
        *word = u16::from_le_bytes(read(sample)).to_le_bytes();
    }
}

/// Multiplies or divides a component by alpha.
#[derive(Debug, Clone)]
struct Matte {
    /// The alpha of the first pixel of each sample.
    view: View,
    line: Vec<Word>,
    divides: bool,
    black: f32,
    opaque: f32,
}

impl Matte {
    fn new(description: &Description, index: usize, colour: &View) -> Option<Self> {
        let layout = &description.input;
        if index == ALPHA || description.alpha == Alpha::Unchanged {
            return None;
        }

        let mut view = View {
            component: layout.alpha?,
            ..colour.clone()
        };
        let mut subsampling = layout.subsampling(index);
        subsampling.rotate_left(description.is_transposed().into());
        for (axis, subsampling) in view.axes.iter_mut().zip(subsampling) {
            axis.first *= subsampling.step();
            axis.step *= subsampling.step();
        }
        Some(Self {
            line: line::new(view.axes[0].count),
            view,
            divides: description.alpha == Alpha::Unpremultiply,
            black: math::narrow(Levels::of(layout, index).zero),
            opaque: math::narrow(Levels::of(layout, ALPHA).span.round()),
        })
    }

    #[inline(always)]
    fn apply(&self, line: &mut [Word]) {
        for (word, alpha) in line.iter_mut().zip(&self.line) {
            let alpha = f32::from(i16::from_le_bytes(*alpha));
            let gain = match self.divides {
                true if alpha > 0.0 => self.opaque / alpha,
                true => 1.0,
                false => alpha / self.opaque,
            };
            let sample = (f32::from(i16::from_le_bytes(*word)) - self.black) * gain + self.black;
            *word = line::round(math::clamp(sample, 0.0, self.opaque));
        }
    }
}
