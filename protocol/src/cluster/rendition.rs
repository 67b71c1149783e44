//! Pure: the messages with which a node reads another node's local renditions.
//!
//! Each stream carries one [`ReadFile`], and one [`FileResponse`] followed by the bytes.

use crate::Record;
use crate::cluster::bandwidth::Class;
use crate::id::BlobHash;

/// Maximum size of a message in bytes.
pub const MESSAGE_MAX: usize = 1024;

/// The size of the blocks in which a site fetches and caches large files.
pub const BLOCK_BYTES: u64 = 1 << 20;

/// Requests up to `length` bytes of a rendered file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ReadFile {
    /// Its key in the origin.
    pub key: String,
    pub offset: u64,
    pub length: u64,
    /// The fingerprint of a published generation. A file without a hash in its name is then sent
    /// only from a complete copy with that fingerprint.
    pub fingerprint: Option<BlobHash>,
    /// If set, the node fetches the file for its site with this priority, unless it has done so
    /// before. The range is then the whole file or one block.
    #[since(6)]
    pub fetch: Option<Class>,
}

impl ReadFile {
    pub const fn range(&self) -> std::ops::Range<u64> {
        self.offset..self.offset.saturating_add(self.length)
    }
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum FileResponse {
    Missing,
    /// The file has `size_bytes`, of which `length` follow.
    Found {
        size_bytes: u64,
        length: u64,
    },
}
