//! Pure: the error type of the editing logic, independent of HTTP.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::library::video::Video;
use protocol::id::VideoId;

/// Why a subclip, an export or a timeline import is not possible.
#[derive(Debug)]
pub(crate) enum EditError {
    VideoNotFound(VideoId),
    VideoNotProbed(VideoId),
    /// The file with this name is a document.
    Document(String),
    /// Invalid input, with its public error code and a message for the user.
    Invalid {
        code: &'static str,
        detail: String,
    },
}

impl EditError {
    /// Why `video` has no probe.
    pub(crate) fn no_probe(video: &Video) -> Self {
        if video.is_document() {
            Self::Document(video.filename.clone())
        } else {
            Self::VideoNotProbed(video.id)
        }
    }

    pub(super) fn invalid(code: &'static str, detail: impl Into<String>) -> Self {
        Self::Invalid {
            code,
            detail: detail.into(),
        }
    }
}
