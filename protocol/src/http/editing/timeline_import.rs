//! Pure: HTTP bodies for cut lists of edit software: what each line means, and what is made of it.

use serde::{Deserialize, Serialize};

use crate::id::{ClipId, ProjectId, VideoId};
use crate::marker::Colour;
use crate::subclip::Mode;

/// A cut list, with the videos that its lines mean.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Import {
    /// What the list was read as: `edl`, `ale`, `csv` for tables of all kinds, `fcpxml`, `fcp7xml`
    /// or `otio`.
    pub format: String,
    /// Name that the list has for itself.
    pub title: Option<String>,
    /// In the order of the list. Pictures and sound of one cut are one line.
    pub lines: Vec<ImportLine>,
    /// What the list has beside these lines, such as titles without media, in full sentences.
    pub remarks: Vec<String>,
}

/// One cut of a list.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportLine {
    /// Place in the list, from 1 on.
    pub line: u32,
    /// Name that the list gives the cut; `null` if it is that of the file.
    pub name: Option<String>,
    /// File or reel that the list names.
    pub media: String,
    /// In point in the notation of the list: a timecode, a time, or a number of frames.
    pub start: String,
    /// Out point, in the same notation.
    pub end: String,
    #[serde(rename = "match")]
    pub matched: ImportMatch,
    /// Why no video is sure, as a sentence; `null` if one is.
    pub reason: Option<String>,
    /// The best one first; only one if it is sure, and at most 10.
    pub candidates: Vec<ImportCandidate>,
    /// On the first candidate.
    pub markers: Vec<ImportMarker>,
}

/// What is known about a line: a `sure` one has one video that fits, of a `doubtful` one a person has
/// to choose or check the candidate, and a `missing` one has none. `marker` is a line with markers and
/// no cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ImportMatch {
    Sure,
    Doubtful,
    Missing,
    Marker,
}

/// A video that a line may mean, with the frames of the cut.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportCandidate {
    pub video_id: VideoId,
    pub filename: String,
    /// Name of the card with the video.
    pub card: Option<String>,
    pub project_id: ProjectId,
    /// First frame, counted from 0 at the start of the video.
    pub in_frame: u64,
    /// First frame after the cut.
    pub out_frame: u64,
    /// In point as a timecode of the video.
    pub start: String,
    /// Out point as a timecode of the video.
    pub end: String,
    /// What speaks for or against this video, as a sentence.
    pub reason: Option<String>,
    /// The subclip that exists already with these frames.
    pub clip_id: Option<ClipId>,
}

/// A marker of a cut list, on the frames of a video.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportMarker {
    /// First frame, counted from 0 at the start of the video.
    pub in_frame: u64,
    /// First frame after the marker.
    pub out_frame: u64,
    #[serde(default)]
    pub colour: Colour,
    #[serde(default)]
    pub text: String,
    #[serde(default)]
    pub author: String,
}

/// The cuts that a person has confirmed.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportCuts {
    pub cuts: Vec<ImportCut>,
    /// Frames that are added before and after each cut, as far as the video has them.
    #[serde(default)]
    pub handles: u64,
    /// Render each subclip to a file.
    #[serde(default)]
    pub files: bool,
    /// How the files are made. A subclip that has a file already keeps it.
    #[serde(default)]
    pub mode: Mode,
    /// Name of a new cut list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
}

/// A range of a video that becomes a subclip.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportCut {
    pub video_id: VideoId,
    /// First frame, counted from 0 at the start of the video.
    pub in_frame: u64,
    /// First frame after the cut.
    pub out_frame: u64,
    /// If left out, the name consists of the video's name and the in point.
    #[serde(default)]
    pub name: Option<String>,
    #[serde(default)]
    pub markers: Vec<ImportMarker>,
    /// Make only the markers and no subclip, as for a line that matched as `marker`.
    #[serde(default)]
    pub markers_only: bool,
}

/// What became of confirmed cuts.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportedClips {
    /// Number of new subclips.
    pub new_clips: u64,
    /// Number of new markers.
    pub new_markers: u64,
    /// In the order of the cuts.
    pub clips: Vec<ImportedClip>,
}

/// What became of one cut.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportedClip {
    /// `null` if there is no subclip.
    pub clip_id: Option<ClipId>,
    pub outcome: ImportOutcome,
    /// Why there is no subclip or no file, as a sentence.
    pub reason: Option<String>,
}

/// `new` is a subclip that was created, `known` one that the video had already, `marker` only has
/// markers, and `failed` is none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ImportOutcome {
    New,
    Known,
    Marker,
    Failed,
}
