//! Replication: keeps each original on the nodes that the placement rule selects.
//!
//! Every node applies the rule to the catalogue, and adds or removes only its own copies, so no
//! coordinator is needed. A copy is recorded after it has matched its hash and was synced. Its
//! record is removed after other nodes have verified theirs, and the file is then deleted.

pub mod audit;
mod balance;
pub mod check;
mod decision;
#[cfg(test)]
mod tests;
mod tracker;
pub mod verify;

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::ensure;
use catalog::access::caller::Caller;
use catalog::archive::Tier;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::library::video::Video;
use catalog::placement::RetireCopy;
use catalog::{Command, Effect};
use coordinator::raft::Handle;
use futures::future::try_join_all;
use futures::stream::{FuturesUnordered, StreamExt};
use node_base::runtime::{blocking, now};
use protocol::id::{NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::broadcast::error::TryRecvError;
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info};

use super::Fetcher;
use crate::archive::Archives;
use crate::bandwidth::{Link, Queue};
use crate::deletion_guard::sweep;
use decision::{View, Work};
use node_cluster::node_status::{Table, is_online};
use node_cluster::rpc;
use tracker::{Task, Tracker};

/// Interval between two checks for new work.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// Time for the other nodes' status reports to arrive after this node starts.
const START_AFTER: Duration = Duration::from_secs(3);

/// The services and state that replication uses.
#[derive(Debug, Clone)]
pub struct Options {
    pub catalog: Handle,
    pub fetcher: Fetcher,
    pub statuses: watch::Receiver<Table>,
    pub link: Link,
    /// A client for the `VERIFY` protocol.
    pub verifier: rpc::Client,
}

/// `me`, and the nodes with a recent status report.
pub fn online_nodes(me: NodeId, statuses: &Table, now: Timestamp) -> BTreeSet<NodeId> {
    let online = statuses.values().filter(|report| is_online(report, now));
    online.map(|report| report.node).chain([me]).collect()
}

/// The nodes whose copies count. Every count of copies must start from this set.
///
/// The copies of nodes that share a folder are one file, so only the online node with the lowest ID
/// counts. It registers the files that were recorded only for the others.
pub fn reachable_nodes(me: NodeId, statuses: &Table, now: Timestamp) -> BTreeSet<NodeId> {
    let online = online_nodes(me, statuses, now);
    let mut reachable = online.clone();

    for report in statuses.values().filter(|it| online.contains(&it.node)) {
        let sharers = report.shares_originals_with.iter();
        for other in sharers.filter(|other| online.contains(other)) {
            reachable.remove(other.max(&report.node));
        }
    }
    reachable
}

/// Returns a predicate for [`reachable_nodes`]. It doesn't read the catalogue.
pub fn reachable(
    catalog: &Handle,
    statuses: &Table,
    now: Timestamp,
) -> impl Fn(NodeId) -> bool + use<> {
    let nodes = reachable_nodes(catalog.node(), statuses, now);
    move |node| nodes.contains(&node)
}

pub async fn run(options: Options, shutdown: CancellationToken) {
    shutdown.run_until_cancelled(options.replicate()).await;
}

