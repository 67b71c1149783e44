//! Sweeps this node's originals: deleted ones, unknown ones, and copies that it no longer needs.

use std::collections::BTreeSet;
use std::fs::File;
use std::time::{Duration, SystemTime};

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

use super::gc::{self, UnknownOriginals};
use super::leader::propose;
use super::status::{LocalStatus, is_freed, local_status};
use super::{Permit, found, revision};
use crate::archive;
use crate::blob::Store;
use crate::blob::replicate::verify;

/// Time between two sweeps.
const EVERY: Duration = Duration::from_mins(10);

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
    pub unknown_originals: UnknownOriginals,
    pub statuses: watch::Receiver<Table>,
    /// A client for the `VERIFY` protocol.
    pub verifier: rpc::Client,
}

/// `search` is from [`found::begin_search`], at the start of the node.
pub async fn run(options: Options, search: Option<File>, shutdown: CancellationToken) {
    let started_at = SystemTime::now();
    if options.catalog.has_no_replica() {
        shutdown
            .run_until_cancelled(options.sweep_regularly(started_at, search))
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
            options.sweep_regularly(started_at, search),
            free_archived(&options, effects)
        )
    };
    shutdown.run_until_cancelled(work).await;
    revision.update().await;
}

impl Options {
    /// `search` makes `reelmesh found` wait. It is kept while a full sweep is due.
    async fn sweep_regularly(&self, started_at: SystemTime, mut search: Option<File>) {
        let mut swept_at = Instant::now();
        let mut was_held = false;

        loop {
            tokio::time::sleep(LISTS_EVERY).await;
            // The administrator needs to see the unknown originals when a hold begins, and expects
            // free space when it ends.
            let is_held = self.catalog.read(Catalog::are_deletions_held);
            let is_full = swept_at.elapsed() >= EVERY || is_held != was_held;
            if !is_full {
                search = None;
            } else if search.is_none() {
                search = found::begin_search(self.blobs.root());
            }

            if !is_full && self.blobs.frame_lists().recent().is_empty() {
                continue;
            }

            // A stale replica may miss a video that refers to the blob, and with a clock that is
            // ahead, a new original would seem old.
            if self.catalog.linearize().await.is_err() || !self.catalog.is_clock_confirmed() {
                continue;
            }

            let swept = if is_full {
                swept_at = Instant::now();
                was_held = is_held;
                self.sweep_all(started_at, search.take()).await
            } else {
                self.sweep_frame_lists().await
            };
            if let Err(error) = swept {
                warn!(%error, "cannot delete unreferenced originals");
            }
        }
    }

    async fn sweep_all(&self, started_at: SystemTime, search: Option<File>) -> anyhow::Result<()> {
        let options = self.clone();
        let surplus = try_blocking(move || options.sweep_store(started_at)).await??;
        drop(search);

        self.confirm_deletions().await?;
        for hash in surplus {
            self.remove_after_verifying(hash).await;
        }
        Ok(())
    }

    /// Returns the copies that can go once another one is verified. Blocks on the disk.
    fn sweep_store(&self, started_at: SystemTime) -> Result<Vec<BlobHash>, crate::blob::Error> {
        let mut surplus = Vec::new();
        let fate = |hash: &BlobHash| {
            let status = self.status(hash);
            // A file that this process has fetched was verified against its holder's copy. An
            // older one may have been a designated copy in a catalogue that was rolled back.
            let needs_verifying = status == LocalStatus::Remove
                && !self.catalog.has_no_replica()
                && self.blobs.entered_at(hash) < Some(started_at)
                && !self.holders(hash).is_empty();

            if needs_verifying {
                surplus.push(*hash);
                return LocalStatus::Keep;
            }
            status
        };

        gc::sweep(
            &self.blobs,
            SystemTime::now(),
            GRACE,
            &self.unknown_originals,
            fate,
        )?;
        Ok(surplus)
    }

    async fn sweep_frame_lists(&self) -> anyhow::Result<()> {
        let options = self.clone();
        let sweep = move || {
            let fate = |hash: &BlobHash| match options.status(hash) {
                LocalStatus::Remove => LocalStatus::Keep,
                status => status,
            };
            let lists = options.blobs.frame_lists().recent();
            gc::sweep_among(
                &options.blobs,
                lists,
                SystemTime::now(),
                LISTS_GRACE,
                &options.unknown_originals,
                fate,
            )
        };

        try_blocking(sweep).await??;
        Ok(())
    }

