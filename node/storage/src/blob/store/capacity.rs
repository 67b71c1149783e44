//! A node's capacity: the most that its originals can use.
//!
//! Uploads, replication and restores claim their space here. Files that a job fetches count towards
//! the capacity but aren't refused, so a node at its capacity keeps rendering.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use coordinator::raft::Handle;
use node_base::config::ByteSize;
use parking_lot::Mutex;
use protocol::cluster::node_status::Capacity;
use protocol::id::BlobHash;

use super::{Error, Store};

#[derive(Debug)]
pub(super) struct Limit {
    size_bytes: u64,
    /// The running total of the stored files.
    stored_bytes: Mutex<u64>,
    claimed_bytes: Arc<AtomicU64>,
    /// Has the open uploads, which become originals on the nodes that receive them.
    catalog: Handle,
}

/// A file doesn't fit into the node's capacity.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error(
    "the file is {size_bytes} bytes, but only {} bytes of this node's capacity of {} are free",
    capacity.free_bytes(),
    ByteSize::from_bytes(capacity.size_bytes)
)]
pub struct AtCapacity {
    size_bytes: u64,
    capacity: Capacity,
}

/// Space for a file that is about to be stored. It counts as used until this is dropped.
#[derive(Debug, Default)]
pub struct Claim {
    size_bytes: u64,
    claimed_bytes: Arc<AtomicU64>,
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.claimed_bytes
            .fetch_sub(self.size_bytes, Ordering::Relaxed);
    }
}

impl Limit {
    fn capacity(&self, claimed_bytes: u64) -> Capacity {
        let me = self.catalog.node();
        let upload_bytes = self.catalog.read(|catalog| {
            let own = catalog.uploads().filter(|upload| {
                upload.node == me || upload.mirror.as_ref().is_some_and(|it| it.node == me)
            });
            let videos = own.filter_map(|upload| catalog.video(upload.video));
            videos.fold(0_u64, |sum, video| sum.saturating_add(video.size_bytes))
        });
        let stored_bytes = *self.stored_bytes.lock();
        Capacity {
            size_bytes: self.size_bytes,
            used_bytes: stored_bytes
                .saturating_add(upload_bytes)
                .saturating_add(claimed_bytes),
        }
    }
}

impl Store {
    /// Sets the capacity. Call it once, before files are added. Blocks while it measures the store.
    ///
    /// # Errors
    /// The disk fails.
    pub fn limit(&self, size_bytes: u64, catalog: Handle) -> Result<(), Error> {
        let stored_bytes = self.list()?.iter().map(|it| self.stored_bytes(it)).sum();
        self.limit.get_or_init(|| Limit {
            size_bytes,
            stored_bytes: Mutex::new(stored_bytes),
            claimed_bytes: Arc::default(),
            catalog,
        });
        Ok(())
    }

    /// The capacity and its use, if this node has one. Reads the catalogue.
    pub fn capacity(&self) -> Option<Capacity> {
        let limit = self.limit.get()?;
        Some(limit.capacity(limit.claimed_bytes.load(Ordering::Relaxed)))
    }

    /// Claims space within the capacity for a new original. Reads the catalogue.
    ///
    /// # Errors
    /// It doesn't fit.
    pub fn claim(&self, size_bytes: u64) -> Result<Claim, AtCapacity> {
        let Some(limit) = self.limit.get() else {
            return Ok(Claim::default());
        };
        // Claim first, so that two files at the same time can't both get the last space.
        let others_bytes = limit.claimed_bytes.fetch_add(size_bytes, Ordering::Relaxed);
        let claim = Claim {
            size_bytes,
            claimed_bytes: Arc::clone(&limit.claimed_bytes),
        };
        let capacity = limit.capacity(others_bytes);
        if size_bytes > capacity.free_bytes() {
            return Err(AtCapacity {
                size_bytes,
                capacity,
            });
        }
        Ok(claim)
    }

    /// Runs `change`, which adds, replaces or removes a blob, and updates the running total.
    pub(super) fn counting<T>(&self, hash: &BlobHash, change: impl FnOnce() -> T) -> T {
        let Some(limit) = self.limit.get() else {
            return change();
        };
        let before = self.stored_bytes(hash);
        let result = change();
        let after = self.stored_bytes(hash);
        let mut total = limit.stored_bytes.lock();
        *total = total.saturating_add(after).saturating_sub(before);
        result
    }

    fn stored_bytes(&self, hash: &BlobHash) -> u64 {
        self.path(hash).metadata().map_or(0, |file| file.len())
    }
}
