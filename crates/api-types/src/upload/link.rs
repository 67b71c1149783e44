//! Pure: HTTP bodies for upload links.

use protocol::id::{ProjectId, UploadLinkId, VideoId};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A link through which guests upload files to one project, without seeing anything in it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UploadLink {
    pub id: UploadLinkId,
    /// The page for guests. Its tus endpoint is this URL followed by `/uploads`.
    pub url: String,
    pub title: String,
    pub message: String,
    pub project: ProjectId,
    pub expires_at: Timestamp,
    /// Limit for the total size of the link's files.
    pub limit_bytes: u64,
    /// Total size of the link's files. Unfinished uploads count at their full size.
    pub used_bytes: u64,
    /// Number of files that have arrived completely.
    pub files: u64,
    /// The newest 100 of those files that are still in the link's project, newest first.
    pub recent_files: Vec<ReceivedFile>,
    pub is_disabled: bool,
    /// Whether the link is enabled and has not expired.
    pub is_open: bool,
    pub created_at: Timestamp,
    /// Name of the user who created the link.
    pub created_by: Option<String>,
}

/// A file that arrived through an upload link.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReceivedFile {
    pub video_id: VideoId,
    pub filename: String,
    pub created_at: Timestamp,
}

/// The upload link to create.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewUploadLink {
    /// Shown to guests, and as the uploader in the audit log.
    pub title: String,
    /// Instructions for guests.
    #[serde(default)]
    pub message: String,
    /// Defaults to the project that your own uploads go to.
    pub project: Option<ProjectId>,
    pub expires_at: Timestamp,
    /// Limit for the total size of the link's files.
    pub limit_bytes: u64,
}

/// Changes to an upload link. Fields that are left out stay unchanged.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UploadLinkChange {
    pub title: Option<String>,
    pub message: Option<String>,
    pub expires_at: Option<Timestamp>,
    pub limit_bytes: Option<u64>,
    /// Disabling a link cancels its unfinished uploads.
    pub is_disabled: Option<bool>,
}
