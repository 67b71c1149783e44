//! Registry of this node's uploads, by id and by file key; also finishes and aborts them.

mod eviction;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use catalog::access::caller::Caller;
use catalog::{Command, Rejection};
use node_base::runtime::{blocking, spawn};
use node_cluster::node_status;
use node_storage::blob;
use parking_lot::Mutex;
use protocol::id::{BlobHash, UploadId, VideoId};
use protocol::upload::FileKey;
use tokio::sync::{Semaphore, watch};
use tracing::{info, warn};

use super::active_upload::ActiveUpload;
use super::buffers::Buffers;
use super::cluster::Peers;
use super::offline::NO_MAJORITY;
use super::peer::replicate::Replicator;
use super::session::{Meta, Session, Stage};
use super::spool::Spool;
use super::{Error, Options, finish};

/// Number of files that are read back and verified concurrently.
const VERIFIED_AT_ONCE: usize = 2;
/// Number of batches that are received concurrently. Each is held in memory.
const BATCHES_AT_ONCE: usize = 8;

/// Progress of an upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    pub video: VideoId,
    pub received_bytes: u64,
    pub size_bytes: u64,
}

/// Handle to the uploads of this node. Cheap to clone; all clones share the same state.
#[derive(Debug, Clone)]
pub struct Handle {
    inner: Arc<Inner>,
}

#[derive(Debug)]
pub struct Inner {
    pub(super) options: Options,
    pub(super) spool: Spool,
    pub(crate) blobs: blob::Store,
    /// Reads the local view, which includes the uploads that are waiting to sync.
    pub(super) catalogue: coordinator::raft::Handle,
    /// `None` on a standalone node.
    pub(super) peers: Option<Peers>,
    /// Latest disk reports of the nodes.
    pub(super) statuses: OnceLock<watch::Receiver<node_status::Table>>,
    uploads: Mutex<Uploads>,
    /// Held while a finished upload moves between memory and disk. Lock it before `uploads`.
    moving: Mutex<()>,
    buffers: Arc<Buffers>,
    /// Limits how many files are read back for verification at once. Each takes two threads, and
    /// more files would only use more memory.
    pub(super) verifying: Semaphore,
    /// Held while an upload is opened, so that two requests for the same file find the same
    /// session. A batch holds it while its uploads are open, because they have no session.
    pub(super) opening: tokio::sync::Mutex<()>,
    /// Limits the memory and the open files of all batches.
    pub(super) batches: Arc<Semaphore>,
    progress: watch::Sender<Arc<BTreeMap<UploadId, Progress>>>,
}

#[derive(Debug, Default)]
struct Uploads {
    by_id: BTreeMap<UploadId, Entry>,
    by_key: BTreeMap<FileKey, UploadId>,
}

impl Uploads {
    fn remove(&mut self, upload: UploadId, key: Option<FileKey>) -> Option<Entry> {
        if let Some(key) = key
            && self.by_key.get(&key) == Some(&upload)
        {
            self.by_key.remove(&key);
        }
        self.by_id.remove(&upload)
    }
}

#[derive(Debug)]
struct Entry {
    live: Arc<ActiveUpload>,
    /// Set once the catalogue or a pending item has the upload. Until then, the reconciler must not
    /// treat its absence from the catalogue as a deletion.
    is_announced: bool,
}

impl Handle {
    /// Loads the uploads on disk. They are reconciled with the catalogue once [`super::Service`]
    /// runs.
    ///
    /// # Errors
    /// The spool cannot be read.
    pub fn open(
        options: Options,
        spool: Spool,
        blobs: blob::Store,
        catalogue: coordinator::raft::Handle,
    ) -> Result<Self, Error> {
        Self::open_with_peers(None, options, spool, blobs, catalogue)
    }

