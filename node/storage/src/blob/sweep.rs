//! Deletes unreferenced originals, and copies that were fetched for a job that has finished.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use catalog::archive::Tier;
use catalog::library::video::{Status, Video};
use catalog::render::job::Phase;
use catalog::{Catalog, Effect};
use coordinator::raft::Handle;
use node_base::runtime::{blocking, now, try_blocking};
use protocol::id::{BlobHash, NodeId};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::Store;
use super::gc::{self, LocalStatus, UnknownOriginals};
use node_cluster::node_status::{Table, is_online};

/// Time between two sweeps.
const EVERY: Duration = Duration::from_mins(10);

/// Minimum age of an unreferenced original. A video refers to its original moments after the
/// upload, so this is far longer than needed.
const GRACE: Duration = Duration::from_mins(10);

/// Time between two sweeps of recent frame lists, and their minimum age. A list is proposed within
/// seconds of being stored, and is rebuilt if it is lost.
const LISTS_EVERY: Duration = Duration::from_secs(15);
const LISTS_GRACE: Duration = Duration::from_secs(45);

/// Decides whether to keep an original. It is kept if this node is a designated holder, is using
/// it, or may have the only copy that is intact and reachable.
fn local_status(
    catalog: &Catalog,
    hash: &BlobHash,
    me: NodeId,
    is_reachable: &impl Fn(NodeId) -> bool,
) -> LocalStatus {
    let mut videos = catalog.originals_of_blob(hash).peekable();
    if videos.peek().is_none() {
        return LocalStatus::Unknown;
    }
    let is_needed = videos.any(|video| {
        if is_freed(video) {
            return catalog.has_unfinished_jobs(video);
        }
        // An archive doesn't replace a file that the nodes are meant to keep.
        let is_own = |node: &NodeId| video.in_place.is_some() || video.copies.contains(node);
        let mut holders = catalog.holders(video).into_iter().filter(is_own);
        !holders.any(|node| is_reachable(node) && !video.damaged_copies.contains(&node))
            || video.copies.contains(&me)
            // Every speech job would otherwise fetch the model again.
            || catalog.speech_model().is_some_and(|it| it.id == video.id)
            || !matches!(video.status, Status::Ready | Status::Failed | Status::Kept)
            || catalog
                .jobs_of_video(video.id)
                .any(|job| matches!(job.state.phase(), Phase::Waiting | Phase::Running))
    });
    if is_needed {
        LocalStatus::Keep
    } else {
        LocalStatus::Remove
    }
}

fn is_freed(video: &Video) -> bool {
    video.tier() == Tier::Archived && !video.intact_archives().is_empty()
}

/// Deletes the files of archived originals as soon as the catalogue has freed them.
pub async fn free_archived(catalog: Handle, blobs: Store, shutdown: CancellationToken) {
    let mut effects = catalog.effects();
    let work = async {
        loop {
            let mut changed = BTreeSet::new();
            // The regular sweep finds the changes that were missed.
            while changed.is_empty() || !effects.is_empty() {
                match effects.recv().await {
                    Ok(Effect::VideoChanged(id)) => changed.extend(
                        catalog.read(|all| all.original(id).filter(|it| is_freed(it))?.blob),
                    ),
                    Ok(_) | Err(RecvError::Lagged(_)) => {}
                    Err(RecvError::Closed) => std::future::pending().await,
                }
            }
            remove_now(&catalog, &blobs, changed, BTreeSet::new()).await;
        }
    };
    shutdown.run_until_cancelled(work).await;
}

/// Deletes originals that were just archived or retired, without a grace period. `keepers` have
/// just verified their copies. The regular sweep gets the files that may still be needed.
pub(super) async fn remove_now(
    catalog: &Handle,
    blobs: &Store,
    hashes: BTreeSet<BlobHash>,
    keepers: BTreeSet<NodeId>,
) {
    if catalog.linearize().await.is_ok() {
        let (catalog, blobs) = (catalog.clone(), blobs.clone());
        let remove = move |hash: &BlobHash| remove_if_unused(&catalog, &blobs, hash, &keepers);
        blocking(move || hashes.iter().for_each(remove)).await;
    }
}

fn remove_if_unused(catalog: &Handle, blobs: &Store, hash: &BlobHash, keepers: &BTreeSet<NodeId>) {
    let _closed = blobs.entrance();
    // An upload stores its file before it records the hash, so any upload of the same size may be
    // this file. Check that first: an upload that completes meanwhile then has its video.
    let is_busy = |all: &Catalog| {
        all.originals_of_blob(hash).any(|video| {
            let mut uploads = all.uploads().filter_map(|upload| all.video(upload.video));
            all.has_unfinished_jobs(video) || uploads.any(|it| it.size_bytes == video.size_bytes)
        })
    };
    if blobs.stores(hash)
        && !blobs.frame_lists().is_in_use(hash)
        && !catalog.read(is_busy)
        && status_with_pending(catalog, hash, &|it| keepers.contains(&it)) == LocalStatus::Remove
        && let Err(error) = blobs.remove(hash)
    {
        warn!(blob = %hash, %error, "cannot delete an original that this node no longer needs");
    }
}

