//! Pure: the messages with which a node checks another node's copies of originals for a user.

use crate::Record;
use crate::http::storage::verify::CopyResult;
use crate::id::BlobHash;
use crate::time::Timestamp;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Request {
    pub blobs: Vec<BlobHash>,
    /// Whether the copies are read and repaired. Otherwise, only their times are returned.
    pub reads: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Response {
    /// One for each requested blob, in the same order.
    pub copies: Vec<Checked>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Checked {
    pub result: CopyResult,
    pub verified_at: Option<Timestamp>,
}