impl Options {
    async fn replicate(&self) {
        let began = now();
        tokio::time::sleep(START_AFTER).await;
        let mut effects = self.catalog.effects();
        let mut tracker = Tracker::default();
        let mut running = FuturesUnordered::new();
        let mut polls = tokio::time::interval(POLL_EVERY);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let finished: Option<(VideoId, bool)> = tokio::select! {
                _ = polls.tick() => None,
                Some(finished) = running.next() => Some(finished),
                Ok(effect) = effects.recv() => {
                    if let Effect::VideoChanged(video) = effect {
                        tracker.changed(video);
                        // A user may be waiting for a restore.
                        if self.is_restoring(video) {
                            polls.reset_immediately();
                        }
                    }
                    continue;
                }
            };
            let view = self.view(began);
            if let Some((video, is_done)) = finished {
                tracker.finished(video, is_done, view.now);
            } else {
                loop {
                    match effects.try_recv() {
                        Ok(Effect::VideoChanged(video)) => tracker.changed(video),
                        // The next survey finds the changes that were missed.
                        Ok(_) | Err(TryRecvError::Lagged(_)) => {}
                        Err(TryRecvError::Empty | TryRecvError::Closed) => break,
                    }
                }
                self.catalog.read(|catalog| tracker.poll(catalog, &view));
                let (bytes_in, bytes_out) = tracker.backlog();
                self.link.set_backlog(Queue::OriginalsIn, bytes_in);
                self.link.set_backlog(Queue::OriginalsOut, bytes_out);
            }
            // Without a majority, a copy could not be recorded, and the sweep would delete it.
            if self.catalog.has_majority() && self.catalog.has_caught_up() {
                let tasks = self.catalog.read(|catalog| tracker.start(catalog, &view));
                for task in tasks {
                    running.push(Box::pin(self.perform(task)));
                }
            }
        }
    }

    fn is_restoring(&self, video: VideoId) -> bool {
        self.catalog
            .read(|all| all.original(video).map(Video::tier))
            == Some(Tier::Restoring)
    }

    fn view(&self, began: Timestamp) -> View {
        let (me, now) = (self.catalog.node(), now());
        let reports = self.statuses.borrow().clone();
        let speeds = self.fetcher.speeds();
        let speeds = speeds.lock().clone();
        let archives = self.fetcher.store().configured_archives();
        View {
            me,
            now,
            began,
            reachable: reachable_nodes(me, &reports, now),
            reports,
            speeds,
            tapes: archives.map(Archives::loaded_tapes).unwrap_or_default(),
        }
    }

    /// Runs a task, and returns its video and whether it succeeded.
    async fn perform(&self, task: Task) -> (VideoId, bool) {
        let result = match &task.work {
            Work::Fetch { .. } | Work::Rebalance => self.add_copy(&task).await,
            Work::Retire { keepers } => self.retire_copy(&task, keepers).await,
        };
        if let Err(error) = &result {
            debug!(video = %task.video, work = ?task.work, %error, "replication will be retried");
        }

        let is_done = result.is_ok();
        health::report_local("replication of originals", result);
        (task.video, is_done)
    }

    async fn add_copy(&self, task: &Task) -> anyhow::Result<()> {
        let (video, blob, node) = (task.video, task.blob, self.catalog.node());
        // The file may be left from a job or an earlier copy. If it is damaged, `keep` repairs it.
        let store = self.fetcher.store().clone();
        let size_bytes = task.size_bytes;
        let prepare = move || {
            if store.stores(&blob) {
                return Ok((!verify::verify(&store, &blob), None));
            }
            store.claim(size_bytes).map(|claim| (false, Some(claim)))
        };
        let (was_unusable, claim) = blocking(prepare).await?;
        // Another video with the same file may be retired or archived before the copy is recorded.
        let _pin = self.fetcher.keep(blob).await?;
        drop(claim);
        if was_unusable {
            // `keep` doesn't replace a file that can't be opened.
            let store = self.fetcher.store().clone();
            let is_intact = blocking(move || verify::verify(&store, &blob)).await;
            ensure!(is_intact, "the file on this node's disk can't be verified");
        }
        let command = Command::Cluster(ClusterCommand::AddCopy(AddCopy { video, blob, node }));
        self.catalog.propose(Caller::Node, command).await?;
        info!(%video, %blob, "replicated an original to this node");
        Ok(())
    }

    async fn retire_copy(&self, task: &Task, keepers: &BTreeSet<NodeId>) -> anyhow::Result<()> {
        let (video, blob) = (task.video, task.blob);
        let requests = keepers
            .iter()
            .map(|keeper| verify::request(&self.verifier, *keeper, blob, task.size_bytes));
        let are_intact = try_join_all(requests).await?;
        ensure!(!are_intact.contains(&false), "another copy is damaged");
        let retire = ClusterCommand::RetireCopy(RetireCopy {
            video,
            blob,
            node: self.catalog.node(),
            keepers: keepers.clone(),
        });
        let command = Command::Cluster(retire);
        self.catalog.propose(Caller::Node, command).await?;
        info!(%video, %blob, ?keepers, "removed a surplus copy of an original");
        let store = self.fetcher.store();
        let urgency = crate::archive::urgency(&self.statuses.borrow(), self.catalog.node());
        sweep::remove_now(
            &self.catalog,
            store,
            [blob].into(),
            keepers.clone(),
            urgency,
        )
        .await;
        Ok(())
    }
}
