//! `[[watch]]`: folders of a machine whose files are uploaded automatically.

use std::path::PathBuf;

use globset::{Glob, GlobBuilder};
use protocol::name::{TAG_MAX_CHARS, TAGS_PER_VIDEO_MAX};
use protocol::upload::Detect;
use serde::{Deserialize, Serialize};

use super::Error;
use super::units::Span;
use crate::listing::filter::Filter;

/// Camera and edit formats; sidecar files do not match.
const PATTERN: &str = "**/*.{mov,mp4,m4v,mxf,mkv,avi,mts,m2ts,webm}";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Watch {
    /// Name of the machine with this folder.
    pub node: String,
    pub path: PathBuf,
    /// Files to upload, relative to the folder; not case-sensitive.
    #[serde(default = "pattern")]
    pub pattern: String,
    /// How long the size and modification time of a file must stay the same before it is uploaded.
    #[serde(default = "stable")]
    pub stable: Span,
    /// Time between two scans of the folder.
    #[serde(default = "rescan")]
    pub rescan: Span,
    /// Whether each subfolder is a card. A card is uploaded with all its files once none of them
    /// changes any more, if it has media.
    #[serde(default)]
    pub cards: bool,
    #[serde(default)]
    pub after: After,
    /// Name of the project that the videos are added to. Default: `Library`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    /// Tags added to the videos, for example so that a rule's filter matches them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Glob patterns for files and folders to skip; not case-sensitive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// What the import detects. `stills` and `sequences` override it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detect: Option<Detect>,
    /// Whether still images and GIFs are imported too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stills: Option<bool>,
    /// Whether numbered frames are imported as image sequences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequences: Option<bool>,
}

/// What happens to a file after its upload.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum After {
    /// The file stays where it is.
    #[default]
    Keep,
    /// The file is moved to the folder `taken` beside it.
    Move,
}

fn pattern() -> String {
    PATTERN.to_owned()
}

const fn stable() -> Span {
    Span::from_millis(10_000)
}

const fn rescan() -> Span {
    Span::from_millis(5_000)
}

impl Watch {
    pub(super) fn check(&self) -> Result<(), Error> {
        if !self.path.has_root() {
            return Err(Error::invalid(
                "watch.path",
                format!(
                    "{} is not an absolute path; it must start with /",
                    self.path.display()
                ),
            ));
        }
        for (key, span, most) in [
            ("watch.stable", self.stable, 86_400_000),
            ("watch.rescan", self.rescan, 3_600_000),
        ] {
            if !(1000..=most).contains(&span.as_millis()) {
                return Err(Error::invalid(
                    key,
                    format!("{span} is not between 1s and {}h", most / 3_600_000),
                ));
            }
        }
        if self.tags.len() > TAGS_PER_VIDEO_MAX {
            let text = format!("a video can have at most {TAGS_PER_VIDEO_MAX} tags");
            return Err(Error::invalid("watch.tags", text));
        }
        for tag in &self.tags {
            let length = tag.trim().chars().count();
            let is_line = !tag
                .chars()
                .any(|letter| letter == ',' || letter.is_control());
            if !is_line || !(1..=TAG_MAX_CHARS).contains(&length) {
                let text = format!(
                    "{tag:?} is not a valid tag; use 1 to {TAG_MAX_CHARS} characters, without commas"
                );
                return Err(Error::invalid("watch.tags", text));
            }
        }
        self.filter()?;
        self.glob().map(drop)
    }

    /// Parses `exclude`, `detect`, `stills` and `sequences`.
    ///
    /// # Errors
    /// A pattern is invalid.
    pub fn filter(&self) -> Result<Filter, Error> {
        // A pattern names the media to import, so images need a setting of their own beside it.
        let images = (self.has_custom_pattern() && self.detect.is_none()).then_some(false);
        let (stills, sequences) = (self.stills.or(images), self.sequences.or(images));

        Filter::configured(&self.exclude, self.detect, stills, sequences).map_err(|error| {
            let text = format!("{error}; use patterns such as \"Renders\" or \"*_temp.mov\"");
            Error::invalid("watch.exclude", text)
        })
    }

    pub fn has_custom_pattern(&self) -> bool {
        self.pattern != PATTERN
    }

    /// Parses the pattern.
    ///
    /// # Errors
    /// The pattern is invalid.
    pub fn glob(&self) -> Result<Glob, Error> {
        GlobBuilder::new(&self.pattern)
            .case_insensitive(true)
            .literal_separator(true)
            .build()
            .map_err(|error| {
                Error::invalid(
                    "watch.pattern",
                    format!("{error}; use a pattern such as {PATTERN:?}"),
                )
            })
    }
}
