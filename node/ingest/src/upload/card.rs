//! Registers the path of each uploaded file on its camera card.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::card::{AddFile, CardCommand};
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::upload::card::{self, Place};
use protocol::upload::{ChunkHash, display_name};

use super::Error;
use super::card_identity::{Incoming, Matcher, file_at, stored_id};
use super::registry::Handle;

/// Maximum length of a card name, in characters.
const NAME_CHARS_MAX: usize = 255;

impl Handle {
    /// Checks the path of a file on its card.
    pub(super) fn check_place(place: &Place) -> Result<(), Error> {
        card::check_path(&place.path)?;
        display_name(&place.name, NAME_CHARS_MAX)?;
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

    /// Chooses a card for an upload so that no existing recording is replaced. See
    /// [`Matcher::destination`] for the rules.
    pub(super) async fn destination(
        &self,
        video: VideoId,
        first_chunk: Option<ChunkHash>,
        place: Place,
    ) -> Option<Place> {
        let Some(stored) = self.catalogue().read(|all| all.video(video).cloned()) else {
            return Some(place);
        };
        let file = Incoming {
            video: Some(video),
            size_bytes: stored.size_bytes,
            blob: stored.blob,
            first_chunk,
        };
        self.matcher(*stored.project).destination(place, file).await
    }

    /// Registers the path of a file on its card. Idempotent.
    ///
    /// # Errors
    /// The path or card name is invalid, the card is full, or the catalogue is unavailable.
    pub async fn file(
        &self,
        caller: Caller,
        video: Option<VideoId>,
        place: &Place,
    ) -> Result<(), Error> {
        Self::check_place(place)?;
        let project = match video {
            Some(video) => self.catalogue().read(|catalogue| {
                let video = catalogue.video(video);
                video.map_or(ProjectId::LIBRARY, |video| *video.project)
            }),
            None => caller.project(),
        };
        let catalogue = self.catalogue();
        let card = catalogue.read(|all| stored_id(all, place.card, project));
        // An empty file never replaces a stored one.
        if video.is_none() && catalogue.read(|all| file_at(all, card, &place.path).is_some()) {
            return Ok(());
        }
        let place = Place {
            name: display_name(&place.name, NAME_CHARS_MAX)?,
            card,
            ..place.clone()
        };
        self.propose(
            caller,
            Command::Card(CardCommand::File(AddFile { video, place })),
        )
        .await
    }

    /// Registers an empty file of a card, which has no upload. Needs the same permission as an
    /// upload.
    ///
    /// # Errors
    /// The same as for an upload.
    pub async fn file_empty(
        &self,
        caller: Caller,
        place: &Place,
        owner: Option<BlobHash>,
    ) -> Result<(), Error> {
        self.check_quota(owner, 0)?;
        self.file(caller, None, place).await
    }
}
