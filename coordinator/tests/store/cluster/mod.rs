//! Tests several replicas in one process, over a partitioned, lossy or slow network.

mod migration;
mod recovery;
mod worker;

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::path::Path;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::{Command, Rejection, Reply};
use coordinator::raft::{
    CallError, Change, Durability, Error, Handle, Network, Options, Peer, RaftTiming, Refusal,
    Service, open,
};
use futures::future::BoxFuture;
use protocol::cluster::raft::{Answer, Kind, Request};
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, VideoId};
use protocol::time::Timestamp;
use tempfile::TempDir;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::announce;

/// Time limit far above any normal duration, so that only a failing test reaches it.
const PATIENCE: Duration = Duration::from_mins(1);

#[derive(Default)]
struct Net {
    nodes: Mutex<BTreeMap<NodeId, Handle>>,
    /// Blocked links, as sender and receiver.
    cut: Mutex<BTreeSet<(NodeId, NodeId)>>,
    /// A node that receives no requests, and so no log entries. It still gets responses to its own
    /// requests.
    deaf: Mutex<Option<NodeId>>,
    /// Every n-th request or response is lost; 0 disables loss.
    lose_every: AtomicU64,
    sent: AtomicU64,
    delay_ms: AtomicU64,
    /// Number of answered requests by kind.
    answered: Mutex<BTreeMap<Kind, u64>>,
}

impl Net {
    fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.cut.lock().expect("no panic").contains(&(from, to))
    }

    fn loses(&self) -> bool {
        let every = self.lose_every.load(Ordering::Relaxed);
        every > 0 && self.sent.fetch_add(1, Ordering::Relaxed) % every == every - 1
    }

    /// Blocks all links of `node`, in both directions.
    fn isolate(&self, node: NodeId) {
        let others: Vec<NodeId> = self
            .nodes
            .lock()
            .expect("no panic")
            .keys()
            .copied()
            .collect();
        let mut cut = self.cut.lock().expect("no panic");
        for other in others {
            cut.insert((node, other));
            cut.insert((other, node));
        }
    }

    fn heal(&self) {
        self.cut.lock().expect("no panic").clear();
    }

    fn answered(&self, kind: Kind) -> u64 {
        self.answered
            .lock()
            .expect("no panic")
            .get(&kind)
            .copied()
            .unwrap_or(0)
    }
}

#[derive(Clone)]
struct Wire {
    net: Arc<Net>,
    from: NodeId,
}

impl Network for Wire {
    /// These nodes are honest, so each one that sends a proof has the CA key.
    fn is_signed_voter(&self, _node: NodeId, _signatures: &[Vec<u8>]) -> bool {
        true
    }

    fn call(
        &self,
        peer: Peer,
        request: Request,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<Answer, CallError>> {
        let Self { net, from } = self.clone();
        let lost = || CallError::Lost("lost on the way".to_owned());
        Box::pin(async move {
            sleep(Duration::from_millis(net.delay_ms.load(Ordering::Relaxed))).await;
            let target = net.nodes.lock().expect("no panic").get(&peer.node).cloned();
            let Some(target) = target else {
                return Err(CallError::Unreachable("nobody there".to_owned()));
            };
            let is_deaf = *net.deaf.lock().expect("no panic") == Some(peer.node);
            if is_deaf || net.is_cut(from, peer.node) || net.loses() {
                return Err(lost());
            }
            let kind = request.kind;
            let answer = tokio::time::timeout(deadline, target.answer(from, request))
                .await
                .map_err(|_| lost())?;
            *net.answered
                .lock()
                .expect("no panic")
                .entry(kind)
                .or_default() += 1;
            if net.is_cut(peer.node, from) || net.loses() {
                return Err(lost());
            }
            Ok(answer)
        })
    }
}

struct Member {
    dir: TempDir,
    handle: Handle,
    running: tokio::task::JoinHandle<Result<(), Error>>,
}

struct Cluster {
    net: Arc<Net>,
    members: BTreeMap<NodeId, Member>,
    snapshot_every: u64,
    pace: RaftTiming,
    first_level: FormatLevel,
}

/// Short timeouts, so that the tests are fast.
const QUICK: RaftTiming = RaftTiming {
    heartbeat_ms: 60,
    election_min_ms: 180,
    election_max_ms: 300,
};
/// Long timeouts, so that a busy machine causes no change of leader.
const PATIENT: RaftTiming = RaftTiming {
    heartbeat_ms: 60,
    election_min_ms: 3000,
    election_max_ms: 5000,
};

fn options(dir: &Path, node: NodeId) -> Options {
    let millis = AtomicI64::new(1_795_377_600_000);
    let clock = move || Timestamp::from_millis(millis.fetch_add(1, Ordering::Relaxed));
    Options {
        address: format!("node-{node}"),
        bootstrap: node == NodeId(1),
        durability: Durability::Process,
        keep_entries: 5,
        ..Options::new(dir, node, Arc::new(clock))
    }
}

impl Cluster {
    async fn new(snapshot_every: u64, pace: RaftTiming) -> Self {
        Self::at_level(FormatLevel::NEWEST, snapshot_every, pace).await
    }

