//! Pure: the parts of a picture parameter set that slice headers depend on (ITU-T H.265, 7.3.2.3).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::bits::{Bits, exp_golomb, pack};

/// The ID under which the PPS without deblocking is sent. It is the highest one.
pub(super) const SPARE_PPS_ID: u8 = 63;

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
    /// Reads what follows the ID of `unit`. Returns `None` if deblocking is already disabled, and for scaling
    /// lists and extensions.
    pub(super) fn read(bits: &mut Bits<'_>, unit: &[u8]) -> Option<Self> {
        let after_id = bits.position();
        let mut pps = Self {
            sps_id: bits.at_most(15)?,
            has_dependent_slices: bits.flag()?,
            has_output_flag: bits.flag()?,
            extra_bits: bits.read(3)?,
            ..Self::default()
        };
        // `sign_data_hiding_enabled_flag`.
        bits.flag()?;
        pps.has_cabac_init = bits.flag()?;
        pps.list_lengths = [bits.at_most(14)? + 1, bits.at_most(14)? + 1];
        // From `init_qp_minus26` to `pps_cr_qp_offset`.
        bits.skip_codes(1)?;
        bits.read(2)?;
        let has_qp_depth = bits.read(1)?;
        bits.skip_codes(has_qp_depth + 2)?;
        pps.has_chroma_offsets = bits.flag()?;
        (pps.has_weighted_p, pps.has_weighted_b) = (bits.flag()?, bits.flag()?);
        // `transquant_bypass_enabled_flag`.
        bits.flag()?;
        let has_tiles = bits.flag()?;
        pps.has_entry_points = bits.flag()? || has_tiles;
        if has_tiles {
            let borders = bits.at_most(63)? + bits.at_most(63)?;
            if !bits.flag()? {
                bits.skip_codes(borders)?;
            }
            bits.flag()?;
        }
        pps.filters_across_slices = bits.flag()?;
        let start = bits.position();
        if bits.flag()? {
            pps.has_deblocking_override = bits.flag()?;
            if bits.flag()? {
                return None;
            }
            bits.skip_codes(2)?;
        }
        let end = bits.position();
        let has_scaling_lists = bits.flag()?;
        pps.has_list_modification = bits.flag()?;
        bits.skip_codes(1)?;
        if has_scaling_lists || bits.read(2)? != 0 {
            return None;
        }
        let (read, id) = (bits.consumed(), exp_golomb(SPARE_PPS_ID));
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
        unit.starts_with(&pack(&read)).then_some(pps)
    }
}
