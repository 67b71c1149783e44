//! Pure: HTTP bodies for the trash and the audit log.

use protocol::id::{CommentId, ProjectId, SubclipId, UserId, VideoId};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::access::audit::AuditSignIn;

/// A deleted video that can be restored.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TrashedVideo {
    pub id: VideoId,
    pub filename: String,
    pub size_bytes: u64,
    pub deleted_at: Timestamp,
    /// Name of the user or API token; `null` if it is not known.
    pub deleted_by: Option<String>,
    /// When the video will be permanently deleted, unless it is locked.
    pub kept_until: Timestamp,
    pub project: ProjectId,
    /// Set for an upload from a disconnected site that the catalogue couldn't accept: the reason,
    /// as a full sentence. It stays until a manager restores or deletes it, regardless of
    /// `kept_until`.
    pub held_because: Option<String>,
    /// URL of a small poster image; `null` if the video wasn't rendered, or has only audio.
    pub thumbnail_url: Option<String>,
    /// Path of the folder that it was deleted from; empty for the project's top folder.
    pub folder_path: String,
    /// The end of its deletion lock; `null` if it isn't locked.
    pub locked_until: Option<Timestamp>,
}

/// A deleted comment that can be restored with its replies and drawings, or a deleted reply.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TrashedComment {
    pub id: CommentId,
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
    /// When the comment will be permanently deleted.
    pub kept_until: Timestamp,
    /// The parent comment, if this is a reply that was deleted on its own.
    pub reply_to: Option<CommentId>,
}

/// A deleted subclip that can be restored.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = TrashedClip))]
pub struct TrashedSubclip {
    pub id: SubclipId,
    pub name: String,
    pub video_id: VideoId,
    /// Name of the video.
    pub filename: String,
    pub project: ProjectId,
    pub duration_frames: u64,
    pub deleted_at: Timestamp,
    /// Name of the user or API token; `null` if it is not known.
    pub deleted_by: Option<String>,
    /// When the subclip will be permanently deleted.
    pub kept_until: Timestamp,
}

/// An entry of the audit log.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = HistoryEntry))]
pub struct AuditEntry {
    /// Sequence number, starting at 1, without gaps.
    pub number: u64,
    pub at: Timestamp,
    /// Name of the user, the API token, or the machine on which a CLI command ran.
    pub who: String,
    /// The current username, if `who` is an existing user. Unlike the full name in `who`, it is
    /// unique, and only administrators can change it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// The ID of that user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<UserId>,
    /// Such as `video.delete`.
    pub action: String,
    /// Name of the changed item at the time of the change.
    pub subject: String,
    /// A readable description of the change.
    pub text: String,
    pub project: ProjectId,
    pub video: Option<VideoId>,
    /// Hash of this entry and the previous entry's `seal`. A missing or altered entry breaks the
    /// hash chain.
    pub seal: String,
    /// Present if the entry records a sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sign_in: Option<AuditSignIn>,
}
