//! Runs one verification: has the nodes and the archives read their copies, and collects the results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api_types::storage::verify::{Verification, VerifiedCopy};
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::archive::{ArchiveCommand, ArchiveCopy, CopyState, FILES_AT_ONCE};
use catalog::library::video::Video;
use catalog::{Catalog, Command};
use coordinator::raft;
use futures::future::join_all;
use node_storage::blob::replicate::check::time_limit;
use protocol::cluster::check::{CopyResult, Request};
use protocol::id::{BlobHash, NodeId, VideoId};
use tokio::sync::watch;
use tokio::time::Instant;

use super::selection;
use crate::access::permissions::Access;
use crate::state::Api;

/// The longest time between two checks whether an archive is still online.
const POLL_EVERY: Duration = Duration::from_secs(1);

/// Which copies of the selected files are verified. Without a node and an archive, all are.
pub(super) struct Target {
    pub(super) node: Option<NodeId>,
    pub(super) archive: Option<String>,
    /// Whether the copies in archives are read, whatever that costs.
    pub(super) reads_archives: bool,
    /// Whether they get a routine check even if a node has the original too.
    pub(super) checks_archives: bool,
}

pub(super) struct Run {
    pub(super) api: Api,
    pub(super) caller: Caller,
    pub(super) access: Access,
    pub(super) target: Target,
    pub(super) files: Vec<VideoId>,
    pub(super) state: watch::Sender<Verification>,
}

/// A copy in an archive that has no result yet.
struct Pending {
    video: VideoId,
    before: ArchiveCopy,
    was_damaged: bool,
    /// Otherwise, it is only listed.
    is_inspected: bool,
    /// Whether no node has its original.
    is_only_in_archives: bool,
    row: VerifiedCopy,
}

impl Target {
    pub(super) fn nodes(&self, file: &Video) -> Vec<NodeId> {
        let mut nodes = file.copies.clone();
        nodes.retain(|node| self.is_everywhere() || self.node == Some(*node));
        nodes
    }

    /// Leaves out the copies that aren't written yet.
    pub(super) fn archive_copies<'a>(&self, file: &'a Video) -> Vec<&'a ArchiveCopy> {
        file.archive_copies()
            .filter(|copy| copy.state != CopyState::Unwritten)
            .filter(|copy| self.is_everywhere() || self.archive.as_ref() == Some(&copy.archive))
            .collect()
    }

    /// Whether `copy` is read or checked.
    pub(super) fn inspects(&self, catalog: &Catalog, file: &Video, copy: &ArchiveCopy) -> bool {
        let needs_check = self.checks_archives || file.copies.is_empty();
        self.reads_archives || (needs_check && catalog.can_check(copy))
    }

    pub(super) const fn is_everywhere(&self) -> bool {
        self.node.is_none() && self.archive.is_none()
    }
}

impl Run {
    pub(super) async fn run(self: Box<Self>) {
        let reads = !self.state.borrow().dry_run;
        let mut error = None;
        for batch in self.files.chunks(FILES_AT_ONCE) {
            let (on_nodes, in_archives) = self.api.catalog.read(|all| self.copies(all, batch));
            // The nodes go first, because a damaged copy in an archive is written again from them.
            let checks = on_nodes.into_iter();
            join_all(checks.map(|(node, copies)| self.check_node(node, copies, reads))).await;
            if !reads {
                for copy in in_archives {
                    self.add(copy.row);
                }
            } else if let Err(failure) = Box::pin(self.check_archives(in_archives)).await {
                error = Some(format!("Archives can't be verified: {failure}."));
                break;
            }
        }
        // The client reads the originals' safety next, which must include the damage found.
        if !self.state.borrow().problems.is_empty() {
            drop(self.api.catalog.linearize().await);
        }
        self.state
            .send_modify(|state| (state.is_finished, state.error) = (true, error));
    }

    fn add(&self, copy: VerifiedCopy) {
        self.state.send_modify(|state| state.add(copy));
    }

