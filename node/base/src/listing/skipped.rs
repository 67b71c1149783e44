//! Pure: decides which entries of a folder are skipped, and why.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fs::FileType;
use std::path::Path;

use ingest_plan::DEPTH_MAX;
pub(super) use ingest_plan::is_system_file;

use super::filter::Filter;
use super::stable_files::is_unfinished;

/// Why a file or folder is not listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    Hidden,
    Temporary,
    Taken,
    Symlink,
    Special,
    TooDeep,
    Unreadable,
    Delivered,
    Ignored,
    Excluded,
    Sequence,
}

impl Reason {
    /// Whether erasing the folder could lose data that was not uploaded.
    pub const fn may_hold_data(self) -> bool {
        match self {
            Self::Hidden
            | Self::Temporary
            | Self::TooDeep
            | Self::Unreadable
            | Self::Ignored
            | Self::Excluded
            | Self::Sequence => true,
            Self::Taken | Self::Symlink | Self::Special | Self::Delivered => false,
        }
    }

    /// Describes the reason, worded to complete a sentence in a message.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Hidden => "it is hidden",
            Self::Temporary => "it looks like a temporary file",
            Self::Taken => "folders with this name are reserved for imported files",
            Self::Symlink => "it is a symbolic link",
            Self::Special => "it is not a regular file",
            Self::TooDeep => "it is nested too deeply",
            Self::Unreadable => "it cannot be read",
            Self::Delivered => "it was delivered by Reelmesh",
            Self::Ignored => "it is a recycle bin, a snapshot, or an NLE's proxy or cache folder",
            Self::Excluded => "it matches a pattern in `exclude`",
            Self::Sequence => "it is imported as an image sequence",
        }
    }
}

/// Why the entry at this relative path is skipped; `None` for a file or folder to list. `filter` is
/// `None` for a folder that a user uploads, into which no program is writing.
pub(super) fn reason(path: &Path, kind: FileType, filter: Option<&Filter>) -> Option<Reason> {
    let name = path.file_name()?.to_string_lossy();
    let is_watched = filter.is_some();
    if name.starts_with('.') {
        Some(Reason::Hidden)
    } else if is_watched && is_unfinished(&name) {
        Some(Reason::Temporary)
    } else if is_watched && kind.is_dir() && name == super::TAKEN {
        Some(Reason::Taken)
    } else if let Some(reason) = filter.and_then(|it| it.reason(path, kind.is_dir())) {
        Some(reason)
    } else if kind.is_dir() {
        (path.iter().count() > DEPTH_MAX).then_some(Reason::TooDeep)
    } else if kind.is_symlink() {
        Some(Reason::Symlink)
    } else {
        (!kind.is_file()).then_some(Reason::Special)
    }
}
