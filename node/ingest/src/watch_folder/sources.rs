//! Records the folders of watched files that were moved, or were imported before format level 5.

use std::path::Path;
use std::time::Duration;

use catalog::Command;
use catalog::sequence::SequenceCommand;
use catalog::upload::resume::IngestCommand;
use coordinator::raft;
use protocol::id::VideoId;
use protocol::upload::Detect;
use tokio::time::Instant;
use tracing::debug;

use super::Service;
use super::imported_files::ImportedFiles;
use crate::upload::Error;

/// Time per poll for files from before format level 5, so that they do not delay new ones.
const BACKFILL_WITHIN: Duration = Duration::from_secs(2);

impl Service {
    /// Puts the videos that were imported without an intake into the folders that they came from.
    pub(super) async fn backfill_sources(&mut self, known: &ImportedFiles) {
        let catalogue = self.handle.catalogue();
        if catalogue.is_disconnected() {
            return;
        }

        let mut paths = self.backfill.take().unwrap_or_else(|| {
            let loose = known.files().filter(|(_, file)| file.card.is_none());
            loose.map(|(path, _)| path.clone()).collect()
        });
        let began = Instant::now();
        while began.elapsed() < BACKFILL_WITHIN
            && let Some(path) = paths.pop()
        {
            let Some(video) = known.get(&path).and_then(|file| file.video) else {
                continue;
            };
            let lacks_folder =
                catalogue.read(|all| all.video(video).is_some_and(|found| found.folder.is_none()));
            // After an error, the next poll tries again.
            if lacks_folder && !matches!(self.add_source(video, &path).await, Ok(true)) {
                paths.push(path);
                break;
            }
        }
        self.backfill = Some(paths);
    }

    /// Records the folder of the file at `path`, by which sidecar files are paired, unless its video
    /// has it. Returns false if that has to wait for a majority.
    pub(super) async fn add_source(&self, video: VideoId, path: &Path) -> Result<bool, Error> {
        let Some(command) = self.source_command(video, path) else {
            return Ok(true);
        };

        match Box::pin(self.handle.try_propose(self.caller, command)).await {
            // The file is stored, so a limit or a deleted video must not fail its import.
            Err(Error::Catalogue(error @ raft::Error::Rejected(_))) => {
                debug!(%video, %error, "cannot record the folder of a watched file");
                Ok(true)
            }
            reply => Ok(reply?.is_some()),
        }
    }

    fn source_command(&self, video: VideoId, path: &Path) -> Option<Command> {
        let catalogue = self.handle.catalogue();
        let found = catalogue.read(|all| all.video(video).cloned())?;
        let mut intake = self.options.intake_of(path.parent()?)?;
        if found.source_folders.contains(&intake.source_folder) {
            return None;
        }

        if found.slots.is_empty() {
            // An existing video is never regrouped.
            intake.detect = found.detect.unwrap_or(Detect::FILE);
            let intake = Box::new(intake);
            return Some(Command::Ingest(IngestCommand::AddSource { video, intake }));
        }

        // Otherwise the folder is only needed to find the audio of a shot.
        let is_wav = path.extension()?.eq_ignore_ascii_case("wav");
        let folder = intake.source_folder;
        is_wav.then(|| SequenceCommand::AddFolder { video, folder }.into())
    }
}
