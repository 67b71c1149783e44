//! Pure: transcripts. Subtitle files, embedded text tracks and recognised speech are all transcripts.
//!
//! Times are in milliseconds from the video's first frame, and ranges exclude their end.

pub mod name;
pub mod speech;

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::id::VideoId;

/// Maximum size of a subtitle file.
pub const SUBTITLE_FILE_MAX_BYTES: u64 = 16 << 20;
/// Maximum length of a corrected cue in characters.
pub const CORRECTION_MAX_CHARS: usize = 1000;
/// Maximum length of a speaker's name or a transcript's label in characters.
pub const TRANSCRIPT_NAME_MAX_CHARS: usize = 100;

/// Identifies one of a video's transcripts by its source. As text, it is the ID of the file,
/// `track-1` for the first track, or `speech`.
// Append only. A video's transcripts are listed in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
#[repr(u8)]
pub enum TranscriptId {
    /// A subtitle file, which is stored as a sidecar.
    File(VideoId) = 0,
    /// A text track of the original, counted from 0.
    Track(u16) = 1,
    /// The result of speech recognition.
    Speech = 2,
}

impl fmt::Display for TranscriptId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(file) => file.fmt(f),
            Self::Track(index) => write!(f, "track-{}", u32::from(*index) + 1),
            Self::Speech => f.write_str("speech"),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a transcript ID: expected `speech`, `track-1` or the ID of a subtitle file")]
pub struct ParseTranscriptIdError(String);

impl FromStr for TranscriptId {
    type Err = ParseTranscriptIdError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let id = match text.strip_prefix("track-") {
            Some(number) => number
                .parse::<u16>()
                .ok()
                .and_then(|number| number.checked_sub(1))
                .map(Self::Track),
            None if text == "speech" => Some(Self::Speech),
            None => text.parse().ok().map(Self::File),
        };
        id.ok_or_else(|| ParseTranscriptIdError(text.to_owned()))
    }
}

impl Serialize for TranscriptId {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for TranscriptId {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// A subtitle, or a sentence of recognised speech.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Cue {
    pub start_ms: u64,
    pub end_ms: u64,
    /// Plain text without markup. It may have several lines.
    pub text: String,
    pub speaker: Option<String>,
    /// Empty if the times of the words are unknown. Otherwise their texts add up to `text`.
    pub words: Vec<Word>,
    pub is_corrected: bool,
}

/// A word with its punctuation. Its text starts with the space that precedes it, if any.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Word {
    pub text: String,
    pub start_ms: u64,
    pub end_ms: u64,
}

/// A user's change to a cue. It refers to a time range, so it still applies after the video has
/// been transcribed again.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Correction {
    pub start_ms: u64,
    pub end_ms: u64,
    /// Replaces the text in the range. An empty text hides it, and `None` leaves it as it is.
    pub text: Option<String>,
    /// The speaker from here until the next named one. An empty name means an unknown speaker.
    pub speaker: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_round_trip_as_text() {
        for text in ["speech", "track-1", &VideoId::LEAST.to_string()] {
            assert_eq!(text.parse::<TranscriptId>().unwrap().to_string(), text);
        }
        assert_eq!("track-2".parse(), Ok(TranscriptId::Track(1)));
        assert!("track-0".parse::<TranscriptId>().is_err());
    }
}
