//! Archives: buckets and folders that store originals outside the nodes.
//!
//! The catalogue says which copies are due. `service` gives each folder of an archive to one node,
//! which writes and verifies its files in batches. Restores and ranged reads need no code here,
//! because the blob store reads an archive like any other bucket.

pub mod accept;
mod batch;
mod checkpoint;
mod cold;
mod copy;
mod leader;
pub mod manifest;
pub mod marker;
pub(crate) mod read_back;
#[cfg(test)]
mod recovery_tests;
mod rename;
mod salvage;
mod scrub;
mod service;
#[cfg(test)]
mod simulation;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) use batch::{Batch, Task};
use bytes::Bytes;
use catalog::Catalog;
use catalog::archive::{ArchiveCopy, CopyState, Tier};
use catalog::library::video::Video;
use coordinator::raft::Handle;
pub(crate) use copy::Cluster;
pub(crate) use leader::urgency;
use node_base::config;
use parking_lot::{Mutex, MutexGuard};
use protocol::chunk_hashes::ChunkHashes;
use protocol::cluster::node_status::ArchiveReport;
use protocol::id::{BlobHash, VideoId};
use protocol::upload::{FileState, Layout};
pub use service::{Options, run};
use tokio::sync::Semaphore;

use crate::blob::bucket::{self, Object};
pub use crate::deletion_guard::archive::Announcements;
use crate::origin::{self, ObjectStream, Origin};

/// The folder in an archive for everything that isn't an original or a checksum file.
pub const OWN_FOLDER: &str = ".reelmesh";
/// Files that a node copies to one archive at once. A tape gets one at a time.
const FILES_AT_ONCE: usize = 4;

/// The archives that this node is configured for. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Archives {
    targets: Arc<BTreeMap<String, Arc<Target>>>,
    catalog: Handle,
}

/// One archive, and this node's work on it.
#[derive(Debug)]
pub struct Target {
    pub section: config::Archive,
    pub store: Origin,
    turns: Semaphore,
    /// Held while this node reads or writes its checkpoint.
    checkpointing: tokio::sync::Mutex<()>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The ID in its marker, while this node can read it and the catalogue agrees.
    id: Option<String>,
    /// Whether an administrator has removed it from the catalogue.
    is_removed: bool,
    /// Why this node can't read it, or must not change it.
    obstacle: Option<String>,
    /// Why the last work on each folder failed. Restores use folder 0.
    failures: BTreeMap<u64, String>,
    /// The bytes that are done of each file in progress.
    transfers: BTreeMap<BlobHash, u64>,
    /// Originals whose copy turned out to be missing, wrong or frozen when it was read.
    suspects: BTreeSet<VideoId>,
    /// Whether this node may have written files since its last checkpoint.
    needs_checkpoint: bool,
}

/// The part of a [`bucket::Object`] that is specific to archives.
#[derive(Debug, Clone)]
pub struct Archived {
    target: Arc<Target>,
    video: VideoId,
    blob: BlobHash,
    is_restoring: bool,
}

/// Shows a transfer in the node's status report until it is dropped.
#[derive(Debug)]
pub struct Progress {
    target: Arc<Target>,
    blob: BlobHash,
}

impl Archives {
    /// `stores` has each `[[archive]]` section that applies to this node, with its opened store.
    pub fn new(
        catalog: Handle,
        stores: impl IntoIterator<Item = (config::Archive, Origin)>,
    ) -> Self {
        let targets = stores
            .into_iter()
            .map(|(section, store)| (section.name.clone(), Arc::new(Target::new(section, store))));
        Self {
            targets: Arc::new(targets.collect()),
            catalog,
        }
    }

    /// The archive called `name`, even if this node can't read it.
    pub fn configured(&self, name: &str) -> Option<&Arc<Target>> {
        self.targets.get(name)
    }

    /// The archive called `name`, while this node can read it.
    pub fn mounted(&self, name: &str) -> Option<&Arc<Target>> {
        self.targets.get(name).filter(|it| it.state().id.is_some())
    }

    /// For this node's status report.
    pub fn reports(&self) -> Vec<ArchiveReport> {
        let reports = self
            .targets
            .iter()
            .filter(|(_, target)| !target.state().is_removed)
            .map(|(name, target)| {
                let state = target.state();
                ArchiveReport {
                    name: name.clone(),
                    problem: state
                        .obstacle
                        .iter()
                        .chain(state.failures.values())
                        .next()
                        .cloned(),
                    is_blocked: state.obstacle.is_some(),
                    transfers: state.transfers.clone().into_iter().collect(),
                }
            });
        reports.collect()
    }

    /// The file in an archive from which this node can read an original now.
    pub(crate) fn object(&self, hash: &BlobHash) -> Option<Object> {
        if self.targets.is_empty() {
            return None;
        }

        self.catalog.read(|catalog| {
            catalog.originals_of_blob(hash).find_map(|video| {
                video
                    .readable_archive_copies()
                    .find_map(|copy| self.object_of(catalog, video, copy))
            })
        })
    }

