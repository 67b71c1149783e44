//! Sweeps this node's originals: deleted ones, unknown ones, and copies that it no longer needs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use anyhow::bail;
use catalog::archive::{FILES_AT_ONCE, Urgency};
use catalog::deletion::DeletionCommand;
use catalog::{Catalog, Effect};
use coordinator::raft::Handle;
use node_base::runtime::{blocking, now, try_blocking};
use node_cluster::node_status::{Table, is_online};
use node_cluster::rpc;
use protocol::id::{BlobHash, NodeId};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

use super::decision::{Holders, Occasion, Usage, Verdict};
use super::gc::{Collected, Collector, Record};
use super::leader::propose;
use super::status::{LocalStatus, is_freed, local_status};
use super::{found, revision};
use crate::archive;
use crate::blob::replicate::verify;
use crate::blob::{self, Store};

/// The name of the sweep in alerts.
const TASK: &str = "deletion of originals";

/// Time between two sweeps, and after one that failed.
const EVERY: Duration = Duration::from_mins(10);
const RETRY_AFTER: Duration = Duration::from_mins(1);

/// A deleted original that is still on the disk after this time is a problem.
const OVERDUE_AFTER: Duration = Duration::from_hours(1);

/// For this long, a copy that this process has fetched shows that the holders have theirs.
const FETCHED_COUNTS_FOR: Duration = Duration::from_hours(24);

/// Minimum age of an unreferenced original. A video refers to its original moments after the
/// upload, so this is far longer than needed.
const GRACE: Duration = Duration::from_mins(10);

/// Time between two sweeps of recent frame lists, and their minimum age. A list is proposed within
/// seconds of being stored, and is rebuilt if it is lost.
const LISTS_EVERY: Duration = Duration::from_secs(15);
const LISTS_GRACE: Duration = Duration::from_secs(45);

/// The services and state that the sweep uses.
#[derive(Debug, Clone)]
pub struct Options {
    pub catalog: Handle,
    pub blobs: Store,
    /// Where the originals go that the catalogue doesn't know.
    pub found_folder: PathBuf,
    pub statuses: watch::Receiver<Table>,
    /// A client for the `VERIFY` protocol.
    pub verifier: rpc::Client,
}

/// `search` is from [`found::begin_search`], at the start of the node.
pub async fn run(options: Options, search: Option<File>, shutdown: CancellationToken) {
    if options.catalog.has_no_replica() {
        shutdown
            .run_until_cancelled(options.sweep_regularly(search))
            .await;
        return;
    }

    // The replica catches up during the check, and those entries can free originals.
    let effects = options.catalog.effects();

    // Nothing is deleted before it is clear whether the catalogue was rolled back.
    let check = revision::LocalFile::check(
        options.catalog.clone(),
        options.verifier.cluster,
        &options.blobs,
    );
    let Some(mut revision) = shutdown.run_until_cancelled(check).await else {
        return;
    };

    let work = async {
        tokio::join!(
            revision.keep_updated(),
            options.sweep_regularly(search),
            free_archived(&options, effects)
        )
    };
    shutdown.run_until_cancelled(work).await;
    revision.update().await;
}

impl Options {
    /// `search` makes `reelmesh found` wait. It is kept while a full sweep is due.
    async fn sweep_regularly(&self, mut search: Option<File>) {
        let mut due_at = Instant::now() + EVERY;
        let mut was_held = false;
        let mut overdue = Overdue::default();

        loop {
            tokio::time::sleep(LISTS_EVERY).await;
            // The administrator needs to see the unknown originals when a hold begins, and expects
            // free space when it ends.
            let is_held = self.catalog.read(Catalog::are_deletions_held);
            let is_full = Instant::now() >= due_at || is_held != was_held;
            if !is_full {
                search = None;
            } else if search.is_none() {
                search = found::begin_search(self.blobs.root());
            }

            let has_work = is_full || !self.blobs.frame_lists().recent().is_empty();
            if !has_work || !self.can_sweep().await {
                continue;
            }

            if is_full {
                let began = Instant::now();
                let swept = self.sweep_all(search.take(), &mut overdue).await;
                if let Err(error) = &swept {
                    warn!(%error, "cannot delete unreferenced originals");
                }

                was_held = is_held;
                due_at = began + if swept.is_ok() { EVERY } else { RETRY_AFTER };
                health::report(TASK, swept);
            } else if let Err(error) = self.sweep_frame_lists().await {
                // The next full sweep reports the error if it lasts.
                warn!(%error, "cannot delete unreferenced originals");
            }
        }
    }

