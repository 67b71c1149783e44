//! Pure: an original's chunk hashes, which verify any chunk without reading the others.
//!
//! The hashes are nodes of the BLAKE3 tree whose root hash identifies the original, so they can be
//! verified without reading the original. Hashes that lead to a different root are discarded and
//! recomputed.

use std::path::{Path, PathBuf};

use crate::id::BlobHash;
use crate::upload::{ChunkHash, Layout};

/// Name of the folder with the chunk hash files, a sibling of the originals folder. Each file has
/// the same name as its original.
pub const FOLDER: &str = "chunk-hashes";

/// Returns the path of the chunk hash file for the original at `path`.
pub fn beside(path: &Path) -> Option<PathBuf> {
    let originals = path.parent()?.parent()?;
    Some(originals.with_file_name(FOLDER).join(path.file_name()?))
}

const HASH_BYTES: usize = 32;

/// The chunk hashes of one original. An original with a single chunk needs no chunk hash file,
/// since its name is the hash of that chunk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChunkHashes {
    layout: Layout,
    hashes: Vec<ChunkHash>,
}

impl ChunkHashes {
    /// Creates the chunk hashes of the original `blob`. Returns `None` if `blob` is not the root
    /// hash of `hashes`.
    pub fn new(blob: &BlobHash, size_bytes: u64, hashes: Vec<ChunkHash>) -> Option<Self> {
        let layout = Layout::new(size_bytes)?;
        (layout.root(&hashes) == Some(*blob)).then_some(Self { layout, hashes })
    }

    /// Creates the chunk hashes of an original with a single chunk, whose hash is `blob`.
    pub fn of_one_chunk(blob: &BlobHash, size_bytes: u64) -> Option<Self> {
        let hashes = vec![ChunkHash::from_bytes(*blob.as_bytes())];
        Self::new(blob, size_bytes, hashes)
    }

    pub const fn layout(&self) -> Layout {
        self.layout
    }

    /// Whether `hash` is the hash of chunk `index`.
    pub fn is(&self, index: u32, hash: &ChunkHash) -> bool {
        self.hashes.get(index as usize) == Some(hash)
    }

    /// Verifies that `bytes` is exactly the content of chunk `index`.
    pub fn verify_chunk(&self, index: u32, bytes: &[u8]) -> bool {
        index < self.layout.chunks()
            && bytes.len() == self.layout.length(index) as usize
            && self.is(index, &ChunkHash::of(self.layout, index, bytes))
    }

    /// Decodes the output of [`Self::encode`]; `None` if `blob` is not the root of the hashes.
    pub fn decode(bytes: &[u8], blob: &BlobHash) -> Option<Self> {
        let (size, hashes) = bytes.split_first_chunk::<8>()?;
        let (hashes, rest) = hashes.as_chunks::<HASH_BYTES>();
        let hashes = hashes.iter().copied().map(ChunkHash::from_bytes).collect();
        let found = Self::new(blob, u64::from_le_bytes(*size), hashes);
        found.filter(|_| rest.is_empty())
    }

    /// Length of the output of [`Self::encode`].
    pub fn encoded_bytes(layout: Layout) -> u64 {
        8 + u64::from(layout.chunks()) * HASH_BYTES as u64
    }

    /// Encodes the size of the original, followed by 32 bytes per chunk.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(8 + self.hashes.len() * HASH_BYTES);
        bytes.extend(self.layout.size_bytes().to_le_bytes());
        for hash in &self.hashes {
            bytes.extend(hash.as_bytes());
        }
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::upload::CHUNK_SIZE;

    #[test]
    fn a_list_verifies_its_chunks_and_itself() {
        let chunk = CHUNK_SIZE as usize;
        for size in [1, chunk, chunk + 1, 3 * chunk + 7] {
            let bytes: Vec<u8> = (0..=250).cycle().take(size).collect();
            let blob = BlobHash::of(&bytes);
            let layout = Layout::new(size as u64).expect("in range");
            let hash = |(index, part): (u32, &[u8])| ChunkHash::of(layout, index, part);
            let hashes = (0..).zip(bytes.chunks(chunk)).map(hash).collect();
            let list = ChunkHashes::new(&blob, size as u64, hashes).expect("they lead to it");
            for (index, part) in (0..).zip(bytes.chunks(chunk)) {
                assert!(list.verify_chunk(index, part));
                assert!(
                    !list.verify_chunk(index, &part[1..]) && !list.verify_chunk(index + 1, part)
                );
                let mut other = part.to_vec();
                other[part.len() / 2] ^= 1;
                assert!(!list.verify_chunk(index, &other));
            }
            let text = list.encode();
            assert_eq!(text.len() as u64, ChunkHashes::encoded_bytes(layout));
            assert_eq!(ChunkHashes::decode(&text, &blob), Some(list));
            let mut wrong = text.clone();
            wrong[20] ^= 1;
            assert_eq!(ChunkHashes::decode(&wrong, &blob), None);
            assert_eq!(ChunkHashes::decode(&text[..text.len() - 1], &blob), None);
            assert_eq!(ChunkHashes::decode(&text, &BlobHash::of(b"other")), None);
        }
    }
}
