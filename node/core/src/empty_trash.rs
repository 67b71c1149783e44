//! Purges videos from the trash when they expire, or earlier if a disk is almost full. Held uploads
//! are never purged.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::library::trash::{TrashCommand, Trashed};
use catalog::{Catalog, Command};
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{self, Handle};
use protocol::cluster::format_level::Only;
use protocol::cluster::node_status::StatusReport;
use protocol::id::{NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::node_status::Table;

/// Time between two checks.
const EVERY: Duration = Duration::from_mins(1);
/// Time that the sweep of originals needs to free the disk space of deleted videos.
const SWEPT_WITHIN: Duration = Duration::from_mins(30);

pub async fn run(catalog: Handle, statuses: watch::Receiver<Table>, shutdown: CancellationToken) {
    let freed_at = None;
    leader_task::run(catalog, Emptier { statuses, freed_at }, shutdown).await;
}

struct Emptier {
    statuses: watch::Receiver<Table>,
    /// When videos were last deleted early to free disk space.
    freed_at: Option<Instant>,
}

impl LeaderTask for Emptier {
    type Error = Infallible;
    const NAME: &'static str = "trash";
    const WAITS_FIRST: bool = true;
    const IS_INTERRUPTIBLE: bool = false;

    fn next(&self, _: &Handle) -> Next {
        Next::After(EVERY)
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Infallible> {
        if !catalog.is_clock_confirmed() {
            return Ok(());
        }
        let table = self.statuses.borrow().clone();
        let now = catalog.now();
        let frees = self.freed_at.is_none_or(|at| at.elapsed() >= SWEPT_WITHIN);
        let (expired, early) = catalog.read(|catalog| {
            let early = if frees {
                for_space(catalog, &table, now)
            } else {
                BTreeSet::new()
            };
            (expired(catalog, now), early)
        });
        if !early.is_empty() {
            self.freed_at = Some(Instant::now());
            warn!(
                videos = early.len(),
                "a disk is almost full, so the oldest videos in the trash are being deleted early"
            );
        }
        let early = early
            .into_iter()
            .map(|video| TrashCommand::Delete { video });
        for item in expired.into_iter().chain(early) {
            let delete = Command::Trash(Only(item));
            match catalog.propose(Caller::Node, delete).await {
                Ok(_) => info!(?item, "permanently deleted from the trash"),
                // The item was restored in the meantime, or its project is locked.
                Err(raft::Error::Rejected(_)) => {}
                Err(error) => warn!(?item, %error, "cannot delete an item from the trash"),
            }
        }
        Ok(())
    }
}

/// Returns the commands that delete expired videos and comments.
fn expired(catalog: &Catalog, now: Timestamp) -> Vec<TrashCommand> {
    let is_over = |kept_until, video| kept_until <= now && !is_locked(catalog, video, now);
    let videos = catalog
        .trash()
        .filter(|one| one.held.is_none() && is_over(one.kept_until, one.video.id));
    let threads = catalog
        .trashed_threads()
        .filter(|one| is_over(one.kept_until, one.marker.video));
    let threads =
        threads.map(|one| TrashCommand::DeleteThread(Only((one.marker.video, one.marker.id))));
    threads
        .chain(videos.map(|one| TrashCommand::Delete {
            video: one.video.id,
        }))
        .collect()
}

fn is_locked(catalog: &Catalog, video: VideoId, now: Timestamp) -> bool {
    let until = catalog
        .original(video)
        .and_then(|video| catalog.locked_until(video));
    until.is_some_and(|until| now < until)
}

/// Chooses the oldest videos in the trash whose originals would free enough space on full disks.
fn for_space(
    catalog: &Catalog,
    statuses: &BTreeMap<NodeId, StatusReport>,
    now: Timestamp,
) -> BTreeSet<VideoId> {
    let mut oldest: Vec<&Trashed> = catalog.trash().collect();
    oldest.retain(|one| one.held.is_none() && !is_locked(catalog, one.video.id, now));
    oldest.sort_by_key(|one| one.deleted_at);
    let mut chosen = BTreeSet::new();
    for vitals in statuses.values() {
        // A node rejects uploads below the reserve, so keep some headroom above it.
        let wanted_bytes = vitals.disk_reserve_bytes.saturating_mul(2);
        let mut missing_bytes = wanted_bytes.saturating_sub(vitals.disk_free_bytes);
        for one in &oldest {
            if missing_bytes == 0 {
                break;
            }
            if one.video.copies.contains(&vitals.node) {
                missing_bytes = missing_bytes.saturating_sub(one.video.size_bytes);
                chosen.insert(one.video.id);
            }
        }
    }
    chosen
}

#[cfg(test)]
mod tests {
    use catalog::upload::offline::{HELD_UNTIL, Item};
    use protocol::id::BlobHash;
    use protocol::time::Span;

    use super::*;
    use crate::blob::fixture;

    fn vitals(node: u64, free_bytes: u64) -> (NodeId, StatusReport) {
        let node = NodeId(node);
        let vitals = StatusReport {
            disk_total_bytes: 1000,
            disk_free_bytes: free_bytes,
            disk_reserve_bytes: 100,
            ..StatusReport::empty(node, Timestamp::default())
        };
        (node, vitals)
    }

    #[tokio::test]
    async fn a_full_disk_loses_the_oldest_and_no_more_than_it_needs() {
        let catalog = Handle::in_memory(NodeId(1));
        for number in 1..=3 {
            let blob = BlobHash::of(&[number]);
            let (video, commands) = fixture::upload(number.into(), blob, 60, NodeId(1));
            for command in commands {
                catalog.propose(Caller::Node, command).await.unwrap();
            }
            let put = TrashCommand::Put { video };
            catalog
                .propose(Caller::Node, Command::Trash(Only(put)))
                .await
                .unwrap();
        }
        let chosen = |free_bytes| {
            let statuses = BTreeMap::from([vitals(1, free_bytes), vitals(2, 0)]);
            catalog.read(|catalog| for_space(catalog, &statuses, Timestamp::default()).len())
        };
        assert_eq!(chosen(200), 0);
        assert_eq!(chosen(150), 1);
        assert_eq!(chosen(100), 2);
        assert_eq!(chosen(0), 3);
        let end = Timestamp::default() + catalog::library::trash::KEPT_FOR;
        let at = |now| catalog.read(|catalog| expired(catalog, now).len());
        assert_eq!((at(end - Span::from_millis(1)), at(end)), (0, 3));
    }

    #[tokio::test]
    async fn a_held_upload_neither_expires_nor_makes_room() {
        let catalog = Handle::in_memory(NodeId(1));
        let node = Box::new(testkit::world::node(1));
        let mut file = testkit::world::offline_file(1);
        file.token = Some(BlobHash::of(b"revoked"));
        let import = Item::File(file).commands(NodeId(1), true, false);
        for command in [Command::AnnounceNode { node }].into_iter().chain(import) {
            catalog.propose(Caller::Node, command).await.unwrap();
        }
        catalog.read(|catalog| {
            assert_eq!(catalog.held_uploads().count(), 1);
            assert_eq!(expired(catalog, HELD_UNTIL), []);
            let full = BTreeMap::from([vitals(1, 0)]);
            assert!(for_space(catalog, &full, HELD_UNTIL).is_empty());
        });
    }
}
