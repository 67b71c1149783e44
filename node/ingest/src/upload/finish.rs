//! Finishes an upload: verifies it, moves it to the blob store and updates the catalogue.
//!
//! Every step is idempotent, so after a crash all of them are simply repeated.

use std::sync::Arc;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::CompleteUpload;
use node_base::runtime::blocking;
use protocol::id::BlobHash;
use tracing::{info, warn};

use super::Error;
use super::active_upload::ActiveUpload;
use super::registry::{Handle, is_not_found};
use super::session::{Record, Stage};

/// Runs the remaining steps of an upload whose chunks have all been received.
pub(super) async fn finish(
    handle: &Handle,
    live: &Arc<ActiveUpload>,
    expected: Option<BlobHash>,
) -> Result<BlobHash, Error> {
    let _once = live.finishing.lock().await;
    let hash = match live.meta().stage {
        Stage::Finished(hash) => return check_hash(hash, expected),
        Stage::Adopting(hash) => hash,
        Stage::Receiving => {
            live.gathered().await;
            let hash = verify(handle, live, expected).await?;
            let shared = Arc::clone(live);
            blocking(move || shared.set_stage(Stage::Adopting(hash))).await?;
            hash
        }
    };
    check_hash(hash, expected)?;
    adopt(handle, live, hash).await?;
    handle.promote(live).await?;
    handle.file_deferred(live, hash).await?;
    announce(handle, live, hash).await?;
    handle.follow_repair(live).await?;
    let shared = Arc::clone(live);
    blocking(move || shared.set_stage(Stage::Finished(hash))).await?;
    live.folder().close();
    handle.forget_progress(live.upload());
    info!(
        upload = %live.upload(),
        video = %live.video(),
        size_bytes = live.layout().size_bytes(),
        "upload complete"
    );
    Ok(hash)
}

fn check_hash(hash: BlobHash, expected: Option<BlobHash>) -> Result<BlobHash, Error> {
    match expected {
        Some(expected) if expected != hash => Err(Error::FileMismatch),
        _ => Ok(hash),
    }
}

/// Returns the hash of the whole file, once every chunk is known to match its recorded hash. Chunks
/// that an earlier process wrote are read back for this.
///
/// The chunk hashes are subtrees of the file's BLAKE3 tree, so hashing each chunk once verifies the
/// whole file.
async fn verify(
    handle: &Handle,
    live: &Arc<ActiveUpload>,
    expected: Option<BlobHash>,
) -> Result<BlobHash, Error> {
    let (missing, root) = {
        let session = live.session();
        (session.missing(), session.root())
    };
    let Some(hash) = root else {
        return Err(Error::Incomplete { missing });
    };
    check_hash(hash, expected)?;
    // Stop all writers. All chunks are present, so a later writer has nothing to write.
    live.take_over().await?;
    let _turn = handle.inner().verifying.acquire().await;
    let shared = Arc::clone(live);
    let lost = blocking(move || shared.verify()).await?;
    if lost.is_empty() {
        return Ok(hash);
    }
    warn!(upload = %live.upload(), chunks = lost.len(), "damaged chunks found on disk, requesting them again");
    let missing = u32::try_from(lost.len()).unwrap_or(u32::MAX);
    for index in lost {
        live.commit(Record::Lost { index }).await?;
    }
    Err(Error::Incomplete { missing })
}

async fn adopt(handle: &Handle, live: &Arc<ActiveUpload>, hash: BlobHash) -> Result<(), Error> {
    let (blobs, shared) = (handle.inner().blobs.clone(), Arc::clone(live));
    blocking(move || {
        let from = shared.folder().data_path();
        if from.exists() {
            blobs.adopt(&from, &hash)?;
            shared.keep_chunk_hashes(&blobs, &hash);
        }
        // Fails if the file is in neither the spool nor the blob store, i.e. it was removed
        // manually.
        blobs.size(&hash)?;
        Ok(())
    })
    .await
}

/// Records the complete upload in the catalogue, or else as a pending item.
async fn announce(handle: &Handle, live: &Arc<ActiveUpload>, hash: BlobHash) -> Result<(), Error> {
    let (catalogue, video) = (&handle.inner().catalogue, live.video());
    if handle.has_item(video) {
        return handle.complete_offline(live, hash).await;
    }
    let complete = Command::CompleteUpload(CompleteUpload {
        upload: live.upload(),
        blob: hash,
        node: catalogue.node(),
    });
    match handle.try_propose(Caller::Node, complete).await {
        Ok(Some(_)) => Ok(()),
        Ok(None) => handle.complete_offline(live, hash).await,
        // The catalogue removes an upload once it is complete, so "not found" is a success if the
        // video already has this original.
        Err(error) if is_not_found(&error) => {
            let stored = catalogue.read(|catalogue| catalogue.video(video)?.blob);
            if stored == Some(hash) {
                Ok(())
            } else {
                Err(error)
            }
        }
        Err(error) => Err(error),
    }
}

impl Handle {
    /// Points a complete upload to the video that it has repaired, which replaces its own.
    pub(super) async fn follow_repair(&self, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        let upload = live.upload();
        let found = (self.catalogue()).read(|all| Some(all.video_of_upload(upload)?.id));
        let Some(video) = found.filter(|video| *video != live.video()) else {
            return Ok(());
        };
        let live = Arc::clone(live);
        blocking(move || live.change_meta(|meta| meta.video = video)).await
    }
}
