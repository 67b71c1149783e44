//! Pure: rewrites the slice headers of H.265's non-reference frames, so that they aren't deblocked.
//!
//! The slices get a copy of their PPS in which deblocking is disabled. A frame with any syntax that
//! isn't handled here stays unchanged.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use container::bits::{Bits, exp_golomb, pack};
use container::mp4::splice::hevc::Hvcc;
use container::nal::hevc_sps::{Sps, index_bits, read_reference_set};
use container::nal::unescape;

use super::pps::{Pps, SPARE_PPS_ID};

/// Number of bytes of a NAL unit that are parsed. A frame with longer headers stays unchanged.
const HEADER_MAX_BYTES: usize = 2048;

/// NAL unit types (ITU-T H.265, table 7-1). Those below `SLICES_END` are slices.
const NON_REFERENCE_SLICES: [u32; 5] = [0, 2, 4, 6, 8];
const SLICES_END: u32 = 32;
const SPS: u32 = 33;
const PPS: u32 = 34;

/// The parameter sets of a stream by their IDs; `None` for a PPS that isn't supported.
#[derive(Debug, Default)]
pub(super) struct Rewriter {
    sequences: BTreeMap<u32, Sps>,
    pps_by_id: BTreeMap<u32, Option<Pps>>,
    /// Whether the decoder's parameter sets may differ from these, so that no frame is rewritten.
    is_disabled: bool,
}

impl Rewriter {
    /// Starts with the parameter sets of an `hvcC` record (ISO/IEC 14496-15, 8.3.3.1). Returns
    /// `None` unless the lengths of the stream's NAL units have four bytes.
    pub(super) fn new(hvcc: &[u8]) -> Option<Self> {
        let mut rewriter = Self::default();
        for unit in Hvcc::parse(hvcc)?.units(&[]) {
            rewriter.remember(unit);
        }
        Some(rewriter)
    }

    /// Returns `frame` without deblocking, or `None` if it must stay unchanged. Call this for every
    /// frame, because each can contain parameter sets.
    pub(super) fn rewrite(&mut self, mut frame: &[u8]) -> Option<Vec<u8>> {
        let units: Vec<&[u8]> = std::iter::from_fn(|| next_unit(&mut frame)).collect();
        for unit in &units {
            self.remember(unit);
        }
        // The decoder may discard a truncated frame together with its parameter sets.
        self.is_disabled |= !frame.is_empty();
        if self.is_disabled || self.pps_by_id.contains_key(&SPARE_PPS_ID.into()) {
            return None;
        }
        let mut rewritten = Vec::new();
        let mut first_pps_id = None;
        for unit in units {
            let head = unescape(unit, HEADER_MAX_BYTES);
            let mut bits = Bits::new(&head);
            let (kind, _, temporal_id) = read_unit_header(&mut bits)?;
            // A parameter set after a slice has replaced the one that the slice refers to.
            if matches!(kind, SPS | PPS) && first_pps_id.is_some() {
                return None;
            }
            if kind >= SLICES_END {
                append_unit(&mut rewritten, &[unit])?;
                continue;
            }
            if !NON_REFERENCE_SLICES.contains(&kind) {
                return None;
            }
            let is_first = bits.flag()?;
            let pps_id = bits.at_most(63)?;
            // The spare PPS is sent once, with the first slice, and must fit all the others.
            if first_pps_id.replace(pps_id) != (!is_first).then_some(pps_id) {
                return None;
            }
            let pps = self.pps_by_id.get(&pps_id)?.as_ref()?;
            let sps = self
                .sequences
                .get(&pps.sps_id)
                .filter(|sps| is_handled(sps))?;
            // Higher temporal layers can refer to a non-reference frame of a lower one.
            if temporal_id != sps.highest_temporal_id {
                return None;
            }
            if is_first {
                append_unit(&mut rewritten, &[&pps.without_deblocking])?;
            }
            let header = rewrite_header(&mut bits, sps, pps, is_first)?;
            // This also checks that the old header ends with a valid `byte_alignment()`.
            let data = unit.strip_prefix(pack(&bits.consumed()).as_slice())?;
            append_unit(&mut rewritten, &[&header, data])?;
        }
        Some(rewritten)
    }

    /// Stores `unit` if it is a parameter set.
    fn remember(&mut self, unit: &[u8]) -> Option<()> {
        let head = unescape(unit, HEADER_MAX_BYTES);
        let bits = &mut Bits::new(&head);
        match read_unit_header(bits)? {
            // Layers share the IDs of parameter sets, and are predicted from each other's frames.
            (_, 1.., _) => self.is_disabled = true,
            (SPS, 0, _) => match Sps::read(bits) {
                Some(sps) => drop(self.sequences.insert(sps.id, sps)),
                None => self.sequences.clear(),
            },
            (PPS, 0, _) => {
                self.pps_by_id
                    .insert(bits.at_most(63)?, Pps::read(bits, unit));
            }
            _ => {}
        }
        Some(())
    }
}

