//! Moves the origin while the cluster runs.
//!
//! One node, the mover, takes a move through the steps of [`Step`]. It stores no progress of its
//! own: after a restart, it compares the two origins again. Nothing is ever deleted from the old
//! origin. Every other node that will access the new one checks that it can, before the switch.

pub(crate) mod copy;
mod progress;
pub mod supervisor;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail};
use catalog::access::caller::Caller;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::origin::{Move, OriginCommand, Step};
use catalog::render::generation::{Generation, Stage};
use catalog::{Catalog, Command};
use coordinator::raft;
use futures::stream::{self, StreamExt as _};
use node_base::runtime::{blocking, now};
use node_cluster::node_status::{Table, is_online};
use node_storage::bandwidth::Class;
use node_storage::origin::{self, Origin};
use node_storage::renditions::Renditions;
use protocol::cluster::origin::{Location, MoveReport};
use protocol::id::{ClusterId, GenerationId, NodeId};
use protocol::time::Backoff;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use self::copy::Source;
use self::progress::{Copied, Generations, Progress, published_bytes};
use crate::{missing, origin_marker, retention};

/// Interval between checks of the catalogue and of the other nodes' reports.
const POLL_EVERY: Duration = Duration::from_millis(250);

/// Delay after a failure.
const RETRY_AFTER: Duration = Duration::from_secs(3);

/// Number of generations that are copied concurrently.
const GENERATIONS_AT_ONCE: usize = 4;

/// Publishing is paused once a pass has taken less than this, or after this many passes on a cluster
/// that publishes faster than the files are copied.
const SHORT_PASS: Duration = Duration::from_secs(3);
const PASSES_MAX: u32 = 8;

/// The longest pause of publishing. If the last changes take longer, the mover tries again later.
const PAUSE_MAX: Duration = Duration::from_secs(7);

/// The time for which nodes can publish after a pause that was too short.
const BETWEEN_PAUSES: Backoff = Backoff::new(Duration::from_secs(6), Duration::from_mins(1));

/// The time that nodes get to notice that publishing is paused, and to report their last units.
const SETTLE: Duration = Duration::from_secs(2);

/// Maximum length of a problem in a status report.
const PROBLEM_CHARS_MAX: usize = 400;

/// Opens the destination of a move. Blocks.
pub type Open = Arc<dyn Fn(&Location) -> Result<Origin, origin::Error> + Send + Sync>;

/// The service. It runs on every node with a replica.
pub struct Service {
    pub catalog: raft::Handle,
    pub cluster: ClusterId,
    pub origin: origin::Handle,
    pub open: Open,
    pub renditions: Renditions,
    pub statuses: watch::Receiver<Table>,
    /// This node's part in the move, for its status reports.
    pub report: watch::Sender<Option<MoveReport>>,
}

/// Adds the bytes of one generation to a mover's report.
struct Meter<'a> {
    service: &'a Service,
    left_bytes: AtomicU64,
}

impl Meter<'_> {
    /// Also clears the last problem, because the move is progressing again.
    fn add(&self, size_bytes: u64) {
        let size_bytes = size_bytes.min(self.left_bytes.load(Ordering::Relaxed));
        self.left_bytes.fetch_sub(size_bytes, Ordering::Relaxed);
        self.service.update(|report| {
            report.done_bytes += size_bytes;
            report.problem = None;
        });
    }

    /// Adds the files that didn't have to be copied.
    fn finish(&self) {
        self.add(u64::MAX);
    }
}

impl std::fmt::Debug for Service {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Service").finish_non_exhaustive()
    }
}

impl Service {
    pub async fn run(self, shutdown: CancellationToken) {
        let work = async {
            loop {
                self.report.send_replace(None);
                let Some(moving) = self.moving() else {
                    sleep(POLL_EVERY).await;
                    continue;
                };

                tokio::select! {
                    () = Box::pin(self.take_part(&moving)) => {}
                    () = self.ended(&moving) => {}
                }
            }
        };
        shutdown.run_until_cancelled(work).await;
    }

    fn moving(&self) -> Option<Move> {
        self.catalog.read(|catalog| catalog.origin().moving.clone())
    }

    /// Waits until `moving` has finished, or has been cancelled, replaced or given to another node.
    async fn ended(&self, moving: &Move) {
        let is_same = |it: Move| it.number == moving.number && it.plan == moving.plan;
        while self.moving().is_some_and(is_same) {
            sleep(POLL_EVERY).await;
        }
    }

