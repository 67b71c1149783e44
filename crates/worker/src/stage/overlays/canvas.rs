//! Paints into Y′CbCr frames, in the coordinates of the image that players show.

use gst_video::prelude::*;
use gst_video::{VideoFrameRef, VideoInfo};
use protocol::failure::Failure;
use protocol::media::Resolution;

use super::TextArea;
use crate::base::pipeline::internal;

/// The highest alpha value with 10 bits.
const OPAQUE: u32 = 1023;

/// Y′, Cb and Cr in limited range.
pub(super) type Yuv = [u8; 3];

pub(super) const BLACK: Yuv = grey(16);
pub(super) const WHITE: Yuv = grey(235);

pub(super) const fn grey(luma: u8) -> Yuv {
    [luma, 128, 128]
}

/// Scales `full` by `percent`.
pub(super) fn scaled(full: u8, percent: u8) -> u8 {
    u8::try_from(u16::from(full) * u16::from(percent) / 100).unwrap_or(u8::MAX)
}

/// A rectangle in displayed pixels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Rect {
    pub(super) x: usize,
    pub(super) y: usize,
    pub(super) width: usize,
    pub(super) height: usize,
}

/// Maps the displayed image, which is upright and has square pixels, to a stored frame.
#[derive(Debug, Clone, Copy)]
pub(super) struct Viewport {
    /// Displayed size.
    pub(super) width: usize,
    pub(super) height: usize,
    /// Number of stored pixels across the displayed width. Lines are never scaled.
    columns: usize,
    /// The visible part of the stored frame: left, top, width and height.
    stored: [usize; 4],
    area: TextArea,
}

impl Viewport {
    pub(super) fn new(area: TextArea, size: Resolution) -> Self {
        let stored = area.rectangle(size.width, size.height);
        let (across, down) = (area.pixel_aspect.0 as usize, area.pixel_aspect.1 as usize);
        let (columns, height, across, down) = if area.rotation % 180 == 90 {
            (stored[3], stored[2], down, across)
        } else {
            (stored[2], stored[3], across, down)
        };
        let (columns, height) = (columns.max(1), height.max(1));
        Self {
            // The limit bounds the size of rasterised text for absurd pixel aspect ratios.
            width: (columns * across / down.max(1)).clamp(1, 4 * columns),
            height,
            columns,
            stored,
            area,
        }
    }

    pub(super) const fn whole(&self) -> Rect {
        Rect {
            x: 0,
            y: 0,
            width: self.width,
            height: self.height,
        }
    }

    /// The position in the stored frame of a pixel of the upright image.
    fn locate(&self, column: usize, y: usize) -> (usize, usize) {
        let [left, top, width, height] = self.stored;
        let flip = |at: usize, side: usize| side.saturating_sub(at + 1);
        let (x, y) = match self.area.rotation {
            90 => (y, flip(column, height)),
            180 => (flip(column, width), flip(y, height)),
            270 => (flip(y, width), column),
            _ => (column, y),
        };
        let is_mirrored = self.area.geometry.mirrored;
        (left + if is_mirrored { flip(x, width) } else { x }, top + y)
    }
}

/// Where the samples of one component of a frame are.
struct Component {
    plane: usize,
    /// The offset of the first sample, and the distances to the next sample and row, in bytes.
    offset: usize,
    step: usize,
    stride: usize,
    /// Subsampling, as powers of two.
    shift: (u32, u32),
}

impl Component {
    /// The position of the sample of a pixel in its plane.
    const fn at(&self, x: usize, y: usize) -> usize {
        (y >> self.shift.1) * self.stride + (x >> self.shift.0) * self.step + self.offset
    }

    /// Like [`Self::at`], only for the first of the pixels that share a sample.
    fn first_at(&self, (x, y): (usize, usize)) -> Option<usize> {
        let is_first = x.trailing_zeros() >= self.shift.0 && y.trailing_zeros() >= self.shift.1;
        is_first.then(|| self.at(x, y))
    }
}

/// A frame with 8 or 10 bits per sample. Only one with 10 bits can have an alpha plane.
pub(super) struct Canvas<'a> {
    pub(super) viewport: Viewport,
    planes: [&'a mut [u8]; 4],
    components: Vec<Component>,
    is_10_bit: bool,
}

