//! Tests which requests the leader accepts from a worker.

use catalog::access::caller::Caller;
use catalog::access::users::{CreateUser, UserCommand};
use catalog::cluster::node::{Node, Role};
use catalog::{Command, Rejection};
use coordinator::raft::Error;
use protocol::cluster::format_level::{FormatLevel, FormatLevels, Only, Version};
use protocol::cluster::raft::{Answer, Kind, Request};
use protocol::id::{NodeId, PersonId};
use protocol::time::Timestamp;

use super::{Cluster, PATIENT, announce, eventually};

fn announced(id: u64, role: Role) -> Command {
    let Command::AnnounceNode { node } = announce(id) else {
        unreachable!("it announces a node");
    };
    let version = Version {
        program: "0.2.0".to_owned(),
        levels: FormatLevels::OWN,
    };
    Command::AnnounceNode {
        node: Box::new(Node {
            role,
            version: version.to_string(),
            ..*node
        }),
    }
}

fn administrator(number: u64) -> Command {
    Command::People(Only(UserCommand::CreateUser(CreateUser {
        person: PersonId::derived(Timestamp::from_millis(1), number, 0),
        name: format!("admin {number}"),
        full_name: String::new(),
        is_admin: true,
        invitation: None,
    })))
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
    eventually("the newest level", || async {
        let next = leader.level().next().min(FormatLevel::NEWEST);
        leader.raise_level(next).await.is_ok() && worker.level() == FormatLevel::NEWEST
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
