//! Reads the metadata that says how frames are displayed, into one form for all containers.
//!
//! These parsers only report what a file signals. `probe::appearance` decides what is applied.

mod bitstream;
mod matroska;
mod mp4;
mod mxf;
mod orientation;

use std::collections::BTreeSet;

use protocol::media::Resolution;
use protocol::media::probe::Crop;

pub use self::orientation::{Matrix, Orientation};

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
