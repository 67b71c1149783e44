//! Simulated nodes that run the real catalogue, Raft, scheduler and driver.
//!
//! A node can fail at any moment.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicI64, AtomicU8, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::node::{Node, Role};
use catalog::{Catalog, Command, invariant};
use coordinator::raft::scheduling;
use coordinator::raft::{
    Change, Clock, Error, Handle, Options, Peer, RemoteOptions, Service, open_here, open_remote,
};
use protocol::cluster::node_status::StatusReport;
use protocol::codec;
use protocol::format_level::{FormatLevel, FormatLevels, Version};
use protocol::id::NodeId;
use protocol::time::Timestamp;
use tempfile::TempDir;
use testkit::cluster::{render_node, status_report};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::disk::SimDisk;
use super::net::{Alive, Net};
use super::random::Shared;
use super::work::{self, Outbox};

/// Approximate initial time of the nodes' clocks.
const START_MS: i64 = 1_795_377_600_000;
/// Interval of status reports, as on real nodes.
pub const REPORT_EVERY: Duration = Duration::from_secs(2);

type Statuses = watch::Sender<Arc<BTreeMap<NodeId, StatusReport>>>;

/// The state of a simulated machine, which survives restarts of its process.
struct Machine {
    /// Address at which it listens from its next start on.
    address: String,
    platter: SimDisk,
    /// Folder of snapshots and pending items. Its files are never incomplete, since they are synced before they are
    /// renamed.
    snapshots: PathBuf,
    /// Offset of its clock.
    off_ms: Arc<AtomicI64>,
    outbox: Outbox,
    process: Option<Process>,
    starts: u64,
    /// The newest format level that its binary supports.
    newest: FormatLevel,
    /// The format level that the machine has promised to support. A binary that lacks this format
    /// level refuses to open the data folder.
    promised: Arc<AtomicU8>,
    /// Set while the process is starting. No fault is injected into the machine during that time.
    starting: bool,
}

struct Process {
    handle: Handle,
    alive: Alive,
    stop: CancellationToken,
    statuses: Statuses,
}

/// A worker without a replica.
struct Worker {
    handle: Handle,
    alive: Alive,
    stop: CancellationToken,
    outbox: Outbox,
}

#[derive(Default)]
struct State {
    machines: BTreeMap<NodeId, Machine>,
    /// The machines that are permanently gone.
    erased: BTreeSet<NodeId>,
    /// The workers without a replica.
    workers: BTreeMap<NodeId, Worker>,
    /// The catalogue after each checked entry, by log index, for comparison between nodes.
    seen: BTreeMap<u64, Catalog>,
    /// Whether a machine can start with an older release, which lacks the newest format level.
    has_old_versions: bool,
}

/// All machines.
#[derive(Clone)]
pub struct Cluster {
    state: Arc<Mutex<State>>,
    pub net: Net,
    pub shared: Shared,
    pub origin: work::Origin,
    dir: Arc<TempDir>,
    start: Instant,
    /// Whether the disks acknowledge writes that they have not synced. Used for the control run.
    lies: bool,
    /// Whether the catalogue is too large for frequent comparisons and snapshots.
    is_large: bool,
    /// Whether the caller simulates the nodes' work, using the hardware in [`super::pool`].
    has_pools: bool,
}

/// A client's connection to a node, with a token that is cancelled when the node fails.
#[derive(Clone)]
pub struct Contact {
    pub handle: Handle,
    pub stop: CancellationToken,
}

impl Cluster {
    pub fn new(shared: &Shared, lies: bool) -> Self {
        // In memory if possible: the simulation must not wait for a real disk.
        let dir = if Path::new("/dev/shm").is_dir() {
            tempfile::tempdir_in("/dev/shm")
        } else {
            tempfile::tempdir()
        };
        Self {
            state: Arc::default(),
            net: Net::new(shared),
            shared: shared.clone(),
            origin: work::Origin::default(),
            dir: Arc::new(dir.expect("a folder")),
            start: Instant::now(),
            lies,
            is_large: false,
            has_pools: false,
        }
    }

