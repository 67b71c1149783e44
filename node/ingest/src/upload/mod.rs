//! Uploads: chunks in any order, acknowledged once they are on disk.
//!
//! QUIC and tus share the same sessions. A session stays in the spool until every chunk has been
//! received and verified; then the file moves into the blob store and is registered in the
//! catalogue. This module never calls the render code, which finds new videos in the catalogue.

pub mod session;
pub mod shape;

pub mod spool;

pub mod active_upload;
pub mod begin;
mod buffers;
mod limits;
pub mod registry;
pub mod writer;

mod batch;
mod card;
pub mod card_identity;
pub mod cluster;
pub mod generated;
mod intake;
mod known_files;
pub mod offline;
mod pack;

mod digest;
mod finish;
pub mod parts;
pub mod peer;
pub mod reconcile;
mod storage;

pub mod quic;

use protocol::error_code::ErrorCode;
use protocol::id::UploadId;
use protocol::time::Span;
use protocol::upload::card::PathError;
use protocol::upload::{NameError, Refused};

pub use begin::{Begin, Opened};
pub use cluster::Peers;
pub use reconcile::Service;
pub use registry::{Handle, Progress};

/// Upload settings from the node's configuration. The cluster-wide ones are in the catalogue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Free space that an upload must leave on the disk.
    pub reserve_bytes: u64,
    /// Number of nodes that must store a chunk before it is acknowledged: 1 or 2.
    pub copies: u8,
    /// CORS origins, besides the node's own, that can upload over tus, such as
    /// `https://review.example.org`.
    pub cors_origins: Vec<String>,
    /// Whether every upload needs an API token.
    pub require_token: bool,
    /// How long the node serves users after it has lost contact with the cluster.
    pub access_while_disconnected: Span,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            reserve_bytes: 1 << 30,
            copies: 1,
            cors_origins: Vec::new(),
            require_token: false,
            access_while_disconnected: Span::from_secs(3600),
        }
    }
}

