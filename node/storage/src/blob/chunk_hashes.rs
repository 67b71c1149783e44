//! Chunk hashes of originals, stored on disk with a small cache in memory.
//!
//! They are derived data: a lost list is computed again when its original is next read as a whole.

use std::collections::VecDeque;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use protocol::chunk_hashes::ChunkHashes;
use protocol::id::BlobHash;
use tracing::warn;

/// Number of originals whose chunk hashes stay in memory: as many as a busy node reads at once. The
/// hashes take 8 MiB for each TiB of an original.
const RECENT_MAX: usize = 16;

type Recent = VecDeque<(BlobHash, Arc<ChunkHashes>)>;

/// Stores the chunk hashes of each original. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct ChunkHashStore {
    folder: PathBuf,
    recent: Arc<Mutex<Recent>>,
}

impl ChunkHashStore {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self {
            folder,
            recent: Arc::default(),
        }
    }

    /// Returns the chunk hashes of an original, if they are stored. Blocks on the disk.
    pub(super) fn get(&self, hash: &BlobHash) -> Option<Arc<ChunkHashes>> {
        let known = {
            let recent = self.recent.lock();
            let mut recent = recent.iter();
            recent.find_map(|(of, list)| (of == hash).then(|| Arc::clone(list)))
        };
        if known.is_some() {
            return known;
        }
        let path = self.path(hash);
        let list = match fs::read(&path) {
            Ok(bytes) => Arc::new(ChunkHashes::decode(&bytes, hash)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
            Err(error) => {
                warn!(path = %path.display(), %error, "cannot read chunk hashes");
                return None;
            }
        };
        self.remember(hash, &list);
        Some(list)
    }

    /// Stores the chunk hashes of an original. If they cannot be written, they are kept in memory
    /// only. Blocks on the disk.
    pub(super) fn put(&self, hash: &BlobHash, list: ChunkHashes) {
        let list = Arc::new(list);
        self.remember(hash, &list);
        if let Err(error) = self.write(hash, &list) {
            warn!(blob = %hash, %error, "cannot write chunk hashes");
        }
    }

    fn write(&self, hash: &BlobHash, list: &ChunkHashes) -> io::Result<()> {
        let path = self.path(hash);
        // No fsync is needed: an incomplete file doesn't match the root hash, so it is computed
        // again.
        let new = path.with_extension("new");
        fs::create_dir_all(&self.folder)?;
        fs::write(&new, list.encode())?;
        fs::rename(&new, &path)
    }

    pub(super) fn remove(&self, hash: &BlobHash) {
        self.recent.lock().retain(|(of, _)| of != hash);
        let path = self.path(hash);
        if let Err(error) = fs::remove_file(&path)
            && error.kind() != io::ErrorKind::NotFound
        {
            warn!(path = %path.display(), %error, "cannot delete chunk hashes");
        }
    }

    /// Drops all chunk hashes from memory.
    #[cfg(test)]
    pub(super) fn forget(&self) {
        self.recent.lock().clear();
    }

    fn remember(&self, hash: &BlobHash, list: &Arc<ChunkHashes>) {
        let mut recent = self.recent.lock();
        recent.retain(|(of, _)| of != hash);
        recent.push_front((*hash, Arc::clone(list)));
        recent.truncate(RECENT_MAX);
    }

    fn path(&self, hash: &BlobHash) -> PathBuf {
        self.folder.join(hash.to_string())
    }
}
