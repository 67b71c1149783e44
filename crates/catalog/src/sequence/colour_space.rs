//! Pure: chooses the colour space of a sequence.
//!
//! The order is the sequence's own setting, a header that names a colour space, a project default
//! that can describe the files, a header that says only "logarithmic", and the format's convention.

use protocol::sequence::colour::ColourSpace;
use protocol::sequence::{Format, Header, Settings, Source};

use super::Sequence;
use super::settings::choose;
use crate::Catalog;

/// The kinds of file that need different defaults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FileKind {
    /// EXR and floating-point TIFF.
    Float,
    /// DPX with a logarithmic transfer code. Writers use the same codes for every log encoding.
    LogPlate,
    /// Other DPX, and 16-bit TIFF.
    Plate,
    /// PNG, JPEG and 8-bit TIFF, such as playblasts.
    Display,
}

impl FileKind {
    fn of(header: &Header, bit_depth: u8) -> Self {
        match header.format {
            _ if header.assumed_colour_space.is_linear() => Self::Float,
            Format::Dpx if header.colour_space == Some(ColourSpace::Cineon) => Self::LogPlate,
            Format::Dpx => Self::Plate,
            Format::Tiff if bit_depth > 8 => Self::Plate,
            _ => Self::Display,
        }
    }

    fn log_setting(self, settings: &Settings) -> Option<ColourSpace> {
        let is_plate = matches!(self, Self::LogPlate | Self::Plate);
        settings.log_colour_space.filter(|_| is_plate)
    }

    const fn can_have(self, space: ColourSpace) -> bool {
        match self {
            Self::Float => space.is_linear(),
            Self::LogPlate => !space.is_linear() && !space.is_display_referred(),
            Self::Plate => !space.is_linear(),
            Self::Display => space.is_display_referred(),
        }
    }
}

impl Sequence {
    /// Whether Cineon is only a guess at the log encoding of the frames.
    pub fn assumes_cineon(&self) -> bool {
        self.colour_space() == Some((ColourSpace::Cineon, Source::Assumed))
    }

    /// The colour space and its source; `None` until a frame has been probed.
    pub(super) fn colour_space(&self) -> Option<(ColourSpace, Source)> {
        self.choose_colour_space(self.matches_defaults)
    }

    fn choose_colour_space(&self, matches_defaults: bool) -> Option<(ColourSpace, Source)> {
        let header = self.header()?;
        let kind = FileKind::of(header, self.probed.as_deref()?.video.bit_depth);
        let own = self
            .settings
            .colour_space
            .or_else(|| kind.log_setting(&self.settings));
        let (mut stated, mut assumed) = (header.colour_space, header.assumed_colour_space);
        let mut default = self.defaults.colour_space;
        if matches_defaults {
            let suitable = default.filter(|space| kind.can_have(*space));
            default = kind.log_setting(&self.defaults).or(suitable);
            if kind == FileKind::LogPlate {
                (stated, assumed) = (None, ColourSpace::Cineon);
            }
        }
        Some(choose([own, stated, default], assumed))
    }
}

impl Catalog {
    /// Whether `sequence` is from before format level 4, and gets another colour space when its
    /// project's settings are saved.
    pub fn can_correct_colour_space(&self, sequence: &Sequence) -> bool {
        let space = |found: Option<(ColourSpace, Source)>| found.map(|(space, _)| space);
        self.level.matches_colour_defaults()
            && space(sequence.colour_space()) != space(sequence.choose_colour_space(true))
    }
}
