//! Tests over QUIC on loopback that only voters can act as leaders, also for a node that lags.

use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::node::{Node, Role};
use coordinator::raft::{self, Change, Handle, Network as _, Peer};
use node_base::authority::{Identity, candidate_key};
use node_cluster::{Client, Peers, Server};
use protocol::cluster::alpn::RAFT;
use protocol::cluster::raft::{Answer, Kind, Request};
use protocol::codec;
use protocol::id::NodeId;
use tempfile::TempDir;
use testkit::{cluster::voter, commands};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use transport::{Pool, Router, Threads, endpoint};

/// Time limit far above any normal duration, so that only a failing test reaches it.
const PATIENCE: Duration = Duration::from_mins(1);

/// A node's data folder and keys.
struct Machine {
    dir: TempDir,
    identity: Arc<Identity>,
}

struct Running {
    catalog: Handle,
    client: Client,
    peer: Peer,
    stop: CancellationToken,
    service: JoinHandle<Result<(), raft::Error>>,
    _threads: Threads,
}

impl Machine {
    fn founder() -> Self {
        let dir = TempDir::new().expect("a folder");
        let identity = Arc::new(Identity::open(&dir.path().join("tls")).expect("created"));
        Self { dir, identity }
    }

    /// A machine that has joined without getting the CA key.
    fn admit(&self, id: u64) -> Self {
        let dir = TempDir::new().expect("a folder");
        let tls = dir.path().join("tls");
        let key = candidate_key(&tls).expect("a key");
        let admission = self.identity.admit(NodeId(id), &key).expect("issued");
        Identity::keep(&tls, &admission).expect("stored");

        let identity = Arc::new(Identity::open(&tls).expect("valid"));
        Self { dir, identity }
    }

    async fn start(&self) -> Running {
        let identity = &self.identity;
        let threads = Threads::start().expect("threads");
        let tls = identity.server_config(RAFT.names()).expect("valid");
        let loopback = ([127, 0, 0, 1], 0).into();
        let endpoint =
            endpoint::bind_on(&threads, loopback, tls, identity.reset_secret()).expect("a port");
        let peer = Peer {
            node: identity.node(),
            address: endpoint.local_addr().expect("bound").to_string(),
        };

        let tls = identity.peer_config(RAFT.names()).expect("valid");
        let pool = Pool::new(endpoint.clone(), tls).expect("valid");
        let (client, _) = Client::of_node(pool, Arc::clone(identity));
        let options = raft::Options {
            address: peer.address.clone(),
            bootstrap: identity.is_founder(),
            durability: raft::Durability::Process,
            threads: Some(threads.handle()),
            ..raft::Options::new(
                self.dir.path(),
                peer.node,
                Arc::new(node_base::runtime::now),
            )
        };
        let (catalog, service) = raft::open(options, client.clone()).await.expect("opens");

        let server = Server::new(Peers {
            cluster: identity.cluster(),
            catalog: catalog.clone(),
        });
        let router = Router::default().route(RAFT.names(), Arc::new(server), 16);
        let stop = CancellationToken::new();
        tokio::spawn(router.run(endpoint, stop.clone()));
        Running {
            catalog,
            client,
            peer,
            service: tokio::spawn(service.run(stop.clone())),
            stop,
            _threads: threads,
        }
    }
}

impl Running {
    async fn stop(self) {
        self.stop.cancel();
        self.service.await.expect("no panic").expect("stops");
    }

    async fn change(&self, change: Change) {
        let is_done = async || self.catalog.change(change.clone()).await.is_ok();
        eventually(&format!("{change:?}"), is_done).await;
    }

    /// Adds `other`, or updates its address, and waits until it has received a new log entry.
    async fn add(&self, other: &Self, role: Role) {
        let Peer { node, address } = other.peer.clone();
        self.change(Change::AddLearner { node, address }).await;

        let before = other.catalog.read(|catalog| catalog.node(node).cloned());
        eventually("it follows the leader", async || {
            let record = Node {
                role,
                site: other.peer.address.clone(),
                ..voter(node)
            };
            let announced = self
                .catalog
                .propose(Caller::Node, commands::announce(record));
            announced.await.is_ok()
                && other.catalog.read(|catalog| catalog.node(node).cloned()) != before
        })
        .await;
    }