    /// Loads the uploads on disk like [`Self::open`], for a node in a cluster with other nodes.
    ///
    /// # Errors
    /// The spool cannot be read.
    #[expect(clippy::needless_pass_by_value, reason = "the registry keeps a handle")]
    pub fn open_with_peers(
        peers: Option<Peers>,
        options: Options,
        spool: Spool,
        blobs: blob::Store,
        catalogue: coordinator::raft::Handle,
    ) -> Result<Self, Error> {
        let loaded = spool.load()?;
        let handle = Self {
            inner: Arc::new(Inner {
                options,
                spool,
                blobs,
                catalogue: catalogue.with_local_view(),
                peers,
                statuses: OnceLock::new(),
                uploads: Mutex::default(),
                moving: Mutex::default(),
                buffers: Arc::default(),
                verifying: Semaphore::new(VERIFIED_AT_ONCE),
                opening: tokio::sync::Mutex::default(),
                batches: Arc::new(Semaphore::new(BATCHES_AT_ONCE)),
                progress: watch::channel(Arc::default()).0,
            }),
        };
        for (meta, session, folder) in loaded {
            if !matches!(meta.stage, Stage::Finished(_)) {
                info!(
                    upload = %meta.upload,
                    received_bytes = session.received_bytes(),
                    size_bytes = meta.size_bytes,
                    "upload found on disk"
                );
            }
            let is_announced = !meta.shape.is_private();
            handle.insert(meta, session, folder, is_announced);
        }
        Ok(handle)
    }

    pub(super) fn of(inner: &Arc<Inner>) -> Self {
        Self {
            inner: Arc::clone(inner),
        }
    }

    pub fn options(&self) -> &Options {
        &self.inner.options
    }

    /// Progress of every unfinished upload; wakes the receiver after each change.
    pub fn progress(&self) -> watch::Receiver<Arc<BTreeMap<UploadId, Progress>>> {
        self.inner.progress.subscribe()
    }

    /// Finds an upload without becoming its writer.
    ///
    /// # Errors
    /// [`Error::NotFound`].
    pub fn find(&self, upload: UploadId) -> Result<Arc<ActiveUpload>, Error> {
        self.find_loaded(upload)
            .or_else(|| self.reload(upload))
            .ok_or(Error::NotFound(upload))
    }

    fn find_loaded(&self, upload: UploadId) -> Option<Arc<ActiveUpload>> {
        Some(Arc::clone(
            &self.inner.uploads.lock().by_id.get(&upload)?.live,
        ))
    }

    pub(super) fn mark_announced(&self, upload: UploadId) {
        if let Some(entry) = self.inner.uploads.lock().by_id.get_mut(&upload) {
            entry.is_announced = true;
        }
    }

    /// Verifies the whole file and creates the video. Continues even if the caller is dropped.
    ///
    /// # Errors
    /// Chunks are missing, or `expected` is not the file's hash.
    pub async fn finish(
        &self,
        live: &Arc<ActiveUpload>,
        expected: Option<BlobHash>,
    ) -> Result<BlobHash, Error> {
        let (handle, live) = (self.clone(), Arc::clone(live));
        let task = spawn(async move { finish::finish(&handle, &live, expected).await });
        task.await.unwrap_or(Err(Error::ShuttingDown))
    }

    /// Like [`Self::finish`], but discards an upload that has another hash, so that the next attempt
    /// starts from the beginning. A video that was already complete is kept.
    ///
    /// # Errors
    /// As for [`Self::finish`].
    pub async fn finish_or_discard(
        &self,
        live: &Arc<ActiveUpload>,
        expected: Option<BlobHash>,
    ) -> Result<BlobHash, Error> {
        let finished = self.finish(live, expected).await;
        if matches!(finished, Err(Error::FileMismatch)) {
            Box::pin(self.abort(live.upload())).await?;
        }
        finished
    }

    /// Aborts an upload and deletes its data and its video.
    ///
    /// # Errors
    /// [`Error::NotFound`]; the catalogue or the disk fails.
    pub async fn abort(&self, upload: UploadId) -> Result<(), Error> {
        let live = match self.find(upload) {
            Ok(live) => live,
            // The node that holds the data removes it when its reconciler sees the change.
            Err(error) if self.is_elsewhere(upload) => {
                return match self
                    .propose(Caller::Node, Command::AbortUpload { upload })
                    .await
                {
                    Err(refused) if is_not_found(&refused) => Err(error),
                    result => result,
                };
            }
            Err(error) => return Err(error),
        };
        let _once = live.finishing.lock().await;
        let item = self.item(live.video());
        let is_complete = matches!(live.meta().stage, Stage::Finished(_))
            || item.as_ref().is_some_and(|file| file.blob.is_some());
        if !live.is_private() && !is_complete {
            let abort = self.try_propose(Caller::Node, Command::AbortUpload { upload });
            match abort.await {
                Ok(None) if !self.is_held_locally(upload) => return Err(NO_MAJORITY),
                // Without a majority, the reconciler later aborts the upload, whose data is missing.
                Ok(_) | Err(Error::Catalogue(coordinator::raft::Error::Rejected(_))) => {}
                Err(error) => return Err(error),
            }
        }
        self.remove_unfinished_item(live.video()).await?;
        self.remove(&live).await
    }

