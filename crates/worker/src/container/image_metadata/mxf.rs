//! Reads the display rectangle from the picture descriptor of an MXF file (SMPTE ST 377-1, G.1).

use protocol::media::Resolution;
use protocol::media::isobmff::Reader;
use protocol::media::probe::Crop;

use super::{Aperture, ImageMetadata};
use crate::container::mxf::{METADATA, Set, header_packets};

const STORED_HEIGHT: u16 = 0x3202;
const STORED_WIDTH: u16 = 0x3203;
const DISPLAY_HEIGHT: u16 = 0x3208;
const DISPLAY_WIDTH: u16 = 0x3209;
const DISPLAY_X_OFFSET: u16 = 0x320a;
const DISPLAY_Y_OFFSET: u16 = 0x320b;
const FRAME_LAYOUT: u16 = 0x320c;
const ASPECT_RATIO: u16 = 0x320e;

impl ImageMetadata {
    /// Parses `head`, the start of a file; `None` if it has no valid display rectangle.
    pub fn of_mxf(head: &[u8]) -> Option<Self> {
        let set = descriptor(head)?;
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

fn descriptor(head: &[u8]) -> Option<Set<'_>> {
    header_packets(head)?
        .filter(|(key, _)| key.starts_with(&METADATA))
        .map(|(key, value)| Set::parse(key[14], value))
        .find(|set| set.property(STORED_WIDTH).is_some())
}
