//! Pure: the upload protocol: chunks in any order, identified by hash, acknowledged when on disk.
//!
//! Every bidirectional stream carries one [`Request`] and its responses. `Open` returns the chunks
//! that the node already has, each `Put` sends one chunk on its own stream, and `Finish` verifies
//! the file and creates the video. Before that, `Look` queries the state of a node, and `Known`
//! checks whether the cluster already has the file.
//!
//! The hash of a chunk is the chaining value of its subtree in the file's BLAKE3 tree (BLAKE3
//! paper, 5.1), so the hash of the whole file is computed from the chunk hashes, and nothing is
//! hashed twice.

pub mod card;
mod chunk;
mod name;
pub mod spool;

use bincode::{Decode, Encode};

use crate::api_token::Secret;
use crate::cluster::format_level::Since;
use crate::error_code::ErrorCode;
use crate::id::{BlobHash, ProjectId, UploadId, VideoId};
use crate::time::Timestamp;
use crate::upload::card::Place;

pub use chunk::{CHUNK_SIZE, ChunkHash, ChunkHasher, ChunkMap, FILE_SIZE_MAX, Layout};
pub use name::{NAME_BYTES_MAX, NAME_CHARS_MAX, NameError, display_name};

/// Maximum size of a request frame in bytes: `Open` with the longest name and place.
pub const REQUEST_MAX: usize = 4 << 10;

/// Maximum size of a response frame in bytes: `Opened` with the map of the largest file.
pub const ANSWER_MAX: usize = 800 << 10;

/// First message of a client on a stream. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum Request {
    Open(Open),
    /// Followed by `length` bytes of chunk data and the end of the stream.
    Put(Put),
    Finish(Finish),
    /// Queries the state of this node and the addresses of the others.
    Look(Look),
    /// Creates a video from a file that the cluster already has.
    Known(Known),
    /// Adds an empty file to a card, without any data.
    Empty(Empty),
}

/// Starts an upload, or resumes the one with the same key.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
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
    /// Hash of the first chunk, by which an upload started over HTTP is found; those have no key.
    pub first: Option<ChunkHash>,
    /// Required by nodes that need authentication.
    pub secret: Option<Secret>,
    /// Location of the file on its card, if it belongs to one.
    pub place: Option<Place>,
    /// Project of the video; the node chooses one if there is none.
    pub project: Since<2, Option<ProjectId>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Empty {
    pub place: Place,
    /// As in [`Open`].
    pub secret: Option<Secret>,
    /// As in [`Open`].
    pub project: Since<2, Option<ProjectId>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Look {
    /// Size of the file to be sent.
    pub size_bytes: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Known {
    /// Hash of the whole file.
    pub hash: BlobHash,
    pub size_bytes: u64,
    /// As in [`Open`].
    pub filename: String,
    pub proof: Proof,
    /// As in [`Open`].
    pub place: Option<Place>,
}

/// Proof that the client has a file and not only its hash: a keyed hash of parts of it.
///
/// Key and parts are derived from the TLS connection (RFC 8446, 7.5), so the client cannot choose
/// them, and a proof from another connection is not valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Proof([u8; 32]);

/// Label with which both sides export the key for a [`Proof`] from their TLS connection.
pub const PROOF_LABEL: &[u8] = b"EXPORTER-reelmesh-upload-proof";

/// Number of parts in a proof, and the size of each. A client with nine tenths of a file succeeds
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

#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Put {
    pub upload: UploadId,
    pub index: u32,
    pub hash: ChunkHash,
    pub length: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Finish {
    pub upload: UploadId,
    /// Hash of the whole file, computed by the client.
    pub hash: BlobHash,
}

/// Response of a node. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum Answer {
    Opened(Opened),
    /// The chunk and its record are on disk.
    Stored {
        index: u32,
        /// Number of nodes that have it.
        copies: u8,
    },
    /// Sent regularly while the file is verified, so that silence indicates a failure.
    Verifying {
        done_bytes: u64,
    },
    Finished {
        video: VideoId,
        hash: BlobHash,
    },
    Refused(Refused),
    Seen(NodeOutlook),
    /// The upload was started at another node, which is running: continue there.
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
    },
    /// The cluster does not have this file: upload it.
    Unknown,
    /// The empty file was added to the card.
    Filed,
}

/// The state of a node, by which a client chooses where to upload.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct NodeOutlook {
    /// Name of the node.
    pub node: String,
    pub site: String,
    /// Free space available to an upload.
    pub free_bytes: u64,
    /// Number of open uploads.
    pub uploads: u32,
    /// CPU load of all cores, 0 to 1000.
    pub cpu_permille: u16,
    /// Whether it refuses uploads: it is draining, or is a worker only.
    pub is_closed: bool,
    /// TCP port of its web interface, on the same host.
    pub http_port: u16,
    /// Whether an original of the requested size exists, so that the client should hash the file
    /// before sending it.
    pub has_twin: bool,
    /// Other running nodes.
    pub peers: Vec<PeerAddress>,
}

/// Address of a node.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct PeerAddress {
    pub node: String,
    /// Host and port.
    pub address: String,
}

/// Maximum number of other nodes in a response.
pub const PEERS_MAX: usize = 64;

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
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
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, thiserror::Error)]
#[error("{message}")]
pub struct Refused {
    pub code: ErrorCode,
    /// The error message, as a full sentence.
    pub message: String,
}

/// Identifies a file before it is completely read: hash of name, size, modification time and the
/// hashes of the first and last chunk. It finds an upload again even if the client has no stored
/// state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Encode, Decode)]
pub struct FileKey([u8; 32]);

impl FileKey {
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
            // Last, because only the name has a variable length.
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
