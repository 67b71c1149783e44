//! Tests which requests the leader accepts from a worker, and workers without a replica.

use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::access::users::{CreateUser, UserCommand};
use catalog::cluster::node::{Node, Role};
use catalog::cluster::pool::{Departure, PoolCommand};
use catalog::{Command, Rejection, Reply};
use coordinator::raft::{Error, Eviction, Handle, Peer, RemoteOptions, open_remote};
use protocol::cluster::raft::{Answer, Kind, Request};
use protocol::format_level::{FormatLevels, Version};
use protocol::id::{BlobHash, NodeId, UserId};
use protocol::time::Timestamp;
use testkit::cluster::voter;
use testkit::commands;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::{Cluster, PATIENCE, PATIENT, Wire, announce, eventually};

fn announced(id: u64, role: Role) -> Command {
    let Command::AnnounceNode { node } = announce(id) else {
        unreachable!("it announces a node");
    };
    let version = Version {
        program: "0.2.0".to_owned(),
        levels: FormatLevels::OWN,
    };
    commands::announce(Node {
        role,
        version: version.to_string(),
        ..*node
    })
}

fn administrator(number: u64) -> Command {
    Command::Users(UserCommand::CreateUser(CreateUser {
        user: UserId::derived(Timestamp::from_millis(1), number, 0),
        name: format!("admin {number}"),
        is_admin: true,
        ..Default::default()
    }))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_worker_hands_in_results_and_nothing_else() {
    let mut cluster = Cluster::new(10_000, PATIENT).await;
    cluster.start(2).await;
    cluster.add_learner(2).await;
    let (leader, worker) = (cluster.at(1), cluster.at(2));
    for (id, role) in [(1, Role::Voter), (2, Role::Worker)] {
        leader
            .propose(Caller::Node, announced(id, role))
            .await
            .expect("announced");
    }
    eventually("the catalogue", || async {
        worker.level() == leader.level()
    })
    .await;

    // Until the first user exists, any client that can reach a node has full access.
    let first = worker.propose(Caller::Node, administrator(1)).await;
    first.expect("the first administrator");
    let second = worker.propose(Caller::Node, administrator(2)).await;
    assert!(
        matches!(second, Err(Error::Rejected(Rejection::Denied(_)))),
        "{second:?}"
    );
    let again = worker
        .propose(Caller::Node, announced(2, Role::Worker))
        .await;
    again.expect("it announces itself at every start");
    let other = worker
        .propose(Caller::Node, announced(1, Role::Worker))
        .await;
    assert!(other.is_err(), "another node");
    // If an allowed and a forbidden command are forwarded in one batch, only the forbidden one is
    // rejected.
    for _ in 0..20 {
        let own = worker.propose(Caller::Node, announced(2, Role::Worker));
        let (own, other) = tokio::join!(own, worker.propose(Caller::Node, administrator(2)));
        own.expect("results are taken whatever else is asked");
        assert!(other.is_err());
    }
    for kind in [Kind::Append, Kind::Vote, Kind::Change, Kind::Quarantine] {
        let body = Vec::new();
        let answer = leader.answer(NodeId(2), Request { kind, body }).await;
        let is_refused = matches!(&answer, Answer::Failed(why) if why.contains("worker"));
        assert!(is_refused, "{kind:?}: {answer:?}");
    }
}

/// A cluster of one voter, at the newest format level and without users.
async fn newest_cluster() -> Cluster {
    let cluster = Cluster::new(10_000, PATIENT).await;
    let leader = cluster.at(1);
    let version = Version {
        program: "0.2.0".to_owned(),
        levels: FormatLevels::OWN,
    };
    let node = Node {
        version: version.to_string(),
        address: "node-1".to_owned(),
        ..voter(NodeId(1))
    };
    leader.announce(node).await.expect("announced");
    cluster
}

/// Like [`connect_remote`], and waits for the first update.
async fn start_remote(cluster: &Cluster, node: NodeId, started_ms: i64) -> Handle {
    let handle = connect_remote(cluster, node, started_ms);
    eventually("the first update", || {
        std::future::ready(handle.has_caught_up())
    })
    .await;
    handle
}

/// Starts a worker without a replica, whose clock shows `started_ms`.
pub(super) fn connect_remote(cluster: &Cluster, node: NodeId, started_ms: i64) -> Handle {
    let options = RemoteOptions {
        node,
        cluster: None,
        clock: Arc::new(move || Timestamp::from_millis(started_ms)),
        contacts: vec![Peer {
            node: NodeId(1),
            address: "node-1".to_owned(),
        }],
        remember: Arc::new(|_: &[Peer]| {}),
    };
    let wire = Wire {
        net: Arc::clone(&cluster.net),
        from: node,
    };
    let (handle, service) = open_remote(options, wire);
    tokio::spawn(service.run(CancellationToken::new()));
    handle
}

fn thin_worker(id: NodeId, name: &str) -> Node {
    Node {
        name: name.to_owned(),
        role: Role::Worker,
        no_replica: true,
        ..voter(id)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clone_of_a_running_worker_is_evicted_but_a_restart_is_not() {
    let (cluster, id) = (newest_cluster().await, NodeId(2));
    let first = start_remote(&cluster, id, 1).await;
    first
        .announce(thin_worker(id, "first"))
        .await
        .expect("announced");
    let clone = start_remote(&cluster, id, 2).await;
    clone
        .announce(thin_worker(id, "clone"))
        .await
        .expect("announced");
    let evicted = async {
        tokio::select! {
            why = first.evicted() => panic!("the first process was evicted: {why}"),
            why = clone.evicted() => why,
        }
    };
    let why = timeout(PATIENCE, evicted).await.expect("evicted");
    let name = "first".to_owned();
    assert_eq!(why, Eviction::Cloned { node: id, name });

    // Neither process watches its record any more, as if both had exited.
    let restarted = start_remote(&cluster, id, 3).await;
    let stays = || timeout(Duration::from_millis(250), restarted.evicted());
    stays().await.expect_err("it has not announced itself yet");
    restarted
        .announce(thin_worker(id, "renamed"))
        .await
        .expect("announced");
    stays().await.expect_err("it is the only process");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pool_worker_is_restricted_without_users_and_learns_of_its_removal() {
    let cluster = newest_cluster().await;
    let (leader, token) = (cluster.at(1), BlobHash::of(b"token"));
    let pool = |command| Command::Pool(command);
    let create = commands::create_pool_token("night", None, token);
    leader
        .propose(Caller::Node, pool(create))
        .await
        .expect("created");
    let admit = commands::admit_worker(token, BlobHash::of(b"key"), "blade");
    let Ok(Reply::NodeAdmitted { node, .. }) = leader.propose(Caller::Node, pool(admit)).await
    else {
        panic!("not admitted");
    };
    let worker = start_remote(&cluster, node, 1).await;
    worker
        .announce(thin_worker(node, "any"))
        .await
        .expect("announced");
    let denied = worker.propose(Caller::Node, administrator(1)).await;
    assert!(
        matches!(denied, Err(Error::Rejected(Rejection::Denied(_)))),
        "{denied:?}"
    );
    for kind in [
        Kind::Vote,
        Kind::Change,
        Kind::RaiseLevel,
        Kind::RestartNode,
        Kind::Restart,
    ] {
        let body = Vec::new();
        let answer = leader.answer(node, Request { kind, body }).await;
        let is_refused = matches!(&answer, Answer::Failed(why) if why.contains("worker"));
        assert!(is_refused, "{kind:?}: {answer:?}");
    }
    let restart = leader.restart(node).await.expect_err("never restarted");
    assert!(restart.to_string().contains("pool worker"), "{restart}");

    let why = Departure::Left;
    let leave = pool(PoolCommand::RemoveWorker { node, why });
    worker.propose(Caller::Node, leave).await.expect("left");
    assert!(worker.read(|catalog| catalog.was_removed_from_pool(node)));
    assert_eq!(worker.read(|catalog| catalog.nodes().count()), 0);
}
