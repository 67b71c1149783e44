//! Node status reports: load, memory, disk space and replication progress.
//!
//! Each node reports to the leader every two seconds and receives the reports that it needs in
//! return. Reports do not go through the Raft log: a lost report is replaced by the next one.

mod availability;
mod gpu_load;
mod links;
mod neighbours;
mod pool_reports;
mod report;
pub mod sample;
mod size_limit;
mod user_activity;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use availability::IdleTime;
pub use availability::MachineUse;
use coordinator::raft;
use jiff::tz::TimeZone;
use links::Links;
pub use links::Speeds;
use node_base::config::{Work, Zone};
use node_base::runtime::{Reading, blocking, now};
use protocol::cluster::alert::Condition;
use protocol::cluster::node_status::Capacity;
use protocol::cluster::node_status::{
    ArchiveReport, Fingerprints, Hold, PauseReason, SiteTraffic, SpeechEngine, StatusReport,
    VitalsReply, WrongPasswords,
};
use protocol::cluster::origin::OriginReport;
use protocol::cluster::throughput::Throughput;
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::{ClusterId, NodeId};
use protocol::time::{Span, Timestamp};
pub use report::Server;
use sample::{Sampler, Share};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};
use transport::Pool;

/// Interval between samples.
const PERIOD: Duration = Duration::from_secs(2);

/// Interval between a pool worker's reports until one is delivered. It gets no job before that, and
/// is forgotten after a few seconds of silence.
const RETRY: Duration = Duration::from_millis(100);
/// How long a node that renders only on an idle machine measures the load before its first job.
const FIRST_MEASUREMENT: Duration = Duration::from_millis(500);
/// A node whose latest report is older than this is offline.
const OFFLINE_AFTER: Span = Span::from_secs(15);
/// Maximum length of the reported publishing problem in characters.
const PROBLEM_CHARS_MAX: usize = 400;

/// Whether the node that sent `report` counts as online. `now` is this machine's time.
pub fn is_online(report: &StatusReport, now: Timestamp) -> bool {
    now.since(report.at) < OFFLINE_AFTER
}

/// The time zone of the working hours is unknown on this machine.
#[derive(Debug, thiserror::Error)]
#[error("cannot find the time zone of the working hours: {0}; check its name, and install tzdata")]
pub struct UnknownZone(jiff::Error);

/// Looks up the time zone of the working hours.
pub fn time_zone(work: &Work) -> Result<TimeZone, UnknownZone> {
    let Work::Hours { zone, .. } = work else {
        return Ok(TimeZone::UTC);
    };
    match zone {
        Zone::Utc => Ok(TimeZone::UTC),
        Zone::Local => TimeZone::try_system().map_err(UnknownZone),
        Zone::Named(name) => TimeZone::get(name).map_err(UnknownZone),
    }
}

/// Latest report of each node.
pub type Table = Arc<BTreeMap<NodeId, StatusReport>>;

/// Inputs of the status reports.
#[derive(Debug, Clone)]
pub struct Options {
    pub catalog: raft::Handle,
    pub cluster: ClusterId,
    pub pool: Pool,
    /// Data folder, whose disk is reported.
    pub data_dir: PathBuf,
    /// Free space that is reserved on that disk.
    pub reserve_bytes: u64,
    /// Speed of transfers from other nodes in bytes per second.
    pub link: Arc<AtomicU64>,
    /// Transfer speed by source node.
    pub speeds: Speeds,
    /// Disk and memory use of the edge cache.
    pub cache: Reading<u64>,
    /// Settings that decide when this node accepts jobs.
    pub work: Work,
    /// Version of the installed binary, if it differs from the running one.
    pub installed: watch::Receiver<Option<String>>,
    pub wrong_passwords: Reading<Vec<WrongPasswords>>,
    /// Why this node can't write to the origin, if it can't.
    pub publish_problem: Reading<Option<String>>,
    /// This node's use of its site's link.
    pub site_traffic: Reading<SiteTraffic>,
    pub share: Share,
}

