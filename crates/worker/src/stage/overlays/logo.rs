//! Decodes and scales a preset's logo.

use std::io::Cursor;

use image::imageops::{FilterType, resize};
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::preset::overlays::LOGO_SIDE_MAX;

use super::canvas::{Canvas, Rect, Viewport, Yuv, scaled};

/// A logo at the size at which it is shown.
#[derive(Debug, Clone)]
pub(super) struct Logo {
    pub(super) width: usize,
    pub(super) height: usize,
    pixels: Vec<(Yuv, u8)>,
}

impl Logo {
    /// Decodes `png` for frames with the H.273 code point `matrix`.
    pub(super) fn new(png: &[u8], matrix: u16, view: &Viewport) -> Result<Self, Failure> {
        let mut reader = image::ImageReader::with_format(Cursor::new(png), image::ImageFormat::Png);
        let mut limits = image::Limits::default();
        limits.max_image_width = Some(LOGO_SIDE_MAX);
        limits.max_image_height = Some(LOGO_SIDE_MAX);
        reader.limits(limits);
        let image = reader.decode().map_err(|error| {
            Failure::new(
                FailureClass::Input,
                FailureCode::NotDecodable,
                "The preset's logo could not be decoded. Save the preset with another PNG file, then create the proxy again.",
                error.to_string(),
            )
        })?;
        // Premultiply, so that the colour of transparent pixels doesn't bleed into the edges.
        let mut image = image.into_rgba32f();
        for image::Rgba([red, green, blue, alpha]) in image.pixels_mut() {
            (*red, *green, *blue) = (*red * *alpha, *green * *alpha, *blue * *alpha);
        }
        let (full_width, full_height) = (image.width() as usize, image.height() as usize);
        let width = (view.width / 6).min(view.height * full_width / (10 * full_height));
        let (width, height) = (width.max(1), (width * full_height / full_width).max(1));
        let side = |side: usize| u32::try_from(side).unwrap_or(1);
        let image = resize(&image, side(width), side(height), FilterType::Triangle);
        Ok(Self {
            width,
            height,
            pixels: image.pixels().map(|pixel| yuva(pixel.0, matrix)).collect(),
        })
    }

    /// The logo's rectangle, given its top left corner.
    pub(super) const fn at(&self, x: usize, y: usize) -> Rect {
        Rect {
            x,
            y,
            width: self.width,
            height: self.height,
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>, rect: Rect, opacity_percent: u8) {
        canvas.paint(rect, |x, y| {
            let (colour, alpha) = self.pixels[y * self.width + x];
            (colour, scaled(alpha, opacity_percent))
        });
    }
}

/// Converts premultiplied R′G′B′A to Y′CbCr and alpha.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
fn yuva([red, green, blue, alpha]: [f32; 4], matrix: u16) -> (Yuv, u8) {
    let (kr, kb) = match matrix {
        5 | 6 => (0.299, 0.114),
        9 => (0.2627, 0.0593),
        _ => (0.2126, 0.0722),
    };
    let [red, green, blue] = [red, green, blue].map(|value| value / alpha.max(f32::EPSILON));
    let luma = kr * red + (1.0 - kr - kb) * green + kb * blue;
    let chroma = |value: f32, weight: f32| 128.0 + 112.0 * (value - luma) / (1.0 - weight);
    let byte = |value: f32| value.round() as u8;
    let colour = [16.0 + 219.0 * luma, chroma(blue, kb), chroma(red, kr)];
    (colour.map(byte), byte(255.0 * alpha))
}
