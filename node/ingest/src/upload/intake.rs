//! Checks the intake of an upload, and records it for a video that wasn't created with it.

use catalog::access::caller::Caller;
use catalog::library::video::Status;
use catalog::upload::duplicate::Incoming;
use catalog::upload::resume::IngestCommand;
use catalog::{Catalog, Command};
use coordinator::raft;
use protocol::id::{CardId, ProjectId, UploadId, VideoId};
use protocol::upload::card::CardLocation;
use protocol::upload::{Detect, Intake};
use tracing::warn;

use super::card_identity::stored_id;
use super::session::{Meta, Stage};
use super::{Begin, Error, Handle};

impl Handle {
    /// Whether `video`, the result of the finished `upload`, is an item that existed before.
    pub fn is_duplicate(&self, upload: UploadId, video: VideoId) -> bool {
        self.catalogue().read(|all| {
            all.video(video)
                .is_some_and(|item| item.upload != Some(upload))
        })
    }

    pub(super) fn check_intake(intake: Option<&Intake>) -> Result<(), Error> {
        let checked = intake.map_or(Ok(()), Intake::check);
        checked.map_err(|error| Error::Invalid(error.to_string()))
    }

    /// Records `intake` for an existing video. The file is stored either way, so a rejection or a
    /// missing majority is no error.
    pub(super) async fn record_source(
        &self,
        caller: Caller,
        video: VideoId,
        intake: &Intake,
    ) -> Result<(), Error> {
        let intake = Box::new(intake.clone());
        let command = Command::Ingest(IngestCommand::AddSource { video, intake });

        match Box::pin(self.try_propose(caller, command)).await {
            Err(Error::Catalogue(raft::Error::Rejected(why))) => {
                warn!(%video, %why, "cannot record the source of an upload");
                Ok(())
            }
            proposed => proposed.map(drop),
        }
    }

    /// Whether `begin` needs a new item, because the video of its `earlier` upload has failed. A card
    /// keeps its own file, and an intake that ignores sources returns that video.
    pub(super) fn has_failed(&self, earlier: &Meta, project: ProjectId, begin: &Begin<'_>) -> bool {
        let applies_rule = begin
            .intake
            .as_deref()
            .is_some_and(|intake| intake.detect.has(Detect::DUPLICATES) && !intake.ignores_source);
        if !applies_rule || !matches!(earlier.stage, Stage::Finished(_)) {
            return false;
        }

        let is_on_card = begin
            .location
            .as_ref()
            .and_then(|location| self.file_on_card(location, project))
            .is_some_and(|file| file.id == earlier.video);
        !is_on_card
            && self.catalogue().read(|all| {
                all.video(earlier.video)
                    .is_some_and(|video| video.status == Status::Failed)
            })
    }

    /// Whether the rule for duplicates forbids that `begin` resumes the upload of `video`.
    pub(super) fn has_other_source(
        &self,
        video: VideoId,
        project: ProjectId,
        begin: &Begin<'_>,
    ) -> bool {
        let intake = begin.intake.as_deref();
        let Some(intake) = intake.filter(|intake| intake.detect.has(Detect::DUPLICATES)) else {
            return false;
        };

        self.catalogue().read(|all| {
            let file = Incoming {
                project,
                filename: begin.filename,
                size_bytes: begin.size_bytes,
                card: card_of(all, begin.location.as_ref(), project),
                in_place: None,
                intake,
            };
            all.video(video)
                .is_some_and(|item| all.conflicts_with_incoming(item, &file))
        })
    }
}

/// A client's location in the form of [`Incoming::card`].
pub(super) fn card_of<'a>(
    catalog: &Catalog,
    location: Option<&'a CardLocation>,
    project: ProjectId,
) -> Option<(CardId, &'a str, &'a str)> {
    let location = location?;
    let card = stored_id(catalog, location.card, project);
    Some((card, location.name.as_str(), location.path.as_str()))
}
