//! Pure: prepares x265's output to precede the frames of another HEVC stream (ITU-T H.265, 7.3).
//!
//! All NAL units have lengths of four bytes. The functions return `None` for any other input.

use std::collections::BTreeMap;

use protocol::media::isobmff::Reader;

use crate::bits::{Bits, pack};
use crate::coded_frames::unescape;
use crate::frame_header::nal_units;
use crate::image_metadata::vui::{hevc_appearance, skip_to_hevc_vui};
use crate::mp4::write::Body;

/// The id of the encoder's parameter sets, which x265 numbers 0. Its Exp-Golomb code is one byte longer,
/// so the rest of a slice header keeps its alignment, and needs no parsing.
const ID: u8 = 15;
const ID_CODE: [bool; 9] = [false, false, false, false, true, false, false, false, false];

/// The types of NAL units (table 7-1).
const BLA_W_LP: u8 = 16;
const BLA_N_LP: u8 = 18;
const CRA: u8 = 21;
const VPS: u8 = 32;
const SPS: u8 = 33;
const PPS: u8 = 34;

/// An `hvcC` box (ISO/IEC 14496-15, 8.3.3.1).
#[derive(Debug, Clone)]
pub struct Hvcc {
    head: [u8; 22],
    /// For each type, the byte that declares it, and its NAL units.
    arrays: BTreeMap<u8, (u8, Vec<Vec<u8>>)>,
}

impl Hvcc {
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let [head @ .., count] = reader.array::<23>()?;

        let mut arrays = BTreeMap::new();
        for _ in 0..count {
            let [byte] = reader.array()?;
            let (_, units) = arrays.entry(byte & 63).or_insert((byte, Vec::new()));
            for _ in 0..reader.u16()? {
                let size = reader.u16()?;
                units.push(reader.take(size.into())?.to_vec());
            }
        }
        (head[21] & 3 == 3).then_some(Self { head, arrays })
    }

    pub fn to_bytes(&self) -> Option<Vec<u8>> {
        let mut body = Body::default();
        body.bytes(&self.head);
        body.u8(self.arrays.len().try_into().ok()?);
        for (byte, units) in self.arrays.values() {
            body.u8(*byte).u16(units.len().try_into().ok()?);
            for unit in units {
                body.u16(unit.len().try_into().ok()?).bytes(unit);
            }
        }
        Some(body.into_bytes())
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
                bits.splice(at..=at, ID_CODE);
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
        let [width, height] = skip_to_hevc_vui(&mut Bits::new(&sps))?;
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

        // The level covers both parts. The segmentation and the parallelism become unspecified.
        self.head[12] = self.head[12].max(head.head[12]);
        self.head[13..16].copy_from_slice(&[0xf0, 0, 0xfc]);
        Some(self)
    }

    fn sps<'a>(&'a self, keyframe: &'a [u8]) -> Option<&'a [u8]> {
        self.units(keyframe).find(|unit| kind(unit) == SPS)
    }

    /// The NAL units of `keyframe`, and then those of the record.
    fn units<'a>(&'a self, keyframe: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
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
