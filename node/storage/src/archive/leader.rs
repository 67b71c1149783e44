//! The leader's part of archiving: frees verified originals, and resumes parked jobs.

use std::collections::BTreeSet;

use catalog::access::caller::Caller;
use catalog::archive::{ArchiveCommand, FILES_AT_ONCE, Local, Urgency, Wait};
use catalog::library::video::Video;
use catalog::playback::DeliveryCommand;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use node_cluster::node_status::Table;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::watch;
use tracing::debug;

use super::service::POLL_EVERY;

/// Parked jobs that are inspected at once. Reading the catalogue blocks `apply`.
const JOBS_AT_ONCE: usize = 100;
/// No more renditions are requested while this many jobs are queued.
const QUEUED_MAX: u64 = 200;
/// A node with no more room than this counts as full, as it does for rebalancing.
const FULL_AT_ROOM_PERCENT: u64 = 15;

/// The positions in the lists of originals to free and of parked jobs, which are read in turns.
#[derive(Debug, Default)]
pub(super) struct Cursors {
    original: Option<VideoId>,
    job: Option<JobId>,
    full_nodes: BTreeSet<NodeId>,
}

/// How much `node` needs space, according to its last report.
pub(crate) fn urgency(reports: &Table, node: NodeId) -> Urgency {
    let is_full = reports.get(&node).is_some_and(|report| {
        let size_bytes = report
            .disk_total_bytes
            .saturating_sub(report.disk_reserve_bytes);
        report
            .room_bytes()
            .is_some_and(|room_bytes| room_bytes <= size_bytes / 100 * FULL_AT_ROOM_PERCENT)
    });

    if is_full {
        Urgency::DiskFull
    } else {
        Urgency::Normal
    }
}

pub(super) async fn run(catalog: &Handle, statuses: &watch::Receiver<Table>) {
    let mut cursors = Cursors::default();
    loop {
        tokio::time::sleep(POLL_EVERY).await;
        if !catalog.is_leader() {
            continue;
        }

        if catalog.level().survives_lost_archives() {
            let reports = statuses.borrow().clone();
            let nodes = reports.keys().copied();
            cursors.full_nodes = nodes
                .filter(|node| urgency(&reports, *node) == Urgency::DiskFull)
                .collect();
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

        let has_short_queue = catalog.count_of_queued_jobs() < QUEUED_MAX;
        let mut ready = Vec::new();
        let mut urgent = Vec::new();
        let mut lazy = None;
        for file in files {
            let is_urgent = file
                .copies
                .iter()
                .any(|node| self.full_nodes.contains(node));
            if catalog.is_ready_to_free(file, now, Urgency::Normal) {
                ready.push(file.id);
            } else if is_urgent && catalog.is_ready_to_free(file, now, Urgency::DiskFull) {
                urgent.push(file.id);
            } else if lazy.is_none() && is_urgent {
                // The queue may not get shorter until this file has gone.
                lazy = video_to_render(catalog, file, Urgency::DiskFull);
            } else if lazy.is_none() && has_short_queue {
                lazy = video_to_render(catalog, file, Urgency::Normal);
            }
        }

        if !ready.is_empty() {
            commands.push(Command::Archive(ArchiveCommand::Free(ready)));
        }
        if !urgent.is_empty() {
            commands.push(Command::Archive(ArchiveCommand::FreeUrgently(urgent)));
        }
        commands.extend(lazy.map(|id| Command::Delivery(DeliveryCommand::RenderAllRenditions(id))));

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

/// The lazy video whose remaining renditions must be requested before `file` can be freed.
fn video_to_render(catalog: &Catalog, file: &Video, urgency: Urgency) -> Option<VideoId> {
    let is_due = file.archival.as_deref()?.local == Local::Free;

    match catalog.wait_with_urgency(file, urgency) {
        Some(Wait::Renditions(video)) if is_due => Some(video),
        _ => None,
    }
}
