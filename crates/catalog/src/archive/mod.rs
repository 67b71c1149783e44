//! Pure: archives, and the copies of originals in them.
//!
//! An archive is a bucket or a folder outside the nodes. The catalogue names each copy and marks it
//! as *due*. A node then writes it if it is missing, reads it back and reports what it found. Only
//! `free` removes the nodes' copies, and only after such a report.

mod check;
mod checkpoint;
mod command;
mod deletion;
mod folder;
mod free;
pub mod import;
pub(crate) mod index;
mod mount;
pub mod naming;
pub mod policy;
mod reconcile;
pub mod rename;
mod report;
mod restore;
mod retire;
mod selection;
mod traffic;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use protocol::Record;
use protocol::id::PolicyId;
use protocol::id::{NodeId, ProjectId};
use protocol::name::numbered;
use protocol::time::{Span, Timestamp};

pub use check::StoreTag;
pub use checkpoint::{Checkpoint, CheckpointNumbers};
pub use command::{ArchiveCommand, ArchiveFiles, FILES_AT_ONCE, Refusal};
pub use deletion::{Deletion, DeletionStage, NOTICE_PERIOD};
pub use folder::{Folder, FolderId, Owner};
pub use free::{FRESH_FOR, Urgency, Wait};
pub use mount::{Configured, Mount};
pub use report::{Finding, Report};
pub use retire::{Drain, Removal};
pub use selection::{Scope, Selection};

use crate::Catalog;
use crate::cluster::settings::default_archive_copies;
use crate::library::video::Video;

/// An archive that a node has reported.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Archive {
    pub name: String,
    pub details: Details,
    /// The nodes that can read it now.
    pub nodes: BTreeSet<NodeId>,
    /// Whether a verified copy was ever stored in it. From then on its `id` can't change.
    pub is_used: bool,
    /// The start of the current 24 hours of automatic restores, and their size so far.
    pub recalled: (Timestamp, u64),
    /// The nodes whose configuration has it, even if they can't read it now.
    #[since(5)]
    pub configured_on: BTreeSet<NodeId>,
    /// The catalogue's time and last epoch when it, or the archive, last went back in time.
    #[since(5)]
    pub doubted: Option<(Timestamp, u64)>,
    /// Whether an administrator has removed it. The record stays while a node has it configured, or
    /// that node would start a new archive in the empty mount point.
    #[since(5)]
    pub is_removed: bool,
    /// What is known of each node's checkpoint file.
    #[since(6)]
    pub checkpoints: BTreeMap<NodeId, CheckpointNumbers>,
    /// When a node last found that its storage was reverted.
    #[since(6)]
    pub reverted_at: Option<Timestamp>,
}

/// An archive's identity and settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Details {
    /// The ID in its marker file, which tells it apart from an empty mount point.
    pub id: String,
    /// The site at which its data is stored; `None` if it is at none of the cluster's sites.
    pub site: Option<String>,
    /// Whether its files must be restored before jobs can read them.
    pub is_cold: bool,
    /// Whether its files stay when their videos are deleted permanently.
    pub is_retained: bool,
    /// The bytes that jobs can have restored in 24 hours without a user's request.
    pub auto_restore_bytes: u64,
    /// A hash of its configured address.
    #[since(5)]
    pub address: Option<u32>,
    #[since(5)]
    pub is_bucket: bool,
    /// The interval between two checks of each copy; `None` if there is no schedule.
    #[since(5)]
    pub check_every: Option<Span>,
}

/// An original's copies in archives, and whether the nodes keep theirs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Archival {
    /// One for each archive, and for each further path of the file on camera cards.
    pub copies: Vec<ArchiveCopy>,
    pub local: Local,
    /// Whether a restore was requested, and no node has a copy yet.
    pub is_restoring: bool,
    /// When a user last restored it, or cancelled archiving it. Storage policies respect that.
    pub restored_at: Option<Timestamp>,
    /// Whether the restore can read a cold copy even if an online one is recorded.
    #[since(5)]
    pub reads_cold: bool,
    /// The time of the move or the index that gave it its project. An older index can't move it out
    /// of a restricted project.
    #[since(5)]
    pub project_as_of: Option<Timestamp>,
}

