//! Records which backups descend from this copy of the catalogue. Only those are ever deleted.
//!
//! The record is beside the Raft log, so that it is rolled back and cloned with the catalogue. A node
//! that finds a newer backup than it has recorded starts a new series, and leaves the old one alone.

use std::fs;
use std::path::{Path, PathBuf};

use protocol::id::BlobHash;
use serde::{Deserialize, Serialize};
use tracing::warn;

/// Consecutive backups of one node in one destination.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Series {
    /// Sequence number of its first backup.
    pub first: u64,
    /// Names of its last two backups. The newer one is recorded before it is written, so it may not
    /// exist.
    pub recent: Vec<String>,
}

impl Series {
    /// The record's path for the backups in `destination`.
    pub(super) fn path(data_dir: &Path, destination: &str) -> PathBuf {
        let hash = BlobHash::of(destination.as_bytes()).to_string();
        data_dir.join(format!("raft/backups-{}.json", &hash[..16]))
    }

    /// An unreadable record counts as empty, which deletes nothing.
    pub(super) fn load(path: &Path) -> Self {
        let bytes = fs::read(path).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// The series to which the backup `number` will belong, if `newest` is the last stored one.
    pub(super) fn continued(self, newest: Option<String>, number: u64) -> Self {
        let previous = newest.filter(|name| self.recent.contains(name));

        Self {
            first: if previous.is_some() {
                self.first
            } else {
                number
            },
            recent: previous.into_iter().collect(),
        }
    }

    /// Durably adds the backup `name`. A full data disk must not stop backups to other storage, so a
    /// failure only ends the series.
    pub(super) fn record(mut self, path: &Path, name: String) {
        self.recent.push(name);
        let bytes = serde_json::to_vec(&self).expect("it has no maps");

        let written = durable::create_dir_all(path.parent().unwrap_or(path), 0o700)
            .and_then(|()| durable::replace(path, &bytes, 0o666));
        if let Err(error) = written {
            warn!(path = %path.display(), %error, "cannot record a backup, so it will never expire");
        }
    }
}
