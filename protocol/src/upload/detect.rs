//! Pure: the option that chooses what an ingest detects.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Record;

/// What to detect: `all`, `none`, or a comma-separated list of `sequences`, `spans`, `takes`,
/// `audio`, `subtitles`, `grades`, `checksums`, `documents`, `stills` and `duplicates`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[cfg_attr(feature = "openapi", schema(value_type = String))]
pub struct Detect(u16);

/// A name that [`Detect`] doesn't know.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{name:?} can't be detected; use all, none, or some of {known}")]
pub struct ParseDetectError {
    name: String,
    known: String,
}

const NAMES: [(&str, Detect); 10] = [
    ("sequences", Detect::SEQUENCES),
    ("spans", Detect::SPANS),
    ("takes", Detect::TAKES),
    ("audio", Detect::AUDIO),
    ("subtitles", Detect::SUBTITLES),
    ("grades", Detect::GRADES),
    ("checksums", Detect::CHECKSUMS),
    ("documents", Detect::DOCUMENTS),
    ("stills", Detect::STILLS),
    ("duplicates", Detect::DUPLICATES),
];

// The bits are stored, so they never change.
impl Detect {
    pub const NONE: Self = Self(0);
    pub const SEQUENCES: Self = Self(1);
    /// Recordings that span several files.
    pub const SPANS: Self = Self(1 << 1);
    /// Takes with one file per track.
    pub const TAKES: Self = Self(1 << 2);
    /// The WAV file with a shot's name.
    pub const AUDIO: Self = Self(1 << 3);
    pub const SUBTITLES: Self = Self(1 << 4);
    pub const GRADES: Self = Self(1 << 5);
    pub const CHECKSUMS: Self = Self(1 << 6);
    /// Documents in watch folders and on external storage. An upload always includes them.
    pub const DOCUMENTS: Self = Self(1 << 7);
    /// Still images in watch folders and on external storage. An upload always includes them.
    pub const STILLS: Self = Self(1 << 8);
    pub const DUPLICATES: Self = Self(1 << 9);
    pub const ALL: Self = Self((1 << 10) - 1);

    /// The default for a file that is on no card.
    pub const FILE: Self = Self::AUDIO.with(Self::SUBTITLES);
    /// The default for a file on a card.
    pub const CARD: Self = Self::FILE.with(Self::SPANS).with(Self::TAKES);

    /// Whether it includes all of `other`.
    pub const fn has(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    #[must_use]
    pub const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    #[must_use]
    pub const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }
}

impl FromStr for Detect {
    type Err = ParseDetectError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.trim() {
            "all" => return Ok(Self::ALL),
            "none" => return Ok(Self::NONE),
            _ => {}
        }

        let mut detect = Self::NONE;
        for name in text.split(',').map(str::trim) {
            let Some((_, one)) = NAMES.into_iter().find(|(known, _)| *known == name) else {
                return Err(ParseDetectError {
                    name: name.chars().take(80).collect(),
                    known: NAMES.map(|(known, _)| known).join(", "),
                });
            };
            detect = detect.with(one);
        }
        Ok(detect)
    }
}

impl fmt::Display for Detect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<&str> = NAMES
            .into_iter()
            .filter(|(_, one)| self.has(*one))
            .map(|(name, _)| name)
            .collect();

        match names.len() {
            0 => f.write_str("none"),
            count if count == NAMES.len() => f.write_str("all"),
            _ => f.write_str(&names.join(",")),
        }
    }
}

impl TryFrom<String> for Detect {
    type Error = ParseDetectError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<Detect> for String {
    fn from(detect: Detect) -> Self {
        detect.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_choice_survives_printing_and_parsing() {
        for detect in (0..=Detect::ALL.0).map(Detect) {
            assert_eq!(detect.to_string().parse::<Detect>(), Ok(detect));
        }
        assert!("takes,grade".parse::<Detect>().is_err());
    }
}
