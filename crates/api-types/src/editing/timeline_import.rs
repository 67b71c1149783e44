//! Pure: HTTP bodies for timeline import: matching events to videos and creating subclips.

use protocol::id::{ProjectId, SubclipId, VideoId};
use protocol::marker::Colour;
use protocol::media::FrameRate;
use protocol::subclip::Mode;
use serde::{Deserialize, Serialize};

/// A parsed timeline, with the videos that match its events.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Import {
    /// The detected format: `edl`, `ale`, `csv` (any kind of table), `fcpxml`, `fcp7xml` or `otio`.
    pub format: String,
    /// The title stored in the timeline file.
    pub title: Option<String>,
    /// The timeline's own frame rate; `null` if the file doesn't have one.
    pub frame_rate: Option<FrameRate>,
    /// The events in timeline order. The video and audio of one cut are merged into one event.
    pub lines: Vec<ImportLine>,
    /// Full sentences about other content of the timeline, such as titles without media.
    #[serde(rename = "remarks")]
    pub warnings: Vec<String>,
    /// Number of events that could not be read, and may be missing from `lines`.
    pub unreadable_events: u64,
}

/// One event of a timeline.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportLine {
    /// Position in the timeline, starting at 1.
    pub line: u32,
    /// The event number of an EDL as it is written, such as `008`. For other formats, `line` with
    /// three digits. Both sides of a transition can have the same number.
    pub event: String,
    /// The numbers of the later events of an EDL that use the same frames, unless those are listed too.
    #[serde(default)]
    pub repeated_by: Vec<String>,
    /// The event's name in the timeline; `null` if it is the same as the file name.
    pub name: Option<String>,
    /// The file or reel name that the event refers to.
    pub media: String,
    /// In point according to the timeline file: a timecode, a time or a frame count.
    pub start: String,
    /// Out point, in the same notation.
    pub end: String,
    #[serde(rename = "match")]
    pub matched: ImportMatch,
    /// A sentence that explains why the match is uncertain; `null` if it is certain.
    pub reason: Option<String>,
    /// Matching videos, best first, at most 10. A certain match has exactly one.
    pub candidates: Vec<ImportCandidate>,
    /// The event's markers, positioned on the first candidate.
    pub markers: Vec<ImportMarker>,
}

/// How well an event matches. `sure`: exactly one video matches. `doubtful`: a user needs to choose
/// or confirm a candidate. `missing`: no video matches. `marker`: the event has only markers and no
/// cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ImportMatch {
    Sure,
    Doubtful,
    Missing,
    Marker,
}

/// A video that could match an event, with the event's frame range in that video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportCandidate {
    pub video_id: VideoId,
    pub filename: String,
    /// Name of the camera card that contains the video.
    pub card: Option<String>,
    pub project_id: ProjectId,
    /// First frame, counted from 0 at the start of the video. The range includes the event's
    /// transitions, except with `repeats=true`.
    pub in_frame: u64,
    /// First frame after the range.
    pub out_frame: u64,
    /// Number of frames that a transition adds before the cut itself.
    pub transition_in_frames: u64,
    /// Number of frames that a transition adds after the cut itself.
    pub transition_out_frames: u64,
    /// Number of frames that the timeline shows, transitions included, but that the video doesn't
    /// have.
    pub missing_frames: u64,
    /// Number of frames after the end of the video, for which the timeline holds its last frame.
    #[serde(default)]
    pub held_frames: u64,
    /// `in_frame` as a frame number, such as 1001; `null` if the video has no frame numbers.
    pub in_frame_number: Option<i64>,
    /// `out_frame` as a frame number; `null` if the video has no frame numbers.
    pub out_frame_number: Option<i64>,
    /// How long the event holds a still, in milliseconds; `null` for other media, or if unknown.
    pub hold_ms: Option<u64>,
    /// In point as a timecode of the video.
    pub start: String,
    /// Out point as a timecode of the video.
    pub end: String,
    /// A sentence with the evidence for or against this video.
    pub reason: Option<String>,
    /// The existing subclip with this frame range, if there is one.
    #[serde(rename = "clip_id")]
    pub subclip_id: Option<SubclipId>,
}

/// A timeline marker, mapped to the frames of a video.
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

/// The events to import, as confirmed by a user.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportCuts {
    pub cuts: Vec<ImportCut>,
    /// Handles: the number of frames to add before and after each cut, limited to the length of the
    /// video.
    #[serde(default)]
    pub handles: u64,
    /// Render each subclip to a file.
    #[serde(default)]
    pub files: bool,
    /// How the files are rendered. A subclip that has a file of another kind is rendered again.
    /// The default is the original's quality, or `encode` if you can't download originals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub mode: Option<Mode>,
    /// Render the files at the original's quality, whatever `mode` is.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub original_quality: bool,
    /// Encode the files with this preset, whatever `mode` is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    /// Title of the timeline, used only when exporting these events as a new timeline file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Frame rate of the new timeline, to which videos at other rates are conformed. The default is
    /// the rate of the videos that fill most of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frame_rate: Option<FrameRate>,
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
    pub name: Option<String>,
    #[serde(default)]
    pub markers: Vec<ImportMarker>,
    /// Create only the markers and no subclip. Use this for an event that matched as `marker`.
    #[serde(default)]
    pub markers_only: bool,
    /// Number of frames for which a new timeline holds the last frame, if the cut ends with the video.
    #[serde(default)]
    pub held_frames: u64,
    /// How long a new timeline holds a still, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_ms: Option<u64>,
}

/// The result of importing the confirmed events.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ImportedClips))]
pub struct ImportedSubclips {
    /// Number of new subclips.
    #[serde(rename = "new_clips")]
    pub new_subclips: u64,
    /// Number of new markers.
    pub new_markers: u64,
    /// The results, in the same order as `cuts` in the request.
    #[serde(rename = "clips")]
    pub subclips: Vec<ImportedSubclip>,
    /// Why files don't have the original's quality although no format was chosen, in full sentences.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The result for one event.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ImportedClip))]
pub struct ImportedSubclip {
    /// `null` if there is no subclip.
    #[serde(rename = "clip_id")]
    pub subclip_id: Option<SubclipId>,
    pub outcome: ImportOutcome,
    /// Why there is no subclip or no file, as a sentence.
    pub reason: Option<String>,
}

/// `new`: a subclip was created. `known`: the video already had this subclip. `marker`: the event
/// has only markers. `failed`: no subclip was created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ImportOutcome {
    New,
    Known,
    Marker,
    Failed,
}