    /// A stale replica may miss a video that refers to a file, and with a clock that is ahead, a new
    /// original would seem old. In a shared folder, a sweep could only keep every file.
    async fn can_sweep(&self) -> bool {
        let blobs = self.blobs.clone();

        self.catalog.linearize().await.is_ok()
            && self.catalog.is_clock_confirmed()
            && blocking(move || blobs.is_own_folder()).await
    }

    async fn sweep_all(&self, search: Option<File>, overdue: &mut Overdue) -> anyhow::Result<()> {
        let options = self.clone();
        let sweep = move || {
            options.blobs.forget_additions(FETCHED_COUNTS_FOR);
            let hashes = options.blobs.list()?;
            Ok::<_, blob::Error>(options.collect(Occasion::Sweep, GRACE, hashes))
        };
        let mut collected = try_blocking(sweep).await??;
        drop(search);

        let confirmed = self.confirm_deletions().await;
        let mut error = collected.error.take();
        for hash in collected.hashes(|verdict| verdict == Verdict::VerifyFirst) {
            error = error.or(self.remove_after_verifying(hash).await.err());
        }

        let in_time = overdue.check(&collected, &self.blobs);
        error.map_or(Ok(()), Err)?;
        confirmed.and(in_time)
    }

    async fn sweep_frame_lists(&self) -> anyhow::Result<()> {
        let options = self.clone();
        let lists = self.blobs.frame_lists().recent();
        let sweep = move || options.collect(Occasion::ListSweep, LISTS_GRACE, lists);

        Ok(try_blocking(sweep).await?.error.map_or(Ok(()), Err)?)
    }

    /// Blocks on the disk.
    fn collect(&self, occasion: Occasion, grace: Duration, hashes: Vec<BlobHash>) -> Collected {
        let collector = Collector {
            store: &self.blobs,
            occasion,
            now: SystemTime::now(),
            grace,
            found_folder: self.found_folder.clone(),
        };
        collector.collect(hashes, |hash| self.record(hash))
    }

    /// The record of an original, if the online nodes really have their copies.
    fn record(&self, hash: &BlobHash) -> Record {
        // A holder can fail during a long sweep, so get the reports for each file.
        let reports = self.statuses.borrow().clone();
        let at = now();
        // A node without a replica only has files that it fetched, and gets few status reports.
        let has_no_replica = self.catalog.has_no_replica();
        let counts = |node: NodeId| {
            has_no_replica
                || node == self.catalog.node()
                || reports
                    .get(&node)
                    .is_some_and(|report| is_online(report, at))
        };
        let mut record = record_of(&self.catalog, hash, self.urgency(), &counts);

        // A file that this process has fetched was verified against its holder's copy. An older one
        // may have been a designated copy in a catalogue that was rolled back.
        if record.holders == Holders::Recorded
            && (has_no_replica || self.blobs.was_added_within(hash, FETCHED_COUNTS_FOR))
        {
            record.holders = Holders::Verified;
        }
        record
    }

    fn urgency(&self) -> Urgency {
        archive::urgency(&self.statuses.borrow(), self.catalog.node())
    }

    /// The nodes with a recorded, intact copy, each with the size of the original.
    fn holders(&self, hash: &BlobHash) -> BTreeSet<(NodeId, u64)> {
        self.catalog.read(|catalog| {
            catalog
                .originals_of_blob(hash)
                .flat_map(|video| video.intact_copies().map(|node| (node, video.size_bytes)))
                .collect()
        })
    }

    async fn remove_after_verifying(&self, hash: BlobHash) -> Result<(), blob::Error> {
        let mut keepers = BTreeSet::new();
        for (node, size_bytes) in self.holders(&hash) {
            match verify::request(&self.verifier, node, hash, size_bytes).await {
                Ok(is_intact) => keepers.extend(is_intact.then_some(node)),
                Err(error) => debug!(blob = %hash, %node, %error, "cannot verify another copy"),
            }
        }

        let hashes = [hash].into();
        release(&self.catalog, &self.blobs, hashes, keepers, self.urgency()).await
    }

