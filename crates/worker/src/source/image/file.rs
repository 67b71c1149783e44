//! Decodes an image file to upright, opaque sRGB frames.

use std::io::{self, Cursor};

use image::codecs::gif::GifDecoder;
use image::codecs::jpeg::JpegDecoder;
use image::codecs::png::PngDecoder;
use image::codecs::tiff::TiffDecoder;
use image::codecs::webp::WebPDecoder;
use image::metadata::Orientation;
use image::{
    AnimationDecoder, DynamicImage, ImageDecoder, ImageError, ImageResult, Limits, RgbImage,
};
use protocol::failure::Failure;
use protocol::media::Resolution;
use protocol::media::probe::Recording;

use super::colour::{self, Frame, Samples};
use super::exif::{Ifd, ORIENTATION};
use super::format::Format;
use super::structure::{CMYK_WARNING, Structure};
use super::tiff;
use crate::source::check::{
    MAX_IMAGE_BYTES, MAX_IMAGE_PIXELS, MAX_PIXELS, MAX_SIDE, Refusal, check_dimensions,
    source_unreadable,
};
use crate::source::original::Original;

/// An image file in memory.
#[derive(Debug)]
pub(crate) struct ImageFile {
    pub(crate) format: Format,
    bytes: Vec<u8>,
    structure: Structure,
    samples: Samples,
}

/// An image file whose headers have been decoded.
pub(crate) struct Decoding<'a, I = RgbImage> {
    /// The upright size in the file.
    pub(crate) size: Resolution,
    pub(crate) recording: Recording,
    /// Decodes the frames, at the [`frame_size`] of `size`.
    pub(crate) frames: Box<dyn Iterator<Item = Result<Frame<I>, Failure>> + 'a>,
}

/// Converts a decoded image, given the meaning of its samples and its ICC profile.
pub(crate) type Convert<'a, I> = &'a dyn Fn(DynamicImage, &Samples, Option<&[u8]>) -> Frame<I>;

type Images<'a> = Box<dyn Iterator<Item = ImageResult<DynamicImage>> + 'a>;

impl ImageFile {
    pub(crate) fn read(path: &str) -> Result<Self, Failure> {
        let file = Original::open(path).map_err(source_unreadable)?;
        if file.size_bytes() > MAX_IMAGE_BYTES {
            let detail = format!("the file has {} bytes", file.size_bytes());
            return Err(Refusal::ImageTooLarge.with_detail(detail));
        }
        Self::new(
            file.read_up_to(0, MAX_IMAGE_BYTES)
                .map_err(source_unreadable)?,
        )
    }

    pub(crate) fn new(mut bytes: Vec<u8>) -> Result<Self, Failure> {
        let format = Format::of(&bytes).ok_or(Refusal::NotMedia)?;
        let (structure, samples) = match format {
            Format::Tiff => tiff::prepare(&mut bytes)?,
            _ => (Structure::of(format, &bytes), Samples::Plain),
        };
        Ok(Self {
            format,
            bytes,
            structure,
            samples,
        })
    }

    /// The stored delay of each frame of an animation. Empty for a still image.
    pub(crate) fn delays_ns(&self) -> &[u64] {
        &self.structure.delays_ns
    }

    pub(crate) const fn is_truncated(&self) -> bool {
        self.structure.is_truncated
    }

    pub(crate) const fn is_premultiplied(&self) -> bool {
        matches!(self.samples, Samples::Premultiplied)
    }

