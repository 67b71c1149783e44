//! Keeps the label files up to date with the catalogue.
//!
//! New originals and changed videos are handled first. A periodic scan covers existing data folders
//! and changes that have no effect of their own, such as a snapshot from the leader.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::time::Duration;

use catalog::Catalog;
use catalog::outcome::Effect;
use coordinator::raft::Handle;
use node_base::runtime::blocking;
use parking_lot::Mutex;
use protocol::id::{BlobHash, ClusterId, VideoId};
use tokio::sync::broadcast::error::RecvError;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::entries;
use crate::blob::{Error, Store};
use crate::deletion_guard::{found, revision};

/// Time between two checks for changes.
const POLL_EVERY: Duration = Duration::from_millis(500);
/// Time between two scans of all originals.
const SCAN_EVERY: Duration = Duration::from_mins(10);
/// After missed effects, the time between two scans for each original. A large upload can cause
/// that again and again, and its new originals get their labels without a scan.
const RESCAN_DELAY_EACH: Duration = Duration::from_millis(5);
/// Time between two scans while a label can't be written.
const RESCAN_AFTER_ERROR: Duration = Duration::from_mins(1);
/// Pause after an error, so that a failing disk doesn't flood the log.
const ERROR_PAUSE: Duration = Duration::from_secs(10);
/// Originals per step. It limits how long a scan delays the label of a new original.
const BATCH: usize = 64;

/// `view` must include the uploads that are waiting to sync. Scans pause while the disk has less
/// than `reserve_bytes` free.
pub async fn run(
    view: Handle,
    store: Store,
    cluster: ClusterId,
    reserve_bytes: u64,
    shutdown: CancellationToken,
) {
    let mut effects = view.effects();
    let changes = Mutex::new(Changes::default());
    let lock = || changes.lock();
    let collect = async {
        loop {
            match effects.recv().await {
                Ok(Effect::VideoChanged(video)) => {
                    lock().videos.insert(video);
                }
                Ok(Effect::AccessChanged) => lock().has_access_changed = true,
                Ok(_) => {}
                Err(RecvError::Lagged(_)) => lock().needs_scan = true,
                Err(RecvError::Closed) => return,
            }
        }
    };
    let write = async {
        let mut labeller = Labeller::new(view, store, cluster, reserve_bytes);
        let mut scanned_at = Instant::now();
        let mut interval = SCAN_EVERY;
        let mut has_failed = false;
        loop {
            let began = Instant::now();
            let mut changed = std::mem::take(&mut *lock());
            if changed.needs_scan {
                let originals = u32::try_from(labeller.written.len()).unwrap_or(u32::MAX);
                interval = interval.min(RESCAN_DELAY_EACH * originals);
            }
            changed.needs_scan = began >= scanned_at + interval;
            if changed.needs_scan {
                (scanned_at, interval, has_failed) = (began, SCAN_EVERY, false);
            } else if has_failed {
                interval = interval.min(RESCAN_AFTER_ERROR);
            }

            let result;
            (labeller, result) = blocking(move || {
                let result = labeller.step(changed);
                (labeller, result)
            })
            .await;
            let pause = match result {
                // Leave the disk to Raft and uploads at least half of the time.
                Ok(true) => began.elapsed(),
                Ok(false) => POLL_EVERY,
                Err(ref error) => {
                    warn!(%error, "cannot write the label files of originals");
                    ERROR_PAUSE
                }
            };
            // An idle step doesn't repeat the label that failed.
            if result.is_err() || !has_failed {
                has_failed = result.is_err();
                health::report("label files", result);
            }
            tokio::time::sleep(pause).await;
        }
    };
    let work = futures::future::join(collect, write);
    shutdown.run_until_cancelled(work).await;
}

/// The catalogue's changes since the last step.
#[derive(Debug, Default)]
pub(super) struct Changes {
    pub(super) videos: BTreeSet<VideoId>,
    /// Whether a project may have been renamed.
    pub(super) has_access_changed: bool,
    pub(super) needs_scan: bool,
}

pub(super) struct Labeller {
    view: Handle,
    store: Store,
    cluster: ClusterId,
    reserve_bytes: u64,
    videos: BTreeSet<VideoId>,
    /// New originals. They stay here until a video uses them.
    adopted: BTreeSet<BlobHash>,
    /// The originals that the current scan has not reached yet.
    unscanned: Vec<BlobHash>,
    needs_scan: bool,
    /// Fingerprint of the projects' names, restrictions and locks.
    projects: u64,
    /// Fingerprints of each original's hash and of the entries on disk. With them, only the first
    /// scan reads the label files.
    written: BTreeMap<u64, u64>,
    /// The revision that the labels on disk reflect, until the catalogue has reached it. The replica
    /// either catches up, or is found to be rolled back.
    awaited_revision: Option<u64>,
    /// Whether this process has seen a restored or rolled-back catalogue.
    has_lost_changes: bool,
}

