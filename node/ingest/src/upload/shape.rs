//! Pure: the kinds of upload.
//!
//! An upload is a file of known length, a file whose length is set later, a part of a file, or a
//! file joined from parts.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::Record;
use protocol::id::UploadId;
use protocol::upload::{FILE_SIZE_MAX, Layout};

/// Maximum number of parts of one file.
pub const PARTS_MAX: usize = 256;

/// Kind of an upload. Stored on disk, so new variants must be appended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Shape {
    /// A file whose length is known.
    #[default]
    Whole = 0,
    /// A file whose length has not been set yet.
    Unmeasured = 1,
    /// One of several parts of a file that are sent in parallel.
    Part {
        is_measured: bool,
        /// The file into which the part was joined.
        joined: Option<UploadId>,
    } = 2,
    /// A file joined from parts on this node, in this order.
    Joined { parts: Vec<UploadId> } = 3,
}

impl Shape {
    /// Whether the upload is local to this node. Files are registered in the catalogue once their
    /// length is known; parts never are.
    pub const fn is_private(&self) -> bool {
        matches!(self, Self::Unmeasured | Self::Part { .. })
    }

    /// Whether the length is known.
    pub const fn is_measured(&self) -> bool {
        match self {
            Self::Whole | Self::Joined { .. } => true,
            Self::Unmeasured => false,
            Self::Part { is_measured, .. } => *is_measured,
        }
    }

    pub const fn is_part(&self) -> bool {
        matches!(self, Self::Part { .. })
    }

    /// Returns how the file is divided into chunks. A part, or a file of unknown length, uses the
    /// layout of the largest possible file, so that its chunk hashes stay valid for any final
    /// length of more than one chunk.
    pub const fn layout(&self, size_bytes: u64) -> Option<Layout> {
        if self.is_private() {
            Layout::new(FILE_SIZE_MAX)
        } else {
            Layout::new(size_bytes)
        }
    }
}
