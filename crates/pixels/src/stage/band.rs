//! Renders consecutive rows of the output on one thread.

use std::ops::Range;

use fearless_simd::Level;

use super::convert::Converter;
use super::description::{ALPHA, Description, Layout, Plane};
use super::filter::{Axis, Field};
use super::line::{LINE_BITS, Levels, Word};
use super::resample::Grid;
use super::sink::Sink;
use super::source::Source;

/// The filters and buffers of one thread.
#[derive(Debug, Clone)]
pub(super) struct Band {
    output: Layout,
    /// The whole frame, or each of its fields.
    images: Vec<Image>,
    /// One for each component of the output.
    sinks: Vec<Sink>,
}

impl Band {
    pub(super) fn new(description: &Description, level: Level) -> Self {
        let count = 1 + usize::from(description.has_fields);
        let image = |parity| Image::new(description, Field { parity, count }, level);
        let images: Vec<_> = (0..count).map(image).collect();

        // Dithering prevents banding. At half the size or less, rounding gives about the same result
        // as dithering before scaling.
        let Description {
            input,
            output,
            crop,
            target,
            ..
        } = description;
        let lines = if description.is_transposed() {
            target.width
        } else {
            target.height
        };
        let dithers = input.depth > 8 && output.depth == 8 && lines > crop.height / 2;
        let dithers = dithers && images[0].converter.is_none();

        let sink = |index| Sink::new(description, index, dithers, level);
        Self {
            output: *output,
            images,
            sinks: (0..=ALPHA).filter_map(sink).collect(),
        }
    }

    /// Renders the frame's `rows` into `output`, whose planes start at the first of them.
    pub(super) fn render(
        &mut self,
        rows: Range<usize>,
        input: &[Plane<&[u8]>],
        output: &mut [Plane<&mut [u8]>],
    ) {
        self.images.iter_mut().for_each(Image::clear);

        // The components take turns, because they can share the rows that a converter has cached.
        let fields = self.images.len();
        for y in rows.clone() {
            for (index, sink) in self.sinks.iter_mut().enumerate() {
                let step = self.output.subsampling(index)[1].step();
                if y % step != 0 {
                    continue;
                }

                let plane = &mut output[sink.component.plane];
                let bytes = &mut plane.bytes[(y - rows.start) / step * plane.stride..];
                let row = y / step;
                if !sink.rows.contains(&row) {
                    sink.write_blank(bytes);
                    continue;
                }

                let in_field = (row - sink.rows.start) / fields;
                match self.images[row % fields].row(index, in_field, input) {
                    Some(line) => sink.write(line, in_field, bytes),
                    None => sink.write_blank(bytes),
                }
            }
        }
    }
}

/// Gives the finished rows of a frame or a field.
#[derive(Debug, Clone)]
struct Image {
    converter: Option<Converter>,
    /// The components that are only scaled.
    sources: [Option<Source>; 4],
}

impl Image {
    fn new(description: &Description, field: Field, level: Level) -> Self {
        let output = &description.output;
        let converter = Converter::new(description, field, level);
        let sources = std::array::from_fn(|index| {
            output
                .component(index)
                .filter(|_| index == ALPHA || converter.is_none())?;
            let to = Grid {
                axes: Axis::both(output, index, description.target, field),
                levels: Levels::of(output, index),
                depth: if index == ALPHA {
                    LINE_BITS
                } else {
                    output.depth
                },
            };
            Source::new(description, index, field, &to, level)
        });
        Self { converter, sources }
    }

    fn clear(&mut self) {
        self.converter.iter_mut().for_each(Converter::clear);
        self.sources.iter_mut().flatten().for_each(Source::clear);
    }

    /// `None` for alpha that the input doesn't have.
    fn row(&mut self, index: usize, row: usize, input: &[Plane<&[u8]>]) -> Option<&[Word]> {
        match &mut self.converter {
            Some(converter) if index != ALPHA => Some(converter.row(index, row, input)),
            _ => Some(self.sources[index].as_mut()?.row(row, input)),
        }
    }
}
