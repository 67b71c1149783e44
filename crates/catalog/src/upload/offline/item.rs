//! Pure: the records that a disconnected node stores, and exchanges with the nodes at its site.

use std::fmt;

use protocol::Record;
use protocol::failure::Failure;
use protocol::id::{BlobHash, GenerationId, NodeId, ProjectId, ProxyId, UploadId, VideoId};
use protocol::time::Timestamp;
use protocol::upload::card::CardLocation;
use protocol::upload::{FileKey, Intake};

use super::{PendingProxy, Render};
use crate::access::caller::Actor;
use crate::access::users::{self, User};
use crate::upload::manifest::ManifestPart;

/// Something that a disconnected node has accepted. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
#[expect(clippy::large_enum_variant, reason = "nearly all items are files")]
pub enum Item {
    File(File) = 0,
    EmptyFile(EmptyFile) = 1,
    SignIn(SignIn) = 2,
    CardReport(CardReport) = 3,
    #[since(5)]
    Manifest(PendingManifest) = 4,
    #[since(5)]
    UsedCode(UsedCode) = 5,
    #[since(6)]
    Proxy(Box<PendingProxy>) = 6,
}

/// Identifies an item on all nodes. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum ItemId {
    File(VideoId) = 0,
    /// The hash of the card's id and the path.
    EmptyFile(BlobHash) = 1,
    /// The hash of the session's secret.
    SignIn(BlobHash) = 2,
    /// The hash of the card's id and the path.
    CardReport(BlobHash) = 3,
    /// The key of its receipt.
    #[since(5)]
    Manifest(BlobHash) = 4,
    /// The key of its receipt.
    #[since(5)]
    UsedCode(BlobHash) = 5,
    #[since(6)]
    Proxy(ProxyId) = 6,
}

/// An upload, finished or not.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct File {
    pub upload: UploadId,
    pub video: VideoId,
    pub filename: String,
    pub size_bytes: u64,
    /// Hash of the original; `None` until it is complete and in the blob store.
    pub blob: Option<BlobHash>,
    /// The uploader and the project, from `Caller::by`.
    pub by: Option<Actor>,
    /// The API token or user account that the file is charged to.
    pub token: Option<BlobHash>,
    pub key: Option<FileKey>,
    pub location: Option<CardLocation>,
    /// When the upload started.
    pub at: Timestamp,
    /// The node that received it.
    pub node: NodeId,
    /// The nodes with a verified copy of the original, including `node`.
    pub copies: Vec<NodeId>,
    /// The render on `node`, once the file has been probed.
    pub render: Option<Render>,
    /// Why `node` can't probe or render it. The cluster tries again after the import.
    pub failure: Option<Failure>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

/// An empty file on a card.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct EmptyFile {
    pub location: CardLocation,
    pub by: Option<Actor>,
    pub at: Timestamp,
    /// The node that received it.
    pub node: NodeId,
}

/// A client's file count for a card, and its hash of a file that the card already has. A report never
/// adds a path or a card.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CardReport {
    pub location: CardLocation,
    pub at: Timestamp,
    /// The node that received it.
    pub node: NodeId,
}

/// A part of a card's manifest.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PendingManifest {
    pub part: ManifestPart,
    pub at: Timestamp,
    /// The node that received it.
    pub node: NodeId,
}

/// A session that was created with a password or through single sign-on.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SignIn {
    pub session: users::SignIn,
    /// [`Self::password_of`] the user at the time of the sign-in.
    pub password: BlobHash,
    pub at: Timestamp,
    /// The node that verified the password.
    pub node: NodeId,
}

/// A code of a second factor that was used. It is separate from its session, so that signing out
/// doesn't make the code valid again.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct UsedCode {
    pub code: users::UseCode,
    pub at: Timestamp,
    pub node: NodeId,
}

impl Item {
    pub fn id(&self) -> ItemId {
        let hash = |location: &CardLocation| {
            BlobHash::of(format!("{}/{}", location.card, location.path).as_bytes())
        };
        match self {
            Self::File(file) => ItemId::File(file.video),
            Self::Proxy(proxy) => ItemId::Proxy(proxy.id),
            Self::EmptyFile(empty) => ItemId::EmptyFile(hash(&empty.location)),
            Self::CardReport(report) => ItemId::CardReport(hash(&report.location)),
            Self::UsedCode(used) => ItemId::UsedCode(used.code.key()),
            Self::Manifest(manifest) => ItemId::Manifest(manifest.receipt_key()),
            Self::SignIn(sign_in) => ItemId::SignIn(sign_in.session.credential),
        }
    }

    /// The node that accepted it.
    pub const fn node(&self) -> NodeId {
        match self {
            Self::File(File { node, .. })
            | Self::EmptyFile(EmptyFile { node, .. })
            | Self::CardReport(CardReport { node, .. })
            | Self::UsedCode(UsedCode { node, .. })
            | Self::Manifest(PendingManifest { node, .. })
            | Self::SignIn(SignIn { node, .. }) => *node,
            Self::Proxy(proxy) => proxy.node,
        }
    }

