//! Pure: the messages with which a node checks another node's copies of originals for a user.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::id::BlobHash;
use crate::time::Timestamp;

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Request {
    pub blobs: Vec<BlobHash>,
    /// Whether the copies are read and repaired. Otherwise, only their times are returned.
    pub reads: bool,
    /// The name of a hash algorithm. If set, the node only computes that checksum of the first blob.
    #[since(6)]
    pub digest: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Response {
    /// One for each requested blob, in the same order.
    pub copies: Vec<Checked>,
    /// The requested checksum, if the original could be read.
    #[since(6)]
    pub digest: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Checked {
    pub result: CopyResult,
    pub verified_at: Option<Timestamp>,
}

/// What a verification found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum CopyResult {
    /// Reading it wasn't requested, or it has been removed meanwhile.
    #[default]
    NotRead = 0,
    Intact = 1,
    /// It was damaged or missing, and was restored from another copy.
    Repaired = 2,
    /// It is damaged or missing, and no other copy could repair it.
    Damaged = 3,
    /// Its node or archive didn't respond.
    Offline = 4,
    /// It has the right size, but wasn't read: it is in Glacier, or only a check was requested.
    SizeChecked = 5,
}
