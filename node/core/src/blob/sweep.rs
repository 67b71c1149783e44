//! Deletes unreferenced originals, and copies that were fetched for a job that has finished.

use std::time::{Duration, SystemTime};

use catalog::Catalog;
use catalog::library::video::Status;
use catalog::render::job::Phase;
use coordinator::raft::Handle;
use protocol::id::{BlobHash, NodeId};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::Store;
use super::gc::{self, LocalStatus, UnknownOriginals};

/// Time between two sweeps.
const EVERY: Duration = Duration::from_mins(10);

/// Minimum age of an unreferenced original. A video refers to its original moments after the
/// upload, so this is far longer than needed.
const GRACE: Duration = Duration::from_mins(10);

/// Decides whether to keep an original. It is kept if this node is a designated holder, is using
/// it, or may have the only copy.
fn local_status(catalog: &Catalog, hash: &BlobHash, me: NodeId) -> LocalStatus {
    let mut videos = catalog.originals_of_blob(hash).peekable();
    if videos.peek().is_none() {
        return LocalStatus::Unknown;
    }
    let is_needed = videos.any(|video| {
        catalog.holders(video).is_empty()
            || video.copies.contains(&me)
            || !matches!(video.status, Status::Ready | Status::Failed | Status::Kept)
            || catalog
                .jobs_of_video(video.id)
                .any(|job| matches!(job.state.phase(), Phase::Waiting | Phase::Running))
    });
    if is_needed {
        LocalStatus::Keep
    } else {
        LocalStatus::Remove
    }
}

pub async fn run(
    catalog: Handle,
    blobs: Store,
    unknown_originals: UnknownOriginals,
    shutdown: CancellationToken,
) {
    while shutdown
        .run_until_cancelled(tokio::time::sleep(EVERY))
        .await
        .is_some()
    {
        // A stale replica may miss a video that refers to the blob, and with a clock that is ahead,
        // a new original would seem old.
        if catalog.linearize().await.is_err() || !catalog.is_clock_confirmed() {
            continue;
        }
        let me = catalog.node();
        let (catalog, blobs, unknown_originals) =
            (catalog.clone(), blobs.clone(), unknown_originals.clone());
        let sweep = tokio::task::spawn_blocking(move || {
            gc::sweep(
                &blobs,
                SystemTime::now(),
                GRACE,
                &unknown_originals,
                |hash| catalog.read(|catalog| local_status(catalog, hash, me)),
            )
        });
        match sweep.await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => warn!(%error, "cannot delete unreferenced originals"),
            Err(error) => warn!(%error, "the task that deletes unreferenced originals failed"),
        }
    }
}