/// Like [`local_status`], and also keeps the originals of uploads that are waiting to sync.
fn status_with_pending(
    catalog: &Handle,
    hash: &BlobHash,
    is_reachable: &impl Fn(NodeId) -> bool,
) -> LocalStatus {
    // The order matters. An import adds the video before it removes the pending item, so one of
    // these two checks finds the original.
    if catalog.pending().holds_blob(hash) {
        return LocalStatus::Keep;
    }
    let me = catalog.node();
    catalog.read(|catalog| local_status(catalog, hash, me, is_reachable))
}

pub async fn run(
    catalog: Handle,
    blobs: Store,
    unknown_originals: UnknownOriginals,
    statuses: watch::Receiver<Table>,
    shutdown: CancellationToken,
) {
    let mut swept_at = Instant::now();
    while shutdown
        .run_until_cancelled(tokio::time::sleep(LISTS_EVERY))
        .await
        .is_some()
    {
        let (is_full, lists) = (swept_at.elapsed() >= EVERY, blobs.frame_lists().recent());
        if is_full {
            swept_at = Instant::now();
        } else if lists.is_empty() {
            continue;
        }
        // A stale replica may miss a video that refers to the blob, and with a clock that is ahead,
        // a new original would seem old.
        if catalog.linearize().await.is_err() || !catalog.is_clock_confirmed() {
            continue;
        }
        let statuses = statuses.clone();
        // A node without a replica only has files that it fetched, and gets few status reports.
        let is_cache = catalog.has_no_replica();
        let (catalog, blobs, unknown_originals) =
            (catalog.clone(), blobs.clone(), unknown_originals.clone());
        let sweep = try_blocking(move || {
            let fate = |hash: &BlobHash| {
                // A holder can fail during a long sweep, so get the reports for each file.
                let (reports, at) = (statuses.borrow().clone(), now());
                let counts = |node: NodeId| {
                    is_cache
                        || node == catalog.node()
                        || reports.get(&node).is_some_and(|it| is_online(it, at))
                };
                status_with_pending(&catalog, hash, &counts)
            };
            let at = SystemTime::now();
            if is_full {
                return gc::sweep(&blobs, at, GRACE, &unknown_originals, fate);
            }
            let unreferenced = |hash: &BlobHash| match fate(hash) {
                LocalStatus::Unknown => LocalStatus::Unknown,
                LocalStatus::Keep | LocalStatus::Remove => LocalStatus::Keep,
            };
            gc::sweep_among(
                &blobs,
                lists,
                at,
                LISTS_GRACE,
                &unknown_originals,
                unreferenced,
            )
        });
        match sweep.await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => warn!(%error, "cannot delete unreferenced originals"),
            Err(error) => warn!(%error, "the task that deletes unreferenced originals failed"),
        }
    }
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::upload::offline::Item;
    use testkit::world::{World, at_ms, blob, offline_file};

    use super::super::fixture;
    use super::*;

    #[tokio::test]
    async fn an_original_that_is_waiting_to_sync_stays() {
        let catalog = Handle::in_memory(NodeId(2));
        let status = |number| status_with_pending(&catalog, &blob(number), &|_| true);
        let item = Item::File(offline_file(1));
        let id = item.id();
        catalog.pending().store_copy(item).await.unwrap();
        assert_eq!(
            [status(1), status(2)],
            [LocalStatus::Keep, LocalStatus::Unknown]
        );
        catalog.pending().remove(id).await.unwrap();
        assert_eq!(status(1), LocalStatus::Unknown);
    }

    #[tokio::test]
    async fn a_retired_file_is_deleted_at_once_unless_it_may_be_an_upload() {
        let (keeper, me, dir) = (NodeId(1), NodeId(2), tempfile::tempdir().unwrap());
        let catalog = Handle::in_memory(me);
        let blobs = Store::open(dir.path().join("blobs")).unwrap();
        let (from, hash) = (dir.path().join("from"), BlobHash::of(b"a"));
        let (video, commands) = fixture::upload(1, hash, 1, keeper);
        for command in commands {
            fixture::propose(&catalog, command).await;
        }
        let job = catalog.read(|all| all.jobs_of_video(video).next().unwrap().id);
        fixture::propose(&catalog, Command::CancelJob { job }).await;
        let (_, [open, _]) = fixture::upload(2, hash, 1, me);
        for upload in [None, Some(open)] {
            let is_kept = upload.is_some();
            if let Some(open) = upload {
                fixture::propose(&catalog, open).await;
            }
            std::fs::write(&from, b"a").unwrap();
            blobs.adopt(&from, &hash).unwrap();
            remove_now(&catalog, &blobs, [hash].into(), [keeper].into()).await;
            assert_eq!(blobs.stores(&hash), is_kept);
        }
    }

    #[test]
    fn an_unrecorded_copy_stays_while_no_holder_is_reachable() {
        let (holder, me) = (NodeId(1), NodeId(2));
        let mut world = World::default();
        let (video, commands) = fixture::upload(1, blob(1), 1, holder);
        for command in commands {
            world.apply(at_ms(0), command).reply.unwrap();
        }
        let job = world.catalog.jobs_of_video(video).next().unwrap().id;
        world
            .apply(at_ms(0), Command::CancelJob { job })
            .reply
            .unwrap();
        let status = |is_up: bool| local_status(&world.catalog, &blob(1), me, &|_| is_up);
        assert_eq!(status(true), LocalStatus::Remove);
        assert_eq!(status(false), LocalStatus::Keep);
    }
}
