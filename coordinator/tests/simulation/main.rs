//! Deterministic cluster simulation with the real catalogue, openraft, scheduler and driver.
//!
//! A seed determines delays, message loss, partitions, crashes, power cuts that lose unsynced data,
//! and wrong clocks. Everything runs on one thread with virtual time.
//!
//! `SIMULATION_SEEDS=first..last` selects other seeds, and `SIMULATION_ALOUD=1` prints every event.
//! `make long-test ONLY=simulate` runs more seeds.

#![allow(unreachable_pub, reason = "one test program of several files")]

mod cluster;
mod confirmed_time;
mod disk;
mod farm;
mod faults;
mod history;
mod net;
mod on_demand;
mod permissions;
mod pool;
mod random;
mod replacement;
mod restart;
mod sites;
mod system;
mod work;

use catalog::access::caller::Caller;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use testkit::commands;

use catalog::cluster::format_level::RaiseLevel;
use catalog::{Catalog, Command};
use coordinator::raft::{Change, Error};
use protocol::cluster::settings::Settings;
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, UploadId, VideoId};
use protocol::time::{Span, Timestamp};
use testkit::world;
use tokio::time::{Instant, sleep, timeout};

use cluster::{Cluster, Contact};
use history::{Event, Operation, WriteOutcome};
use random::{Rng, Shared};

/// Number of registers that the clients share. The value of a register is the name of a video.
const REGISTERS: u64 = 3;
const CLIENTS: u64 = 4;
/// Duration of client requests and faults.
const BUSY: Duration = Duration::from_secs(6);
/// Time limit to finish all work after the last fault was repaired.
const PATIENCE: Duration = Duration::from_mins(2);

#[expect(
    clippy::print_stderr,
    reason = "asked for by whoever looks into a seed"
)]
pub fn tell(line: &str) {
    eprintln!("{line}");
}

/// Scenario of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scenario {
    /// All kinds of faults.
    Anything,
    /// All kinds of faults, on disks that acknowledge unsynced writes: the control run.
    DisksThatLie,
    LeaderLosesPower,
    /// Each node in turn gets a badly wrong clock, either while it is the leader or when it starts.
    WrongClock,
    /// A node restarts at a new address, which only its own configuration knows.
    AnotherAddress,
    /// Most voters are down for a while.
    LostMajority,
    /// All kinds of faults, while nodes switch between versions and the format level is raised.
    Upgrade,
    /// Like `Upgrade`, but the leader raises the format level without collecting promises: the
    /// control run.
    RaiseUnasked,
    /// All kinds of faults, while users lose their permissions and keep sending requests.
    LostPermissions,
    /// All kinds of faults, while workers without a replica render.
    OwnWork,
    /// A site accepts uploads while its link is down or flapping, and its nodes fail.
    Sites,
    /// All kinds of faults, while nodes are added, promoted, drained and removed.
    Replacement,
    /// All clocks jump together, while the nodes are running and across restarts.
    ClockJumps,
    /// Like `ClockJumps`, on a single node, whose downtime no other node can confirm.
    ClockJumpsAlone,
}

impl Scenario {
    const ALL: [Self; 14] = [
        Self::Anything,
        Self::DisksThatLie,
        Self::LeaderLosesPower,
        Self::WrongClock,
        Self::AnotherAddress,
        Self::LostMajority,
        Self::Upgrade,
        Self::RaiseUnasked,
        Self::LostPermissions,
        Self::OwnWork,
        Self::Sites,
        Self::Replacement,
        Self::ClockJumps,
        Self::ClockJumpsAlone,
    ];
}

/// Result of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Outcome {
    fingerprint: u64,
    events: u64,
    acknowledged: u64,
    /// A count that depends on the scenario. For `LostPermissions`, it is the changes that were
    /// rejected although the receiving node's replica still permitted them. For `OwnWork`, it is
    /// the units that workers rendered. For `Sites`, it is the adopted renders.
    counted: u64,
    violations: Vec<String>,
}

