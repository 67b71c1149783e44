//! Compares this node's recorded copies with its disk, so that only intact ones count.
//!
//! The audit checks that each file is readable, has the right size, and isn't in the store's list of
//! damaged originals. Finding damage by reading the files is the job of the scrub.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::library::video::Video;
use catalog::placement::{DAMAGED_PER_COMMAND, MarkDamaged};
use catalog::{Catalog, Command};
use coordinator::raft::{self, Handle};
use node_base::runtime::blocking;
use protocol::id::{BlobHash, NodeId, VideoId};
use rustix::fs::Access;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, error, info};

use super::verify::verify;
use crate::blob::Store;

/// Interval between full audits.
const AUDIT_EVERY: Duration = Duration::from_mins(30);
/// Interval between spot checks, which start a full audit if the folder was emptied or is back.
const SAMPLE_EVERY: Duration = Duration::from_secs(10);
const SAMPLE_SIZE: usize = 32;
/// Number of videos per catalogue read, because a read blocks a thread.
const BATCH: usize = 2_000;

/// A copy that the catalogue records on this node.
#[derive(Debug, Clone, Copy)]
struct Recorded {
    video: VideoId,
    blob: BlobHash,
    size_bytes: u64,
    is_damaged: bool,
}

/// Backoff for a mismatch that an audit can't resolve, such as a file that can't be opened.
#[derive(Debug, Default)]
pub(super) struct SpotChecks {
    found: Vec<(VideoId, bool)>,
    /// Number of consecutive spot checks that had this result.
    repeats: u32,
}

impl SpotChecks {
    /// `found` has each mismatching video, and whether its copy is flagged as damaged.
    pub(super) fn needs_audit(&mut self, found: Vec<(VideoId, bool)>) -> bool {
        if found != self.found {
            *self = Self { found, repeats: 0 };
        }
        self.repeats = self.repeats.saturating_add(1);
        !self.found.is_empty() && self.repeats.is_power_of_two()
    }
}

pub async fn run(catalog: Handle, store: Store, shutdown: CancellationToken) {
    let work = async {
        let mut damaged = store.damaged();
        let mut due_at = Instant::now();
        let mut checks = SpotChecks::default();
        loop {
            if catalog.has_majority() {
                let me = catalog.node();
                let sample = catalog.read(|catalog| sample(catalog, me));
                let found = mismatches(&store, sample).await;
                let found = found.iter().map(|it| (it.video, it.is_damaged)).collect();
                if checks.needs_audit(found) || Instant::now() >= due_at {
                    due_at = Instant::now();
                    let audited = audit(&catalog, &store).await;
                    match &audited {
                        Ok(()) => due_at += AUDIT_EVERY,
                        Err(error) => debug!(%error, "cannot record the state of the originals"),
                    }
                    health::report("audit of originals", audited);
                }
            }
            let change = tokio::time::timeout(SAMPLE_EVERY, damaged.changed());
            if change.await.is_ok() {
                due_at = Instant::now();
            }
        }
    };
    shutdown.run_until_cancelled(work).await;
}

/// Flags the copies that are damaged or missing, and clears the flag of those that are intact again.
pub(super) async fn audit(catalog: &Handle, store: &Store) -> Result<(), raft::Error> {
    catalog.linearize().await?;
    let node = catalog.node();
    let mut after = None;
    loop {
        let (copies, last) = catalog.read(|catalog| {
            let videos: Vec<&Video> = catalog.originals_after(after).take(BATCH).collect();
            let copies = videos.iter().filter_map(|video| Recorded::of(video, node));
            let copies: Vec<Recorded> = copies.collect();
            (copies, videos.last().map(|video| video.id))
        });
        if last.is_none() {
            return Ok(());
        }
        after = last;
        let found = mismatches(store, copies).await;
        let bad = found.iter().filter(|copy| !copy.is_damaged);
        let bad: BTreeSet<BlobHash> = bad.map(|copy| copy.blob).collect();
        if !bad.is_empty() {
            error!(
                count = bad.len(),
                "originals are damaged or missing on this node's disk"
            );
            mark_damaged(catalog, &bad.into_iter().collect::<Vec<_>>()).await?;
        }
        for Recorded { video, blob, .. } in found.into_iter().filter(|copy| copy.is_damaged) {
            let store = store.clone();
            if blocking(move || verify(&store, &blob)).await {
                let add = ClusterCommand::AddCopy(AddCopy { video, blob, node });
                catalog.propose(Caller::Node, Command::Cluster(add)).await?;
                info!(%video, %blob, "an original on this node's disk is intact again");
            }
        }
    }
}

pub(super) async fn mark_damaged(catalog: &Handle, blobs: &[BlobHash]) -> Result<(), raft::Error> {
    for blobs in blobs.chunks(DAMAGED_PER_COMMAND) {
        let (node, blobs) = (catalog.node(), blobs.to_vec());
        let mark = ClusterCommand::MarkDamaged(MarkDamaged { node, blobs });
        catalog
            .propose(Caller::Node, Command::Cluster(mark))
            .await?;
    }
    Ok(())
}

impl Recorded {
    fn of(video: &Video, node: NodeId) -> Option<Self> {
        Some(Self {
            video: video.id,
            blob: video.blob.filter(|_| video.copies.contains(&node))?,
            size_bytes: video.size_bytes,
            is_damaged: video.damaged_copies.contains(&node),
        })
    }
}

/// The oldest copy on `node` of each of the first few holdings.
fn sample(catalog: &Catalog, node: NodeId) -> Vec<Recorded> {
    let oldest = catalog.holdings().filter_map(|(_, videos)| videos.first());
    let copies = oldest.filter_map(|id| Recorded::of(catalog.original(*id)?, node));
    copies.take(SAMPLE_SIZE).collect()
}

/// The copies whose state on disk differs from their record.
async fn mismatches(store: &Store, mut copies: Vec<Recorded>) -> Vec<Recorded> {
    let store = store.clone();
    blocking(move || {
        copies.retain(|copy| {
            let path = store.path(&copy.blob);
            let is_complete = path.metadata().is_ok_and(|it| it.len() == copy.size_bytes)
                && rustix::fs::access(&path, Access::READ_OK).is_ok();
            let is_damaged = !is_complete || store.is_damaged(&copy.blob);
            is_damaged != copy.is_damaged
        });
        copies
    })
    .await
}