    /// Reports the deleted originals that this node doesn't have.
    async fn confirm_deletions(&self) -> anyhow::Result<()> {
        let me = self.catalog.node();
        let mut gone: Vec<BlobHash> = self.catalog.read(|catalog| {
            let own = catalog
                .tombstones()
                .filter(|tombstone| tombstone.nodes.contains(&me));
            own.map(|tombstone| tombstone.blob).collect()
        });

        let blobs = self.blobs.clone();
        let gone = blocking(move || {
            // A file in a folder that can't be read may still exist.
            gone.retain(|hash| matches!(blobs.path(hash).try_exists(), Ok(false)));
            gone
        })
        .await;

        for hashes in gone.chunks(FILES_AT_ONCE) {
            propose(&self.catalog, DeletionCommand::Confirm(me, hashes.to_vec())).await?;
        }
        Ok(())
    }
}

/// Since when the sweeps have kept each original that was deleted permanently.
#[derive(Debug, Default)]
struct Overdue(BTreeMap<BlobHash, Instant>);

impl Overdue {
    /// Fails if one has been kept for too long, whatever the reason.
    fn check(&mut self, collected: &Collected, store: &Store) -> anyhow::Result<()> {
        let before = std::mem::take(&mut self.0);
        let mut overdue = None;

        for (hash, signals) in &collected.verdicts {
            if let (LocalStatus::Deleted, Verdict::Keep(reason)) =
                (signals.status, signals.verdict())
            {
                let since = before.get(hash).copied().unwrap_or_else(Instant::now);
                self.0.insert(*hash, since);
                if since.elapsed() >= OVERDUE_AFTER {
                    overdue = Some((store.path(hash), reason));
                }
            }
        }

        if let Some((path, reason)) = overdue {
            bail!(
                "{} was deleted permanently, but is still kept, because {reason}. Run `reelmesh doctor` on the node's machine",
                path.display()
            );
        }
        Ok(())
    }
}

/// Deletes the files of archived originals as soon as the catalogue has freed them.
async fn free_archived(options: &Options, mut effects: broadcast::Receiver<Effect>) {
    let catalog = &options.catalog;
    loop {
        let mut changed = BTreeSet::new();
        // The regular sweep finds the changes that were missed.
        while changed.is_empty() || !effects.is_empty() {
            match effects.recv().await {
                Ok(Effect::VideoChanged(id)) => changed
                    .extend(catalog.read(|all| all.original(id).filter(|it| is_freed(it))?.blob)),
                Ok(_) | Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => std::future::pending().await,
            }
        }
        remove_now(
            catalog,
            &options.blobs,
            changed,
            BTreeSet::new(),
            options.urgency(),
        )
        .await;
    }
}

/// Deletes originals that were just archived or retired, without a grace period. `keepers` have
/// just verified their copies. The regular sweep gets the files that may still be needed.
pub(crate) async fn remove_now(
    catalog: &Handle,
    blobs: &Store,
    hashes: BTreeSet<BlobHash>,
    keepers: BTreeSet<NodeId>,
    urgency: Urgency,
) {
    // The regular sweep reports the error if it lasts.
    if let Err(error) = release(catalog, blobs, hashes, keepers, urgency).await {
        warn!(%error, "cannot delete an original that this node no longer needs");
    }
}

async fn release(
    catalog: &Handle,
    blobs: &Store,
    hashes: BTreeSet<BlobHash>,
    keepers: BTreeSet<NodeId>,
    urgency: Urgency,
) -> Result<(), blob::Error> {
    if catalog.linearize().await.is_err() {
        return Ok(());
    }

    let (catalog, blobs) = (catalog.clone(), blobs.clone());
    let record = move |hash: &BlobHash| {
        // This comes first, because an upload that completes in between then has its video.
        let is_expected = catalog.read(|all| is_expected(all, hash, urgency));
        // Only the keepers count, so a surplus copy is surplus because of them.
        let mut record = record_of(&catalog, hash, urgency, &|node| keepers.contains(&node));

        record.holders = Holders::Verified;
        if is_expected && record.usage == Usage::None {
            record.usage = Usage::Expected;
        }
        record
    };

    let collect = move || Collector::immediate(&blobs, Occasion::Release).collect(hashes, record);
    blocking(collect).await.error.map_or(Ok(()), Err)
}

