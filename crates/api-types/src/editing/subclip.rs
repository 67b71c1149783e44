//! Pure: HTTP bodies for subclips.

use protocol::id::{ProjectId, SubclipId, VideoId};
use protocol::media::FrameRate;
use protocol::subclip::Mode;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::editing::colour_transform::ColourTransform;
use crate::editing::file::FileState;

/// A subclip: a range of frames of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Clip))]
pub struct Subclip {
    pub id: SubclipId,
    pub video_id: VideoId,
    pub name: String,
    /// How the file is rendered, unless `original_quality` or `preset` is set. A subclip that was
    /// saved without a format has `smart` until it is rendered.
    pub mode: Mode,
    /// Whether the file has the original's quality. For an image sequence, it is then a ZIP archive of
    /// the original frames.
    pub original_quality: bool,
    /// Whether downloading the file needs the permission to download originals.
    pub needs_original_permission: bool,
    /// The name of the preset that the file is encoded with, if any.
    pub preset: Option<String>,
    /// A sentence that describes how the file's video track is produced.
    pub made_by: String,
    /// First frame, counted from 0 at the start of the source.
    pub in_frame: u64,
    /// First frame after the subclip.
    pub out_frame: u64,
    /// `in_frame` as a frame number, such as 1001; `null` if the video has no frame numbers.
    pub in_frame_number: Option<i64>,
    /// `out_frame` as a frame number; `null` if the video has no frame numbers.
    pub out_frame_number: Option<i64>,
    /// In point as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    /// Out point as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    pub duration_frames: u64,
    /// URL of the HLS multivariant playlist; `null` until the video is `seekable`. The playlist
    /// can include frames before the in point: `EXT-X-START` marks the exact start, and the player
    /// must stop after `duration_frames`.
    pub hls_url: Option<String>,
    pub created_at: Timestamp,
    #[serde(flatten)]
    pub file: FileState,
}

/// A subclip in the list of all subclips. The other fields are those of its video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ListedClip))]
pub struct ListedSubclip {
    #[serde(rename = "clip")]
    pub subclip: Subclip,
    pub filename: String,
    pub project: ProjectId,
    pub frame_rate: FrameRate,
    pub start_timecode: Option<String>,
    /// Whether the source is an audio-only file.
    pub is_audio: bool,
    #[serde(rename = "look")]
    pub colour_transform: Option<ColourTransform>,
    pub sprites_url: Option<String>,
    pub private: bool,
}

/// The subclip to create. Give each point either as a frame or as a timecode.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewClip))]
pub struct NewSubclip {
    /// If left out, the name consists of the video's name and the in point.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// First frame, counted from 0 at the start of the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_frame: Option<u64>,
    /// First frame after the subclip.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_frame: Option<u64>,
    /// In point as a frame number, such as 1001.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_frame_number: Option<i64>,
    /// Out point as a frame number: the first frame after the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_frame_number: Option<i64>,
    /// In point as a timecode of the source, such as `01:00:00:00`.
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    pub in_timecode: Option<String>,
    /// Out point as a timecode of the source.
    #[serde(rename = "out", skip_serializing_if = "Option::is_none")]
    pub out_timecode: Option<String>,
    /// Without `mode`, `original_quality` and `preset`, the file has the original's quality. If you
    /// can't download originals, it is encoded instead, and `warnings` says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub mode: Option<Mode>,
    /// Keep the original's quality, whatever `mode` is: copy the frames where possible, and
    /// otherwise encode them with the original's bit depth, chroma, alpha and fields.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub original_quality: bool,
    /// Encode the file with this preset, such as `prores-hq`, whatever `mode` is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    /// Render the subclip to a file immediately.
    #[serde(default)]
    pub render: bool,
}

/// Changes to a subclip; fields that are left out keep their value. Give each point either as a
/// frame or as a timecode.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ClipChange))]
pub struct SubclipChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_frame: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_frame: Option<u64>,
    /// In point as a frame number, such as 1001.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_frame_number: Option<i64>,
    /// Out point as a frame number: the first frame after the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_frame_number: Option<i64>,
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    pub in_timecode: Option<String>,
    #[serde(rename = "out", skip_serializing_if = "Option::is_none")]
    pub out_timecode: Option<String>,
    /// Also replaces original quality or a preset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mode: Option<Mode>,
    /// Switch to the original's quality.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub original_quality: bool,
    /// Switch to this preset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
}
