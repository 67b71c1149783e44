//! Pure: the parts of H.265's parameter sets that slice headers depend on (ITU-T H.265, 7.3.2).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::bits::pack;

use super::bits::{self, Reader};

/// The ID under which the PPS without deblocking is sent. It is the highest one.
pub(super) const SPARE_PPS_ID: u8 = 63;

/// A short-term reference picture set: the distance to each frame in ascending order, and whether
/// the current frame uses it.
pub(super) type ReferenceSet = Vec<(i32, bool)>;

/// A sequence parameter set.
#[derive(Debug)]
pub(super) struct Sps {
    pub(super) highest_temporal_id: u32,
    /// Lengths of `slice_segment_address` and `slice_pic_order_cnt_lsb`.
    pub(super) address_bits: u32,
    pub(super) order_bits: u32,
    pub(super) has_sao: bool,
    pub(super) reference_sets: Vec<ReferenceSet>,
    pub(super) has_temporal_mvp: bool,
}

impl Sps {
    /// Reads up to the ID, and returns it, the profile and the highest temporal ID.
    pub(super) fn read_start(reader: &mut Reader<'_>) -> Option<(u32, u32, u32)> {
        reader.bits(4)?;
        let highest = reader.bits(3)?;
        // The nesting flag, and `profile_tier_level()`.
        reader.bits(1 + 3)?;
        let profile = reader.bits(5)?;
        reader.bits(88)?;
        let mut sub_layer_bits = 0;
        for _ in 0..highest {
            sub_layer_bits += 88 * reader.bits(1)? + 8 * reader.bits(1)?;
        }
        if highest > 0 {
            reader.bits(2 * (8 - highest) + sub_layer_bits)?;
        }
        Some((reader.golomb(15)?, profile, highest))
    }

    /// Reads the rest. Returns `None` for monochrome video, separate colour planes, scaling lists
    /// and long-term references.
    pub(super) fn read(reader: &mut Reader<'_>, highest_temporal_id: u32) -> Option<Self> {
        let chroma_format = reader.golomb(3)?;
        if chroma_format == 0 || (chroma_format == 3 && reader.flag()?) {
            return None;
        }
        let (width, height) = (reader.golomb(1 << 15)?, reader.golomb(1 << 15)?);
        if reader.flag()? {
            // The conformance window.
            reader.skip_golombs(4)?;
        }
        // The bit depths.
        reader.skip_golombs(2)?;
        let order_bits = reader.golomb(12)? + 4;
        let orderings = if reader.flag()? {
            highest_temporal_id + 1
        } else {
            1
        };
        reader.skip_golombs(3 * orderings)?;
        let block = 8 << (reader.golomb(3)? + reader.golomb(3)?);
        // The sizes and depths of transforms.
        reader.skip_golombs(4)?;
        if reader.flag()? && reader.flag()? {
            return None;
        }
        // `amp_enabled_flag`.
        reader.flag()?;
        let has_sao = reader.flag()?;
        if reader.flag()? {
            // The settings of PCM blocks.
            reader.bits(8)?;
            reader.skip_golombs(2)?;
            reader.flag()?;
        }
        let mut reference_sets = Vec::new();
        for _ in 0..reader.golomb(64)? {
            reference_sets.push(read_reference_set(reader, &reference_sets, false)?);
        }
        if reader.flag()? {
            return None;
        }
        Some(Self {
            highest_temporal_id,
            address_bits: index_bits(width.div_ceil(block) * height.div_ceil(block)),
            order_bits,
            has_sao,
            reference_sets,
            has_temporal_mvp: reader.flag()?,
        })
    }
}

/// The number of bits of an index into `count` entries.
pub(super) const fn index_bits(count: u32) -> u32 {
    count.next_power_of_two().ilog2()
}

