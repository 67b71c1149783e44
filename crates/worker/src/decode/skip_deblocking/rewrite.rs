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

use container::bits::pack;

use super::bits::{self, Reader};
use super::parameter_sets::{Pps, SPARE_PPS_ID, Sps, index_bits, read_reference_set};

/// NAL unit types (ITU-T H.265, table 7-1). Those below `SLICES_END` are slices.
const NON_REFERENCE_SLICES: [u32; 5] = [0, 2, 4, 6, 8];
const SLICES_END: u32 = 32;
const SPS: u32 = 33;
const PPS: u32 = 34;

/// Main, Main 10, Main Still Picture and the range extensions. In later profiles, an SPS extension
/// can add fields to slice headers.
const PROFILES: [u32; 4] = [1, 2, 3, 4];

/// The parameter sets of a stream by their IDs; `None` for those that aren't supported.
#[derive(Debug, Default)]
pub(super) struct Rewriter {
    sequences: BTreeMap<u32, Option<Sps>>,
    pps_by_id: BTreeMap<u32, Option<Pps>>,
    /// Whether the decoder's parameter sets may differ from these, so that no frame is rewritten.
    is_disabled: bool,
}

impl Rewriter {
    /// Starts with the parameter sets of an `hvcC` record (ISO/IEC 14496-15, 8.3.3.1). Returns
    /// `None` unless the lengths of the stream's NAL units have four bytes.
    pub(super) fn new(hvcc: &[u8]) -> Option<Self> {
        let (&[.., lengths, arrays], mut rest) = hvcc.split_first_chunk::<23>()?;
        let mut rewriter = Self::default();
        for _ in 0..arrays {
            let count = number(&rest.split_off(..3)?[1..]);
            for _ in 0..count {
                rewriter.remember(next_unit(&mut rest, 2)?);
            }
        }
        (lengths & 3 == 3).then_some(rewriter)
    }

    /// Returns `frame` without deblocking, or `None` if it must stay unchanged. Call this for every
    /// frame, because each can contain parameter sets.
    pub(super) fn rewrite(&mut self, mut frame: &[u8]) -> Option<Vec<u8>> {
        let units: Vec<&[u8]> = std::iter::from_fn(|| next_unit(&mut frame, 4)).collect();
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
            let mut reader = Reader::new(unit);
            let (kind, _, temporal_id) = read_unit_header(&mut reader)?;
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
            let is_first = reader.flag()?;
            let pps_id = reader.golomb(63)?;
            // The spare PPS is sent once, with the first slice, and must fit all the others.
            if first_pps_id.replace(pps_id) != (!is_first).then_some(pps_id) {
                return None;
            }
            let pps = self.pps_by_id.get(&pps_id)?.as_ref()?;
            let sps = self.sequences.get(&pps.sps_id)?.as_ref()?;
            // Higher temporal layers can refer to a non-reference frame of a lower one.
            if temporal_id != sps.highest_temporal_id {
                return None;
            }
            if is_first {
                append_unit(&mut rewritten, &[&pps.without_deblocking])?;
            }
            let header = rewrite_header(&mut reader, sps, pps, is_first)?;
            append_unit(&mut rewritten, &[&header, reader.rest])?;
        }
        Some(rewritten)
    }

    /// Stores `unit` if it is a parameter set.
    fn remember(&mut self, unit: &[u8]) -> Option<()> {
        let reader = &mut Reader::new(unit);
        match read_unit_header(reader)? {
            // Layers share the IDs of parameter sets, and are predicted from each other's frames.
            (_, 1.., _) => self.is_disabled = true,
            (SPS, 0, _) => {
                let (id, profile, highest) = Sps::read_start(reader)?;
                let sps = Sps::read(reader, highest).filter(|_| PROFILES.contains(&profile));
                self.sequences.insert(id, sps);
            }
            (PPS, 0, _) => {
                self.pps_by_id.insert(reader.golomb(63)?, Pps::read(reader));
            }
            _ => {}
        }
        Some(())
    }
}

fn number(bytes: &[u8]) -> usize {
    bytes
        .iter()
        .fold(0, |sum, byte| sum << 8 | usize::from(*byte))
}

