//! Pure: state of one upload: received chunks, next offset, expiry time.
//!
//! Every change after a session was opened is a [`Record`]. The spool writes the records in order,
//! and replaying them restores the session.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use catalog::upload::OpenUpload;
use protocol::Record;
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::time::{Span, Timestamp};
use protocol::upload::card::CardLocation;
use protocol::upload::{ChunkHash, ChunkMap, Detect, FileKey, Intake, Layout};

use super::shape::Shape;

/// Metadata of an upload, and the stage of its completion.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Meta {
    pub upload: UploadId,
    /// Changes if the complete upload is a duplicate, or repairs a video whose original was lost.
    pub video: VideoId,
    /// File key, by which a client without stored state resumes the upload; HTTP uploads have none.
    pub key: Option<FileKey>,
    pub filename: String,
    /// Opaque metadata of the client, returned to it unchanged.
    pub metadata: Option<String>,
    /// Zero while the length is unknown.
    pub size_bytes: u64,
    pub created_at: Timestamp,
    pub stage: Stage,
    pub shape: Shape,
    /// API token whose quota the upload counts against.
    pub owner: Option<BlobHash>,
    /// A path on a card that may already have this file, which only its hash can tell.
    #[since(3)]
    pub deferred_location: Option<CardLocation>,
    /// The client has terminated the finished upload, and the catalogue doesn't know that yet.
    #[since(3)]
    pub is_terminated: bool,
    /// If set, the file is a pack of frames for this image sequence.
    #[since(3)]
    pub sequence: Option<VideoId>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

impl Meta {
    /// Describes the upload for the catalogue, with its data on `node`.
    pub fn to_open(&self, node: NodeId) -> OpenUpload {
        OpenUpload {
            upload: self.upload,
            video: self.video,
            filename: self.filename.clone(),
            size_bytes: self.size_bytes,
            node,
            sequence: self.sequence,
            intake: self.intake.clone(),
        }
    }

    /// Whether the catalogue merges the upload into an existing item if it is a duplicate.
    pub(super) fn detects_duplicates(&self) -> bool {
        let intake = self.intake.as_deref();
        intake.is_some_and(|intake| intake.detect.has(Detect::DUPLICATES))
    }

    /// How the file is divided into chunks; `None` if no file can have this size.
    pub fn layout(&self) -> Option<Layout> {
        self.shape.layout(self.size_bytes)
    }

    /// Length of the whole file, once it is known.
    pub fn length(&self) -> Option<u64> {
        self.shape.is_measured().then_some(self.size_bytes)
    }
}

/// Stage of an upload. Stored on disk, so new variants must be appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Stage {
    Receiving = 0,
    /// All bytes are verified, and the file is being moved into the blob store or already there.
    Adopting(BlobHash) = 1,
    /// The catalogue or a pending item has the video. Kept for a while to answer clients that
    /// repeat their last request.
    Finished(BlobHash) = 2,
}

/// A change to a session. The chunk log stores the variant numbers, so new variants must be
/// appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Record {
    /// The chunk is on disk.
    Chunk { index: u32, hash: ChunkHash },
    /// The first `length` bytes of the chunk are on disk.
    Tail {
        index: u32,
        length: u32,
        hash: ChunkHash,
    },
    /// The chunk on disk does not match its record, and counts as missing again.
    Lost { index: u32 },
}

/// Tracks which bytes of one upload have been received.
#[derive(Debug, Clone)]
pub struct Session {
    layout: Layout,
    chunks: BTreeMap<u32, ChunkHash>,
    /// Chunks that another node has and this node is fetching; clients need not send them.
    promised: BTreeMap<u32, ChunkHash>,
    /// Number of consecutive chunks from the start of the file, including those in `promised`.
    prefix: u32,
    /// The partial chunk right after the prefix, for clients that send in order.
    tail: Option<Tail>,
    touched_at: Timestamp,
}

/// The first bytes of a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tail {
    pub index: u32,
    /// Number of bytes, less than a whole chunk.
    pub length: u32,
    pub hash: ChunkHash,
}

impl Session {
    pub fn new(layout: Layout, touched_at: Timestamp) -> Self {
        Self {
            layout,
            chunks: BTreeMap::new(),
            promised: BTreeMap::new(),
            prefix: 0,
            tail: None,
            touched_at,
        }
    }

    /// Applies `record`. Returns false and changes nothing if it is invalid for this file.
    pub fn apply(&mut self, record: Record) -> bool {
        match record {
            Record::Chunk { index, hash } => {
                if index >= self.layout.chunks() {
                    return false;
                }
                self.chunks.insert(index, hash);
                self.promised.remove(&index);
                self.lengthen();
            }
            Record::Tail {
                index,
                length,
                hash,
            } => {
                if length >= self.layout.length(index) {
                    return false;
                }
                self.tail = Some(Tail {
                    index,
                    length,
                    hash,
                });
            }
            Record::Lost { index } => {
                if index >= self.layout.chunks() {
                    return false;
                }
                self.chunks.remove(&index);
                self.prefix = self.prefix.min(index);
            }
        }
        self.check_tail();
        true
    }