/// Reads `st_ref_pic_set()`, which can be predicted from one of the `earlier` sets (7.4.8).
pub(super) fn read_reference_set(
    reader: &mut Reader<'_>,
    earlier: &[ReferenceSet],
    is_in_slice: bool,
) -> Option<ReferenceSet> {
    let distance = |reader: &mut Reader<'_>| Some(reader.golomb(1 << 15)?.cast_signed() + 1);
    let mut set = ReferenceSet::new();
    if !earlier.is_empty() && reader.flag()? {
        let back = if is_in_slice { reader.golomb(63)? } else { 0 };
        let base = earlier.iter().nth_back(back as usize)?;
        let sign = if reader.flag()? { -1 } else { 1 };
        let shift = sign * distance(reader)?;
        // The flags are in the order: earlier frames from the nearest, later frames, the base frame.
        let (before, after) = base.split_at(base.partition_point(|(delta, _)| *delta < 0));
        for (delta, _) in before.iter().rev().chain(after).chain(&[(0, false)]) {
            let is_used = reader.flag()?;
            if (is_used || reader.flag()?) && delta + shift != 0 {
                set.push((delta + shift, is_used));
            }
        }
    } else {
        for (sign, count) in [(-1, reader.golomb(16)?), (1, reader.golomb(16)?)] {
            let mut delta = 0;
            for _ in 0..count {
                delta += sign * distance(reader)?;
                set.push((delta, reader.flag()?));
            }
        }
    }
    set.sort_unstable();
    Some(set)
}

/// A picture parameter set.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags of the standard")]
pub(super) struct Pps {
    pub(super) sps_id: u32,
    pub(super) has_dependent_slices: bool,
    pub(super) has_output_flag: bool,
    pub(super) extra_bits: u32,
    pub(super) has_cabac_init: bool,
    /// The default length of each reference list.
    pub(super) list_lengths: [u32; 2],
    pub(super) has_weighted_p: bool,
    pub(super) has_weighted_b: bool,
    pub(super) has_chroma_offsets: bool,
    pub(super) has_entry_points: bool,
    pub(super) filters_across_slices: bool,
    pub(super) has_deblocking_override: bool,
    pub(super) has_list_modification: bool,
    /// A NAL unit with the same settings, but with [`SPARE_PPS_ID`] and without deblocking.
    pub(super) without_deblocking: Vec<u8>,
}

impl Pps {
    /// Reads what follows the ID. Returns `None` if deblocking is already disabled, and for scaling
    /// lists and extensions.
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let after_id = reader.position();
        let mut pps = Self {
            sps_id: reader.golomb(15)?,
            has_dependent_slices: reader.flag()?,
            has_output_flag: reader.flag()?,
            extra_bits: reader.bits(3)?,
            ..Self::default()
        };
        // `sign_data_hiding_enabled_flag`.
        reader.flag()?;
        pps.has_cabac_init = reader.flag()?;
        pps.list_lengths = [reader.golomb(14)? + 1, reader.golomb(14)? + 1];
        // From `init_qp_minus26` to `pps_cr_qp_offset`.
        reader.skip_golombs(1)?;
        reader.bits(2)?;
        let has_qp_depth = reader.bits(1)?;
        reader.skip_golombs(has_qp_depth + 2)?;
        pps.has_chroma_offsets = reader.flag()?;
        (pps.has_weighted_p, pps.has_weighted_b) = (reader.flag()?, reader.flag()?);
        // `transquant_bypass_enabled_flag`.
        reader.flag()?;
        let has_tiles = reader.flag()?;
        pps.has_entry_points = reader.flag()? || has_tiles;
        if has_tiles {
            let borders = reader.golomb(63)? + reader.golomb(63)?;
            if !reader.flag()? {
                reader.skip_golombs(borders)?;
            }
            reader.flag()?;
        }
        pps.filters_across_slices = reader.flag()?;
        let start = reader.position();
        if reader.flag()? {
            pps.has_deblocking_override = reader.flag()?;
            if reader.flag()? {
                return None;
            }
            reader.skip_golombs(2)?;
        }
        let end = reader.position();
        let has_scaling_lists = reader.flag()?;
        pps.has_list_modification = reader.flag()?;
        reader.skip_golombs(1)?;
        if has_scaling_lists || reader.bits(2)? != 0 {
            return None;
        }
        let (read, id) = (&reader.read, bits::golomb(SPARE_PPS_ID));
        // Deblocking control is present, slices can't override it, and deblocking is disabled.
        let control = [true, false, true];
        let parts = [
            &read[..16],
            &id,
            &read[after_id..start],
            &control,
            &read[end..],
        ];
        pps.without_deblocking = pack(&parts.concat());
        reader.align().map(|()| pps)
    }
}