    async fn at_level(first_level: FormatLevel, snapshot_every: u64, pace: RaftTiming) -> Self {
        let mut cluster = Self {
            net: Arc::default(),
            members: BTreeMap::new(),
            snapshot_every,
            pace,
            first_level,
        };
        cluster.start(1).await;
        cluster
    }

    /// Creates a cluster of three voters.
    async fn of_three(pace: RaftTiming) -> Self {
        let mut cluster = Self::new(10_000, pace).await;
        for id in [2, 3] {
            cluster.start(id).await;
            cluster.add_learner(id).await;
            cluster.promote(id).await;
        }
        cluster
    }

    async fn start(&mut self, id: u64) {
        self.start_in(id, TempDir::new().expect("a folder")).await;
    }

    async fn start_in(&mut self, id: u64, dir: TempDir) {
        let node = NodeId(id);
        let wire = Wire {
            net: Arc::clone(&self.net),
            from: node,
        };
        let options = Options {
            snapshot_every: self.snapshot_every,
            pace: self.pace,
            first_level: self.first_level,
            ..options(dir.path(), node)
        };
        let (handle, service) = open(options, wire).await.expect("opens");
        self.net
            .nodes
            .lock()
            .expect("no panic")
            .insert(node, handle.clone());
        let running = tokio::spawn(Service::run(service, CancellationToken::new()));
        self.members.insert(
            node,
            Member {
                dir,
                handle,
                running,
            },
        );
    }

    fn at(&self, id: u64) -> Handle {
        self.members[&NodeId(id)].handle.clone()
    }

    fn any(&self) -> Handle {
        self.members.values().next().expect("some").handle.clone()
    }

    async fn add_learner(&self, id: u64) {
        let change = Change::AddLearner {
            node: NodeId(id),
            address: format!("node-{id}"),
        };
        self.change(change).await;
    }

    async fn promote(&self, id: u64) {
        self.change(Change::Promote { node: NodeId(id) }).await;
    }

    /// Makes a membership change, and retries while its conditions are not met yet. On a busy
    /// machine, a running voter can count as silent for a moment.
    async fn change(&self, change: Change) {
        eventually(&format!("{change:?}"), || async {
            match self.try_change(&change).await {
                Ok(()) => true,
                Err(
                    Refusal::NotCaughtUp { .. } | Refusal::LosesQuorum { .. } | Refusal::LastVoter,
                ) => false,
                Err(refusal) => panic!("{change:?}: {refusal}"),
            }
        })
        .await;
    }