    /// Counts the `chunks` of another node as received; returns those that must be fetched.
    pub fn promise(&mut self, chunks: Vec<(u32, ChunkHash)>) -> Vec<(u32, ChunkHash)> {
        let needed: Vec<(u32, ChunkHash)> = chunks
            .into_iter()
            .filter(|(index, _)| *index < self.layout.chunks() && !self.has(*index))
            .collect();
        self.promised = needed.iter().copied().collect();
        self.lengthen();
        self.check_tail();
        needed
    }

    /// Marks the chunks that could not be fetched from the other node as missing again.
    pub fn break_promises(&mut self) {
        if let Some((&first, _)) = self.promised.first_key_value() {
            self.promised.clear();
            self.prefix = self.prefix.min(first);
            self.check_tail();
        }
    }

    fn lengthen(&mut self) {
        while self.chunks.contains_key(&self.prefix) || self.promised.contains_key(&self.prefix) {
            self.prefix += 1;
        }
    }

    /// Drops the partial chunk unless it directly follows the consecutive chunks at the start of
    /// the file. Any other chunk must be sent whole.
    fn check_tail(&mut self) {
        if self.tail.is_some_and(|tail| tail.index != self.prefix) {
            self.tail = None;
        }
    }

    /// Resets the expiry time.
    pub fn touch(&mut self, now: Timestamp) {
        self.touched_at = self.touched_at.max(now);
    }

    pub const fn layout(&self) -> Layout {
        self.layout
    }

    pub fn has(&self, index: u32) -> bool {
        self.chunks.contains_key(&index)
    }

    pub fn hash(&self, index: u32) -> Option<&ChunkHash> {
        self.chunks.get(&index)
    }

