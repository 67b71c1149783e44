//! The text of transcripts, and its search index.
//!
//! The catalogue has only the source and the corrections of a transcript. [`Handle`] reads the text
//! from the blob store or the origin, and [`Service`] keeps this node's index up to date.

mod handle;
mod large;
mod search;
mod service;
mod source;

use std::sync::Arc;

pub use handle::{Handle, Text};
pub use search::Search;
pub use service::{Options, Service};
pub use text_search::Query;

/// Why the text of a transcript can't be read.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Error {
    #[error("the transcript does not exist")]
    NotFound,
    #[error("the transcript is not ready yet")]
    NotReady,
    #[error("cannot read {filename}: {source}")]
    Invalid {
        filename: String,
        source: Arc<media::transcript::Error>,
    },
    #[error("{filename} is too large for a subtitle file")]
    TooLarge { filename: String },
    #[error("the transcript is unavailable: {0}")]
    Unavailable(String),
}

impl Error {
    /// Whether the content is at fault, so that reading it again can't help.
    pub const fn is_invalid(&self) -> bool {
        matches!(self, Self::Invalid { .. } | Self::TooLarge { .. })
    }
}
