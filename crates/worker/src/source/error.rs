//! Pure: the reasons why a job can't be planned for a source.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::failure::{Failure, FailureClass, FailureCode};

/// Why no pipeline can be built for a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("the container {0:?} is not supported")]
    Container(String),
    #[error("the video codec {0:?} is not supported")]
    VideoCodec(String),
    #[error("the audio codec {0:?} is not supported")]
    AudioCodec(String),
    #[error("the file has no audio track {0}")]
    Track(u16),
    #[error("the preset cannot be used: {0}")]
    Preset(String),
    #[error("{reason}")]
    Mode { reason: &'static str },
    #[error("no renditions were requested")]
    NoRenditions,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let class = match error {
            Error::Container(_)
            | Error::VideoCodec(_)
            | Error::AudioCodec(_)
            | Error::Track(_)
            | Error::Preset(_)
            | Error::Mode { .. } => FailureClass::Input,
            Error::NoRenditions => FailureClass::Internal,
        };
        let message = format!("This file cannot be rendered: {error}.");
        Self::new(class, FailureCode::MediaNotOffered, message, "")
    }
}
