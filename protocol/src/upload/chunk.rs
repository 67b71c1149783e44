//! Pure: splits a file into chunks, hashes them, and tracks which have been received.

use blake3::hazmat::{self, HasherExt, Mode};

use crate::Record;
use crate::id::BlobHash;

/// Size of a chunk in bytes; the last one of a file may be shorter. Must be a power of two of at
/// least 1 KiB, so that chunks are subtrees of the file's hash tree.
pub const CHUNK_SIZE: u32 = 4 << 20;

/// Maximum file size in bytes; its chunk map fits easily into a frame.
pub const FILE_SIZE_MAX: u64 = 16 << 40;

/// The chaining value of a chunk in the file's BLAKE3 tree; for a single chunk, its plain hash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct ChunkHash([u8; 32]);

impl ChunkHash {
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Hashes chunk `index` of a file with this `layout`.
    pub fn of(layout: Layout, index: u32, bytes: &[u8]) -> Self {
        let mut hasher = ChunkHasher::new(layout, index);
        hasher.update(bytes);
        hasher.finish()
    }
}

impl std::fmt::Debug for ChunkHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", BlobHash::from_bytes(self.0).short())
    }
}

/// Incremental hasher of one chunk. Pass at least 64 KiB at a time, so that it can use SIMD
/// instructions.
#[derive(Debug, Clone)]
pub struct ChunkHasher {
    hasher: blake3::Hasher,
    /// In a file of one chunk, that chunk is the root of the tree.
    is_root: bool,
    room: u64,
}

impl ChunkHasher {
    /// # Panics
    /// If the file has no chunk `index`.
    pub fn new(layout: Layout, index: u32) -> Self {
        assert!(index < layout.chunks(), "the chunk is one of the file's");
        let mut hasher = blake3::Hasher::new();
        hasher.set_input_offset(layout.offset(index));
        Self {
            hasher,
            is_root: layout.chunks() == 1,
            room: u64::from(layout.length(index)),
        }
    }

    /// Hashes more data; bytes beyond the end of the chunk are ignored.
    pub fn update(&mut self, bytes: &[u8]) {
        let taken = usize::try_from(self.room).map_or(bytes.len(), |room| room.min(bytes.len()));
        self.room -= taken as u64;
        self.hasher.update(&bytes[..taken]);
    }

    /// Number of bytes missing from the chunk.
    pub const fn missing(&self) -> u64 {
        self.room
    }

    pub fn finish(&self) -> ChunkHash {
        if self.is_root || self.hasher.count() == 0 {
            ChunkHash(*self.hasher.finalize().as_bytes())
        } else {
            ChunkHash(self.hasher.finalize_non_root())
        }
    }
}

/// Division of a file of a given size into chunks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Layout {
    size_bytes: u64,
}

impl Layout {
    /// `None` for an empty file, and for one larger than [`FILE_SIZE_MAX`].
    pub const fn new(size_bytes: u64) -> Option<Self> {
        if size_bytes == 0 || size_bytes > FILE_SIZE_MAX {
            return None;
        }
        Some(Self { size_bytes })
    }

    pub const fn size_bytes(self) -> u64 {
        self.size_bytes
    }

    /// Number of chunks, at least one.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "FILE_SIZE_MAX / CHUNK_SIZE is 4 Mi"
    )]
    pub const fn chunks(self) -> u32 {
        self.size_bytes.div_ceil(CHUNK_SIZE as u64) as u32
    }

    /// Offset of chunk `index` in the file.
    pub const fn offset(self, index: u32) -> u64 {
        index as u64 * CHUNK_SIZE as u64
    }

    /// Length of chunk `index`; zero if the file has no such chunk.
    #[expect(clippy::cast_possible_truncation, reason = "at most CHUNK_SIZE")]
    pub const fn length(self, index: u32) -> u32 {
        let left = self.size_bytes.saturating_sub(self.offset(index));
        if left < CHUNK_SIZE as u64 {
            left as u32
        } else {
            CHUNK_SIZE
        }
    }

    /// The BLAKE3 hash of the whole file, from the hashes of all its chunks in order.
    ///
    /// `None` if the number of `hashes` is wrong.
    pub fn root(self, hashes: &[ChunkHash]) -> Option<BlobHash> {
        if hashes.len() != self.chunks() as usize {
            return None;
        }
        match hashes {
            [] => None,
            [only] => Some(BlobHash::from_bytes(only.0)),
            hashes => {
                let (left, right) = hashes.split_at(left_len(hashes.len()));
                let root = hazmat::merge_subtrees_root(&subtree(left), &subtree(right), Mode::Hash);
                Some(BlobHash::from(root))
            }
        }
    }
}

