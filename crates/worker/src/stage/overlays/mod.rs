//! Applies a LUT to raw frames, and draws burn-ins, subtitles, the mask, the logo and the slate.

mod burn_in;
mod canvas;
mod file_name;
mod logo;
mod painter;
mod pango;
mod placeholders;
mod slate;
mod subtitles;
mod text;

use colour::video::lut::Transform;
use gst_video::prelude::*;
use protocol::media::Resolution;
use protocol::media::probe::{Geometry, VideoTrack};
use protocol::subclip::Clock;

pub(crate) use self::file_name::burn_name;
pub(crate) use self::painter::Painter;

/// Applies a grade and a LUT to `frame`, which is 16-bit ARGB.
pub(crate) fn apply_lut(
    transform: &Transform,
    frame: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
) {
    let (width, height) = (frame.width() as usize, frame.height() as usize);
    let Some(stride) = frame
        .plane_stride()
        .first()
        .and_then(|stride| usize::try_from(*stride).ok())
    else {
        return;
    };
    let is_limited = frame.info().colorimetry().range() == gst_video::VideoColorRange::Range16_235;
    let Ok(data) = frame.plane_data_mut(0) else {
        return;
    };
    for line in data.chunks_mut(stride).take(height) {
        transform.apply_to_line(line, width, is_limited);
    }
}

/// The part of a proxy's frames that players show. A proxy keeps the source's crop and mirroring as
/// metadata, so burned-in text must be inside the crop, and mirrored in advance.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TextArea {
    coded: Resolution,
    geometry: Geometry,
    rotation: u16,
    pixel_aspect: (u32, u32),
}

impl TextArea {
    pub(crate) fn of(video: &VideoTrack) -> Self {
        Self {
            coded: video.coded,
            geometry: video.geometry,
            rotation: video.rotation % 360,
            pixel_aspect: video.pixel_aspect,
        }
    }

    /// Left edge, top edge, width and height of the area in frames of the given size.
    fn rectangle(self, width: u32, height: u32) -> [usize; 4] {
        let (crop, coded) = (self.geometry.crop, self.coded);
        let visible = crop.apply(coded);
        let x = |pixels: u32| pixels as usize * width as usize / coded.width.max(1) as usize;
        let y = |pixels: u32| pixels as usize * height as usize / coded.height.max(1) as usize;
        [
            x(crop.left),
            y(crop.top),
            x(visible.width),
            y(visible.height),
        ]
    }
}

/// Burns the timecode of `frame_number` into the lower edge of `area` in a planar frame.
pub(crate) fn burn_timecode(
    area: TextArea,
    clock: Option<&Clock>,
    frame_number: u64,
    frame: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
) {
    let text = match clock {
        Some(clock) => clock.at(frame_number).to_string(),
        None => frame_number.to_string(),
    };
    let [left, top, width, height] = area.rectangle(frame.width(), frame.height());
    // A fifteenth of the height, or less if the text would not fit.
    let dot = (height / (15 * (ROWS + 2)))
        .min(width / ((COLUMNS + 1) * text.len() + 1))
        .max(1);
    let (box_width, box_height) = (((COLUMNS + 1) * text.len() + 1) * dot, (ROWS + 2) * dot);
    let left = left + width.saturating_sub(box_width) / 2;
    let top = top + height.saturating_sub(box_height + height / 20);
    let format = frame.format_info();
    let wide = format.depth().first().is_some_and(|depth| *depth > 8);
    let strides: Vec<usize> = frame
        .plane_stride()
        .iter()
        .map(|stride| usize::try_from(*stride).unwrap_or(0))
        .collect();
    let is_lit = |x: usize, y: usize| {
        let x = if area.geometry.mirrored {
            box_width - 1 - x
        } else {
            x
        };
        let (column, row) = (x / dot, y / dot);
        let letter = column
            .checked_sub(1)
            .map(|column| (column / (COLUMNS + 1), column % (COLUMNS + 1)));
        match (letter, row.checked_sub(1)) {
            (Some((letter, column)), Some(row)) if column < COLUMNS && row < ROWS => {
                let glyph = text
                    .as_bytes()
                    .get(letter)
                    .map_or([0; ROWS], |byte| glyph(*byte));
                glyph[row] >> (COLUMNS - 1 - column) & 1 == 1
            }
            _ => false,
        }
    };
    for plane in 0..format.n_planes() {
        let component = plane as usize;
        let (sub_x, sub_y) = (
            format.w_sub().get(component).copied().unwrap_or(0),
            format.h_sub().get(component).copied().unwrap_or(0),
        );
        let stride = strides.get(component).copied().unwrap_or(0);
        let Ok(data) = frame.plane_data_mut(plane) else {
            return;
        };
        for y in (top >> sub_y)..((top + box_height) >> sub_y) {
            for x in (left >> sub_x)..((left + box_width) >> sub_x) {
                let value: u16 = match component {
                    0 if is_lit(x - left, y - top) => 235 << 2,
                    0 => 16 << 2,
                    1 | 2 => 128 << 2,
                    _ => pixels::alpha::OPAQUE,
                };
                if wide {
                    let at = y * stride + 2 * x;
                    if let Some(word) = data.get_mut(at..at + 2) {
                        word.copy_from_slice(&value.to_le_bytes());
                    }
                } else if let Some(byte) = data.get_mut(y * stride + x) {
                    *byte = u8::try_from(value >> 2).unwrap_or(0);
                }
            }
        }
    }
}

const COLUMNS: usize = 5;
const ROWS: usize = 7;

/// Bitmaps of digits and separators, five by seven dots.
const fn glyph(byte: u8) -> [u8; ROWS] {
    match byte {
        b'0' => [0x0e, 0x11, 0x13, 0x15, 0x19, 0x11, 0x0e],
        b'1' => [0x04, 0x0c, 0x04, 0x04, 0x04, 0x04, 0x0e],
        b'2' => [0x0e, 0x11, 0x01, 0x02, 0x04, 0x08, 0x1f],
        b'3' => [0x1f, 0x02, 0x04, 0x02, 0x01, 0x11, 0x0e],
        b'4' => [0x02, 0x06, 0x0a, 0x12, 0x1f, 0x02, 0x02],
        b'5' => [0x1f, 0x10, 0x1e, 0x01, 0x01, 0x11, 0x0e],
        b'6' => [0x06, 0x08, 0x10, 0x1e, 0x11, 0x11, 0x0e],
        b'7' => [0x1f, 0x01, 0x02, 0x04, 0x08, 0x08, 0x08],
        b'8' => [0x0e, 0x11, 0x11, 0x0e, 0x11, 0x11, 0x0e],
        b'9' => [0x0e, 0x11, 0x11, 0x0f, 0x01, 0x02, 0x0c],
        b':' => [0x00, 0x0c, 0x0c, 0x00, 0x0c, 0x0c, 0x00],
        b';' => [0x00, 0x0c, 0x0c, 0x00, 0x0c, 0x04, 0x08],
        _ => [0; ROWS],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_glyphs_differ() {
        let glyphs: std::collections::BTreeSet<_> =
            b"0123456789:;".iter().map(|byte| glyph(*byte)).collect();
        assert_eq!(glyphs.len(), 12);
    }
}
