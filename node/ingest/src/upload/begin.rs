//! Opens an upload, or finds the one that a client resumes.

use std::sync::Arc;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::Upload;
use node_base::runtime::{blocking, now, spawn};
use protocol::id::{BlobHash, ProjectId, UploadId, VideoId};
use protocol::name;
use protocol::time::Timestamp;
use protocol::upload::card::CardLocation;
use protocol::upload::{ChunkHash, FileKey, Intake, Layout, display_name};
use tracing::{info, warn};

use super::Error;
use super::active_upload::{ActiveUpload, WriterToken};
use super::card_identity::{is_unreachable, offline_nodes};
use super::pack::is_superseded;
use super::registry::Handle;
use super::session::{Meta, Session, Stage};
use super::shape::Shape;

/// A client's request to upload a file.
#[derive(Debug, Clone, Default)]
pub struct Begin<'a> {
    /// Identifies an earlier upload of the same file to resume.
    pub key: Option<FileKey>,
    /// Hash of the first chunk, used to find an upload that was started without a key.
    pub first: Option<ChunkHash>,
    /// File name as the client sent it.
    pub filename: &'a str,
    pub size_bytes: u64,
    /// Ignore earlier uploads of this file.
    pub is_fresh: bool,
    /// Continue on this node even if the node that holds the upload is up, because the client
    /// cannot reach that node.
    pub is_here: bool,
    /// Opaque metadata, stored with the upload and returned to clients.
    pub metadata: Option<String>,
    pub shape: Shape,
    /// API token whose quota the upload counts against.
    pub owner: Option<BlobHash>,
    /// The request comes from this machine, so it needs no token.
    pub is_trusted: bool,
    /// Path of the file on its card, if it belongs to one.
    pub location: Option<CardLocation>,
    /// If set, the file is a pack of frames for this image sequence.
    pub sequence: Option<VideoId>,
    /// The source, destination and detection of the file, from its plan.
    pub intake: Option<Box<Intake>>,
}

/// An upload that was opened or found again.
#[derive(Debug)]
pub struct Opened {
    pub live: Arc<ActiveUpload>,
    /// Write token; `None` if nothing is left to write.
    pub ticket: Option<WriterToken>,
    /// Hash of the original if the upload is already complete.
    pub finished: Option<BlobHash>,
    pub expires_at: Timestamp,
}

impl Handle {
    /// Opens an upload, or finds the earlier one with the same key, and makes the caller its
    /// writer.
    ///
    /// # Errors
    /// The file cannot be accepted; the error says why.
    pub async fn begin(&self, caller: Caller, begin: Begin<'_>) -> Result<Opened, Error> {
        Box::pin(self.begin_for(caller, begin, false)).await
    }

    /// Like [`Self::begin`]. A key doesn't cover the whole file, so for a client that
    /// `confirms_hash`, a finished upload is added to a card only if the location has its hash.
    ///
    /// # Errors
    /// As for [`Self::begin`].
    pub async fn begin_for(
        &self,
        caller: Caller,
        mut begin: Begin<'_>,
        confirms_hash: bool,
    ) -> Result<Opened, Error> {
        let caller = self.prepare_pack(caller, &begin)?;
        let mut location = begin.location.clone();
        if let Some(location) = &location {
            Self::check_location(location)?;
        }
        let intake = begin.intake.take().filter(|_| begin.sequence.is_none());
        Self::check_intake(intake.as_deref())?;
        begin.intake.clone_from(&intake);

        let (first, is_trusted) = (begin.first, begin.is_trusted);
        let opened = self.begin_file(caller, begin).await?;
        // An earlier upload was resumed.
        let is_unrecorded = opened.live.meta().intake != intake && !opened.live.is_private();
        if let Some(intake) = intake.as_deref().filter(|_| is_unrecorded) {
            self.record_source(caller, opened.live.video(), intake)
                .await?;
        }

        if confirms_hash {
            let confirmed = location
                .as_mut()
                .and_then(|location| location.expected.take());
            if opened.finished.is_some() && opened.finished != confirmed {
                return Ok(opened);
            }
        }

        // An upload that only this node knows has no video in the catalogue yet, so it can't be
        // added to the card.
        if let Some(location) = location
            && !opened.live.is_private()
        {
            let _once = opened.live.finishing.lock().await;
            // Use the location that a watched folder asks for: it has already compared the whole
            // card, and may be replacing an incomplete copy.
            if is_trusted {
                self.file(caller, Some(opened.live.video()), &location)
                    .await?;
            } else {
                self.file_upload(caller, &opened.live, first, location)
                    .await?;
            }
        }
        Ok(opened)
    }