/// The values that the renderer and the status reports exchange. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Rendering {
    /// Set by the renderer.
    pub gpus: watch::Sender<Vec<GpuStatus>>,
    /// Set by the renderer.
    pub throughputs: watch::Sender<Vec<Throughput>>,
    /// Whether other programs slow the renders down. Set by the renderer.
    pub is_cpu_busy: watch::Sender<bool>,
    /// Set by the renderer.
    pub speech_engine: watch::Sender<Option<SpeechEngine>>,
    /// Set by the renderer.
    pub missing_elements: watch::Sender<Vec<String>>,
    /// Load that other programs put on each GPU, in thousandths by GPU id. Read by the renderer.
    pub gpu_load: watch::Sender<BTreeMap<String, u16>>,
    /// Set while the node must hand back its jobs and accept no more. A change is reported at once.
    pub hold: watch::Sender<Option<Hold>>,
    /// Set by the service that checks alerts.
    pub conditions: watch::Sender<Vec<Condition>>,
}

/// Background task that samples and reports.
#[derive(Debug)]
pub struct Service {
    options: Options,
    handle: Handle,
    rest: watch::Sender<Option<PauseReason>>,
    rendering: Rendering,
    resting: IdleTime,
    capacity: Reading<Option<Capacity>>,
    started_with: Option<Fingerprints>,
    archives: Reading<Vec<ArchiveReport>>,
    sharers: Reading<Vec<NodeId>>,
    origin: Reading<OriginReport>,
    began: Timestamp,
}

/// Handle to the latest reports. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Handle {
    table: Arc<watch::Sender<Table>>,
    rest: watch::Receiver<Option<PauseReason>>,
}

impl Handle {
    pub fn watch(&self) -> watch::Receiver<Table> {
        self.table.subscribe()
    }

    /// Returns a receiver for the reason why rendering is paused on this node, if it is. The value
    /// changes only after the node has tried to report it to the leader.
    pub fn rest(&self) -> watch::Receiver<Option<PauseReason>> {
        self.rest.clone()
    }

    /// Stores a report, and replaces its timestamp with the time on this node's clock.
    fn take(&self, mut vitals: StatusReport, now: Timestamp) {
        vitals.at = now;
        pool_reports::restrict(&mut vitals);
        self.table.send_modify(|table| {
            Arc::make_mut(table).insert(vitals.node, vitals);
        });
    }

    fn of(&self, node: NodeId) -> Option<StatusReport> {
        self.table.borrow().get(&node).cloned()
    }

    /// All reports that this node has.
    fn statuses(&self, now: Timestamp) -> VitalsReply {
        let mut reports: Vec<_> = self.table.borrow().values().cloned().collect();
        pool_reports::fit(&mut reports, report::FLEET_MAX);
        VitalsReply { now, reports }
    }

    /// Drops the reports of pool workers that are gone, and tells the catalogue which nodes are
    /// offline. Nodes have had time to report since `began`.
    fn review(&self, catalog: &raft::Handle, began: Timestamp, now: Timestamp) {
        let table = Arc::clone(&self.table.borrow());
        let (gone, offline) = catalog.read(|catalog| {
            let workers = table.values().filter(|it| it.node.is_pool_worker());
            let gone: Vec<NodeId> = workers
                .filter(|it| !is_online(it, now) || catalog.was_removed_from_pool(it.node))
                .map(|it| it.node)
                .collect();
            let ids = catalog.permanent_members().map(|node| node.id);
            let offline = ids.filter(|id| !table.get(id).is_some_and(|it| is_online(it, now)));
            (gone, offline.collect::<BTreeSet<NodeId>>())
        });
        if now.since(began) >= OFFLINE_AFTER {
            catalog.set_offline(offline);
        }
        if !gone.is_empty() {
            self.table.send_modify(|table| {
                let table = Arc::make_mut(table);
                for node in &gone {
                    table.remove(node);
                }
            });
        }
    }

    /// Builds the reply to a report from `asker`.
    fn answer(&self, catalog: &raft::Handle, asker: NodeId, now: Timestamp) -> VitalsReply {
        if asker.is_pool_worker() {
            let reports = Vec::new();
            return VitalsReply { now, reports };
        }
        let is_member = || catalog.members().iter().any(|member| member.node == asker);
        let table = Arc::clone(&self.table.borrow());
        let is_up = |id: NodeId| table.get(&id).is_some_and(|report| is_online(report, now));
        let me = catalog.node();
        let relays = || match catalog.leader() {
            Some(leader) => leader == me,
            None => catalog.read(|catalog| neighbours::is_relay(catalog, me, is_up)),
        };
        if neighbours::forwards_all_reports(table.len(), || relays() && is_member()) {
            return self.statuses(now);
        }
        let reports = self.of(me).into_iter().collect();
        VitalsReply { now, reports }
    }