/// Runs a seed in a separate process. tokio counts the random generators created in a process, so
/// other runs in the same process would change the result.
fn run(seed: u64, scenario: Scenario) -> Outcome {
    let child = std::process::Command::new(std::env::current_exe().expect("this program"))
        .args([
            "one_run_in_a_process_of_its_own",
            "--exact",
            "--ignored",
            "--nocapture",
        ])
        .env(RUN, format!("{seed} {scenario:?}"))
        .stderr(std::process::Stdio::inherit())
        .output()
        .expect("this program starts");
    let output = String::from_utf8_lossy(&child.stdout);
    let after = |word: &str| {
        let lines = output
            .lines()
            .filter_map(move |line| line.strip_prefix(word));
        lines.map(str::trim).collect::<Vec<_>>()
    };
    let mut violations: Vec<String> = after("violation ").iter().map(|&v| v.to_owned()).collect();
    let numbers: Vec<u64> = after("outcome ")
        .iter()
        .flat_map(|line| line.split(' '))
        .filter_map(|number| number.parse().ok())
        .collect();
    let &[fingerprint, events, acknowledged, counted] = &numbers[..] else {
        violations.push(format!("the run broke off: {output}"));
        return Outcome {
            fingerprint: 0,
            events: 0,
            acknowledged: 0,
            counted: 0,
            violations,
        };
    };
    Outcome {
        fingerprint,
        events,
        acknowledged,
        counted,
        violations,
    }
}

/// Environment variable with the seed and the scenario for a child process.
const RUN: &str = "SIMULATION_RUN";

#[test]
#[ignore = "started by the other tests, once for each run"]
fn one_run_in_a_process_of_its_own() {
    let setting = std::env::var(RUN).expect("started by another test");
    let (seed, scenario) = setting.split_once(' ').expect("a seed and a plot");
    let seed = seed.parse().expect("a number");
    let scenario = Scenario::ALL
        .into_iter()
        .find(|known| format!("{known:?}") == scenario);
    let scenario = scenario.expect("a plot that there is");
    // Run on a new thread, so that all random numbers in tokio, openraft and hash maps derive from
    // the seed.
    let thread = std::thread::spawn(move || {
        system::seed_this_thread(seed);
        simulate(seed, scenario)
    });
    let outcome = thread.join().expect("no panic");
    // End the line that the test runner has started, so that each result is on its own line.
    println!();
    for violation in outcome.violations {
        println!("violation {violation}");
    }
    println!(
        "outcome {} {} {} {}",
        outcome.fingerprint, outcome.events, outcome.acknowledged, outcome.counted
    );
}

fn simulate(seed: u64, scenario: Scenario) -> Outcome {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .expect("a runtime");
    let verbose = std::env::var_os("SIMULATION_ALOUD").is_some();
    runtime.block_on(async {
        let shared = Shared::new(seed, verbose);
        let history = Arc::new(Mutex::new(Vec::new()));
        let counted = play(&shared, scenario, &history).await;
        let history = history.lock().expect("no panic");
        if let Some(why) = history::violation(&history) {
            shared.violation(why);
        }
        let done = |event: &&Event| !matches!(event.operation, Operation::Write { outcome, .. } if outcome != WriteOutcome::Done);
        let (fingerprint, events) = shared.fingerprint();
        Outcome {
            fingerprint,
            events,
            acknowledged: history.iter().filter(done).count() as u64,
            counted,
            violations: shared.violations(),
        }
    })
}

type History = Arc<Mutex<Vec<Event>>>;