    /// How the decoded frames differ from what the file specifies.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &'static str> {
        let structure = &self.structure;
        let truncated = "The end of the file is missing. Only the readable part is shown.";
        structure
            .warnings
            .iter()
            .copied()
            .chain(structure.is_truncated.then_some(truncated))
            .chain(structure.is_cmyk.then_some(CMYK_WARNING))
    }

    /// Decodes the headers, and checks the size before any frame is allocated.
    pub(crate) fn decode(&self) -> Result<Decoding<'_>, Failure> {
        self.decode_with(&colour::to_srgb)
    }

    /// Like [`Self::decode`], with another colour conversion.
    pub(crate) fn decode_with<'a, I: From<DynamicImage> + Into<DynamicImage>>(
        &'a self,
        convert: Convert<'a, I>,
    ) -> Result<Decoding<'a, I>, Failure> {
        let failed = |error| self.failure(&error);
        let bytes = Cursor::new(self.bytes.as_slice());
        let is_animated = !self.delays_ns().is_empty();
        match self.format {
            Format::Gif if is_animated => {
                self.start(convert, GifDecoder::new(bytes), |it| Ok(animation(it)))
            }
            Format::Gif => self.start(convert, GifDecoder::new(bytes), |it| Ok(still(it))),
            Format::Jpeg => self.start(convert, JpegDecoder::new(bytes), |it| Ok(still(it))),
            Format::Png => self.start(
                convert,
                PngDecoder::with_limits(bytes, limits()),
                |decoder| {
                    Ok(if is_animated && decoder.is_apng()? {
                        animation(decoder.apng()?)
                    } else {
                        still(decoder)
                    })
                },
            ),
            Format::Tiff => self.start(convert, TiffDecoder::new(bytes), |it| Ok(still(it))),
            Format::WebP => {
                let decoder = WebPDecoder::new(bytes).map_err(failed)?;
                if decoder.has_animation() {
                    self.start(convert, Ok(decoder), |it| Ok(animation(it)))
                } else {
                    self.start(convert, Ok(decoder), |it| Ok(still(it)))
                }
            }
        }
    }

    fn start<'a, D: ImageDecoder, I: From<DynamicImage> + Into<DynamicImage>>(
        &'a self,
        convert: Convert<'a, I>,
        decoder: ImageResult<D>,
        images: impl FnOnce(D) -> ImageResult<Images<'a>>,
    ) -> Result<Decoding<'a, I>, Failure> {
        let failed = |error| self.failure(&error);
        let mut decoder = decoder.map_err(failed)?;
        let (width, height) = decoder.dimensions();
        let pixels = u64::from(width) * u64::from(height);
        if pixels > MAX_IMAGE_PIXELS || decoder.total_bytes() > MAX_IMAGE_BYTES {
            return Err(Refusal::ImageTooLarge.with_detail(format!("{width} x {height}")));
        }
        // The decoder of an animation keeps several frames, like that of a video.
        if pixels == 0 || self.delays_ns().len() > 1 {
            check_dimensions(width, height)?;
        }
        decoder.set_limits(limits()).map_err(failed)?;
        // The decoders output RGB for CMYK images, to which their profiles don't apply.
        let profile = decoder.icc_profile().ok().flatten();
        let profile = profile.filter(|_| !self.structure.is_cmyk);
        let exif = decoder.exif_metadata().ok().flatten();
        let ifd = match self.format {
            Format::Tiff => Ifd::first(&self.bytes),
            _ => exif.as_deref().and_then(Ifd::first),
        };
        let code = ifd.and_then(|ifd| u8::try_from(ifd.number(ORIENTATION)?).ok());
        let orientation = code.and_then(Orientation::from_exif);
        let stored = Resolution { width, height };
        let frames = images(decoder).map_err(failed)?.map(move |image| {
            let image = image.map_err(|error| self.failure(&error))?;
            let mut frame = convert(image, &self.samples, profile.as_deref());
            let mut image = resized(frame.pixels.into(), frame_size(stored));
            image.apply_orientation(orientation.unwrap_or(Orientation::NoTransforms));
            frame.pixels = image.into();
            Ok(frame)
        });
        // A decoder can stop early without an error.
        let missing = std::iter::once_with(|| Err(self.undecodable("a frame is missing")));
        let (width, height) = match code {
            Some(5..=8) => (height, width),
            _ => (width, height),
        };
        Ok(Decoding {
            size: Resolution { width, height },
            recording: ifd.map(Ifd::recording).unwrap_or_default(),
            frames: Box::new(frames.chain(missing)),
        })
    }

    fn failure(&self, error: &ImageError) -> Failure {
        let unsupported = |name| Refusal::UnsupportedImage { name };
        let refusal = match (error, self.structure.variant) {
            (_, Some(variant)) => unsupported(variant.to_owned()),
            _ if self.structure.is_truncated => Refusal::TruncatedImage,
            (ImageError::IoError(error), _) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Refusal::TruncatedImage
            }
            (ImageError::Limits(_), _) => Refusal::ImageTooLarge,
            (ImageError::Unsupported(_), _) => unsupported(format!(
                "{} with this bit depth, colour model or compression",
                self.format.name()
            )),
            _ => return self.undecodable(&error.to_string()),
        };
        refusal.with_detail(error.to_string())
    }

    fn undecodable(&self, detail: &str) -> Failure {
        let format = self.format.name();
        Refusal::UndecodableImage { format }.with_detail(detail)
    }
}

/// Leaves room for a decoder's own copy of the largest image, and for its compressed data.
fn limits() -> Limits {
    let mut limits = Limits::no_limits();
    limits.max_alloc = Some(2 * MAX_IMAGE_BYTES);
    limits
}

fn still<'a>(decoder: impl ImageDecoder + 'a) -> Images<'a> {
    Box::new(std::iter::once_with(|| DynamicImage::from_decoder(decoder)))
}

fn animation<'a>(decoder: impl AnimationDecoder<'a>) -> Images<'a> {
    Box::new(
        decoder
            .into_frames()
            .map(|frame| Ok(frame?.into_buffer().into())),
    )
}

/// The size of the frames of an image. It is divided by a whole number if it exceeds the limits for
/// video, and a single row or column is doubled, because 4:2:0 needs two.
pub(crate) fn frame_size(image: Resolution) -> Resolution {
    let mut divisor = 1;
    loop {
        let [width, height] = [image.width, image.height].map(|side| (side / divisor).max(2));
        // The sides of a WebP poster must be less than `MAX_SIDE`.
        if width.max(height) < MAX_SIDE && u64::from(width) * u64::from(height) <= MAX_PIXELS {
            return Resolution { width, height };
        }
        divisor += 1;
    }
}

fn resized(image: DynamicImage, size: Resolution) -> DynamicImage {
    if (image.width(), image.height()) == (size.width, size.height) {
        image
    } else if image.width().min(image.height()) < 2 {
        let filter = image::imageops::FilterType::Nearest;
        image.resize_exact(size.width, size.height, filter)
    } else {
        image.thumbnail_exact(size.width, size.height)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_images_beyond_the_limits_for_video_are_reduced() {
        for (image, frame) in [
            ((9504, 6336), (9504, 6336)),
            ((11_648, 8736), (5824, 4368)),
            ((40_000, 5000), (13_333, 1666)),
            ((1, 1), (2, 2)),
            ((3, 16_384), (2, 8192)),
        ] {
            let size = |(width, height)| Resolution { width, height };
            assert_eq!(frame_size(size(image)), size(frame));
        }
    }
}
