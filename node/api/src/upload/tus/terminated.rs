//! Records the termination of finished uploads, which keeps the video but removes the upload URL.
//!
//! At the first format level, a video has no field for this. The termination is then stored as a
//! request under an idempotency key derived from the upload id, which the catalogue keeps for a
//! day.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::CompleteUpload;
use catalog::upload::resume::IngestCommand;
use coordinator::raft::{Error, Handle as Catalogue, idempotency};
use protocol::id::{BlobHash, UploadId};

/// Key derivation context, so that these keys cannot collide with a client's idempotency key.
const CONTEXT: &str = "reelmesh 2026 address of a finished upload given up v1";

/// Whether a finished upload was terminated, on any node.
pub(super) fn is_terminated(catalogue: &Catalogue, upload: UploadId) -> bool {
    let key = key(upload);
    catalogue.read(|state| {
        let video = state.video_of_upload(upload);
        video.is_some_and(|video| video.has_terminated(upload))
            || state.stored_replies(&key).is_some()
    })
}

/// Terminates an upload that has become a video; returns false if it has not.
pub(super) async fn terminate_finished(
    catalogue: &Catalogue,
    upload: UploadId,
) -> Result<bool, Error> {
    let blob = catalogue.read(|state| state.video_of_upload(upload)?.blob);
    let Some(blob) = blob else {
        return Ok(false);
    };
    if catalogue.level().stores_terminated_uploads() {
        let terminate = IngestCommand::Terminate { upload };
        catalogue
            .propose(Caller::Node, Command::Ingest(terminate))
            .await?;
        return Ok(true);
    }
    // Completing the upload again changes nothing, but the catalogue records the idempotency key.
    let node = catalogue.node();
    let again = Command::CompleteUpload(CompleteUpload { upload, blob, node });
    let key = key(upload);
    idempotency::served(key, key, catalogue.propose(Caller::Node, again)).await?;
    Ok(true)
}

fn key(upload: UploadId) -> BlobHash {
    let mut hasher = blake3::Hasher::new_derive_key(CONTEXT);
    hasher.update(upload.to_string().as_bytes());
    BlobHash::from(hasher.finalize())
}
