//! Pure: the state of a rendered file, which subclips, proxies and string-outs have in common.

use serde::{Deserialize, Serialize};

use crate::editing::format::OutputFormat;
use crate::library::video::VideoError;

/// Response header of a download that is outdated. It lists the file's `changed_inputs`.
pub const OUTDATED_HEADER: &str = "reelmesh-outdated";

/// Status of a file, which can be downloaded when `ready`. A `virtual` subclip or string-out only
/// plays, because no file was requested.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ClipStatus))]
pub enum FileStatus {
    #[default]
    Virtual,
    Queued,
    Rendering,
    Ready,
    Failed,
}

impl FileStatus {
    pub const fn is_pending(self) -> bool {
        matches!(self, Self::Queued | Self::Rendering)
    }
}

/// The state of a rendered file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FileState {
    /// While an outdated file is being replaced, this is the status of the new one.
    pub status: FileStatus,
    /// Progress of rendering, 0 to 1000.
    pub progress_permille: u16,
    /// Why rendering is not progressing, in full sentences. It is always empty in lists and events.
    #[serde(default)]
    pub waiting_because: Vec<String>,
    /// Why rendering failed; `null` if it did not fail.
    pub error: Option<VideoError>,
    /// The file's format beside the original's. It is `null` for an audio-only file, for a mode that
    /// the video doesn't support, and in lists of string-outs.
    pub format: Option<OutputFormat>,
    /// `null` until there is a file, and for a string-out or a ZIP archive of frames.
    pub size_bytes: Option<u64>,
    /// Whether a new render would give another file. Request the file again to replace it.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub outdated: bool,
    /// Why it is outdated: `source`, `timecode`, `name`, `lut`, `grade`, `audio`, `fields`,
    /// `subtitles` or `earlier_release`. Later versions can add values.
    #[serde(default)]
    pub changed_inputs: Vec<String>,
    /// The lost or damaged frames that the file contains, and why it may lack something that its
    /// preset asks for, in full sentences. A subclip's or proxy's file also has the `warning` of its
    /// `format` here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The files of subclips and proxies that a change affects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = FileImpact))]
pub struct Impact {
    /// Number of finished files that become outdated.
    pub outdated: u64,
    /// Number of those that are rendered again automatically. The others are kept until they are
    /// requested again.
    pub replaced: u64,
}

/// Says why a file with these `changed_inputs` is outdated.
pub fn outdated_sentence(changed_inputs: &[impl AsRef<str>]) -> String {
    let reasons = changed_inputs.iter().map(|input| match input.as_ref() {
        "earlier_release" => "an earlier release rendered it".to_owned(),
        "fields" => "a value that it shows has changed".to_owned(),
        "subtitles" => "its subtitles have changed".to_owned(),
        "lut" => "its LUT has changed".to_owned(),
        input => format!("its {input} has changed"),
    });

    let reasons: Vec<String> = reasons.collect();
    format!("The file is outdated, because {}.", reasons.join(" and "))
}
