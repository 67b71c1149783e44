//! Decodes one frame of a sequence, in the format that its signature shows.

use std::cell::Cell;
use std::io::Cursor;
use std::sync::Arc;

use colour::Converter;
use frames::{Frame, Metadata, deep, dpx, exr, raster};
use image::DynamicImage;
use protocol::failure::Failure;
use protocol::media::probe::Alpha;
use protocol::sequence::Format;
use protocol::sequence::colour::{ColourSpace, Transform, View};
use protocol::sequence::complete::{self, Completeness};

use super::{Error, guarded};
use crate::source::image::colour::{self as still, Samples};
use crate::source::image::file::{Convert, ImageFile};

/// Decodes frames with the settings of one task.
#[derive(Debug)]
pub(super) struct Decoder {
    pub(super) converter: Arc<Converter>,
    pub(super) transform: Transform,
    pub(super) layer: Option<String>,
    /// The default layer according to the probe, which an earlier release may have ranked.
    pub(super) default_layer: Option<String>,
}

impl Decoder {
    pub(super) fn decode(&self, bytes: Vec<u8>) -> Result<Frame, Error> {
        let converter = &*self.converter;
        guarded(|| match format_of(&bytes)? {
            Format::Exr => Ok(self.in_layer(|layer| exr::decode(&bytes, layer, converter))?),
            Format::Dpx => Ok(dpx::decode(&bytes, converter)?),
            format => decode_still(format, bytes, &|image, samples, icc| {
                self.convert(image, samples, icc)
            }),
        })
    }

    /// Like [`Self::decode`], with 16 bits, and with straight alpha if it `keeps_alpha`.
    pub(super) fn decode_deep(
        &self,
        bytes: Vec<u8>,
        keeps_alpha: bool,
    ) -> Result<Frame<deep::Image>, Error> {
        let is_srgb = self.transform.space == ColourSpace::Srgb;
        guarded(|| {
            let frame = match format_of(&bytes)? {
                Format::Exr => self.in_layer(|layer| exr::samples(&bytes, layer))?,
                Format::Dpx => dpx::samples(&bytes)?,
                format => decode_still(format, bytes, &|image, samples, icc| {
                    still::to_deep_srgb(image, samples, icc.filter(|_| is_srgb))
                })?,
            };
            Ok(deep::convert(frame, &self.converter, keeps_alpha))
        })
    }

    /// Calls `decode` with the EXR layer to show.
    fn in_layer<T>(
        &self,
        decode: impl Fn(Option<&str>) -> Result<T, frames::Error>,
    ) -> Result<T, frames::Error> {
        match decode(self.layer.as_deref().or(self.default_layer.as_deref())) {
            // A slate has other layers than the shot.
            Err(frames::Error::NoLayer(_)) if self.layer.is_none() => decode(None),
            result => result,
        }
    }

    /// An ICC profile converts to sRGB, so it applies only if that is the chosen colour space.
    fn convert(&self, image: DynamicImage, samples: &Samples, icc: Option<&[u8]>) -> still::Frame {
        let is_srgb = self.transform.space == ColourSpace::Srgb;
        if !is_srgb && matches!(samples, Samples::Plain | Samples::Premultiplied) {
            let is_premultiplied = *samples == Samples::Premultiplied;
            return still::Frame {
                pixels: raster::convert(&image, is_premultiplied, &self.converter),
                had_transparency: false,
                is_profile_ignored: false,
            };
        }
        let mut frame = still::to_srgb(image, samples, icc.filter(|_| is_srgb));
        if self.transform != Transform::new(ColourSpace::Srgb, View::Srgb) {
            frame.pixels = raster::convert(&frame.pixels.into(), false, &self.converter);
        }
        frame
    }
}

/// The format of a complete file.
fn format_of(bytes: &[u8]) -> Result<Format, frames::Error> {
    if let Ok(Completeness::Incomplete) = complete::check(Cursor::new(bytes)) {
        return Err(frames::Error::Incomplete);
    }
    complete::format_of(bytes).ok_or(frames::Error::OtherFormat)
}

/// Decodes the formats that still images have too.
fn decode_still<I: From<DynamicImage> + Into<DynamicImage>>(
    format: Format,
    bytes: Vec<u8>,
    convert: Convert<'_, I>,
) -> Result<Frame<I>, Error> {
    let refused = |failure: Failure| Error::bad(&failure.message);
    let file = ImageFile::new(bytes).map_err(refused)?;
    if file.is_truncated() {
        return Err(frames::Error::Incomplete.into());
    }
    let metadata = Cell::new(Metadata::new(format, 8, ColourSpace::Srgb));
    let convert = |image: DynamicImage, samples: &Samples, profile: Option<&[u8]>| {
        let colour = image.color();
        let bit_depth = colour.bytes_per_pixel() / colour.channel_count() * 8;
        let mut found = Metadata::new(format, bit_depth, ColourSpace::Srgb);
        if bit_depth == 32 {
            found.assumed_colour_space = ColourSpace::LinearRec709;
        } else if profile.is_some() {
            found.colour_space = Some(ColourSpace::Srgb);
        }
        found.alpha = match samples {
            Samples::Plain if colour.has_alpha() => Alpha::Straight,
            Samples::Premultiplied if colour.has_alpha() => Alpha::Premultiplied,
            _ => Alpha::None,
        };
        let frame = convert(image, samples, profile);
        found.has_unknown_colour_space = frame.is_profile_ignored;
        metadata.set(found);
        frame
    };
    let mut decoding = file.decode_with(&convert).map_err(refused)?;
    frames::check_size(decoding.size.width.into(), decoding.size.height.into())?;
    let frame = decoding.frames.next().ok_or(frames::Error::Incomplete)?;
    drop(decoding);
    Ok(Frame {
        pixels: frame.map_err(refused)?.pixels,
        metadata: metadata.into_inner(),
    })
}