/// Executes one run of `scenario`. Returns the value for the `counted` field of [`Outcome`].
async fn play(shared: &Shared, scenario: Scenario, history: &History) -> u64 {
    let lies = scenario == Scenario::DisksThatLie;
    let cluster = Cluster::new(shared, lies);
    let nodes = shared.chance(|c| if c.happens(250) { 5 } else { 3 });
    let nodes = match scenario {
        Scenario::Sites => 5,
        Scenario::Replacement => replacement::NODES,
        Scenario::ClockJumpsAlone => 1,
        _ => nodes,
    };
    cluster.form(nodes).await;
    prepare(&cluster).await;
    let mut counted = 0;
    match scenario {
        Scenario::LeaderLosesPower => leader_loses_power(&cluster, history).await,
        Scenario::WrongClock => wrong_clock(&cluster, history).await,
        Scenario::AnotherAddress => another_address(&cluster).await,
        Scenario::LostMajority => lost_majority(&cluster).await,
        Scenario::Upgrade => upgrade(&cluster, history, true).await,
        Scenario::RaiseUnasked => upgrade(&cluster, history, false).await,
        Scenario::LostPermissions => counted = lost_permissions(&cluster).await,
        Scenario::OwnWork => counted = own_work(&cluster, history).await,
        Scenario::Replacement => Box::pin(replacement::run(&cluster)).await,
        Scenario::ClockJumps | Scenario::ClockJumpsAlone => {
            Box::pin(confirmed_time::run(&cluster)).await;
            // The registers are unfinished uploads, which may have expired.
            return 0;
        }
        Scenario::Sites => match sites::run(&cluster).await {
            (adopted, true) => counted = adopted,
            // A video whose only copy was on the lost node can't be rendered.
            (adopted, false) => {
                stop_all(&cluster).await;
                return adopted;
            }
        },
        Scenario::Anything | Scenario::DisksThatLie => anything(&cluster, history).await,
    }
    end(&cluster, lies, history).await;
    counted
}

async fn lost_permissions(cluster: &Cluster) -> u64 {
    permissions::prepare(cluster).await;
    let end = Instant::now() + BUSY;
    let (counted, ()) = tokio::join!(permissions::run(cluster, end), faults::run(cluster, end));
    cluster.heal().await;
    counted
}

async fn anything(cluster: &Cluster, history: &History) {
    let shared = &cluster.shared;
    let end = Instant::now() + BUSY;
    let clients: Vec<_> = (0..CLIENTS)
        .map(|number| {
            let seed = shared.chance(Rng::next);
            let client = Client {
                number,
                chance: Rng::new(seed),
                cluster: cluster.clone(),
                history: Arc::clone(history),
                written: 0,
            };
            tokio::spawn(client.run(end))
        })
        .collect();
    faults::run(cluster, end).await;
    cluster.heal().await;
    for client in clients {
        client.await.expect("no panic");
    }
}

/// Keeps trying to raise the format level. This must eventually succeed, and must not stop any
/// node.
async fn upgrade(cluster: &Cluster, history: &History, asks: bool) {
    cluster.mix_versions(true);
    for id in cluster.ids() {
        cluster.kill(id);
        cluster.start(id).await;
    }
    let raising = cluster.clone();
    let raiser = tokio::spawn(async move {
        loop {
            let pause = raising.shared.chance(|c| c.millis(50..800));
            sleep(pause).await;
            let running = raising.running();
            if running.is_empty() {
                continue;
            }
            let node = raising.shared.chance(|c| *c.one_of(&running));
            let Some(contact) = raising.contact(node) else {
                continue;
            };
            let next = contact.handle.level().next().min(FormatLevel::NEWEST);
            let nodes = raising.ids().into_iter().collect();
            let raise = async {
                if asks {
                    contact.handle.raise_level(next).await
                } else {
                    let raise = Command::RaiseLevel(RaiseLevel { to: next, nodes });
                    contact.handle.propose(Caller::Node, raise).await.map(drop)
                }
            };
            let raised = contact.stop.run_until_cancelled(raise).await;
            raising.log_event(&format!("raise the level at {node}: {raised:?}"));
        }
    });
    anything(cluster, history).await;
    cluster.upgrade().await;
    let is_raised = || {
        let mut contacts = cluster.ids().into_iter().map(|id| cluster.contact(id));
        contacts.all(|contact| contact.is_some_and(|c| c.handle.level() == FormatLevel::NEWEST))
    };
    let raised = async {
        while !is_raised() {
            sleep(Duration::from_millis(200)).await;
        }
    };
    let outcome = timeout(PATIENCE, raised).await;
    raiser.abort();
    if outcome.is_err() {
        // A majority may have stopped, so there may never be a leader to write to.
        let what = "all programs support the next level, and it does not begin";
        cluster.shared.violation(what.to_owned());
        return;
    }
    write(cluster, &leader_of(cluster).await, 0, 7, history).await;
}

/// Raises the format level to the newest.
async fn raise_level(cluster: &Cluster) {
    loop {
        let leader = leader_of(cluster).await.handle;
        if leader.level() == FormatLevel::NEWEST {
            return;
        }
        if leader.raise_level(leader.level().next()).await.is_err() {
            sleep(Duration::from_millis(100)).await;
        }
    }
}