    async fn begin_file(&self, caller: Caller, begin: Begin<'_>) -> Result<Opened, Error> {
        let filename = display_name(begin.filename, self.filename_chars())?;
        self.check_member()?;
        self.check_begin(&begin)?;
        if !begin.is_trusted {
            self.check_quota(begin.owner, begin.size_bytes)?;
        }
        let _one_at_a_time = self.inner().opening.lock().await;
        let mut begin = begin;
        // A watched folder must not import a file again after its video was moved.
        if !begin.is_trusted {
            begin.key = begin
                .key
                .map(|key| self.key_in_project(caller.project(), key));
        }
        if let Some(given) = begin.key {
            let key = self.key_of_source(caller.project(), &begin, given);
            // A watched folder has compared its file only with the finished upload of the given key.
            begin.is_fresh |=
                begin.is_trusted && key != given && self.finished_hash(&key).is_some();
            begin.key = Some(key);
        }
        // Never resume an upload that belongs to another API token.
        begin.key = begin.key.filter(|key| self.is_free(key, begin.owner));
        if let Some(live) = begin.key.and_then(|key| self.by_key(&key)) {
            if begin.is_fresh || self.has_failed(&live.meta(), caller.project(), &begin) {
                self.abort(live.upload()).await?;
            } else if !self.is_stale(&live).await? {
                return self.resume_local(live, begin.is_here).await;
            } else if self.is_unconfirmed(&live) {
                self.open_offline(caller, &live.meta()).await?;
                return self.resume(live).await;
            } else {
                self.remove(&live).await?;
            }
        }
        if let Some(open) = begin.key.and_then(|key| self.begun(&key)) {
            if begin.is_fresh {
                // Without a majority, the earlier upload is left to expire.
                let upload = open.id;
                self.try_propose(Caller::Node, Command::AbortUpload { upload })
                    .await?;
            } else {
                return self.resume_remote(&open, begin.is_here).await;
            }
        }
        if !begin.is_fresh
            && let Some(live) = self.keyless(caller.project(), &begin, &filename).await?
        {
            return self.resume(live).await;
        }
        self.check_drained(&begin)?;
        let live = self.create(caller, begin, filename).await?;
        self.resume(live).await
    }

    /// The hash of the finished upload with this key, if this node still remembers one.
    pub(crate) fn finished_hash(&self, key: &FileKey) -> Option<BlobHash> {
        match self.by_key(key)?.meta().stage {
            Stage::Finished(hash) => Some(hash),
            Stage::Receiving | Stage::Adopting(_) => None,
        }
    }

    /// Finds an upload and makes the caller its writer. When this returns, the previous writer has
    /// stopped and everything it received is on disk. An upload that is held by another node moves
    /// to this one, since the client has chosen this node.
    ///
    /// # Errors
    /// [`Error::NotFound`], or [`Error::Superseded`] if a newer writer took over meanwhile.
    pub async fn take_over(&self, upload: UploadId) -> Result<Opened, Error> {
        match self.find(upload) {
            // The upload was finished on another node, and the local copy is about to be removed.
            Ok(live)
                if live.meta().stage == Stage::Receiving
                    && !live.is_private()
                    && self.is_stale(&live).await? =>
            {
                Err(Error::NotFound(upload))
            }
            Ok(live) => self.resume_local(live, true).await,
            Err(error) => {
                let _one_at_a_time = self.inner().opening.lock().await;
                let catalogue = &self.inner().catalogue;
                let open = catalogue.read(|catalogue| catalogue.upload(upload).cloned());
                match open {
                    Some(open) if open.node != catalogue.node() => {
                        self.resume_remote(&open, true).await
                    }
                    _ => Err(error),
                }
            }
        }
    }

    /// Resumes an upload that has data on this node, unless another node should continue it.
    async fn resume_local(&self, live: Arc<ActiveUpload>, is_here: bool) -> Result<Opened, Error> {
        let catalogue = &self.inner().catalogue;
        let open = catalogue.read(|catalogue| catalogue.upload(live.upload()).cloned());
        if let Some(open) = open
            && !self.is_held_locally(open.id)
        {
            if !is_here
                && self.is_up(open.node)
                && let Some(elsewhere) = self.holder(&open)
            {
                return Err(elsewhere);
            }
            self.claim(&open, &live).await?;
        }
        self.resume(live).await
    }

    /// Moves an upload that has no local data to this node. Unless `is_here` is set, redirects the
    /// client instead if a node that holds its chunks is up.
    async fn resume_remote(&self, open: &Upload, is_here: bool) -> Result<Opened, Error> {
        if !is_here && let Some(elsewhere) = self.holder(open) {
            return Err(elsewhere);
        }
        let live = self.copy_session(open).await?;
        if let Err(error) = self.claim(open, &live).await {
            self.remove(&live).await?;
            return Err(error);
        }
        self.mark_announced(live.upload());
        self.resume(live).await
    }

