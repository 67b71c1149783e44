//! Keeps this node's archives registered in the catalogue, and starts their batches.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::archive::{ArchiveCommand, Configured, Details, FILES_AT_ONCE, FolderId, Mount};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use futures::future::{BoxFuture, join_all};
use futures::stream::{FuturesUnordered, StreamExt as _};
use node_base::runtime::now;
use node_cluster::node_status::{Table, is_online};
use protocol::cluster::node_status::ProblemKind;
use protocol::id::{ClusterId, NodeId, VideoId};
use protocol::time::{Backoff, Timestamp};
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::batch::{Batch, Task, writer};
use super::checkpoint::Checkpoints;
use super::copy::{self, Cluster, Condition, Failures, Source};
use super::{Archives, Target, leader, marker};
use crate::blob::Fetcher;
use crate::blob::replicate::online_nodes;
use crate::deletion_guard;

/// Interval between checks for new work.
pub(super) const POLL_EVERY: Duration = Duration::from_millis(200);
/// Interval between checks of an archive's marker, while it can be used and while it can't.
const CHECK_EVERY: Duration = Duration::from_secs(20);
const RETRY_EVERY: Duration = Duration::from_secs(3);
/// The same for a bucket that works. It charges for requests and can't be unmounted, and each batch
/// checks its markers anyway.
const BUCKET_CHECK_EVERY: Duration = Duration::from_mins(5);
/// A long list of announced deletions is read less often.
const PAUSE_PER_ANNOUNCEMENT: Duration = Duration::from_millis(100);
/// Batches per archive. With several, small folders keep the transfers busy.
const BATCHES_AT_ONCE: usize = 4;
/// Backoff after a failure.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(2), Duration::from_mins(5));

/// The services and state that archiving uses.
#[derive(Debug, Clone)]
pub struct Options {
    pub archives: Archives,
    pub cluster: ClusterId,
    pub fetcher: Fetcher,
    pub statuses: watch::Receiver<Table>,
}

/// The failures of one folder.
#[derive(Debug)]
struct Retry {
    /// The files to leave out until `until`; the whole folder if it is empty.
    videos: BTreeSet<VideoId>,
    until: Instant,
    delay: Duration,
}

/// Every voter and learner runs this, even without archives, because it may become the leader.
pub async fn run(options: Options, shutdown: CancellationToken) {
    let options = &options;
    let targets = options.archives.targets.values();
    let each = targets.map(|it| async move {
        tokio::join!(
            options.monitor(it),
            options.guard(it),
            options.work(it),
            options.scrub(it)
        )
    });
    let all = async {
        tokio::join!(
            join_all(each),
            options.report_configuration(),
            leader::run(options.catalog(), &options.statuses)
        )
    };
    shutdown.run_until_cancelled(all).await;
}

impl Options {
    pub(super) fn catalog(&self) -> &Handle {
        &self.archives.catalog
    }

    async fn mount(&self, name: &str, details: Option<Details>) -> anyhow::Result<()> {
        let (archive, node) = (name.to_owned(), self.catalog().node());
        self.propose(Command::Archive(ArchiveCommand::Mount(Mount {
            archive,
            node,
            details,
        })))
        .await
    }

    /// Records which archives this node's configuration has, and unregisters it from the others.
    async fn report_configuration(&self) {
        let me = self.catalog().node();
        let configured = Configured {
            node: me,
            archives: self.archives.targets.keys().cloned().collect(),
        };

        loop {
            tokio::time::sleep(RETRY_EVERY).await;
            let name = self.catalog().read(|catalog| {
                let mut own = catalog.archives().filter(|it| it.nodes.contains(&me));
                let found = own.find(|it| !self.archives.targets.contains_key(&it.name));
                found.map(|archive| archive.name.clone())
            });
            if let Some(name) = name
                && let Err(error) = self.mount(&name, None).await
            {
                debug!(archive = name, %error, "cannot unregister from an archive yet");
            }

            if self
                .catalog()
                .read(|catalog| catalog.needs_configuring(&configured))
            {
                let command = ArchiveCommand::Configure(configured.clone());
                if let Err(error) = self.propose(Command::Archive(command)).await {
                    debug!(%error, "cannot report the configured archives yet");
                }
            }
        }
    }

