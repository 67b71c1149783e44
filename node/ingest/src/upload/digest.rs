//! Computes an upload's digest while it arrives, so that its verification with a checksum file
//! needn't read the stored original again.

use std::sync::Arc;
use std::time::Duration;

use node_base::runtime::blocking;
use node_storage::blob::Digester;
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
    algorithm: String,
) -> Option<()> {
    let mut progress = handle.progress();
    let mut digester = Digester::new(&algorithm, live.layout().size_bytes())?;

    for index in 0..live.layout().chunks() {
        while !live.session().has(index) {
            drop(timeout(POLL_EVERY, progress.changed()).await);
        }
        let _permit = live.buffers().write_permit().await;
        let live = Arc::clone(&live);
        let hashed = blocking(move || {
            digester.update(&live.folder().read(index).ok()?);
            Some(digester)
        });
        digester = hashed.await?;
    }

    blocking(move || digester.keep(&handle.inner().blobs)).await;
    Some(())
}
