//! Pure: HTTP bodies that say what uses the storage space.

use std::collections::BTreeMap;

use protocol::id::ProjectId;
use protocol::time::Timestamp;
use protocol::usage::StorageBytes;
use serde::{Deserialize, Serialize};

/// What uses the storage space. Only administrators get `nodes`, `archives` and `history`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StorageReport {
    /// The whole cluster for an administrator, and otherwise the sum of `projects`.
    pub total: StorageBytes,
    /// The projects that you manage and that use any space, largest first.
    pub projects: Vec<ProjectStorage>,
    /// Number of sealed projects that count towards `total` but are not listed.
    pub hidden_projects: u64,
    /// The nodes, except pool workers, by used space, largest first.
    pub nodes: Vec<NodeStorage>,
    /// Largest first.
    pub archives: Vec<ArchiveStorage>,
    /// One sample per day, oldest first, followed by the current figures.
    pub history: Vec<StorageSample>,
}

/// The space that a project uses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProjectStorage {
    pub id: ProjectId,
    pub name: String,
    pub used: StorageBytes,
}

/// The space that is used on a node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NodeStorage {
    pub name: String,
    pub is_online: bool,
    /// Originals, except those in the trash.
    pub originals_bytes: u64,
    pub trash_bytes: u64,
    /// From the node's latest status report; null if there is none.
    pub disk: Option<DiskStorage>,
    /// Average over the last 30 days, without the largest decrease. Null for a worker, and with
    /// less than 3 days of history.
    pub growth_bytes_per_day: Option<u64>,
    /// When the free space will be down to the reserve. Null if the growth is unknown, or if that
    /// takes more than 10 years.
    pub full_at: Option<Timestamp>,
}

/// The disk with a node's data folder, or the share of it that `node.capacity` allows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DiskStorage {
    pub cache_bytes: u64,
    /// Unfinished renders.
    pub scratch_bytes: u64,
    /// Second copies of rendered files, if the origin is on another node's disk.
    pub second_copies_bytes: u64,
    /// Second copies that the node has yet to fetch. They use no space yet.
    pub missing_copies_bytes: u64,
    /// Everything else, such as the catalogue, an origin on this disk and other programs' files.
    pub other_bytes: u64,
    pub free_bytes: u64,
    pub total_bytes: u64,
    /// The part of `free_bytes` that the node doesn't use.
    pub reserve_bytes: u64,
}

/// The originals in an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveStorage {
    pub name: String,
    pub is_cold: bool,
    pub files: u64,
    pub size_bytes: u64,
}

/// The used space at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StorageSample {
    pub at: Timestamp,
    pub total: StorageBytes,
    /// The used disk space of each voter and learner, by name.
    pub node_used_bytes: BTreeMap<String, u64>,
}

impl NodeStorage {
    /// The used disk space, or only the originals if the disk is unknown.
    pub fn used_bytes(&self) -> u64 {
        let stored = self.originals_bytes.saturating_add(self.trash_bytes);
        let used = |disk: DiskStorage| disk.total_bytes.saturating_sub(disk.free_bytes);
        self.disk.map_or(stored, used)
    }
}