    /// The intact files to read after `failed` has failed. A cold archive is no fallback, because a
    /// second restore costs money.
    pub(crate) fn fallbacks(&self, hash: &BlobHash, failed: &Object) -> Vec<Object> {
        let archive = failed.archived.as_ref().map(Archived::archive);

        let mut objects = self.online_objects(hash, CopyState::Online);
        objects.retain(|object| {
            object.key != failed.key || object.archived.as_ref().map(Archived::archive) != archive
        });
        objects
    }

    /// The files of an original in online archives, with the damaged ones last.
    pub(crate) fn written_objects(&self, hash: &BlobHash) -> Vec<Object> {
        let mut objects = self.online_objects(hash, CopyState::Online);
        objects.extend(self.online_objects(hash, CopyState::Damaged));
        objects
    }

    fn online_objects(&self, hash: &BlobHash, state: CopyState) -> Vec<Object> {
        let mut objects = Vec::new();

        self.catalog.read(|catalog| {
            for video in catalog.originals_of_blob(hash) {
                for copy in video.archive_copies().filter(|copy| copy.state == state) {
                    let target = self.targets.get(&copy.archive);
                    if target.is_some_and(|target| !target.section.is_cold()) {
                        objects.extend(self.object_of(catalog, video, copy));
                    }
                }
            }
        });

        objects
    }

    fn object_of(&self, catalog: &Catalog, video: &Video, copy: &ArchiveCopy) -> Option<Object> {
        let target = self.mounted(&copy.archive)?;

        Some(Object {
            bucket: target.store.clone(),
            key: catalog.archive_key(copy)?,
            state: FileState {
                size_bytes: video.size_bytes,
                modified_ns: 0,
            },
            archived: Some(Archived {
                target: Arc::clone(target),
                video: video.id,
                blob: video.blob?,
                is_restoring: video.tier() == Tier::Restoring,
            }),
        })
    }
}

impl Target {
    fn new(section: config::Archive, store: Origin) -> Self {
        let is_tape = store.is_tape();
        Self {
            section,
            store,
            turns: Semaphore::new(if is_tape { 1 } else { FILES_AT_ONCE }),
            checkpointing: tokio::sync::Mutex::default(),
            state: Mutex::default(),
        }
    }

    /// Never read the catalogue while holding this, because readers of the catalogue take it too.
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Whether this node can read the archive, and its cluster owns it.
    pub fn is_writable(&self) -> bool {
        let state = self.state();
        state.id.is_some() && state.obstacle.is_none()
    }

    fn set_failure(&self, folder: u64, failure: Option<String>) {
        let failures = &mut self.state().failures;
        match failure {
            Some(text) => failures.insert(folder, text),
            None => failures.remove(&folder),
        };
    }

    fn progress(self: &Arc<Self>, blob: BlobHash) -> Progress {
        let progress = Progress {
            target: Arc::clone(self),
            blob,
        };
        progress.set(0);
        progress
    }
}

impl Archived {
    /// Checks the response to a read. Starts thawing a frozen file if it is being restored.
    pub(crate) async fn check(
        &self,
        object: &Object,
        response: Result<ObjectStream, origin::Error>,
    ) -> Result<ObjectStream, bucket::Error> {
        match response {
            Ok(found) if found.size_bytes == object.state.size_bytes => Ok(found),
            Ok(_) => {
                self.suspect();
                Err(bucket::Error::Changed)
            }
            Err(error) => {
                if error.is_archived() && self.is_restoring {
                    let failure = object.bucket.thaw(&object.key).await.err();
                    let text = |it: origin::Error| {
                        format!("cannot restore {}: {}", object.key, it.reason())
                    };
                    self.target.set_failure(0, failure.map(text));
                } else if !error.is_outage() {
                    self.suspect();
                }
                Err(error.into())
            }
        }
    }

    /// The name of its archive.
    pub(crate) fn archive(&self) -> &str {
        &self.target.section.name
    }

    /// Has the copy verified.
    pub(crate) fn suspect(&self) {
        self.target.state().suspects.insert(self.video);
    }

    pub(crate) fn progress(&self) -> Progress {
        self.target.progress(self.blob)
    }

    pub(crate) async fn chunk_hashes(&self, object: &Object) -> Option<Bytes> {
        let size_bytes = ChunkHashes::encoded_bytes(Layout::new(object.state.size_bytes)?);
        let key = chunk_hashes_key(&object.key);
        object.bucket.get(&key, size_bytes).await.ok()
    }
}

impl Progress {
    pub(crate) fn set(&self, done_bytes: u64) {
        self.target.state().transfers.insert(self.blob, done_bytes);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.target.state().transfers.remove(&self.blob);
    }
}

/// Where the chunk hashes of the file at `key` are, which let a job verify the ranges it reads.
pub(crate) fn chunk_hashes_key(key: &str) -> String {
    format!("{OWN_FOLDER}/chunks/{key}")
}
