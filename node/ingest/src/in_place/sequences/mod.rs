//! Keeps the frame lists of in-place image sequences up to date.
//!
//! The node that lists the storage does this. It keeps no state of its own, so another node can take
//! over at any time.

mod hash;
mod list;
mod lists;
pub(super) mod objects;
mod replace;
mod sync;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use coordinator::raft;
use node_base::listing::filter::Filter;
use node_base::listing::frames::FrameFilter;
use node_base::runtime::now;
use node_storage::blob::Fetcher;
use node_storage::sequence::{ProposeError, Reader};
use parking_lot::Mutex;
use protocol::id::{BlobHash, VideoId};
use protocol::time::{Span, Timestamp};
use tokio::time::Instant;
use tracing::debug;

use self::lists::Lists;
use super::hash::Hasher;
use super::work_sharing::{Shard, Sharding};
use super::{Bucket, Options, Source};
use crate::render_folder::{Key, Listed, POLL_BUDGET, POLL_EVERY, RenderFolder};

/// Interval between comparisons with the catalogue, which find lists that were lost or restored.
const REFRESH_EVERY: Span = Span::from_secs(30);
/// Interval between listings of a prefix of a bucket that has changed recently.
const PREFIX_EVERY: Span = Span::from_secs(10);
/// How long a prefix counts as recently changed.
const PREFIX_ACTIVE_FOR: Span = Span::from_secs(1800);

