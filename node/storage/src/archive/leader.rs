//! The leader's part of archiving: frees verified originals, resumes parked jobs, and unregisters
//! offline nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::archive::{ArchiveCommand, FILES_AT_ONCE, Local, Mount, Urgency, Wait};
use catalog::library::video::Video;
use catalog::playback::DeliveryCommand;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use node_cluster::node_status::Table;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::debug;

use super::service::POLL_EVERY;
use crate::blob::replicate::online_nodes;

/// Parked jobs that are inspected at once. Reading the catalogue blocks a thread.
const JOBS_AT_ONCE: usize = 100;
/// No more renditions are requested while this many jobs are queued.
const QUEUED_MAX: u64 = 200;
/// A node with no more room than this counts as full, as it does for rebalancing.
const FULL_AT_ROOM_PERCENT: u64 = 15;
/// A node that is offline for this long no longer counts as able to read its archives. A restart
/// must not lead to a restore from cold storage.
const UNREGISTER_AFTER: Duration = Duration::from_mins(5);

/// The positions in the lists of originals to free and of parked jobs, which are read in turns.
#[derive(Debug, Default)]
pub(super) struct Cursors {
    original: Option<VideoId>,
    job: Option<JobId>,
    full_nodes: BTreeSet<NodeId>,
}

/// Since when the nodes that are registered with online archives have been offline.
#[derive(Debug, Default)]
struct OfflineNodes(BTreeMap<NodeId, Instant>);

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
    let mut offline = OfflineNodes::default();
    loop {
        tokio::time::sleep(POLL_EVERY).await;
        if !catalog.is_leader() {
            offline.0.clear();
            continue;
        }

        let reports = statuses.borrow().clone();
        let nodes = reports.keys().copied();
        cursors.full_nodes = nodes
            .filter(|node| urgency(&reports, *node) == Urgency::DiskFull)
            .collect();

        let online = online_nodes(catalog.node(), &reports, node_base::runtime::now());
        let mut commands = catalog.read(|all| offline.unregister(all, &online, Instant::now()));

        let now = catalog.now();
        commands.extend(catalog.read(|all| cursors.next_commands(all, now)));
        for command in commands {
            if let Err(error) = catalog.propose(Caller::Node, command).await {
                debug!(%error, "cannot advance archiving yet");
            }
        }
    }
}

impl OfflineNodes {
    /// Reports for offline nodes that they can't read their archives, so that restores and drains
    /// can use cold copies instead. A node registers again when it is back.
    fn unregister(
        &mut self,
        catalog: &Catalog,
        online: &BTreeSet<NodeId>,
        now: Instant,
    ) -> Vec<Command> {
        let before = std::mem::take(&mut self.0);
        let mut commands = Vec::new();

        for archive in catalog
            .archives()
            .filter(|archive| !archive.details.is_cold)
        {
            for &node in archive.nodes.difference(online) {
                let since = before.get(&node).copied().unwrap_or(now);
                self.0.insert(node, since);

                if now.duration_since(since) >= UNREGISTER_AFTER {
                    commands.push(Command::Archive(ArchiveCommand::Mount(Mount {
                        archive: archive.name.clone(),
                        node,
                        details: None,
                    })));
                }
            }
        }
        commands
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

#[cfg(test)]
mod tests {
    use catalog::archive::Details;
    use protocol::format_level::FormatLevel;
    use testkit::world::{World, at_ms, node};

    use super::*;

    #[test]
    fn a_node_that_stays_offline_is_unregistered_from_its_archive() {
        let mount = |details| {
            Command::Archive(ArchiveCommand::Mount(Mount {
                archive: "nas".to_owned(),
                node: NodeId(1),
                details,
            }))
        };
        let mut world = World::at_level(FormatLevel::NEWEST);
        for command in [
            testkit::commands::announce(node(1)),
            mount(Some(Details::default())),
        ] {
            world.apply(at_ms(1000), command).reply.unwrap();
        }

        let mut offline = OfflineNodes::default();
        let began = Instant::now();
        let mut poll = |minute: u64, online: &[NodeId]| {
            let online = online.iter().copied().collect();
            offline.unregister(&world.catalog, &online, began + Duration::from_mins(minute))
        };

        assert!(poll(0, &[]).is_empty());
        assert!(poll(4, &[NodeId(1)]).is_empty());
        assert!(poll(5, &[]).is_empty());
        assert!(poll(9, &[]).is_empty());
        assert_eq!(poll(10, &[]), [mount(None)]);
    }
}
