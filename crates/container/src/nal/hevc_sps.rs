//! Pure: parses an HEVC sequence parameter set up to its VUI (ITU-T H.265, 7.3.2.2).

use crate::bits::Bits;

/// A short-term reference picture set: the distance to each frame in ascending order, and whether
/// the current frame uses it.
pub type ReferenceSet = Vec<(i32, bool)>;

/// A sequence parameter set.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags of the standard")]
pub struct Sps {
    pub id: u32,
    pub profile: u32,
    pub highest_temporal_id: u32,
    /// `false` for monochrome video and separate colour planes.
    pub has_chroma: bool,
    /// The width and height, with padding.
    pub size: [u32; 2],
    /// Lengths of `slice_segment_address` and `slice_pic_order_cnt_lsb`.
    pub address_bits: u32,
    pub order_bits: u32,
    pub has_scaling_lists: bool,
    pub has_sao: bool,
    pub reference_sets: Vec<ReferenceSet>,
    pub has_long_term_references: bool,
    pub has_temporal_mvp: bool,
}

impl Sps {
    /// Reads from after the NAL unit header.
    pub fn read(bits: &mut Bits<'_>) -> Option<Self> {
        let highest_temporal_id = bits.read(8)? >> 1 & 7;
        let mut sps = Self {
            highest_temporal_id,
            profile: read_profile(bits, highest_temporal_id)?,
            id: bits.at_most(15)?,
            ..Self::default()
        };

        let chroma_format = bits.at_most(3)?;
        sps.has_chroma = chroma_format != 0 && !(chroma_format == 3 && bits.flag()?);
        sps.size = [bits.at_most(1 << 15)?, bits.at_most(1 << 15)?];
        // The conformance window and the bit depths.
        if bits.flag()? {
            bits.skip_codes(4)?;
        }
        bits.skip_codes(2)?;

        // The sizes of buffers, blocks and transforms.
        sps.order_bits = bits.at_most(12)? + 4;
        let sub_layers = if bits.flag()? { highest_temporal_id } else { 0 };
        bits.skip_codes(3 * (sub_layers + 1))?;
        let block = 8 << (bits.at_most(3)? + bits.at_most(3)?);
        let [columns, rows] = sps.size.map(|side| side.div_ceil(block));
        sps.address_bits = index_bits(columns * rows);
        bits.skip_codes(4)?;

        sps.has_scaling_lists = bits.flag()? && bits.flag()?;
        if sps.has_scaling_lists {
            skip_scaling_lists(bits)?;
        }
        let _has_amp = bits.flag()?;
        sps.has_sao = bits.flag()?;
        // The settings of PCM blocks.
        if bits.flag()? {
            bits.read(8)?;
            bits.skip_codes(2)?;
            bits.flag()?;
        }

        for _ in 0..bits.at_most(64)? {
            let set = read_reference_set(bits, &sps.reference_sets, false)?;
            sps.reference_sets.push(set);
        }
        sps.has_long_term_references = bits.flag()?;
        if sps.has_long_term_references {
            let count = bits.at_most(32)?;
            bits.read(count * (sps.order_bits + 1))?;
        }

        sps.has_temporal_mvp = bits.flag()?;
        let _has_intra_smoothing = bits.flag()?;
        Some(sps)
    }
}

/// Reads `profile_tier_level()` (7.3.3), and returns the general profile.
fn read_profile(bits: &mut Bits<'_>, sub_layers: u32) -> Option<u32> {
    let profile = bits.read(8)? & 31;
    bits.read(88)?;

    let mut length = 0;
    for _ in 0..sub_layers {
        length += 88 * bits.read(1)? + 8 * bits.read(1)?;
    }
    if sub_layers > 0 {
        bits.read(2 * (8 - sub_layers) + length)?;
    }
    Some(profile)
}

/// Skips `scaling_list_data()` (7.3.4).
fn skip_scaling_lists(bits: &mut Bits<'_>) -> Option<()> {
    for (lists, coefficients) in [(6, 16), (6, 64), (6, 65), (2, 65)] {
        for _ in 0..lists {
            let count = if bits.flag()? { coefficients } else { 1 };
            bits.skip_codes(count)?;
        }
    }
    Some(())
}

/// The number of bits of an index into `count` entries.
pub const fn index_bits(count: u32) -> u32 {
    count.next_power_of_two().ilog2()
}

/// Reads `st_ref_pic_set()`, which can be predicted from one of the `earlier` sets (7.4.8).
pub fn read_reference_set(
    bits: &mut Bits<'_>,
    earlier: &[ReferenceSet],
    is_in_slice: bool,
) -> Option<ReferenceSet> {
    let distance = |bits: &mut Bits<'_>| Some(bits.at_most(1 << 15)?.cast_signed() + 1);
    let mut set = ReferenceSet::new();
    if !earlier.is_empty() && bits.flag()? {
        let back = if is_in_slice { bits.at_most(63)? } else { 0 };
        let base = earlier.iter().nth_back(back as usize)?;
        let sign = if bits.flag()? { -1 } else { 1 };
        let shift = sign * distance(bits)?;
        // The flags are in the order: earlier frames from the nearest, later frames, the base frame.
        let (before, after) = base.split_at(base.partition_point(|(delta, _)| *delta < 0));
        for (delta, _) in before.iter().rev().chain(after).chain(&[(0, false)]) {
            let is_used = bits.flag()?;
            if (is_used || bits.flag()?) && delta + shift != 0 {
                set.push((delta + shift, is_used));
            }
        }
    } else {
        for (sign, count) in [(-1, bits.at_most(16)?), (1, bits.at_most(16)?)] {
            let mut delta = 0;
            for _ in 0..count {
                delta += sign * distance(bits)?;
                set.push((delta, bits.flag()?));
            }
        }
    }
    set.sort_unstable();
    Some(set)
}