    /// Merges the reports received from another node, and converts their timestamps to this node's
    /// clock. Reports about this node are ignored.
    fn merge(&self, me: NodeId, statuses: VitalsReply, now: Timestamp) {
        self.table.send_modify(|table| {
            let table = Arc::make_mut(table);
            for mut report in statuses.reports {
                if report.node == me {
                    continue;
                }
                let age = statuses.now.since(report.at);
                report.at = now - age;
                // A forwarded report seems newer by its transit time. Without a margin, the last
                // report of an offline node would keep moving forward as nodes pass it around.
                let margin = if is_online(&report, now) {
                    Span::default()
                } else {
                    OFFLINE_AFTER
                };
                // Also replace a stored report with a timestamp in the future: it was stored before
                // this machine's clock was set back.
                let newer = table
                    .get(&report.node)
                    .is_none_or(|known| known.at + margin < report.at || known.at > now);
                if newer {
                    table.insert(report.node, report);
                }
            }
        });
    }
}

impl Service {
    pub fn new(options: Options) -> Result<(Self, Handle), UnknownZone> {
        let resting = IdleTime::new(options.work.clone(), time_zone(&options.work)?);
        let (rest, seen) = watch::channel(None);
        let handle = Handle {
            table: Arc::new(watch::channel(Table::default()).0),
            rest: seen,
        };
        let service = Self {
            options,
            handle: handle.clone(),
            rest,
            rendering: Rendering::default(),
            resting,
            capacity: Reading::new(|| None),
            started_with: None,
            archives: Reading::new(Vec::new),
            sharers: Reading::new(Vec::new),
            origin: Reading::new(OriginReport::default),
            began: now(),
        };
        Ok((service, handle))
    }

    /// Adds the settings with which this node was started to its reports.
    pub fn report_settings(&mut self, started_with: Fingerprints) {
        self.started_with = Some(started_with);
    }

    /// Adds this node's work on its archives to its reports.
    pub fn report_archives(&mut self, archives: Reading<Vec<ArchiveReport>>) {
        self.archives = archives;
    }

    /// Adds the nodes that share this node's folder of originals to its reports.
    pub fn report_sharers(&mut self, sharers: Reading<Vec<NodeId>>) {
        self.sharers = sharers;
    }

    /// Adds this node's second copies, and its part in a move of the origin, to its reports.
    pub fn report_origin(&mut self, origin: Reading<OriginReport>) {
        self.origin = origin;
    }

    /// Limits the reported disk space to this node's capacity, if it has one.
    pub fn report_capacity(&mut self, capacity: Reading<Option<Capacity>>) {
        self.capacity = capacity;
    }

    /// The handle to give to the renderer.
    pub fn rendering(&self) -> Rendering {
        self.rendering.clone()
    }

    /// Samples and reports until `shutdown`.
    pub async fn run(mut self, shutdown: CancellationToken) {
        let (options, handle) = (self.options.clone(), self.handle.clone());
        let links = Links::new(Arc::clone(&options.speeds));
        let (catalog, pool) = (&options.catalog, &options.pool);
        tokio::select! {
            // The link measurements end only on shutdown.
            () = links.run(catalog, options.cluster, pool, &handle, &shutdown) => {}
            () = self.report_regularly(&links) => {}
        }
    }

