//! Pure: the error type of the editing logic, independent of HTTP.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::id::VideoId;

/// Why a subclip, an export or a timeline import is not possible.
#[derive(Debug)]
pub(crate) enum EditError {
    VideoNotFound(VideoId),
    VideoNotProbed(VideoId),
    /// Invalid input, with its public error code and a message for the user.
    Invalid {
        code: &'static str,
        detail: String,
    },
}

impl EditError {
    pub(super) fn invalid(code: &'static str, detail: impl Into<String>) -> Self {
        Self::Invalid {
            code,
            detail: detail.into(),
        }
    }
}
