//! Pure: HTTP bodies for string-outs.

use protocol::id::{BinId, CommentId, ProjectId, StringoutId, SubclipId, VideoId};
use protocol::media::{FrameRate, Resolution};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::editing::file::FileState;
use crate::library::video::Thumbnail;

/// The `audio_track` of an item that plays its video's default audio.
pub const DEFAULT_AUDIO: &str = "default";

/// A string-out: an ordered list of subclips and whole videos from one project.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Stringout {
    pub id: StringoutId,
    pub name: String,
    pub project: ProjectId,
    /// The timeline's frame rate. Unless it is set, the first video that is added decides it.
    pub frame_rate: FrameRate,
    /// The frame size of the rendered file, which is chosen in the same way.
    pub size: Resolution,
    /// The timecode of the first frame, as in its exports: `01:00:00:00`, or `01:00:00;00` for
    /// drop-frame. Frame numbers on the timeline still count from 0.
    pub start_timecode: String,
    pub duration_frames: u64,
    pub item_count: u64,
    /// Number of items whose source is unavailable.
    pub gap_count: u64,
    /// Whether an active review link shows it. Editing it then needs permission to share.
    pub is_shared: bool,
    /// The guests' approvals and change requests, oldest first.
    #[serde(default, rename = "verdicts")]
    pub approvals: Vec<crate::review::review_link::Approval>,
    /// Whether the media of its videos needs a playback grant, like `private` of a video.
    pub private: bool,
    /// The items in order. Empty in lists of string-outs.
    pub items: Vec<StringoutItem>,
    /// The comments whose frames were removed or trimmed away, without those that are older than
    /// the string-out. Empty in lists of string-outs.
    pub cut_comments: Vec<CutComment>,
    /// Changes with the name, the format and the items. Send it as `expected` to apply an edit only
    /// to this state. Empty in lists of string-outs.
    pub revision: String,
    /// The posters of the first item's video.
    pub thumbnails: Vec<Thumbnail>,
    /// The file with the current items. Its format is compared with the source that loses the most.
    #[serde(flatten)]
    pub file: FileState,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// When it was moved to the trash; `null` if it isn't there.
    pub deleted_at: Option<Timestamp>,
    /// When it will be permanently deleted from the trash.
    pub kept_until: Option<Timestamp>,
}

/// A comment on frames that a string-out no longer shows.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CutComment {
    pub id: CommentId,
    pub video_id: VideoId,
    pub filename: String,
}

/// The part of a transcript's cue that an item plays.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutCue {
    /// The ID of the item.
    pub item: u32,
    /// Timeline frames from the start of the item to the start of the cue.
    pub offset_frames: u64,
    pub speaker: Option<String>,
    /// Plain text on one line.
    pub text: String,
}

/// A spoken sentence, with the frames of an item or a subclip that plays it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SpokenSentence {
    pub in_frame: u64,
    /// First frame after the sentence.
    pub out_frame: u64,
    /// Plain text on one line.
    pub text: String,
}

/// An item of a string-out.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutItem {
    /// Identifies the item within its string-out. It doesn't change when the item moves.
    pub id: u32,
    /// The item's first frame on the timeline.
    pub start_frame: u64,
    /// Its duration in timeline frames.
    pub duration_frames: u64,
    /// `null` for a gap: the video was deleted or moved to another project, or it no longer has
    /// these frames.
    pub source: Option<StringoutSource>,
}

/// The frames that an item shows. Its timeline frame `n` shows the source frame
/// `in_frame + floor(n × source rate / timeline rate)`. A still always shows frame 0.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutSource {
    /// The video that is shown, which is the newest version if the item follows versions.
    pub video_id: VideoId,
    pub filename: String,
    /// The item's own name, or else the video's.
    pub name: String,
    pub frame_rate: FrameRate,
    /// The duration of the whole video.
    pub video_frames: u64,
    pub in_frame: u64,
    /// First frame after the item.
    pub out_frame: u64,
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    /// How long a still is held, in timeline frames; `null` for other sources.
    pub hold_frames: Option<u64>,
    /// Whether it is an audio-only file, which plays over black.
    pub is_audio: bool,
    /// The audio that plays: `default`, a track such as `2`, or a channel such as `2:1`, counted
    /// from 1. If the video has a synced recording, these are the recording's tracks.
    pub audio_track: String,
    /// The number of channels in each of those tracks; 0 if a track can't be played.
    pub audio_channels: Vec<u16>,
    /// The position of `audio_track` among the audio renditions of the video's playlist, counted
    /// from 0. `null` if it has no rendition, so that only the rendered string-out plays it.
    pub audio_rendition: Option<u16>,
    pub follow_newest: bool,
    /// The video's version number, starting at 1. `versions` is the total.
    pub version: u64,
    pub versions: u64,
    /// Number of comments on the item's frames.
    pub comments: u64,
    /// The video's smallest poster.
    pub thumbnail: Option<Thumbnail>,
    /// The video's waveform index; `null` without audio, and until the audio is rendered.
    pub peaks_url: Option<String>,
}

/// The string-out to create.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewStringout {
    pub name: String,
    /// Defaults to the project of the first item, or else to the request's project.
    pub project: Option<ProjectId>,
    pub frame_rate: Option<FrameRate>,
    pub size: Option<Resolution>,
    #[serde(default)]
    pub items: Vec<NewStringoutItem>,
}

/// Changes to a string-out; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutChange {
    pub name: Option<String>,
    pub frame_rate: Option<FrameRate>,
    pub size: Option<Resolution>,
}

/// An item to add. Set exactly one of `video`, `clip` and `bin`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewStringoutItem {
    pub video: Option<VideoId>,
    /// A subclip, whose range and name are copied.
    #[serde(rename = "clip")]
    pub subclip: Option<SubclipId>,
    /// All videos of a bin and its nested bins, sorted by name. Stills, audio files and videos that
    /// haven't been analysed are left out.
    pub bin: Option<BinId>,
    /// Defaults to the start of the video or subclip.
    pub in_frame: Option<u64>,
    /// First frame after the item. Defaults to the end of the video or subclip.
    pub out_frame: Option<u64>,
    /// How long a still is held, in frames at the string-out's current rate. Defaults to 5 seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hold_frames: Option<u64>,
    /// The same in milliseconds, which are rounded to the nearest frame.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hold_ms: Option<u64>,
    /// `default`, a track such as `2`, or a channel such as `2:1`, counted from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audio_track: Option<String>,
    pub name: Option<String>,
    /// Always show the newest version of the video.
    pub follow_newest: Option<bool>,
}

/// Items to add to a string-out.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewStringoutItems {
    pub items: Vec<NewStringoutItem>,
    /// The ID of the item to insert them before. By default, they are appended.
    pub before: Option<u32>,
}

/// Changes to an item; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutItemChange {
    /// An empty name shows the video's name.
    pub name: Option<String>,
    pub in_frame: Option<u64>,
    /// First frame after the item.
    pub out_frame: Option<u64>,
    /// How long a still is held, in timeline frames.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hold_frames: Option<u64>,
    /// `default`, a track such as `2`, or a channel such as `2:1`, counted from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audio_track: Option<String>,
    /// `false` keeps the version that the item shows now.
    pub follow_newest: Option<bool>,
}

/// Items to move within a string-out.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutMove {
    /// The IDs of the items, in their new order.
    pub items: Vec<u32>,
    /// The ID of the item to put them before. By default, they move to the end.
    pub before: Option<u32>,
}

/// Items to remove from a string-out.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StringoutRemoval {
    /// The IDs of the items.
    pub items: Vec<u32>,
}