    pub(super) async fn resume(&self, live: Arc<ActiveUpload>) -> Result<Opened, Error> {
        live.touch();
        let finished = match live.meta().stage {
            Stage::Finished(hash) => Some(hash),
            Stage::Receiving | Stage::Adopting(_) => None,
        };
        let ticket = if finished.is_some() {
            self.follow_repair(&live).await?;
            None
        } else {
            if !live.is_private() {
                self.track_progress(&live);
            }
            Some(live.take_over().await?)
        };
        let expiry = self.expiry();
        let expires_at = live.session().expires_at(expiry);
        Ok(Opened {
            live,
            ticket,
            finished,
            expires_at,
        })
    }

    async fn create(
        &self,
        caller: Caller,
        begin: Begin<'_>,
        filename: String,
    ) -> Result<Arc<ActiveUpload>, Error> {
        let size_bytes = begin.size_bytes;
        let layout = begin.shape.layout(size_bytes).ok_or(Error::Empty)?;
        let meta = Meta {
            upload: UploadId::from_uuid(uuid::Uuid::now_v7()),
            video: VideoId::from_uuid(uuid::Uuid::now_v7()),
            key: begin.key,
            filename,
            metadata: begin.metadata,
            size_bytes,
            created_at: now(),
            stage: Stage::Receiving,
            shape: begin.shape,
            owner: begin.owner,
            deferred_location: None,
            is_terminated: false,
            sequence: begin.sequence,
            intake: begin.intake,
        };
        // A file made of parts reuses the disk space of those parts.
        let is_joined = matches!(meta.shape, Shape::Joined { .. });
        let claim = (!is_joined).then(|| self.claim_space(size_bytes));
        let claim = claim.transpose()?;
        // Spawn a task: the client may disconnect halfway, and an upload that is on disk by then
        // must still be registered.
        let handle = self.clone();
        let task = spawn(async move {
            let _claim = claim;
            handle.make(caller, meta, layout).await
        });
        task.await.unwrap_or(Err(Error::ShuttingDown))
    }

    /// Reserves disk space, then registers the upload in the catalogue.
    async fn make(
        &self,
        caller: Caller,
        meta: Meta,
        layout: Layout,
    ) -> Result<Arc<ActiveUpload>, Error> {
        let (spool, on_disk) = (self.inner().spool.clone(), meta.clone());
        let folder = blocking(move || spool.create(&on_disk)).await?;
        // Create the upload on disk before registering it, because the reconciler aborts uploads in
        // the catalogue that have no data on any node.
        let session = Session::new(layout, meta.created_at);
        let live = self.insert(meta.clone(), session, folder, false);
        if meta.shape.is_private() {
            return Ok(live);
        }
        if let Err(error) = self.announce(caller, &meta).await {
            if let Err(error) = self.remove(&live).await {
                warn!(upload = %meta.upload, %error, "cannot remove a rejected upload from disk");
            }
            return Err(error);
        }
        self.mark_announced(meta.upload);
        Ok(live)
    }

    /// Registers the upload in the catalogue, or else as a pending item. Idempotent.
    pub(super) async fn announce(&self, caller: Caller, meta: &Meta) -> Result<(), Error> {
        let (upload, video, size_bytes) = (meta.upload, meta.video, meta.size_bytes);
        let open = meta.to_open(self.catalogue().node());
        let open = open.into_command(meta.key, meta.owner);
        if self.try_propose(caller, open).await?.is_none() {
            self.open_offline(caller, meta).await?;
        }
        info!(%upload, %video, size_bytes, "upload opened");
        Ok(())
    }

    /// The key for uploading a file to `project`. A client's key identifies only the file, so if
    /// an upload to another project has it, this upload gets a key of its own.
    fn key_in_project(&self, project: ProjectId, key: FileKey) -> FileKey {
        self.key_in(&project.to_string(), key, &|video| {
            self.is_in_other_project(video, project)
        })
    }

    /// Like [`Self::key_in_project`], for an equal file from a conflicting source.
    fn key_of_source(&self, project: ProjectId, begin: &Begin<'_>, key: FileKey) -> FileKey {
        let Some(intake) = &begin.intake else {
            return key;
        };

        let mut source = vec![intake.source_folder.clone()];
        source.extend(
            begin
                .location
                .iter()
                .map(|location| location.card.to_string()),
        );
        source.extend(
            intake
                .fields
                .iter()
                .map(|(name, value)| format!("{name}={value}")),
        );
        self.key_in(&source.join("\n"), key, &|video| {
            self.has_other_source(video, project, begin)
        })
    }

