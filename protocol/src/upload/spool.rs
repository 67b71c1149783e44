//! Pure: protocol for copying chunks of open uploads between nodes.
//!
//! Every bidirectional stream carries one [`Request`] and its response. The node that receives an
//! upload sends copies with `Put`; a node that takes over an upload from another running node gets
//! the existing chunks with `List` and `Fetch`.

use crate::Record;
use crate::id::UploadId;
use crate::upload::{ChunkHash, Put, Refused};

/// Maximum size of a request frame in bytes.
pub const REQUEST_MAX: usize = 1 << 10;

/// Maximum size of a response frame in bytes, excluding chunk data. It is enough for a full list.
pub const ANSWER_MAX: usize = 800 << 10;

/// Maximum chunks per `List` response; a response with this many has a next page.
pub const LISTED_MAX: usize = 16 << 10;

/// A request to another node. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Request {
    /// Followed by the chunk data and the end of the stream.
    Put(Put) = 0,
    /// Lists the available chunks, starting at this index.
    List {
        upload: UploadId,
        from: u32,
    } = 1,
    Fetch {
        upload: UploadId,
        index: u32,
    } = 2,
}

/// The response to a [`Request`]. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Answer {
    /// The chunk and its record are on disk.
    Stored {
        index: u32,
    } = 0,
    /// Sorted by index.
    Listed(Vec<(u32, ChunkHash)>) = 1,
    /// Followed by the chunk data and the end of the stream.
    Found {
        length: u32,
    } = 2,
    Refused(Refused) = 3,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;

    #[test]
    fn a_full_list_fits_an_answer() {
        let hash = ChunkHash::from_bytes([255; 32]);
        let full = Answer::Listed(vec![(u32::MAX, hash); LISTED_MAX]);
        assert!(codec::encode(&full).expect("fits").len() <= ANSWER_MAX);
    }
}
