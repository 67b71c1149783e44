//! Pure: inspects a TIFF file, and relabels the sample formats that the decoder refuses.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use super::colour::Samples;
use super::exif::Ifd;
use super::format::CAMERA_RAW;
use super::structure::Structure;
use crate::source::check::Refusal;

const NEW_SUBFILE_TYPE: u16 = 254;
const BITS_PER_SAMPLE: u16 = 258;
const PHOTOMETRIC_INTERPRETATION: u16 = 262;
const SAMPLES_PER_PIXEL: u16 = 277;
const COLOUR_MAP: u16 = 320;
const SUB_IFDS: u16 = 330;
const EXTRA_SAMPLES: u16 = 338;
const SAMPLE_FORMAT: u16 = 339;
const DNG_VERSION: u16 = 50_706;

/// Photometric interpretations.
const GREY: u8 = 1;
const RGB: u8 = 2;
const PALETTE: u8 = 3;
const CMYK: u8 = 5;
const YCBCR: u8 = 6;

/// Maximum number of directories that are searched for a second page. Their list can be circular.
const IFDS_MAX: usize = 64;

/// Returns the structure of the file in `bytes`, and the meaning of its decoded samples. Palette
/// indexes are relabelled as grey, and YCbCr as RGB.
pub(super) fn prepare(bytes: &mut [u8]) -> Result<(Structure, Samples), Refusal> {
    let ifd = Ifd::first(bytes).ok_or(Refusal::TruncatedImage)?;
    let has = |tag| ifd.locate(tag).is_some();
    // The first page of a raw file is a thumbnail, which must not be mistaken for the photo.
    if has(DNG_VERSION) || (has(SUB_IFDS) && is_thumbnail(ifd)) {
        let name = CAMERA_RAW.to_owned();
        return Err(Refusal::UnsupportedImage { name });
    }
    let byte = |tag| ifd.number(tag).and_then(|it| u8::try_from(it).ok());
    let photometric = byte(PHOTOMETRIC_INTERPRETATION);
    let mut structure = Structure {
        is_cmyk: photometric == Some(CMYK),
        variant: match (photometric, byte(BITS_PER_SAMPLE)) {
            (Some(8..=10), _) => Some("TIFF in Lab colour"),
            (_, Some(2 | 4)) => Some("TIFF with 2 or 4 bits per pixel"),
            (Some(0 | GREY), _) if byte(SAMPLES_PER_PIXEL) > Some(1) => {
                Some("greyscale TIFF with alpha")
            }
            _ => None,
        },
        ..Structure::default()
    };
    let mut others = std::iter::successors(ifd.next(), |ifd| ifd.next()).take(IFDS_MAX);
    if others.any(|ifd| !is_thumbnail(ifd)) {
        let warning = "The file has several pages. Only the first is shown.";
        structure.warnings.push(warning);
    }
    if byte(SAMPLE_FORMAT) == Some(3) {
        let warning = "The image has floating-point samples. They are shown without tone mapping, so it may look too dark or clipped.";
        structure.warnings.push(warning);
    }
    let (samples, label) = match photometric {
        Some(PALETTE) => (Samples::Indexes(palette(ifd)?), Some(GREY)),
        Some(YCBCR) => (Samples::YCbCr, Some(RGB)),
        _ if byte(EXTRA_SAMPLES) == Some(1) => (Samples::Premultiplied, None),
        _ => (Samples::Plain, None),
    };
    if let Some((label, (range, size))) = label.zip(ifd.locate(PHOTOMETRIC_INTERPRETATION)) {
        let lowest = if ifd.is_big_endian { size - 1 } else { 0 };
        bytes[range.start + lowest] = label;
    }
    Ok((structure, samples))
}

/// Whether a directory holds a reduced copy or a mask of another image.
fn is_thumbnail(ifd: Ifd<'_>) -> bool {
    ifd.number(NEW_SUBFILE_TYPE)
        .is_some_and(|flags| flags & 0b101 != 0)
}

/// The colour of each decoded grey level. The decoder turns 1-bit samples into 0 and 255.
fn palette(ifd: Ifd<'_>) -> Result<Box<[[u8; 3]; 256]>, Refusal> {
    let map = ifd.numbers(COLOUR_MAP).take(3 * 256 + 1);
    let map: Vec<u8> = map.map(|value| value.to_le_bytes()[1]).collect();
    let count = map.len() / 3;
    if !matches!(map.len(), 6 | 768) {
        let name = "TIFF with a palette of other than 2 or 256 colours".to_owned();
        return Err(Refusal::UnsupportedImage { name });
    }
    let colour = |level: usize| [0, 1, 2].map(|channel| map[channel * count + level % count]);
    Ok(Box::new(std::array::from_fn(colour)))
}
