//! Pure: HTTP bodies for pulls: the frames of the originals that a cut uses.

use std::collections::BTreeMap;

use protocol::id::{SubclipId, VideoId};
use serde::{Deserialize, Serialize};

use crate::editing::format::OutputFormat;
use crate::estimate::Estimate;
use crate::library::download::Download;

/// The name of a pulled file, without its extension, unless the request has a template.
pub const NAME_TEMPLATE_DEFAULT: &str = "{source}_{timecode}";

/// The name of the pull list in a pull's folder.
pub const LIST_NAME: &str = "pull list.csv";

/// The files in a pull's folder that ASC MHL tools skip. The pull list changes with every recut,
/// which would fail a verification.
pub const UNVERIFIED_PATTERNS: &[&str] = &[
    ".DS_Store",
    "ascmhl",
    "ascmhl/",
    ".reelmesh-*",
    "pull list*.csv",
];

/// What to pull. Give one of `timeline`, `events` and `subclips`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewPull {
    /// A timeline file in any format that can be imported, in Base64. Its events that match exactly
    /// one video are pulled, and the others are listed in `missing`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeline: Option<String>,
    /// The events of a timeline, as confirmed by a user.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<PullEvent>,
    /// Subclips, each of which counts as one event.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub subclips: Vec<SubclipId>,
    /// The number of frames to add before and after each event.
    pub handles: u64,
    /// A preset to encode the frames with. Without one, they are copied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    /// The path of each file, without its extension; by default `{source}_{timecode}`. It can have
    /// folders, and the placeholders `{event}`, `{name}`, `{source}`, `{reel}`, `{timecode}`,
    /// `{first}` and `{last}`. Any other placeholder names a field of the video, such as `{shot}`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_template: Option<String>,
    /// The complete files of earlier pulls that the client still has. An event that one of them
    /// contains, with its handles, gets no new file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub existing: Vec<ExistingPullFile>,
    /// Other paths that new files must not have, because the client has different files there.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub taken_paths: Vec<String>,
    /// Why the client could not save a file, by the file's `path`. The file then counts as `failed`,
    /// also in `missing` and in the pull list.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_downloads: BTreeMap<String, String>,
    /// Only plan the pull, and queue nothing.
    pub dry_run: bool,
    /// The `finished_files` of the previous response. The node then waits for up to 10 seconds
    /// until more files have finished: one, or about 3% of a large pull. Leave it out in the first
    /// request, which also retries the files that failed earlier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub finished_files: Option<u64>,
}

/// One event of a timeline.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PullEvent {
    /// The event's number in the timeline, such as `008`.
    pub event: String,
    /// The event's name in the timeline.
    pub name: Option<String>,
    /// The file or reel name in the timeline. With it, an uploaded edit proxy is replaced by its
    /// original. Leave it out to pull exactly the video `video_id`.
    pub media: Option<String>,
    /// `null` if no video matches. The event is then listed in `missing`.
    pub video_id: Option<VideoId>,
    /// The first frame that the cut shows, transitions included, counted from 0.
    #[serde(default)]
    pub in_frame: u64,
    /// The first frame after those that the cut shows.
    #[serde(default)]
    pub out_frame: u64,
    /// The number of frames that the cut shows but the video doesn't have.
    #[serde(default)]
    pub missing_frames: u64,
    /// Why no video was chosen, in full sentences. Only for an event without a `video_id`.
    pub reason: Option<String>,
    /// The in point as the timeline writes it, for the pull list of an event without a `video_id`.
    pub start: Option<String>,
    /// The out point as the timeline writes it.
    pub end: Option<String>,
}

/// A file of an earlier pull. All values are those of its `PullFile`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ExistingPullFile {
    pub path: String,
    pub video_id: VideoId,
    pub in_frame: u64,
    pub out_frame: u64,
    pub kind: PullFileKind,
    pub fingerprint: String,
}

