//! Pure: JSON bodies of the HTTP API, `/api/v1`.
//!
//! Names are in snake case, times are in RFC 3339 format, and frame rates are fractions.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod access;
pub mod cluster;
pub mod editing;
pub mod estimate;
pub mod event;
pub mod job;
pub mod library;
pub mod playback;
pub mod problem;
pub mod review;
pub mod speech_download;
pub mod storage;
pub mod transcript;
pub mod upload;
pub mod webhook;

use serde::{Deserialize, Serialize};

/// Response header with the BLAKE3 hash of the body, in hexadecimal.
pub const CHECKSUM_HEADER: &str = "reelmesh-blake3";

/// Response header with the node's version, such as `0.5.0`.
pub const VERSION_HEADER: &str = "reelmesh-version";

/// Response header of a node that was removed from its cluster, and so has an outdated catalogue.
pub const NODE_REMOVED_HEADER: &str = "reelmesh-node-removed";

/// One page of a list.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Page<T> {
    pub items: Vec<T>,
    /// Pass it as `cursor` to get the next page; `null` on the last page.
    pub next_cursor: Option<String>,
    /// Number of matching items on all pages.
    pub total: u64,
}

impl<T> Page<T> {
    /// A list that is not paginated.
    pub fn of_all(items: Vec<T>) -> Self {
        Self {
            total: items.len() as u64,
            items,
            next_cursor: None,
        }
    }
}