/// Injects faults while workers without a replica are killed and restarted.
async fn own_work(cluster: &Cluster, history: &History) -> u64 {
    raise_level(cluster).await;
    let workers: Vec<NodeId> = (20..24).map(NodeId).collect();
    for &id in &workers {
        cluster.start_worker(id);
    }
    let coming_and_going = async {
        loop {
            let id = cluster.shared.chance(|c| *c.one_of(&workers));
            let pause = cluster.shared.chance(|c| c.millis(500..3000));
            sleep(pause).await;
            cluster.kill_worker(id);
            sleep(pause / 4).await;
            cluster.start_worker(id);
        }
    };
    tokio::select! {
        () = anything(cluster, history) => {}
        () = coming_and_going => {}
    }
    for id in workers {
        cluster.kill_worker(id);
        cluster.start_worker(id);
    }
    cluster.rendered_by_workers()
}

/// Repeatedly cuts the leader's power at a moment when the followers have committed entries that
/// the leader has not yet written to its own disk.
async fn leader_loses_power(cluster: &Cluster, history: &History) {
    for value in 1..=8 {
        let leader = leader_of(cluster).await;
        let node = leader.handle.node();
        cluster.platter(node).slow_down(Duration::from_secs(1));
        write(cluster, &leader, 0, value, history).await;
        cluster.cut_power(node);
        cluster.start(node).await;
        sleep(Duration::from_secs(3)).await;
        read_all(cluster, history).await;
    }
}

/// With any single wrong clock, the catalogue's time must stay correct, and an upload in progress
/// must not expire.
async fn wrong_clock(cluster: &Cluster, history: &History) {
    let shared = &cluster.shared;
    // Wait until all nodes know the clocks of the others.
    sleep(Duration::from_secs(3)).await;
    for value in 1..=8 {
        let leader = leader_of(cluster).await;
        let node = leader.handle.node();
        let off_ms = shared.chance(|c| *c.one_of(&[400, -400, 1])) * 86_400_000;
        cluster.log_event(&format!("the clock of {node} is off by {off_ms} ms"));
        cluster.set_clock(node, off_ms);
        if shared.chance(|c| c.happens(500)) {
            cluster.kill(node);
            sleep(Duration::from_millis(300)).await;
            cluster.start(node).await;
        }
        sleep(Duration::from_secs(1)).await;
        write(cluster, &leader_of(cluster).await, 0, value, history).await;
        sleep(Duration::from_secs(15)).await;
        let contact = leader_of(cluster).await;
        if contact.handle.node() == node {
            shared.violation(format!("node {node} leads on with a clock that is wrong"));
        }
        write(cluster, &contact, 1, value, history).await;
        let (at, now) = (contact.handle.read(Catalog::at), cluster.now());
        if at.since(now).max(now.since(at)) > Span::from_secs(30) {
            shared.violation(format!("the catalogue's time is {at}, and it is {now}"));
        }
        if contact.handle.read(|catalog| catalog.uploads().count())
            < usize::try_from(REGISTERS).expect("a few")
        {
            shared.violation("an upload under way has lapsed".to_owned());
        }
        cluster.set_clock(node, 0);
        sleep(Duration::from_secs(5)).await;
    }
}

/// A node that the leader cannot reach any more reports its new address, and the leader must use
/// it.
async fn another_address(cluster: &Cluster) {
    let leader = leader_of(cluster).await.handle;
    let ids = cluster.ids();
    let others = ids.iter().filter(|&&id| id != leader.node());
    for (&node, address) in others.zip(["elsewhere", "farther"]) {
        cluster.kill(node);
        cluster.set_address(node, address);
        cluster.start(node).await;
        let is_recorded =
            || leader.read(|catalog| catalog.node(node).is_some_and(|n| n.address == address));
        let began = Instant::now();
        while !is_recorded() && began.elapsed() < Duration::from_secs(10) {
            sleep(Duration::from_millis(100)).await;
        }
        // Update the address in the membership, as a real leader does.
        let address = address.to_owned();
        cluster.change(Change::Move { node, address }).await;
        let moved = cluster.contact(node).expect("runs").handle;
        let is_reached = || moved.has_caught_up() && moved.leader().is_some();
        let began = Instant::now();
        while !is_reached() && began.elapsed() < Duration::from_secs(10) {
            sleep(Duration::from_secs(1)).await;
            let upload = UploadId::default();
            let nothing = Command::AbortUpload { upload };
            drop(leader.propose(Caller::Node, nothing).await);
        }
        if !is_reached() {
            let leader = leader.node();
            let what = format!("leader {leader} does not reach node {node} where it is now");
            cluster.shared.violation(what);
        }
    }
}

