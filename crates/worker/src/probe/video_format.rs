//! Determines a video's colour description and field order.

use protocol::media::FrameRate;
use protocol::media::probe::Colour;

use super::first_frame::FirstFrame;
use super::index::Index;
use crate::codec::VideoCodec;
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