fn next_unit<'a>(bytes: &mut &'a [u8], length_bytes: usize) -> Option<&'a [u8]> {
    let (length, rest) = bytes.split_at_checked(length_bytes)?;
    let (unit, rest) = rest.split_at_checked(number(length))?;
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
fn read_unit_header(reader: &mut Reader<'_>) -> Option<(u32, u32, u32)> {
    Some((
        reader.bits(7)?,
        reader.bits(6)?,
        reader.bits(3)?.checked_sub(1)?,
    ))
}

/// Reads a slice segment header from after its PPS ID (7.3.6.1), and returns the start of the new
/// NAL unit.
fn rewrite_header(
    reader: &mut Reader<'_>,
    sps: &Sps,
    pps: &Pps,
    is_first: bool,
) -> Option<Vec<u8>> {
    /// The NAL unit header, and `first_slice_segment_in_pic_flag`.
    const BITS_BEFORE_ID: usize = 17;
    let after_id = reader.position();
    let is_dependent = !is_first && pps.has_dependent_slices && reader.flag()?;
    if !is_first {
        reader.bits(sps.address_bits)?;
    }
    let has_sao = !is_dependent && skip_to_deblocking(reader, sps, pps)?;
    let start = reader.position();
    let mut end = start;
    if !is_dependent {
        if pps.has_deblocking_override && reader.flag()? {
            if reader.flag()? {
                return None;
            }
            reader.skip_golombs(2)?;
        }
        // `slice_loop_filter_across_slices_enabled_flag` remains only if a filter does.
        end = reader.position();
        if pps.filters_across_slices {
            reader.flag()?;
            end += usize::from(!has_sao);
        }
    }
    if pps.has_entry_points {
        let count = reader.golomb(4096)?;
        if count > 0 {
            let bits = reader.golomb(31)? + 1;
            reader.bits(count * bits)?;
        }
    }
    let (read, id) = (&reader.read, bits::golomb(SPARE_PPS_ID));
    let parts = [
        &read[..BITS_BEFORE_ID],
        &id,
        &read[after_id..start],
        &read[end..],
    ];
    let header = pack(&parts.concat());
    reader.align().map(|()| header)
}

/// Reads the header of a B or P slice up to its deblocking fields. Returns whether it uses SAO.
fn skip_to_deblocking(reader: &mut Reader<'_>, sps: &Sps, pps: &Pps) -> Option<bool> {
    reader.bits(pps.extra_bits)?;
    let is_b = reader.golomb(1)? == 0;
    reader.bits(u32::from(pps.has_output_flag) + sps.order_bits)?;
    let sets = &sps.reference_sets;
    let set = if reader.flag()? {
        let index = reader.bits(index_bits(u32::try_from(sets.len()).ok()?))?;
        sets.get(index as usize)?.clone()
    } else {
        read_reference_set(reader, sets, true)?
    };
    let references = u32::try_from(set.iter().filter(|(_, is_used)| *is_used).count()).ok()?;
    let has_temporal_mvp = sps.has_temporal_mvp && reader.flag()?;
    let has_sao = sps.has_sao && reader.bits(2)? != 0;
    let mut lengths = pps.list_lengths;
    let lengths = &mut lengths[..=usize::from(is_b)];
    if reader.flag()? {
        for length in &mut *lengths {
            *length = reader.golomb(14)? + 1;
        }
    }
    if pps.has_list_modification && references > 1 {
        for length in &*lengths {
            if reader.flag()? {
                reader.bits(length * index_bits(references))?;
            }
        }
    }
    // `mvd_l1_zero_flag` and `cabac_init_flag`.
    reader.bits(u32::from(is_b) + u32::from(pps.has_cabac_init))?;
    if has_temporal_mvp {
        let list = usize::from(is_b && !reader.flag()?);
        reader.skip_golombs(u32::from(lengths[list] > 1))?;
    }
    if if is_b {
        pps.has_weighted_b
    } else {
        pps.has_weighted_p
    } {
        // `pred_weight_table()`: two denominators, then flags and weights for luma and chroma.
        reader.skip_golombs(2)?;
        for length in &*lengths {
            let (luma, chroma) = (reader.bits(*length)?, reader.bits(*length)?);
            reader.skip_golombs(2 * luma.count_ones() + 4 * chroma.count_ones())?;
        }
    }
    // The number of merge candidates, and the offsets of the quantisers.
    reader.skip_golombs(2 + 2 * u32::from(pps.has_chroma_offsets))?;
    Some(has_sao)
}