/// An isolated node must report that there is no leader until the others are back. An ordinary
/// change of leader must not be reported, or load balancers would react to it.
async fn lost_majority(cluster: &Cluster) {
    let shared = &cluster.shared;
    sleep(Duration::from_secs(3)).await;
    let leader = leader_of(cluster).await.handle.node();
    cluster.kill(leader);
    for _ in 0..80 {
        sleep(Duration::from_millis(50)).await;
        for id in cluster.running() {
            if cluster
                .contact(id)
                .is_some_and(|c| !c.handle.has_majority())
            {
                shared.violation(format!("node {id} missed the leader while it was replaced"));
            }
        }
    }
    cluster.start(leader).await;
    for leads in [true, false] {
        sleep(Duration::from_secs(3)).await;
        let leader = leader_of(cluster).await.handle.node();
        let ids = cluster.ids();
        let left = ids.iter().find(|&&id| (id == leader) == leads);
        let left = *left.expect("several nodes");
        for &id in ids.iter().filter(|&&id| id != left) {
            cluster.kill(id);
        }
        sleep(Duration::from_secs(7)).await;
        let alone = cluster.contact(left).expect("runs").handle;
        if let Some(leader) = alone.leader() {
            shared.violation(format!("node {left} is alone and names {leader} as leader"));
        }
        let refused = alone.propose(Caller::Node, rename(0, 1)).await;
        if !matches!(
            refused,
            Err(Error::NotLeader { leader: None } | Error::Timeout)
        ) {
            shared.violation(format!("node {left} is alone and answers {refused:?}"));
        }
        for id in ids {
            cluster.start(id).await;
        }
        sleep(Duration::from_secs(4)).await;
        if alone.leader().is_none() {
            shared.violation(format!("node {left} does not see that the others are back"));
        }
    }
}

async fn leader_of(cluster: &Cluster) -> Contact {
    loop {
        if let Some(leader) = cluster.leader() {
            return leader;
        }
        sleep(Duration::from_millis(50)).await;
    }
}

/// Runs the final checks, after all faults have been repaired.
async fn end(cluster: &Cluster, lies: bool, history: &History) {
    let shared = &cluster.shared;
    let rest = async {
        while !cluster.is_at_rest() {
            sleep(Duration::from_millis(500)).await;
        }
    };
    if timeout(PATIENCE, rest).await.is_err() && !lies {
        shared
            .violation("work is left, or the copies differ, long after all was healed".to_owned());
    }
    read_all(cluster, history).await;
    // Workers receive the last changes a moment later.
    sleep(Duration::from_secs(5)).await;
    for what in cluster.check_workers() {
        shared.violation(what);
    }
    if let Some(contact) = cluster.contact(NodeId(1)) {
        let dangling = contact
            .handle
            .read(|catalog| work::dangling(catalog, &cluster.origin));
        for what in dangling {
            shared.violation(what);
        }
    }
    stop_all(cluster).await;
}

async fn stop_all(cluster: &Cluster) {
    for id in cluster.workers() {
        cluster.kill_worker(id);
    }
    for id in cluster.ids() {
        cluster.kill(id);
    }
    sleep(Duration::from_secs(1)).await;
}

fn register(key: u64) -> VideoId {
    world::video_id(key)
}

fn rename(key: u64, value: u64) -> Command {
    commands::rename(register(key), format!("{value}.mp4"))
}

/// The value of a register is the name of its video.
fn value_of(catalog: &Catalog, key: u64) -> Option<u64> {
    let video = catalog.video(register(key))?;
    video.filename.trim_end_matches(".mp4").parse().ok()
}

