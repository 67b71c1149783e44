//! Reconciles the spool with the catalogue.
//!
//! This cleans up after a crash, after a video is deleted during its upload, and after an upload
//! expires.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::upload::Upload;
use node_base::runtime::{blocking, now};
use node_core::blob;
use protocol::id::{NodeId, UploadId};
use protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::Error;
use super::active_upload::ActiveUpload;
use super::registry::Handle;
use super::session::Stage;
use super::shape::Shape;

/// Polling interval while the catalogue does not change; uploads expire without an event.
const TICK: Duration = Duration::from_mins(1);

/// Minimum time between two runs, however often the catalogue changes.
const PAUSE: Duration = Duration::from_secs(1);

/// Interval between scans for idle uploads. An upload's files are closed after it has been idle for
/// one to two intervals.
const IDLE_SCAN_INTERVAL: Duration = Duration::from_secs(5);

/// Background task that reconciles uploads while the node runs.
#[derive(Debug)]
pub struct Service {
    handle: Handle,
}

impl Service {
    pub const fn new(handle: Handle) -> Self {
        Self { handle }
    }

    /// Runs until `shutdown`. Uploads on disk stay there for the next start.
    pub async fn run(self, shutdown: CancellationToken) {
        tokio::join!(self.agree(&shutdown), self.close_idle(&shutdown));
    }

    /// Closes the files of idle uploads.
    async fn close_idle(&self, shutdown: &CancellationToken) {
        while shutdown
            .run_until_cancelled(tokio::time::sleep(IDLE_SCAN_INTERVAL))
            .await
            .is_some()
        {
            let uploads = self.handle.open_uploads();
            blocking(move || uploads.iter().for_each(|live| live.close_idle())).await;
        }
    }