/// After the range extensions, profile 4, an SPS extension can add fields to slice headers.
fn is_handled(sps: &Sps) -> bool {
    (1..=4).contains(&sps.profile)
        && sps.has_chroma
        && !sps.has_scaling_lists
        && !sps.has_long_term_references
}

fn next_unit<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (unit, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    *bytes = rest;
    Some(unit)
}

fn append_unit(frame: &mut Vec<u8>, parts: &[&[u8]]) -> Option<()> {
    let length: usize = parts.iter().map(|part| part.len()).sum();
    frame.extend(u32::try_from(length).ok()?.to_be_bytes());
    for part in parts {
        frame.extend_from_slice(part);
    }
    Some(())
}

/// Returns the type, the layer and the temporal ID.
fn read_unit_header(bits: &mut Bits<'_>) -> Option<(u32, u32, u32)> {
    Some((bits.read(7)?, bits.read(6)?, bits.read(3)?.checked_sub(1)?))
}

/// Reads a slice segment header from after its PPS ID (7.3.6.1), and returns the start of the new
/// NAL unit.
fn rewrite_header(bits: &mut Bits<'_>, sps: &Sps, pps: &Pps, is_first: bool) -> Option<Vec<u8>> {
    /// The NAL unit header, and `first_slice_segment_in_pic_flag`.
    const BITS_BEFORE_ID: usize = 17;
    let after_id = bits.position();
    let is_dependent = !is_first && pps.has_dependent_slices && bits.flag()?;
    if !is_first {
        bits.read(sps.address_bits)?;
    }
    let has_sao = !is_dependent && skip_to_deblocking(bits, sps, pps)?;
    let start = bits.position();
    let mut end = start;
    if !is_dependent {
        if pps.has_deblocking_override && bits.flag()? {
            if bits.flag()? {
                return None;
            }
            bits.skip_codes(2)?;
        }
        // `slice_loop_filter_across_slices_enabled_flag` remains only if a filter does.
        end = bits.position();
        if pps.filters_across_slices {
            bits.flag()?;
            end += usize::from(!has_sao);
        }
    }
    if pps.has_entry_points {
        let count = bits.at_most(4096)?;
        if count > 0 {
            let length = bits.at_most(31)? + 1;
            bits.read(count * length)?;
        }
    }
    let (read, id) = (bits.consumed(), exp_golomb(SPARE_PPS_ID));
    let parts = [
        &read[..BITS_BEFORE_ID],
        &id,
        &read[after_id..start],
        &read[end..],
    ];
    Some(pack(&parts.concat()))
}

/// Reads the header of a B or P slice up to its deblocking fields. Returns whether it uses SAO.
fn skip_to_deblocking(bits: &mut Bits<'_>, sps: &Sps, pps: &Pps) -> Option<bool> {
    bits.read(pps.extra_bits)?;
    let is_b = bits.at_most(1)? == 0;
    bits.read(u32::from(pps.has_output_flag) + sps.order_bits)?;
    let sets = &sps.reference_sets;
    let set = if bits.flag()? {
        let index = bits.read(index_bits(u32::try_from(sets.len()).ok()?))?;
        sets.get(index as usize)?.clone()
    } else {
        read_reference_set(bits, sets, true)?
    };
    let references = u32::try_from(set.iter().filter(|(_, is_used)| *is_used).count()).ok()?;
    let has_temporal_mvp = sps.has_temporal_mvp && bits.flag()?;
    let has_sao = sps.has_sao && bits.read(2)? != 0;
    let mut lengths = pps.list_lengths;
    let lengths = &mut lengths[..=usize::from(is_b)];
    if bits.flag()? {
        for length in &mut *lengths {
            *length = bits.at_most(14)? + 1;
        }
    }
    if pps.has_list_modification && references > 1 {
        for length in &*lengths {
            if bits.flag()? {
                bits.read(length * index_bits(references))?;
            }
        }
    }
    // `mvd_l1_zero_flag` and `cabac_init_flag`.
    bits.read(u32::from(is_b) + u32::from(pps.has_cabac_init))?;
    if has_temporal_mvp {
        let list = usize::from(is_b && !bits.flag()?);
        bits.skip_codes(u32::from(lengths[list] > 1))?;
    }
    if if is_b {
        pps.has_weighted_b
    } else {
        pps.has_weighted_p
    } {
        // `pred_weight_table()`: two denominators, then flags and weights for luma and chroma.
        bits.skip_codes(2)?;
        for length in &*lengths {
            let (luma, chroma) = (bits.read(*length)?, bits.read(*length)?);
            bits.skip_codes(2 * luma.count_ones() + 4 * chroma.count_ones())?;
        }
    }
    // The number of merge candidates, and the offsets of the quantisers.
    bits.skip_codes(2 + 2 * u32::from(pps.has_chroma_offsets))?;
    Some(has_sao)
}
