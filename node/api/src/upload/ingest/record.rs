//! Records the parts of a plan that need no upload.
//!
//! The manifest goes first, so that a card never seems complete if a later step fails.

use api_types::upload::ingest::{IngestAction, IngestFile, PlannedCard};
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::library::video::Video;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::manifest::ManifestEntry;
use catalog::upload::resume::IngestCommand;
use catalog::{Catalog, Command};
use coordinator::raft;
use futures::future::join_all;
use ingest_plan::{UNREADABLE, is_recording};
use node_ingest::upload;
use node_ingest::upload::card_identity::{accepts_empty_file, file_at};
use node_ingest::upload::offline::{add_to_card, add_to_manifest};
use protocol::id::{BlobHash, CardId};
use protocol::time::Timestamp;
use protocol::upload::card::{CardLocation, FILES_MAX, check_path};
use protocol::upload::{Destination, Intake};
use tracing::debug;

use super::Planned;
use super::library::source_of;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::state::Api;
use crate::upload::card::from_upload_error;

/// Number of files that share a commit. More would hold up other changes.
const FILES_AT_ONCE: usize = 64;

impl Planned {
    pub(super) async fn record(
        &mut self,
        api: &Api,
        caller: Caller,
        access: &Access,
    ) -> Result<(), Error> {
        let is_final = self.draft.plan.is_final;

        // New files are listed before the plan is final, because hashing the others can take long.
        if let Some(card) = self.draft.plan.card.clone() {
            let entries = api.catalog.read(|all| self.manifest(all, access, card.id));
            let added = add_to_manifest(&api.catalog, caller, card.id, entries).await;
            added.map_err(from_upload_error)?;

            let reports = api.catalog.read(|all| self.reports(all, access, &card));
            self.add_files(api, caller, reports).await?;
            if is_final {
                let empty = api.catalog.read(|all| self.empty_files(all, access, &card));
                self.add_files(api, caller, empty).await?;
            }
        }

        if is_final {
            self.record_stored_files(api, caller, access).await;
            self.record_duplicate_shots(api, caller).await;
        }
        Ok(())
    }

    /// The listed files of the card, without those whose stored file the caller can't change.
    fn card_files(&self, catalog: &Catalog, access: &Access, card: CardId) -> Vec<&IngestFile> {
        self.draft
            .card_files
            .iter()
            .map(|&index| &self.listing.files[index])
            .filter(|file| {
                file_at(catalog, card, &file.path)
                    .is_none_or(|stored| can_edit(catalog, access, &stored))
            })
            .collect()
    }

    fn manifest(&self, catalog: &Catalog, access: &Access, card: CardId) -> Vec<ManifestEntry> {
        let mut entries: Vec<ManifestEntry> = self
            .listing
            .empty_folders
            .iter()
            .filter(|path| check_path(path).is_ok() && !catalog.has_card_path(card, path))
            .take(FILES_MAX)
            .map(|path| ManifestEntry {
                path: path.clone(),
                is_folder: true,
                ..Default::default()
            })
            .collect();

        for file in self.card_files(catalog, access, card) {
            let is_occupied = catalog.has_card_path(card, &file.path);
            let hash = match file.blake3 {
                _ if file.size_bytes == 0 => None,
                // The catalogue would take a stored file of the same size for this one.
                None if is_occupied => continue,
                // An unreadable file may have changed, so its entry must match no stored file.
                hash => hash.filter(|hash| is_occupied || *hash != UNREADABLE),
            };
            entries.push(ManifestEntry {
                path: file.path.clone(),
                size_bytes: file.size_bytes,
                hash,
                modified_at: file.modified_ms.map(Timestamp::from_millis),
                ..Default::default()
            });
        }

        let source = Some(source_of(&self.listing));
        for (shot, planned) in self.draft.shots.iter().zip(&self.draft.plan.shots) {
            entries.push(ManifestEntry {
                path: planned.path.clone(),
                size_bytes: shot.size_bytes,
                sequence: shot.stored_as.map(|(video, _)| video),
                revision: shot.stored_as.map(|(_, revision)| revision),
                source,
                ..Default::default()
            });
        }
        entries
    }

