//! Pure: prepares x265's output to precede the frames of another HEVC stream (ITU-T H.265, 7.3).
//!
//! All NAL units have lengths of four bytes. The functions return `None` for any other input.

use std::collections::BTreeMap;

use protocol::media::isobmff::Reader;

use super::avcc::read_sets;
use crate::bits::{Bits, exp_golomb, pack};
use crate::image_metadata::vui::hevc_appearance;
use crate::mp4::annex_b::put_sets;
use crate::mp4::write::Body;
use crate::nal::hevc_sps::Sps;
use crate::nal::{nal_units, unescape};

/// The id of the encoder's parameter sets, which x265 numbers 0. Its Exp-Golomb code is one byte longer,
/// so the rest of a slice header keeps its alignment, and needs no parsing.
const ID: u8 = 15;

/// The types of NAL units (table 7-1).
const BLA_W_LP: u8 = 16;
const BLA_N_LP: u8 = 18;
const CRA: u8 = 21;
const VPS: u8 = 32;
const SPS: u8 = 33;
const PPS: u8 = 34;

/// `general_tier_flag`, in the second byte of an `hvcC` box.
const HIGH_TIER: u8 = 0x20;

/// An `hvcC` box (ISO/IEC 14496-15, 8.3.3.1).
#[derive(Debug, Clone)]
pub struct Hvcc {
    head: [u8; 22],
    /// For each type, the byte that declares it, and its NAL units.
    arrays: BTreeMap<u8, (u8, Vec<Vec<u8>>)>,
}

impl Hvcc {
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        Self::with_any_lengths(bytes).filter(|hvcc| hvcc.head[21] & 3 == 3)
    }

    /// Like [`Self::parse`], for a caller that reads only the record's own NAL units.
    pub(crate) fn with_any_lengths(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let [head @ .., count] = reader.array::<23>()?;

        let mut arrays = BTreeMap::new();
        for _ in 0..count {
            let ([byte], count) = (reader.array()?, reader.u16()?);
            let (_, units) = arrays.entry(byte & 63).or_insert((byte, Vec::new()));
            units.extend(read_sets(&mut reader, count)?);
        }
        Some(Self { head, arrays })
    }

    pub fn to_bytes(&self) -> Option<Vec<u8>> {
        let mut body = Body::default();
        body.bytes(&self.head);
        body.u8(self.arrays.len().try_into().ok()?);
        for (byte, units) in self.arrays.values() {
            body.u8(*byte).u16(units.len().try_into().ok()?);
            put_sets(&mut body, units)?;
        }
        Some(body.into_bytes())
    }

    /// The level times 30.
    const fn level(&self) -> u8 {
        self.head[12]
    }

    /// The limit of the bit rate in kbit/s, and of the CPB size in kbit, in the High tier of this level
    /// (table A.9). Up to level 4 that is too low for visually lossless frames, so 4.1 applies.
    pub const fn high_tier_kbps(&self) -> u32 {
        match self.level() {
            ..=123 => 50_000,
            124..=150 => 100_000,
            151..=153 => 160_000,
            154..=180 => 240_000,
            181..=183 => 480_000,
            _ => 800_000,
        }
    }

    /// Changes the ids in the encoder's record, for its [`renumbered`] frames.
    pub fn renumbered(mut self) -> Option<Self> {
        for unit in self.arrays.values_mut().flat_map(|(_, units)| units) {
            // The positions of the ids in Exp-Golomb code, from the last. Others have four bits.
            let positions: &[usize] = match kind(unit) {
                VPS => &[],
                SPS => &[120],
                PPS => &[17, 16],
                _ => continue,
            };

            let mut bits = bits_of(unit)?;
            for at in positions {
                bits.get(*at).filter(|is_zero| **is_zero)?;
                bits.splice(at..=at, exp_golomb(ID));
            }
            if kind(unit) != PPS {
                bits.get_mut(16..20)?.fill(true);
            }
            *unit = pack(&bits);
        }
        Some(self)
    }

    /// Whether neither this record nor `keyframe` uses the encoder's id.
    pub fn has_free_id(&self, keyframe: &[u8]) -> bool {
        self.units(keyframe).all(|unit| {
            let mut bits = Bits::new(unit.get(2..).unwrap_or_default());
            let id = Some(ID.into());
            match kind(unit) {
                VPS => bits.read(4) != id,
                PPS => bits.unsigned() != id && bits.unsigned() != id,
                _ => true,
            }
        })
    }

    /// The largest minimum block size with which x265 pads frames as `keyframe` is padded, so that a
    /// decoder can keep its buffers. `None` if they are too small for it.
    pub fn block_size(&self, keyframe: &[u8]) -> Option<u32> {
        let sps = unescape(self.sps(keyframe)?.get(2..)?, usize::MAX);
        let [width, height] = Sps::read(&mut Bits::new(&sps))?.size;
        (width.min(height) > 64).then(|| 1 << (width | height).trailing_zeros().clamp(3, 5))
    }

    /// Adds the parameter sets of the encoder's record `head`. Its SPS gets the aspect ratio, colours
    /// and chroma siting of the SPS of `keyframe`, so that players show both parts alike.
    pub fn joined(mut self, keyframe: &[u8], head: &Self) -> Option<Self> {
        let sps = self.sps(keyframe)?;
        let appearance = match hevc_appearance(sps)? {
            // None of its four parts is present.
            range if range.is_empty() => vec![false; 4],
            range => bits_of(sps)?.get(range)?.to_vec(),
        };

        for set in [VPS, SPS, PPS] {
            let mut unit = head.arrays.get(&set)?.1.first()?.clone();
            if set == SPS {
                let (mut bits, own) = (bits_of(&unit)?, hevc_appearance(&unit)?);
                bits.get(own.clone()).filter(|own| !own.is_empty())?;
                bits.splice(own, appearance.iter().copied());
                unit = pack(&bits);
            }
            let (_, units) = self.arrays.entry(set).or_insert((set, Vec::new()));
            units.push(unit);
        }

        // The tier and level cover both parts. The segmentation and the parallelism become unspecified.
        self.head[1] |= head.head[1] & HIGH_TIER;
        self.head[12] = self.level().max(head.level());
        self.head[13..16].copy_from_slice(&[0xf0, 0, 0xfc]);
        Some(self)
    }

    fn sps<'a>(&'a self, keyframe: &'a [u8]) -> Option<&'a [u8]> {
        self.units(keyframe).find(|unit| kind(unit) == SPS)
    }

    /// The NAL units of `keyframe`, and then those of the record.
    pub fn units<'a>(&'a self, keyframe: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
        let own = self.arrays.values().flat_map(|(_, units)| units);
        nal_units(keyframe, Some(4)).chain(own.map(Vec::as_slice))
    }
}

