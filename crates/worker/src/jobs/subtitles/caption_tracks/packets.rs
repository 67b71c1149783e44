//! Pure: unpacks the caption data in MOV samples and in MXF ancillary data (SMPTE ST 436).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use protocol::media::isobmff::{Boxes, Reader};

/// The content of one sample or one frame's ancillary data.
#[derive(Debug, Default)]
pub(super) struct Packets {
    /// Whether there is a caption packet, even one with only padding.
    pub(super) has_captions: bool,
    /// The CEA-608 byte pairs of each field.
    pub(super) pairs: [Vec<[u8; 2]>; 2],
    /// The numbers of the CEA-708 services.
    pub(super) services: BTreeSet<u8>,
    /// The names of other subtitle formats.
    pub(super) other_formats: BTreeSet<&'static str>,
}

impl Packets {
    /// Reads a sample of a `c608` or `c708` track.
    pub(super) fn of_sample(sample: &[u8]) -> Self {
        let mut packets = Self::default();
        // FFmpeg writes bare triplets instead of boxes.
        if matches!(sample, [0xf8..=0xff, ..]) {
            packets.add_triplets(sample);
            return packets;
        }

        for (kind, content) in Boxes::new(sample) {
            match &kind {
                b"cdat" => packets.add_pairs(0, content),
                b"cdt2" => packets.add_pairs(1, content),
                b"ccdp" => packets.add_cdp(content),
                _ => {}
            }
        }
        packets
    }

    /// Reads an ANC frame element. Timecode, camera metadata and signalling are ignored.
    pub(super) fn of_ancillary(element: &[u8]) -> Self {
        let mut packets = Self::default();
        let mut reader = Reader::new(element);
        let count = reader.u16().unwrap_or(0);
        for packet in (0..count).map_while(|_| ancillary_packet(&mut reader)) {
            // A packet starts with two identifiers and its size (SMPTE ST 291-1).
            match packet.as_slice() {
                [0x61, 1, _, cdp @ ..] => packets.add_cdp(cdp),
                [0x61, 2, _, line, first, second, ..] => {
                    packets.add_pairs(usize::from(*line < 0x80), &[*first, *second]);
                }
                [0x43, 2 | 3, ..] | [0x41, 8, ..] => packets.other_formats.extend(["teletext"]),
                [0x5f, 0xdc..=0xdf, ..] => packets.other_formats.extend(["ARIB"]),
                _ => {}
            }
        }
        packets
    }

    /// Reads a caption distribution packet (SMPTE ST 334-2), whose timecode section is optional.
    fn add_cdp(&mut self, cdp: &[u8]) {
        let sections = cdp.get(7..).filter(|_| cdp.starts_with(&[0x96, 0x69]));
        if let Some([0x71, _, _, _, _, 0x72, count, rest @ ..] | [0x72, count, rest @ ..]) =
            sections
        {
            self.add_triplets(rest.get(..3 * usize::from(*count & 0x1f)).unwrap_or(rest));
        }
    }

    fn add_triplets(&mut self, bytes: &[u8]) {
        self.has_captions = true;
        for &[head, first, second] in bytes.as_chunks::<3>().0 {
            // The low bits are a validity flag and the type.
            match head & 7 {
                4 | 5 => self.add_pairs(usize::from(head & 1), &[first, second]),
                7 if second & 0x1f != 0 => self.services.extend([second >> 5]),
                _ => {}
            }
        }
    }

    fn add_pairs(&mut self, field: usize, bytes: &[u8]) {
        self.has_captions = true;
        self.pairs[field].extend_from_slice(bytes.as_chunks::<2>().0);
    }
}

/// The low eight bits of each word of the next packet.
fn ancillary_packet(reader: &mut Reader<'_>) -> Option<Vec<u8>> {
    // The other fields are the line, the wrapping and the number of words.
    let [_, _, _, coding, _, _] = reader.array::<6>()?;
    let size = reader.u32()?.checked_mul(reader.u32()?)?;
    let bytes = reader.take(usize::try_from(size).ok()?)?;
    if !matches!(coding, 7..=9) {
        return Some(bytes.to_vec());
    }

    // Four bytes hold three words of ten bits.
    let words = bytes.as_chunks::<4>().0.iter().flat_map(|group| {
        [22_u32, 12, 2].map(|shift| (u32::from_be_bytes(*group) >> shift).to_le_bytes()[0])
    });
    Some(words.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ten_bit_words_are_unpacked_and_truncated_packets_are_ignored() {
        let mut element = vec![0, 1, 0, 9, 1, 7, 0, 6, 0, 0, 0, 8, 0, 0, 0, 1];
        for [first, second, third] in [[0x161_u32, 0x102, 0x203], [0x18c, 0x194, 0x120]] {
            element.extend(((first << 22) | (second << 12) | (third << 2)).to_be_bytes());
        }

        assert_eq!(Packets::of_ancillary(&element).pairs[0], [[0x94_u8, 0x20]]);
        for length in 0..element.len() {
            assert!(!Packets::of_ancillary(&element[..length]).has_captions);
        }
    }
}