    /// Reports the files that the card wrongly takes for current or for outdated, or else a new file
    /// count, because the upload may add no file that could carry it.
    fn reports(&self, catalog: &Catalog, access: &Access, card: &PlannedCard) -> Vec<AddFile> {
        let mut reports: Vec<AddFile> = self
            .card_files(catalog, access, card.id)
            .into_iter()
            .filter_map(|file| Self::report(catalog, card, file))
            .collect();

        let is_counted = catalog
            .card(card.id)
            .is_none_or(|stored| stored.files >= Some(card.files));
        // A first count could make a card safe whose changed files haven't been hashed yet.
        if reports.is_empty() && !is_counted && self.draft.plan.is_final {
            let stored = catalog
                .files_of_card(card.id)
                .find(|(_, file)| file.blob.is_some() && can_edit(catalog, access, file));
            reports.extend(stored.map(|(path, file)| AddFile {
                video: Some(file.id),
                location: location(card, path, None),
            }));
        }
        reports
    }

    fn report(catalog: &Catalog, card: &PlannedCard, file: &IngestFile) -> Option<AddFile> {
        let known = catalog.card(card.id)?;
        let path = file.path.as_str();
        let hash = if file.size_bytes == 0 {
            BlobHash::of(b"")
        } else {
            file.blake3?
        };

        let stored = file_at(catalog, card.id, path);
        let is_needed = match &stored {
            None => file.size_bytes > 0 && known.empty.contains(path),
            Some(stored) if stored.blob? == hash => known.is_outdated(path, stored),
            // A recording that couldn't be sampled goes to a second card instead.
            Some(_) => !is_recording(path),
        };
        is_needed.then(|| AddFile {
            video: stored.map(|stored| stored.id),
            location: location(card, path, Some(hash)),
        })
    }

    fn empty_files(&self, catalog: &Catalog, access: &Access, card: &PlannedCard) -> Vec<AddFile> {
        let known = catalog.card(card.id);
        self.card_files(catalog, access, card.id)
            .into_iter()
            .filter(|file| {
                file.size_bytes == 0
                    && known.is_none_or(|known| !known.empty.contains(&file.path))
                    && accepts_empty_file(catalog, card.id, &file.path)
            })
            .map(|file| AddFile {
                video: None,
                location: location(card, &file.path, None),
            })
            .collect()
    }

    /// A rejection is only a warning, because the other files can still be uploaded.
    async fn add_files(
        &mut self,
        api: &Api,
        caller: Caller,
        files: Vec<AddFile>,
    ) -> Result<(), Error> {
        for chunk in files.chunks(FILES_AT_ONCE) {
            let mut additions = Vec::new();
            for file in chunk {
                additions.push(Box::pin(add_to_card(
                    &api.catalog,
                    &api.blobs,
                    caller,
                    file.clone(),
                )));
            }

            let results = join_all(additions).await;
            for (file, result) in chunk.iter().zip(results) {
                match result {
                    Err(error @ upload::Error::Catalogue(raft::Error::Rejected(_))) => {
                        self.draft.plan.warnings.push(format!(
                            "{} could not be recorded on its card, so keep the folder. {}",
                            file.location.path,
                            error.sentence()
                        ));
                    }
                    result => result.map_err(from_upload_error)?,
                }
            }
        }
        Ok(())
    }

