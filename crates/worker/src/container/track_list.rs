//! Pure: reads which tracks the header of a Matroska or MXF file lists.

use protocol::media::ebml::{TRACKS, Vint};

use super::matroska::{Children, number};
use super::mxf::{self, Essence};

/// The number of audio tracks of the Matroska file that starts with `head`.
pub fn matroska_audio(head: &[u8]) -> Option<usize> {
    const TRACK_TYPE: u32 = 0x83;
    const AUDIO: u64 = 2;
    let mut elements = Children(head);
    elements.next()?;
    // Enter the segment without its size, which is unknown or larger than `head`.
    let (_, segment) = Vint::parse(elements.0.get(4..)?).ok()?;
    let (_, tracks) = Children(segment).find(|(id, _)| *id == TRACKS)?;
    let fields = Children(tracks).flat_map(|(_, track)| Children(track));
    let audio = fields.filter(|(id, value)| *id == TRACK_TYPE && number(value) == Some(AUDIO));
    Some(audio.count())
}

/// The number of audio tracks, by the item types in their numbers (SMPTE ST 379-1, 7.1).
pub fn mxf_audio(essence: &Essence) -> usize {
    let numbers = essence.track_numbers.values();
    numbers
        .filter(|it| matches!(**it >> 24, 0x06 | 0x16))
        .count()
}

/// The name of a codec that a demuxer can't read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unsupported {
    Video(String),
    Audio(String),
}

/// The first codec that mxfdemux doesn't know in the MXF file that starts with `head`.
pub fn mxf_unsupported(head: &[u8]) -> Option<Unsupported> {
    const ESSENCE_CONTAINER: u16 = 0x3004;
    let labels = mxf::properties(head, |tag| tag == ESSENCE_CONTAINER);
    labels.iter().find_map(|(_, label)| {
        // The mappings of the generic container are registered in SMPTE RP 224.
        let mapping = match label.get(8..14)? {
            [0x0d, 1, 3, 1, 2, mapping] => *mapping,
            _ => 0,
        };
        let name = match mapping {
            // Supported codecs, data tracks, and the label of a file with several tracks.
            0x01..=0x0a | 0x0c..=0x11 | 0x13 | 0x1c | 0x7f => return None,
            0x16..=0x18 => return Some(Unsupported::Audio("AAC in MXF".to_owned())),
            0x1d => return Some(Unsupported::Audio("IAB".to_owned())),
            0x12 => "VC-1 in MXF",
            0x15 => "VC-2",
            0x19 => "ACES",
            0x1e => "DNxUncompressed",
            0x1f | 0x20 => "HEVC in MXF",
            0x21 => "JPEG XS",
            0x23 => "FFV1 in MXF",
            _ => {
                let bytes: Vec<String> = label
                    .iter()
                    .take(16)
                    .map(|it| format!("{it:02x}"))
                    .collect();
                return Some(Unsupported::Video(format!(
                    "MXF essence {}",
                    bytes.join(".")
                )));
            }
        };
        Some(Unsupported::Video(name.to_owned()))
    })
}
