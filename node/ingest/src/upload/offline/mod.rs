//! Accepts uploads without a majority, by storing pending items instead of proposing commands.
//!
//! A proposal that got no reply may still have been committed. That is harmless, because the item
//! has the same ids and its import is idempotent. Complete items are imported by the sync service;
//! an unfinished one becomes an ordinary upload through [`Handle::promote`].

mod card_files;
mod manifest;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use catalog::access::caller::{Actor, Caller, Principal};
use catalog::upload::OpenUpload;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::offline::{File, Item, ItemId};
use catalog::{Catalog, Command, Reply};
use coordinator::raft;
use node_base::runtime::{blocking, now};
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::upload::card::CardLocation;
use tracing::info;

pub use card_files::add_to_card;
pub(super) use card_files::store_duplicate;
pub use manifest::add_to_manifest;

use super::Error;
use super::active_upload::ActiveUpload;
use super::card_identity::{Incoming, Matcher, stored_id};
use super::registry::Handle;
use super::session::{Meta, Stage};

/// How often a request that is waiting for the leader checks whether the node is disconnected.
const DISCONNECTED_POLL: Duration = Duration::from_millis(200);

/// The error for a change that needs a majority and has no pending item.
pub(super) const NO_MAJORITY: Error = Error::Catalogue(raft::Error::NotLeader { leader: None });

/// Runs a request to the leader. Returns `None` if it got no reply and the node accepts uploads
/// offline. The request may then have taken effect.
async fn unless_offline<T>(
    catalog: &raft::Handle,
    request: impl Future<Output = Result<T, raft::Error>>,
) -> Result<Option<T>, Error> {
    if !catalog.accepts_offline() {
        return Ok(Some(request.await?));
    }
    let disconnected = async {
        while !catalog.is_disconnected() {
            tokio::time::sleep(DISCONNECTED_POLL).await;
        }
    };
    tokio::select! {
        biased;
        () = disconnected => Ok(None),
        result = request => match result {
            Ok(reply) => Ok(Some(reply)),
            Err(raft::Error::NotLeader { .. } | raft::Error::Timeout) => Ok(None),
            Err(error) => Err(error.into()),
        },
    }
}

/// The caller that uploaded a video, as far as the catalogue records it.
pub(super) fn uploader(catalog: &Catalog, video: VideoId, node: NodeId) -> Option<Caller> {
    let project = catalog.video(video)?.project;
    Some(match catalog.owner(video).filter(|_| catalog.has_users()) {
        Some(owner) => Caller::Client(Actor {
            who: Principal::Account(owner),
            project,
        }),
        None => Caller::Node.in_project(node, project),
    })
}

/// The record with which `node` continues an open upload that the local view shows.
fn continued(catalog: &Catalog, upload: UploadId, node: NodeId) -> Option<File> {
    let open = catalog.upload(upload)?;
    let video = catalog.video(open.video)?;
    let location = video.slots.first().and_then(|slot| {
        let card = catalog.card(slot.card)?;
        Some(CardLocation {
            card: card.id,
            name: card.name.clone(),
            path: slot.path.clone(),
            files: card.files,
            expected: None,
        })
    });
    Some(File {
        upload,
        video: video.id,
        filename: video.filename.clone(),
        size_bytes: video.size_bytes,
        blob: None,
        by: uploader(catalog, video.id, node)?.by(),
        token: catalog.owner(video.id),
        key: open.key,
        location,
        at: open.opened_at,
        node,
        copies: Vec::new(),
        render: None,
        failure: None,
        intake: open.intake.clone(),
    })
}

/// The record of a new upload, if the local view permits it.
fn admitted(catalog: &raft::Handle, caller: Caller, open: OpenUpload) -> Result<File, Error> {
    let checked = catalog.read(|all| all.check_upload(caller, &open));
    checked.map_err(raft::Error::Rejected)?;
    Ok(File {
        upload: open.upload,
        video: open.video,
        filename: open.filename,
        size_bytes: open.size_bytes,
        blob: None,
        by: caller.by(),
        token: None,
        key: None,
        location: None,
        at: now(),
        node: open.node,
        copies: Vec::new(),
        render: None,
        failure: None,
        intake: open.intake,
    })
}

