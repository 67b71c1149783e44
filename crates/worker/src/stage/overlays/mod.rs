//! Draws burn-ins, subtitles, the mask, the logo and the slate on the frame stage's output.

mod burn_in;
mod canvas;
mod file_name;
mod logo;
mod painter;
mod pango;
mod placeholders;
mod slate;
mod subtitles;
mod text;
mod timecode;

use protocol::media::Resolution;
use protocol::media::probe::{Geometry, Probe, VideoTrack};
use protocol::preset::overlays;
use protocol::preset::template::Values;
use protocol::transcript::Cue;

pub(super) use self::painter::Painter;

/// What a job wants drawn on its frames.
#[derive(Debug, Clone, Default)]
pub(crate) struct Overlays {
    /// The file name, for the upper edge.
    pub(crate) name: Option<String>,
    /// Whether the plain timecode is drawn at the lower edge.
    pub(crate) timecode: bool,
    pub(crate) preset: Option<overlays::Overlays>,
    /// The values of the preset's placeholders, apart from those in the probe result.
    pub(crate) values: Values,
    /// A PNG file.
    pub(crate) logo: Option<Vec<u8>>,
    pub(crate) subtitles: Vec<Cue>,
    /// Whether the preset's slate is inserted at time 0, which delays the other frames by one.
    pub(crate) has_slate: bool,
}

impl Overlays {
    pub(super) const fn draws(&self) -> bool {
        self.name.is_some() || self.timecode || self.preset.is_some()
    }
}

/// Overlays with the video that they describe, and their area in its frames.
#[derive(Debug)]
pub(super) struct Scene {
    pub(super) overlays: Overlays,
    pub(super) probe: Probe,
    pub(super) area: TextArea,
}

/// The part of a proxy's frames that players show. A proxy keeps the source's crop and mirroring as
/// metadata, so burned-in text must be inside the crop, and mirrored in advance.
#[derive(Debug, Clone, Copy)]
pub(super) struct TextArea {
    coded: Resolution,
    geometry: Geometry,
    rotation: u16,
    pixel_aspect: (u32, u32),
}

impl TextArea {
    pub(super) fn of(video: &VideoTrack) -> Self {
        Self {
            coded: video.coded,
            geometry: video.geometry,
            rotation: video.rotation % 360,
            pixel_aspect: video.pixel_aspect,
        }
    }

    pub(super) fn upright(size: Resolution) -> Self {
        Self {
            coded: size,
            geometry: Geometry::default(),
            rotation: 0,
            pixel_aspect: (1, 1),
        }
    }

    /// Left edge, top edge, width and height of the area in frames of the given size.
    fn rectangle(self, width: u32, height: u32) -> [usize; 4] {
        let (crop, coded) = (self.geometry.crop, self.coded);
        let visible = crop.apply(coded);
        let x = |pixels: u32| pixels as usize * width as usize / coded.width.max(1) as usize;
        let y = |pixels: u32| pixels as usize * height as usize / coded.height.max(1) as usize;
        [
            x(crop.left),
            y(crop.top),
            x(visible.width),
            y(visible.height),
        ]
    }
}
