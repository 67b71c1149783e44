//! Determines a video's colour description, field order, aspect ratio and orientation.

use protocol::media::probe::Colour;
use protocol::media::{FrameRate, Resolution};

use super::first_frame::FirstFrame;
use super::index::Index;
use super::scan::{Scan, Stream};
use crate::codec::VideoCodec;
use crate::container::mp4::movie::Orientation;
use crate::video::colour;

/// Transfer functions of HDR (ITU-T H.273, table 3).
const PQ: u16 = 16;
const HLG: u16 = 18;

pub(super) fn is_hdr(colour: Colour) -> bool {
    matches!(colour.transfer, PQ | HLG)
}

/// Colour description from the index, falling back to the caps and then the decoder. Each field is
/// resolved separately, because a `colr` box cannot signal full range.
pub(super) fn colour(
    index: Option<&Index>,
    caps: [&gst::Caps; 2],
    first_frame: &FirstFrame,
) -> Colour {
    let said = index.and_then(|index| index.colour).into_iter();
    let said = said.chain(caps.into_iter().filter_map(|caps| colour_of_caps(caps)));
    let said: Vec<Colour> = said.chain([first_frame.colour]).collect();
    let first = |part: fn(&Colour) -> u16| {
        let mut parts = said.iter().map(part);
        // 2 means unspecified. 0 is the matrix of RGB, which 4:2:0 cannot have.
        parts.find(|code| !matches!(code, 0 | 2)).unwrap_or(0)
    };
    Colour {
        primaries: first(|colour| colour.primaries),
        transfer: first(|colour| colour.transfer),
        matrix: first(|colour| colour.matrix),
        full_range: first_frame.chroma != "rgb" && said.iter().any(|colour| colour.full_range),
    }
}

/// Returns the field order of the first decoded frame. For DNxHD the container's value is used,
/// because the stream does not signal interlacing.
pub(super) fn field_order(
    index: Option<&Index>,
    codec: VideoCodec,
    first_frame: &FirstFrame,
) -> &'static str {
    match index.and_then(|index| index.field_order) {
        Some(order) if first_frame.field_order == "progressive" && codec.name == "dnxhd" => order,
        _ => first_frame.field_order,
    }
}

pub(super) fn colour_of_caps(caps: &gst::CapsRef) -> Option<Colour> {
    let text = caps.structure(0)?.get::<String>("colorimetry").ok()?;
    Some(colour_of(&text.parse().ok()?))
}

/// Converts a colorimetry to ITU-T H.273 code points.
fn colour_of(colour: &gst_video::VideoColorimetry) -> Colour {
    let number = |iso: u32| match u16::try_from(iso) {
        // 2 means unspecified.
        Ok(2) | Err(_) => 0,
        Ok(number) => number,
    };
    Colour {
        primaries: number(colour.primaries().to_iso()),
        transfer: number(colour.transfer().to_iso()),
        matrix: number(colour.matrix().to_iso()),
        full_range: colour.range() == gst_video::VideoColorRange::Range0_255,
    }
}

/// GStreamer's name for a colour description; empty if it is unspecified.
pub(super) fn colorimetry_name(colour: Colour) -> String {
    if colour == Colour::default() {
        return String::new();
    }
    let text = colour::notation(colour);
    let parsed = text.parse::<gst_video::VideoColorimetry>();
    parsed.map_or(text, |colorimetry| colorimetry.to_string())
}

/// Rotation from a tag.
pub(super) fn tagged_rotation(stream: &Stream, scan: &Scan) -> Orientation {
    let mut tags = stream.tags.iter().chain(&scan.tags);
    let text = tags.find_map(|tags| {
        let orientation = tags.get::<gst::tags::ImageOrientation>()?;
        Some(orientation.get().to_owned())
    });
    let Some(text) = text else {
        return Orientation::default();
    };
    let degrees = text
        .rsplit('-')
        .next()
        .and_then(|degrees| degrees.parse().ok())
        .filter(|degrees| matches!(degrees, 0 | 90 | 180 | 270));
    Orientation {
        degrees: degrees.unwrap_or(0),
        mirrored: text.starts_with("flip-"),
    }
}

pub(super) fn size(caps: &gst::Caps) -> Option<(u32, u32)> {
    let structure = caps.structure(0)?;
    let side = |name| u32::try_from(structure.get::<i32>(name).ok()?).ok();
    Some((side("width")?, side("height")?))
}

pub(super) fn field_fraction(caps: &gst::Caps, field: &str) -> Option<FrameRate> {
    let fraction = caps.structure(0)?.get::<gst::Fraction>(field).ok()?;
    FrameRate::new(
        u32::try_from(fraction.numer()).ok()?,
        u32::try_from(fraction.denom()).ok()?,
    )
}

/// Pixel aspect ratio from the index, else from the stream, from the caps of the container, or from
/// the decoder. `None` if it is implausible.
pub(super) fn pixel_aspect(
    index: Option<&Index>,
    parsed: &gst::Caps,
    container: &gst::Caps,
    first_frame: &FirstFrame,
) -> Option<(u32, u32)> {
    let of = |caps| field_fraction(caps, "pixel-aspect-ratio").map(|par| (par.num(), par.den()));
    let streamed = || {
        let streamed = of(parsed).or_else(|| of(container));
        streamed.filter(|aspect| *aspect != (1, 1))
    };
    let (num, den) = index
        .and_then(|index| index.pixel_aspect)
        .or_else(streamed)
        .unwrap_or(first_frame.pixel_aspect);
    let plausible = num > 0 && den > 0 && num / den < 10 && den / num < 10;
    plausible.then_some((num, den))
}

/// Display size after rotation, with square pixels. The coded height is kept and the width is
/// scaled.
pub(super) fn display(coded: Resolution, (num, den): (u32, u32), rotation: u16) -> Resolution {
    let width = u64::from(coded.width) * u64::from(num) + u64::from(den) / 2;
    let width = u32::try_from(width / u64::from(den.max(1))).unwrap_or(coded.width);
    let (width, height) = (width.max(1), coded.height);
    match rotation {
        90 | 270 => Resolution {
            width: height,
            height: width,
        },
        _ => Resolution { width, height },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_display_size_is_upright_with_square_pixels() {
        let of = |width, height| Resolution { width, height };
        assert_eq!(display(of(1440, 1080), (4, 3), 0), of(1920, 1080));
        assert_eq!(display(of(720, 576), (64, 45), 0), of(1024, 576));
        assert_eq!(display(of(720, 480), (8, 9), 0), of(640, 480));
        assert_eq!(display(of(1920, 1080), (1, 1), 90), of(1080, 1920));
        assert_eq!(display(of(1, 1), (1, 9), 270), of(1, 1));
    }
}