/// Stores `file` as this node's own item, unless it has one for that video.
async fn store_new(catalog: &raft::Handle, file: File) -> Result<(), Error> {
    let id = ItemId::File(file.video);
    let create = |old: Option<&Item>| old.is_none().then_some(Item::File(file));
    catalog.pending().update(id, create).await?;
    Ok(())
}

impl Handle {
    /// Proposes a command. Returns `None` if the caller must go on without a majority.
    pub(crate) async fn try_propose(
        &self,
        caller: Caller,
        command: Command,
    ) -> Result<Option<Reply>, Error> {
        let catalog = self.catalogue();
        unless_offline(catalog, catalog.propose(caller, command)).await
    }

    /// Waits until the replica is up to date. Returns false if the caller must go on without that.
    pub(crate) async fn catch_up(&self) -> Result<bool, Error> {
        let catalog = self.catalogue();
        Ok(unless_offline(catalog, catalog.linearize())
            .await?
            .is_some())
    }

    /// The catalogue without the pending items.
    pub(super) fn replica(&self) -> raft::Handle {
        self.catalogue().without_local_view()
    }

    /// Whether this node has its own pending item for `video`.
    pub(super) fn has_item(&self, video: VideoId) -> bool {
        self.catalogue().pending().is_own(ItemId::File(video))
    }

    /// This node's own pending item for `video`.
    pub(super) fn item(&self, video: VideoId) -> Option<File> {
        let item = self.catalogue().pending().get(ItemId::File(video))?;
        item.as_file().filter(|_| self.has_item(video)).cloned()
    }

    /// Removes this node's own item for `video`, unless it is complete. The caller must ensure that
    /// the upload isn't being finished.
    pub(super) async fn remove_unfinished_item(&self, video: VideoId) -> Result<(), Error> {
        if self.item(video).is_some_and(|file| file.blob.is_none()) {
            let pending = self.catalogue().pending();
            pending.remove(ItemId::File(video)).await?;
        }
        Ok(())
    }

    /// Opens an upload as a pending item.
    pub(super) async fn open_offline(&self, caller: Caller, meta: &Meta) -> Result<(), Error> {
        let catalog = self.catalogue();
        // The view has the upload if its proposal was committed after all, or if this is a retry.
        if catalog.read(|all| all.upload(meta.upload).is_some()) {
            return Ok(());
        }
        if meta.sequence.is_some() {
            return Err(Error::FramesWhileDisconnected);
        }
        let is_free = |key: &_| catalog.read(|all| all.upload_by_key(key).is_none());
        let file = File {
            token: meta.owner,
            key: meta.key.filter(is_free),
            ..admitted(catalog, caller, meta.to_open(catalog.node()))?
        };
        store_new(catalog, file).await
    }

    /// Continues an upload here that the local view shows on another node, under the same ids.
    pub(super) async fn claim_offline(&self, upload: UploadId) -> Result<(), Error> {
        let catalog = self.catalogue();
        let file = catalog.read(|all| continued(all, upload, catalog.node()));
        let file = file.ok_or(Error::NotFound(upload))?;
        self.check_not_pack(file.video)?;
        store_new(catalog, file).await
    }

    /// Completes an upload as a pending item. Its original must be in the blob store.
    pub(super) async fn complete_offline(
        &self,
        live: &ActiveUpload,
        blob: BlobHash,
    ) -> Result<(), Error> {
        let (catalog, upload, video) = (self.catalogue(), live.upload(), live.video());
        let node = catalog.node();
        let (open, stored) = catalog.read(|all| {
            let stored = all.video_of_upload(upload).and_then(|video| video.blob);
            (continued(all, upload, node), stored)
        });
        // An earlier attempt has succeeded, and its item may already be syncing.
        if self.item(video).map_or(stored, |file| file.blob) == Some(blob) {
            return Ok(());
        }
        self.check_not_pack(video)?;
        let complete = |old: Option<&Item>| {
            let own = old.and_then(Item::as_file).filter(|file| file.node == node);
            let file = own.cloned().or(open)?;
            Some(Item::File(File {
                blob: Some(blob),
                copies: vec![node],
                ..file
            }))
        };
        if !catalog
            .pending()
            .update(ItemId::File(video), complete)
            .await?
        {
            return Err(Error::NotFound(upload));
        }
        info!(%upload, %video, "upload is waiting to sync");
        Ok(())
    }

