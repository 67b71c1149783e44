//! The frame lists that this process has recently stored or read.
//!
//! A growing sequence gets a new list about once a second, so the sweep checks these files far more
//! often than other originals. A decoded list that a caller still holds keeps its file on disk.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use protocol::id::BlobHash;
use protocol::sequence::list::FrameList;

/// Number of frames in the cached lists that no caller holds. Each takes 72 bytes.
const CACHED_FRAMES: usize = 1_000_000;
/// A list that hasn't been used for this long is left to the regular sweep.
const FORGET_AFTER: Duration = Duration::from_mins(10);

/// Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct FrameLists(Arc<Mutex<BTreeMap<BlobHash, Entry>>>);

#[derive(Debug)]
struct Entry {
    decoded: Option<Arc<FrameList>>,
    used_at: Instant,
}

impl Entry {
    fn is_in_use(&self) -> bool {
        self.decoded
            .as_ref()
            .is_some_and(|list| Arc::strong_count(list) > 1)
    }
}

impl FrameLists {
    /// The decoded list, if it is cached.
    pub(crate) fn get(&self, hash: &BlobHash) -> Option<Arc<FrameList>> {
        let mut entries = self.0.lock();
        let entry = entries.get_mut(hash)?;
        entry.used_at = Instant::now();
        entry.decoded.clone()
    }

    /// Caches a decoded list, and returns the instance that all callers share.
    pub(crate) fn insert(&self, hash: BlobHash, list: Arc<FrameList>) -> Arc<FrameList> {
        let mut entries = self.0.lock();
        let known = entries.remove(&hash).and_then(|entry| entry.decoded);
        let list = known.unwrap_or(list);
        let mut unused: Vec<_> = entries.values_mut().filter(|it| !it.is_in_use()).collect();
        unused.sort_by_key(|entry| entry.used_at);
        let mut frames = list.frames.len();
        for entry in unused.into_iter().rev() {
            frames += entry.decoded.as_ref().map_or(0, |it| it.frames.len());
            entry.decoded.take_if(|_| frames > CACHED_FRAMES);
        }
        let (decoded, used_at) = (Some(Arc::clone(&list)), Instant::now());
        entries.insert(hash, Entry { decoded, used_at });
        list
    }

    /// Records that a list has entered the store.
    pub(super) fn record(&self, hash: BlobHash) {
        let (decoded, used_at) = (None, Instant::now());
        self.0
            .lock()
            .entry(hash)
            .or_insert(Entry { decoded, used_at });
    }

    pub(super) fn forget(&self, hash: &BlobHash) {
        self.0.lock().remove(hash);
    }

    pub(crate) fn is_in_use(&self, hash: &BlobHash) -> bool {
        self.0.lock().get(hash).is_some_and(Entry::is_in_use)
    }

    /// Forgets the lists that are idle, and returns the others.
    pub(crate) fn recent(&self) -> Vec<BlobHash> {
        let mut entries = self.0.lock();
        entries.retain(|_, entry| entry.is_in_use() || entry.used_at.elapsed() < FORGET_AFTER);
        entries.keys().copied().collect()
    }
}

/// Whether the file starts like a frame list. Blocks on the disk.
pub(crate) fn is_frame_list(file: &File) -> bool {
    let mut start = [0; FrameList::MAGIC.len()];
    file.read_exact_at(&mut start, 0).is_ok() && start == *FrameList::MAGIC
}
