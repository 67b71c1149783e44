//! The leader's part of archiving: frees verified originals, and resumes parked jobs.

use catalog::access::caller::Caller;
use catalog::archive::{ArchiveCommand, FILES_AT_ONCE, Local, Wait};
use catalog::library::video::Video;
use catalog::playback::DeliveryCommand;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use protocol::id::{JobId, VideoId};
use protocol::time::Timestamp;
use tracing::debug;

use super::service::POLL_EVERY;

/// Parked jobs that are inspected at once. Reading the catalogue blocks `apply`.
const JOBS_AT_ONCE: usize = 100;
/// No more renditions are requested while this many jobs are queued.
const QUEUED_MAX: u64 = 200;

/// The positions in the lists of originals to free and of parked jobs, which are read in turns.
#[derive(Debug, Default)]
pub(super) struct Cursors {
    original: Option<VideoId>,
    job: Option<JobId>,
}

pub(super) async fn run(catalog: &Handle) {
    let mut cursors = Cursors::default();
    loop {
        tokio::time::sleep(POLL_EVERY).await;
        if !catalog.is_leader() {
            continue;
        }
        let now = catalog.now();
        for command in catalog.read(|all| cursors.next_commands(all, now)) {
            if let Err(error) = catalog.propose(Caller::Node, command).await {
                debug!(%error, "cannot advance archiving yet");
            }
        }
    }
}

impl Cursors {
    pub(super) fn next_commands(&mut self, catalog: &Catalog, now: Timestamp) -> Vec<Command> {
        let mut commands = Vec::new();
        let files: Vec<&Video> = catalog
            .originals_to_free(self.original)
            .take(FILES_AT_ONCE)
            .collect();
        self.original = files.get(FILES_AT_ONCE - 1).map(|file| file.id);
        let ready = files
            .iter()
            .filter(|file| catalog.is_ready_to_free(file, now));
        let ready: Vec<VideoId> = ready.map(|file| file.id).collect();
        if !ready.is_empty() {
            commands.push(Command::Archive(ArchiveCommand::Free(ready)));
        }
        if catalog.count_of_queued_jobs() < QUEUED_MAX {
            let is_due = |it: &&&Video| {
                it.archival
                    .as_deref()
                    .is_some_and(|it| it.local == Local::Free)
            };
            let lazy = files.iter().filter(is_due).find_map(|file| {
                match catalog.wait_before_freeing(file) {
                    Some(Wait::Renditions(video)) => Some(video),
                    _ => None,
                }
            });
            commands
                .extend(lazy.map(|id| Command::Delivery(DeliveryCommand::RenderAllRenditions(id))));
        }
        let jobs: Vec<_> = catalog.parked_jobs(self.job).take(JOBS_AT_ONCE).collect();
        self.job = jobs.get(JOBS_AT_ONCE - 1).map(|job| job.id);
        let jobs = jobs.iter().filter(|job| catalog.can_unpark(job, now));
        let jobs: Vec<JobId> = jobs.map(|job| job.id).collect();
        if !jobs.is_empty() {
            commands.push(Command::Archive(ArchiveCommand::Unpark(jobs)));
        }
        commands
    }
}