    async fn send(&self, to: &Self, kind: Kind, body: Vec<u8>) -> Answer {
        let request = Request { kind, body };
        let answer = self.client.call(to.peer.clone(), request, PATIENCE).await;
        answer.expect("a response")
    }
}

async fn eventually(what: &str, holds: impl AsyncFn() -> bool) {
    let start = Instant::now();
    while !holds().await {
        assert!(start.elapsed() < PATIENCE, "{what}: never");
        sleep(Duration::from_millis(20)).await;
    }
}

/// Checks that `target` takes no leader's request from `sender`, even with another node's proof.
async fn check_refused(sender: &Running, target: &Running, signatures: &[Vec<u8>]) {
    let proof = codec::encode(&signatures.to_vec()).expect("small");
    let answer = sender.send(target, Kind::VoterProof, proof).await;
    assert!(matches!(answer, Answer::Failed(_)), "{answer:?}");

    for kind in [
        Kind::Append,
        Kind::Vote,
        Kind::PreVote,
        Kind::TransferLeader,
        Kind::SnapshotOffer,
        Kind::SnapshotChunk,
        Kind::SnapshotInstall,
        Kind::Quarantine,
        Kind::PromiseLevel,
        Kind::Restart,
    ] {
        let answer = sender.send(target, kind, Vec::new()).await;
        assert_eq!(answer, Answer::NeedsProof, "{kind:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn workers_and_learners_cannot_lead_a_new_node_or_one_without_a_majority() {
    let first = Machine::founder();
    let machines = [2, 3].map(|id| first.admit(id));
    let leader = first.start().await;
    let learner = machines[0].start().await;
    let worker = machines[1].start().await;
    let signatures = first.identity.voter_signatures();

    leader.add(&worker, Role::Worker).await;
    check_refused(&worker, &learner, &signatures).await;

    // The leader is online, and denies that the learner is a voter.
    leader.add(&learner, Role::Learner).await;
    check_refused(&learner, &worker, &signatures).await;

    leader.stop().await;
    eventually("the outage", async || !learner.catalog.has_majority()).await;
    check_refused(&worker, &learner, &signatures).await;

    learner.stop().await;
    worker.stop().await;
}

/// How a node that missed a worker's promotion comes to accept it as the leader.
#[derive(Clone, Copy, PartialEq)]
enum Proof {
    CaKey,
    KnownVoter,
}

async fn check_missed_promotion(proof: Proof) {
    let first = Machine::founder();
    let [second, third] = [2, 3].map(|id| first.admit(id));
    let founder = first.start().await;
    let (promoted, lagging) = (second.start().await, third.start().await);
    founder.add(&promoted, Role::Worker).await;
    founder.add(&lagging, Role::Learner).await;
    lagging.stop().await;

    founder.change(Change::Promote { node: NodeId(2) }).await;
    founder.change(Change::Demote { node: NodeId(1) }).await;
    let mut founder = Some(founder);
    if proof == Proof::CaKey {
        let key = first.identity.authority_key_pem().expect("it has the key");
        let kept = second.identity.keep_key(&first.identity.issuer_pem(), &key);
        kept.expect("stored");
    }
    if let Some(founder) = founder.take_if(|_| proof != Proof::KnownVoter) {
        founder.stop().await;
    }

    let lagging = third.start().await;
    promoted.add(&lagging, Role::Learner).await;
    assert_eq!(lagging.catalog.leader(), Some(NodeId(2)));

    for node in founder.into_iter().chain([lagging, promoted]) {
        node.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missed_promotion_is_accepted_while_all_known_voters_are_offline() {
    check_missed_promotion(Proof::CaKey).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_known_voter_confirms_a_promoted_node_that_lacks_the_ca_key() {
    check_missed_promotion(Proof::KnownVoter).await;
}
