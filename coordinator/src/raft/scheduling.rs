//! The leader's scheduler loop: reads the catalogue, plans, and proposes the decisions.
//!
//! A late wake-up only adds latency, since every round examines the whole state. A segment that a
//! viewer is waiting for is placed between rounds, from a much smaller view.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use protocol::cluster::node_status::StatusReport;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::time::{Span, Timestamp};
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout_at};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use catalog::Command;
use catalog::render::job::Class;
use catalog::render::scheduler::{Decision, History, View, plan_assignments};
use protocol::cluster::site::Site;

use super::{Clock, Error, Handle, proxy_rules};

/// Latest report of every node.
pub type ReportWatch = watch::Receiver<Reports>;

pub type Reports = Arc<BTreeMap<NodeId, StatusReport>>;

/// Returns the bandwidth limit of a site at a time, in bytes per second.
pub type SiteLimit = fn(&Site, Timestamp) -> Option<u64>;

/// Polling interval while the catalogue is unchanged, because leases and backoffs expire without an
/// event.
const TICK: Duration = Duration::from_secs(1);
/// Shortest and longest pause between rounds. The pause is four times the duration of the last
/// round, so that expensive rounds handle several changes at once, while cheap rounds add no delay.
const PAUSE: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(20));
/// Maximum number of concurrent proposals. They are batched into shared log entries.
const AT_ONCE: usize = 256;
/// A longer time between two rounds means that this node was frozen or cut off, or that its clock
/// jumped. It may then have missed status reports.
const INTERRUPTED_AFTER: Span = Span::from_secs(2);

/// How often a round applies proxy rules before it plans. More videos can be probed each time.
const RULE_PASSES_MAX: u32 = 3;

/// The inputs of the scheduler loop.
pub struct Options {
    pub catalog: Handle,
    pub statuses: ReportWatch,
    /// The clock that timestamped the reports.
    pub clock: Clock,
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options").finish_non_exhaustive()
    }
}

/// Background task that runs on every node, and is idle unless the node is the leader.
pub struct Service {
    options: Options,
    /// Time at which this node became leader.
    leading_since: Option<Instant>,
    /// Time of the last round, on the local clock and in the catalogue's time.
    last_round: (Timestamp, Timestamp),
    history: History,
    site_limit: SiteLimit,
    /// The queued jobs of requested segments that have been tried already.
    requested: BTreeSet<JobId>,
    /// The videos with queued pieces to which the proxy rules have been applied.
    ruled: BTreeSet<VideoId>,
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Service").finish_non_exhaustive()
    }
}

impl Service {
    pub fn new(options: Options) -> Self {
        Self {
            options,
            leading_since: None,
            last_round: (Timestamp::default(), Timestamp::default()),
            history: History::default(),
            site_limit: |_, _| None,
            requested: BTreeSet::new(),
            ruled: BTreeSet::new(),
        }
    }

    /// Makes the scheduler account for the bandwidth limits of sites.
    #[must_use]
    pub fn with_site_limit(mut self, site_limit: SiteLimit) -> Self {
        self.site_limit = site_limit;
        self
    }