impl Canvas<'_> {
    /// Calls `draw` with a canvas for the frame in `buffer`.
    pub(super) fn with<T>(
        viewport: Viewport,
        buffer: &mut gst::BufferRef,
        info: &VideoInfo,
        draw: impl FnOnce(&mut Canvas<'_>) -> T,
    ) -> Result<T, Failure> {
        let mut frame = VideoFrameRef::from_buffer_ref_writable(buffer, info)
            .map_err(|error| internal(&format!("overlays cannot be drawn: {error}")))?;

        let format = frame.format_info();
        let component = |index: usize| Component {
            plane: format.plane()[index] as usize,
            offset: format.poffset()[index] as usize,
            step: format.pixel_stride()[index].unsigned_abs() as usize,
            stride: frame.plane_stride()[format.plane()[index] as usize].unsigned_abs() as usize,
            shift: (format.w_sub()[index], format.h_sub()[index]),
        };
        let components = (0..format.plane().len()).map(component).collect();

        Ok(draw(&mut Canvas {
            viewport,
            planes: frame.planes_data_mut(),
            components,
            is_10_bit: format.depth()[0] > 8,
        }))
    }

    pub(super) fn fill(&mut self, rect: Rect, colour: Yuv, alpha: u8) {
        self.paint(rect, |_, _| (colour, alpha));
    }

    /// Blends an image over `rect`, clipped to the viewport. `pixel` returns the colour and alpha at
    /// a position within `rect`.
    pub(super) fn paint(&mut self, rect: Rect, pixel: impl Fn(usize, usize) -> (Yuv, u8)) {
        let view = self.viewport;
        let column = |x: usize| (x.min(view.width) * view.columns).div_ceil(view.width);
        let columns = column(rect.x)..column(rect.x + rect.width);
        let rows = rect.y..(rect.y + rect.height).min(view.height);

        // A column decides one coordinate of the stored frame, and a row decides the other.
        let is_turned = view.area.rotation % 180 == 90;
        let only = |(x, y), is_x: bool| if is_x { (x, 0) } else { (0, y) };
        for (index, component) in self.components.iter().enumerate() {
            let place = |column| {
                let at = component.first_at(only(view.locate(column, 0), !is_turned))?;
                let x = column * view.width / view.columns - rect.x;
                Some((at - component.offset, x))
            };
            let places: Vec<_> = columns.clone().filter_map(place).collect();

            for y in rows.clone() {
                let start = component.first_at(only(view.locate(0, y), is_turned));
                let Some(row) = start.and_then(|at| self.planes[component.plane].get_mut(at..))
                else {
                    continue;
                };
                for &(at, x) in &places {
                    let (colour, alpha) = pixel(x, y - rect.y);
                    let (sample, bytes) = (colour.get(index), row.get_mut(at..));
                    blend(bytes, sample.copied(), alpha.into(), self.is_10_bit);
                }
            }
        }
    }

    /// Returns the image, reduced to `width` by `height` pixels with a box filter.
    pub(super) fn thumbnail(&self, width: usize, height: usize) -> Vec<Yuv> {
        let view = self.viewport;
        let span = |at: usize, small: usize, large: usize| {
            at * large / small..((at + 1) * large).div_ceil(small)
        };
        let pixel = |index: usize| {
            let columns = span(index % width, width, view.columns);
            let lines = span(index / width, height, view.height);
            let count = columns.len() * lines.len();
            [0, 1, 2].map(|plane| {
                let points = lines
                    .clone()
                    .flat_map(|y| columns.clone().map(move |column| view.locate(column, y)));
                let sum: usize = points.filter_map(|at| self.sample(plane, at)).sum();
                u8::try_from(sum / count).unwrap_or(u8::MAX)
            })
        };
        (0..width * height).map(pixel).collect()
    }

    /// A sample of the stored frame, reduced to 8 bits.
    fn sample(&self, index: usize, (x, y): (usize, usize)) -> Option<usize> {
        let component = self.components.get(index)?;
        let bytes = self.planes[component.plane].get(component.at(x, y)..)?;
        Some(if self.is_10_bit {
            usize::from(u16::from_le_bytes(*bytes.first_chunk()?) >> 2)
        } else {
            usize::from(*bytes.first()?)
        })
    }
}

/// Blends `sample` over the one at the start of `bytes`. `None` is opaque alpha.
#[inline]
fn blend(bytes: Option<&mut [u8]>, sample: Option<u8>, alpha: u32, is_10_bit: bool) {
    let mix = |old: u32, new: u32| ((old * (255 - alpha) + new * alpha + 127) / 255).to_le_bytes();
    match bytes.unwrap_or_default() {
        [low, high, ..] if is_10_bit => {
            let new = sample.map_or(OPAQUE, |sample| u32::from(sample) << 2);
            [*low, *high, ..] = mix(u16::from_le_bytes([*low, *high]).into(), new);
        }
        [byte, ..] => *byte = mix((*byte).into(), sample.unwrap_or(u8::MAX).into())[0],
        [] => {}
    }
}
