//! Pure: the upload protocol, which sends hashed chunks in any order.
//!
//! Every bidirectional stream carries one [`Request`] and its responses. `Open` returns the chunks
//! that the node already has. Each `Put` sends one chunk on its own stream, and is acknowledged
//! once the chunk is on disk. `Finish` verifies the file and creates the video. Before an upload,
//! `QueryStatus` queries a node's status, and `Known` checks whether the cluster already has the file.
//! A [`batch`] sends many small files at once.
//!
//! The hash of a chunk is the chaining value of its subtree in the file's BLAKE3 tree (BLAKE3
//! paper, 5.1), so the hash of the whole file is computed from the chunk hashes, and nothing is
//! hashed twice.

pub mod batch;
pub mod card;
mod card_rules;
mod chunk;
mod detect;
pub mod document;
mod file_state;
mod intake;
mod name;
pub mod span;
pub mod spool;
mod storage;

use crate::Record;
use crate::api_token::Secret;
use crate::error_code::ErrorCode;
use crate::id::{BlobHash, ProjectId, UploadId, VideoId};
use crate::time::Timestamp;
use crate::upload::card::CardLocation;

pub use chunk::{CHUNK_SIZE, ChunkHash, ChunkHasher, ChunkMap, FILE_SIZE_MAX, Layout};
pub use detect::{Detect, ParseDetectError};
pub use file_state::FileState;
pub use intake::{Destination, Intake, IntakeError};
pub use name::{NAME_BYTES_MAX, NAME_CHARS_MAX, NameError, display_name};
pub use storage::Storage;

/// Maximum size of a request frame in bytes. It fits an `Open` with the longest file name, card
/// path and intake.
pub const REQUEST_MAX: usize = 9 << 10;

/// Maximum size of a response frame in bytes. It fits an `Opened` with the chunk map of the largest
/// file.
pub const ANSWER_MAX: usize = 800 << 10;

/// First message of a client on a stream. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Request {
    Open(Open),
    /// Followed by `length` bytes of chunk data and the end of the stream.
    Put(Put),
    Finish(Finish),
    /// Queries the state of this node and the addresses of the others.
    QueryStatus(QueryStatus),
    /// Creates a video from a file that the cluster already has.
    Known(Known),
    /// Adds an empty file to a card, without any data.
    Empty(Empty),
    /// Followed by a list of [`batch::File`].
    #[since(4)]
    Batch(batch::Sender),
}

