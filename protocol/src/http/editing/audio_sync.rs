//! Pure: HTTP bodies for sound that was recorded apart from the pictures.

use serde::{Deserialize, Serialize};

use crate::id::VideoId;

/// A recording that is, or may be, the sound of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SyncedSound {
    pub video: NamedVideo,
    pub recording: NamedVideo,
    /// Where the recording begins on the timeline of the video, in nanoseconds; negative if it began
    /// first.
    pub start_ns: i64,
    pub found_by: FoundBy,
    /// Whether a person has to say if it is right.
    pub is_doubtful: bool,
    /// Whether the video plays with this sound. At most one recording of each video is used.
    pub is_used: bool,
}

/// A video or recording by id and name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NamedVideo {
    pub id: VideoId,
    pub filename: String,
}

/// How the place of a recording was found. `listening`: camera and recorder heard the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum FoundBy {
    Timecode,
    Listening,
    Person,
}

/// Says that a recording is the sound of a video.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SoundChoice {
    /// Where the recording begins on the timeline of the video, in nanoseconds; where it was found if
    /// left out.
    #[serde(default)]
    pub start_ns: Option<i64>,
    /// `false`: it is right, but the video plays with the sound of the camera. `true` if left out.
    #[serde(default)]
    pub is_used: Option<bool>,
}
