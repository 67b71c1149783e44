//! Writes a marker object (the mark) into the origin, to detect an unmounted or different origin.
//!
//! Without a mark, an unmounted folder looks like an empty origin, and a different bucket like a
//! new one. Each mark is a UUID that is greater than the one before. A mark older than the last one
//! this node saw means that the folder hidden under the mount point was written to by mistake.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use bytes::Bytes;
use parking_lot::Mutex;
use protocol::id::ClusterId;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tracing::{info, warn};
use uuid::Uuid;

use super::keys::mark as key;
use super::{Error, Headers, Origin, Scope};

/// Maximum size of a mark object.
const BYTES_MAX: u64 = 4096;

/// First line of the mark in an origin that was accepted although objects may be missing.
const INCOMPLETE: &str = "What is missing here is to be rendered again.\n";

const HEADERS: Headers = Headers {
    content_type: "text/plain",
    cache_control: "no-store",
};

/// The last mark that this node has seen.
#[derive(Debug, Default)]
pub(super) struct MarkCache {
    /// File that stores the mark across restarts; `None` in tests.
    file: Option<PathBuf>,
    seen: Mutex<Option<Seen>>,
    doubt: watch::Sender<Option<String>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Seen {
    cluster: String,
    url: String,
    mark: Uuid,
}

impl MarkCache {
    /// Loads the last mark from `file`. An unreadable file counts as missing, and the origin is
    /// then judged by its other objects.
    pub(super) fn open(file: PathBuf) -> Self {
        let text = std::fs::read(&file).ok();
        let seen = text.and_then(|text| serde_json::from_slice(&text).ok());
        Self {
            file: Some(file),
            seen: Mutex::new(seen),
            doubt: watch::Sender::default(),
        }
    }

    /// When the last mark was written. A version 7 UUID begins with 48 bits of milliseconds.
    pub(super) fn marked_at(&self) -> Option<Timestamp> {
        let seen = self.seen.lock();
        let millis = i64::try_from(seen.as_ref()?.mark.as_u128() >> 80).ok()?;
        Some(Timestamp::from_millis(millis))
    }