    /// Whether the upload is open and held by another node.
    fn is_elsewhere(&self, upload: UploadId) -> bool {
        let catalogue = &self.inner.catalogue;
        self.find(upload).is_err() && catalogue.read(|catalogue| catalogue.upload(upload).is_some())
    }

    /// Returns the API token whose quota the upload counts against. The upload can be on any node,
    /// and can be open or complete.
    ///
    /// # Errors
    /// [`Error::NotFound`].
    pub async fn owner_of(&self, upload: UploadId) -> Result<Option<BlobHash>, Error> {
        match self.known_owner(upload) {
            // The upload may just have been opened on another node. Confirm with a linearizable
            // read, because a client that gets "not found" starts over.
            Err(Error::NotFound(_)) => {
                self.catch_up().await?;
                self.known_owner(upload)
            }
            known => known,
        }
    }

    /// Whether the upload was finished on this node, and its video has since been deleted.
    ///
    /// # Errors
    /// The catalogue is unavailable.
    pub async fn is_deleted(&self, upload: UploadId) -> Result<bool, Error> {
        let Ok(meta) = self.find(upload).map(|live| live.meta()) else {
            return Ok(false);
        };
        if meta.shape.is_private() || !matches!(meta.stage, Stage::Finished(_)) {
            return Ok(false);
        }

        // The frames of a pack can outlive the pack, so check its sequence.
        let (video, listed) = (meta.video, meta.sequence.unwrap_or(meta.video));
        let is_gone = || {
            !self.has_item(video)
                && self.catalogue().read(|all| {
                    all.video_of_upload(upload).is_none() && all.video(listed).is_none()
                })
        };
        if !is_gone() {
            return Ok(false);
        }
        // The local replica may be stale, so confirm with a linearizable read.
        self.catch_up().await?;
        Ok(is_gone())
    }

    fn known_owner(&self, upload: UploadId) -> Result<Option<BlobHash>, Error> {
        match self.find(upload) {
            Ok(live) => Ok(live.meta().owner),
            Err(error) => self.inner.catalogue.read(|catalogue| {
                catalogue.video_of_upload(upload).ok_or(error)?;
                Ok(catalogue.owner_of_upload(upload))
            }),
        }
    }

    /// The local view of the catalogue in which uploads are registered.
    pub fn catalogue(&self) -> &coordinator::raft::Handle {
        &self.inner.catalogue
    }

    /// Reads originals from this node or its peers.
    pub(crate) fn originals(&self) -> blob::Fetcher {
        match &self.inner.peers {
            Some(peers) => peers.originals.clone(),
            None => blob::Fetcher::alone(self.inner.blobs.clone(), self.catalogue().clone()),
        }
    }

    pub fn inner(&self) -> &Inner {
        &self.inner
    }

    /// Uploads on this node that are registered in the catalogue.
    pub(super) fn announced(&self) -> Vec<Arc<ActiveUpload>> {
        let uploads = self.inner.uploads.lock();
        let entries = uploads.by_id.values();
        entries
            .filter(|entry| entry.is_announced)
            .map(|entry| Arc::clone(&entry.live))
            .collect()
    }

    /// Uploads that are local to this node, i.e. not registered in the catalogue.
    pub(super) fn private(&self) -> Vec<Arc<ActiveUpload>> {
        let mut uploads = self.loaded();
        uploads.retain(|live| live.is_private());
        uploads
    }

    /// Uploads that are not finished.
    pub fn open_uploads(&self) -> Vec<Arc<ActiveUpload>> {
        let mut uploads = self.loaded();
        uploads.retain(|live| !matches!(live.meta().stage, Stage::Finished(_)));
        uploads
    }

    /// The uploads in memory: the unfinished ones, and those that haven't been evicted yet.
    pub(super) fn loaded(&self) -> Vec<Arc<ActiveUpload>> {
        let uploads = self.inner.uploads.lock();
        uploads
            .by_id
            .values()
            .map(|entry| Arc::clone(&entry.live))
            .collect()
    }

    /// Proposes a command; one that changes nothing counts as success.
    pub(super) async fn propose(&self, caller: Caller, command: Command) -> Result<(), Error> {
        self.inner.catalogue.propose(caller, command).await?;
        Ok(())
    }

