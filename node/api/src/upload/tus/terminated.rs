//! Records the termination of finished uploads, which keeps the video but removes the upload URL.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::resume::IngestCommand;
use coordinator::raft::{Error, Handle as Catalogue};
use protocol::id::UploadId;

/// Whether a finished upload was terminated, on any node.
pub(super) fn is_terminated(catalogue: &Catalogue, upload: UploadId) -> bool {
    catalogue.read(|state| {
        let video = state.video_of_upload(upload);
        video.is_some_and(|video| video.has_terminated(upload))
    })
}

/// Terminates an upload that has become a video; returns false if it has not.
pub(super) async fn terminate_finished(
    catalogue: &Catalogue,
    upload: UploadId,
) -> Result<bool, Error> {
    let blob = catalogue.read(|state| state.video_of_upload(upload)?.blob);
    if blob.is_none() {
        return Ok(false);
    }

    let terminate = Command::Ingest(IngestCommand::Terminate { upload });
    catalogue.propose(Caller::Node, terminate).await?;
    Ok(true)
}
