//! Pure: the plain data that configures the frame stage's element.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

use gst_video::VideoFormat;
use pixels::stage::Alpha;
use protocol::grade::Cdl;
use protocol::media::probe::Colour;
use protocol::media::{FrameRate, Resolution};
use protocol::preset::Lut;

use super::colours::OutputColour;
use super::geometry::Geometry;
use super::overlays::Scene;

/// What happens to each frame, in this order. The caps only tell how a frame is stored.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    pub(super) input_colour: Colour,
    pub(super) alpha: Alpha,
    /// Whether the source has alpha, even if the caps call it padding.
    pub(super) has_alpha: bool,
    /// `None` scales the whole frame to the whole output.
    pub(super) geometry: Option<Geometry>,
    /// Whether the frames are interlaced, and stay so.
    pub(super) has_fields: bool,
    pub(super) colour_steps: ColourSteps,

    pub(super) size: Resolution,
    pub(super) format: VideoFormat,
    pub(super) colour: OutputColour,
    pub(super) pixel_aspect: (u32, u32),
    /// Replaces the decoder's frame rate, which can be wrong or missing.
    pub(super) rate: Option<FrameRate>,
    pub(super) overlays: Option<Arc<Scene>>,
    pub(super) threads: u16,
}

/// Changes of colour beyond the matrix and the range, in this order.
#[derive(Debug, Clone, Default)]
pub(super) struct ColourSteps {
    /// Whether HDR or a wide gamut is converted to BT.709.
    pub(super) maps_tones: bool,
    pub(super) grade: Option<Cdl>,
    pub(super) lut: Option<Arc<Lut>>,
    /// Whether the file has the full range, which decides the values that the LUT gets.
    pub(super) is_recorded_in_full_range: bool,
    pub(super) converts_srgb: bool,
}

impl Settings {
    /// Scales progressive frames with `colour`, such as those of another stage, to square pixels.
    pub(crate) fn scale(colour: Colour, size: Resolution, format: VideoFormat) -> Self {
        Self {
            input_colour: colour,
            alpha: Alpha::Unchanged,
            has_alpha: false,
            geometry: None,
            has_fields: false,
            colour_steps: ColourSteps::default(),
            size,
            format,
            colour: OutputColour::stated(colour),
            pixel_aspect: (1, 1),
            rate: None,
            overlays: None,
            threads: 1,
        }
    }

    /// Also converts the frames to the matrix and the range of `colour`.
    pub(crate) fn with_colour(self, colour: Colour) -> Self {
        Self {
            colour: OutputColour::stated(colour),
            ..self
        }
    }
}