    async fn report_regularly(&mut self, links: &Links) {
        let me = self.options.catalog.node();
        let is_polite = self.options.work == Work::Idle;
        let data_dir = self.options.data_dir.clone();
        let mut sampler = Sampler::new(me, data_dir, self.options.share, is_polite);
        let mut hold = self.rendering.hold.subscribe();
        let mut gpus = self.rendering.gpus.subscribe();
        let mut has_gpus = false;
        // When the first sample was taken; only later ones show the machine's load.
        let mut baseline: Option<Instant> = None;
        loop {
            let began = Instant::now();
            hold.mark_unchanged();
            let needs_gpu_load = is_polite
                || gpus
                    .borrow()
                    .iter()
                    .any(|gpu| gpu.state != GpuState::Unusable);
            // Sampling reads only a few small kernel files, but can block if the data disk is a
            // slow network mount.
            let sampled = blocking(move || {
                let sample = sampler.sample();
                let gpu_load = needs_gpu_load.then(|| sampler.gpu_load());
                (sampler, sample, gpu_load.unwrap_or_default())
            });
            let (back, sample, gpu_load) = Box::pin(sampled).await;
            sampler = back;
            let measured_at = *baseline.get_or_insert_with(Instant::now) + FIRST_MEASUREMENT;
            let is_measuring = is_polite && began < measured_at;
            let mut next = if is_measuring {
                measured_at
            } else {
                began + PERIOD
            };
            match sample {
                Ok((mut vitals, mut others)) => {
                    others.gpu_permille = gpu_load.values().copied().max().unwrap_or(0);
                    self.rendering.gpu_load.send_replace(gpu_load);
                    vitals.rest = self.resting.check(vitals.at, others);
                    self.complete(&mut vitals, links);
                    if is_measuring || vitals.hold.is_some() {
                        vitals.rest = Some(PauseReason::InUse);
                    }
                    if !self.report(vitals).await && me.is_pool_worker() {
                        next = Instant::now() + RETRY;
                    }
                }
                Err(error) => warn!(%error, "cannot read this machine's resource usage"),
            }
            tokio::select! {
                () = tokio::time::sleep_until(next) => {}
                Ok(()) = hold.changed() => {}
                // The renderer first sets the GPUs when it knows its capabilities.
                Ok(()) = gpus.changed(), if !has_gpus => has_gpus = true,
            }
        }
    }

    /// Adds the values of other services to a sample.
    fn complete(&self, vitals: &mut StatusReport, links: &Links) {
        let options = &self.options;
        vitals.applied = *options.catalog.changes().borrow();
        vitals.disk_reserve_bytes = options.reserve_bytes;
        if let Some(capacity) = self.capacity.read() {
            vitals.limit_to(capacity);
        }
        vitals.link_bytes_per_s = options.link.load(Ordering::Relaxed);
        vitals.links = links.all();
        vitals.cache_bytes = options.cache.read();
        vitals.installed.clone_from(&options.installed.borrow());
        vitals.wrong_passwords = options.wrong_passwords.read();
        vitals.gpus.clone_from(&self.rendering.gpus.borrow());
        vitals
            .throughputs
            .clone_from(&self.rendering.throughputs.borrow());
        vitals.hold = *self.rendering.hold.borrow();
        vitals.is_cpu_busy = *self.rendering.is_cpu_busy.borrow();
        vitals.speech_engine = *self.rendering.speech_engine.borrow();
        vitals
            .missing_elements
            .clone_from(&self.rendering.missing_elements.borrow());
        vitals.shares_originals_with = self.sharers.read();
        vitals.origin = self.origin.read();
        vitals.started_with.clone_from(&self.started_with);
        vitals.archives = size_limit::fit_archives(self.archives.read());
        vitals
            .conditions
            .clone_from(&self.rendering.conditions.borrow());
        let pending = options.catalog.pending().own_items();
        let uploads = pending.iter().filter(|item| item.as_file().is_some());
        vitals.site_traffic = SiteTraffic {
            waiting_to_sync: uploads.count() as u64,
            ..options.site_traffic.read()
        };
        let problem = options.publish_problem.read();
        vitals.publish_problem = problem.map(|text| text.chars().take(PROBLEM_CHARS_MAX).collect());

        if !options.catalog.has_majority() || vitals.publish_problem.is_some() {
            health::excuse_outage();
        }
        vitals.problems = size_limit::fit_problems(health::problems());
    }