/// See [`Usage::Expected`].
fn is_expected(catalog: &Catalog, hash: &BlobHash, urgency: Urgency) -> bool {
    catalog.originals_of_blob(hash).any(|video| {
        let mut uploads = catalog
            .uploads()
            .filter_map(|upload| catalog.video(upload.video));

        catalog.is_needed_by_jobs(video, urgency)
            || uploads.any(|upload| upload.size_bytes == video.size_bytes)
    })
}

/// Removes a source that a worker has fetched. Does nothing on a node that stores originals. Blocks
/// on the disk.
pub(crate) fn evict(catalog: &Handle, store: &Store, hash: BlobHash) -> Result<(), blob::Error> {
    let record = |hash: &BlobHash| record_of(catalog, hash, Urgency::DiskFull, &|_| true);
    let hashes = catalog.has_no_replica().then_some(hash);

    let collected = Collector::immediate(store, Occasion::Eviction).collect(hashes, record);
    collected.error.map_or(Ok(()), Err)
}

/// Reads the pending items and the catalogue. Only the copies on nodes with `is_intact_on` count.
fn record_of(
    catalog: &Handle,
    hash: &BlobHash,
    urgency: Urgency,
    is_intact_on: &impl Fn(NodeId) -> bool,
) -> Record {
    // The order matters. An import adds the video before it removes the pending item, so one of
    // these two checks finds the original.
    let usage = if catalog.pending().holds_blob(hash) {
        Usage::PendingItem
    } else {
        Usage::None
    };
    let me = catalog.node();
    let (status, has_holders) = catalog.read(|all| {
        let mut videos = all.originals_of_blob(hash);
        let has_holders = videos.any(|video| video.intact_copies().next().is_some());
        let status = local_status(all, hash, me, urgency, is_intact_on);
        (status, has_holders)
    });

    Record {
        status: match status {
            // A node without a replica gets no tombstones, and only has files that it fetched.
            LocalStatus::Unknown if catalog.has_no_replica() => LocalStatus::Unreferenced,
            status => status,
        },
        usage,
        holders: if has_holders {
            Holders::Recorded
        } else {
            Holders::None
        },
    }
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::upload::offline::Item;
    use testkit::world::{blob, offline_file};

    use super::*;
    use crate::blob::fixture;

    #[tokio::test]
    async fn an_original_that_is_waiting_to_sync_stays() {
        let catalog = Handle::in_memory(NodeId(2));
        let usage = |number| record_of(&catalog, &blob(number), Urgency::Normal, &|_| true).usage;
        let item = Item::File(offline_file(1));
        let id = item.id();
        catalog.pending().store_copy(item).await.unwrap();
        assert_eq!([usage(1), usage(2)], [Usage::PendingItem, Usage::None]);
        catalog.pending().remove(id).await.unwrap();
        assert_eq!(usage(1), Usage::None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_deleted_original_that_stays_for_an_hour_is_reported_with_the_reason() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let collected =
            Collector::immediate(&store, Occasion::Sweep).collect([blob(1)], |_| Record {
                status: LocalStatus::Deleted,
                usage: Usage::PendingItem,
                holders: Holders::None,
            });
        let mut overdue = Overdue::default();

        overdue.check(&collected, &store).unwrap();
        tokio::time::advance(OVERDUE_AFTER).await;
        let error = overdue.check(&collected, &store).unwrap_err();

        assert!(error.to_string().contains("waiting to sync"), "{error}");
        overdue.check(&Collected::default(), &store).unwrap();
    }

    #[tokio::test]
    async fn a_retired_file_is_deleted_at_once_unless_it_is_pinned_or_may_be_an_upload() {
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
        for (is_pinned, upload) in [(true, None), (false, None), (false, Some(open))] {
            let is_kept = is_pinned || upload.is_some();
            if let Some(open) = upload {
                fixture::propose(&catalog, open).await;
            }
            std::fs::write(&from, b"a").unwrap();
            let _pin = Some(blobs.adopt(&from, &hash).unwrap()).filter(|_| is_pinned);
            remove_now(
                &catalog,
                &blobs,
                [hash].into(),
                [keeper].into(),
                Urgency::Normal,
            )
            .await;
            assert_eq!(blobs.stores(&hash), is_kept);
        }
    }
}