    /// Runs until `shutdown`, or until the catalogue is closed.
    pub fn run(self, shutdown: CancellationToken) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.drive()).await;
        })
    }

    async fn drive(mut self) {
        let mut changes = self.options.catalog.changes();
        let mut tick = interval(TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                _ = tick.tick() => {}
                changed = changes.changed() => if changed.is_err() { return },
                changed = self.options.statuses.changed() => if changed.is_err() { return },
            }
            // Changes from here on trigger another round.
            changes.mark_unchanged();
            self.place_requested().await;
            let began = Instant::now();
            if self.options.catalog.is_leader() {
                let result = self.round().await;
                match &result {
                    Ok(()) => {}
                    Err(Error::Closed) => return,
                    Err(Error::NotLeader { .. }) => debug!("no longer the leader"),
                    Err(error) => warn!(%error, "scheduling failed, trying again"),
                }
                health::report("scheduler", result);
            } else {
                self.leading_since = None;
                self.history = History::default();
            }
            let (least, most) = PAUSE;
            let until = Instant::now() + (began.elapsed() * 4).clamp(least, most);
            // A clone, so that the changes during the pause still trigger the next round.
            let mut during_pause = changes.clone();
            while Instant::now() < until
                && matches!(timeout_at(until, during_pause.changed()).await, Ok(Ok(())))
            {
                self.place_requested().await;
            }
        }
    }

    /// Places the on-demand jobs at once if a segment has been requested since the last call.
    ///
    /// It skips the read barrier of a full round: this leader has had one, and `apply` refuses an
    /// outdated assignment.
    async fn place_requested(&mut self) {
        let catalog = &self.options.catalog;
        let Some(since) = self.leading_since.filter(|_| catalog.is_leader()) else {
            return;
        };
        let requested: BTreeSet<JobId> = catalog.read(|catalog| {
            let jobs = catalog.waiting_jobs(Class::Requested, usize::MAX);
            jobs.map(|job| job.id).collect()
        });
        let is_new = !requested.is_subset(&self.requested);
        self.requested = requested;
        if !is_new {
            return;
        }
        let now = catalog.now();
        let reports = Arc::clone(&self.options.statuses.borrow());
        let reports = date(reports, (self.options.clock)(), now);
        let time_of_day = catalog.time_of_day();
        let limit = |site: &Site| (self.site_limit)(site, time_of_day);
        let mut view =
            catalog.read(|it| View::of_on_demand(it, &reports, now).with_site_limits(it, limit));
        view.leader_since = now - Span::from_millis(millis(since.elapsed()));
        if let Err(error) = propose_all(catalog, plan_assignments(&view, now)).await {
            debug!(%error, "cannot place requested segments before the next round");
        }
    }

    /// Queues the proxies of the videos whose ladders are about to start, so that they can share the
    /// decode. The rules' own task would come too late.
    async fn apply_proxy_rules(&mut self) -> Result<(), Error> {
        let catalog = &self.options.catalog;
        for _ in 0..RULE_PASSES_MAX {
            let due = catalog.read(|catalog| {
                let before = std::mem::replace(&mut self.ruled, catalog.videos_about_to_decode());
                catalog.rule_applications_for(&(&self.ruled - &before))
            });
            if due.is_empty() {
                break;
            }
            proxy_rules::apply(catalog, due).await?;
        }
        Ok(())
    }

    /// Makes one set of decisions and proposes them.
    async fn round(&mut self) -> Result<(), Error> {
        // A new leader may not have applied the decisions of its predecessor yet.
        self.options.catalog.linearize().await?;
        self.apply_proxy_rules().await?;
        let catalog = &self.options.catalog;
        let now = catalog.now();
        let reports = Arc::clone(&self.options.statuses.borrow_and_update());
        let own = (self.options.clock)();
        let (own_before, before) = std::mem::replace(&mut self.last_round, (own, now));
        if own.since(own_before).max(now.since(before)) > INTERRUPTED_AFTER {
            self.history.record_interruption();
        }
        let reports = date(reports, own, now);
        let time_of_day = catalog.time_of_day();
        let limit = |site: &Site| (self.site_limit)(site, time_of_day);
        let mut view = catalog.read(|it| View::of(it, &reports, now).with_site_limits(it, limit));
        if self.leading_since.is_none() {
            info!(node = %catalog.node(), "this node leads the cluster");
        }
        let leading = self
            .leading_since
            .get_or_insert_with(Instant::now)
            .elapsed();
        // Derive the start of this leadership from the elapsed time, because the catalogue's time
        // may jump once the other nodes' clocks are known.
        view.leader_since = now - Span::from_millis(millis(leading));
        propose_all(catalog, self.history.plan(view, now)).await
    }
}