    /// Stores this node's report and sends it to the leader. Returns whether it was delivered.
    async fn report(&self, vitals: StatusReport) -> bool {
        let Options {
            catalog,
            cluster,
            pool,
            ..
        } = &self.options;
        self.handle.take(vitals.clone(), vitals.at);
        let reply = report::report(catalog, *cluster, pool, &vitals).await;
        let reply = reply.inspect_err(|error| debug!(%error, "cannot report to the leader"));
        let reply = reply.ok().flatten();
        let is_delivered = reply.is_some();
        if let Some(statuses) = reply {
            self.handle.merge(vitals.node, statuses, now());
        }
        self.handle.review(catalog, self.began, now());
        let rest = vitals.rest;
        if *self.rest.borrow() != rest {
            let state = match rest {
                None => "accepting jobs",
                Some(_) if vitals.hold.is_some() => "paused or shutting down",
                Some(PauseReason::InUse) => "paused while the machine is in use",
                Some(PauseReason::OffHours) => "paused until its working hours",
            };
            info!(state, "the availability of this node changed");
            self.rest.send_replace(rest);
        }
        is_delivered
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vitals(node: u64, at: i64) -> StatusReport {
        StatusReport {
            applied: 7,
            ..StatusReport::empty(NodeId(node), Timestamp::from_millis(at))
        }
    }

    #[tokio::test]
    async fn in_a_farm_only_members_get_the_reports_of_all_nodes() {
        let handle = Handle {
            table: Arc::new(watch::channel(Table::default()).0),
            rest: watch::channel(None).1,
        };
        // Node 1 is the leader and the only member.
        let (catalog, now) = (raft::Handle::in_memory(NodeId(1)), Timestamp::default());
        let reports_for = |asker| handle.answer(&catalog, NodeId(asker), now).reports.len();
        (1..=3).for_each(|node| handle.take(vitals(node, 0), now));
        assert_eq!((reports_for(1), reports_for(2)), (3, 3));
        (4..=300).for_each(|node| handle.take(vitals(node, 0), now));
        assert_eq!((reports_for(1), reports_for(2)), (300, 1));
    }

    #[tokio::test]
    async fn pool_workers_get_no_reports_and_leave_none_behind() {
        let handle = Handle {
            table: Arc::new(watch::channel(Table::default()).0),
            rest: watch::channel(None).1,
        };
        let (catalog, now) = (raft::Handle::in_memory(NodeId(1)), Timestamp::default());
        let worker = NodeId::FIRST_POOL_WORKER;
        handle.take(vitals(1, 0), now);
        handle.take(vitals(worker.0, 0), now);
        assert!(handle.answer(&catalog, worker, now).reports.is_empty());
        handle.review(&catalog, now, now);
        assert!(handle.of(worker).is_some());
        handle.review(&catalog, now, now + OFFLINE_AFTER);
        assert!(handle.of(worker).is_none() && handle.of(NodeId(1)).is_some());
    }

    #[test]
    fn the_last_report_of_an_offline_node_keeps_its_time_when_it_is_passed_around() {
        let handles = [(); 2].map(|()| Handle {
            table: Arc::new(watch::channel(Table::default()).0),
            rest: watch::channel(None).1,
        });
        let mut now = Timestamp::default();
        handles[0].take(vitals(3, 0), now);
        // A day of exchanges, each 100 ms in transit.
        for round in 0..43_200 {
            let reply = handles[round % 2].statuses(now);
            handles[1 - round % 2].merge(NodeId(1), reply, now + Span::from_millis(100));
            now = now + Span::from_secs(2);
        }
        for handle in handles {
            let at = handle.of(NodeId(3)).unwrap().at;
            assert!(at < Timestamp::from_millis(2_000), "{at}");
        }
    }

    #[test]
    fn an_unknown_time_zone_is_an_error() {
        let work = Work::try_from("22:00-06:00 Europe/Nowhere".to_owned()).unwrap();
        assert!(time_zone(&work).is_err());
    }

    #[test]
    fn reports_are_dated_by_the_clock_of_the_reading_node() {
        let handle = Handle {
            table: Arc::new(watch::channel(Table::default()).0),
            rest: watch::channel(None).1,
        };
        let at = Timestamp::from_millis;
        handle.take(vitals(1, 100), at(5_000));
        // The leader's clock is an hour ahead.
        let statuses = VitalsReply {
            now: at(3_600_000),
            reports: vec![vitals(1, 0), vitals(2, 3_599_000)],
        };
        handle.merge(NodeId(1), statuses, at(6_000));
        let table = handle.watch().borrow().clone();
        assert_eq!(
            table[&NodeId(1)].at,
            at(5_000),
            "a node's own report takes precedence"
        );
        assert_eq!(table[&NodeId(2)].at, at(5_000));
        assert_eq!(handle.statuses(at(9_000)).reports.len(), 2);
        // The clock was an hour ahead and has been corrected.
        let statuses = VitalsReply {
            now: at(1_000),
            reports: vec![vitals(2, 900)],
        };
        handle.merge(NodeId(1), statuses, at(3_000));
        assert_eq!(handle.watch().borrow()[&NodeId(2)].at, at(2_900));
    }
}