/// Why an upload is refused or stops.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("upload {0} was not found on this node")]
    NotFound(UploadId),
    #[error("the file is empty, so there is nothing to render")]
    Empty,
    #[error("the file is {size_bytes} bytes, but this node accepts at most {max_bytes} bytes")]
    TooLarge { size_bytes: u64, max_bytes: u64 },
    #[error("the file is {size_bytes} bytes, but only {free_bytes} bytes are free for uploads on this node{}", room(elsewhere.as_deref()))]
    NoSpace {
        size_bytes: u64,
        free_bytes: u64,
        /// Name of a node with enough free space.
        elsewhere: Option<String>,
    },
    #[error("{reason}{}", room(elsewhere.as_deref()))]
    AtCapacity {
        reason: node_storage::blob::store::AtCapacity,
        elsewhere: Option<String>,
    },
    #[error("this node is draining and isn't accepting new uploads{}", instead(elsewhere.as_deref()))]
    Draining {
        /// Name of a node that accepts the upload.
        elsewhere: Option<String>,
    },
    #[error("this node isn't accepting uploads, because {0}")]
    Excluded(coordinator::raft::Exclusion),
    #[error("checksum mismatch: the received data does not match the checksum sent with it")]
    ChecksumMismatch,
    #[error("partial upload {upload} can't be concatenated: {problem}")]
    Part {
        upload: UploadId,
        problem: &'static str,
    },
    #[error("uploading to this node requires authentication")]
    Unauthorized,
    #[error(
        "the file is {size_bytes} bytes, but only {left_bytes} bytes of the API token's quota are left"
    )]
    Quota { size_bytes: u64, left_bytes: u64 },
    #[error(transparent)]
    Checksum(#[from] node_base::checksum_files::Error),
    #[error(
        "this node has reached its limit of {max} unfinished uploads; finish or cancel some of them"
    )]
    TooMany { max: usize },
    #[error(transparent)]
    Name(#[from] NameError),
    #[error(transparent)]
    Path(#[from] PathError),
    #[error("a newer connection has taken over this upload")]
    Superseded,
    #[error("checksum mismatch: chunk {index} does not match its declared hash")]
    ChunkMismatch { index: u32 },
    #[error("hash mismatch: the received file does not match the declared hash")]
    FileMismatch,
    #[error("{missing} chunks are missing")]
    Incomplete { missing: u32 },
    #[error("offset mismatch: expected {expected}, got {given}")]
    Offset { expected: u64, given: u64 },
    #[error("more data was sent than the declared size of {size_bytes} bytes")]
    TooMuch { size_bytes: u64 },
    #[error("the upload is on node {node}, which is still online")]
    Elsewhere { node: String, address: String },
    #[error("chunk {index} is being written by another stream")]
    Busy { index: u32 },
    #[error("{0}")]
    Invalid(String),
    #[error("project {name:?} is archived; unarchive it or choose another project")]
    Archived { name: String },
    #[error("the upload was interrupted: {0}")]
    Gone(String),
    #[error("an earlier disk error stopped this upload; restart the node")]
    Poisoned,
    #[error("the node's data disk is full; the upload can be resumed once there is space")]
    DiskFull,
    #[error(transparent)]
    Spool(#[from] spool::Error),
    #[error(transparent)]
    Blob(#[from] node_storage::blob::Error),
    #[error("the cluster could not accept the upload: {0}")]
    Catalogue(#[from] coordinator::raft::Error),
    #[error(transparent)]
    Pending(#[from] coordinator::offline::Error),
    #[error(
        "this node has had no connection to the rest of the cluster for too long to trust its list of users and API tokens; upload to another node, or ask an administrator to raise auth.offline_sign_in"
    )]
    OutOfContact,
    #[error(
        "frames of an image sequence can't be uploaded while this node has no connection to the rest of the cluster"
    )]
    FramesWhileDisconnected,
    #[error("the node is shutting down")]
    ShuttingDown,
}

impl From<transport::stream::Error> for Error {
    /// Only a malformed request is final. After a stalled or broken stream, the client resumes.
    fn from(error: transport::stream::Error) -> Self {
        match error {
            transport::stream::Error::Frame(error) => Self::Invalid(error.to_string()),
            error => Self::Gone(error.to_string()),
        }
    }
}

impl Error {
    /// Whether a write failed because the data disk is full.
    fn is_disk_full(&self) -> bool {
        use std::io::ErrorKind::{QuotaExceeded, StorageFull};
        match self {
            Self::DiskFull => true,
            Self::Spool(spool::Error::Io { source, .. })
            | Self::Blob(node_storage::blob::Error::Io { source, .. })
            | Self::Pending(coordinator::offline::Error::Io(source)) => {
                matches!(source.kind(), StorageFull | QuotaExceeded)
            }
            Self::Catalogue(error) => error.is_disk_full(),
            _ => false,
        }
    }

    /// Error code that the client receives.
    pub fn code(&self) -> ErrorCode {
        if self.is_disk_full() {
            return ErrorCode::NoSpace;
        }
        match self {
            Self::NotFound(_) => ErrorCode::UploadNotFound,
            Self::Empty => ErrorCode::EmptyFile,
            Self::TooLarge { .. } | Self::TooMuch { .. } => ErrorCode::TooLarge,
            Self::NoSpace { .. }
            | Self::AtCapacity { .. }
            | Self::DiskFull
            | Self::Spool(spool::Error::NoSpace { .. }) => ErrorCode::NoSpace,
            Self::Name(_) | Self::Path(_) => ErrorCode::InvalidName,
            Self::Superseded => ErrorCode::Superseded,
            Self::ChunkMismatch { .. } => ErrorCode::ChunkMismatch,
            Self::FileMismatch => ErrorCode::FileMismatch,
            Self::Incomplete { .. } => ErrorCode::Incomplete,
            // These errors keep the bytes received so far. This code makes a client that is still
            // connected ask for the offset and resume.
            Self::Offset { .. }
            | Self::Gone(_)
            | Self::Checksum(node_base::checksum_files::Error::Read(_)) => {
                ErrorCode::OffsetConflict
            }
            Self::Busy { .. }
            | Self::Elsewhere { .. }
            | Self::Pending(coordinator::offline::Error::Syncing) => ErrorCode::Busy,
            Self::ChecksumMismatch => ErrorCode::ChecksumMismatch,
            Self::Part { .. } => ErrorCode::PartUnusable,
            Self::TooMany { .. } => ErrorCode::Overloaded,
            Self::Unauthorized => ErrorCode::Unauthorized,
            Self::Checksum(_) => ErrorCode::HashListMismatch,
            Self::Quota { .. } => ErrorCode::QuotaExceeded,
            Self::Catalogue(coordinator::raft::Error::Rejected(why)) if why.is_over_quota() => {
                ErrorCode::QuotaExceeded
            }
            Self::Invalid(_) | Self::Archived { .. } => ErrorCode::InvalidRequest,
            Self::Poisoned
            | Self::Spool(_)
            | Self::Blob(_)
            | Self::Pending(coordinator::offline::Error::Io(_)) => ErrorCode::Storage,
            Self::Draining { .. }
            | Self::Excluded(_)
            | Self::OutOfContact
            | Self::Pending(coordinator::offline::Error::Full)
            | Self::Catalogue(coordinator::raft::Error::Rejected(_)) => ErrorCode::Refused,
            Self::Catalogue(_) | Self::FramesWhileDisconnected => ErrorCode::CatalogueUnavailable,
            Self::ShuttingDown => ErrorCode::ShuttingDown,
        }
    }

    /// Message for the client. Paths on this machine appear in the log only.
    pub fn sentence(&self) -> String {
        let text = match self.code() {
            ErrorCode::Storage => "the node has a disk error".to_owned(),
            _ if self.is_disk_full() => Self::DiskFull.to_string(),
            _ => self.to_string(),
        };
        let mut chars = text.chars();
        let first = chars.next().map(|c| c.to_ascii_uppercase());
        let said: String = first.into_iter().chain(chars).collect();
        match (self, self.code()) {
            // The reason is sufficient, so no advice is appended.
            (Self::Archived { .. } | Self::Pending(coordinator::offline::Error::Syncing), _)
            | (_, ErrorCode::Refused) => format!("{said}."),
            (Self::TooLarge { .. }, _) => format!(
                "{said}. An administrator can raise `limits.upload_size` in cluster.toml and run `reelmesh apply`."
            ),
            (_, code) => format!("{said}. {}", code.advice()),
        }
    }
}

impl From<&Error> for Refused {
    fn from(error: &Error) -> Self {
        Self {
            code: error.code(),
            message: error.sentence(),
        }
    }
}

fn room(elsewhere: Option<&str>) -> String {
    elsewhere.map_or_else(String::new, |name| {
        format!("; node {name:?} has enough space")
    })
}

fn instead(elsewhere: Option<&str>) -> String {
    elsewhere.map_or_else(
        || "; run `reelmesh nodes drain --undo` to put it back into service".to_owned(),
        |name| format!("; upload to node {name:?} instead"),
    )
}

#[cfg(test)]
mod tests;
