//! Pure: HTTP bodies for archiving and restoring originals.

use protocol::id::{BinId, CardId, ProjectId, VideoId};
use protocol::time::Timestamp;
use protocol::usage::ArchiveTraffic;
use serde::{Deserialize, Serialize};

/// Selects originals: either `videos`, or everything that matches all of the other fields.
///
/// An empty selection is an error. A video includes its further files, such as the parts of a
/// spanned recording. A project or a card also includes the sidecar files. The trash is left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginalSelection {
    pub videos: Vec<VideoId>,
    /// Its managers can select a project even if it is archived, which hides its videos.
    pub project: Option<ProjectId>,
    pub card: Option<CardId>,
    /// Includes its nested bins.
    pub bin: Option<BinId>,
    /// A query string of `GET /videos` with at least one filter, such as `q=night&rating=3`.
    pub search: Option<String>,
}

/// A number of files and their total size.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FileTotal {
    pub files: u64,
    pub bytes: u64,
}

impl FileTotal {
    /// Counts one more file.
    pub const fn add_file(&mut self, size_bytes: u64) {
        self.files += 1;
        self.bytes = self.bytes.saturating_add(size_bytes);
    }
}

/// A bucket or a folder that stores originals outside the nodes.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveInfo {
    pub name: String,
    /// Whether its files must be restored before they can be read, which can take hours and cost
    /// money.
    pub is_cold: bool,
    /// Whether an online node can read it.
    pub is_available: bool,
    /// `null` unless you are an administrator.
    pub details: Option<ArchiveDetails>,
}

/// An archive's settings, contents and problems.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveDetails {
    /// The site at which its data is stored; `null` if it is at none of the cluster's sites.
    pub site: Option<String>,
    /// Whether its files stay when their videos are deleted permanently.
    pub is_retained: bool,
    /// Names of the online nodes that can read it.
    pub nodes: Vec<String>,
    /// In full sentences.
    pub problems: Vec<String>,
    /// The verified originals in it, in the projects that you can see or manage.
    pub stored: FileTotal,
}

/// Copies originals to an archive.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveOriginals {
    pub selection: OriginalSelection,
    /// Name of the archive.
    pub archive: String,
    /// Keeps the nodes' copies too.
    #[serde(default)]
    pub keep_local: bool,
    /// Only reports what would be done.
    #[serde(default)]
    pub dry_run: bool,
}

/// Has the nodes store archived originals again.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RestoreOriginals {
    pub selection: OriginalSelection,
    /// Confirms a restore of up to this size from cold archives. Send `cold_bytes` of a dry run.
    #[serde(default)]
    pub max_cold_bytes: u64,
    /// Only reports what would be done.
    #[serde(default)]
    pub dry_run: bool,
}

/// Stops archiving or restoring originals.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CancelOriginals {
    pub selection: OriginalSelection,
}

/// The result of a request to archive, restore or cancel.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginalsChange {
    /// The files that this request changed. In a dry run, all that would change.
    pub changed: FileTotal,
    /// The files that didn't fit into this request. Repeat it until there are none.
    pub remaining: FileTotal,
    /// The files that needed no change.
    pub unchanged: FileTotal,
    /// In-place media, which stays on its own storage.
    pub in_place: FileTotal,
    /// The other files that can't be changed.
    pub skipped: FileTotal,
    /// The first 100 of `skipped`.
    pub skipped_files: Vec<SkippedOriginal>,
    /// Number of videos whose on-demand renditions are rendered before the nodes' copies go.
    pub videos_to_render: u64,
    /// Why the nodes will keep some originals after they are archived.
    pub kept_because: Vec<ArchiveWait>,
    /// Number of files of which the archive will have the only copy, although `copies` is above 1.
    pub single_copy_files: u64,
    /// The part of `changed` and `remaining` that is restored from cold archives.
    pub cold_bytes: u64,
    /// The part of `changed` and `remaining` that a restore only keeps on the nodes, because they
    /// still have it.
    pub still_on_nodes: FileTotal,
    /// Whether the nodes have space for a restore; `null` if that is unknown or doesn't apply.
    pub has_room: Option<bool>,
    /// The traffic for `changed` and `remaining`; `null` for a cancellation.
    pub traffic: Option<ArchiveTraffic>,
}

