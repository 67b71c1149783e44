//! Pure: computes all hashes that identify a file in one pass.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use catalog::library::relink::Fingerprint;
use node_storage::blob::file_hash::FileHasher;
use protocol::id::BlobHash;

use super::essence::EssenceHasher;

/// Computes the hashes of a [`Fingerprint`], other than the content hash.
#[derive(Debug)]
pub(super) struct Fingerprinter {
    size_bytes: u64,
    essence: EssenceHasher,
    prefix: Option<FileHasher>,
}

impl Fingerprinter {
    /// `previous_bytes` is the size of the previous file at this path. The essence hash leaves out
    /// the ranges in `timecode`.
    pub(super) fn new(
        size_bytes: u64,
        previous_bytes: Option<u64>,
        timecode: Vec<Range<u64>>,
    ) -> Self {
        let prefix_bytes = previous_bytes.filter(|bytes| *bytes < size_bytes);
        Self {
            size_bytes,
            essence: EssenceHasher::new(size_bytes, timecode),
            prefix: prefix_bytes.map(FileHasher::new),
        }
    }

    /// Adds the next bytes of the file.
    pub(super) fn update(&mut self, bytes: &[u8]) {
        self.essence.update(bytes);
        if let Some(prefix) = &mut self.prefix {
            prefix.update(bytes);
        }
    }

    pub(super) fn finish(self, hash: BlobHash) -> Fingerprint {
        let essence = self.essence.finish();
        let prefix = self.prefix.and_then(FileHasher::finish);
        Fingerprint {
            hash,
            essence: essence.map_or(hash, |essence| essence.hash),
            essence_end: essence.map_or(self.size_bytes, |essence| essence.end),
            prefix: prefix.map(|(hash, _)| hash),
        }
    }
}
