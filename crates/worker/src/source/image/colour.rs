//! Pure: converts a decoded image to sRGB.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use image::{DynamicImage, RgbImage, RgbaImage};
use moxcms::{ColorProfile, DataColorSpace, Layout, TransformOptions};

/// What the decoder's samples mean.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Samples {
    /// Grey or RGB, with straight alpha if any.
    Plain,
    /// RGB that is already multiplied by alpha.
    Premultiplied,
    /// Indexes into this palette.
    Indexes(Box<[[u8; 3]; 256]>),
    /// Full-range BT.601, as in JPEG.
    YCbCr,
}

/// A converted image. An [`RgbImage`] is opaque and in sRGB.
#[derive(Debug)]
pub(crate) struct Frame<I = RgbImage> {
    pub(crate) pixels: I,
    pub(crate) had_transparency: bool,
    pub(crate) is_profile_ignored: bool,
}

/// Applies the ICC `profile` if there is one, and composites the image over black.
pub(crate) fn to_srgb(image: DynamicImage, samples: &Samples, profile: Option<&[u8]>) -> Frame {
    let image = to_rgb(image, samples);
    let converted = profile.map(|profile| apply_profile(&image, profile, false));
    let is_profile_ignored = matches!(converted, Some(None));
    let image = converted.flatten().unwrap_or(image);
    let (pixels, had_transparency) = if image.color().has_alpha() {
        over_black(image.into_rgba8(), *samples == Samples::Premultiplied)
    } else {
        (image.into_rgb8(), false)
    };
    Frame {
        pixels,
        had_transparency,
        is_profile_ignored,
    }
}

/// Like [`to_srgb`], but keeps the bit depth and the alpha channel.
pub(crate) fn to_deep_srgb(
    image: DynamicImage,
    samples: &Samples,
    profile: Option<&[u8]>,
) -> Frame<DynamicImage> {
    let image = to_rgb(image, samples);
    let converted = profile.map(|profile| apply_profile(&image, profile, true));
    Frame {
        had_transparency: false,
        is_profile_ignored: matches!(converted, Some(None)),
        pixels: converted.flatten().unwrap_or(image),
    }
}

fn to_rgb(image: DynamicImage, samples: &Samples) -> DynamicImage {
    match samples {
        Samples::Plain | Samples::Premultiplied => image,
        Samples::Indexes(palette) => map_rgb(image, |[index, ..]| palette[usize::from(index)]),
        Samples::YCbCr => map_rgb(image, ycbcr_to_rgb),
    }
}

fn map_rgb(image: DynamicImage, map: impl Fn([u8; 3]) -> [u8; 3]) -> DynamicImage {
    let mut image = image.into_rgb8();
    for pixel in image.pixels_mut() {
        pixel.0 = map(pixel.0);
    }
    image.into()
}

/// ITU-T T.871, section 7, with 16 fractional bits.
fn ycbcr_to_rgb([luma, cb, cr]: [u8; 3]) -> [u8; 3] {
    let (cb, cr) = (i32::from(cb) - 128, i32::from(cr) - 128);
    [91_881 * cr, -22_554 * cb - 46_802 * cr, 116_130 * cb].map(|offset| {
        let value = i32::from(luma) + ((offset + 0x8000) >> 16);
        u8::try_from(value.max(0)).unwrap_or(u8::MAX)
    })
}

/// The result has 16 bits if `is_deep`, and otherwise 8. Returns `None` if the profile is invalid or
/// doesn't fit the image.
fn apply_profile(image: &DynamicImage, profile: &[u8], is_deep: bool) -> Option<DynamicImage> {
    let profile = ColorProfile::new_from_slice(profile).ok()?;
    let (srgb, options) = (ColorProfile::new_srgb(), TransformOptions::default());
    let colour = image.color();
    let from = match (profile.color_space, colour.has_alpha()) {
        (DataColorSpace::Gray, _) if colour.has_color() => return None,
        (DataColorSpace::Gray, false) => Layout::Gray,
        (DataColorSpace::Gray, true) => Layout::GrayAlpha,
        (DataColorSpace::Rgb, false) => Layout::Rgb,
        (DataColorSpace::Rgb, true) => Layout::Rgba,
        _ => return None,
    };
    let (width, height) = (image.width(), image.height());
    if colour.bytes_per_pixel() == colour.channel_count() && !is_deep {
        let source = match from {
            Layout::Gray => image.to_luma8().into_raw(),
            Layout::GrayAlpha => image.to_luma_alpha8().into_raw(),
            Layout::Rgb => image.to_rgb8().into_raw(),
            _ => image.to_rgba8().into_raw(),
        };
        let transform = profile.create_transform_8bit(from, &srgb, Layout::Rgba, options);
        let mut converted = RgbaImage::new(width, height);
        transform.ok()?.transform(&source, &mut converted).ok()?;
        return Some(converted.into());
    }
    // Linear and wide-gamut images would show banding if they were reduced to 8 bits first.
    let source = match from {
        Layout::Gray => image.to_luma16().into_raw(),
        Layout::GrayAlpha => image.to_luma_alpha16().into_raw(),
        Layout::Rgb => image.to_rgb16().into_raw(),
        _ => image.to_rgba16().into_raw(),
    };
    let transform = profile.create_transform_16bit(from, &srgb, Layout::Rgba, options);
    let transform = transform.ok()?;
    if is_deep {
        let mut converted = frames::deep::Image::new(width, height);
        transform.transform(&source, &mut converted).ok()?;
        return Some(converted.into());
    }
    let mut converted = RgbaImage::new(width, height);
    let width = usize::try_from(width).ok()?;
    let mut deep = vec![0; width * 4];
    let rows = source.chunks(width * from.channels());
    for (source, target) in rows.zip(converted.chunks_mut(width * 4)) {
        transform.transform(source, &mut deep).ok()?;
        for (target, sample) in target.iter_mut().zip(&deep) {
            *target = ((u32::from(*sample) + 128) / 257).to_le_bytes()[0];
        }
    }
    Some(converted.into())
}

/// Also returns whether any pixel was not opaque.
fn over_black(image: RgbaImage, is_premultiplied: bool) -> (RgbImage, bool) {
    let mut opaque = RgbImage::new(image.width(), image.height());
    let mut had_transparency = false;
    let source = image.into_raw();
    let targets = opaque.as_chunks_mut::<3>().0;
    for (target, &[red, green, blue, alpha]) in targets.iter_mut().zip(source.as_chunks().0) {
        *target = [red, green, blue];
        had_transparency |= alpha < u8::MAX;
        if alpha < u8::MAX && !is_premultiplied {
            let multiply = |sample| (u16::from(sample) * u16::from(alpha) + 127) / 255;
            *target = target.map(|sample| multiply(sample).to_le_bytes()[0]);
        }
    }
    (opaque, had_transparency)
}
