//! Reads the display rectangle and colour tags of an MXF picture descriptor (SMPTE ST 377-1, G).

use protocol::media::Resolution;
use protocol::media::isobmff::Reader;
use protocol::media::probe::Crop;

use super::{Aperture, ColourTags, ImageMetadata};
use crate::container::mxf::{METADATA, Set, header_packets};

const STORED_HEIGHT: u16 = 0x3202;
const STORED_WIDTH: u16 = 0x3203;
const DISPLAY_HEIGHT: u16 = 0x3208;
const DISPLAY_WIDTH: u16 = 0x3209;
const DISPLAY_X_OFFSET: u16 = 0x320a;
const DISPLAY_Y_OFFSET: u16 = 0x320b;
const FRAME_LAYOUT: u16 = 0x320c;
const ASPECT_RATIO: u16 = 0x320e;
const TRANSFER_CHARACTERISTIC: u16 = 0x3210;
const COLOUR_PRIMARIES: u16 = 0x3219;
const CODING_EQUATIONS: u16 = 0x321a;
const COMPONENT_DEPTH: u16 = 0x3301;
const BLACK_LEVEL: u16 = 0x3304;
const WHITE_LEVEL: u16 = 0x3305;

/// The code points of ITU-T H.273, indexed by the item number of a SMPTE label.
const TRANSFERS: [u32; 14] = [0, 4, 1, 7, 1, 12, 8, 17, 11, 14, 16, 18, 0, 13];
const MATRICES: [u32; 7] = [0, 6, 1, 7, 8, 0, 9];
const PRIMARIES: [u32; 11] = [0, 6, 5, 1, 9, 10, 12, 0, 10, 0, 11];

impl ImageMetadata {
    /// Parses `head`, the start of a file; `None` if it has no picture descriptor.
    pub fn of_mxf(head: &[u8]) -> Option<Self> {
        let set = descriptor(head)?;
        Some(Self {
            colour: Some(colour(&set)),
            ..Self::of_display_rectangle(&set).unwrap_or_default()
        })
    }

    fn of_display_rectangle(set: &Set<'_>) -> Option<Self> {
        let value = |tag| set.bytes(tag).map(u32::from_be_bytes);
        // With separate fields and segmented frames, heights are those of one field.
        let has_fields = matches!(set.bytes(FRAME_LAYOUT), Some([1 | 4]));
        let lines = |tag| value(tag)?.checked_mul(1 + u32::from(has_fields));
        let (width, height) = (value(STORED_WIDTH)?, lines(STORED_HEIGHT)?);
        let left = value(DISPLAY_X_OFFSET).unwrap_or(0);
        let top = lines(DISPLAY_Y_OFFSET).unwrap_or(0);
        let crop = Crop {
            left,
            top,
            right: width.checked_sub(value(DISPLAY_WIDTH)?.checked_add(left)?)?,
            bottom: height.checked_sub(lines(DISPLAY_HEIGHT)?.checked_add(top)?)?,
        };
        let stored = Resolution { width, height };
        let display = set.property(ASPECT_RATIO).and_then(|ratio| {
            let mut reader = Reader::new(ratio);
            let (width, height) = (reader.u32()?, reader.u32()?);
            Some(Resolution { width, height })
        });
        Some(Self {
            aperture: Some(Aperture { stored, crop }),
            display,
            ..Self::default()
        })
    }
}

fn colour(set: &Set<'_>) -> ColourTags {
    // Private labels, such as those of cameras' log curves, have another prefix.
    let code = |tag: u16, group: u8, table: &[u32]| {
        let label = set.property(tag)?.get(8..)?;
        let item = label.strip_prefix(&[4, 1, 1, 1, group])?.first()?;
        table.get(usize::from(*item)).copied()
    };
    let codes = [
        code(COLOUR_PRIMARIES, 3, &PRIMARIES),
        code(TRANSFER_CHARACTERISTIC, 1, &TRANSFERS),
        code(CODING_EQUATIONS, 2, &MATRICES),
    ];
    ColourTags::new(codes.map(Option::unwrap_or_default), is_full_range(set))
}

/// `None` unless the reference levels are those of the full or the limited range.
fn is_full_range(set: &Set<'_>) -> Option<bool> {
    let value = |tag| set.bytes(tag).map(u32::from_be_bytes);
    let depth = value(COMPONENT_DEPTH).filter(|depth| (8..=16).contains(depth))?;
    let levels = [value(BLACK_LEVEL).unwrap_or(0), value(WHITE_LEVEL)?];

    match levels.map(|level| level >> (depth - 8)) {
        [0 | 1, 254 | 255] => Some(true),
        [16, 235] => Some(false),
        _ => None,
    }
}

fn descriptor(head: &[u8]) -> Option<Set<'_>> {
    header_packets(head)?
        .filter(|(key, _)| key.starts_with(&METADATA))
        .map(|(key, value)| Set::parse(key[14], value))
        .find(|set| set.property(STORED_WIDTH).is_some())
}
