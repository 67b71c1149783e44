//! Subclips, edit proxies, LUTs, audio sync and timelines for NLEs.

pub(crate) mod audio_sync;
pub(crate) mod colour_transform;
mod error;
pub(crate) mod export;
pub(crate) mod file;
pub(crate) mod grade;
mod impact;
pub(crate) mod lut;
pub(crate) mod marker_import;
pub(crate) mod preset;
pub(crate) mod proxy;
pub(crate) mod proxy_rule;
pub(crate) mod pull;
pub(crate) mod quality;
mod source;
pub(crate) mod stringout;
pub(crate) mod subclip;
pub(crate) mod timeline_import;

use catalog::Rejection;
use catalog::rejection::Reason;

use self::error::EditError;
use crate::error::Error;

impl From<EditError> for Error {
    fn from(error: EditError) -> Self {
        match error {
            EditError::VideoNotFound(id) => Self::video_not_found(id),
            EditError::VideoNotProbed(id) => Self::video_not_probed(id),
            EditError::Document(name) => Rejection::from(Reason::Document(name)).into(),
            EditError::Invalid { code, detail } => Self::bad_subclip(code, detail),
        }
    }
}
