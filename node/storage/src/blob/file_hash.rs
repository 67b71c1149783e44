//! Computes the hash of a file and its chunk hashes in one pass.

use std::fs::File;
use std::io::{self, Read};

use protocol::id::BlobHash;
use protocol::upload::{ChunkHash, ChunkHasher, Layout};

/// Bytes read at once: enough for BLAKE3 to use wide instructions.
const READ_BYTES: usize = 256 << 10;

/// Hashes a file incrementally, from its start.
#[derive(Debug)]
pub struct FileHasher {
    layout: Option<Layout>,
    chunk: Option<ChunkHasher>,
    hashes: Vec<ChunkHash>,
}

impl FileHasher {
    pub fn new(size_bytes: u64) -> Self {
        let layout = Layout::new(size_bytes);
        Self {
            layout,
            chunk: layout.map(|layout| ChunkHasher::new(layout, 0)),
            hashes: Vec::new(),
        }
    }

    /// Adds the next bytes; bytes beyond the announced size are ignored.
    pub fn update(&mut self, mut bytes: &[u8]) {
        while let (Some(layout), Some(chunk)) = (self.layout, &mut self.chunk) {
            let room = usize::try_from(chunk.missing()).unwrap_or(usize::MAX);
            let (now, rest) = bytes.split_at(room.min(bytes.len()));
            chunk.update(now);
            bytes = rest;
            if chunk.missing() > 0 {
                return;
            }
            self.hashes.push(chunk.finish());
            let next = u32::try_from(self.hashes.len()).unwrap_or(u32::MAX);
            self.chunk = (next < layout.chunks()).then(|| ChunkHasher::new(layout, next));
        }
    }

    /// Returns the hash of the file and of its chunks; `None` if bytes are missing.
    pub fn finish(self) -> Option<(BlobHash, Vec<ChunkHash>)> {
        match self.layout {
            Some(layout) => Some((layout.root(&self.hashes)?, self.hashes)),
            // An empty file, or one that is too large for any upload.
            None => Some((BlobHash::of(b""), Vec::new())),
        }
    }
}

/// Hashes all of `file`, and each of its chunks. `on_read` gets the offset and length of each read.
pub(super) fn hash_with_chunks(
    mut file: &File,
    on_read: impl Fn(u64, u64),
) -> io::Result<(BlobHash, Vec<ChunkHash>)> {
    let mut hasher = FileHasher::new(file.metadata()?.len());
    let (mut buffer, mut offset) = (vec![0; READ_BYTES], 0);
    loop {
        let count = file.read(&mut buffer)?;
        if count == 0 {
            let short = || io::Error::from(io::ErrorKind::UnexpectedEof);
            return hasher.finish().ok_or_else(short);
        }
        hasher.update(&buffer[..count]);
        on_read(offset, count as u64);
        offset += count as u64;
    }
}

#[cfg(test)]
mod tests {
    use protocol::upload::CHUNK_SIZE;

    use super::*;

    #[test]
    fn the_hash_does_not_depend_on_the_slices() {
        let size = 2 * CHUNK_SIZE as usize + 7;
        let bytes: Vec<u8> = (0..=250).cycle().take(size).collect();
        let mut hasher = FileHasher::new(size as u64);
        for part in bytes.chunks(1_000_003) {
            hasher.update(part);
        }
        let (hash, chunks) = hasher.finish().unwrap();
        assert_eq!((hash, chunks.len()), (BlobHash::of(&bytes), 3));
    }

    #[test]
    fn only_complete_files_have_a_hash() {
        let empty = FileHasher::new(0).finish();
        assert_eq!(empty, Some((BlobHash::of(b""), Vec::new())));
        let mut half = FileHasher::new(10);
        half.update(b"12345");
        assert_eq!(half.finish(), None);
    }
}
