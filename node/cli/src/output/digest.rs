//! The size and the hashes of a file's content.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use api_types::library::download::Download;
use media::checksum::{Algorithm, Hasher};
use serde::{Deserialize, Serialize};

/// Bytes per read.
const READ_BYTES: usize = 1 << 20;
/// BLAKE3 uses its widest SIMD instructions only for input that is aligned to this size.
const BLOCK_BYTES: usize = 16 << 10;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Digest {
    pub(crate) size_bytes: u64,
    pub(crate) blake3: String,
    /// For checksum files, which don't support BLAKE3.
    pub(super) xxh128: String,
}

impl Digest {
    pub(super) fn of(content: &[u8]) -> Self {
        let mut hashers = Hashers::new();
        hashers.update(content);
        hashers.digest()
    }

    pub(super) async fn of_file(path: &Path) -> io::Result<Self> {
        let mut hashers = Hashers::new();
        read_blocks(&mut File::open(path)?, |block| hashers.update(block)).await?;
        Ok(hashers.digest())
    }
}

/// The content that a file must have.
#[derive(Debug, Clone, Copy)]
pub(super) struct Expected<'a> {
    pub(super) size_bytes: u64,
    /// `None` for in-place media that the cluster has not hashed yet.
    pub(super) blake3: Option<&'a str>,
}

impl<'a> From<&'a Download> for Expected<'a> {
    fn from(file: &'a Download) -> Self {
        let (size_bytes, blake3) = (file.size_bytes, file.blake3.as_deref());
        Self { size_bytes, blake3 }
    }
}

impl<'a> From<&'a Digest> for Expected<'a> {
    fn from(digest: &'a Digest) -> Self {
        let (size_bytes, blake3) = (digest.size_bytes, Some(digest.blake3.as_str()));
        Self { size_bytes, blake3 }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Hashers {
    pub(super) size_bytes: u64,
    blake3: Box<blake3::Hasher>,
    /// The bytes after the last whole block, which `blake3` doesn't have yet.
    tail: Vec<u8>,
    xxh128: Hasher,
}

impl Hashers {
    pub(super) fn new() -> Self {
        Self {
            size_bytes: 0,
            blake3: Box::default(),
            tail: Vec::new(),
            xxh128: Hasher::new(Algorithm::Xxh128),
        }
    }

    pub(super) fn update(&mut self, bytes: &[u8]) {
        self.size_bytes += bytes.len() as u64;
        self.xxh128.update(bytes);

        let (head, rest) = bytes.split_at(bytes.len().min(BLOCK_BYTES - self.tail.len()));
        self.tail.extend_from_slice(head);
        if self.tail.len() == BLOCK_BYTES {
            let (blocks, tail) = rest.split_at(rest.len() - rest.len() % BLOCK_BYTES);
            self.blake3.update(&self.tail).update(blocks);
            tail.clone_into(&mut self.tail);
        }
    }

    pub(super) fn digest(&self) -> Digest {
        let mut hasher = self.blake3.clone();
        hasher.update(&self.tail);
        Digest {
            size_bytes: self.size_bytes,
            blake3: hasher.finalize().to_hex().to_string(),
            xxh128: self.xxh128.text(),
        }
    }
}

/// Passes the rest of `file` to `see`.
pub(super) async fn read_blocks(file: &mut File, mut see: impl FnMut(&[u8])) -> io::Result<()> {
    let mut buffer = vec![0; READ_BYTES];
    loop {
        let length = file.read(&mut buffer)?;
        if length == 0 {
            return Ok(());
        }
        see(&buffer[..length]);
        // Lets Ctrl-C interrupt a large file.
        tokio::task::yield_now().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_does_not_depend_on_the_size_of_the_chunks() {
        let content: Vec<u8> = (0..=250).cycle().take(5 * BLOCK_BYTES + 7).collect();
        let expected = blake3::hash(&content).to_hex().to_string();
        for size in [1000, BLOCK_BYTES, 2 * BLOCK_BYTES + 1, content.len()] {
            let mut hashers = Hashers::new();
            for chunk in content.chunks(size) {
                hashers.update(chunk);
            }
            assert_eq!(hashers.digest().blake3, expected, "chunks of {size}");
        }
    }
}