    /// The status of an original if the online nodes really have their copies.
    fn status(&self, hash: &BlobHash) -> LocalStatus {
        // A holder can fail during a long sweep, so get the reports for each file.
        let reports = self.statuses.borrow().clone();
        let at = now();
        // A node without a replica only has files that it fetched, and gets few status reports.
        let counts = |node: NodeId| {
            self.catalog.has_no_replica()
                || node == self.catalog.node()
                || reports
                    .get(&node)
                    .is_some_and(|report| is_online(report, at))
        };

        status_with_pending(&self.catalog, hash, self.urgency(), &counts)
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

    async fn remove_after_verifying(&self, hash: BlobHash) {
        let mut keepers = BTreeSet::new();
        for (node, size_bytes) in self.holders(&hash) {
            match verify::request(&self.verifier, node, hash, size_bytes).await {
                Ok(is_intact) => keepers.extend(is_intact.then_some(node)),
                Err(error) => debug!(blob = %hash, %node, %error, "cannot verify another copy"),
            }
        }

        remove_now(
            &self.catalog,
            &self.blobs,
            [hash].into(),
            keepers,
            self.urgency(),
        )
        .await;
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
            gone.retain(|hash| !blobs.stores(hash));
            gone
        })
        .await;

        for hashes in gone.chunks(FILES_AT_ONCE) {
            propose(&self.catalog, DeletionCommand::Confirm(me, hashes.to_vec())).await?;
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
    if catalog.linearize().await.is_ok() {
        let (catalog, blobs) = (catalog.clone(), blobs.clone());
        let remove =
            move |hash: &BlobHash| remove_if_unused(&catalog, &blobs, hash, &keepers, urgency);
        blocking(move || hashes.iter().for_each(remove)).await;
    }
}

fn remove_if_unused(
    catalog: &Handle,
    blobs: &Store,
    hash: &BlobHash,
    keepers: &BTreeSet<NodeId>,
    urgency: Urgency,
) {
    let _closed = blobs.entrance();
    // An upload stores its file before it records the hash, so any upload of the same size may be
    // this file. Check that first: an upload that completes meanwhile then has its video.
    let is_busy = |all: &Catalog| {
        all.originals_of_blob(hash).any(|video| {
            let mut uploads = all.uploads().filter_map(|upload| all.video(upload.video));
            all.is_needed_by_jobs(video, urgency)
                || uploads.any(|it| it.size_bytes == video.size_bytes)
        })
    };
    if blobs.stores(hash)
        && !blobs.is_in_use(hash)
        && !catalog.read(is_busy)
        && status_with_pending(catalog, hash, urgency, &|it| keepers.contains(&it))
            == LocalStatus::Remove
        && let Err(error) = blobs.remove(hash, Permit(()))
    {
        warn!(blob = %hash, %error, "cannot delete an original that this node no longer needs");
    }
}

/// Like [`local_status`], and also keeps the originals of uploads that are waiting to sync.
fn status_with_pending(
    catalog: &Handle,
    hash: &BlobHash,
    urgency: Urgency,
    is_intact_on: &impl Fn(NodeId) -> bool,
) -> LocalStatus {
    // The order matters. An import adds the video before it removes the pending item, so one of
    // these two checks finds the original.
    if catalog.pending().holds_blob(hash) {
        return LocalStatus::Keep;
    }
    let me = catalog.node();
    match catalog.read(|catalog| local_status(catalog, hash, me, urgency, is_intact_on)) {
        // A node without a replica gets no tombstones, and only has files that it fetched.
        LocalStatus::Unknown if catalog.has_no_replica() => LocalStatus::Unreferenced,
        status => status,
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
        let status =
            |number| status_with_pending(&catalog, &blob(number), Urgency::Normal, &|_| true);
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
        for (pin, upload) in [
            (Some(blobs.pin(hash)), None),
            (None, None),
            (None, Some(open)),
        ] {
            let is_kept = pin.is_some() || upload.is_some();
            if let Some(open) = upload {
                fixture::propose(&catalog, open).await;
            }
            std::fs::write(&from, b"a").unwrap();
            blobs.adopt(&from, &hash).unwrap();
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