    /// Creates a cluster for a large catalogue, whose replicas are not compared.
    pub fn large(shared: &Shared) -> Self {
        Self {
            is_large: true,
            ..Self::new(shared, false)
        }
    }

    /// Creates a large cluster whose nodes neither render nor publish by themselves.
    pub fn for_pools(shared: &Shared) -> Self {
        Self {
            has_pools: true,
            ..Self::large(shared)
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no panic")
    }

    pub fn log_event(&self, event: &str) -> u64 {
        self.shared.log_event(event)
    }

    pub fn ids(&self) -> Vec<NodeId> {
        let state = self.state();
        let ids = state.machines.keys().copied();
        ids.filter(|id| !state.erased.contains(id)).collect()
    }

    pub fn running(&self) -> Vec<NodeId> {
        let state = self.state();
        let running = state.machines.iter().filter(|(_, m)| m.process.is_some());
        running.map(|(&id, _)| id).collect()
    }

    pub fn contact(&self, id: NodeId) -> Option<Contact> {
        let state = self.state();
        let process = state.machines.get(&id)?.process.as_ref()?;
        Some(Contact {
            handle: process.handle.clone(),
            stop: process.stop.clone(),
        })
    }

    pub fn leader(&self) -> Option<Contact> {
        let contacts = self.ids().into_iter().filter_map(|id| self.contact(id));
        let mut leaders = contacts.filter(|contact| contact.handle.is_leader());
        leaders.next()
    }

    fn clock(&self, off_ms: &Arc<AtomicI64>) -> Clock {
        let (start, off_ms) = (self.start, Arc::clone(off_ms));
        Arc::new(move || {
            let passed = i64::try_from(start.elapsed().as_millis()).expect("short");
            Timestamp::from_millis(START_MS + passed + off_ms.load(Ordering::Relaxed))
        })
    }

    pub fn set_clock(&self, id: NodeId, off_ms: i64) {
        let state = self.state();
        state.machines[&id].off_ms.store(off_ms, Ordering::Relaxed);
    }

    /// Sets the address at which the machine listens from its next start on.
    pub fn set_address(&self, id: NodeId, address: &str) {
        let mut state = self.state();
        let machine = state.machines.get_mut(&id).expect("a machine");
        address.clone_into(&mut machine.address);
    }

    /// Sets whether machines can start with an older release from now on.
    pub fn mix_versions(&self, is_mixed: bool) {
        self.state().has_old_versions = is_mixed;
    }

    /// Restarts every machine that runs an older release with the current version.
    pub async fn upgrade(&self) {
        self.mix_versions(false);
        for id in self.ids() {
            if self.state().machines[&id].newest < FormatLevel::NEWEST {
                self.kill(id);
            }
            self.start(id).await;
        }
    }

    /// The true time, without any clock skew.
    pub fn now(&self) -> Timestamp {
        self.clock(&Arc::default())()
    }

    pub fn platter(&self, id: NodeId) -> SimDisk {
        self.state().machines[&id].platter.clone()
    }

    pub fn outbox(&self, id: NodeId) -> Outbox {
        self.state().machines[&id].outbox.clone()
    }

    /// Adds a machine without starting it.
    pub fn add(&self, id: NodeId) {
        let machine = Machine {
            address: format!("node-{id}"),
            platter: SimDisk::new(&self.shared, self.lies),
            snapshots: PathBuf::new(),
            off_ms: Arc::default(),
            outbox: Outbox::default(),
            process: None,
            starts: 0,
            newest: FormatLevel::NEWEST,
            promised: Arc::default(),
            starting: false,
        };
        self.state().machines.insert(id, machine);
    }

    /// Stops a machine permanently.
    pub async fn erase(&self, id: NodeId) {
        self.state().erased.insert(id);
        while self.state().machines[&id].starting {
            sleep(Duration::from_millis(10)).await;
        }
        self.kill(id);
    }

    /// Picks the version that a machine starts with, and returns its newest format level.
    fn newest_level(&self, has_old_versions: bool) -> FormatLevel {
        if has_old_versions && self.shared.chance(|c| c.happens(500)) {
            return FormatLevel::PREVIOUS;
        }
        FormatLevel::NEWEST
    }

    /// Starts the process of a machine on which none is running.
    pub async fn start(&self, id: NodeId) {
        let (options, disk, outbox) = {
            let mut state = self.state();
            let has_old_versions = state.has_old_versions;
            let is_erased = state.erased.contains(&id);
            let machine = state.machines.get_mut(&id).expect("a machine");
            if machine.process.is_some() || machine.starting || is_erased {
                return;
            }
            machine.starting = true;
            machine.starts += 1;
            // A folder for each start, so that a killed process cannot touch the files of the next
            // one.
            let dir = self.dir.path().join(format!("{id}-{}", machine.starts));
            let before = std::mem::replace(&mut machine.snapshots, dir.clone());
            for folder in ["snap", "offline"] {
                copy_files(&before.join(folder), &dir.join(folder));
            }
            let clock = self.clock(&machine.off_ms);
            let own = self.newest_level(has_old_versions);
            machine.newest = own.max(FormatLevel::new(machine.promised.load(Ordering::Relaxed)));
            let promised = Arc::clone(&machine.promised);
            let mut options = Options {
                levels: FormatLevels {
                    oldest: FormatLevel::FIRST,
                    newest: machine.newest,
                },
                promise: Arc::new(move |level| {
                    promised.fetch_max(level.number(), Ordering::Relaxed);
                    Ok(())
                }),
                address: machine.address.clone(),
                bootstrap: id == NodeId(1),
                first_level: FormatLevel::PREVIOUS,
                ..Options::new(dir, id, clock)
            };
            if !self.is_large {
                (options.snapshot_every, options.keep_entries) = (60, 10);
            }
            (options, machine.platter.open(), machine.outbox.clone())
        };
        self.log_event(&format!("start {id}"));
        let (address, levels) = (options.address.clone(), options.levels);
        let alive = Alive::new();
        let stop = CancellationToken::new();
        let clock = Arc::clone(&options.clock);
        let wire = self.net.wire(id, &alive);
        let opened = open_here(options, disk, wire).await;
        let (handle, service) = match opened {
            Ok(opened) => opened,
            Err(error) => {
                self.shared
                    .violation(format!("node {id} does not start: {error}"));
                return;
            }
        };
        let (statuses, reports) = watch::channel(Arc::default());
        self.net
            .enter(id, handle.clone(), alive.clone(), address.clone());
        let driver = scheduling::Service::new(scheduling::Options {
            catalog: handle.clone(),
            statuses: reports,
            clock,
        });
        tokio::spawn(driver.run(stop.clone()));
        tokio::spawn(self.clone().serve(id, service, alive.clone()));
        let here = work::NodeContext {
            catalog: handle.clone(),
            outbox,
            origin: self.origin.clone(),
            shared: self.shared.clone(),
        };
        let mut node = node_record(id, address, levels, Role::Voter);
        if self.has_pools {
            node = super::pool::equip_voter(node);
        } else {
            tokio::spawn(stop.clone().run_until_cancelled_owned(work::run(here)));
        }
        let (watched, until) = (self.clone(), stop.clone());
        let copy = handle.clone();
        tokio::spawn(async move { until.run_until_cancelled(watched.watch(copy)).await });
        let (reporter, until) = (self.clone(), stop.clone());
        tokio::spawn(async move { until.run_until_cancelled(reporter.report(id)).await });
        tokio::spawn(
            stop.clone()
                .run_until_cancelled_owned(announce(handle.clone(), node)),
        );
        let process = Process {
            handle,
            alive,
            stop,
            statuses,
        };
        let mut state = self.state();
        let machine = state.machines.get_mut(&id).expect("a machine");
        machine.starting = false;
        machine.process = Some(process);
    }

    /// Connects a worker without a replica to the cluster. It does no work by itself.
    pub fn connect_worker(&self, id: NodeId) -> Contact {
        self.log_event(&format!("start worker {id}"));
        let (alive, stop) = (Alive::new(), CancellationToken::new());
        let options = RemoteOptions {
            node: id,
            cluster: None,
            clock: self.clock(&Arc::default()),
            contacts: self
                .ids()
                .into_iter()
                .map(|node| Peer {
                    node,
                    address: format!("node-{node}"),
                })
                .collect(),
            remember: Arc::new(|_| ()),
        };
        let (handle, service) = open_remote(options, self.net.wire(id, &alive));
        self.net
            .enter(id, handle.clone(), alive.clone(), format!("node-{id}"));
        let mut state = self.state();
        let before = state.workers.remove(&id);
        let worker = Worker {
            handle: handle.clone(),
            alive,
            stop: stop.clone(),
            outbox: before.map(|before| before.outbox).unwrap_or_default(),
        };
        state.workers.insert(id, worker);
        tokio::spawn(service.run(stop.clone()));
        Contact { handle, stop }
    }

    /// Starts or restarts a worker without a replica.
    pub fn start_worker(&self, id: NodeId) {
        let Contact { handle, stop } = self.connect_worker(id);
        let here = work::NodeContext {
            catalog: handle.clone(),
            outbox: self.state().workers[&id].outbox.clone(),
            origin: self.origin.clone(),
            shared: self.shared.clone(),
        };
        let node = node_record(id, format!("node-{id}"), FormatLevels::OWN, Role::Worker);
        let reporter = self.clone();
        tokio::spawn(stop.run_until_cancelled_owned(async move {
            tokio::join!(
                work::run(here),
                reporter.report_worker(id),
                announce(handle, node)
            )
        }));
    }

    /// Stops a worker immediately.
    pub fn kill_worker(&self, id: NodeId) {
        self.log_event(&format!("kill worker {id}"));
        let state = self.state();
        let worker = &state.workers[&id];
        worker.alive.end();
        worker.stop.cancel();
        self.net.leave(id);
    }

    pub fn workers(&self) -> Vec<NodeId> {
        self.state().workers.keys().copied().collect()
    }

    pub fn rendered_by_workers(&self) -> u64 {
        let state = self.state();
        let counts = state.workers.values().map(|worker| worker.outbox.len());
        counts.sum::<usize>() as u64
    }

    /// Checks at the end of a run that each worker has exactly the records of its own work. Returns
    /// the violations.
    pub fn check_workers(&self) -> Vec<String> {
        let Some(leader) = self.leader() else {
            return vec!["there is no leader".to_owned()];
        };
        let state = self.state();
        let wrong = state.workers.iter().filter_map(|(&id, worker)| {
            let knows = worker.handle.read(|catalog| catalog.own_work(id));
            let has = leader.handle.read(|catalog| catalog.own_work(id));
            (knows != has).then(|| format!("worker {id} knows {knows:?}, and there is {has:?}"))
        });
        wrong.collect()
    }

    /// Periodically sends a worker's status reports to all machines.
    async fn report_worker(self, id: NodeId) {
        loop {
            self.send_report(&status_report(id, self.now()));
            sleep(REPORT_EVERY).await;
        }
    }

    /// Sends a worker's status report to all machines, which date it by their own clocks.
    pub fn send_report(&self, report: &StatusReport) {
        let peers: Vec<(NodeId, Statuses, Clock)> = {
            let state = self.state();
            let peers = state.machines.iter().filter_map(|(&peer, machine)| {
                let process = machine.process.as_ref()?;
                Some((peer, process.statuses.clone(), self.clock(&machine.off_ms)))
            });
            peers.collect()
        };
        for (peer, statuses, clock) in peers {
            if let Some(delay) = self.net.passes(report.node, peer) {
                let mut report = report.clone();
                tokio::spawn(async move {
                    sleep(delay).await;
                    report.at = clock();
                    statuses.send_modify(|reports| {
                        Arc::make_mut(reports).insert(report.node, report);
                    });
                });
            }
        }
    }

    /// Runs a node's service. The simulation never asks a node to shut down, so the service only
    /// ends on an error.
    async fn serve(self, id: NodeId, service: Service, alive: Alive) {
        let ended = service.run(CancellationToken::new()).await;
        if alive.is() && !self.lies {
            self.shared
                .violation(format!("node {id} stopped: {ended:?}"));
        }
    }

    /// Stops the process immediately, as `kill -9` would.
    pub fn kill(&self, id: NodeId) {
        if self.end(id) {
            self.log_event(&format!("kill {id}"));
            self.platter(id).lose_unsynced();
        }
    }

    /// Cuts the power of the machine, which also loses unsynced data.
    pub fn cut_power(&self, id: NodeId) {
        if !self.end(id) {
            return;
        }
        self.log_event(&format!("power cut {id}"));
        self.platter(id).lose_unsynced();
        let snapshots = self.state().machines[&id].snapshots.join("snap");
        for file in std::fs::read_dir(snapshots).expect("a folder") {
            let path = file.expect("readable").path();
            if path.extension().is_some_and(|suffix| suffix == "part") {
                let file = std::fs::File::options().write(true).open(&path);
                let file = file.expect("writable");
                let length = file.metadata().expect("readable").len();
                file.set_len(length / 2).expect("writable");
            }
        }
    }

    fn end(&self, id: NodeId) -> bool {
        let process = {
            let mut state = self.state();
            let machine = state.machines.get_mut(&id).expect("a machine");
            machine.process.take()
        };
        let Some(process) = process else { return false };
        process.alive.end();
        process.stop.cancel();
        self.net.leave(id);
        // The old process can have no further effect, because its disk and network are detached.
        tokio::spawn(async move { process.handle.shutdown().await });
        true
    }

    /// Sends status reports to all nodes every few seconds.
    async fn report(self, id: NodeId) {
        let own = self.clock(&self.state().machines[&id].off_ms);
        loop {
            let peers: Vec<(NodeId, Statuses, Handle, Clock)> = {
                let state = self.state();
                let peers = state.machines.iter().filter_map(|(&peer, machine)| {
                    let process = machine.process.as_ref()?;
                    let (statuses, handle) = (process.statuses.clone(), process.handle.clone());
                    Some((peer, statuses, handle, self.clock(&machine.off_ms)))
                });
                peers.collect()
            };
            for (peer, statuses, handle, clock) in peers {
                let arrives = if peer == id {
                    Some(Duration::ZERO)
                } else {
                    self.net.passes(id, peer)
                };
                let Some(delay) = arrives else { continue };
                let shown = own();
                tokio::spawn(async move {
                    sleep(delay).await;
                    handle.record_clock(id, shown);
                    statuses.send_modify(|reports| {
                        // The receiving node timestamps the report with its own clock.
                        Arc::make_mut(reports).insert(id, status_report(id, clock()));
                    });
                });
            }
            sleep(REPORT_EVERY).await;
        }
    }

    /// Checks the catalogue after every change.
    async fn watch(self, handle: Handle) {
        if self.is_large {
            return;
        }
        let mut changes = handle.changes();
        loop {
            let index = *changes.borrow_and_update();
            if index > 0 {
                self.check_entry(index, &handle);
            }
            if changes.changed().await.is_err() {
                return;
            }
        }
    }

    /// Checks the invariants after an entry, and that all nodes have the same catalogue.
    fn check_entry(&self, index: u64, handle: &Handle) {
        let seen = self.state().seen.get(&index).cloned();
        // Every eighth entry is compared on all nodes.
        if seen.is_some() && !index.is_multiple_of(8) {
            return;
        }
        let catalog = handle.read(Catalog::clone);
        if let Some(seen) = seen {
            let other = catalog.records().zip(seen.records());
            let node = handle.node();
            if let Some((here, there)) = other.into_iter().find(|(here, there)| here != there) {
                self.shared.violation(format!(
                    "node {node} has at entry {index} {here:?} and another {there:?}"
                ));
            } else if catalog != seen {
                self.shared
                    .violation(format!("node {node} has more or less at entry {index}"));
            }
            return;
        }
        self.state().seen.insert(index, catalog);
        // The check rebuilds every index, so only the optimised long test affords it for each entry.
        if cfg!(debug_assertions) && !index.is_multiple_of(4) {
            return;
        }
        let broken = handle.read(invariant::check);
        if !broken.is_empty() {
            self.shared
                .violation(format!("after entry {index}: {broken:?}"));
        }
    }

    /// Forms the cluster: the first node creates it, the others join one by one.
    pub async fn form(&self, count: u64) {
        for id in (1..=count).map(NodeId) {
            self.add(id);
            self.start(id).await;
            if id > NodeId(1) {
                self.change(Change::AddLearner {
                    node: id,
                    address: format!("node-{id}"),
                })
                .await;
                self.change(Change::Promote { node: id }).await;
            }
        }
    }

    /// Makes a membership change through any node, and retries while its conditions are not met.
    pub async fn change(&self, change: Change) {
        loop {
            // Send the change to the leader four times out of five, and otherwise to a random node,
            // which forwards it.
            let running = self.running();
            if !running.is_empty() {
                let node = self.shared.chance(|c| *c.one_of(&running));
                let asks_leader = self.shared.chance(|c| c.happens(800));
                let contact = self.leader().filter(|_| asks_leader);
                if let Some(contact) = contact.or_else(|| self.contact(node)) {
                    let changed = contact.handle.change(change.clone());
                    let changed = contact.stop.run_until_cancelled(changed).await;
                    match changed {
                        Some(Ok(())) => break,
                        // Retry if the change's conditions are not met yet or the response was
                        // lost. Repeating a change is safe.
                        Some(Err(
                            Error::Membership(_)
                            | Error::NotLeader { .. }
                            | Error::Timeout
                            | Error::Closed,
                        ))
                        | None => {}
                        Some(Err(error)) => {
                            self.shared.violation(format!("{change:?}: {error}"));
                            return;
                        }
                    }
                }
            }
            sleep(Duration::from_millis(100)).await;
        }
        self.log_event(&format!("{change:?}"));
    }

    /// Restarts all processes, repairs the network, and corrects all clocks.
    pub async fn heal(&self) {
        self.net.heal();
        for id in self.ids() {
            self.set_clock(id, 0);
            self.start(id).await;
        }
        self.log_event("healed");
    }

    /// Whether all nodes have the same catalogue and no work is left.
    pub fn is_at_rest(&self) -> bool {
        let contacts: Vec<Contact> = self
            .ids()
            .into_iter()
            .filter_map(|id| self.contact(id))
            .collect();
        let hashes: BTreeSet<u64> = contacts.iter().map(|c| c.handle.read(hash_of)).collect();
        hashes.len() == 1
            && contacts
                .first()
                .is_some_and(|c| c.handle.read(work::nothing_is_left))
    }
}

fn hash_of(catalog: &Catalog) -> u64 {
    let mut hasher = DefaultHasher::new();
    for record in catalog.records() {
        codec::encode_at(catalog.level(), &record)
            .expect("records are small")
            .hash(&mut hasher);
    }
    hasher.finish()
}

fn copy_files(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("writable");
    let Ok(files) = std::fs::read_dir(from) else {
        return;
    };
    for file in files {
        let file = file.expect("readable");
        std::fs::copy(file.path(), to.join(file.file_name())).expect("writable");
    }
}

pub fn node_record(id: NodeId, address: String, levels: FormatLevels, role: Role) -> Node {
    let program = "0.1.0".to_owned();
    let version = Version { program, levels }.to_string();
    Node {
        name: format!("node-{id}"),
        site: if id.0.is_multiple_of(2) {
            "even"
        } else {
            "odd"
        }
        .to_owned(),
        role,
        version,
        cpu_cores: 2,
        address,
        no_replica: role == Role::Worker,
        ..render_node(id)
    }
}

pub async fn announce(handle: Handle, node: Node) {
    let command = Command::AnnounceNode {
        node: Box::new(node),
    };
    while handle.propose(Caller::Node, command.clone()).await.is_err() {
        sleep(Duration::from_millis(500)).await;
    }
}
