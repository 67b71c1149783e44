//! Pure: HTTP bodies for the trash and the history.

use serde::{Deserialize, Serialize};

use crate::id::{MarkerId, ProjectId, VideoId};
use crate::time::Timestamp;

/// A deleted video that can be restored.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TrashedVideo {
    pub id: VideoId,
    pub filename: String,
    pub size_bytes: u64,
    pub deleted_at: Timestamp,
    /// Name of the person or program; `null` if it is not known.
    pub deleted_by: Option<String>,
    /// When it is deleted for good. A node that runs out of disk space deletes the oldest ones
    /// earlier.
    pub kept_until: Timestamp,
    pub project: ProjectId,
}

/// A deleted comment that can be restored with its replies and drawings.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TrashedComment {
    pub id: MarkerId,
    pub video_id: VideoId,
    /// Name of the video.
    pub filename: String,
    pub project: ProjectId,
    pub text: String,
    pub author: String,
    /// Number of replies.
    pub replies: u64,
    pub deleted_at: Timestamp,
    /// Name of the user, guest or API token; `null` if it is not known.
    pub deleted_by: Option<String>,
    /// When it is deleted permanently.
    pub kept_until: Timestamp,
}

/// A change that a person or a program made.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HistoryEntry {
    /// Counts from one, without gaps.
    pub number: u64,
    pub at: Timestamp,
    /// Name of the person, the program, or the machine on which a command was run.
    pub who: String,
    /// Such as `video.delete`.
    pub action: String,
    /// Name of what was changed, as it was then.
    pub subject: String,
    /// What happened, in words.
    pub text: String,
    pub project: ProjectId,
    pub video: Option<VideoId>,
    /// Hash of this entry and of the seal before: a missing or changed entry breaks the chain.
    pub seal: String,
}