    /// Returns the leader's decision on a membership change, and waits for it during an election.
    async fn try_change(&self, change: &Change) -> Result<(), Refusal> {
        let (handle, start) = (self.any(), Instant::now());
        loop {
            match handle.change(change.clone()).await {
                Ok(()) => return Ok(()),
                Err(
                    Error::Membership(Refusal::InProgress)
                    | Error::NotLeader { .. }
                    | Error::Timeout,
                ) => assert!(start.elapsed() < PATIENCE, "{change:?}: no decision"),
                Err(Error::Membership(refusal)) => return Err(refusal),
                Err(error) => panic!("{change:?}: {error}"),
            }
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Stops the node immediately, as `kill -9` would: nothing is handed over.
    async fn kill(&mut self, id: u64) -> TempDir {
        let node = NodeId(id);
        self.net.isolate(node);
        self.net.nodes.lock().expect("no panic").remove(&node);
        let member = self.members.remove(&node).expect("runs");
        member.handle.shutdown().await;
        member.running.abort();
        self.net.heal();
        member.dir
    }

    async fn leader(&self) -> NodeId {
        let mut found = None;
        eventually("a leader", || {
            found = self
                .members
                .iter()
                .find(|(_, member)| member.handle.is_leader())
                .map(|(&id, _)| id);
            std::future::ready(found.is_some())
        })
        .await;
        found.expect("found")
    }
}

/// Waits until `holds` returns true.
async fn eventually<F: Future<Output = bool>>(what: &str, mut holds: impl FnMut() -> F) {
    let start = Instant::now();
    while !holds().await {
        assert!(start.elapsed() < PATIENCE, "{what}: never");
        sleep(Duration::from_millis(10)).await;
    }
}

/// Repeats a proposal until it is acknowledged, which is safe because it is idempotent.
async fn propose_with_retry(handle: &Handle, id: u64) {
    eventually(&format!("node-{id} is announced"), || async {
        handle.propose(Caller::Node, announce(id)).await.is_ok()
    })
    .await;
}

fn ids(handle: &Handle) -> BTreeSet<u64> {
    handle.read(|catalog| catalog.nodes().map(|node| node.id.0).collect())
}

async fn has_all(handle: &Handle, expected: &BTreeSet<u64>) {
    eventually("all that was acknowledged", || {
        std::future::ready(ids(handle).is_superset(expected))
    })
    .await;
}

fn records(handle: &Handle) -> Vec<catalog::snapshot::Record> {
    handle.read(|catalog| catalog.records().collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_leader_is_replaced_and_no_acknowledged_write_is_lost() {
    let mut cluster = Cluster::of_three(QUICK).await;
    let acknowledged: Arc<Mutex<BTreeSet<u64>>> = Arc::default();
    let leader = cluster.leader().await;
    let (killed, stop) = (CancellationToken::new(), CancellationToken::new());
    let mut writers = Vec::new();
    for (writer, member) in (0..).zip(cluster.members.values()) {
        let (handle, stop) = (member.handle.clone(), stop.clone());
        let (acknowledged, killed) = (Arc::clone(&acknowledged), killed.clone());
        writers.push(tokio::spawn(async move {
            for id in writer * 300..(writer + 1) * 300 {
                // Keep half of the writes for the next leader, however late the first is killed.
                if id % 300 == 150 {
                    killed.cancelled().await;
                }
                if stop.is_cancelled() {
                    return;
                }
                match handle.propose(Caller::Node, announce(id)).await {
                    Ok(_) => {
                        acknowledged.lock().expect("no panic").insert(id);
                    }
                    Err(Error::Closed) => return,
                    Err(_) => sleep(Duration::from_millis(5)).await,
                }
            }
        }));
    }
    let count = || acknowledged.lock().expect("no panic").len();
    eventually("writes before", || std::future::ready(count() > 50)).await;
    cluster.kill(leader.0).await;
    let before = count();
    killed.cancel();
    eventually("writes after", || std::future::ready(count() > before + 50)).await;
    stop.cancel();
    for writer in writers {
        writer.await.expect("no panic");
    }
    assert_ne!(cluster.leader().await, leader);
    let expected = acknowledged.lock().expect("no panic").clone();
    for member in cluster.members.values() {
        has_all(&member.handle, &expected).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_accepts_writes_and_knows_the_leader() {
    let cluster = Cluster::of_three(PATIENT).await;
    let leader = cluster.leader().await;
    let follower = (1..=3)
        .find(|&id| NodeId(id) != leader)
        .map(|id| cluster.at(id))
        .expect("two follow");
    let before = cluster.net.answered(Kind::Propose);
    let reply = follower
        .propose(Caller::Node, announce(77))
        .await
        .expect("passed on");
    assert_eq!(reply, Reply::Done);
    assert!(cluster.net.answered(Kind::Propose) > before);
    // A write through this node is visible on it at once.
    assert!(ids(&follower).contains(&77));
    let video = VideoId::derived(Timestamp::from_millis(1), 1, 0);
    let refused = follower
        .propose(Caller::Node, Command::DeleteVideo { video })
        .await;
    assert!(
        matches!(refused, Err(Error::Rejected(Rejection::NotFound { .. }))),
        "{refused:?}"
    );
    cluster.members[&leader]
        .handle
        .propose(Caller::Node, announce(78))
        .await
        .expect("leads");
    follower.linearize().await.expect("up to date");
    assert!(ids(&follower).contains(&78));
    assert_eq!(follower.leader(), Some(leader));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_leader_acknowledges_nothing_and_catches_up_later() {
    let cluster = Cluster::of_three(QUICK).await;
    let old = cluster.leader().await;
    let cut_off = cluster.members[&old].handle.clone();
    propose_with_retry(&cut_off, 10).await;
    cluster.net.isolate(old);
    let lost = tokio::spawn({
        let cut_off = cut_off.clone();
        async move { cut_off.propose(Caller::Node, announce(666)).await }
    });
    let other = cluster
        .members
        .iter()
        .find(|(id, _)| **id != old)
        .map(|(_, member)| member.handle.clone())
        .expect("two voters remain");
    propose_with_retry(&other, 20).await;
    assert!(cut_off.linearize().await.is_err(), "it may be out of date");
    assert!(!ids(&cut_off).contains(&20));
    cluster.net.heal();
    has_all(&cut_off, &BTreeSet::from([10, 20])).await;
    let outcome = lost.await.expect("no panic");
    // An acknowledged write must exist. After a timeout both outcomes are valid.
    if outcome.is_ok() {
        has_all(&other, &BTreeSet::from([666])).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_that_the_local_replica_does_not_show_has_an_unknown_outcome() {
    let mut cluster = Cluster::new(10_000, PATIENT).await;
    cluster.start(2).await;
    cluster.add_learner(2).await;
    let (leader, learner) = (cluster.at(1), cluster.at(2));
    propose_with_retry(&learner, 10).await;
    *cluster.net.deaf.lock().expect("no panic") = Some(NodeId(2));
    let outcome = learner.propose(Caller::Node, announce(20)).await;
    assert!(ids(&leader).contains(&20) && !ids(&learner).contains(&20));
    assert!(matches!(outcome, Err(Error::Timeout)), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lossy_and_slow_network_only_costs_time() {
    let cluster = Cluster::of_three(QUICK).await;
    cluster.net.delay_ms.store(3, Ordering::Relaxed);
    cluster.net.lose_every.store(23, Ordering::Relaxed);
    for id in 100..140 {
        propose_with_retry(&cluster.at(1 + id % 3), id).await;
    }
    cluster.net.lose_every.store(0, Ordering::Relaxed);
    let expected: BTreeSet<u64> = (100..140).collect();
    for member in cluster.members.values() {
        has_all(&member.handle, &expected).await;
    }
    eventually("equal catalogues", || {
        let mut all = cluster.members.values().map(|m| records(&m.handle));
        let first = all.next().expect("three");
        std::future::ready(all.all(|other| other == first))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fresh_learner_gets_a_snapshot_though_chunks_are_lost() {
    let mut cluster = Cluster::new(20, QUICK).await;
    let first = cluster.at(1);
    let long = |id: u64| match announce(id) {
        Command::AnnounceNode { mut node } => {
            node.sandbox = format!("{id}").repeat(150);
            Command::AnnounceNode { node }
        }
        command => command,
    };
    // Enough data for several chunks, written in few entries.
    let writes = (1..=900).map(|id| {
        let (first, command) = (first.clone(), long(id));
        tokio::spawn(async move { first.propose(Caller::Node, command).await })
    });
    for write in writes.collect::<Vec<_>>() {
        write.await.expect("no panic").expect("room");
    }
    for id in 1000..1060 {
        first
            .propose(Caller::Node, announce(id % 900 + 1))
            .await
            .expect("leads");
    }
    first.snapshot().await.expect("written");
    cluster.start(2).await;
    cluster.net.lose_every.store(7, Ordering::Relaxed);
    cluster.add_learner(2).await;
    let learner = cluster.at(2);
    let expected = ids(&first);
    has_all(&learner, &expected).await;
    cluster.net.lose_every.store(0, Ordering::Relaxed);
    eventually("a snapshot is installed", || {
        std::future::ready(cluster.net.answered(Kind::SnapshotInstall) > 0)
    })
    .await;
    propose_with_retry(&first, 899).await;
    eventually("the same catalogue", || {
        std::future::ready(records(&learner) == records(&first))
    })
    .await;
    let members = first.members();
    let member = members.iter().find(|member| member.node == NodeId(2));
    assert!(member.is_some_and(|member| !member.voter));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_change_one_step_at_a_time_and_never_below_a_majority() {
    let mut cluster = Cluster::of_three(QUICK).await;
    let unknown = cluster
        .try_change(&Change::Promote { node: NodeId(9) })
        .await;
    assert_eq!(unknown, Err(Refusal::NotAMember { node: NodeId(9) }));
    let voter = cluster
        .try_change(&Change::Remove { node: NodeId(2) })
        .await;
    assert_eq!(voter, Err(Refusal::StillVoter { node: NodeId(2) }));

    // A node that does not respond cannot become a voter.
    cluster.add_learner(4).await;
    let absent = cluster
        .try_change(&Change::Promote { node: NodeId(4) })
        .await;
    assert!(
        matches!(absent, Err(Refusal::NotCaughtUp { .. })),
        "the node is not running"
    );
    cluster.change(Change::Remove { node: NodeId(4) }).await;

    // With one of three voters down, a second one must not be removed.
    let leader = cluster.leader().await;
    let dead = (1..=3).find(|&id| NodeId(id) != leader).expect("one");
    let other = (1..=3)
        .find(|&id| NodeId(id) != leader && id != dead)
        .expect("one");
    cluster.kill(dead).await;
    eventually("its silence is noticed", || async {
        let members = cluster.at(cluster.leader().await.0).members();
        let dead = members.iter().find(|m| m.node == NodeId(dead));
        dead.is_some_and(|dead| dead.answers == Some(false))
    })
    .await;
    let change = Change::Demote {
        node: NodeId(other),
    };
    let refused = cluster.try_change(&change).await.expect_err("refused");
    assert!(
        matches!(
            refused,
            Refusal::LosesQuorum {
                alive: 1,
                needed: 2,
                ..
            }
        ),
        "{refused}"
    );

    // The failed voter can be removed, and then even the leader, after a transfer of leadership.
    cluster.change(Change::Demote { node: NodeId(dead) }).await;
    cluster.change(Change::Remove { node: NodeId(dead) }).await;
    cluster.start(5).await;
    cluster.add_learner(5).await;
    cluster.promote(5).await;
    let leader = cluster.leader().await;
    cluster.change(Change::Demote { node: leader }).await;
    cluster.change(Change::Remove { node: leader }).await;
    let left = cluster
        .members
        .iter()
        .find(|(id, _)| **id != leader)
        .map(|(_, member)| member.handle.clone())
        .expect("two voters remain");
    propose_with_retry(&left, 42).await;
    assert!(left.members().iter().all(|member| member.node != leader));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_handed_over_when_asked() {
    let cluster = Cluster::of_three(QUICK).await;
    let leader = cluster.leader().await;
    let handle = cluster.members[&leader].handle.clone();
    eventually("another leader", || async {
        handle.transfer_leadership().await.is_ok() && !handle.is_leader()
    })
    .await;
    propose_with_retry(&handle, 5).await;
}

/// Regression: the node reported ready as soon as it knew the leader, and showed a library without
/// the changes acknowledged while it was down.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_node_is_not_ready_until_its_replica_has_caught_up() {
    let mut cluster = Cluster::of_three(QUICK).await;
    let leader = cluster.leader().await;
    let id = (1..=3).find(|&id| NodeId(id) != leader).expect("one");
    let dir = cluster.kill(id).await;
    propose_with_retry(&cluster.any(), 7).await;
    cluster.net.isolate(NodeId(id));
    cluster.start_in(id, dir).await;
    let handle = cluster.at(id);
    assert!(!handle.has_caught_up());
    cluster.net.heal();
    eventually("it has caught up", || {
        std::future::ready(handle.has_caught_up())
    })
    .await;
    assert!(ids(&handle).contains(&7));
}

/// A node whose disk was reset to an older copy must not vote as if it still had its log.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_lost_acknowledged_entries_is_stopped() {
    let mut cluster = Cluster::of_three(PATIENT).await;
    let leader = cluster.leader().await;
    let id = (1..=3).find(|&id| NodeId(id) != leader).expect("one");
    propose_with_retry(&cluster.any(), 1).await;
    let dir = cluster.kill(id).await;
    let copy = TempDir::new().expect("a folder");
    copy_all(dir.path(), copy.path());
    cluster.start_in(id, dir).await;
    let at_leader = cluster.members[&cluster.leader().await].handle.clone();
    for id in 2..20 {
        propose_with_retry(&at_leader, id).await;
    }
    eventually("its acknowledgement has arrived", || {
        let members = at_leader.members();
        let member = members.iter().find(|member| member.node == NodeId(id));
        std::future::ready(member.is_some_and(|member| member.behind == Some(0)))
    })
    .await;
    cluster.kill(id).await;
    cluster.start_in(id, copy).await;
    let member = cluster.members.remove(&NodeId(id)).expect("runs");
    let ended = tokio::time::timeout(PATIENCE, member.running).await;
    let ended = ended.expect("it stops").expect("no panic");
    assert!(matches!(ended, Err(Error::Quarantined(_))), "{ended:?}");
}

fn copy_all(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("writable");
    for entry in std::fs::read_dir(from).expect("readable") {
        let entry = entry.expect("readable");
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_all(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).expect("copied");
        }
    }
}