/// The files of a pull, and how far they are.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pull {
    /// The title stored in the timeline file.
    pub title: Option<String>,
    /// Whole originals first, then in the order of their first events.
    pub files: Vec<PullFile>,
    /// The events that have a file, in timeline order.
    pub events: Vec<PulledEvent>,
    /// The events whose frames the pull doesn't have, or not all of them. The pull is complete if
    /// this is empty and `is_finished` is true.
    pub missing: Vec<MissingEvent>,
    /// Full sentences about losses, damaged frames, short handles and the parts of the timeline that
    /// have no media.
    pub warnings: Vec<String>,
    /// The number of files that are `ready`, `existing` or `failed`.
    pub finished_files: u64,
    /// Whether all files have finished.
    pub is_finished: bool,
    /// When all files will be rendered; `null` in a dry run, and if none is queued or being rendered.
    pub estimate: Option<Estimate>,
    /// Why the unfinished files are not progressing, in full sentences.
    #[serde(default)]
    pub waiting_because: Vec<String>,
    /// The size of the files that the client doesn't have; an estimate until they have finished.
    pub size_bytes: u64,
    /// The pull list as CSV, with a row for each event; `null` until all files have finished.
    pub list_csv: Option<String>,
}

/// A movie file, a folder of frames, or a folder with a whole original.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PullFile {
    /// The path of the file or the folder in the pull, with `/` between its parts.
    pub path: String,
    pub kind: PullFileKind,
    pub status: PullFileStatus,
    pub video_id: VideoId,
    /// The video's file name.
    pub source: String,
    /// The first frame of the video that the file has.
    pub in_frame: u64,
    /// The first frame after those that the file has.
    pub out_frame: u64,
    /// `in_frame` as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(default, rename = "in")]
    pub in_timecode: Option<String>,
    /// `out_frame` as a timecode of the source.
    #[serde(default, rename = "out")]
    pub out_timecode: Option<String>,
    /// Whether the file is a copy of long-GOP video, which grows to whole GOPs. Its range is an
    /// estimate until the file is `ready`.
    #[serde(default)]
    pub has_whole_gops: bool,
    /// Identifies the original's content and the preset.
    pub fingerprint: String,
    /// For a whole original, a full sentence with its size that says why the pull has it. Show it
    /// before the download starts.
    pub reason: Option<String>,
    /// `null` for an audio-only file, a still, and an original that Reelmesh can't read.
    pub format: Option<OutputFormat>,
    /// An estimate unless the file is `ready`; 0 for an `existing` one.
    pub size_bytes: u64,
    /// What to download. Empty unless the file is `ready`.
    pub downloads: Vec<Download>,
}

/// `movie`: one file with a range of the video. `frames`: a folder with the original frames of an
/// image sequence. `original`: a folder with the whole original, whose frames can't be copied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum PullFileKind {
    Movie,
    Frames,
    Original,
}

/// `planned`: a dry run hasn't queued the file. `existing`: the client already has it. The events of
/// a `failed` file are listed in `missing`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum PullFileStatus {
    Planned,
    Queued,
    Rendering,
    Ready,
    Existing,
    Failed,
}

/// An event, and the file that has its frames.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PulledEvent {
    pub event: String,
    pub name: Option<String>,
    pub video_id: VideoId,
    /// The video's file name.
    pub source: String,
    /// The first frame that the cut shows, counted from 0.
    pub in_frame: u64,
    /// The first frame after those that the cut shows.
    pub out_frame: u64,
    /// `in_frame` as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    /// `out_frame` as a timecode of the source.
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    /// The handle before the event, in frames. It is shorter than requested at the video's start.
    pub head_handle: u64,
    /// The handle after the event, in frames.
    pub tail_handle: u64,
    /// The `path` of its file.
    pub path: String,
}

/// An event whose frames a pull doesn't have, or not all of them.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MissingEvent {
    /// The event's number; empty for lines of an EDL that can't be read.
    pub event: String,
    /// The file or reel name that the event refers to.
    pub media: String,
    /// The in point as the timeline writes it; `null` unless the event is unmatched.
    pub start: Option<String>,
    /// The out point as the timeline writes it.
    pub end: Option<String>,
    /// `unmatched`, `incomplete`, `archived`, `unavailable`, `forbidden` or `failed`. Later versions
    /// can add causes.
    pub cause: String,
    /// Full sentences that say why, and what to do.
    pub reason: String,
}
