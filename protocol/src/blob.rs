//! Pure: the protocol that transfers originals between nodes, addressed by file hash.
//!
//! An original's chunk hashes can be read as if they were appended to the file: offset
//! `size_bytes + n` is byte `n` of [`crate::chunk_hashes::ChunkHashes::encode`]. A node that
//! doesn't have the hashes, or doesn't support them, sends no data for such a range.

use crate::Record;
use crate::cluster::bandwidth::Class;
use crate::id::{BlobHash, VideoId};
use crate::sequence::FrameNumber;

/// Requests a byte range of an original; one request per stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct ReadRange {
    pub blob: BlobHash,
    pub offset: u64,
    /// Maximum number of bytes to return.
    pub length: u64,
    #[since(3)]
    pub pacing: Pacing,
    /// If set, the range is read from this file instead of `blob`.
    #[since(3)]
    pub frame: Option<InPlaceFrame>,
}

/// A file of an image sequence on external storage, in the state that its frame list records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct InPlaceFrame {
    pub video: VideoId,
    pub number: FrameNumber,
    pub size_bytes: u64,
    pub modified_ns: i64,
}

/// How a range is sent over a link with a bandwidth limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Pacing {
    pub class: Class,
    /// Whether the sender must wait for [`Credit`] frames, which follow the request on its stream.
    pub needs_credit: bool,
}

/// Allows the sender of a range to send more bytes of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Credit {
    pub bytes: u64,
}

/// The response to a [`ReadRange`]. `Found` is followed by the data, and then the stream ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum RangeResponse {
    Missing = 0,
    Found {
        /// Size of the whole file.
        size_bytes: u64,
        /// Number of bytes that follow.
        length: u64,
    } = 1,
    /// The file of an [`InPlaceFrame`] has changed or is gone.
    #[since(3)]
    Changed = 2,
}

/// Maximum size of a request or response in bytes, excluding file data.
pub const MESSAGE_MAX: usize = 256;

/// Bytes per request.
pub const PART_BYTES: u64 = 4 << 20;