/// Whether the nodes store an original that is in an archive. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Local {
    #[default]
    Keep = 0,
    /// Their copies are removed once the archive's are verified.
    Free = 1,
    /// It was restored for a job, and is freed again after this time.
    Until(Timestamp) = 2,
}

/// One file in an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ArchiveCopy {
    pub archive: String,
    pub folder: FolderId,
    /// Its path in the folder, before [`Self::name`] adds the number.
    pub path: String,
    /// 1, or more if other files have that path.
    pub number: u64,
    pub state: CopyState,
    /// Whether a node has yet to write or verify it.
    pub is_due: bool,
    /// Unique in the cluster, and renewed with every request and result. A report for another epoch
    /// is ignored.
    pub epoch: u64,
    /// When it was last read completely and matched its hash.
    pub verified_at: Option<Timestamp>,
    /// Like `verified_at`, but includes checks of only a bucket's metadata.
    pub checked_at: Option<Timestamp>,
    /// Whether it is due only for a routine check, which must not download it from a bucket.
    #[since(5)]
    pub is_check: bool,
    #[since(5)]
    pub tag: Option<StoreTag>,
    /// Whether its tag has changed since it was verified. Re-encryption does that too, so it stays
    /// readable, but it doesn't count as a verified copy until it is read again.
    #[since(5)]
    pub is_rewritten: bool,
}

/// Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum CopyState {
    /// Not known to exist.
    #[default]
    Unwritten = 0,
    Online = 1,
    Cold = 2,
    /// It was written, and is missing or has other contents.
    Damaged = 3,
}

