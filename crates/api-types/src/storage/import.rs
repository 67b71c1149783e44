//! Pure: HTTP bodies for importing and taking over an archive.

use serde::{Deserialize, Serialize};

use super::originals::FileTotal;

/// Imports the next part of an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportArchive {
    /// The name of an `[[archive]]` section.
    pub archive: String,
    /// Imports only the project that had this name when its files were archived.
    pub project: Option<String>,
    /// Also imports the files whose deletion another catalogue has announced, and cancels it.
    #[serde(default)]
    pub include_deleted: bool,
    /// Only counts the files.
    #[serde(default)]
    pub dry_run: bool,
    /// The `next_cursor` of the previous response.
    pub cursor: Option<String>,
}

/// The result for one part of an archive. It leaves out the projects that the caller can't see.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveImport {
    /// The files that were imported, or that would be in a dry run.
    pub files: u64,
    pub size_bytes: u64,
    /// The part of `size_bytes` that is restored to the nodes: the frames of image sequences.
    pub restore_bytes: u64,
    /// The names that those files' projects have in the archive.
    pub projects: Vec<String>,
    /// The files that the library or the trash already has.
    pub known: u64,
    /// The known files that were found at a path in the archive that the catalogue didn't have.
    pub relinked: FileTotal,
    /// The known files that move to a restricted project, because the archive has recorded that.
    pub moved: FileTotal,
    /// Descriptions of the first moves and renames.
    pub changes: Vec<String>,
    /// The files that an index lists, but that are no longer in the archive.
    pub missing: u64,
    /// The files that were deleted permanently, but are still in the archive. They are skipped.
    pub deleted: u64,
    /// The files and indexes that can't be imported.
    pub failed: u64,
    /// The reasons for the first of those.
    pub errors: Vec<String>,
    /// Whether reading the archive's files needs a restore.
    pub is_cold: bool,
    /// Why this node can't write to the archive, and what to do.
    pub archive_problem: Option<String>,
    /// Send the request again with this cursor; `null` when the import is complete.
    pub next_cursor: Option<String>,
}

/// Makes this cluster the owner of an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TakeOverArchive {
    /// The name of an `[[archive]]` section.
    pub archive: String,
    /// Only reports the archive's state.
    #[serde(default)]
    pub dry_run: bool,
}

/// The state of an archive before a takeover.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveTakeover {
    /// The ID of the cluster that owned it; `null` if that was this one, or none.
    pub other_owner: Option<String>,
    /// The files that this cluster has yet to delete from it.
    pub pending_deletions: FileTotal,
    /// Whether those wait until an administrator resumes deletions.
    pub deletions_held: bool,
    /// The number of files whose deletion any cluster has announced in it.
    pub announced_deletions: u64,
}
