//! Reconciles the spool with the catalogue.
//!
//! This cleans up after a crash, after a video is deleted during its upload, and after an upload
//! expires. Nothing is removed without a majority, and an upload with a pending item is never
//! removed because the catalogue lacks it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::upload::Upload;
use catalog::upload::resume::IngestCommand;
use node_base::runtime::{blocking, now};
use node_storage::blob;
use protocol::id::{NodeId, UploadId};
use protocol::time::Timestamp;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::Error;
use super::active_upload::ActiveUpload;
use super::generated;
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

/// Longest interval between scans of the evicted uploads for expired ones.
const EXPIRY_SCAN_INTERVAL: Duration = Duration::from_hours(1);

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
        let expiring = shutdown.run_until_cancelled(Box::pin(self.keep_expiring()));
        tokio::join!(self.agree(&shutdown), self.close_idle(&shutdown), expiring);
    }

    async fn keep_expiring(&self) {
        let mut scanned_at: Option<Instant> = None;
        loop {
            tokio::time::sleep(TICK).await;
            let interval = self.expiry().min(EXPIRY_SCAN_INTERVAL);
            let is_due = scanned_at.is_none_or(|at| at.elapsed() >= interval);

            if is_due && self.handle.catalogue().has_majority() {
                scanned_at = Some(Instant::now());
                let expired = self.expire_evicted().await;
                if let Err(error) = &expired {
                    warn!(%error, "cannot remove expired uploads");
                }
                health::report("expiry of uploads", expired);
            }
        }
    }

    /// Removes the finished uploads that have expired since they were evicted from memory.
    pub(super) async fn expire_evicted(&self) -> Result<(), Error> {
        let spool = self.handle.inner().spool.clone();
        let expiry = self.expiry();

        let mut result = Ok(());
        for upload in blocking(move || spool.idle_finished(expiry)).await? {
            let handle = self.handle.clone();
            if let Ok(live) = blocking(move || handle.find(upload)).await {
                result = result.and(self.settle(&live, false).await);
            }
        }
        result
    }

    fn expiry(&self) -> Duration {
        self.handle.expiry().into()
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
            let reconciled = self.reconcile().await;
            if let Err(error) = &reconciled {
                debug!(%error, "cannot reconcile uploads with the catalogue, trying again");
            }
            health::report_local("reconciliation of uploads", reconciled);

            let handle = self.handle.clone();
            if let Err(error) = blocking(move || handle.evict_finished()).await {
                debug!(%error, "cannot evict finished uploads, trying again");
                health::report_local_error("eviction of uploads", error);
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
        if !self.handle.catch_up().await? {
            self.finish_offline().await;
            return Ok(());
        }
        self.promote_items().await?;
        let replica = self.handle.replica();
        // List the local uploads first, then read the catalogue. An upload that is opened in
        // between is only in the second list, and is looked up again before it is aborted.
        let here = self.handle.announced();
        let node = inner.catalogue.node();
        let (theirs, kept): (BTreeSet<UploadId>, BTreeSet<UploadId>) = replica.read(|catalogue| {
            let of = |filter: fn(&Upload, NodeId) -> bool| {
                let uploads = catalogue.uploads();
                uploads
                    .filter(|upload| filter(upload, node))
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
        let donors: Vec<(UploadId, NodeId)> = replica.read(|catalogue| {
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
        let expiry = self.handle.expiry();
        for live in self.handle.private() {
            if self.has_expired(live.session().expires_at(expiry)) {
                info!(upload = %live.upload(), "upload expired");
                if let Err(error) = self.handle.remove(&live).await {
                    warn!(upload = %live.upload(), %error, "cannot reconcile an upload");
                    health::report_local_error("cleanup of uploads", error);
                }
            }
        }
        for live in &here {
            let has_item = self.handle.has_item(live.video());
            if kept.contains(&live.upload()) && !has_item {
                // The node that holds the upload is responsible for it, and fetches the chunks
                // stored here if it needs them.
                continue;
            }
            let is_registered = has_item || theirs.contains(&live.upload());
            if let Err(error) = self.settle(live, is_registered).await {
                warn!(upload = %live.upload(), %error, "cannot reconcile an upload");
                health::report_local_error("cleanup of uploads", error);
            }
        }
        for upload in theirs {
            // Check again: an upload that was being opened during the first listing is registered
            // by now, and one of a batch is complete.
            if self.handle.find(upload).is_ok() {
                continue;
            }
            drop(inner.opening.lock().await);
            let video = replica.read(|catalogue| Some(catalogue.upload(upload)?.video));
            let lacks_item = video.is_some_and(|video| !self.handle.has_item(video));
            if self.handle.find(upload).is_err() && lacks_item {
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

    /// Finishes the uploads that have all their data, while there is no majority.
    async fn finish_offline(&self) {
        for live in self.handle.announced() {
            let is_open = !matches!(live.meta().stage, Stage::Finished(_));
            if is_open
                && self.handle.is_held_locally(live.upload())
                && let Err(error) = self.finish_received(&live).await
            {
                debug!(upload = %live.upload(), %error, "cannot finish an upload");
            }
        }
    }

    /// Makes the unfinished uploads that began offline ordinary ones.
    async fn promote_items(&self) -> Result<(), Error> {
        let items = self.handle.catalogue().pending().own_items();
        let files = items.iter().filter_map(|item| item.as_file());
        for file in files.filter(|file| file.blob.is_none()) {
            match self.handle.find(file.upload) {
                // An upload that is being finished promotes itself.
                Ok(live) => {
                    if let Ok(_once) = live.finishing.try_lock() {
                        self.handle.promote(&live).await?;
                    }
                }
                // A session is created before its item, so this one was removed or is damaged.
                Err(_) => self.handle.remove_unfinished_item(file.video).await?,
            }
        }
        Ok(())
    }

    /// Whether `expires_at` has passed. A clock that jumps ahead must not expire uploads.
    fn has_expired(&self, expires_at: Timestamp) -> bool {
        expires_at <= now() && self.handle.inner().catalogue.is_clock_confirmed()
    }

    /// `is_registered` says whether the catalogue or a pending item has the upload on this node.
    async fn settle(&self, live: &Arc<ActiveUpload>, is_registered: bool) -> Result<(), Error> {
        let (meta, expiry) = (live.meta(), self.handle.expiry());
        let expires_at = live.session().expires_at(expiry);
        match meta.stage {
            Stage::Adopting(_) => match self.handle.finish(live, None).await {
                Ok(_) => Ok(()),
                Err(_) if !is_registered => {
                    self.drop_upload(live, "its video no longer exists").await
                }
                Err(Error::Blob(blob::Error::NotFound(_))) => {
                    info!(upload = %live.upload(), "cancelled an upload whose data is missing");
                    self.handle.abort(live.upload()).await
                }
                // The uploader has lost the permission to add frames.
                Err(Error::Catalogue(coordinator::raft::Error::Rejected(why)))
                    if meta.sequence.is_some() =>
                {
                    info!(upload = %live.upload(), %why, "cancelled an upload of frames");
                    self.handle.abort(live.upload()).await
                }
                Err(error) => Err(error),
            },
            Stage::Finished(_) if self.handle.has_item(meta.video) => Ok(()),
            Stage::Finished(_) if meta.is_terminated => self.terminate(live).await,
            Stage::Finished(_) if self.has_expired(expires_at) => self.handle.remove(live).await,
            Stage::Finished(_) => Ok(()),
            Stage::Receiving if !is_registered => {
                if let Err(error) = self.keep_copy(live).await {
                    info!(upload = %live.upload(), %error, "cannot keep the copy of an original");
                }
                self.drop_upload(live, "it was cancelled, completed or moved to another node")
                    .await
            }
            Stage::Receiving if self.has_expired(expires_at) && !is_received(live) => {
                info!(upload = %live.upload(), "upload expired");
                self.handle.abort(live.upload()).await
            }
            Stage::Receiving if generated::is_abandoned(&meta) && !is_received(live) => {
                info!(upload = %live.upload(), "cancelled an import that a restart interrupted");
                self.handle.abort(live.upload()).await
            }
            Stage::Receiving => self.finish_received(live).await,
        }
    }

    /// Finishes an open upload if its client has nothing more to send.
    async fn finish_received(&self, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        let meta = live.meta();
        if meta.stage == Stage::Receiving && matches!(meta.shape, Shape::Joined { .. }) {
            self.handle.join_in_background(live);
        } else if meta.stage != Stage::Receiving || is_received(live) {
            self.handle.finish(live, None).await?;
        }
        Ok(())
    }

    /// Records that the client has terminated a finished upload while there was no majority.
    async fn terminate(&self, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        let upload = live.upload();
        let terminate = Command::Ingest(IngestCommand::Terminate { upload });
        match self.handle.propose(Caller::Node, terminate).await {
            Ok(()) | Err(Error::Catalogue(coordinator::raft::Error::Rejected(_))) => {
                self.handle.remove(live).await
            }
            Err(error) => Err(error),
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
        let is_original = self.handle.replica().read(|catalogue| {
            let video = catalogue.video(video);
            video.is_some_and(|video| video.blob == Some(blob) && !video.copies.contains(&node))
        });
        if !is_original {
            return Ok(());
        }
        let (blobs, shared) = (inner.blobs.clone(), Arc::clone(live));
        let stored = blocking(move || {
            if !shared.verify()?.is_empty() {
                return Ok::<_, Error>(None);
            }
            // Do not replace an intact copy: a worker that is reading it could not continue with a
            // new file.
            if let Some(pin) = blobs.renew(&blob).ok().filter(|_| !blobs.is_damaged(&blob)) {
                return Ok(Some(pin));
            }

            let pin = blobs.adopt(&shared.folder().data_path(), &blob)?;
            shared.keep_chunk_hashes(&blobs, &blob);
            Ok(Some(pin))
        });
        if let Some(_pin) = stored.await? {
            let add = ClusterCommand::AddCopy(AddCopy { video, blob, node });
            self.handle
                .propose(Caller::Node, Command::Cluster(add))
                .await?;
            info!(%video, %blob, "kept the replicated chunks of an upload as a copy of the original");
        }
        Ok(())
    }

    async fn drop_upload(&self, live: &Arc<ActiveUpload>, why: &str) -> Result<(), Error> {
        // Keep an upload that was finished, promoted or moved here after the catalogue was read.
        // Check for an item first, because it is removed only after the replica has the upload.
        let _once = live.finishing.lock().await;
        let (meta, replica) = (live.meta(), self.handle.replica());
        let is_here = |open: &Arc<Upload>| open.node == replica.node();
        if matches!(meta.stage, Stage::Finished(_))
            || self.handle.has_item(meta.video)
            || replica.read(|all| all.upload(meta.upload).is_some_and(is_here))
        {
            return Ok(());
        }
        info!(upload = %live.upload(), why, "upload dropped");
        self.handle.remove(live).await
    }
}

/// Whether a tus upload has all its chunks. A tus client sends no further request after the last
/// byte, so a crash or disconnect at that point would leave the upload unfinished. A QUIC client
/// sends its own `Finish` request, with the expected hash.
fn is_received(live: &ActiveUpload) -> bool {
    let has_key = live.meta().key.is_some();
    !has_key && live.session().missing() == 0 && !live.gathering.borrow().is_running
}