    /// Turns an unfinished pending item into an ordinary upload on this node. If the catalogue
    /// rejects that, the item stays, and is imported once it is complete. The caller must hold
    /// `live.finishing`.
    pub(super) async fn promote(&self, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        if self.catalogue().is_disconnected() || live.is_rejected.load(Ordering::Relaxed) {
            return Ok(());
        }
        let Some(file) = self.item(live.video()).filter(|file| file.blob.is_none()) else {
            return Ok(());
        };
        let upload = file.upload;
        match self.register(live, &file).await {
            Ok(false) => return Ok(()),
            Ok(true) => self.remove_unfinished_item(file.video).await?,
            Err(Error::Catalogue(raft::Error::Rejected(why))) => {
                info!(%upload, %why, "the catalogue rejects an upload that began offline; it is imported when it is complete");
                live.is_rejected.store(true, Ordering::Relaxed);
            }
            Err(error) => return Err(error),
        }
        // The outage may have lasted longer than the expiry time.
        live.touch();
        Ok(())
    }

    /// Proposes what the replica lacks of `file`. Returns whether the item is no longer needed.
    async fn register(&self, live: &Arc<ActiveUpload>, file: &File) -> Result<bool, Error> {
        let (replica, node) = (self.replica(), self.catalogue().node());
        let caller = file.by.map_or(Caller::Node, Caller::Client);
        let (is_known, key) = replica.read(|all| {
            let key = file.key.filter(|key| all.upload_by_key(key).is_none());
            (all.video_of_upload(file.upload).is_some(), key)
        });
        if !is_known {
            let open = OpenUpload {
                size_bytes: file.size_bytes,
                ..live.meta().to_open(node)
            };
            let open = open.into_command(key, file.token);
            if self.try_propose(caller, open).await?.is_none() {
                return Ok(false);
            }
        }
        let Some(open) = replica.read(|all| all.upload(file.upload).cloned()) else {
            // Another node has completed it, or the replica is behind.
            return Ok(replica.read(|all| all.video_of_upload(file.upload).is_some()));
        };
        if open.node != node {
            self.claim(&open, live).await?;
        }
        if let Some(location) = self.current_location(live, file).await {
            let video = Some(file.video);
            let add = Command::Card(CardCommand::File(AddFile { video, location }));
            if self.try_propose(caller, add).await?.is_none() {
                return Ok(false);
            }
        }
        Ok(replica.read(|all| {
            all.upload(file.upload)
                .is_some_and(|open| open.node == node)
        }))
    }

    /// Chooses the file's card again, because another site may have used its path during the outage.
    async fn current_location(&self, live: &ActiveUpload, file: &File) -> Option<CardLocation> {
        let (replica, project) = (self.replica(), file.project());
        let matcher = Matcher {
            catalog: &replica,
            ..self.matcher(project)
        };
        let first_chunk = live.session().hash(0).copied();
        let incoming = Incoming {
            video: Some(file.video),
            size_bytes: file.size_bytes,
            blob: None,
            first_chunk,
        };
        let location = matcher
            .destination(file.location.clone()?, incoming)
            .await?;
        // The id in the item is already a stored id, even if its card doesn't exist yet.
        if file.location.as_ref() == Some(&location) {
            return Some(location);
        }
        let card = replica.read(|all| stored_id(all, location.card, project));
        Some(CardLocation { card, ..location })
    }

    /// Terminates a finished tus upload on this node if the catalogue can't record that yet.
    /// Returns whether it did. The video stays, and the reconciler tells the catalogue later.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn terminate_offline(&self, upload: UploadId) -> Result<bool, Error> {
        let Ok(live) = self.find(upload) else {
            return Ok(false);
        };
        let (catalog, meta) = (self.catalogue(), live.meta());
        let is_offline = catalog.is_disconnected() && catalog.accepts_offline();
        let is_finished = matches!(meta.stage, Stage::Finished(_)) && !meta.shape.is_private();
        if !is_finished || !(is_offline || self.has_item(meta.video)) {
            return Ok(false);
        }
        blocking(move || live.change_meta(|meta| meta.is_terminated = true)).await?;
        Ok(true)
    }
}
