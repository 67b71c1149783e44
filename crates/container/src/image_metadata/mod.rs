//! Reads the metadata that says how frames are displayed, into one form for all containers.
//!
//! These parsers only report what a file signals. `probe::appearance` decides what is applied.

mod bitstream;
mod codec_colour;
mod codec_setup;
mod field_images;
mod field_order;
mod matroska;
mod mp4;
mod mxf;
mod orientation;
pub(crate) mod vui;

use std::collections::BTreeSet;

use protocol::media::Resolution;
use protocol::media::probe::Crop;

pub use self::codec_setup::{CodecSetup, MasteringDisplay, StaticHdr};
pub use self::field_images::FieldImages;
pub use self::field_order::{FieldCounts, FieldOrder};
pub(crate) use self::orientation::Matrix;
pub use self::orientation::Orientation;

/// What a container or a video stream signals about its frames.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ImageMetadata {
    pub orientation: Orientation,
    pub aperture: Option<Aperture>,
    /// An explicit pixel aspect ratio.
    pub pixel_aspect: Option<(u32, u32)>,
    /// The size or shape at which frames are displayed, before rotation.
    pub display: Option<Resolution>,
    /// Whether colours are already multiplied by alpha.
    pub is_premultiplied: bool,
    pub features: BTreeSet<Feature>,
    /// `None` if the header that would contain the tags wasn't found.
    pub colour: Option<ColourTags>,
    /// The content of a `gama` box: the display gamma in units of 1/65536.
    pub gamma: Option<u32>,
    /// The transfer function in an alternative transfer characteristics SEI message.
    pub preferred_transfer: Option<u16>,
    /// Read from containers only.
    pub field_order: Option<FieldOrder>,
}

/// What one header states about colour, as code points of ITU-T H.273.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ColourTags {
    pub primaries: Option<u16>,
    pub transfer: Option<u16>,
    pub matrix: Option<u16>,
    pub full_range: Option<bool>,
}

impl ColourTags {
    /// Takes the primaries, transfer and matrix, without unspecified and reserved code points. The
    /// matrix 0 means RGB, which only the pixel format can tell reliably.
    pub fn new([primaries, transfer, matrix]: [u32; 3], full_range: Option<bool>) -> Self {
        let code = |code: u32| u16::try_from(code).ok();
        Self {
            primaries: code(primaries).filter(|code| matches!(code, 1 | 4..=12 | 22)),
            transfer: code(transfer).filter(|code| matches!(code, 1 | 4..=18)),
            matrix: code(matrix).filter(|code| matches!(code, 1 | 4..=17)),
            full_range,
        }
    }
}

/// The visible part of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Aperture {
    /// The frame size that `crop` refers to.
    pub stored: Resolution,
    pub crop: Crop,
}

/// A feature that a file can signal, and that is not rendered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// Dolby Vision whose base layer is not ordinary SDR or HDR video, as in profile 5.
    DolbyVisionOnly,
    DolbyVision,
    Hdr10Plus,
    /// Two views within each frame.
    PackedStereo,
    /// A second view in another layer, as in MV-HEVC and MVC.
    LayeredStereo,
    Spherical,
    /// 360° or 3D metadata in a form that subclips don't copy.
    UncopiedProjection,
    ArbitraryRotation,
    IccProfile,
    ColourSpace,
    UndecodedAlpha,
    WhiteMatte,
    /// Sample entries that differ in crop, pixel aspect ratio or colour.
    ChangingDescription,
    InvalidCrop,
    InvalidPixelAspect,
}

/// Classifies a Dolby Vision configuration record.
fn dolby_vision(record: &[u8]) -> Feature {
    let compatibility_id = record.get(4).map(|byte| byte >> 4);
    let profile = record.get(2).map(|byte| byte >> 1);
    // Early files with a compatible base layer leave the id at 0.
    match (profile, compatibility_id) {
        (Some(1 | 3 | 5), _) | (Some(10 | 20), Some(0)) => Feature::DolbyVisionOnly,
        _ => Feature::DolbyVision,
    }
}
