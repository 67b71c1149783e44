//! Pure: the protocol with which the CLI downloads over QUIC.
//!
//! It carries a request to the HTTP API, so that the same permissions and audit log apply. The
//! client sends a [`Request`] on a new stream, and gets a [`Head`] on it. The body follows in blocks,
//! each on a unidirectional stream of its own, because one stream can't fill a long link. An empty
//! block ends it. A connection carries one download at a time.

use crate::Record;

/// Maximum size of a block. It fits into a stream's flow control window.
pub const BLOCK_BYTES: usize = 1 << 20;

/// Maximum number of blocks in flight.
pub const BLOCKS_AT_ONCE: usize = 64;

/// Maximum size of a message in bytes. The form of a ZIP file lists its videos.
pub const MESSAGE_MAX: usize = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Request {
    /// From `GET /api/v1/quic`. It shows that the client can reach the HTTP API too.
    pub ticket: String,
    /// The path and the query.
    pub target: String,
    pub headers: Vec<(String, Vec<u8>)>,
    /// The body of a `POST`; `None` for a `GET`.
    pub form: Option<Vec<u8>>,
}

/// The status and headers of the response. Only a successful one has a body.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Head {
    pub status: u16,
    pub headers: Vec<(String, Vec<u8>)>,
}
