//! Registers the path of each uploaded file on its camera card.

use std::sync::Arc;

use catalog::access::caller::Caller;
use catalog::library::video::Video;
use catalog::upload::card::AddFile;
use coordinator::raft;
use node_base::runtime::blocking;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::upload::card::{self, CardLocation};
use protocol::upload::{ChunkHash, display_name};
use tracing::warn;

use super::Error;
use super::active_upload::ActiveUpload;
use super::card_identity::{Incoming, Matcher, accepts_empty_file, file_at, stored_id};
use super::offline::{add_to_card, uploader};
use super::registry::Handle;

/// Maximum length of a card name, in characters.
pub(super) const NAME_CHARS_MAX: usize = 255;

impl Handle {
    /// Checks the path of a file on its card.
    pub(super) fn check_location(location: &CardLocation) -> Result<(), Error> {
        card::check_path(&location.path)?;
        display_name(&location.name, NAME_CHARS_MAX)?;
        Ok(())
    }

    pub fn matcher(&self, project: ProjectId) -> Matcher<'_> {
        let inner = self.inner();
        Matcher {
            catalog: &inner.catalogue,
            blobs: &inner.blobs,
            remote: inner.peers.as_ref().map(|peers| &peers.originals),
            project,
        }
    }

    /// The file that is stored at a client's `location`.
    pub(super) fn file_on_card(
        &self,
        location: &CardLocation,
        project: ProjectId,
    ) -> Option<Arc<Video>> {
        self.catalogue()
            .read(|all| file_at(all, stored_id(all, location.card, project), &location.path))
    }

    /// Adds an upload to a card so that no existing recording is replaced; see
    /// [`Matcher::destination`]. If that depends on the file's hash, [`Self::file_deferred`] does it
    /// later.
    pub(super) async fn file_upload(
        &self,
        caller: Caller,
        live: &Arc<ActiveUpload>,
        first_chunk: Option<ChunkHash>,
        location: CardLocation,
    ) -> Result<(), Error> {
        let video = live.video();
        let Some(stored) = self.catalogue().read(|all| all.video(video).cloned()) else {
            return self.file(caller, Some(video), &location).await;
        };
        let file = Incoming {
            video: Some(video),
            size_bytes: stored.size_bytes,
            blob: stored.blob,
            first_chunk,
        };
        let matcher = self.matcher(stored.project);
        // Without any hash to compare, a duplicate of the file at this path would start a second card.
        let may_be_stored = first_chunk.is_none()
            && stored.blob.is_none()
            && live.meta().detects_duplicates()
            && self
                .file_on_card(&location, stored.project)
                .is_some_and(|other| other.blob.is_some() && other.size_bytes == stored.size_bytes);
        if may_be_stored || Box::pin(matcher.needs_hash(&location, file)).await {
            let live = Arc::clone(live);
            return blocking(move || {
                live.change_meta(|meta| meta.deferred_location = Some(location))
            })
            .await;
        }
        match matcher.destination(location, file).await {
            Some(location) => self.file(caller, Some(video), &location).await,
            None => Ok(()),
        }
    }

    /// Adds an upload to its card now that its hash is known, if it had to wait for that.
    pub(super) async fn file_deferred(
        &self,
        live: &ActiveUpload,
        blob: BlobHash,
    ) -> Result<(), Error> {
        let (meta, node) = (live.meta(), self.catalogue().node());
        let Some(location) = meta.deferred_location else {
            return Ok(());
        };
        let caller = self.catalogue().read(|all| uploader(all, meta.video, node));
        let Some(caller) = caller else {
            return Ok(());
        };
        let file = Incoming {
            video: Some(meta.video),
            size_bytes: meta.size_bytes,
            blob: Some(blob),
            first_chunk: None,
        };
        let matcher = self.matcher(caller.project());
        let Some(location) = matcher.destination(location, file).await else {
            return Ok(());
        };
        match self.file(caller, Some(meta.video), &location).await {
            // All of the file has been received, so keep it as a video without a card.
            Err(Error::Catalogue(raft::Error::Rejected(why))) => {
                warn!(upload = %meta.upload, %why, "cannot add an upload to its card");
                Ok(())
            }
            filed => filed,
        }
    }

    /// Registers the path of a file on its card. Idempotent.
    ///
    /// # Errors
    /// The path or card name is invalid, the card is full, or the catalogue is unavailable.
    pub async fn file(
        &self,
        caller: Caller,
        video: Option<VideoId>,
        location: &CardLocation,
    ) -> Result<(), Error> {
        Self::check_location(location)?;
        // A connected node's view can leave out a pending item, which got its path when it began.
        if let Some(video) = video
            && self.item(video).is_some_and(|file| file.location.is_some())
            && self.catalogue().read(|all| all.video(video).is_none())
        {
            return Ok(());
        }
        let catalogue = self.catalogue();
        let project = catalogue.read(|all| Some(all.video(video?)?.project));
        let project = project.unwrap_or_else(|| caller.project());
        let card = catalogue.read(|all| stored_id(all, location.card, project));
        if video.is_none() && !catalogue.read(|all| accepts_empty_file(all, card, &location.path)) {
            return Ok(());
        }
        let location = CardLocation {
            name: display_name(&location.name, NAME_CHARS_MAX)?,
            card,
            ..location.clone()
        };
        let blobs = &self.inner().blobs;
        add_to_card(catalogue, blobs, caller, AddFile { video, location }).await
    }

    /// Registers an empty file of a card, which has no upload. Needs the same permission as an
    /// upload.
    ///
    /// # Errors
    /// The same as for an upload.
    pub async fn file_empty(
        &self,
        caller: Caller,
        location: &CardLocation,
        owner: Option<BlobHash>,
    ) -> Result<(), Error> {
        self.check_quota(owner, 0)?;
        self.file(caller, None, location).await
    }
}