    /// Does this node's part, and repeats it after a failure. Never returns.
    async fn take_part(&self, moving: &Move) {
        self.report.send_replace(Some(MoveReport {
            number: moving.number,
            ..MoveReport::default()
        }));
        let mut progress = Progress::default();

        loop {
            let result = if moving.plan.mover == self.catalog.node() {
                Box::pin(self.continue_move(moving, &mut progress)).await
            } else {
                self.check_destination(&moving.plan.to).await
            };

            if let Err(error) = &result {
                warn!("cannot continue the move of the origin: {error:#}");
                self.update(|report| report.is_ready = false);
                self.set_problem(&format!("{error:#}"));
            }
            sleep(if result.is_ok() {
                POLL_EVERY
            } else {
                RETRY_AFTER
            })
            .await;
        }
    }

    /// Checks once that this node finds the mover's marker in the new origin, if it will access it.
    async fn check_destination(&self, to: &Location) -> anyhow::Result<()> {
        let me = self.catalog.node();
        let is_needed = self.catalog.read(|all| needs_access(all, to, me));
        let is_ready = self.report.borrow().as_ref().is_some_and(|it| it.is_ready);
        if !is_needed || is_ready || !self.is_marked() {
            return Ok(());
        }

        if self.open(to).await?.mark(self.cluster).await?.is_none() {
            bail!("{to} lacks the cluster's marker on this node: is it mounted?");
        }
        self.update(|report| (report.is_ready, report.problem) = (true, None));
        Ok(())
    }

    /// Whether the mover has written the cluster's marker into the new origin.
    fn is_marked(&self) -> bool {
        self.moving()
            .is_some_and(|moving| self.is_ready(moving.plan.mover, moving.number))
    }

    fn is_ready(&self, node: NodeId, number: u32) -> bool {
        let statuses = self.statuses.borrow();
        let report = statuses.get(&node).and_then(|it| it.origin.moving.as_ref());
        report.is_some_and(|report| report.number == number && report.is_ready)
    }

    async fn open(&self, to: &Location) -> Result<Origin, origin::Error> {
        let (open, to) = (Arc::clone(&self.open), to.clone());
        let opened = blocking(move || open(&to)).await?;
        Ok(opened.as_class(Class::Original))
    }

    /// Takes the move from its current step to the next.
    async fn continue_move(&self, moving: &Move, progress: &mut Progress) -> anyhow::Result<()> {
        let number = moving.number;
        self.catalog.linearize().await?;

        match self
            .moving()
            .filter(|it| it.number == number)
            .map(|it| it.step)
        {
            None => Ok(()),
            Some(Step::Copying) => {
                let switched = tokio::select! {
                    switched = Box::pin(self.copy_and_switch(moving, progress)) => switched,
                    never = self.report_outage(), if !moving.plan.is_lost => match never {},
                };
                if switched.is_err() {
                    // Publishing must not stay paused until the failure is fixed.
                    self.propose(OriginCommand::Reopen { number }).await?;
                }
                switched
            }
            // After a restart, the first pass is long again.
            Some(Step::Closing) => self.propose(OriginCommand::Reopen { number }).await,
            Some(Step::Filling) => {
                Box::pin(self.fill(number, progress)).await?;
                self.advance(number, Step::Filling).await?;
                info!(to = %moving.plan.to, "the move of the origin has finished");
                Ok(())
            }
        }
    }

    /// Reports an old origin that can't be read, because a request to it can hang for minutes.
    async fn report_outage(&self) -> Infallible {
        loop {
            sleep(RETRY_AFTER).await;
            if let Some(problem) = self.origin.current().read_problem() {
                self.set_problem(&problem);
            }
        }
    }

    async fn copy_and_switch(&self, moving: &Move, progress: &mut Progress) -> anyhow::Result<()> {
        let Move { number, plan, .. } = moving;
        let source = (!plan.is_lost).then(|| self.origin.current().as_class(Class::Original));
        let target = match progress.target.clone() {
            Some(target) => target,
            None => self.claim(&plan.to, source.as_ref()).await?,
        };
        progress.target = Some(target.clone());
        self.update(|report| report.is_ready = true);

        let mut passes = 0;
        while let Some(source) = &source {
            let began = Instant::now();
            self.copy_changes(source, &target, progress).await?;
            passes += 1;
            if began.elapsed() < SHORT_PASS || passes == PASSES_MAX {
                break;
            }
        }
        self.update(|report| report.problem = None);

        // Waiting would make the last pass long, so the next attempt catches up first.
        if !self.are_nodes_ready(moving) {
            sleep(SETTLE).await;
            return Ok(());
        }

        let deadline = Instant::now() + PAUSE_MAX;
        self.advance(*number, Step::Copying).await?;
        if let Some(source) = &source {
            let last = Box::pin(self.copy_last_changes(source, &target, progress));
            let Ok(copied) = timeout_at(deadline, last).await else {
                return self.postpone_switch(*number, progress).await;
            };
            copied?;
        }
        self.advance(*number, Step::Closing).await
    }