/// An encoded `frame` without parameter sets, whose slices refer to those of [`Hvcc::renumbered`].
pub fn renumbered(frame: &[u8]) -> Option<Vec<u8>> {
    let mut result = Body::default();
    for unit in nal_units(frame, Some(4)) {
        let size = u32::try_from(unit.len()).ok()?;
        match kind(unit) {
            VPS..=PPS => continue,
            slice @ ..VPS => {
                // The id follows one flag, or two in a keyframe.
                let (&[first, second, byte], rest) = unit.split_first_chunk()?;
                let old_id: u16 = if slice < BLA_W_LP { 0x40 } else { 0x20 };
                let byte = Some(u16::from(byte)).filter(|byte| byte & old_id != 0)?;
                let (flags, after) = (byte & !(2 * old_id - 1), byte & (old_id - 1));

                result.u32(size + 1).bytes(&[first, second]);
                result.u16(flags << 8 | ((u16::from(ID) + 1) * old_id) | after);
                result.bytes(rest)
            }
            _ => result.u32(size).bytes(unit),
        };
    }
    Some(result.into_bytes())
}

/// Turns a CRA `keyframe` into a BLA frame without leading frames. Only a frame that starts a coded
/// video sequence can activate another SPS, and a CRA frame within a stream doesn't (7.4.2.4.2).
pub fn break_link(keyframe: &mut [u8]) {
    let slices = nal_units(keyframe, Some(4)).filter(|unit| kind(unit) == CRA);
    let starts = slices.map(|unit| unit.as_ptr().addr() - keyframe.as_ptr().addr());
    for start in starts.collect::<Vec<_>>() {
        keyframe[start] ^= (CRA ^ BLA_N_LP) << 1;
    }
}

fn kind(unit: &[u8]) -> u8 {
    unit.first().map_or(u8::MAX, |byte| byte >> 1 & 63)
}

/// The bits of a parameter set, up to its stop bit.
fn bits_of(unit: &[u8]) -> Option<Vec<bool>> {
    let bytes = unescape(unit, usize::MAX);
    let mut reader = Bits::new(&bytes);
    let mut bits: Vec<bool> = std::iter::from_fn(|| reader.flag()).collect();
    bits.truncate(bits.iter().rposition(|bit| *bit)?);
    Some(bits)
}
