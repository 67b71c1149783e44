//! Node status reports: load, memory, disk space and replication progress.
//!
//! Each node reports to the leader every two seconds and receives the reports that it needs in
//! return. Reports do not go through the Raft log: a lost report is replaced by the next one.

mod availability;
mod gpu_load;
mod links;
mod neighbours;
mod report;
pub mod sample;
mod user_activity;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use availability::IdleTime;
pub use availability::MachineUse;
use coordinator::raft;
use links::Links;
pub use links::Speeds;
use node_base::config::Work;
use node_base::runtime::{Reading, now};
use protocol::cluster::format_level::Since;
use protocol::cluster::node_status::{PauseReason, StatusReport, VitalsReply, WrongPasswords};
use protocol::cluster::throughput::Throughput;
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::{ClusterId, NodeId};
use protocol::time::Timestamp;
pub use report::Server;
use sample::Sampler;
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};
use transport::Pool;

/// Interval between samples.
const PERIOD: Duration = Duration::from_secs(2);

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
}

/// The values that the renderer and the status reports exchange. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Rendering {
    /// Set by the renderer.
    pub gpus: watch::Sender<Vec<GpuStatus>>,
    /// Set by the renderer.
    pub throughputs: watch::Sender<Vec<Throughput>>,
    /// Load that other programs put on each GPU, in thousandths by GPU id. Read by the renderer.
    pub gpu_load: watch::Sender<BTreeMap<String, u16>>,
}

/// Background task that samples and reports.
#[derive(Debug)]
pub struct Service {
    options: Options,
    handle: Handle,
    rest: watch::Sender<Option<PauseReason>>,
    rendering: Rendering,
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
        self.table.send_modify(|table| {
            Arc::make_mut(table).insert(vitals.node, vitals);
        });
    }

    fn of(&self, node: NodeId) -> Option<StatusReport> {
        self.table.borrow().get(&node).cloned()
    }

    /// All reports that this node has.
    fn statuses(&self, now: Timestamp) -> VitalsReply {
        VitalsReply {
            now,
            reports: self.table.borrow().values().cloned().collect(),
        }
    }

    /// Builds the reply to a report from `asker`.
    fn answer(&self, catalog: &raft::Handle, asker: NodeId, now: Timestamp) -> VitalsReply {
        let is_member = || catalog.members().iter().any(|member| member.node == asker);
        let reports = self.table.borrow().len();
        if neighbours::forwards_all_reports(reports, || catalog.is_leader() && is_member()) {
            return self.statuses(now);
        }
        let reports = self.of(catalog.node()).into_iter().collect();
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
                // Also replace a stored report with a timestamp in the future: it was stored before
                // this machine's clock was set back.
                let newer = table
                    .get(&report.node)
                    .is_none_or(|known| known.at < report.at || known.at > now);
                if newer {
                    table.insert(report.node, report);
                }
            }
        });
    }
}

impl Service {
    pub fn new(options: Options) -> (Self, Handle) {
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
        };
        (service, handle)
    }

    /// The handle to give to the renderer.
    pub fn rendering(&self) -> Rendering {
        self.rendering.clone()
    }

    /// Samples and reports until `shutdown`.
    pub async fn run(self, shutdown: CancellationToken) {
        let Options {
            catalog,
            cluster,
            pool,
            data_dir,
            reserve_bytes,
            link,
            speeds,
            cache,
            work,
            installed,
            wrong_passwords,
        } = self.options;
        let links = Links::new(speeds);
        let looks = links.run(&catalog, cluster, &pool, &self.handle, &shutdown);
        tokio::pin!(looks);
        let mut resting = IdleTime::new(work);
        let me = catalog.node();
        let mut sampler = Sampler::new(me, data_dir, work == Work::Idle);
        let mut tick = tokio::time::interval(PERIOD);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = tick.tick() => {}
                // The link measurements end only on shutdown, so stop this loop too.
                () = &mut looks => return,
            }
            let gpus = self.rendering.gpus.borrow().clone();
            let needs_gpu_load =
                work == Work::Idle || gpus.iter().any(|gpu| gpu.state != GpuState::Unusable);
            // Sampling reads only a few small kernel files, but can block if the data disk is a
            // slow network mount.
            let sampled = tokio::task::spawn_blocking(move || {
                let sample = sampler.sample();
                let gpu_load = needs_gpu_load.then(|| sampler.gpu_load());
                (sampler, sample, gpu_load.unwrap_or_default())
            });
            let (back, sample, gpu_load) = sampled.await.expect("a sample does not panic");
            sampler = back;
            let (mut vitals, mut others) = match sample {
                Ok(sample) => sample,
                Err(error) => {
                    warn!(%error, "cannot read this machine's resource usage");
                    continue;
                }
            };
            vitals.applied = *catalog.changes().borrow();
            vitals.disk_reserve_bytes = reserve_bytes;
            vitals.link_bytes_per_s = link.load(Ordering::Relaxed);
            vitals.links = links.all();
            vitals.cache_bytes = cache.read();
            vitals.installed = Since(installed.borrow().clone());
            vitals.wrong_passwords = Since(wrong_passwords.read());
            vitals.gpus = Since(gpus);
            vitals.throughputs = Since(self.rendering.throughputs.borrow().clone());
            others.gpu_permille = gpu_load.values().copied().max().unwrap_or(0);
            self.rendering.gpu_load.send_replace(gpu_load);
            let rest = resting.check(vitals.at, others);
            vitals.rest = rest;
            self.handle.take(vitals.clone(), vitals.at);
            let told = report::report(&catalog, cluster, &pool, &vitals);
            let told = tokio::select! {
                told = told => Some(told),
                () = &mut looks => None,
            };
            match told {
                None => return,
                Some(Ok(Some(statuses))) => self.handle.merge(me, statuses, now()),
                Some(Ok(None)) => {}
                Some(Err(error)) => debug!(%error, "cannot report to the leader"),
            }
            if *self.rest.borrow() != rest {
                info!(?rest, "the availability of this node changed");
                self.rest.send_replace(rest);
            }
        }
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
        let told = |asker| handle.answer(&catalog, NodeId(asker), now).reports.len();
        (1..=3).for_each(|node| handle.take(vitals(node, 0), now));
        assert_eq!((told(1), told(2)), (3, 3));
        (4..=300).for_each(|node| handle.take(vitals(node, 0), now));
        assert_eq!((told(1), told(2)), (300, 1));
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