    pub const fn as_file(&self) -> Option<&File> {
        match self {
            Self::File(file) => Some(file),
            Self::EmptyFile(_)
            | Self::CardReport(_)
            | Self::Manifest(_)
            | Self::UsedCode(_)
            | Self::Proxy(_)
            | Self::SignIn(_) => None,
        }
    }

    pub fn as_proxy(&self) -> Option<&PendingProxy> {
        if let Self::Proxy(proxy) = self {
            Some(proxy)
        } else {
            None
        }
    }

    /// The video of a file or a proxy.
    pub fn video(&self) -> Option<VideoId> {
        let of_file = self.as_file().map(|file| file.video);
        of_file.or_else(|| Some(self.as_proxy()?.video))
    }

    /// The generation that its node renders for a file or a proxy.
    pub fn generation(&self) -> Option<GenerationId> {
        let of_file = self
            .as_file()
            .and_then(|file| Some(file.render.as_ref()?.generation));
        of_file.or_else(|| Some(self.as_proxy()?.generation))
    }

    /// Whether it can be imported, which is false only for an unfinished upload.
    pub fn is_complete(&self) -> bool {
        self.as_file().is_none_or(|file| file.blob.is_some())
    }

    /// The sort key for imports: sign-ins and manifests, files, empty files and proxies, and then reports, each
    /// oldest first.
    pub const fn order(&self) -> (u8, Timestamp) {
        match self {
            Self::SignIn(sign_in) => (0, sign_in.at),
            Self::UsedCode(used) => (0, used.at),
            Self::Manifest(manifest) => (0, manifest.at),
            Self::File(file) => (1, file.at),
            Self::EmptyFile(empty) => (2, empty.at),
            Self::Proxy(proxy) => (2, proxy.at),
            Self::CardReport(report) => (3, report.at),
        }
    }

    /// `None` for an unfinished upload.
    pub(super) fn receipt_key(&self) -> Option<BlobHash> {
        match self {
            Self::File(file) => file.blob.map(|blob| file.receipt_key(blob)),
            Self::EmptyFile(empty) => Some(empty.receipt_key()),
            Self::Proxy(proxy) => Some(proxy.receipt_key()),
            Self::CardReport(report) => Some(report.receipt_key()),
            Self::UsedCode(used) => Some(used.code.key()),
            Self::Manifest(manifest) => Some(manifest.receipt_key()),
            Self::SignIn(sign_in) => Some(sign_in.session.credential),
        }
    }
}

impl File {
    pub fn project(&self) -> ProjectId {
        self.by.map_or(ProjectId::LIBRARY, |by| by.project)
    }

    /// Includes the hash, because two sites can complete one upload with different content.
    pub(super) fn receipt_key(&self, blob: BlobHash) -> BlobHash {
        BlobHash::of(format!("file {} {blob}", self.video).as_bytes())
    }
}

impl EmptyFile {
    pub fn project(&self) -> ProjectId {
        self.by.map_or(ProjectId::LIBRARY, |by| by.project)
    }

    /// Includes the time, because a card can be deleted and uploaded again.
    pub(super) fn receipt_key(&self) -> BlobHash {
        let CardLocation { card, path, .. } = &self.location;
        let at = self.at.as_millis();
        BlobHash::of(format!("empty file {at} {card}/{path}").as_bytes())
    }
}

impl CardReport {
    pub(super) fn receipt_key(&self) -> BlobHash {
        let CardLocation { card, path, .. } = &self.location;
        let at = self.at.as_millis();
        BlobHash::of(format!("report {at} {card}/{path}").as_bytes())
    }
}

impl PendingManifest {
    /// The parts of one listing have the same time, and differ in their first path.
    pub(super) fn receipt_key(&self) -> BlobHash {
        let ManifestPart { card, entries } = &self.part;
        let path = entries.first().map_or("", |entry| entry.path.as_str());
        let at = self.at.as_millis();
        BlobHash::of(format!("manifest {at} {} {card}/{path}", self.node.0).as_bytes())
    }
}

impl SignIn {
    /// Like [`Self::fingerprint`], but also defined for a user who has only single sign-on.
    pub fn password_of(user: &User) -> BlobHash {
        Self::fingerprint(user).unwrap_or_else(|| BlobHash::of(b""))
    }

    /// Identifies the user's current password without revealing its hash; `None` if there is none.
    pub fn fingerprint(user: &User) -> Option<BlobHash> {
        user.password
            .as_ref()
            .map(|password| BlobHash::of(password.as_bytes()))
    }
}

/// Also the name of the item's file.
impl fmt::Display for ItemId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(video) => write!(f, "file-{video}"),
            Self::Proxy(proxy) => write!(f, "proxy-{proxy}"),
            Self::EmptyFile(hash) => write!(f, "empty-{hash}"),
            Self::CardReport(hash) => write!(f, "report-{hash}"),
            Self::UsedCode(hash) => write!(f, "code-{hash}"),
            Self::Manifest(hash) => write!(f, "manifest-{hash}"),
            Self::SignIn(hash) => write!(f, "session-{hash}"),
        }
    }
}