    /// Gives the stored files their card paths and sources. If that fails, they are sent instead, and
    /// the catalogue merges them when they arrive.
    async fn record_stored_files(&mut self, api: &Api, caller: Caller, access: &Access) {
        let files = self.draft.plan.files.iter().enumerate();
        let stored: Vec<usize> = files
            .filter(|(_, file)| file.action == IngestAction::Stored && file.shot.is_none())
            .map(|(index, _)| index)
            .collect();
        let mut has_leader = !api.catalog.is_disconnected();

        for chunk in stored.chunks(FILES_AT_ONCE) {
            let mut commands = Vec::new();
            let mut dependent = Vec::new();
            for &index in chunk {
                let Some(filing) = api.catalog.read(|all| self.filing(all, access, index)) else {
                    self.send_instead(index);
                    continue;
                };
                if filing.is_required {
                    dependent.push(index);
                }
                commands.extend(filing.commands);
            }

            if has_leader {
                let Err(error) = api.catalog.propose_all(caller, commands).await else {
                    continue;
                };
                debug!(%error, "cannot record the duplicates of an upload");
                has_leader = matches!(error, raft::Error::Rejected(_));
            }
            for index in dependent {
                self.send_instead(index);
            }
        }
    }

    /// `None` if the item has been deleted, or its path taken, since the plan was made.
    fn filing(&self, catalog: &Catalog, access: &Access, index: usize) -> Option<Filing> {
        let plan = &self.draft.plan;
        let file = &plan.files[index];
        let path = &self.listing.files[index].path;
        let video = catalog.video(file.video?)?;

        let mut commands = Vec::new();
        let mut is_on_card = false;
        if let Some(card) = plan.card.as_ref() {
            match file_at(catalog, card.id, path) {
                Some(stored) if stored.id == video.id => is_on_card = true,
                Some(_) => return None,
                None => {
                    let location = location(card, path, None);
                    let video = Some(video.id);
                    commands.push(Command::Card(CardCommand::File(AddFile {
                        video,
                        location,
                    })));
                }
            }
        }
        if video.project == plan.project && can_edit(catalog, access, video) {
            // This goes first, or the card path would choose the folder instead of the destination.
            let source = add_source(video, &plan.intakes[file.intake?]);
            commands = source.into_iter().chain(commands).collect();
        }

        let is_required = !is_on_card && !commands.is_empty();
        Some(Filing {
            commands,
            is_required,
        })
    }

    fn send_instead(&mut self, index: usize) {
        let file = &mut self.draft.plan.files[index];
        file.action = IngestAction::Send;
        file.video = None;
    }

    /// Puts the sequences that came by another path into a folder, if they have none.
    async fn record_duplicate_shots(&self, api: &Api, caller: Caller) {
        let plan = &self.draft.plan;
        for shot in &plan.shots {
            let command = api.catalog.read(|all| {
                let video = all
                    .video(shot.video?)
                    .filter(|video| shot.is_duplicate && video.project == plan.project)?;
                add_source(video, &plan.intakes[shot.intake])
            });
            if let Some(command) = command
                && let Err(error) = api.catalog.propose(caller, command).await
            {
                debug!(%error, "cannot put an existing sequence into its folder");
                return;
            }
        }
    }
}

/// The commands that record a stored file.
struct Filing {
    commands: Vec<Command>,
    /// Whether the file has to be sent if they fail.
    is_required: bool,
}

/// The command that gives an existing item what it lacks of `intake`.
fn add_source(item: &Video, intake: &Intake) -> Option<Command> {
    let video = item.id;
    let folder = &intake.source_folder;
    let is_file = item.sequence().is_none();
    let lacks_source = is_file && !folder.is_empty() && !item.source_folders.contains(folder);

    let lacks_folder =
        item.is_listed() && item.folder.is_none() && intake.destination != Destination::default();
    let is_needed = lacks_source || lacks_folder || (is_file && !item.detects(intake.detect));
    is_needed.then(|| {
        let intake = Box::new(intake.clone());
        Command::Ingest(IngestCommand::AddSource { video, intake })
    })
}

fn can_edit(catalog: &Catalog, access: &Access, file: &Video) -> bool {
    catalog.permits(&access.0, Permission::Edit, file.project)
}

fn location(card: &PlannedCard, path: &str, expected: Option<BlobHash>) -> CardLocation {
    CardLocation {
        card: card.id,
        name: card.name.clone(),
        path: path.to_owned(),
        files: Some(card.files),
        expected,
    }
}
