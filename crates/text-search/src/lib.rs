//! A full-text index of timed text, built on tantivy.
//!
//! Each transcript is one document with token positions, so a search visits one posting per
//! transcript and phrases match across cues. The text is stored too, and is read only for excerpts.

mod directory;
mod index;
mod phrase;
mod plural;
mod query;
mod sentences;
mod snapshot;
mod text;
mod token;

pub use index::{Change, Index, Key};
pub use query::Query;
pub use snapshot::{Hit, Snapshot};
pub use text::Text;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Tantivy(#[from] tantivy::TantivyError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("the index is damaged")]
    Damaged,
    #[error("the index was written by another version")]
    OtherVersion,
}

#[cfg(test)]
mod tests;