    /// The copies of `files` by node, and those in archives, as the catalogue has them.
    fn copies(&self, catalog: &Catalog, files: &[VideoId]) -> (NodeCopies, Vec<Pending>) {
        let (mut on_nodes, mut in_archives) = (NodeCopies::new(), Vec::new());
        for file in files.iter().filter_map(|id| catalog.original(*id)) {
            let Some(blob) = file.blob else { continue };
            let is_seen = selection::sees(catalog, &self.access, file.project);
            let row = |is_damaged: bool| VerifiedCopy {
                video: is_seen.then_some(file.id),
                filename: is_seen.then(|| file.filename.clone()),
                size_bytes: file.size_bytes,
                result: if is_damaged {
                    CopyResult::Damaged
                } else {
                    CopyResult::NotRead
                },
                ..VerifiedCopy::default()
            };
            for node in self.target.nodes(file) {
                let row = VerifiedCopy {
                    node: catalog.node(node).map(|node| node.name.clone()),
                    ..row(file.damaged_copies.contains(&node))
                };
                on_nodes.entry(node).or_default().push((blob, row));
            }
            for copy in self.target.archive_copies(file) {
                in_archives.push(Pending {
                    video: file.id,
                    before: copy.clone(),
                    was_damaged: !copy.is_intact(),
                    is_inspected: self.target.inspects(catalog, file, copy),
                    is_only_in_archives: file.copies.is_empty(),
                    row: VerifiedCopy {
                        archive: Some(copy.archive.clone()),
                        verified_at: copy.verified_at,
                        ..row(!copy.is_intact())
                    },
                });
            }
        }
        (on_nodes, in_archives)
    }

    /// A node reads one file at a time, which leaves its disk to other work.
    async fn check_node(&self, node: NodeId, copies: Vec<(BlobHash, VerifiedCopy)>, reads: bool) {
        for chunk in copies.chunks(if reads { 1 } else { FILES_AT_ONCE }) {
            let mut response = None;
            if self.api.live.online().contains(&node) {
                let blobs = chunk.iter().map(|(blob, _)| *blob).collect();
                let size_bytes = if reads { chunk[0].1.size_bytes } else { 0 };
                let request = Request {
                    blobs,
                    reads,
                    digest: None,
                };
                response = Box::pin(self.api.originals.check_on(node, request, size_bytes)).await;
            }
            let found = response.map(|it| it.copies).unwrap_or_default();
            for (index, (_, row)) in chunk.iter().enumerate() {
                let (checked, mut row) = (found.get(index), row.clone());
                row.verified_at = checked.and_then(|it| it.verified_at);
                if reads || checked.is_none() {
                    row.result = checked.map_or(CopyResult::Offline, |it| it.result);
                }
                self.add(row);
            }
        }
    }

    /// Marks copies in archives as due.
    async fn request(&self, pending: &[Pending]) -> Result<(), raft::Error> {
        let catalog = &self.api.catalog;
        let mut ids: Vec<VideoId> = pending.iter().map(|copy| copy.video).collect();
        ids.dedup();

        if !self.target.reads_archives && !ids.is_empty() {
            let check = Command::Archive(ArchiveCommand::Check(ids, None));
            return catalog.propose(Caller::Node, check).await.map(drop);
        }

        // A whole archive can have files of restricted projects, in which the caller has no role.
        let (own, restricted): (Vec<VideoId>, Vec<VideoId>) = catalog.read(|all| {
            let manages =
                |it: &Video| selection::permits(all, &self.access, Permission::Manage, it.project);
            ids.iter()
                .copied()
                .partition(|id| all.original(*id).is_some_and(manages))
        });
        for (caller, ids) in [(self.caller, own), (Caller::Node, restricted)] {
            if !ids.is_empty() {
                let verify = ArchiveCommand::Verify(ids, self.target.archive.clone());
                catalog.propose(caller, Command::Archive(verify)).await?;
            }
        }
        Ok(())
    }