    /// Stops the writers of an upload and removes its data from this node. The upload is gone even if
    /// its files can't be deleted now: the node then finds them at its next start.
    pub(super) async fn remove(&self, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        Box::pin(self.remove_parts(live)).await?;
        live.close().await;
        let upload = live.upload();
        let key = live.meta().key;
        self.inner.uploads.lock().remove(upload, key);
        self.forget_progress(upload);

        let handle = self.clone();
        let removed = blocking(move || {
            if let Some(key) = key {
                let _moving = handle.inner.moving.lock();
                handle.inner.spool.unlink_key(&key, upload)?;
            }
            Ok::<_, Error>(handle.inner.spool.remove(upload))
        });
        if let Err(error) = removed.await? {
            warn!(%upload, %error, "cannot delete the files of an upload");
            health::report_local_error("cleanup of uploads", error);
        }
        Ok(())
    }

    /// Removes a finished upload from the progress list.
    pub(super) fn forget_progress(&self, upload: UploadId) {
        self.inner.progress.send_if_modified(|all| {
            all.contains_key(&upload) && Arc::make_mut(all).remove(&upload).is_some()
        });
    }

    pub(super) fn insert(
        &self,
        meta: Meta,
        session: Session,
        folder: super::spool::Folder,
        is_announced: bool,
    ) -> Arc<ActiveUpload> {
        let key = meta.key;
        let live = self.insert_by_id(meta, session, folder, is_announced);
        if let Some(key) = key {
            self.index_by_key(key, live.upload());
        }
        live
    }

    fn insert_by_id(
        &self,
        meta: Meta,
        session: Session,
        folder: super::spool::Folder,
        is_announced: bool,
    ) -> Arc<ActiveUpload> {
        let upload = meta.upload;
        // The web UI shows only uploads that are in the catalogue.
        let is_shown = !matches!(meta.stage, Stage::Finished(_)) && !meta.shape.is_private();
        // A weak reference: the handle owns the upload, so a strong one would form a cycle.
        let inner = Arc::downgrade(&self.inner);
        let changed = Box::new(move |received_bytes| {
            if let Some(inner) = inner.upgrade() {
                inner.progress.send_if_modified(|all| {
                    Arc::make_mut(all)
                        .get_mut(&upload)
                        .map(|progress| progress.received_bytes = received_bytes)
                        .is_some()
                });
            }
        });
        let buffers = Arc::clone(&self.inner.buffers);
        let replicator = Arc::new(Replicator::new(Arc::downgrade(&self.inner)));
        let live = ActiveUpload::new(meta, session, folder, changed, buffers, replicator);
        if is_shown {
            self.track_progress(&live);
        }
        let mut uploads = self.inner.uploads.lock();
        let entry = Entry {
            live: Arc::clone(&live),
            is_announced,
        };
        uploads.by_id.insert(upload, entry);
        live
    }

    /// Adds an upload to the progress list.
    pub(super) fn track_progress(&self, live: &ActiveUpload) {
        let progress = Progress {
            video: live.video(),
            received_bytes: live.session().received_bytes(),
            size_bytes: live.meta().size_bytes,
        };
        self.inner.progress.send_if_modified(|all| {
            let before = Arc::make_mut(all).insert(live.upload(), progress);
            before != Some(progress)
        });
    }

    /// Indexes an upload under `key`.
    pub(super) fn index_by_key(&self, key: FileKey, upload: UploadId) {
        self.inner.uploads.lock().by_key.insert(key, upload);
    }

    pub(super) fn by_key(&self, key: &FileKey) -> Option<Arc<ActiveUpload>> {
        let loaded = self.inner.uploads.lock().by_key.get(key).copied();
        let upload = loaded.or_else(|| self.inner.spool.upload_of_key(key))?;
        self.find(upload).ok()
    }

    pub(super) fn private_count(&self) -> usize {
        let uploads = self.inner.uploads.lock();
        let entries = uploads.by_id.values();
        entries.filter(|entry| entry.live.is_private()).count()
    }
}

/// Whether the catalogue reports that the item does not exist.
pub(super) const fn is_not_found(error: &Error) -> bool {
    matches!(
        error,
        Error::Catalogue(coordinator::raft::Error::Rejected(
            Rejection::NotFound { .. }
        ))
    )
}
