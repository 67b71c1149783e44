//! Computes an upload's digest while it arrives, so that its verification with a checksum file
//! needn't read the stored original again.

use std::sync::Arc;
use std::time::Duration;

use media::checksum::{Algorithm, Hasher};
use node_base::runtime::blocking;
use protocol::upload::ChunkHash;
use tokio::time::timeout;

use super::active_upload::ActiveUpload;
use super::registry::Handle;

/// Longest wait between checks for the next chunk, because not every upload reports progress.
const POLL_EVERY: Duration = Duration::from_secs(1);

/// Hashes each chunk once it is committed, while it is still in the page cache. After a failure,
/// the verification reads the original instead.
pub(super) async fn follow(
    handle: Handle,
    live: Arc<ActiveUpload>,
    algorithm: Algorithm,
) -> Option<()> {
    let (mut progress, layout) = (handle.progress(), live.layout());
    let (mut hasher, mut chunks) = (Hasher::new(algorithm), Vec::new());

    for index in 0..layout.chunks() {
        while !live.session().has(index) {
            drop(timeout(POLL_EVERY, progress.changed()).await);
        }
        let _permit = live.buffers().write_permit().await;
        let live = Arc::clone(&live);
        let hashed = blocking(move || {
            let bytes = live.folder().read(index).ok()?;
            hasher.update(&bytes);
            chunks.push(ChunkHash::of(layout, index, &bytes));
            Some((hasher, chunks))
        });
        (hasher, chunks) = hashed.await?;
    }

    // The key is the hash of the same bytes, so a faulty read can't give an original a wrong digest.
    let (hash, digest) = (layout.root(&chunks)?, hasher.text());
    blocking(move || handle.inner().blobs.keep_digest(&hash, algorithm, &digest)).await;
    Some(())
}