    /// Copies until the new origin has everything that was published before the pause.
    async fn copy_last_changes(
        &self,
        source: &Origin,
        target: &Origin,
        progress: &mut Progress,
    ) -> anyhow::Result<()> {
        let settled_at = Instant::now() + SETTLE;
        loop {
            self.copy_changes(source, target, progress).await?;
            sleep_until(settled_at).await;

            self.catalog.linearize().await?;
            if progress
                .changes(&self.catalog.read(stored_generations))
                .is_empty()
            {
                return Ok(());
            }
        }
    }

    /// Resumes publishing for a while, after a pause that was too short for the last changes.
    async fn postpone_switch(&self, number: u32, progress: &mut Progress) -> anyhow::Result<()> {
        self.propose(OriginCommand::Reopen { number }).await?;
        self.set_problem(
            "new files are published faster than the last ones can be copied, so the move will finish when less is rendering",
        );

        let rest = progress
            .rest
            .map_or(BETWEEN_PAUSES.first, |rest| BETWEEN_PAUSES.after(rest));
        progress.rest = Some(rest);
        sleep(rest).await;
        Ok(())
    }

    /// Opens the new origin, and writes the cluster's marker into it.
    async fn claim(&self, to: &Location, source: Option<&Origin>) -> anyhow::Result<Origin> {
        let target = self.open(to).await?;
        let mut clusters = target.clusters().await?;
        // A restored cluster shares its origin with its predecessor.
        if !clusters.remove(&self.cluster)
            && let Some(other) = clusters.first()
        {
            bail!("{to} is the origin of another cluster, {other}");
        }

        if let Some(source) = source
            && is_same_store(source, &target).await?
        {
            bail!(
                "{to} is the current origin under another name; cancel the move, and change [origin] in cluster.toml instead"
            );
        }

        target.write_mark(self.cluster).await?;
        // Only the mover writes to it, and may have been killed during a large file.
        target.remove_partial_files(now()).await?;
        Ok(target)
    }

    /// Whether every online voter and learner that needs access to the new origin has it.
    fn are_nodes_ready(&self, moving: &Move) -> bool {
        let statuses = Arc::clone(&self.statuses.borrow());
        let mut online = statuses.values().filter(|it| is_online(it, now()));
        let is_needed = |node| {
            let to = &moving.plan.to;
            node != moving.plan.mover && self.catalog.read(|all| needs_access(all, to, node))
        };
        online.all(|it| !is_needed(it.node) || self.is_ready(it.node, moving.number))
    }

    /// Copies the units and playlists that have been published since the last pass.
    async fn copy_changes(
        &self,
        source: &Origin,
        target: &Origin,
        progress: &mut Progress,
    ) -> anyhow::Result<()> {
        self.catalog.linearize().await?;
        let all = self.catalog.read(stored_generations);
        self.confirm_mounted(source, target).await?;

        // A deleted video must not stay playable in a bucket that a CDN reads.
        let gone: Vec<GenerationId> = progress.copied.keys().copied().collect();
        for id in gone.into_iter().filter(|id| !all.contains_key(id)) {
            let folder = origin::folder_of(&progress.copied[&id].generation);
            retention::sweep(target, &folder).await?;
            progress.copied.remove(&id);
        }

        let changes = progress.changes(&all);
        let left = changes
            .iter()
            .filter_map(|(it, base)| published_bytes(it, base.as_deref()));
        self.set_progress(&all, left.sum());

        let copy = |(generation, base): (Arc<Generation>, Option<Arc<Generation>>)| async move {
            let (from, base) = (Source::Origin(source), base.as_deref());
            let meter = self.meter(&generation, base);
            let on_copied = |size_bytes| meter.add(size_bytes);

            let is_complete = copy::generation(from, target, &generation, base, &on_copied).await?;
            if !is_complete || target.is_folder() {
                self.confirm_mounted(source, target).await?;
            }
            meter.finish();
            anyhow::Ok(Copied {
                generation,
                is_complete,
            })
        };
        let copies: Vec<_> = changes.into_iter().map(copy).collect();
        let mut copies = stream::iter(copies).buffer_unordered(GENERATIONS_AT_ONCE);
        while let Some(copied) = copies.next().await.transpose()? {
            progress.copied.insert(copied.generation.id, copied);
        }

        Ok(copy::audit_archive(source, target).await?)
    }

    /// An unmounted source would seem to lack its files, and an unmounted target would hide them.
    async fn confirm_mounted(&self, source: &Origin, target: &Origin) -> anyhow::Result<()> {
        if !origin_marker::is_mounted(&self.catalog, source).await? {
            let url = source.url();
            bail!("the origin at {url} is empty or does not belong to this cluster");
        }
        if target.mark(self.cluster).await?.is_none() {
            let url = target.url();
            bail!("the cluster's marker has disappeared from {url}: is it mounted?");
        }
        Ok(())
    }