/// Creates settings for short runs, and the registers.
async fn prepare(cluster: &Cluster) {
    let settings = Settings {
        lease: work::LEASE,
        retry_backoff: Span::from_millis(500),
        ..Settings::default()
    };
    propose_with_retry(cluster, Command::SetSettings { settings }).await;
    for key in 0..REGISTERS {
        let open =
            commands::open_upload(world::upload_id(key), register(key), "0.mp4", 1, NodeId(1));
        propose_with_retry(cluster, open).await;
    }
}

async fn propose_with_retry(cluster: &Cluster, command: Command) {
    loop {
        if let Some(contact) = cluster.leader() {
            match contact.handle.propose(Caller::Node, command.clone()).await {
                Ok(_) | Err(Error::Rejected(_)) => return,
                Err(_) => {}
            }
        }
        sleep(Duration::from_millis(100)).await;
    }
}

/// Reads all registers through all nodes after everything was repaired.
async fn read_all(cluster: &Cluster, history: &History) {
    for id in cluster.ids() {
        let Some(contact) = cluster.contact(id) else {
            continue;
        };
        for key in 0..REGISTERS {
            read(cluster, &contact, key, history).await;
        }
    }
}

async fn read(cluster: &Cluster, contact: &Contact, key: u64, history: &History) -> bool {
    let node = contact.handle.node();
    let began = cluster.log_event(&format!("read {key} at {node}"));
    let read = contact
        .stop
        .run_until_cancelled(contact.handle.linearize())
        .await;
    if !matches!(read, Some(Ok(()))) {
        cluster.log_event(&format!("read {key} at {node}: {read:?}"));
        return false;
    }
    let Some(saw) = contact.handle.read(|catalog| value_of(catalog, key)) else {
        cluster
            .shared
            .violation(format!("register {key} is gone at {node}"));
        return false;
    };
    let ended = cluster.log_event(&format!("read {key} at {node}: {saw}"));
    history.lock().expect("no panic").push(Event {
        key,
        began,
        ended,
        operation: Operation::Read { saw },
    });
    true
}

async fn write(
    cluster: &Cluster,
    contact: &Contact,
    key: u64,
    value: u64,
    history: &History,
) -> bool {
    let node = contact.handle.node();
    let began = cluster.log_event(&format!("write {key} {value} at {node}"));
    let proposed = contact.handle.propose(Caller::Node, rename(key, value));
    let outcome = match contact.stop.run_until_cancelled(proposed).await {
        Some(Ok(_)) => WriteOutcome::Done,
        Some(Err(Error::NotLeader { .. })) => WriteOutcome::Refused,
        Some(Err(Error::Timeout | Error::Closed | Error::Storage(_))) | None => {
            WriteOutcome::Nothing
        }
        Some(Err(error)) => {
            let what = format!("write {key} {value}: {error}");
            cluster.shared.violation(what);
            WriteOutcome::Nothing
        }
    };
    let ended = cluster.log_event(&format!("write {key} {value} at {node}: {outcome:?}"));
    history.lock().expect("no panic").push(Event {
        key,
        began,
        ended,
        operation: Operation::Write { value, outcome },
    });
    outcome == WriteOutcome::Done
}

struct Client {
    number: u64,
    chance: Rng,
    cluster: Cluster,
    history: History,
    written: u64,
}

impl Client {
    async fn run(mut self, end: Instant) {
        let mut at = None;
        while Instant::now() < end {
            let pause = self.chance.millis(1..60);
            sleep(pause).await;
            let running = self.cluster.running();
            if running.is_empty() {
                continue;
            }
            let node = *at.get_or_insert_with(|| *self.chance.one_of(&running));
            let Some(contact) = self.cluster.contact(node) else {
                at = None;
                continue;
            };
            let key = self.chance.within(0..REGISTERS);
            let fine = match self.chance.within(0..100) {
                0..5 => self.upload(&contact).await,
                5..50 => self.write(&contact, key).await,
                _ => read(&self.cluster, &contact, key, &self.history).await,
            };
            if !fine {
                at = None;
            }
        }
    }

    async fn write(&mut self, contact: &Contact, key: u64) -> bool {
        self.written += 1;
        let value = self.written * 10 + self.number + 1;
        write(&self.cluster, contact, key, value, &self.history).await
    }