/// Converts the timestamps of `reports` from the local clock to the catalogue's time. `own` and
/// `now` are the current time on each of the two. Deadlines use the catalogue's time, which can be
/// far from wall-clock time.
pub fn date(mut reports: Reports, own: Timestamp, now: Timestamp) -> Reports {
    for report in Arc::make_mut(&mut reports).values_mut() {
        report.at = now - own.since(report.at);
    }
    reports
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

async fn propose_all(catalog: &Handle, decisions: Vec<Decision>) -> Result<(), Error> {
    let mut proposed = stream::iter(decisions)
        .map(|decision| propose(catalog, decision))
        .buffer_unordered(AT_ONCE);
    while let Some(result) = proposed.next().await {
        result?;
    }
    Ok(())
}

async fn propose(catalog: &Handle, decision: Decision) -> Result<(), Error> {
    match catalog
        .propose(Caller::Node, Command::from(decision.clone()))
        .await
    {
        Ok(_) => {
            debug!(?decision, "decided");
            Ok(())
        }
        // The state has changed since the decision; the next round decides again.
        Err(Error::Rejected(rejection)) => {
            debug!(?decision, %rejection, "outdated decision refused");
            Ok(())
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use protocol::id::{BlobHash, UploadId, VideoId};
    use testkit::commands;
    use tokio::time::sleep;

    use catalog::cluster::node::Node;
    use catalog::render::job::State;

    use super::*;
    use testkit::cluster::render_node;

    const NODE: NodeId = NodeId(1);

    struct World {
        handle: Handle,
        now: Arc<AtomicI64>,
        statuses: watch::Sender<Arc<BTreeMap<NodeId, StatusReport>>>,
    }

    impl World {
        fn new() -> Self {
            let now = Arc::new(AtomicI64::new(1_795_377_600_000));
            let millis = Arc::clone(&now);
            let clock: Clock =
                Arc::new(move || Timestamp::from_millis(millis.load(Ordering::Relaxed)));
            let handle = Handle::in_memory_at(NODE, Arc::clone(&clock));
            let (statuses, reports) = watch::channel(Arc::default());
            let service = Service::new(Options {
                catalog: handle.clone(),
                statuses: reports,
                clock,
            });
            tokio::spawn(service.run(CancellationToken::new()));
            Self {
                handle,
                now,
                statuses,
            }
        }

        fn report(&self) {
            let at = Timestamp::from_millis(self.now.load(Ordering::Relaxed));
            let vitals = StatusReport {
                memory_total_bytes: 1 << 30,
                disk_total_bytes: 1 << 40,
                disk_free_bytes: 1 << 39,
                disk_reserve_bytes: 1 << 30,
                ..StatusReport::empty(NODE, at)
            };
            self.statuses
                .send_replace(Arc::new(BTreeMap::from([(NODE, vitals)])));
        }

        async fn propose(&self, command: Command) {
            self.handle
                .propose(Caller::Node, command)
                .await
                .expect("accepted");
        }

        /// Adds a node, and a video whose original is stored on it.
        async fn fill(&self) {
            let at = Timestamp::from_millis(1);
            let upload = UploadId::derived(at, 1, 0);
            self.propose(commands::announce(Node {
                name: "one".to_owned(),
                slots: 2,
                cpu_cores: 2,
                ..render_node(NODE)
            }))
            .await;
            self.propose(commands::open_upload(
                upload,
                VideoId::derived(at, 2, 0),
                "a.mov",
                10,
                NODE,
            ))
            .await;
            self.propose(commands::complete_upload(upload, BlobHash::of(b"a"), NODE))
                .await;
        }

        fn job(&self) -> (JobId, State, u32) {
            self.handle.read(|catalog| {
                let job = catalog.jobs().next().expect("a probe");
                (job.id, job.state.clone(), job.epoch)
            })
        }

        /// Waits until the job's state and epoch match. Time is virtual, so this takes no real
        /// time.
        async fn until(&self, wished: impl Fn(&State, u32) -> bool) {
            for _ in 0..100 {
                let (_, state, epoch) = self.job();
                if wished(&state, epoch) {
                    return;
                }
                sleep(Duration::from_millis(20)).await;
            }
            panic!("{:?}", self.job());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_waiting_job_goes_to_a_node_that_reports() {
        let world = World::new();
        world.fill().await;
        sleep(3 * TICK).await;
        assert_eq!(world.job().1, State::Waiting);
        world.report();
        world
            .until(|state, _| matches!(state, State::Running { node, .. } if *node == NODE))
            .await;
    }

    /// After a freeze, every report looks old although the workers are running.
    #[tokio::test(start_paused = true)]
    async fn a_frozen_leader_waits_for_reports_before_it_removes_pool_workers() {
        let world = World::new();
        world.fill().await;
        let token = BlobHash::of(b"token");
        let create = commands::create_pool_token("night", Some("here"), token);
        let admit = commands::admit_worker(token, BlobHash::of(b"key"), "blade");
        for command in [create, admit] {
            world.propose(Command::Pool(command)).await;
        }
        let workers = || world.handle.read(|catalog| catalog.pool_workers().count());
        sleep(TICK / 2).await;
        world.now.fetch_add(60_000, Ordering::Relaxed);
        for _ in 0..6 {
            sleep(TICK).await;
            assert_eq!(workers(), 1);
            world.now.fetch_add(1000, Ordering::Relaxed);
        }
        sleep(TICK).await;
        assert_eq!(workers(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_set_back_delays_no_job() {
        let world = World::new();
        world.fill().await;
        world.now.fetch_sub(3_600_000, Ordering::Relaxed);
        world.report();
        world
            .until(|state, _| matches!(state, State::Running { .. }))
            .await;
    }

    #[tokio::test(start_paused = true)]
    async fn an_expired_lease_is_found_without_a_change_in_the_catalogue() {
        let world = World::new();
        world.fill().await;
        world.report();
        world.until(|_, epoch| epoch == 1).await;
        world.now.fetch_add(3_600_000, Ordering::Relaxed);
        world
            .until(|state, _| matches!(state, State::Waiting))
            .await;
        world.report();
        world.until(|_, epoch| epoch == 2).await;
    }
}
