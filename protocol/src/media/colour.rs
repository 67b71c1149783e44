//! Pure: the colour description that a video is rendered with, and where each part came from.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::probe::{Colour, Probe, VideoTrack};

// Stored probes contain these texts, so they can't change.
pub const HDR_NOTICE: &str = "HDR video is tone-mapped to SDR for playback.";
pub const UNSUPPORTED_WARNING: &str =
    "The video's colour space is not supported, so its colours may be inaccurate.";

/// A colour description with defaults filled in, and the source of each value. The matrix and the
/// range don't apply to RGB video.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ResolvedColour {
    pub values: Colour,
    pub primaries_source: ColourSource,
    pub transfer_source: ColourSource,
    pub matrix_source: ColourSource,
    pub range_source: ColourSource,
}

/// Where a colour value came from. `container`: the track's description. `bitstream`: the codec's
/// headers. `sei`: the alternative transfer characteristics SEI message. `assumed`: the file doesn't
/// state it.
// Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ColourSource {
    #[default]
    Assumed = 0,
    Container = 1,
    Bitstream = 2,
    Sei = 3,
}

impl VideoTrack {
    /// Whether black and white are the lowest and the highest code value.
    pub fn is_full_range(&self) -> bool {
        // Older versions stored the stream's range only in the colorimetry string.
        self.colour.full_range || self.colorimetry.starts_with("1:") || self.chroma == "rgb"
    }

    /// The code point of the primaries if they are wider than those of BT.709: BT.2020 or P3.
    pub fn wide_primaries(&self) -> Option<u16> {
        match self.colour.primaries {
            primaries @ (9 | 11 | 12) => Some(primaries),
            _ => self.colorimetry.starts_with("bt2020").then_some(9),
        }
    }
}

impl Probe {
    /// Takes the colour description of `new`, a later probe of the same file, with its notices.
    pub(crate) fn take_colour(&mut self, new: &Self) {
        if self.video.colour != new.video.colour && new.web.refused.is_some() {
            self.web.clone_from(&new.web);
        }
        self.video.colour = new.video.colour;
        self.video.colorimetry.clone_from(&new.video.colorimetry);
        self.video.hdr = new.video.hdr;
        self.video.resolved_colour = new.video.resolved_colour;
        self.found.gamma = new.found.gamma;

        self.take_notices(new, |text| matches!(text, HDR_NOTICE | UNSUPPORTED_WARNING));
    }

    /// Replaces the notices and warnings about one subject with those of `new`.
    pub(super) fn take_notices(&mut self, new: &Self, is_on_subject: fn(&str) -> bool) {
        for (texts, newer) in [
            (&mut self.notices, &new.notices),
            (&mut self.warnings, &new.warnings),
        ] {
            texts.retain(|text| !is_on_subject(text));
            texts.extend(newer.iter().filter(|text| is_on_subject(text)).cloned());
        }
    }
}
