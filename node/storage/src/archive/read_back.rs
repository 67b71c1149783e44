//! Reads a file back from an archive, and compares it with its original.

use media::checksum::{Algorithm, Hasher};
use node_base::runtime::blocking;
use protocol::id::BlobHash;
use protocol::upload::ChunkHash;

use crate::blob::bucket;
use crate::blob::file_hash::FileHasher;
use crate::origin::Origin;

/// What is at a key in an archive.
#[derive(Debug)]
pub(crate) enum Contents {
    Missing,
    Different,
    /// It has the right size, and can't be read without a restore.
    Frozen,
    /// It matches, and is synced. On LTFS, the session must be committed too.
    Intact(Hashes),
}

#[derive(Debug)]
pub(crate) struct Hashes {
    /// For the checksum files.
    pub(crate) xxh64: String,
    pub(crate) chunks: Vec<ChunkHash>,
}

/// Reads the file at `key`, and compares it with an original. Calls `progress` with the bytes read.
pub(crate) async fn read_back(
    store: &Origin,
    key: &str,
    (blob, size_bytes): (BlobHash, u64),
    progress: impl Fn(u64) + Send,
) -> Result<Contents, bucket::Error> {
    match store.size(key).await? {
        None => return Ok(Contents::Missing),
        Some(found) if found != size_bytes => return Ok(Contents::Different),
        Some(_) => {}
    }

    Ok(match hash_stored(store, key, size_bytes, progress).await? {
        None => Contents::Frozen,
        Some((found, hashes)) if found == blob => {
            // Its writer may have crashed or failed before the sync, or may still be running. This
            // follows the read, because another node can replace the file until then.
            Box::pin(store.sync_stored(key)).await?;
            Contents::Intact(hashes)
        }
        Some(_) => Contents::Different,
    })
}

/// Hashes the file at `key`, which has this size; `None` if it can't be read without a restore.
pub(crate) async fn hash_stored(
    store: &Origin,
    key: &str,
    size_bytes: u64,
    progress: impl Fn(u64) + Send,
) -> Result<Option<(BlobHash, Hashes)>, bucket::Error> {
    store.drop_cached(key).await;
    let mut hashers = (FileHasher::new(size_bytes), Hasher::new(Algorithm::Xxh64));
    let mut offset = 0;
    while offset < size_bytes {
        let mut steps = match store.open_object(key, Some(offset..size_bytes)).await {
            Err(error) if error.is_archived() => return Ok(None),
            opened => bucket::Steps::new(opened?.stream, store),
        };
        let start = offset;
        let mut parts = steps.read().await;
        while !parts.is_empty() {
            offset += parts.iter().map(|part| part.len() as u64).sum::<u64>();
            let hash = blocking(move || {
                for part in &parts {
                    hashers.0.update(part);
                    hashers.1.update(part);
                }
                hashers
            });
            // The next bytes arrive while these are hashed.
            (hashers, parts) = tokio::join!(hash, steps.read());
            progress(offset);
        }
        // An interrupted response is resumed as long as each one makes progress.
        if offset == start {
            let empty = || bucket::Error::Broken("the response is empty".to_owned());
            return Err(steps.failure.unwrap_or_else(empty));
        }
    }

    let xxh64 = hashers.1.text();
    let incomplete = || bucket::Error::Broken("the file is incomplete".to_owned());
    let (found, chunks) = hashers.0.finish().ok_or_else(incomplete)?;
    Ok(Some((found, Hashes { xxh64, chunks })))
}
