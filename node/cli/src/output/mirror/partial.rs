//! An incomplete file of a mirror, which a later run can continue.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};

use durable::sync_file;
use media::checksum::{Algorithm, Hasher};
use serde::{Deserialize, Serialize};

/// Bytes per read.
const READ_BYTES: usize = 1 << 20;

/// The size and hashes of a file's content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Digest {
    pub(super) size_bytes: u64,
    pub(super) blake3: String,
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
        Ok(Hashers::read(&mut File::open(path)?).await?.digest())
    }
}

struct Hashers {
    size_bytes: u64,
    blake3: Box<blake3::Hasher>,
    xxh128: Hasher,
}

impl Hashers {
    fn new() -> Self {
        Self {
            size_bytes: 0,
            blake3: Box::default(),
            xxh128: Hasher::new(Algorithm::Xxh128),
        }
    }

    async fn read(file: &mut File) -> io::Result<Self> {
        let (mut hashers, mut buffer) = (Self::new(), vec![0; READ_BYTES]);
        loop {
            let length = file.read(&mut buffer)?;
            if length == 0 {
                return Ok(hashers);
            }
            hashers.update(&buffer[..length]);
            // Lets Ctrl-C interrupt a large file.
            tokio::task::yield_now().await;
        }
    }

    fn update(&mut self, bytes: &[u8]) {
        self.size_bytes += bytes.len() as u64;
        self.blake3.update(bytes);
        self.xxh128.update(bytes);
    }

    fn digest(&self) -> Digest {
        Digest {
            size_bytes: self.size_bytes,
            blake3: self.blake3.finalize().to_hex().to_string(),
            xxh128: self.xxh128.text(),
        }
    }
}

/// A file that is being downloaded. It stays on the disk if it is dropped.
pub(crate) struct Partial {
    path: PathBuf,
    file: File,
    hashers: Hashers,
}

impl Partial {
    /// Opens or creates the file, and hashes its existing content.
    pub(super) async fn open(path: PathBuf) -> io::Result<Self> {
        let mut options = File::options();
        options.read(true).write(true).create(true).truncate(false);
        let mut file = options.open(&path)?;
        let hashers = Hashers::read(&mut file).await?;
        Ok(Self {
            path,
            file,
            hashers,
        })
    }

    pub(crate) const fn size_bytes(&self) -> u64 {
        self.hashers.size_bytes
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        self.hashers.update(bytes);
        Ok(())
    }

    /// Discards the content.
    pub(crate) fn restart(&mut self) -> io::Result<()> {
        self.hashers = Hashers::new();
        self.file.set_len(0)?;
        self.file.rewind()
    }

    pub(crate) fn matches(&self, expected: super::Expected<'_>) -> bool {
        expected.matches(&self.hashers.digest())
    }

    /// Syncs and closes the file.
    pub(super) fn close(self) -> io::Result<(PathBuf, Digest)> {
        sync_file(&self.file)?;
        Ok((self.path, self.hashers.digest()))
    }
}