/// A file that a request left unchanged.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SkippedOriginal {
    pub id: VideoId,
    pub filename: String,
    /// A full sentence.
    pub reason: String,
}

/// One reason why the nodes keep archived originals.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveWait {
    /// Number of files that it applies to.
    pub files: u64,
    /// A full sentence about one such file.
    pub reason: String,
    /// Whether it ends without a user doing anything.
    pub is_temporary: bool,
}

/// Asks for the progress of archiving and restoring.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginalsStatusQuery {
    pub selection: OriginalSelection,
    /// Ignores the copies in other archives than this one.
    pub archive: Option<String>,
}

/// The selected files by state. Each file is in one state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginalsStatus {
    /// Only on the nodes or, if the request names an archive, not in that one.
    pub not_archived: FileTotal,
    /// In-place media, which isn't archived while its file exists.
    pub in_place: FileTotal,
    pub queued: FileTotal,
    /// Being written to an archive or read back.
    pub copying: FileTotal,
    /// Verified in an archive, but still on the nodes; see `waiting_because`.
    pub waiting: FileTotal,
    /// In an archive, and kept on the nodes.
    pub copied: FileTotal,
    /// The part of `copied` that never leaves the nodes: subtitle files and speech models.
    pub always_on_nodes: FileTotal,
    /// Only in archives.
    pub archived: FileTotal,
    pub restoring: FileTotal,
    /// Damaged or missing in an archive, with no readable copy to repair it from.
    pub damaged: FileTotal,
    /// The part of `damaged` that was damaged or lost on the nodes before an archive had it.
    pub damaged_on_nodes: FileTotal,
    /// The bytes of `copying` and `restoring` that have been transferred.
    pub transferred_bytes: u64,
    pub waiting_because: Vec<ArchiveWait>,
    /// What delays the work, in full sentences. The work continues when the cause is gone.
    pub problems: Vec<String>,
    /// Whether work remains that continues without another request.
    pub is_working: bool,
}

/// `archiving`: it is being copied to an archive. `waiting`: it is archived, but the nodes can't
/// remove their copies yet. `copied`: it is in an archive and on the nodes. `archived`: it is only
/// in archives. `restoring`: a node is fetching it. `damaged`: an archive's copy can't be repaired.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ArchiveState {
    // Of several files, the last state in this order is shown.
    Copied,
    Archived,
    Waiting,
    Archiving,
    Restoring,
    Damaged,
}

/// How the files of a video or a card are archived.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchivalSummary {
    /// If its files differ, the state that needs the most attention.
    pub state: ArchiveState,
    /// Whether a file must be restored before it can be rendered or downloaded.
    pub is_cold: bool,
    /// Whether some of its files are in no archive.
    pub is_partial: bool,
    /// The state in full sentences.
    pub detail: String,
    /// One for each folder of an archive that has some of its files.
    pub copies: Vec<ArchivedCopy>,
}

/// The files of a video or a card in one folder of an archive.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchivedCopy {
    pub archive: String,
    /// The file's path in the archive, or the folder's if there are several files. `null` if the
    /// path names a restricted project from which they were moved.
    pub path: Option<String>,
    pub files: u64,
    pub state: ArchivedCopyState,
    /// When all of them had last been read completely; `null` if one never was.
    pub verified_at: Option<Timestamp>,
}

/// `online`: it can be read at once. `cold`: it must be restored first. `pending`: it has yet to be
/// written and verified. `damaged`: it is missing or has other contents.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ArchivedCopyState {
    // Of several files, the last state in this order is shown.
    Online,
    Cold,
    Pending,
    Damaged,
}
