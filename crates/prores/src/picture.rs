//! Pure: encodes a picture, the ProRes term for a progressive frame or a field, as slices.

use crate::bits::BitWriter;
use crate::quantiser::Quantiser;
use crate::slice::{MACROBLOCK, MACROBLOCKS_MAX, SlicePosition};
use crate::tables::{INTERLACED_SCAN, PROGRESSIVE_SCAN};
use crate::{Encoder, Profile, Samples};

/// A luma or chroma plane of a picture.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Plane<'a> {
    bytes: &'a [u8],
    stride: usize,
    /// Width in samples.
    width: usize,
    height: usize,
}

/// The unit of encoding: a progressive frame, or one field of an interlaced frame.
#[derive(Debug)]
pub(crate) struct Picture<'a> {
    pub(crate) planes: [Plane<'a>; 3],
    pub(crate) positions: Vec<SlicePosition>,
    pub(crate) profile: Profile,
    pub(crate) scan: &'static [u8; 64],
    /// Number of macroblocks in the whole frame.
    pub(crate) macroblocks: usize,
}

impl<'a> Plane<'a> {
    /// A view of every `step`th line of `samples`, starting at line `first`. Returns `None` if the
    /// buffer is too small.
    pub(crate) fn new(
        samples: Samples<'a>,
        (width, height): (usize, usize),
        (first, step): (usize, usize),
    ) -> Option<Self> {
        let plane = Self {
            bytes: samples.bytes.get(first * samples.stride..)?,
            stride: samples.stride * step,
            width,
            height: height.checked_sub(first)?.div_ceil(step),
        };
        let last_line = plane.height.checked_sub(1)? * plane.stride;
        let is_complete = width > 0 && plane.bytes.len() >= last_line + width * 2;
        is_complete.then_some(plane)
    }

    /// Copies a line into `samples`, starting at column `left` and centred on zero. The last line
    /// and column are repeated beyond the edges.
    #[inline(always)]
    pub(crate) fn line(&self, line: usize, left: usize, samples: &mut [f32]) {
        let value = |bytes: &[u8; 2]| f32::from(u16::from_le_bytes(*bytes)) - 512.0;
        let start = line.min(self.height - 1) * self.stride;
        let (all, _) = self.bytes[start..start + self.width * 2].as_chunks();
        let present = all.get(left..).unwrap_or_default();
        let present = &present[..present.len().min(samples.len())];
        for (sample, bytes) in samples.iter_mut().zip(present) {
            *sample = value(bytes);
        }
        samples[present.len()..].fill(all.last().map_or(0.0, value));
    }
}

impl<'a> Picture<'a> {
    /// Creates one of the `count` pictures of a frame.
    pub(crate) fn new(planes: [Plane<'a>; 3], profile: Profile, count: usize) -> Self {
        let [columns, rows] =
            [planes[0].width, planes[0].height].map(|samples| samples.div_ceil(MACROBLOCK));
        Self {
            planes,
            positions: positions(rows, columns).collect(),
            profile,
            scan: if count == 1 {
                &PROGRESSIVE_SCAN
            } else {
                &INTERLACED_SCAN
            },
            macroblocks: rows * columns * count,
        }
    }
}

/// The slices of a picture, row by row, each as wide as possible.
fn positions(rows: usize, columns: usize) -> impl Iterator<Item = SlicePosition> {
    (0..rows).flat_map(move |row| slices_of_row(row, columns, MACROBLOCKS_MAX))
}

/// The slices of a row of `columns` macroblocks. Each has `widest` macroblocks, or the largest power
/// of two that still fits.
pub(crate) fn slices_of_row(
    row: usize,
    columns: usize,
    widest: usize,
) -> impl Iterator<Item = SlicePosition> {
    let mut column = 0;
    std::iter::from_fn(move || {
        let macroblocks = widest.min(1 << (columns - column).checked_ilog2()?);
        column += macroblocks;
        Some(SlicePosition {
            column: column - macroblocks,
            row,
            macroblocks,
        })
    })
}

impl Encoder {
    /// Appends `picture` to `frame`. `None` if it is too large for the format.
    #[inline(always)]
    pub(crate) fn encode_picture(
        &mut self,
        picture: &Picture<'_>,
        frame: &mut Vec<u8>,
    ) -> Option<()> {
        const HEADER_BYTES: u8 = 8;
        const SLICE_HEADER_BYTES: u8 = 6;
        /// Log2 of the slice width in macroblocks, in the upper four bits.
        const WIDEST_SLICE: u8 = 3 << 4;
        let scales = self.choose_scales(picture);
        let quantisers =
            [scales.fine, scales.coarse].map(|scale| (scale, Quantiser::new(picture, scale)));
        let start = frame.len();
        frame.extend([HEADER_BYTES << 3, 0, 0, 0, 0]);
        frame.extend(u16::try_from(picture.positions.len()).ok()?.to_be_bytes());
        frame.push(WIDEST_SLICE);
        let mut size_at = frame.len();
        frame.resize(size_at + picture.positions.len() * 2, 0);
        for (number, position) in (0..).zip(&picture.positions) {
            let (scale, quantiser) = &quantisers[usize::from(!scales.is_fine(number))];
            self.slice.load(&picture.planes, *position);
            self.levels.quantise(&self.slice, quantiser);
            let slice = frame.len();
            frame.extend([SLICE_HEADER_BYTES << 3, *scale, 0, 0, 0, 0]);
            let mut sizes = [0; 3];
            for (size, blocks) in sizes.iter_mut().zip(self.slice.planes()) {
                let before = frame.len();
                self.levels.code(blocks, &mut BitWriter::new(frame));
                *size = u16::try_from(frame.len() - before).ok()?;
            }
            // The size of the last plane is not stored, because decoders derive it from the size of
            // the slice.
            frame[slice + 2..slice + 4].copy_from_slice(&sizes[0].to_be_bytes());
            frame[slice + 4..slice + 6].copy_from_slice(&sizes[1].to_be_bytes());
            let size = u16::try_from(frame.len() - slice).ok()?;
            frame[size_at..size_at + 2].copy_from_slice(&size.to_be_bytes());
            size_at += 2;
        }
        let size = u32::try_from(frame.len() - start).ok()?;
        frame[start + 1..start + 5].copy_from_slice(&size.to_be_bytes());
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_slices_of_a_row_become_narrower() {
        let widths = |columns| -> Vec<usize> {
            let positions = positions(1, columns);
            positions.map(|position| position.macroblocks).collect()
        };
        assert_eq!(widths(45), [8, 8, 8, 8, 8, 4, 1]);
        assert_eq!(widths(3), [2, 1]);
        assert_eq!(positions(2, 16).count(), 4);
    }

    #[test]
    fn the_last_line_and_column_are_repeated() {
        let bytes: Vec<u8> = (512..518_u16).flat_map(u16::to_le_bytes).collect();
        let samples = Samples {
            bytes: &bytes,
            stride: 6,
        };
        let plane = Plane::new(samples, (3, 2), (0, 1)).unwrap();
        let line = |line, left| {
            let mut samples = [9.0; 4];
            plane.line(line, left, &mut samples);
            samples.map(|sample| format!("{sample}")).join(" ")
        };
        assert_eq!(line(0, 0), "0 1 2 2");
        assert_eq!(line(7, 2), "5 5 5 5");
        assert_eq!(line(1, 8), "5 5 5 5");
    }
}
