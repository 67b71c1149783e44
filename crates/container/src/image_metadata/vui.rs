//! Reads the colour tags in the VUI of an H.264 or HEVC sequence parameter set.

use std::ops::Range;

use super::ColourTags;
use crate::bits::Bits;
use crate::coded_frames::{H264, unescape};

const SPS_MAX_BYTES: usize = 8192;

/// Parses an SPS after its NAL unit header (ITU-T H.264, 7.3.2.1.1).
pub(super) fn of_h264(payload: &[u8]) -> Option<ColourTags> {
    let bytes = unescape(payload, SPS_MAX_BYTES);
    let bits = &mut Bits::new(&bytes);
    H264::default().read_sequence(bits)?;

    // The flag for direct inference, and the crop.
    bits.flag()?;
    if bits.flag()? {
        skip_codes(bits, 4)?;
    }
    vui(bits)
}

/// Parses an SPS after its NAL unit header (ITU-T H.265, 7.3.2.2).
pub(super) fn of_hevc(payload: &[u8]) -> Option<ColourTags> {
    let bytes = unescape(payload, SPS_MAX_BYTES);
    let bits = &mut Bits::new(&bytes);
    skip_to_hevc_vui(bits)?;
    vui(bits)
}

/// The bits of an HEVC `sps` with the aspect ratio, overscan, colours and chroma siting, not counting
/// emulation prevention. The range is empty if it has no VUI.
pub(crate) fn hevc_appearance(sps: &[u8]) -> Option<Range<usize>> {
    let bytes = unescape(sps, SPS_MAX_BYTES);
    let bits = &mut Bits::new(&bytes);
    bits.read(16)?;
    skip_to_hevc_vui(bits)?;

    let start = bits.position() + 1;
    vui(bits)?;
    if bits.position() > start && bits.flag()? {
        skip_codes(bits, 2)?;
    }
    Some(start..bits.position())
}

/// Reads an SPS after its NAL unit header up to its VUI, and returns the coded width and height.
pub(crate) fn skip_to_hevc_vui(bits: &mut Bits<'_>) -> Option<[u32; 2]> {
    let sub_layers = bits.read(8)? >> 1 & 7;
    skip_profiles(bits, sub_layers)?;

    // The ID, chroma format, size, conformance window and bit depths.
    bits.unsigned()?;
    if bits.unsigned()? == 3 {
        bits.flag()?;
    }
    let size = [bits.unsigned()?, bits.unsigned()?];
    if bits.flag()? {
        skip_codes(bits, 4)?;
    }
    skip_codes(bits, 2)?;

    // The buffer sizes, and the sizes of blocks and transforms.
    let order_bits = bits.unsigned()?.min(12) + 4;
    let orderings = if bits.flag()? { sub_layers + 1 } else { 1 };
    skip_codes(bits, 3 * orderings + 6)?;
    if bits.flag()? && bits.flag()? {
        skip_scaling_lists(bits)?;
    }

    // The flags for AMP and SAO, and the settings of PCM blocks.
    bits.read(2)?;
    if bits.flag()? {
        bits.read(8)?;
        skip_codes(bits, 2)?;
        bits.flag()?;
    }

    skip_reference_sets(bits)?;
    if bits.flag()? {
        let long_term_frames = bits.unsigned()?.min(32);
        bits.read(long_term_frames * (order_bits + 1))?;
    }

    // The flags for temporal MVP and intra smoothing.
    bits.read(2).map(|_| size)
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

/// Skips `count` Exp-Golomb codes.
fn skip_codes(bits: &mut Bits<'_>, count: u32) -> Option<()> {
    (0..count).try_for_each(|_| bits.unsigned().map(drop))
}

/// Skips `profile_tier_level()` (H.265, 7.3.3).
fn skip_profiles(bits: &mut Bits<'_>, sub_layers: u32) -> Option<()> {
    bits.read(96)?;

    let mut length = 0;
    for _ in 0..sub_layers {
        length += 88 * bits.read(1)? + 8 * bits.read(1)?;
    }
    if sub_layers > 0 {
        bits.read(2 * (8 - sub_layers) + length)?;
    }
    Some(())
}

/// Skips `scaling_list_data()` (H.265, 7.3.4).
fn skip_scaling_lists(bits: &mut Bits<'_>) -> Option<()> {
    for (lists, coefficients) in [(6, 16), (6, 64), (6, 65), (2, 65)] {
        for _ in 0..lists {
            let count = if bits.flag()? { coefficients } else { 1 };
            skip_codes(bits, count)?;
        }
    }
    Some(())
}

/// Skips every `st_ref_pic_set()` (H.265, 7.3.7). Each can be predicted from the previous one.
fn skip_reference_sets(bits: &mut Bits<'_>) -> Option<()> {
    let mut frames = 0_u32;
    for index in 0..bits.unsigned()? {
        if index > 0 && bits.flag()? {
            bits.flag()?;
            bits.unsigned()?;
            let candidates = std::mem::take(&mut frames) + 1;
            for _ in 0..candidates {
                frames += u32::from(bits.flag()? || bits.flag()?);
            }
        } else {
            frames = bits.unsigned()?.checked_add(bits.unsigned()?)?;
            for _ in 0..frames {
                bits.unsigned()?;
                bits.flag()?;
            }
        }
    }
    Some(())
}