impl Labeller {
    pub(super) fn new(view: Handle, store: Store, cluster: ClusterId, reserve_bytes: u64) -> Self {
        store.start_labelling();
        Self {
            projects: view.read(project_names),
            awaited_revision: Some(revision::of_store(&store, cluster)),
            has_lost_changes: false,
            view,
            store,
            cluster,
            reserve_bytes,
            videos: BTreeSet::new(),
            adopted: BTreeSet::new(),
            unscanned: Vec::new(),
            needs_scan: true,
            written: BTreeMap::new(),
        }
    }

    /// Updates one batch of labels, and returns whether more are queued. A label that fails is
    /// tried again by the next scan. Blocks on the disk.
    pub(super) fn step(&mut self, changes: Changes) -> Result<bool, Error> {
        self.videos.extend(changes.videos);
        self.needs_scan |= changes.needs_scan;

        let (reached, has_lost_changes) = self
            .view
            .read(|catalog| (catalog.revision(), catalog.has_lost_changes()));
        self.has_lost_changes |= has_lost_changes;
        self.needs_scan |= self
            .awaited_revision
            .take_if(|awaited| *awaited <= reached)
            .is_some();

        if changes.has_access_changed {
            let projects = self.view.read(project_names);
            self.needs_scan |= std::mem::replace(&mut self.projects, projects) != projects;
        }
        for hash in self.store.take_adopted() {
            self.written.remove(&fingerprint(&hash));
            self.adopted.insert(hash);
        }
        if self.needs_scan && self.unscanned.is_empty() {
            self.start_scan()?;
        }
        let mut batch: Vec<BlobHash> = self.view.read(|catalog| {
            let is_used = |hash: &BlobHash| catalog.originals_of_blob(hash).next().is_some();
            let adopted = self.adopted.extract_if(.., is_used).take(BATCH);
            let videos = std::iter::from_fn(|| self.videos.pop_first()).take(BATCH);
            // Attaching a subtitle file changes only its video.
            let changed = videos
                .flat_map(|id| {
                    catalog
                        .attachments(id)
                        .map(|attachment| attachment.file)
                        .chain([id])
                })
                .filter_map(|id| catalog.original(id)?.blob);
            adopted.chain(changed).collect()
        });
        let mut has_more = batch.len() >= BATCH || !self.videos.is_empty();
        if !self.unscanned.is_empty() && self.store.space()?.free_bytes >= self.reserve_bytes {
            let rest = self.unscanned.len().saturating_sub(BATCH);
            batch.extend(self.unscanned.drain(rest..));
            if rest == 0 {
                self.unscanned.shrink_to_fit();
            }
            has_more |= rest > 0 || self.needs_scan;
        }
        let mut result = Ok(has_more);
        for hash in &batch {
            if let Err(error) = self.update(hash) {
                result = Err(error);
            }
        }
        result
    }

    fn start_scan(&mut self) -> Result<(), Error> {
        let stored = self.store.list()?;
        let keys: BTreeSet<u64> = stored.iter().map(fingerprint).collect();
        self.written.retain(|key, _| keys.contains(key));
        self.adopted
            .retain(|hash| keys.contains(&fingerprint(hash)));
        (self.unscanned, self.needs_scan) = (stored, false);
        Ok(())
    }

    fn update(&mut self, hash: &BlobHash) -> Result<(), Error> {
        let current = self
            .view
            .read(|catalog| entries(catalog, self.cluster, hash));
        let (key, value) = (fingerprint(hash), fingerprint(&current));
        // The label of an unknown original is all that identifies it.
        if current.is_empty() || self.written.get(&key) == Some(&value) || !self.store.stores(hash)
        {
            return Ok(());
        }
        let is_first = self.written.remove(&key).is_none();
        let old = self.store.label(hash)?;
        let mut new = old.updated(self.cluster, &current);

        // The sweep doesn't find a lost file whose contents the catalogue knows from another one.
        let missing = old.missing_from(&current);
        if is_first && !missing.is_empty() {
            if self.awaited_revision.is_some() {
                return Ok(());
            }
            if self.has_lost_changes {
                new.files.retain(|entry| !missing.contains(entry));
                found::set_aside_uses(&self.store, hash, missing)
                    .map_err(Error::io("cannot set aside", &self.store.path(hash)))?;
            }
        }

        if new != old {
            self.store.write_label(hash, &new)?;
        }
        self.written.insert(key, value);
        Ok(())
    }
}

fn project_names(catalog: &Catalog) -> u64 {
    let projects = catalog.projects();
    let names: Vec<_> = projects
        .map(|project| {
            (
                project.id,
                &project.name,
                project.is_restricted,
                project.locked_until,
            )
        })
        .collect();
    fingerprint(&names)
}

fn fingerprint<T: Hash>(value: &T) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
