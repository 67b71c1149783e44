//! Pure: identifier types, with their parsing, printing and ordering.
//!
//! Record ids are UUIDs (RFC 9562). The proposer of a command chooses version 7 ids, which sort by
//! time. Ids that `apply` derives are version 8 and depend only on the log position. Files are
//! identified by their BLAKE3 hash.

use std::fmt;
use std::io::{self, BufReader, Read};
use std::str::FromStr;

use bincode::de::Decoder;
use bincode::enc::Encoder;
use bincode::error::{DecodeError, EncodeError};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::Record;

/// Why a text is not a valid identifier.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a valid {kind}")]
pub struct ParseIdError {
    kind: &'static str,
    text: String,
}

impl ParseIdError {
    fn new(kind: &'static str, text: &str) -> Self {
        // Ids are short, so long input is truncated in the message.
        let text = text.chars().take(80).collect();
        Self { kind, text }
    }
}

macro_rules! uuid_id {
    ($(#[$attribute:meta])* $name:ident, $kind:literal) => {
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
        #[cfg_attr(feature = "openapi", schema(value_type = String))]
        $(#[$attribute])*
        pub struct $name(Uuid);

        impl $name {
            /// Sorts before all other ids.
            pub const LEAST: Self = Self(Uuid::nil());
            pub const GREATEST: Self = Self(Uuid::max());

            pub const fn from_uuid(uuid: Uuid) -> Self {
                Self(uuid)
            }

            pub const fn as_uuid(&self) -> &Uuid {
                &self.0
            }

            /// Derives a version 8 UUID (RFC 9562, 5.8) from a log position. `index` is the log
            /// entry, and `sequence` numbers the ids that the entry creates.
            #[must_use]
            pub fn derived(at: crate::time::Timestamp, index: u64, sequence: u16) -> Self {
                let millis = u128::try_from(at.as_millis().max(0)).unwrap_or(0) & 0xffff_ffff_ffff;
                let value = (millis << 80) | (u128::from(sequence) << 64 & 0x0fff << 64) | u128::from(index);
                let mut bytes = value.to_be_bytes();
                bytes[6] = (bytes[6] & 0x0f) | 0x80;
                bytes[8] = (bytes[8] & 0x3f) | 0x80;
                Self(Uuid::from_bytes(bytes))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.as_hyphenated().fmt(f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl FromStr for $name {
            type Err = ParseIdError;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Uuid::try_parse(text)
                    .map(Self)
                    .map_err(|_| ParseIdError::new($kind, text))
            }
        }

        impl Encode for $name {
            fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
                self.0.as_bytes().encode(encoder)
            }
        }

        impl<C> Decode<C> for $name {
            fn decode<D: Decoder<Context = C>>(decoder: &mut D) -> Result<Self, DecodeError> {
                Ok(Self(Uuid::from_bytes(Decode::decode(decoder)?)))
            }
        }
    };
}

uuid_id!(
    /// A video in the library.
    VideoId,
    "video id"
);
uuid_id!(
    /// A subclip: an in and out point on a video.
    #[cfg_attr(feature = "openapi", schema(as = ClipId))]
    SubclipId,
    "subclip id"
);
uuid_id!(
    /// A string-out: an ordered list of subclips and videos.
    StringoutId,
    "string-out id"
);
uuid_id!(
    /// An edit proxy: a file for editing software, rendered from a video with a preset.
    ProxyId,
    "proxy id"
);
uuid_id!(
    /// A proxy rule, which creates edit proxies automatically.
    RuleId,
    "rule id"
);
uuid_id!(
    /// A storage policy, which archives originals automatically.
    PolicyId,
    "policy id"
);
uuid_id!(
    /// A bin: a named group of videos.
    BinId,
    "bin id"
);
uuid_id!(
    /// A folder of a project.
    FolderId,
    "folder id"
);
uuid_id!(
    /// A saved search.
    SearchId,
    "search id"
);
uuid_id!(
    /// A camera card: a folder that was uploaded as a whole.
    CardId,
    "card id"
);
uuid_id!(
    /// A comment on a video. The API calls comments markers.
    #[cfg_attr(feature = "openapi", schema(as = MarkerId))]
    CommentId,
    "comment id"
);
uuid_id!(
    /// A reply to a comment. The API calls replies comments.
    #[cfg_attr(feature = "openapi", schema(as = CommentId))]
    ReplyId,
    "comment id"
);
uuid_id!(
    /// A drawing on a frame, which belongs to a comment.
    StrokeId,
    "drawing id"
);
uuid_id!(
    /// A version stack: all versions of one video.
    StackId,
    "version stack id"
);
uuid_id!(
    /// A review link, which gives access to guests without an account.
    #[cfg_attr(feature = "openapi", schema(as = ShareId))]
    ReviewLinkId,
    "review link id"
);
uuid_id!(
    /// An upload link, through which guests send files to a project.
    UploadLinkId,
    "upload link id"
);
uuid_id!(
    /// A guest who uses a review link.
    GuestId,
    "guest id"
);
uuid_id!(
    /// A webhook: a URL that receives event notifications.
    WebhookId,
    "webhook id"
);
uuid_id!(
    /// A webhook message. The id stays the same on retries.
    MessageId,
    "message id"
);
uuid_id!(
    /// A user.
    #[cfg_attr(feature = "openapi", schema(as = PersonId))]
    UserId,
    "user id"
);
uuid_id!(
    /// A group of users.
    GroupId,
    "group id"
);
uuid_id!(
    /// A project: a set of videos and the users who can access them.
    ProjectId,
    "project id"
);

impl FolderId {
    /// The top folder of a project, which has the project's UUID and no record.
    pub const fn top(project: ProjectId) -> Self {
        Self(project.0)
    }
}

impl ProjectId {
    /// The project of all videos that were not assigned to another one.
    pub const LIBRARY: Self = Self::LEAST;
}

uuid_id!(
    /// A resumable upload.
    UploadId,
    "upload id"
);
uuid_id!(
    /// A job that the scheduler assigns to a node.
    JobId,
    "job id"
);
uuid_id!(
    /// A generation: one complete, immutable published render of a video.
    GenerationId,
    "generation id"
);
uuid_id!(
    /// A cluster. Part of every handshake between nodes, so that two clusters never merge by
    /// accident.
    ClusterId,
    "cluster id"
);

/// Raft id of a node. Never reused: a node with a replaced disk gets a new one.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Record,
    Serialize,
    Deserialize,
)]
#[serde(transparent)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NodeId(pub u64);

impl NodeId {
    /// The lowest id of a pool worker. Their ids have their own range, so a certificate alone shows
    /// that its owner has only a pool worker's permissions.
    pub const FIRST_POOL_WORKER: Self = Self(1 << 32);

    pub const fn is_pool_worker(self) -> bool {
        self.0 >= Self::FIRST_POOL_WORKER.0
    }
}

impl NodeId {
    /// Stands for the node's name where a client has not authenticated. No name has this form.
    pub fn pseudonym(self) -> String {
        format!("#{self}")
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The BLAKE3 hash of a whole file: 32 bytes, printed as 64 hexadecimal digits.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct BlobHash([u8; 32]);

impl BlobHash {
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Hashes bytes that are already in memory.
    pub fn of(bytes: &[u8]) -> Self {
        Self(*blake3::hash(bytes).as_bytes())
    }

    /// Hashes everything from the current position of `reader` to its end.
    pub fn of_reader(reader: &mut dyn Read) -> io::Result<Self> {
        /// Large reads keep a network file system busy.
        const READ_BYTES: usize = 1 << 20;

        let mut hasher = blake3::Hasher::new();
        io::copy(
            &mut BufReader::with_capacity(READ_BYTES, reader),
            &mut hasher,
        )?;
        Ok(hasher.finalize().into())
    }

    /// The first 16 hexadecimal digits, which are enough to distinguish versions of the same
    /// object.
    pub fn short(&self) -> String {
        let mut text = self.to_string();
        text.truncate(16);
        text
    }
}

impl From<blake3::Hash> for BlobHash {
    fn from(hash: blake3::Hash) -> Self {
        Self(*hash.as_bytes())
    }
}

impl fmt::Display for BlobHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&blake3::Hash::from_bytes(self.0).to_hex())
    }
}