    /// Registers this node with an archive for as long as it finds the archive's marker.
    async fn monitor(&self, target: &Target) {
        let name = &target.section.name;
        let mut is_announced = false;
        let mut checked_at = Instant::now();
        loop {
            if (!is_announced || self.needs_check(target, checked_at))
                && self.catalog().linearize().await.is_ok()
            {
                checked_at = Instant::now();
                match self.check(target, is_announced).await {
                    Ok(is_mounted) => is_announced = is_mounted,
                    Err(error) => {
                        debug!(archive = name, %error, "cannot register with an archive yet");
                    }
                }
            }
            let is_usable = is_announced && target.state().obstacle.is_none();
            let pause = match (is_usable, self.catalog().has_caught_up()) {
                (true, _) => CHECK_EVERY,
                (false, true) => RETRY_EVERY,
                (false, false) => POLL_EVERY,
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// Whether to read the markers of an archive again. A bucket waits until something has changed.
    fn needs_check(&self, target: &Target, checked_at: Instant) -> bool {
        let address = Some(target.address());
        let is_registered = self.catalog().read(|catalog| {
            catalog
                .archive(&target.section.name)
                .is_some_and(|archive| {
                    archive.nodes.contains(&self.catalog().node())
                        && archive.details.address == address
                })
        });
        let state = target.state();
        let has_trouble = state.obstacle.is_some() || !state.failures.is_empty();

        target.store.is_folder()
            || has_trouble
            || !is_registered
            || checked_at.elapsed() >= BUCKET_CHECK_EVERY
    }

    /// Why no node must change the archive, if any online node has found it to overlap with another
    /// folder. This node's own finding may be newer than its report.
    fn overlap(&self, name: &str) -> Option<String> {
        let reports = self.statuses.borrow().clone();
        let online = reports.values().filter(|report| is_online(report, now()));
        let mut problems = health::problems();
        problems.extend(online.flat_map(|report| report.problems.clone()));

        let overlap = problems
            .into_iter()
            .find(|it| it.kind == ProblemKind::ArchiveOverlap && it.name == name)?;
        Some(format!("it is read-only, because {}", overlap.text))
    }

    /// Reads the markers, and updates the catalogue. Returns whether the archive can be read.
    async fn check(&self, target: &Target, is_announced: bool) -> anyhow::Result<bool> {
        let (section, me) = (&target.section, self.catalog().node());
        if self.is_removed(target) {
            return Ok(false);
        }

        let details = details(target);
        let (known, listed_id) = self.catalog().read(|catalog| {
            let archive = catalog.archive(&section.name);
            let fixed = archive.filter(|_| !catalog.can_replace_archive(&section.name, me));
            let id = archive
                .filter(|it| it.nodes.contains(&me))
                .map(|it| it.details.id.clone());
            (fixed.map(|archive| archive.details.id.clone()), id)
        });
        let is_marked = self
            .catalog()
            .read(|catalog| catalog.is_archive_marked(&section.name, details.address));

        let found = if is_marked && known.is_none() {
            let read = marker::read(&target.store, &section.name).await;
            read.and_then(|found| Ok(found.ok_or(marker::Error::Missing)?.id))
        } else {
            marker::identify(&target.store, &section.name, known.as_deref()).await
        };
        let (id, obstacle) = match found {
            Ok(id) => (
                Some(id),
                marker::claim_archive(&target.store, self.cluster)
                    .await
                    .err(),
            ),
            Err(error) => (None, Some(error)),
        };
        let obstacle = obstacle.map(|error| error.to_string());
        let obstacle = obstacle.or_else(|| self.overlap(&section.name));
        let before = std::mem::replace(&mut target.state().obstacle, obstacle.clone());
        if let Some(problem) = obstacle.filter(|problem| before.as_ref() != Some(problem)) {
            warn!(archive = section.name, problem, "cannot use an archive");
        }
        target.state().id.clone_from(&id);

        // An archive that was registered below format level 5 has no address.
        let lacks_details = self.catalog().read(|catalog| {
            let archive = catalog.archive(&section.name);
            archive.is_some_and(|archive| archive.details.address.is_none())
        });
        if id != listed_id || (id.is_some() && (!is_announced || lacks_details)) {
            let details = id.clone().map(|id| Details { id, ..details });
            self.mount(&section.name, details).await?;
        }
        Ok(id.is_some())
    }

    /// Whether an administrator has removed the archive. This node then stops using it.
    fn is_removed(&self, target: &Target) -> bool {
        let name = &target.section.name;
        let is_removed = self
            .catalog()
            .read(|catalog| catalog.is_archive_removed(name));

        let mut state = target.state();
        if is_removed && !state.is_removed {
            warn!(
                archive = name,
                "an archive was removed, but is still in cluster.toml"
            );
            state.id = None;
        }
        state.is_removed = is_removed;
        is_removed
    }

    /// Watches the archive for signs of another copy of this cluster, or of a return to an earlier
    /// state. Only the first online node watches a bucket, but each takes its own checkpoints.
    async fn guard(&self, target: &Target) {
        let name = &target.section.name;
        let checkpoints = self.checkpoints(target);
        let mut due_at = Instant::now();
        let mut revision = self.catalog().read(Catalog::revision);

        loop {
            if !target.is_writable() {
                // The storage may come back in another state.
                due_at = Instant::now();
                tokio::time::sleep(POLL_EVERY).await;
                continue;
            }
            let is_due = Instant::now() >= due_at
                && (target.store.is_folder() || self.is_first_node(target));

            // A checkpoint also lets the archive reveal a rollback across other changes.
            let current = self.catalog().read(Catalog::revision);
            let has_changes = is_due && std::mem::replace(&mut revision, current) != current;
            if (std::mem::take(&mut target.state().needs_checkpoint) || has_changes)
                && let Err(error) = checkpoints.advance().await
            {
                debug!(archive = name, %error, "cannot take a checkpoint of an archive");
                target.state().needs_checkpoint = true;
            }

            if is_due {
                let guarded = self.guard_once(target).await;
                let pause = match &guarded {
                    Ok(announcements) => guard_pause(target, *announcements),
                    Err(error) => {
                        debug!(archive = name, %error, "cannot check an archive for deletions");
                        CHECK_EVERY
                    }
                };
                due_at = Instant::now() + pause;
                health::report(&format!("deletion guard of the archive {name}"), guarded);
            }
            tokio::time::sleep(RETRY_EVERY).await;
        }
    }

    const fn checkpoints<'a>(&'a self, target: &'a Target) -> Checkpoints<'a> {
        Checkpoints {
            catalog: &self.archives.catalog,
            target,
        }
    }

    /// Whether this is the first online node that can read the archive.
    pub(super) fn is_first_node(&self, target: &Target) -> bool {
        let me = self.catalog().node();
        let online = online_nodes(me, &self.statuses.borrow(), now());

        self.catalog().read(|catalog| {
            let archive = catalog.archive(&target.section.name);
            archive.is_some_and(|it| it.nodes.intersection(&online).next() == Some(&me))
        })
    }

    /// Returns the number of announced deletions.
    async fn guard_once(&self, target: &Target) -> anyhow::Result<usize> {
        let (name, store) = (&target.section.name, &target.store);

        // A tape would wind for its revision file, so only batches use that.
        if !store.is_tape() {
            // The storage may have been unmounted since the last check.
            anyhow::ensure!(
                marker::owner(store).await? == Some(self.cluster.to_string()),
                "its marker has changed"
            );
            let revision = self.catalog().read(Catalog::revision);
            deletion_guard::revision::check_archive(self, store, name, revision).await?;
            self.checkpoints(target).compare().await?;
        }

        deletion_guard::archive::cancel_foreign_deletions(self, target).await
    }

    /// Runs the batches of the folders that are this node's to write.
    async fn work(&self, target: &Arc<Target>) {
        let mut running = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        let mut backoffs = BTreeMap::<FolderId, Retry>::new();
        let mut polls = tokio::time::interval(POLL_EVERY);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        // The first change in each interval is inspected at once, because a user may be waiting.
        let (mut changes, mut can_wake) = (self.catalog().changes(), true);
        loop {
            tokio::select! {
                _ = polls.tick() => can_wake = true,
                Ok(()) = changes.changed(), if can_wake => can_wake = false,
                Some((folder, result)) = running.next() => {
                    busy.remove(&folder);
                    record(target, &mut backoffs, folder, result);
                }
            }
            if !target.is_writable()
                || !self.catalog().has_majority()
                || !self.catalog().has_caught_up()
            {
                continue;
            }
            self.verify_suspects(target).await;
            let online = online_nodes(self.catalog().node(), &self.statuses.borrow(), now());
            let batches = self
                .catalog()
                .read(|catalog| self.next_batches(catalog, target, &online, &busy, &mut backoffs));
            for batch in batches {
                busy.insert(batch.folder.id);
                running.push(Box::pin(async move {
                    (batch.folder.id, self.run_batch(target, &batch).await)
                }));
            }
        }
    }

    async fn run_batch(&self, target: &Arc<Target>, batch: &Batch) -> anyhow::Result<Failures> {
        if self.salvage(batch).await? {
            return Ok(Failures::default());
        }

        // The first checkpoint reveals a return to any earlier snapshot, even right after a crash.
        // The second is for a snapshot that was taken during the batch.
        let writes = batch.tasks.iter().any(|task| !task.copy.is_intact());
        if writes {
            self.checkpoints(target).advance().await?;
        }
        let result = Box::pin(copy::run(self, target, batch)).await;
        target.state().needs_checkpoint |= writes && result.is_ok();

        let failures = result?;
        if let Err(error) = self.record_tags(target, batch).await {
            // The first check of each file then records its tag.
            debug!(archive = target.section.name, %error, "cannot record the tags of archived files");
        }
        Ok(failures)
    }

    fn next_batches(
        &self,
        catalog: &Catalog,
        target: &Target,
        online: &BTreeSet<NodeId>,
        busy: &BTreeSet<FolderId>,
        backoffs: &mut BTreeMap<FolderId, Retry>,
    ) -> Vec<Batch> {
        let limit = if target.store.is_tape() {
            1
        } else {
            BATCHES_AT_ONCE
        };
        let room = limit.saturating_sub(busy.len());
        if room == 0 {
            return Vec::new();
        }
        let is_own = |id: &FolderId| {
            catalog
                .archive_folder(*id)
                .is_some_and(|it| it.archive == target.section.name)
                && writer(catalog, *id, online) == Some(self.catalog().node())
        };
        let due = catalog.due_archive_folders();
        for (id, _) in backoffs.extract_if(.., |id, _| !due.contains(id) || !is_own(id)) {
            target.set_failure(id, None);
        }
        let at = Instant::now();
        let idle = due.difference(busy).copied().filter(is_own);
        let batches = idle.filter_map(|id| {
            let mut skipped = match backoffs.get(&id).filter(|backoff| backoff.until > at) {
                Some(backoff) if backoff.videos.is_empty() => return None,
                Some(backoff) => backoff.videos.clone(),
                None => BTreeSet::new(),
            };

            skipped.extend(catalog.awaited_restores(id));
            Batch::next(catalog, id, &skipped)
        });
        batches.take(room).collect()
    }

    async fn verify_suspects(&self, target: &Target) {
        let suspects = std::mem::take(&mut target.state().suspects);
        let suspects: Vec<VideoId> = suspects.into_iter().take(FILES_AT_ONCE).collect();
        if !suspects.is_empty() {
            let verify = ArchiveCommand::Verify(suspects, Some(target.section.name.clone()));
            // If this fails, the next read of these files reports them again.
            drop(self.propose(Command::Archive(verify)).await);
        }
    }
}

/// The time until the next check of an archive that has this many announced deletions.
fn guard_pause(target: &Target, announcements: usize) -> Duration {
    let least = if target.store.is_folder() {
        CHECK_EVERY
    } else {
        BUCKET_CHECK_EVERY
    };
    let pause = PAUSE_PER_ANNOUNCEMENT * u32::try_from(announcements).unwrap_or(u32::MAX);

    pause.clamp(least, Duration::from_hours(6))
}

/// Updates the backoff and the reported problem of a folder after a batch.
fn record(
    target: &Target,
    backoffs: &mut BTreeMap<FolderId, Retry>,
    folder: FolderId,
    result: anyhow::Result<Failures>,
) {
    let (archive, at) = (&target.section.name, Instant::now());
    let mut failures = result.unwrap_or_else(|error| Failures {
        videos: BTreeSet::new(),
        reason: Some(copy::describe(&error)),
    });
    let old = backoffs.remove(&folder);
    let Some(problem) = failures.reason else {
        info!(archive, folder, "finished a batch of files in an archive");
        match old.filter(|old| old.until > at) {
            Some(old) => drop(backoffs.insert(folder, old)),
            None => target.set_failure(folder, None),
        }
        return;
    };
    warn!(
        archive,
        problem, "work on an archive failed, and will be retried"
    );
    target.set_failure(folder, Some(problem));
    let delay = old
        .as_ref()
        .map_or(BACKOFF.first, |old| BACKOFF.after(old.delay));
    if let Some(old) = old.filter(|old| old.until > at && !failures.videos.is_empty()) {
        failures.videos.extend(old.videos);
    }
    let (videos, until) = (failures.videos, at + delay);
    backoffs.insert(
        folder,
        Retry {
            videos,
            until,
            delay,
        },
    );
}

impl Cluster for Options {
    fn open<'a>(&'a self, task: &'a Task) -> BoxFuture<'a, anyhow::Result<Source>> {
        Box::pin(async move {
            let original = self.fetcher.open(task.blob, task.size_bytes).await?;
            Ok(original.bytes(0..task.size_bytes).await?)
        })
    }

    fn id(&self) -> ClusterId {
        self.cluster
    }

    fn confirms(&self, condition: Condition) -> BoxFuture<'_, anyhow::Result<bool>> {
        Box::pin(async move {
            self.catalog().linearize().await?;
            Ok(self.catalog().read(condition))
        })
    }

    fn propose(&self, command: Command) -> BoxFuture<'_, anyhow::Result<()>> {
        Box::pin(async move {
            self.catalog().propose(Caller::Node, command).await?;
            Ok(())
        })
    }

    fn now(&self) -> Timestamp {
        now()
    }
}

/// The archive's settings for the catalogue, without its ID.
fn details(target: &Target) -> Details {
    let section = &target.section;
    Details {
        site: section.site.clone(),
        is_cold: section.is_cold(),
        is_retained: section.retain,
        auto_restore_bytes: section.auto_restore.as_bytes(),
        address: Some(target.address()),
        is_bucket: !target.store.is_folder(),
        check_every: section.check_interval().map(Into::into),
        ..Details::default()
    }
}
