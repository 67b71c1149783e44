//! Reads the colour tags in the VUI of an H.264 or HEVC sequence parameter set.

use std::ops::Range;

use super::ColourTags;
use crate::bits::Bits;
use crate::coded_frames::H264;
use crate::nal::hevc_sps::Sps;
use crate::nal::unescape;

const SPS_MAX_BYTES: usize = 8192;

/// Parses an SPS after its NAL unit header (ITU-T H.264, 7.3.2.1.1).
pub(super) fn of_h264(payload: &[u8]) -> Option<ColourTags> {
    let bytes = unescape(payload, SPS_MAX_BYTES);
    let bits = &mut Bits::new(&bytes);
    H264::default().read_sequence(bits)?;

    // The flag for direct inference, and the crop.
    bits.flag()?;
    if bits.flag()? {
        bits.skip_codes(4)?;
    }
    vui(bits)
}

/// Parses an SPS after its NAL unit header (ITU-T H.265, 7.3.2.2).
pub(super) fn of_hevc(payload: &[u8]) -> Option<ColourTags> {
    let bytes = unescape(payload, SPS_MAX_BYTES);
    let bits = &mut Bits::new(&bytes);
    Sps::read(bits)?;
    vui(bits)
}

/// The bits of an HEVC `sps` with the aspect ratio, overscan, colours and chroma siting, not counting
/// emulation prevention. The range is empty if it has no VUI.
pub(crate) fn hevc_appearance(sps: &[u8]) -> Option<Range<usize>> {
    let bytes = unescape(sps, SPS_MAX_BYTES);
    let bits = &mut Bits::new(&bytes);
    bits.read(16)?;
    Sps::read(bits)?;

    let start = bits.position() + 1;
    vui(bits)?;
    if bits.position() > start && bits.flag()? {
        bits.skip_codes(2)?;
    }
    Some(start..bits.position())
}

/// Reads `vui_parameters_present_flag` and the start of the VUI, which both codecs share.
fn vui(bits: &mut Bits<'_>) -> Option<ColourTags> {
    const EXTENDED_ASPECT: u32 = 255;
    if !bits.flag()? {
        return Some(ColourTags::default());
    }

    if bits.flag()? && bits.read(8)? == EXTENDED_ASPECT {
        bits.read(32)?;
    }
    // Overscan.
    if bits.flag()? {
        bits.flag()?;
    }
    video_signal_type(bits)
}

/// Reads the optional video signal type, which MPEG-4 Visual has too.
pub(super) fn video_signal_type(bits: &mut Bits<'_>) -> Option<ColourTags> {
    if !bits.flag()? {
        return Some(ColourTags::default());
    }

    let _video_format = bits.read(3)?;
    let is_full_range = bits.flag()?;
    Some(ColourTags::new(description(bits)?, Some(is_full_range)))
}

/// Reads a flag and, if it is set, the primaries, transfer and matrix.
pub(super) fn description(bits: &mut Bits<'_>) -> Option<[u32; 3]> {
    Some(if bits.flag()? {
        [bits.read(8)?, bits.read(8)?, bits.read(8)?]
    } else {
        [0; 3]
    })
}
