//! Determines a video's colour description.

use container::image_metadata::ColourTags;
use protocol::media::FrameRate;
use protocol::media::probe::{Colour, VideoTrack};

use super::first_frame::FirstFrame;
use crate::decode::colour::{self, Signals};

/// Sets the colour fields of `video`.
pub(super) fn set_colour(video: &mut VideoTrack, signals: Signals) {
    video.resolved_colour = Some(colour::resolve(video, signals));
    video.colorimetry = colorimetry_name(video.colour);
}

/// The colour tags that the decoder reports.
pub(super) fn decoder_tags(first_frame: &FirstFrame) -> ColourTags {
    let colour = first_frame.colour;
    let codes = [colour.primaries, colour.transfer, colour.matrix];
    ColourTags::new(codes.map(u32::from), colour.full_range.then_some(true))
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
fn colorimetry_name(colour: Colour) -> String {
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