    /// Checks every generation in the new origin, and repairs those that aren't complete.
    async fn fill(&self, number: u32, progress: &mut Progress) -> anyhow::Result<()> {
        let origin = &self.verified_origin(number).await?;
        let all = self.catalog.read(stored_generations);
        let left = || all.values().filter(|it| !progress.filled.contains(&it.id));
        self.set_progress(
            &all,
            left().filter_map(|it| published_bytes(it, None)).sum(),
        );

        let repair = |generation: Arc<Generation>| async move {
            let (renditions, meter) = (Some(&self.renditions), self.meter(&generation, None));
            let on_copied = |size_bytes| meter.add(size_bytes);

            missing::repair(&self.catalog, origin, renditions, &generation, &on_copied).await?;
            meter.finish();
            anyhow::Ok(generation.id)
        };
        // The newest videos are the most likely to be needed.
        let repairs: Vec<_> = left().rev().cloned().map(repair).collect();
        let mut repairs = stream::iter(repairs).buffer_unordered(GENERATIONS_AT_ONCE);
        while let Some(id) = repairs.next().await.transpose()? {
            progress.filled.insert(id);
        }
        Ok(())
    }

    /// The new origin, once this node has switched to it.
    async fn verified_origin(&self, number: u32) -> anyhow::Result<Origin> {
        let before = self.origin.current();
        if before.version() != number {
            let switched = tokio::time::timeout(RETRY_AFTER, self.origin.replaced(&before));
            switched.await.context("cannot open the new origin")?;
        }

        let origin = self.origin.current().as_class(Class::Proxy);
        if !origin_marker::is_mounted(&self.catalog, &origin).await? {
            bail!("{} lacks the cluster's marker", origin.url());
        }
        Ok(origin)
    }

    async fn advance(&self, number: u32, from: Step) -> anyhow::Result<()> {
        self.propose(OriginCommand::Advance { number, from }).await
    }

    async fn propose(&self, command: OriginCommand) -> anyhow::Result<()> {
        let command = Command::Cluster(ClusterCommand::Origin(command));
        self.catalog.propose(Caller::Node, command).await?;
        Ok(())
    }

    fn meter(&self, generation: &Generation, copied: Option<&Generation>) -> Meter<'_> {
        Meter {
            service: self,
            left_bytes: AtomicU64::new(published_bytes(generation, copied).unwrap_or(0)),
        }
    }

    fn set_progress(&self, all: &Generations, left_bytes: u64) {
        let total_bytes: u64 = all
            .values()
            .filter_map(|it| published_bytes(it, None))
            .sum();
        let done_bytes = total_bytes - left_bytes;
        self.update(|report| (report.done_bytes, report.total_bytes) = (done_bytes, total_bytes));
    }

    fn set_problem(&self, problem: &str) {
        let problem = problem.chars().take(PROBLEM_CHARS_MAX).collect();
        self.update(|report| report.problem = Some(problem));
    }

    fn update(&self, change: impl FnOnce(&mut MoveReport)) {
        self.report.send_modify(|report| {
            if let Some(report) = report {
                change(report);
            }
        });
    }
}

/// Whether a new object in `target` appears in `source`, as with a folder and its NFS export. The
/// "old" origin of such a move would seem to be unused, and deleting it would delete the new one.
async fn is_same_store(source: &Origin, target: &Origin) -> Result<bool, origin::Error> {
    let key = format!("nodes/probe-move-{}", now().as_millis());
    target.put(&key, "probe".into()).await?;
    let found = source.size(&key).await;

    // A file that is left behind does no harm.
    drop(target.delete(&key).await);
    Ok(found?.is_some())
}

/// Whether `node` is a voter or learner that will access the origin at `to` directly.
pub fn needs_access(catalog: &Catalog, to: &Location, node: NodeId) -> bool {
    let mut nodes = catalog.voters_and_learners();
    nodes.any(|it| it.id == node && to.is_direct_on(&it.name))
}

/// The generations that have files in the origin and still need them, including those in the trash.
fn stored_generations(catalog: &Catalog) -> Generations {
    let published = catalog.generations_in(Stage::Published);
    let live = published.chain(catalog.growing_generations()).cloned();
    let trashed = catalog.trash().flat_map(|trashed| {
        let generations = catalog.generations_in_trash(trashed.video.id);
        generations.map(|generation| Arc::new(generation.clone()))
    });

    let all = live.chain(trashed).filter(|it| it.stage != Stage::Retired);
    all.map(|generation| (generation.id, generation)).collect()
}
