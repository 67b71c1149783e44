//! Reads the frame lists and frames of image sequences, and stores new lists.

mod frame;
pub(crate) mod in_place;
mod list;
#[cfg(test)]
mod tests;

use protocol::id::VideoId;

use crate::blob::Fetcher;

pub use list::{ListChange, ProposeError};

/// Why a frame list or a frame can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A later attempt may succeed.
    #[error("{0}")]
    Unavailable(String),
    /// It has changed or is gone, so only a newer list can help.
    #[error("{0}")]
    Changed(String),
}

impl Error {
    fn no_sequence(video: VideoId) -> Self {
        Self::Changed(format!(
            "video {video} was deleted or is not an image sequence"
        ))
    }
}

/// Access to image sequences, wherever their files are. Cheap to create and to clone, because the
/// cache of decoded lists belongs to the blob store.
#[derive(Debug, Clone)]
pub struct Reader {
    originals: Fetcher,
}

impl Reader {
    pub const fn new(originals: Fetcher) -> Self {
        Self { originals }
    }

    pub const fn originals(&self) -> &Fetcher {
        &self.originals
    }
}