/// The chaining value of adjacent chunks; the recursion depth is that of the tree, at most 22.
fn subtree(hashes: &[ChunkHash]) -> [u8; 32] {
    match hashes {
        [only] => only.0,
        hashes => {
            let (left, right) = hashes.split_at(left_len(hashes.len()));
            hazmat::merge_subtrees_non_root(&subtree(left), &subtree(right), Mode::Hash)
        }
    }
}

/// The left subtree has the largest power of two of chunks that leaves at least one for the right
/// (BLAKE3 paper, 2.1).
const fn left_len(chunks: usize) -> usize {
    1 << (chunks - 1).ilog2()
}

/// Bitmap of the received chunks of a file.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChunkMap {
    chunks: u32,
    /// Least significant bit first.
    bits: Vec<u8>,
}

impl ChunkMap {
    /// An empty map for `chunks` chunks.
    pub fn new(chunks: u32) -> Self {
        Self {
            chunks,
            bits: vec![0; chunks.div_ceil(8) as usize],
        }
    }

    pub const fn chunks(&self) -> u32 {
        self.chunks
    }

    /// Whether chunk `index` has been received. Never panics, even though a map from the wire can
    /// have fewer bits than it claims.
    pub fn contains(&self, index: u32) -> bool {
        index < self.chunks
            && self
                .bits
                .get(index as usize / 8)
                .is_some_and(|byte| byte >> (index % 8) & 1 == 1)
    }

    /// Marks chunk `index` as received; false if the file has no such chunk.
    pub fn insert(&mut self, index: u32) -> bool {
        self.set(index, true)
    }

    /// Marks chunk `index` as missing; false if the file has no such chunk.
    pub fn remove(&mut self, index: u32) -> bool {
        self.set(index, false)
    }

    fn set(&mut self, index: u32, there: bool) -> bool {
        if index >= self.chunks {
            return false;
        }
        let Some(byte) = self.bits.get_mut(index as usize / 8) else {
            return false;
        };
        let mask = 1 << (index % 8);
        if there {
            *byte |= mask;
        } else {
            *byte &= !mask;
        }
        true
    }

    /// Indexes of the missing chunks, in order.
    pub fn missing(&self) -> impl Iterator<Item = u32> + '_ {
        (0..self.chunks).filter(|&index| !self.contains(index))
    }

    pub fn is_full(&self) -> bool {
        self.missing().next().is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        blake3::Hasher::new()
            .update(&length.to_le_bytes())
            .finalize_xof()
            .fill(&mut bytes);
        bytes
    }

    #[test]
    fn the_file_hash_is_computed_from_the_chunk_hashes() {
        let chunk = CHUNK_SIZE as usize;
        for size in [
            1,
            1024,
            chunk - 1,
            chunk,
            chunk + 1,
            2 * chunk,
            3 * chunk - 5,
            5 * chunk + 1,
        ] {
            let file = bytes(size);
            let layout = Layout::new(size as u64).expect("in range");
            let hashes: Vec<_> = file
                .chunks(chunk)
                .zip(0..)
                .map(|(bytes, index)| ChunkHash::of(layout, index, bytes))
                .collect();
            assert_eq!(layout.root(&hashes), Some(BlobHash::of(&file)), "{size}");
            assert_eq!(layout.root(&hashes[1..]), None);
        }
    }

    #[test]
    fn bytes_beyond_the_chunk_are_ignored() {
        let layout = Layout::new(10).expect("in range");
        let mut hasher = ChunkHasher::new(layout, 0);
        hasher.update(&bytes(20)[..4]);
        assert_eq!(hasher.missing(), 6);
        hasher.update(&bytes(20)[4..]);
        assert_eq!(hasher.missing(), 0);
        assert_eq!(hasher.finish(), ChunkHash::of(layout, 0, &bytes(20)[..10]));
    }

    #[test]
    fn a_layout_covers_the_file_exactly() {
        let layout = Layout::new(u64::from(CHUNK_SIZE) * 2 + 7).expect("in range");
        assert_eq!(layout.chunks(), 3);
        assert_eq!(layout.length(1), CHUNK_SIZE);
        assert_eq!(layout.length(2), 7);
        assert_eq!(layout.length(3), 0);
        assert_eq!(Layout::new(0), None);
        assert_eq!(Layout::new(FILE_SIZE_MAX + 1), None);
    }

    #[test]
    fn a_map_with_a_false_length_is_harmless() {
        let mut map = ChunkMap {
            chunks: u32::MAX,
            bits: vec![1],
        };
        assert!(map.contains(0) && !map.contains(9));
        assert!(!map.insert(100));
        map.remove(0);
        assert_eq!(map.missing().next(), Some(0));
    }
}
