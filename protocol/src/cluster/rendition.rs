//! Pure: the messages with which a node reads another node's local renditions.
//!
//! Each stream carries one [`ReadFile`], and one [`FileResponse`] followed by the bytes.

use crate::Record;
use crate::id::BlobHash;

/// Maximum size of a message in bytes.
pub const MESSAGE_MAX: usize = 1024;

/// Requests up to `length` bytes of a rendered file.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ReadFile {
    /// Its key in the origin.
    pub key: String,
    pub offset: u64,
    pub length: u64,
    /// The fingerprint of a published generation. A file without a hash in its name is then sent
    /// only from a complete copy with that fingerprint.
    pub fingerprint: Option<BlobHash>,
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
