//! Tests recovery from the loss of two of three nodes.
//!
//! The remaining node starts a new cluster with everything that was acknowledged.

use std::collections::BTreeSet;

use coordinator::raft::{Backup, NoPeers, open};
use protocol::id::NodeId;
use tempfile::TempDir;

use super::{Cluster, PATIENT, ids, options, propose_with_retry};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_of_three_nodes_recovers_everything_acknowledged() {
    let mut cluster = Cluster::of_three(PATIENT).await;
    let leader = cluster.leader().await;
    let mut followers = (1..=3).filter(|&id| NodeId(id) != leader);
    let (first, left) = (
        followers.next().expect("two"),
        followers.next().expect("two"),
    );
    // Kill the first follower, so that every later commit needs the follower that will survive.
    cluster.kill(first).await;
    let acknowledged: BTreeSet<u64> = (100..150).collect();
    for &id in &acknowledged {
        propose_with_retry(&cluster.at(leader.0), id).await;
    }
    // The remaining node may not know yet that the last entries are committed.
    cluster.kill(leader.0).await;
    let folder = cluster.kill(left).await;

    let stopped = Backup::of_stopped(options(folder.path(), NodeId(left))).await;
    let stopped = stopped.expect("it does not run");
    assert_eq!(stopped.voters, (1..=3).map(NodeId).collect());
    assert_eq!(stopped.members.len(), 3);
    let nodes = stopped.backup.catalog.nodes().map(|node| node.id.0);
    assert!(nodes.collect::<BTreeSet<_>>().is_superset(&acknowledged));

    let new = TempDir::new().expect("a folder");
    stopped
        .backup
        .found(&options(new.path(), NodeId(1)))
        .expect("empty");
    let (handle, _service) = open(options(new.path(), NodeId(1)), NoPeers)
        .await
        .expect("opens");
    assert!(handle.is_leader());
    propose_with_retry(&handle, 200).await;
    // The old nodes are not members of the new cluster.
    assert_eq!(ids(&handle), BTreeSet::from([200]));
    handle.shutdown().await;
}