/// Starts an upload, or resumes the one with the same key.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Open {
    pub key: FileKey,
    /// File name on the client, for display only.
    pub filename: String,
    pub size_bytes: u64,
    /// Discards an earlier upload with this key.
    pub fresh: bool,
    /// Moves the upload to this node even if its current node is running, because the client cannot
    /// reach that one.
    pub here: bool,
    /// Hash of the first chunk. It identifies an upload that was started over HTTP, which has no
    /// file key.
    pub first: Option<ChunkHash>,
    /// Required by nodes that need authentication.
    pub secret: Option<Secret>,
    /// Location of the file on its card, if it belongs to one.
    pub location: Option<CardLocation>,
    /// The video's project. If `None`, the node chooses one.
    #[since(2)]
    pub project: Option<ProjectId>,
    /// If set, the file is a pack of frames for this image sequence.
    #[since(3)]
    pub sequence: Option<VideoId>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
    /// The algorithm of the file's entry in a checksum file, such as `md5`.
    #[since(7)]
    pub digest: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Empty {
    pub location: CardLocation,
    /// The client's secret, required by nodes that need authentication.
    pub secret: Option<Secret>,
    /// The card's project. If `None`, the node chooses one.
    #[since(2)]
    pub project: Option<ProjectId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct QueryStatus {
    /// Size of the file to be sent.
    pub size_bytes: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Known {
    /// Hash of the whole file.
    pub hash: BlobHash,
    pub size_bytes: u64,
    /// File name on the client, for display only.
    pub filename: String,
    pub proof: Proof,
    /// Location of the file on its card, if it belongs to one.
    pub location: Option<CardLocation>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

/// Proof of possession: a keyed hash of samples of a file, which shows that the client has the file
/// and not just its hash.
///
/// The key and the sample positions are derived from the TLS connection (RFC 8446, 7.5), so the
/// client can't choose them or replay a proof from another connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Proof([u8; 32]);

/// Label with which both sides export the key for a [`Proof`] from their TLS connection.
pub const PROOF_LABEL: &[u8] = b"EXPORTER-reelmesh-upload-proof";

/// Number of samples in a proof, and the size of each. A client that has 90% of a file succeeds
/// once in 800 attempts.
const PROOF_PARTS: usize = 64;
const PROOF_PART_BYTES: u32 = 256;

impl Proof {
    /// Offsets and lengths of the parts to read, in order.
    pub fn parts(secret: &[u8; 32], size_bytes: u64) -> Vec<(u64, u32)> {
        let length = u64::from(PROOF_PART_BYTES).min(size_bytes);
        let mut drawn = [0; PROOF_PARTS * 8];
        blake3::Hasher::new_keyed(secret)
            .update(b"parts")
            .finalize_xof()
            .fill(&mut drawn);
        let (offsets, _) = drawn.as_chunks::<8>();
        let mut offsets: Vec<u64> = offsets
            .iter()
            .map(|bytes| u64::from_le_bytes(*bytes) % (size_bytes - length + 1))
            .collect();
        offsets.sort_unstable();
        let length = u32::try_from(length).unwrap_or(PROOF_PART_BYTES);
        offsets.into_iter().map(|offset| (offset, length)).collect()
    }

    /// Computes the proof from the concatenated parts.
    pub fn new(secret: &[u8; 32], hash: &BlobHash, parts: &[u8]) -> Self {
        let mut hasher = blake3::Hasher::new_keyed(secret);
        hasher.update(hash.as_bytes()).update(parts);
        Self(*hasher.finalize().as_bytes())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Put {
    pub upload: UploadId,
    pub index: u32,
    pub hash: ChunkHash,
    pub length: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Finish {
    pub upload: UploadId,
    /// Hash of the whole file, computed by the client.
    pub hash: BlobHash,
}

/// Response of a node. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Answer {
    Opened(Opened),
    /// The chunk and its record are on disk.
    Stored {
        index: u32,
        /// Number of nodes that have it.
        copies: u8,
    },
    /// Sent periodically while the file is being verified, so that the client can treat silence as
    /// a failure.
    Verifying {
        done_bytes: u64,
    },
    Finished {
        /// Differs from the video in [`Opened`] if the upload has repaired a lost original.
        video: VideoId,
        hash: BlobHash,
        #[since(3)]
        storage: Option<Storage>,
    },
    Refused(Refused),
    Seen(NodeUploadStatus),
    /// The upload was started on another node that is still running. The client should continue
    /// there.
    Elsewhere {
        node: String,
        /// Host and port.
        address: String,
    },
    /// The cluster already had the file; this is its video.
    Known {
        video: VideoId,
        /// Whether the video existed before.
        was_there: bool,
        #[since(3)]
        storage: Option<Storage>,
    },
    /// The cluster does not have this file: upload it.
    Unknown,
    /// The empty file was added to the card.
    Filed,
    /// For each file of a batch, whether to send its content.
    #[since(4)]
    Wanted(Vec<bool>),
    /// The result for each file of a batch.
    #[since(4)]
    Batched(Vec<batch::Outcome>),
}

/// A node's status, which a client uses to choose where to upload.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct NodeUploadStatus {
    /// Name of the node.
    pub node: String,
    pub site: String,
    /// Free space available to an upload.
    pub free_bytes: u64,
    /// Number of open uploads.
    pub uploads: u32,
    /// CPU load of all cores, 0 to 1000.
    pub cpu_permille: u16,
    /// Whether the node refuses uploads, because it is draining or is only a worker.
    pub is_closed: bool,
    /// TCP port of its web UI, on the same host.
    pub http_port: u16,
    /// Whether the cluster has an original of the same size. If so, the client should hash the file
    /// first, because it could be a duplicate.
    pub has_same_size_file: bool,
    /// Other running nodes.
    pub peers: Vec<PeerAddress>,
}

/// Address of a node.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PeerAddress {
    pub node: String,
    /// Host and port.
    pub address: String,
}

/// Maximum number of other nodes in a response.
pub const PEERS_MAX: usize = 64;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Opened {
    pub upload: UploadId,
    pub video: VideoId,
    pub chunk_size: u32,
    pub have: ChunkMap,
    /// Hash of the file if the upload is already complete.
    pub finished: Option<BlobHash>,
    /// When the idle upload expires.
    pub expires_at: Timestamp,
    /// Number of nodes that must have a chunk before it is acknowledged.
    pub copies: u8,
    /// Set if the upload is already complete.
    #[since(3)]
    pub storage: Option<Storage>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
#[error("{message}")]
pub struct Refused {
    pub code: ErrorCode,
    /// The error message, as a full sentence.
    pub message: String,
}

/// Identifies a file without reading all of it. It is a hash of the name, size, modification time
/// and the hashes of the first and last chunk, so a client can resume an upload without any stored
/// state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct FileKey([u8; 32]);

impl FileKey {
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    pub fn new(
        filename: &str,
        size_bytes: u64,
        modified: Timestamp,
        first: &ChunkHash,
        last: &ChunkHash,
    ) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("reelmesh 2026 upload file key v1");
        hasher
            .update(&size_bytes.to_le_bytes())
            .update(&modified.as_millis().to_le_bytes())
            .update(first.as_bytes())
            .update(last.as_bytes())
            // The name is hashed last, because it is the only field with a variable length.
            .update(filename.as_bytes());
        Self(*hasher.finalize().as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;

    fn bytes(length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        blake3::Hasher::new()
            .update(&length.to_le_bytes())
            .finalize_xof()
            .fill(&mut bytes);
        bytes
    }

    #[test]
    fn the_map_of_the_largest_file_fits_an_answer() {
        let layout = Layout::new(FILE_SIZE_MAX).expect("in range");
        let opened = Answer::Opened(Opened {
            upload: UploadId::from_uuid(uuid::Uuid::max()),
            video: VideoId::from_uuid(uuid::Uuid::max()),
            chunk_size: CHUNK_SIZE,
            have: ChunkMap::new(layout.chunks()),
            finished: None,
            expires_at: Timestamp::from_millis(i64::MAX),
            copies: 2,
            storage: None,
        });
        assert!(codec::encode(&opened).expect("fits").len() <= ANSWER_MAX);
    }

    #[test]
    fn a_proof_requires_the_file_and_is_valid_for_one_connection() {
        let file = bytes(100_000);
        let hash = BlobHash::of(&file);
        let prove = |secret: &[u8; 32], file: &[u8]| {
            let parts: Vec<u8> = Proof::parts(secret, file.len() as u64)
                .into_iter()
                .flat_map(|(offset, length)| {
                    let offset = usize::try_from(offset).expect("small");
                    file[offset..offset + length as usize].to_vec()
                })
                .collect();
            Proof::new(secret, &hash, &parts)
        };
        assert_eq!(prove(&[1; 32], &file), prove(&[1; 32], &file));
        assert_ne!(prove(&[1; 32], &file), prove(&[2; 32], &file));
        let half = [&file[..50_000], &vec![0; 50_000]].concat();
        assert_ne!(prove(&[1; 32], &file), prove(&[1; 32], &half));
        let tiny = [7; 3];
        assert_eq!(prove(&[1; 32], &tiny), prove(&[1; 32], &tiny));
        assert_eq!(Proof::parts(&[1; 32], 3)[0], (0, 3));
    }
}