/// Why a sequence can't be updated, in full sentences.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("It can't be synced with the library: {0}.")]
    Catalog(#[from] raft::Error),
    #[error("Its frame list is unavailable: {0}.")]
    Load(#[from] node_storage::sequence::Error),
    #[error("Its frame list can't be replaced: {0}.")]
    Save(#[from] ProposeError),
    #[error("{0}")]
    Refused(String),
}

/// What this task and the scan for ordinary files tell each other.
#[derive(Debug, Default)]
pub(super) struct Shared {
    /// The sequences in the last listing of a whole bucket, until this task takes them.
    pub(super) objects: Option<Listed>,
    /// Total size of a bucket's ordinary videos, which count towards its read budget first.
    pub(super) video_bytes: u64,
    pub(super) warnings: Vec<String>,
}

#[derive(Debug)]
enum Storage {
    Folder { root: PathBuf, speed_bytes: u64 },
    Bucket(Bucket),
}

/// Follows the sequences of one storage.
#[derive(Debug)]
pub(super) struct Sequences {
    name: String,
    project: Option<String>,
    filter: Filter,
    storage: Storage,
    turn: Sharding,
    lists: Lists,
    shared: Arc<Mutex<Shared>>,
    unhashed: hash::Queue,
    /// When each sequence last lacked hashes, so that an upload could not be matched to it.
    unhashed_at: BTreeMap<VideoId, Timestamp>,
    folder: RenderFolder,
    /// The list of each sequence when this node last compared it with the files.
    synced: BTreeMap<Key, Option<BlobHash>>,
    /// `None` while another node lists the storage.
    refreshed_at: Option<Timestamp>,
    prefixes_listed_at: Timestamp,
}

impl Sequences {
    pub(super) fn new(
        options: &Options,
        turn: Sharding,
        originals: Fetcher,
        shared: Arc<Mutex<Shared>>,
    ) -> Self {
        let storage = match &options.source {
            Source::Folder(folder) => Storage::Folder {
                root: folder.root.clone(),
                speed_bytes: folder.speed_bytes,
            },
            Source::Bucket(bucket) => Storage::Bucket(bucket.clone()),
        };
        let catalog = turn.catalog.clone();
        Self {
            name: options.name.clone(),
            project: options.project.clone(),
            filter: options.filter.clone(),
            storage,
            turn,
            lists: Lists {
                catalog,
                reader: Reader::new(originals),
            },
            shared,
            unhashed: Arc::default(),
            unhashed_at: BTreeMap::new(),
            folder: RenderFolder::default(),
            synced: BTreeMap::new(),
            refreshed_at: None,
            prefixes_listed_at: Timestamp::default(),
        }
    }

    /// Never completes.
    pub(super) async fn run(mut self) {
        let (hasher, lists, queue) = (
            self.hasher(),
            self.lists.clone(),
            Arc::clone(&self.unhashed),
        );
        let hashing = async {
            if let Some(hasher) = hasher {
                hash::run(hasher, lists, queue).await;
            }
        };
        let work = async {
            loop {
                let began = Instant::now();
                self.step(now()).await;
                tokio::time::sleep_until(began + POLL_EVERY).await;
            }
        };
        tokio::join!(work, hashing);
    }

    /// `None` for a bucket, where hashing would download every frame a second time.
    fn hasher(&self) -> Option<Hasher> {
        let Storage::Folder { root, speed_bytes } = &self.storage else {
            return None;
        };
        Some(Hasher {
            folder: self.name.clone(),
            root: root.clone(),
            speed_bytes: *speed_bytes,
            catalog: self.lists.catalog.clone(),
            blobs: self.lists.reader.originals().store().clone(),
            turn: self.turn.clone(),
            questions: Arc::default(),
        })
    }

    pub(super) async fn step(&mut self, now: Timestamp) {
        let is_ready = self
            .filter
            .frames
            .as_ref()
            .is_some_and(FrameFilter::is_ready);
        let warnings = if !is_ready || !self.turn.share(now).is_some_and(Shard::is_first) {
            self.refreshed_at = None;
            Vec::new()
        } else {
            if let Err(error) = self.poll(now).await {
                debug!(%error, "cannot update the image sequences of a storage");
            }
            self.folder.problems()
        };
        self.shared.lock().warnings = warnings;
    }

    async fn poll(&mut self, now: Timestamp) -> Result<(), Error> {
        if self.refreshed_at.is_none() {
            // Another node may have changed the lists since this one last saw them.
            self.lists.catalog.linearize().await?;
            self.synced.clear();
            self.folder = match &self.storage {
                Storage::Folder { root, .. } => {
                    RenderFolder::new(root.clone(), self.filter.clone())
                }
                Storage::Bucket(_) => RenderFolder::default(),
            };
        }
        if self
            .refreshed_at
            .is_none_or(|at| now < at || now.since(at) >= REFRESH_EVERY)
        {
            self.refresh(now);
            Box::pin(self.replace_with_uploads(now)).await;
        }
        self.list_bucket(now).await;
        if !self.folder.poll(now).await {
            return Ok(());
        }
        let began = Instant::now();
        for key in self.folder.due(now) {
            let result = Box::pin(self.sync(&key, now)).await;
            let result = result.map_err(|error| error.to_string());
            self.folder.finish(&key, result, now);
            if began.elapsed() > POLL_BUDGET {
                break;
            }
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Revisits the sequences whose list this node hasn't compared yet, or no running node has.
    fn refresh(&mut self, now: Timestamp) {
        self.refreshed_at = Some(now);
        let outdated: Vec<Key> = self.lists.catalog.read(|all| {
            let outdated = all.sequences_in_storage(&self.name).filter_map(|video| {
                let sequence = video.sequence()?;
                let (folder, pattern) = (sequence.folder.clone(), sequence.pattern.clone());
                let key = Key { folder, pattern };
                let is_held = video.intact_copies().any(|it| self.turn.is_up(it, now));
                let is_lost = !is_held && !sequence.is_missing;
                (is_lost || self.synced.get(&key) != Some(&video.blob)).then_some(key)
            });
            outdated.collect()
        });
        for key in outdated {
            self.remember(&key);
            self.folder.revisit(&key, now);
        }
    }

    fn remember(&self, key: &Key) {
        if let Some(frames) = &self.filter.frames {
            frames.add_sequence(&key.folder, &key.pattern);
        }
    }

    /// Takes the last listing of the whole bucket, and lists the prefixes that changed recently.
    async fn list_bucket(&mut self, now: Timestamp) {
        let Storage::Bucket(bucket) = &self.storage else {
            return;
        };
        let whole = self.shared.lock().objects.take();
        if let Some(mut listed) = whole {
            for key in self.folder.shots.keys() {
                if !self.filter.skips(&key.path(0)) {
                    listed.entry(key.folder.clone()).or_default();
                }
            }
            self.folder.observe(listed, now);
            self.prefixes_listed_at = now;
        }
        if now.since(self.prefixes_listed_at) < PREFIX_EVERY {
            return;
        }
        self.prefixes_listed_at = now;
        let active = self.folder.shots.iter().filter(|(key, shot)| {
            let is_recent = now.since(shot.tracker.changed_at()) < PREFIX_ACTIVE_FOR;
            shot.is_live && is_recent && !key.folder.is_empty()
        });
        let mut folders: Vec<_> = active.map(|(key, _)| key.folder.clone()).collect();
        folders.dedup();
        for folder in folders {
            match objects::list(&bucket.origin, &folder, &self.filter).await {
                Ok(listed) => drop(self.folder.observe(listed, now)),
                Err(error) => debug!(folder, %error, "cannot list the frames in a bucket"),
            }
        }
    }
}
