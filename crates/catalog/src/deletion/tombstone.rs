//! Pure: tombstones, which tell the nodes that an original was deleted on purpose.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, ProjectId};
use protocol::time::Timestamp;

use crate::Catalog;
use crate::library::video::Video;

/// An original that no video uses any more. The record lasts until all nodes have confirmed it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Tombstone {
    pub blob: BlobHash,
    pub filename: String,
    pub project: ProjectId,
    pub size_bytes: u64,
    pub deleted_at: Timestamp,
    /// The nodes that may still have it. Any node can have fetched it for a job.
    pub nodes: BTreeSet<NodeId>,
    /// Whether a node had a recorded copy, and not only a cached one.
    pub was_on_nodes: bool,
}

impl Catalog {
    pub fn tombstones(&self) -> impl Iterator<Item = &Tombstone> {
        self.deletions.tombstones.values()
    }

    pub fn tombstone(&self, blob: &BlobHash) -> Option<&Tombstone> {
        self.deletions.tombstones.get(blob)
    }

    /// Records the deletion of the original that `file` had, unless another video uses it.
    pub(crate) fn add_tombstone(&mut self, file: &Video) {
        let is_unused = |blob: &BlobHash| self.originals_of_blob(blob).next().is_none();
        let Some(blob) = file.blob.filter(is_unused) else {
            return;
        };

        // Workers with a replica count too, or they would set their fetched sources aside.
        let nodes: BTreeSet<NodeId> = self
            .members()
            .filter(|node| !node.no_replica)
            .map(|node| node.id)
            .collect();
        // A frame list is derived from other files, so nodes delete it without a record.
        if !self.level.records_deletions() || file.sequence.is_some() || nodes.is_empty() {
            return;
        }

        let tombstone = Tombstone {
            blob,
            filename: file.filename.clone(),
            project: file.project,
            size_bytes: file.size_bytes,
            deleted_at: self.at,
            nodes,
            was_on_nodes: !file.copies.is_empty(),
        };
        self.deletions.tombstones.insert(blob, tombstone);
    }

    /// Cancels the deletion of an original that `file` uses again.
    pub(crate) fn remove_tombstone(&mut self, file: &Video) {
        if let Some(blob) = file.blob.filter(|blob| self.tombstone(blob).is_some()) {
            self.deletions.tombstones.remove(&blob);
        }
    }

    pub(super) fn confirm_deletions(&mut self, node: NodeId, blobs: &[BlobHash]) -> bool {
        let mut is_changed = false;

        for blob in blobs {
            if let Some(tombstone) = self.deletions.tombstones.get_mut(blob) {
                is_changed |= tombstone.nodes.remove(&node);
                if tombstone.nodes.is_empty() {
                    self.deletions.tombstones.remove(blob);
                }
            }
        }

        is_changed
    }

    /// Stops waiting for a node that has left the cluster.
    pub(crate) fn forget_deletions_on(&mut self, node: NodeId) {
        let blobs: Vec<BlobHash> = self.deletions.tombstones.keys().copied().collect();
        self.confirm_deletions(node, &blobs);
    }
}