    /// Uploads a file, which creates work for the cluster.
    async fn upload(&mut self, contact: &Contact) -> bool {
        self.written += 1;
        let number = self.written * 10 + self.number + 1;
        let at = Timestamp::from_millis(1);
        let upload = UploadId::derived(at, number, 7);
        let node = contact.handle.node();
        let open = commands::open_upload(
            upload,
            VideoId::derived(at, number, 7),
            format!("{number}.mov"),
            100,
            node,
        );
        let complete = commands::complete_upload(upload, world::blob(number), node);
        for command in [open, complete] {
            let done = contact
                .stop
                .run_until_cancelled(contact.handle.propose(Caller::Node, command))
                .await;
            if !matches!(done, Some(Ok(_))) {
                return false;
            }
        }
        true
    }
}

/// Runs all `seeds`, two at a time.
fn run_all(seeds: Range<u64>, scenario: Scenario) -> Vec<(u64, Outcome)> {
    let next = AtomicU64::new(seeds.start);
    let outcomes = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= seeds.end {
                        return;
                    }
                    let outcome = run(seed, scenario);
                    outcomes.lock().expect("no panic").push((seed, outcome));
                }
            });
        }
    });
    outcomes.into_inner().expect("no panic")
}

/// The seeds to run: the range in `SIMULATION_SEEDS`, or else the first `usual` seeds.
fn seeds(usual: u64) -> Range<u64> {
    let Ok(setting) = std::env::var("SIMULATION_SEEDS") else {
        return 0..usual;
    };
    let number = |text: &str| text.parse().expect("SIMULATION_SEEDS is first..last");
    let (first, last) = setting
        .split_once("..")
        .expect("SIMULATION_SEEDS is first..last");
    number(first)..number(last)
}

/// `some`, or `all` in the long tests `all-cases` and `simulate`.
fn some_or_all(some: u64, all: u64) -> u64 {
    let is_long_run = std::env::var_os("REELMESH_ALL_CASES").is_some();
    if is_long_run { all } else { some }
}

#[test]
fn whatever_breaks_nothing_acknowledged_is_lost_and_all_work_ends() {
    let outcomes = run_all(seeds(some_or_all(2, 8)), Scenario::Anything);
    let bad: Vec<_> = outcomes
        .iter()
        .filter(|(_, o)| !o.violations.is_empty())
        .collect();
    assert!(
        bad.is_empty(),
        "{bad:#?}\nrun one with SIMULATION_SEEDS=n..n+1 SIMULATION_ALOUD=1"
    );
    let acknowledged: u64 = outcomes.iter().map(|(_, o)| o.acknowledged).sum();
    // Check that the cluster did real work, because an idle cluster would pass every other check.
    assert!(
        acknowledged > 40 * outcomes.len() as u64,
        "{acknowledged} operations in all"
    );
    // Otherwise, `a_seed_gives_the_same_run_every_time` would pass with a constant fingerprint.
    for ((_, one), (_, next)) in outcomes.iter().zip(outcomes.iter().skip(1)) {
        assert_ne!(one.fingerprint, next.fingerprint);
    }
    let events: u64 = outcomes.iter().map(|(_, o)| o.events).sum();
    tell(&format!(
        "{} seeds, {acknowledged} operations acknowledged, {events} events",
        outcomes.len()
    ));
}

#[test]
fn whatever_breaks_an_upgrade_stops_no_node_and_ends() {
    let outcomes = run_all(seeds(some_or_all(2, 4)), Scenario::Upgrade);
    let bad: Vec<_> = outcomes
        .iter()
        .filter(|(_, o)| !o.violations.is_empty())
        .collect();
    assert!(bad.is_empty(), "{bad:#?}");
}

#[test]
fn a_revoked_user_changes_nothing_on_any_node() {
    let outcomes = run_all(seeds(some_or_all(4, 10)), Scenario::LostPermissions);
    let bad: Vec<_> = outcomes
        .iter()
        .filter(|(_, o)| !o.violations.is_empty())
        .collect();
    assert!(bad.is_empty(), "{bad:#?}");
    // The permission check in `apply` is only exercised if some node lags behind.
    let late: u64 = outcomes.iter().map(|(_, o)| o.counted).sum();
    assert!(late > outcomes.len() as u64, "{late} changes refused late");
    tell(&format!(
        "{} seeds, {late} changes refused late",
        outcomes.len()
    ));
}