    fn keep(&self, seen: Seen) {
        let mut standing = self.seen.lock();
        if standing.as_ref() == Some(&seen) {
            return;
        }
        if let Some(file) = &self.file
            && let Err(error) = write(file, &seen)
        {
            warn!(%error, file = %file.display(), "cannot save the origin's marker");
        }
        *standing = Some(seen);
    }
}

fn write(file: &std::path::Path, seen: &Seen) -> io::Result<()> {
    let mut draft = tempfile::NamedTempFile::new_in(file.parent().unwrap_or(file))?;
    serde_json::to_writer(&mut draft, seen)?;
    draft.as_file().sync_all()?;
    draft.persist(file)?;
    Ok(())
}

impl Origin {
    /// Reads the mark of `cluster`.
    ///
    /// # Errors
    /// The store fails.
    pub async fn mark(&self, cluster: ClusterId) -> Result<Option<Uuid>, Error> {
        match self.get(&key(cluster), BYTES_MAX).await {
            Ok(bytes) => {
                let text = String::from_utf8_lossy(&bytes);
                let word = text.split_whitespace().next_back();
                Ok(word.and_then(|word| word.parse().ok()))
            }
            Err(Error::NotFound { .. } | Error::TooLarge { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The newest mark of `cluster` that this node has seen at this URL.
    pub fn remembered(&self, cluster: ClusterId) -> Option<Uuid> {
        let seen = self.inner.memory.seen.lock();
        let seen = seen.as_ref()?;
        let here = seen.cluster == cluster.to_string() && seen.url == self.inner.url;
        here.then_some(seen.mark)
    }

    /// Remembers that this is the origin of `cluster`, with the given `mark`.
    pub fn remember(&self, cluster: ClusterId, mark: Uuid) {
        self.inner.memory.keep(Seen {
            cluster: cluster.to_string(),
            url: self.inner.url.clone(),
            mark,
        });
        self.set_doubt(None);
    }

    /// Writes the mark of `cluster`. Everything that the cluster has published must be in this
    /// origin.
    ///
    /// # Errors
    /// The store fails.
    pub async fn write_mark(&self, cluster: ClusterId) -> Result<(), Error> {
        let mark = self.newer_mark(cluster);
        let markers = self.with_scope(Scope::Markers);
        markers.put_mark(cluster, mark, "").await?;
        self.remember(cluster, mark);
        Ok(())
    }

    /// Makes this the origin of `cluster` although published objects may be missing. The other
    /// nodes find the mark, and the leader schedules missing renditions again. Returns the clusters
    /// from which the origin was taken over.
    ///
    /// # Errors
    /// The store fails.
    pub async fn accept(&self, cluster: ClusterId) -> Result<BTreeSet<ClusterId>, Error> {
        let mark = self.newer_mark(cluster);
        let markers = self.with_scope(Scope::Markers);
        // The order matters. Another cluster would mark an origin without any marker again.
        markers.put_mark(cluster, mark, INCOMPLETE).await?;
        Box::pin(self.remove_other_markers(cluster)).await
    }

    /// Whether the origin was accepted and has not been checked for missing objects yet.
    ///
    /// # Errors
    /// The store fails.
    pub async fn is_incomplete(&self, cluster: ClusterId) -> Result<bool, Error> {
        match self.get(&key(cluster), BYTES_MAX).await {
            Ok(bytes) => Ok(bytes.starts_with(INCOMPLETE.as_bytes())),
            Err(error) if error.is_not_found() => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Records that all missing objects are known to the catalogue.
    ///
    /// # Errors
    /// The store fails.
    pub async fn set_complete(&self, cluster: ClusterId) -> Result<(), Error> {
        match self.remembered(cluster) {
            Some(mark) => self.put_mark(cluster, mark, "").await,
            None => Ok(()),
        }
    }

    /// Creates a mark that is newer than any that this node has seen.
    fn newer_mark(&self, cluster: ClusterId) -> Uuid {
        let after = self
            .remembered(cluster)
            .map_or(0, |mark| mark.as_u128() + 1);
        // Keep marks increasing even if an earlier one came from a clock that was ahead.
        Uuid::from_u128(Uuid::now_v7().as_u128().max(after))
    }

    async fn put_mark(&self, cluster: ClusterId, mark: Uuid, front: &str) -> Result<(), Error> {
        let text =
            format!("{front}Cluster {cluster} publishes here, and knows it by this mark: {mark}\n");
        self.put_with(&key(cluster), Bytes::from(text), HEADERS)
            .await
            .map(drop)
    }

    /// Returns the reason to suspect that this is not the cluster's origin, as complete sentences
    /// without the final full stop. While there is one, nothing is published to the origin or
    /// deleted from it.
    pub fn doubt(&self) -> Option<String> {
        self.inner.memory.doubt.borrow().clone()
    }

    pub fn set_doubt(&self, doubt: Option<String>) {
        self.inner.memory.doubt.send_if_modified(|standing| {
            let changes = *standing != doubt;
            if changes {
                if let Some(doubt) = &doubt {
                    warn!("{doubt}");
                } else {
                    info!(
                        url = self.url(),
                        "found the cluster's marker in the origin again"
                    );
                }
                self.inner.trouble.send_replace(doubt.clone());
            }
            *standing = doubt;
            changes
        });
    }

    /// Why an object that was not found may exist in the cluster's real origin, as a clause. Reads
    /// the mark of a folder, which may have been unmounted since the last periodic check.
    pub(crate) async fn reason_to_doubt_missing(&self) -> Option<String> {
        let problem = self.read_problem();
        if problem.is_some() || !self.is_folder() {
            return problem;
        }
        match self.has_its_mark().await {
            Ok(Some(false)) => Some(format!("the origin at {} is not mounted", self.url())),
            Ok(_) => None,
            Err(error) => Some(error.reason()),
        }
    }

    /// Whether the origin still has the last mark that this node has seen, or a newer one; `None`
    /// if it has seen none.
    ///
    /// # Errors
    /// The store fails.
    pub(super) async fn has_its_mark(&self) -> Result<Option<bool>, Error> {
        let seen = self.inner.memory.seen.lock().clone();
        let Some(seen) = seen.filter(|seen| seen.url == self.inner.url) else {
            return Ok(None);
        };
        let Ok(cluster) = seen.cluster.parse() else {
            return Ok(None);
        };
        let mark = self.mark(cluster).await?;
        Ok(Some(mark.is_some_and(|mark| mark >= seen.mark)))
    }
}