    async fn agree(&self, shutdown: &CancellationToken) {
        let mut changes = self.handle.inner().catalogue.changes();
        loop {
            changes.mark_unchanged();
            if let Err(error) = self.reconcile().await {
                debug!(%error, "cannot reconcile uploads with the catalogue, trying again");
            }
            let wake = async {
                tokio::time::sleep(PAUSE).await;
                let changed = tokio::time::timeout(TICK, changes.changed()).await;
                if matches!(changed, Ok(Err(_))) {
                    // The catalogue is closed: the node is stopping.
                    std::future::pending::<()>().await;
                }
            };
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = wake => {}
            }
        }
    }

    /// Reconciles once.
    ///
    /// # Errors
    /// The catalogue is unavailable.
    pub async fn reconcile(&self) -> Result<(), Error> {
        let inner = self.handle.inner();
        inner.catalogue.linearize().await?;
        // List the local uploads first, then read the catalogue. An upload that is opened in
        // between is only in the second list, and is looked up again before it is aborted.
        let here = self.handle.announced();
        let node = inner.catalogue.node();
        let (theirs, kept): (BTreeSet<UploadId>, BTreeSet<UploadId>) =
            inner.catalogue.read(|catalogue| {
                let of = |wanted: fn(&Upload, NodeId) -> bool| {
                    let uploads = catalogue.uploads();
                    uploads
                        .filter(|upload| wanted(upload, node))
                        .map(|upload| upload.id)
                        .collect()
                };
                (
                    of(|upload, node| upload.node == node),
                    of(|upload, node| {
                        let is_mirror = upload.mirror.is_some_and(|mirror| mirror.node == node);
                        is_mirror || upload.donor == Some(node)
                    }),
                )
            });
        let donors: Vec<(UploadId, NodeId)> = inner.catalogue.read(|catalogue| {
            let uploads = catalogue.uploads().filter(|upload| upload.node == node);
            uploads
                .filter_map(|upload| Some((upload.id, upload.donor?)))
                .collect()
        });
        for (upload, donor) in donors {
            if let Ok(live) = self.handle.find(upload) {
                self.handle.resume_handover(&live, donor).await;
            }
        }
        for live in self.handle.private() {
            if self.has_expired(live.session().expires_at(self.handle.options().expiry)) {
                info!(upload = %live.upload(), "upload expired");
                self.handle.remove(&live).await?;
            }
        }
        for live in &here {
            if kept.contains(&live.upload()) {
                // The node that holds the upload is responsible for it, and fetches the chunks
                // stored here if it needs them.
                continue;
            }
            if let Err(error) = self.settle(live, theirs.contains(&live.upload())).await {
                warn!(upload = %live.upload(), %error, "cannot reconcile an upload");
            }
        }
        for upload in theirs {
            // Check again: an upload that was being opened during the first listing is registered
            // by now.
            if self.handle.find(upload).is_err() {
                info!(%upload, "cancelled an upload whose data is missing");
                match self
                    .handle
                    .propose(Caller::Node, Command::AbortUpload { upload })
                    .await
                {
                    // A rejection means that the upload was finished or aborted after the catalogue
                    // was read.
                    Err(Error::Catalogue(coordinator::raft::Error::Rejected(_))) | Ok(()) => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(())
    }

    /// Whether `expires_at` has passed. A clock that jumps ahead must not expire uploads.
    fn has_expired(&self, expires_at: Timestamp) -> bool {
        expires_at <= now() && self.handle.inner().catalogue.is_clock_confirmed()
    }

    async fn settle(&self, live: &Arc<ActiveUpload>, is_in_catalogue: bool) -> Result<(), Error> {
        let stage = live.meta().stage;
        let expires_at = live.session().expires_at(self.handle.options().expiry);
        match stage {
            Stage::Adopting(_) => match self.handle.finish(live, None).await {
                Ok(_) => Ok(()),
                Err(_) if !is_in_catalogue => {
                    self.drop_upload(live, "its video no longer exists").await
                }
                Err(Error::Blob(blob::Error::NotFound(_))) => {
                    info!(upload = %live.upload(), "cancelled an upload whose data is missing");
                    self.handle.abort(live.upload()).await
                }
                Err(error) => Err(error),
            },
            Stage::Finished(_) if self.has_expired(expires_at) => self.handle.remove(live).await,
            Stage::Receiving if !is_in_catalogue => {
                if let Err(error) = self.keep_copy(live).await {
                    info!(upload = %live.upload(), %error, "cannot keep the copy of an original");
                }
                self.drop_upload(live, "it was cancelled, completed or moved to another node")
                    .await
            }
            Stage::Receiving if self.has_expired(expires_at) => {
                info!(upload = %live.upload(), "upload expired");
                self.handle.abort(live.upload()).await
            }
            Stage::Receiving if matches!(live.meta().shape, Shape::Joined { .. }) => {
                self.handle.join_in_background(live);
                Ok(())
            }
            // Finish a tus upload that has all its chunks. A tus client sends no further request
            // after the last byte, so a crash or disconnect at that point would leave the upload
            // unfinished. A QUIC client sends its own `Finish` request, with the expected hash.
            Stage::Receiving
                if live.meta().key.is_none()
                    && live.session().missing() == 0
                    && !live.gathering.borrow().is_running =>
            {
                self.handle.finish(live, None).await.map(drop)
            }
            Stage::Finished(_) | Stage::Receiving => Ok(()),
        }
    }

    /// If the upload was completed on another node and all its chunks are here too, keeps them as a
    /// copy of the original, which then need not be transferred again.
    async fn keep_copy(&self, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        let inner = self.handle.inner();
        let (video, root) = (live.video(), live.session().root());
        let (Some(blob), node) = (root, inner.catalogue.node()) else {
            return Ok(());
        };
        let is_original = inner.catalogue.read(|catalogue| {
            let video = catalogue.video(video);
            video.is_some_and(|video| video.blob == Some(blob) && !video.copies.contains(&node))
        });
        if !is_original {
            return Ok(());
        }
        let (blobs, shared) = (inner.blobs.clone(), Arc::clone(live));
        let is_whole = blocking(move || {
            if !shared.verify()?.is_empty() {
                return Ok::<_, Error>(false);
            }
            // Do not replace an intact copy: a worker that is reading it could not continue with a
            // new file.
            if !blobs.contains(&blob) || blobs.is_damaged(&blob) {
                blobs.adopt(&shared.folder().data_path(), &blob)?;
                shared.keep_chunk_hashes(&blobs, &blob);
            }
            Ok(true)
        });
        if is_whole.await? {
            let add = ClusterCommand::AddCopy(AddCopy { video, blob, node });
            self.handle
                .propose(Caller::Node, Command::Cluster(add))
                .await?;
            info!(%video, %blob, "kept the replicated chunks of an upload as a copy of the original");
        }
        Ok(())
    }

    async fn drop_upload(&self, live: &Arc<ActiveUpload>, why: &str) -> Result<(), Error> {
        // Keep an upload that was finished after the catalogue was read.
        if matches!(live.meta().stage, Stage::Finished(_)) {
            return Ok(());
        }
        info!(upload = %live.upload(), why, "upload dropped");
        self.handle.remove(live).await
    }
}