#[test]
fn whatever_breaks_workers_know_their_own_work_and_finish_it() {
    let outcomes = run_all(seeds(2), Scenario::OwnWork);
    let bad: Vec<_> = outcomes
        .iter()
        .filter(|(_, o)| !o.violations.is_empty())
        .collect();
    assert!(bad.is_empty(), "{bad:#?}");
    let rendered: u64 = outcomes.iter().map(|(_, o)| o.counted).sum();
    assert!(rendered > outcomes.len() as u64, "{rendered} units");
}

#[test]
fn uploads_at_a_disconnected_site_arrive_exactly_once() {
    let outcomes = run_all(seeds(8), Scenario::Sites);
    let bad: Vec<_> = outcomes
        .iter()
        .filter(|(_, o)| !o.violations.is_empty())
        .collect();
    assert!(bad.is_empty(), "{bad:#?}");
    let adopted: u64 = outcomes.iter().map(|(_, o)| o.counted).sum();
    assert!(adopted >= outcomes.len() as u64 / 2, "{adopted} renders");
    tell(&format!(
        "{} seeds, {adopted} renders adopted",
        outcomes.len()
    ));
}

/// Control run for upgrades: raising the format level without collecting promises must stop nodes
/// that run an older version.
#[test]
fn a_level_that_is_raised_unasked_stops_old_nodes() {
    let found = (0..40).find(|&seed| !run(seed, Scenario::RaiseUnasked).violations.is_empty());
    assert!(found.is_some(), "40 runs, and all old nodes went on");
}

#[test]
fn a_seed_gives_the_same_run_every_time() {
    let [first, again] = [3, 3].map(|seed| run(seed, Scenario::Anything));
    assert_eq!(first, again);
}

/// Control run: the simulation must detect disks that lose acknowledged writes. Otherwise its
/// passing runs would mean nothing.
#[test]
#[ignore = "takes a minute; the long test `simulate` runs it"]
fn a_disk_that_acknowledges_too_early_is_found_out() {
    // Any seeds would do. Starting at one that is known to lose data saves time.
    let found = (8..48).find(|&seed| !run(seed, Scenario::DisksThatLie).violations.is_empty());
    assert!(
        found.is_some(),
        "40 runs on disks that lie, and nobody noticed"
    );
}

/// Regression: after a power cut, the leader resumed its old term without some entries that the
/// followers had committed. It overwrote them, which lost acknowledged writes.
#[test]
fn a_leader_that_lost_power_does_not_lead_on_in_its_old_term() {
    for seed in 0..3 {
        assert_eq!(
            run(seed, Scenario::LeaderLosesPower).violations,
            Vec::<String>::new()
        );
    }
}

/// Regression: a clock 400 days ahead shifted the catalogue's time permanently, so uploads expired
/// and no token was valid.
#[test]
fn no_single_clock_leads_the_cluster_away() {
    for seed in seeds(2) {
        assert_eq!(
            run(seed, Scenario::WrongClock).violations,
            Vec::<String>::new()
        );
    }
}

#[test]
fn only_confirmed_time_expires_the_trash() {
    for scenario in [Scenario::ClockJumpsAlone, Scenario::ClockJumps] {
        let mut outcomes = run_all(seeds(2), scenario);
        outcomes.retain(|(_, outcome)| !outcome.violations.is_empty());
        assert!(outcomes.is_empty(), "{scenario:?}: {outcomes:#?}");
    }
}

/// Regression: the node stayed unreachable until the leader was restarted, because the leader kept
/// the old address.
#[test]
fn a_node_that_listens_elsewhere_is_reached_without_a_restart_of_the_leader() {
    for seed in 0..some_or_all(2, 4) {
        assert_eq!(
            run(seed, Scenario::AnotherAddress).violations,
            Vec::<String>::new()
        );
    }
}

/// Regression: the node reported ready and named a leader that had failed.
#[test]
fn a_node_without_a_majority_names_no_leader() {
    for seed in 0..some_or_all(2, 4) {
        assert_eq!(
            run(seed, Scenario::LostMajority).violations,
            Vec::<String>::new()
        );
    }
}
