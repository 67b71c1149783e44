//! Reports why this node can't use the origin, and tests it with a write.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use object_store::{ObjectStoreExt as _, PutPayload};
use parking_lot::Mutex;
use protocol::id::NodeId;

use super::{Change, Class, Error, Origin, keys};

/// Timeout of a write probe in a folder. A bucket's client has its own timeouts.
const FOLDER_PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// The result of repeated failed checks of the origin.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Problem {
    /// It lacks the cluster's marker.
    Foreign,
    /// Reads fail, for this reason.
    Unreadable(String),
    /// Reads work, but writes fail for this reason.
    Unwritable(String),
}

#[derive(Debug, Default)]
pub(super) struct Health {
    problem: Mutex<Option<Problem>>,
    /// Size of the largest write that found the store full since the last successful probe.
    rejected_bytes: AtomicUsize,
}

impl Origin {
    /// Why this node can't publish, as a clause. Does not block.
    pub fn publish_problem(&self) -> Option<String> {
        self.read_problem()
            .or_else(|| match &*self.inner.health.problem.lock() {
                Some(Problem::Unwritable(reason)) => Some(format!(
                    "the origin at {} cannot be written ({reason})",
                    self.url()
                )),
                _ => None,
            })
    }

    /// Why this node can't read the published files, as a clause. Does not block.
    pub fn read_problem(&self) -> Option<String> {
        if let Some(mount) = &self.inner.folder
            && mount.is_hung()
        {
            let path = mount.path().display();
            return Some(format!("the origin at {path} is not responding"));
        }
        let url = self.url();
        let problem = self.inner.health.problem.lock().clone();
        match self.doubt().map(|_| Problem::Foreign).or(problem)? {
            Problem::Foreign => Some(format!(
                "the origin at {url} is empty or does not belong to this cluster"
            )),
            Problem::Unreadable(reason) => {
                Some(format!("the origin at {url} cannot be read ({reason})"))
            }
            Problem::Unwritable(_) => None,
        }
    }

    /// Records the result of checking the origin. Returns whether it has changed.
    pub fn set_problem(&self, problem: Option<Problem>) -> bool {
        let mut current = self.inner.health.problem.lock();
        let is_changed = *current != problem;
        *current = problem;
        is_changed
    }

    /// Writes and deletes a test object. If the store was full, the object is as large as the write
    /// that failed, because a small one often still fits.
    ///
    /// # Errors
    /// The object cannot be written.
    pub async fn probe_write(&self, node: NodeId) -> Result<(), Error> {
        self.admit(Change::Write)?;
        let key = keys::probe(node);
        let path = self.path(&key)?;
        let rejected_bytes = &self.inner.health.rejected_bytes;
        // Use bytes that a file system can't compress.
        let mut bytes = vec![0; rejected_bytes.load(Ordering::Relaxed).max(64)];
        blake3::Hasher::new().finalize_xof().fill(&mut bytes);
        // Bypass the concurrency limit, whose permits may all be held by stuck writes.
        let store = &self.inner.store;
        let probe = async {
            let put = store.put(&path, PutPayload::from(bytes)).await;
            put.map_err(Error::of("write", &key))?;
            // If this fails, the next probe replaces the object.
            drop(self.deleter().delete(&path).await);
            rejected_bytes.store(0, Ordering::Relaxed);
            // Clear the error of an earlier request, which an idle node would otherwise keep.
            self.inner.trouble.send_replace(self.doubt());
            Ok::<(), Error>(())
        };
        if !self.is_folder() {
            return probe.await;
        }
        let probed = tokio::time::timeout(FOLDER_PROBE_TIMEOUT, probe).await;
        probed.unwrap_or_else(|_| {
            Err(Error::Store {
                action: "write",
                key: key.clone(),
                said: "a test write timed out".to_owned(),
                remedy: None,
                class: Class::Away,
                is_archive: false,
            })
        })
    }

    /// Whether the store responds at all within `time_limit`. The request doesn't wait for the
    /// concurrency or bandwidth limits, so a busy link doesn't count as an outage.
    pub async fn responds_within(&self, time_limit: Duration) -> bool {
        let Ok(path) = self.path(keys::PING) else {
            return true;
        };
        let response = tokio::time::timeout(time_limit, self.inner.store.head(&path)).await;
        response.is_ok()
    }

    /// Remembers the size of a write if it failed because the store is full.
    pub(super) fn record_failed_write(&self, error: &Error, size_bytes: u64) {
        if error.is_full() {
            // The probe is held in memory.
            let size_bytes = usize::try_from(size_bytes.min(self.part_bytes())).unwrap_or(0);
            let rejected_bytes = &self.inner.health.rejected_bytes;
            rejected_bytes.fetch_max(size_bytes, Ordering::Relaxed);
        }
    }
}