    /// Has copies in archives read or checked, and waits until the nodes have reported on them.
    async fn check_archives(&self, mut pending: Vec<Pending>) -> Result<(), raft::Error> {
        let catalog = &self.api.catalog;
        let is_requested = self.target.reads_archives || self.target.checks_archives;
        let mut unchecked: BTreeSet<VideoId> = pending
            .iter()
            .filter(|copy| copy.is_only_in_archives && !self.target.reads_archives)
            .map(|copy| copy.video)
            .collect();

        // A node without a majority can still verify the nodes' copies.
        let can_check = is_requested || catalog.has_majority();
        for copy in pending.extract_if(.., |copy| !copy.is_inspected || !can_check) {
            self.add(copy.row);
        }
        self.request(&pending).await?;

        let size_bytes = pending.iter().map(|copy| copy.row.size_bytes).sum();
        let deadline = Instant::now() + time_limit(size_bytes);
        let mut changes = catalog.changes();
        while !pending.is_empty() {
            let online = self.api.live.online();
            let is_late = Instant::now() >= deadline;
            let reports = Arc::clone(&self.api.live.vitals.borrow());
            let can_read = |node: NodeId, archive: &str| {
                let mut own = reports.get(&node).into_iter().flat_map(|it| &it.archives);
                !is_late
                    && online.contains(&node)
                    && !own.any(|it| it.name == archive && it.is_blocked)
            };
            let done: Vec<Pending> = catalog.read(|all| {
                pending
                    .extract_if(.., |copy| copy.update(all, &can_read))
                    .collect()
            });
            for mut copy in done {
                if !matches!(copy.row.result, CopyResult::Offline | CopyResult::NotRead) {
                    unchecked.remove(&copy.video);
                } else if !is_requested {
                    // An upload sends such a file again, whereas it fails for an offline copy.
                    copy.row.result = CopyResult::NotRead;
                }
                self.add(copy.row);
            }
            if !pending.is_empty() {
                drop(tokio::time::timeout(POLL_EVERY, changes.changed()).await);
            }
        }

        self.state
            .send_modify(|state| state.unchecked_originals += unchecked.len() as u64);
        Ok(())
    }
}

type NodeCopies = BTreeMap<NodeId, Vec<(BlobHash, VerifiedCopy)>>;

impl Pending {
    /// Compares the copy with its state before the request. Returns whether it has its result.
    fn update(&mut self, catalog: &Catalog, can_read: &impl Fn(NodeId, &str) -> bool) -> bool {
        let before = &self.before;
        // A copy can get another number meanwhile, and a pack another path too.
        let is_pack = catalog
            .original(self.video)
            .is_some_and(|file| file.pack().is_some());
        let is_same = |copy: &&ArchiveCopy| {
            copy.folder == before.folder && (is_pack || copy.path == before.path)
        };
        let file = catalog.original(self.video);
        let found = file.and_then(|file| Some((file, file.archive_copies().find(is_same)?)));
        let Some((file, copy)) = found else {
            self.row.result = CopyResult::NotRead;
            return true;
        };
        self.was_damaged |= !copy.is_intact();
        let is_waiting = copy.is_due || (!before.is_due && copy.epoch == before.epoch);
        let mut nodes = catalog.archive_nodes(&copy.archive, file.project);
        if is_waiting && nodes.any(|node| can_read(node, &copy.archive)) {
            return false;
        }
        self.row.verified_at = copy.verified_at;
        self.row.result = if !copy.is_intact() {
            CopyResult::Damaged
        } else if is_waiting {
            CopyResult::Offline
        } else if copy.is_rewritten {
            CopyResult::NotRead
        } else if self.was_damaged {
            CopyResult::Repaired
        } else if copy.verified_at == before.verified_at {
            CopyResult::SizeChecked
        } else {
            CopyResult::Intact
        };
        true
    }
}