/// Where an original is meant to be stored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tier {
    #[default]
    Nodes,
    /// Only in archives.
    Archived,
    /// Only in archives, until a node has fetched it.
    Restoring,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ArchiveRecord {
    Counter(u64) = 0,
    Archive(Archive) = 1,
    Folder(Folder) = 2,
    Deletion(Deletion) = 3,
    Policy(policy::Policy) = 4,
    UseRecordedSince(Timestamp) = 5,
    #[since(5)]
    Outdated(rename::Outdated) = 6,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ArchiveTables {
    /// The last epoch or folder ID that was given out.
    counter: u64,
    archives: BTreeMap<String, Archive>,
    folders: OrdMap<FolderId, Arc<Folder>>,
    policies: BTreeMap<PolicyId, policy::Policy>,
    /// When the first archive was configured.
    use_recorded_since: Option<Timestamp>,
    /// By folder and case-folded name.
    deletions: OrdMap<(FolderId, String), Deletion>,
    outdated: OrdMap<FolderId, rename::Outdated>,
    /// Derived: the folders that accept new files.
    open_folders: OrdMap<(String, ProjectId, Owner), FolderId>,
    /// Derived: the archive and case-folded path of every folder.
    folder_paths: OrdSet<(String, String)>,
    /// Derived: the keys of the deletions that are waiting for a node.
    due_deletions: OrdSet<(FolderId, String)>,
    /// Derived: the keys of the deletions in their notice period.
    announced_deletions: OrdSet<(FolderId, String)>,
}

impl ArchiveTables {
    pub(crate) fn records(&self) -> impl Iterator<Item = ArchiveRecord> {
        let counter = (self.counter > 0).then_some(ArchiveRecord::Counter(self.counter));
        let folders = self.folders.values().map(|it| Folder::clone(it));
        counter
            .into_iter()
            .chain(self.archives.values().cloned().map(ArchiveRecord::Archive))
            .chain(folders.map(ArchiveRecord::Folder))
            .chain(self.outdated.values().copied().map(ArchiveRecord::Outdated))
            .chain(self.policies.values().cloned().map(ArchiveRecord::Policy))
            .chain(self.use_recorded_since.map(ArchiveRecord::UseRecordedSince))
            .chain(
                self.deletions
                    .values()
                    .cloned()
                    .map(ArchiveRecord::Deletion),
            )
    }

    pub(crate) fn load(&mut self, record: ArchiveRecord) {
        match record {
            ArchiveRecord::Counter(counter) => self.counter = counter,
            ArchiveRecord::Archive(archive) => {
                self.archives.insert(archive.name.clone(), archive);
            }
            ArchiveRecord::Outdated(outdated) => {
                self.outdated.insert(outdated.folder, outdated);
            }
            ArchiveRecord::Folder(folder) => self.put_folder(folder),
            ArchiveRecord::Policy(policy) => {
                self.policies.insert(policy.id, policy);
            }
            ArchiveRecord::UseRecordedSince(at) => self.use_recorded_since = Some(at),
            ArchiveRecord::Deletion(deletion) => self.put_deletion(deletion),
        }
    }

    const fn next_number(&mut self) -> u64 {
        self.counter += 1;
        self.counter
    }
}

impl Archival {
    const fn end_restore(&mut self) {
        self.is_restoring = false;
        self.reads_cold = false;
    }
}

impl ArchiveCopy {
    /// Its path in its folder.
    pub fn name(&self) -> String {
        numbered(&self.path, self.number)
    }

    /// Whether it was verified, and isn't known to be damaged.
    pub const fn is_intact(&self) -> bool {
        matches!(self.state, CopyState::Online | CopyState::Cold)
    }

    pub const fn is_cancelled(&self) -> bool {
        self.verified_at.is_none() && !self.is_due
    }
}

impl Video {
    /// Its copies in archives, except cancelled ones.
    pub fn archive_copies(&self) -> impl Iterator<Item = &ArchiveCopy> + Clone {
        let copies = self.archival.iter().flat_map(|it| &it.copies);
        copies.filter(|copy| !copy.is_cancelled())
    }

    /// The archives that have an intact copy.
    pub fn intact_archives(&self) -> BTreeSet<&str> {
        let intact = self.archive_copies().filter(|copy| copy.is_intact());
        intact.map(|copy| copy.archive.as_str()).collect()
    }

    /// Those of [`Self::intact_archives`] with a copy that must be verified again before it counts.
    pub fn rewritten_archives(&self) -> BTreeSet<&str> {
        let rewritten = self.archive_copies().filter(|copy| copy.is_rewritten);
        rewritten.map(|copy| copy.archive.as_str()).collect()
    }

    pub fn tier(&self) -> Tier {
        match self.archival.as_deref() {
            Some(archival) if archival.is_restoring => Tier::Restoring,
            Some(archival) if archival.local == Local::Free && self.copies.is_empty() => {
                Tier::Archived
            }
            _ => Tier::Nodes,
        }
    }

    /// Whether the nodes' copies are removed, or will be.
    pub fn leaves_nodes(&self) -> bool {
        self.archival
            .as_deref()
            .is_some_and(|it| it.local != Local::Keep)
    }

    /// Whether an archive has it intact, and no node does.
    pub fn is_only_in_archives(&self) -> bool {
        self.archive_copies().any(ArchiveCopy::is_intact) && self.intact_copies().next().is_none()
    }

    /// Whether it must be restored before anything can read it.
    pub fn is_cold(&self) -> bool {
        let has = |state| self.archive_copies().any(|copy| copy.state == state);
        has(CopyState::Cold) && !has(CopyState::Online) && self.intact_copies().next().is_none()
    }

    /// The copies that can be read now, online ones first. Cold ones count only during a restore,
    /// because reading them costs money or loads a tape.
    pub fn readable_archive_copies(&self) -> impl Iterator<Item = &ArchiveCopy> {
        let with = |state| self.archive_copies().filter(move |it| it.state == state);
        let is_restoring = self.is_restoring_from_cold();
        with(CopyState::Online).chain(with(CopyState::Cold).filter(move |_| is_restoring))
    }
}

impl Catalog {
    pub fn archives(&self) -> impl Iterator<Item = &Archive> {
        self.archive
            .archives
            .values()
            .filter(|archive| !archive.is_removed)
    }

    pub fn archive(&self, name: &str) -> Option<&Archive> {
        self.archive
            .archives
            .get(name)
            .filter(|archive| !archive.is_removed)
    }

    /// The number of archives that must have an original of `project` before the nodes' copies are
    /// removed.
    pub fn archives_required(&self, project: ProjectId) -> usize {
        let default = default_archive_copies(self.level(), self.copies_in(project));
        let required = self.settings.archive_copies.unwrap_or(default);
        usize::try_from(required).unwrap_or(usize::MAX)
    }

    /// Whether an archive is at a site that a project excludes. It can still have the project's
    /// files, if they were moved to the project or the rule is newer. Those copies don't count.
    pub fn excludes_archive(&self, project: ProjectId, name: &str) -> bool {
        let site = self.archive(name).and_then(|it| it.details.site.as_deref());
        site.is_some_and(|site| !self.allows_original_at(project, site))
    }

    /// The nodes that can access an archive on behalf of a project. Those at an excluded site can
    /// only if the archive is there too, because its files may have no other way out.
    pub fn archive_nodes(&self, name: &str, project: ProjectId) -> impl Iterator<Item = NodeId> {
        let nodes = self.archive(name).into_iter().flat_map(|it| &it.nodes);
        nodes.copied().filter(move |id| {
            self.node(*id).is_some_and(|node| {
                self.allows_original_at(project, &node.site) || self.is_at_site(name, &node.site)
            })
        })
    }

    /// Like [`Self::holders`], plus the nodes through which a cold original is being restored.
    pub fn suppliers(&self, video: &Video) -> Vec<NodeId> {
        let mut nodes = self.holders(video);
        self.add_archive_readers(&mut nodes, video, CopyState::Cold);
        nodes
    }

    /// The nodes that can read an undamaged original now. A node whose own copy is damaged counts
    /// if it can read an online archive.
    pub fn intact_holders(&self, video: &Video) -> Vec<NodeId> {
        let mut nodes = self.holders(video);
        nodes.retain(|node| !video.damaged_copies.contains(node));
        self.add_archive_readers(&mut nodes, video, CopyState::Online);
        nodes
    }

    /// Like [`Self::intact_holders`], plus the nodes through which it is being restored.
    pub fn intact_suppliers(&self, video: &Video) -> Vec<NodeId> {
        let mut nodes = self.intact_holders(video);
        self.add_archive_readers(&mut nodes, video, CopyState::Cold);
        nodes
    }

    /// A file that `video` is rendered from, and that is only in a cold archive.
    pub fn cold_source<'a>(&'a self, video: &'a Video) -> Option<&'a Video> {
        let mut files = self.sources(video).chain(self.packs_of(video.id));
        files.find(|file| file.is_cold())
    }

    /// Adds the nodes that can read a copy in `state`.
    pub(crate) fn add_archive_readers(
        &self,
        nodes: &mut Vec<NodeId>,
        video: &Video,
        state: CopyState,
    ) {
        for copy in video
            .readable_archive_copies()
            .filter(|copy| copy.state == state)
        {
            for node in self.archive_nodes(&copy.archive, video.project) {
                if !nodes.contains(&node) {
                    nodes.push(node);
                }
            }
        }
    }

    /// Has a node write or verify `copy`, and invalidates the work in progress on it.
    fn make_due(&mut self, copy: &mut ArchiveCopy) {
        copy.is_due = true;
        copy.is_check = false;
        copy.epoch = self.archive.next_number();
    }
}