impl fmt::Debug for BlobHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for BlobHash {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        blake3::Hash::from_hex(text)
            .map(Self::from)
            .map_err(|_| ParseIdError::new("BLAKE3 hash", text))
    }
}

impl Serialize for BlobHash {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for BlobHash {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Timestamp;

    #[test]
    fn ids_print_and_parse() {
        let id = VideoId::derived(Timestamp::from_millis(1_700_000_000_000), 42, 3);
        assert_eq!(id.to_string().parse::<VideoId>(), Ok(id));
        assert!("../etc/passwd".parse::<VideoId>().is_err());
    }

    #[test]
    fn derived_ids_differ_by_position_and_sequence() {
        let at = Timestamp::from_millis(1_700_000_000_000);
        let ids = [
            JobId::derived(at, 1, 0),
            JobId::derived(at, 1, 1),
            JobId::derived(at, 2, 0),
        ];
        assert!(ids[0] != ids[1] && ids[1] != ids[2] && ids[0] != ids[2]);
    }

    #[test]
    fn a_reader_has_the_hash_of_its_remaining_bytes() {
        let bytes: Vec<u8> = (0..=250).cycle().take(3 << 20).collect();
        for start in [0, 1, bytes.len()] {
            let hash = BlobHash::of_reader(&mut &bytes[start..]).unwrap();
            assert_eq!(hash, BlobHash::of(&bytes[start..]));
        }
    }

    #[test]
    fn hashes_print_and_parse() {
        let hash = BlobHash::of(b"reel");
        assert_eq!(hash.to_string().parse::<BlobHash>(), Ok(hash));
        assert_eq!(hash.short().len(), 16);
        assert!("zz".parse::<BlobHash>().is_err());
    }
}
