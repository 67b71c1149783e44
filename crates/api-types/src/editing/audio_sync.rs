//! Pure: HTTP bodies for audio sync, which pairs videos with separately recorded audio.

use protocol::id::VideoId;
use serde::{Deserialize, Serialize};

/// An audio recording that matches, or might match, a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = SyncedSound))]
pub struct SyncedAudio {
    pub video: NamedVideo,
    pub recording: NamedVideo,
    /// Where the recording starts on the video's timeline, in nanoseconds. Negative if it started
    /// before the video.
    pub start_ns: i64,
    pub found_by: FoundBy,
    /// Whether a user needs to confirm the match.
    pub is_doubtful: bool,
    /// Whether the video plays with this audio. A video uses at most one recording.
    pub is_used: bool,
    /// What contradicts the match, such as a different recording date. `null` if nothing does.
    pub conflict: Option<String>,
    /// The other files of the take, if `is_used` is `true` and each track was recorded to its own
    /// file. Exported timelines include them. Playback, edit proxies and subclip files don't.
    pub other_tracks: Vec<NamedVideo>,
}

/// The id and file name of a video or audio recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NamedVideo {
    pub id: VideoId,
    pub filename: String,
}

/// How a recording was synced: by `timecode`, by waveform (`listening`), by a user (`person`), or
/// by the `name` of an image sequence's shot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum FoundBy {
    Timecode,
    #[serde(rename = "listening")]
    Waveform,
    #[serde(rename = "person")]
    User,
    Name,
}

/// Confirms that an audio recording belongs to a video.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = SoundChoice))]
pub struct AudioChoice {
    /// Where the recording starts on the video's timeline, in nanoseconds. Defaults to the detected
    /// offset.
    pub start_ns: Option<i64>,
    /// `false` confirms the match but keeps playing the camera's audio. Defaults to `true`.
    pub is_used: Option<bool>,
}