    /// Returns `key`, or one for `scope` if the upload that has `key` is outside that scope.
    fn key_in(&self, scope: &str, key: FileKey, is_outside: &dyn Fn(VideoId) -> bool) -> FileKey {
        let video_of = |key: &FileKey| {
            let local = self.by_key(key).map(|live| live.video());
            local.or_else(|| self.begun(key).map(|open| open.video))
        };
        let own = scoped_key(scope, key);
        let is_taken = video_of(&key).is_some_and(is_outside);
        if is_taken || video_of(&own).is_some() {
            own
        } else {
            key
        }
    }

    fn is_in_other_project(&self, video: VideoId, project: ProjectId) -> bool {
        self.inner().catalogue.read(|catalogue| {
            let video = catalogue.video(video);
            video.is_some_and(|video| video.project != project)
        })
    }

    /// Whether the earlier upload with this key, if there is one, belongs to the same API token.
    fn is_free(&self, key: &FileKey, owner: Option<BlobHash>) -> bool {
        let is_own = |live: Arc<ActiveUpload>| live.meta().owner == owner;
        let is_own_here = self.by_key(key).is_none_or(is_own);
        is_own_here
            && self.inner().catalogue.read(|catalogue| {
                let open = catalogue.upload_by_key(key);
                open.is_none_or(|open| catalogue.owner(open.video) == owner)
            })
    }

    /// Finds an upload that was started over HTTP with the same name, length and first chunk, and
    /// assigns it this key. If it turns out to be a different file, the final hash check detects
    /// that.
    async fn keyless(
        &self,
        project: ProjectId,
        begin: &Begin<'_>,
        filename: &str,
    ) -> Result<Option<Arc<ActiveUpload>>, Error> {
        let (Some(key), Some(first)) = (begin.key, begin.first) else {
            return Ok(None);
        };
        let found = self.open_uploads().into_iter().find(|live| {
            let meta = live.meta();
            meta.key.is_none()
                && meta.shape == Shape::Whole
                && meta.stage == Stage::Receiving
                && meta.size_bytes == begin.size_bytes
                && meta.owner == begin.owner
                && meta.sequence == begin.sequence
                && name::is_same(&meta.filename, filename)
                && live.session().hash(0) == Some(&first)
                && !self.is_in_other_project(meta.video, project)
                && !self.has_other_source(meta.video, project, begin)
        });
        let Some(live) = found else { return Ok(None) };
        let shared = Arc::clone(&live);
        blocking(move || shared.change_meta(|meta| meta.key = Some(key))).await?;
        self.index_by_key(key, live.upload());
        info!(upload = %live.upload(), "resuming an HTTP upload over QUIC");
        Ok(Some(live))
    }

    /// Whether an earlier upload of the same file is obsolete: its video was deleted, its original
    /// is damaged, lost, unreachable or only in archives, it was aborted or finished on another
    /// node, or it is a superseded pack.
    async fn is_stale(&self, live: &ActiveUpload) -> Result<bool, Error> {
        let catalogue = &self.inner().catalogue;
        let (upload, video) = (live.upload(), live.video());
        let offline = offline_nodes(catalogue);
        let is_gone = || match live.meta().stage {
            // The client then sends the file again, which repairs the original.
            Stage::Finished(hash) if self.inner().blobs.is_damaged(&hash) => true,
            _ if self.has_item(video) => false,
            Stage::Finished(hash) => catalogue.read(|all| {
                let found = all.video_of_upload(upload).or_else(|| all.video(video));
                found.is_none_or(|video| {
                    all.lacks_original(video)
                        || is_unreachable(video, &offline)
                        || video.is_only_in_archives()
                        || (!video.merged_uploads.is_empty()
                            && (video.blob != Some(hash) || all.needs_bytes(video.id, &offline)))
                        || is_superseded(all, video.id)
                })
            }),
            Stage::Receiving => catalogue.read(|all| all.upload(upload).is_none()),
            Stage::Adopting(_) => false,
        };
        if !is_gone() {
            return Ok(false);
        }
        // The local replica of the catalogue may be stale, so confirm with a linearizable read.
        self.catch_up().await?;
        Ok(is_gone())
    }

    /// Whether an upload with acknowledged chunks may seem stale only because the replica is behind.
    fn is_unconfirmed(&self, live: &ActiveUpload) -> bool {
        let (catalogue, meta) = (self.catalogue(), live.meta());
        meta.stage == Stage::Receiving
            && !catalogue.has_majority()
            && catalogue.read(|all| all.original(meta.video).is_none())
    }
}

/// Derives a key that is specific to `scope`, and the same on every node.
fn scoped_key(scope: &str, key: FileKey) -> FileKey {
    let mut bytes = [0; 32];
    bincode::encode_into_slice(key, &mut bytes, bincode::config::standard())
        .expect("a key has 32 bytes");
    let hash = ChunkHash::from_bytes(bytes);
    FileKey::new(scope, 0, Timestamp::default(), &hash, &hash)
}
