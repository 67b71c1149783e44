//! Tests that a cluster with old data migrates it, and that its services never see it.

use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use coordinator::raft::{Backup, Handle};
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use tokio::time::timeout;

use super::worker::connect_remote;
use super::{Cluster, PATIENCE, PATIENT, QUICK, announce, eventually};

/// How long a test watches for something that must not happen.
const WATCH_FOR: Duration = Duration::from_secs(1);

async fn migrate(handle: Handle) {
    let migrated = timeout(PATIENCE, handle.migrate(Arc::new(Backup::of))).await;
    migrated.expect("in time").expect("migrated");
    assert_eq!(handle.level(), FormatLevel::PREVIOUS);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_migration_needs_a_majority_but_not_every_voter() {
    let mut cluster = Cluster::at_level(FormatLevel::FIRST, 10_000, QUICK).await;
    for id in 1..=3 {
        let announced = cluster.at(1).propose(Caller::Node, announce(id)).await;
        announced.expect("announced");
    }
    for id in [2, 3] {
        cluster.start(id).await;
        cluster.add_learner(id).await;
        cluster.promote(id).await;
    }
    let (second, third) = (cluster.kill(2).await, cluster.kill(3).await);

    let first = cluster.at(1);
    let alone = timeout(WATCH_FOR, first.migrate(Arc::new(Backup::of))).await;
    assert!(alone.is_err(), "one of three voters has to wait");
    assert_eq!(first.level(), FormatLevel::FIRST);

    cluster.start_in(2, second).await;
    migrate(first).await;
    let folder = cluster.members[&NodeId(1)].dir.path();
    let backup = Backup::read(&folder.join("snap/before-upgrade.backup")).expect("saved");
    assert_eq!(backup.catalog.level(), FormatLevel::FIRST);
    assert_eq!(backup.catalog.nodes().count(), 3);

    // The voter that was offline, and a node that joins, get the result.
    cluster.start_in(3, third).await;
    migrate(cluster.at(3)).await;
    cluster.start(4).await;
    tokio::join!(migrate(cluster.at(4)), cluster.add_learner(4));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_worker_without_a_replica_ignores_an_old_catalogue() {
    let cluster = Cluster::at_level(FormatLevel::FIFTH, 10_000, PATIENT).await;
    let leader = cluster.at(1);
    eventually("a majority", || async { leader.has_majority() }).await;

    let worker = connect_remote(&cluster, NodeId(2), 0);
    tokio::time::sleep(WATCH_FOR).await;
    assert!(!worker.has_caught_up());
    assert_eq!(worker.level(), FormatLevel::PREVIOUS);

    migrate(leader).await;
    eventually("the first update", || async { worker.has_caught_up() }).await;
}
