//! Tests that a restarted node has the changes that it had applied, before it reaches a leader.

use std::time::Duration;

use catalog::access::api_token::{AccessCommand, CreateApiToken};
use catalog::{Catalog, Command};
use coordinator::raft::{Change, Handle};
use protocol::id::{BlobHash, NodeId};
use tokio::time::sleep;

use super::cluster::Cluster;
use super::random::Shared;
use super::{prepare, propose_with_retry, rename, value_of};

#[tokio::test(start_paused = true)]
async fn a_restart_undoes_no_applied_change_on_a_learner_a_follower_or_the_leader() {
    let cluster = Cluster::new(&Shared::new(1, false), false);
    cluster.form(4).await;
    cluster.change(Change::Demote { node: NodeId(4) }).await;
    prepare(&cluster).await;
    // The leader is last, so that the other voters are still followers in their turn.
    for node in [4, 3, 2, 1].map(NodeId) {
        let name = format!("token-{node}");
        let token = BlobHash::of(name.as_bytes());
        let create = Command::Access(AccessCommand::CreateToken(CreateApiToken {
            token,
            name: name.clone(),
            ..Default::default()
        }));
        let is_revoked = |catalog: &Catalog| catalog.account(&token).is_none();
        apply_on(&cluster, node, create, |catalog| !is_revoked(catalog)).await;
        let revoke = Command::Access(AccessCommand::RevokeToken { name });
        apply_on(&cluster, node, revoke, is_revoked).await;
        let restarted = power_cycle(&cluster, node).await;
        assert!(restarted.read(is_revoked), "power cut of node {node}");

        for (key, shuts_down) in [(0, false), (1, true)] {
            let is_renamed = |catalog: &Catalog| value_of(catalog, key) == Some(node.0);
            let handle = apply_on(&cluster, node, rename(key, node.0), is_renamed).await;
            if shuts_down {
                handle.shutdown().await;
            } else {
                sleep(Duration::from_millis(150)).await;
            }
            let restarted = power_cycle(&cluster, node).await;
            assert!(restarted.read(is_renamed), "node {node}, register {key}");
        }
    }
}

/// Proposes `command`, and returns at the moment when the replica of `node` shows it.
async fn apply_on(
    cluster: &Cluster,
    node: NodeId,
    command: Command,
    shows: impl Fn(&Catalog) -> bool,
) -> Handle {
    let handle = cluster.contact(node).expect("runs").handle;
    let mut changes = handle.changes();
    let proposer = cluster.clone();
    let proposal = tokio::spawn(async move { propose_with_retry(&proposer, command).await });
    while !handle.read(&shows) {
        changes.changed().await.expect("runs");
    }
    proposal.abort();
    handle
}

/// Returns the restarted node before it has received any message.
async fn power_cycle(cluster: &Cluster, node: NodeId) -> Handle {
    cluster.cut_power(node);
    cluster.start(node).await;
    cluster.contact(node).expect("starts").handle
}
