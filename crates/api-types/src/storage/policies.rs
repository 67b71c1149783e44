//! Pure: HTTP bodies for storage policies, which archive originals automatically.

use protocol::id::{PolicyId, ProjectId, VideoId};
use protocol::usage::ArchiveTraffic;
use serde::{Deserialize, Serialize};

/// A policy that copies or moves matching originals to an archive.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StoragePolicy {
    pub id: PolicyId,
    pub settings: PolicySettings,
    pub project_name: Option<String>,
    /// Why the policy can't finish its work.
    pub problem: Option<String>,
}

/// What a storage policy does. A video must meet all of its conditions.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PolicySettings {
    pub name: String,
    /// Name of the archive.
    pub archive: String,
    /// `null` means all projects except restricted ones.
    pub project: Option<ProjectId>,
    /// The minimum time since the upload. 0 is the same as `null`.
    pub older_than_ms: Option<u64>,
    /// The minimum time since the last use. 0 is the same as `null`.
    pub unused_for_ms: Option<u64>,
    /// Whether the nodes keep their copies.
    #[serde(default)]
    pub keep_local: bool,
    #[serde(default)]
    pub is_disabled: bool,
    /// Confirms a policy without a project, an age or `keep_local`, which moves every original off
    /// the nodes.
    #[serde(default)]
    pub everything: bool,
}

/// What a storage policy would archive now if it were enabled.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PolicyPreview {
    pub videos: u64,
    /// Includes the other files of cards, and the packs of image sequences.
    pub files: u64,
    pub size_bytes: u64,
    /// The traffic of archiving these files.
    pub traffic: Option<ArchiveTraffic>,
    /// Up to 100 of the videos, oldest first.
    pub first_videos: Vec<PolicyVideo>,
    /// The files that meet the conditions but wouldn't be archived.
    pub skipped: Vec<PolicySkip>,
    /// Sentences that explain the figures.
    pub notes: Vec<String>,
}

/// A video that a storage policy would archive.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PolicyVideo {
    pub id: VideoId,
    pub filename: String,
}

/// The files that a storage policy skips for one reason.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PolicySkip {
    pub reason: String,
    pub files: u64,
    pub size_bytes: u64,
}
