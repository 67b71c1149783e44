//! Burns the file name into the upper edge of a proxy's frames.

use protocol::failure::Failure;

use super::canvas::{BLACK, Canvas, Viewport, WHITE};
use super::text::{Font, Raster};

/// A file name with an outline.
#[derive(Debug)]
pub(super) struct FileName {
    text: Raster,
    outline: Raster,
    radius: usize,
    left: usize,
    top: usize,
}

impl FileName {
    pub(super) fn new(name: &str, view: &Viewport) -> Result<Self, Failure> {
        // The lengths are for a frame of 960x540 pixels.
        let scaled = |length: usize| (length * view.width / 960).min(length * view.height / 180);
        let font = Font::new(scaled(22).max(6), false)?;
        let radius = scaled(2).max(1);

        let text = font.line(name, view.width.saturating_sub(2 * radius))?;
        let outline = text.dilated(radius);
        Ok(Self {
            left: view.width.saturating_sub(outline.width) / 2,
            top: scaled(36).saturating_sub(font.baseline() + radius),
            text,
            outline,
            radius,
        })
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let (left, top, radius) = (self.left, self.top, self.radius);
        self.outline.draw(canvas, left, top, BLACK);
        self.text.draw(canvas, left + radius, top + radius, WHITE);
    }
}

#[cfg(test)]
mod tests {
    use gst_video::{VideoFormat, VideoInfo};
    use testkit_base::samples::resolution;

    use super::super::TextArea;
    use super::*;

    #[test]
    fn the_name_is_white_with_a_black_outline_at_the_top_centre() {
        gst::init().unwrap();
        let size = resolution(960, 540);
        let view = Viewport::new(TextArea::upright(size), size);
        let name = FileName::new("<A&B> لقطة.mov", &view).unwrap();

        for format in [VideoFormat::I420, VideoFormat::Nv12] {
            let info = VideoInfo::builder(format, 960, 540).build().unwrap();
            let mut buffer = gst::Buffer::from_mut_slice(vec![80; info.size()]);

            Canvas::with(view, buffer.make_mut(), &info, |canvas| name.draw(canvas)).unwrap();

            let frame = buffer.map_readable().unwrap();
            let (luma, chroma) = frame.split_at(960 * 540);
            assert!(luma.contains(&WHITE[0]) && luma.contains(&BLACK[0]));
            for (index, value) in luma.iter().enumerate() {
                let is_in_box = (360..600).contains(&(index % 960)) && index / 960 < 48;
                assert!(is_in_box || *value == 80, "{index}");
            }
            // Cb and Cr change at the same pixels.
            let (cb, cr): (Vec<u8>, Vec<u8>) = match format {
                VideoFormat::Nv12 => chroma.chunks(2).map(|pair| (pair[0], pair[1])).unzip(),
                _ => chroma.iter().zip(&chroma[chroma.len() / 2..]).unzip(),
            };
            assert!(cb == cr && cb.contains(&128), "{format}");
        }
    }
}