    /// Chunks that are on this node, in order.
    pub fn chunks(&self) -> impl Iterator<Item = (u32, ChunkHash)> + '_ {
        self.chunks.iter().map(|(&index, &hash)| (index, hash))
    }

    pub const fn tail(&self) -> Option<Tail> {
        self.tail
    }

    /// Received chunks in the format of the protocol.
    pub fn map(&self) -> ChunkMap {
        let mut map = ChunkMap::new(self.layout.chunks());
        for &index in self.chunks.keys().chain(self.promised.keys()) {
            map.insert(index);
        }
        map
    }

    /// Number of chunks that a client still has to send.
    pub fn missing(&self) -> u32 {
        let there = u32::try_from(self.chunks.len() + self.promised.len()).unwrap_or(u32::MAX);
        self.layout.chunks().saturating_sub(there)
    }

    /// Number of contiguous bytes received from the start, which is the offset of an in-order
    /// upload.
    pub fn offset(&self) -> u64 {
        let whole = self
            .layout
            .offset(self.prefix)
            .min(self.layout.size_bytes());
        whole + self.tail.map_or(0, |tail| u64::from(tail.length))
    }

    /// Returns the number of contiguous bytes from the start that are on this node. Unlike
    /// [`Self::offset`], it excludes chunks that are still being fetched.
    pub fn readable_bytes(&self) -> u64 {
        match self.promised.first_key_value() {
            Some((&first, _)) => self.layout.offset(first).min(self.offset()),
            None => self.offset(),
        }
    }

    /// Received bytes, on any node.
    pub fn received_bytes(&self) -> u64 {
        let last = self.layout.chunks() - 1;
        let chunks = self.chunks.len() + self.promised.len();
        let mut bytes = self.layout.offset(1) * u64::try_from(chunks).unwrap_or(u64::MAX);
        if self.chunks.contains_key(&last) || self.promised.contains_key(&last) {
            bytes -= self.layout.offset(1) - u64::from(self.layout.length(last));
        }
        bytes + self.tail.map_or(0, |tail| u64::from(tail.length))
    }

    /// Hash of the whole file; `None` while chunks are missing.
    pub fn root(&self) -> Option<BlobHash> {
        // The map is ordered by index, so a complete one lists all hashes in order.
        let hashes: Vec<ChunkHash> = self.chunks.values().copied().collect();
        self.layout.root(&hashes)
    }

    /// Time at which an inactive upload expires.
    pub fn expires_at(&self, expiry: Span) -> Timestamp {
        self.touched_at + expiry
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use protocol::upload::CHUNK_SIZE;

    use super::*;

    const CHUNK: u64 = CHUNK_SIZE as u64;

    fn session(size_bytes: u64) -> Session {
        Session::new(Layout::new(size_bytes).unwrap(), Timestamp::from_millis(0))
    }

    fn hash(n: u8) -> ChunkHash {
        ChunkHash::from_bytes([n; 32])
    }

    fn chunk(index: u32) -> Record {
        Record::Chunk {
            index,
            hash: hash(1),
        }
    }

    fn tail(index: u32, length: u32) -> Record {
        Record::Tail {
            index,
            length,
            hash: hash(2),
        }
    }

    #[test]
    fn chunks_come_in_any_order_and_the_offset_waits_for_the_gap() {
        let mut s = session(3 * CHUNK + 5);
        assert!(s.apply(chunk(2)) && s.apply(chunk(0)));
        assert_eq!((s.offset(), s.received_bytes()), (CHUNK, 2 * CHUNK));
        assert!(s.apply(chunk(3)));
        assert_eq!((s.offset(), s.received_bytes()), (CHUNK, 2 * CHUNK + 5));
        assert_eq!(s.root(), None);
        assert!(s.apply(chunk(1)));
        assert_eq!((s.offset(), s.missing()), (3 * CHUNK + 5, 0));
        assert!(s.root().is_some() && s.map().is_full());
    }

    #[test]
    fn a_tail_counts_only_behind_the_prefix() {
        let mut s = session(2 * CHUNK);
        assert!(s.apply(tail(0, 7)));
        assert_eq!(s.offset(), 7);
        assert!(s.apply(tail(0, 9)));
        assert_eq!(s.offset(), 9);
        assert!(s.apply(chunk(0)));
        assert_eq!((s.offset(), s.tail()), (CHUNK, None));
        assert!(s.apply(tail(0, 3)));
        assert_eq!(
            (s.offset(), s.tail()),
            (CHUNK, None),
            "an outdated tail is ignored"
        );
    }

    #[test]
    fn a_lost_chunk_is_missing_again() {
        let mut s = session(3 * CHUNK);
        (0..3).for_each(|index| assert!(s.apply(chunk(index))));
        assert!(s.apply(Record::Lost { index: 1 }));
        assert_eq!((s.offset(), s.missing()), (CHUNK, 1));
        assert_eq!(s.map().missing().collect::<Vec<_>>(), [1]);
    }

    #[test]
    fn promised_chunks_count_until_the_transfer_fails() {
        let mut s = session(4 * CHUNK);
        assert!(s.apply(chunk(1)));
        let promised = (0..3).map(|index| (index, hash(1))).collect();
        let needed: Vec<u32> = s
            .promise(promised)
            .iter()
            .map(|(index, _)| *index)
            .collect();
        assert_eq!(needed, [0, 2]);
        assert_eq!((s.offset(), s.missing()), (3 * CHUNK, 1));
        assert_eq!((s.readable_bytes(), s.received_bytes()), (0, 3 * CHUNK));
        assert!(s.apply(chunk(0)) && s.apply(tail(3, 5)));
        assert_eq!((s.readable_bytes(), s.offset()), (2 * CHUNK, 3 * CHUNK + 5));
        assert!(s.apply(chunk(3)));
        assert_eq!(
            (s.missing(), s.root()),
            (0, None),
            "one chunk is still on the other node"
        );
        s.break_promises();
        assert_eq!((s.offset(), s.missing()), (2 * CHUNK, 1));
        assert!(s.apply(chunk(2)) && s.root().is_some());
    }

    #[test]
    fn impossible_records_change_nothing() {
        let mut s = session(CHUNK + 1);
        for record in [
            chunk(2),
            Record::Lost { index: 2 },
            tail(1, 1),
            tail(5, 0),
            tail(0, CHUNK_SIZE),
        ] {
            assert!(!s.apply(record), "{record:?}");
        }
        assert_eq!((s.offset(), s.received_bytes()), (0, 0));
    }

    #[test]
    fn touching_only_extends_the_expiry_time() {
        let mut s = session(1);
        s.touch(Timestamp::from_millis(500));
        s.touch(Timestamp::from_millis(100));
        assert_eq!(
            s.expires_at(Span::from_secs(1)),
            Timestamp::from_millis(1500)
        );
    }

    proptest! {
        #[test]
        fn byte_counts_match_the_chunk_map(
            size in 1..6 * CHUNK,
            records in prop::collection::vec((0..7_u32, 0..3_u8, 0..CHUNK_SIZE), 0..40),
        ) {
            let mut s = session(size);
            for (index, kind, length) in records {
                s.apply(match kind {
                    0 => chunk(index),
                    1 => tail(index, length),
                    _ => Record::Lost { index },
                });
                let map = s.map();
                let layout = s.layout();
                let whole: u64 = s.chunks().map(|(i, _)| u64::from(layout.length(i))).sum();
                let part = s.tail().map_or(0, |tail| u64::from(tail.length));
                prop_assert_eq!(s.received_bytes(), whole + part);
                prop_assert_eq!(s.missing() as usize, map.missing().count());
                let prefix: u64 = (0..layout.chunks())
                    .take_while(|&i| map.contains(i))
                    .map(|i| u64::from(layout.length(i)))
                    .sum();
                prop_assert_eq!(s.offset(), prefix + part);
                prop_assert!(s.offset() <= size);
                prop_assert_eq!(s.root().is_some(), map.is_full());
            }
        }
    }
}
