//! Pins keep a blob on disk until the catalogue refers to it.
//!
//! A blob's age protects it only from the regular sweep. An archived or retired original is deleted
//! at once, and a new video with the same content shares its file.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use protocol::id::BlobHash;

use super::Store;

/// The number of pins on each blob. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct Pins(Arc<Mutex<BTreeMap<BlobHash, usize>>>);

/// Keeps a blob from being deleted. Hold it until the local catalogue has the record that refers to
/// the blob.
#[derive(Debug)]
#[must_use = "the blob is unpinned when this is dropped"]
pub struct Pin {
    pins: Pins,
    hash: BlobHash,
}

/// The pins of several blobs.
#[derive(Debug)]
#[must_use = "the blobs are unpinned when this is dropped"]
pub struct PinSet {
    pub(super) _pins: Vec<Pin>,
}

impl Pin {
    pub const fn hash(&self) -> BlobHash {
        self.hash
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        let mut counts = self.pins.0.lock();
        let count = counts.remove(&self.hash).unwrap_or_default();
        if count > 1 {
            counts.insert(self.hash, count - 1);
        }
    }
}

impl Store {
    /// Pins a blob, which doesn't have to exist yet. Every function that adds or renews a blob calls
    /// this first, and returns the pin.
    pub(in crate::blob) fn pin(&self, hash: BlobHash) -> Pin {
        let pins = self.pins.clone();
        *pins.0.lock().entry(hash).or_default() += 1;
        Pin { pins, hash }
    }

    /// Whether the blob is pinned, or is a frame list that a caller holds.
    pub fn is_in_use(&self, hash: &BlobHash) -> bool {
        self.pins.0.lock().contains_key(hash) || self.frame_lists.is_in_use(hash)
    }
}
