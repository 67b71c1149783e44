//! Pure: decides which nodes exchange status reports, and which reports they forward.
//!
//! In a small cluster, each node sends all its reports to every other node. That traffic grows with
//! the cube of the node count, so in a large cluster only the leader forwards the reports of other
//! nodes. While there is no leader, one node at each site does.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::cluster::node::{Node, Role};
use protocol::id::NodeId;

/// Maximum number of nodes in a small cluster.
const SMALL_MAX: usize = 16;
/// Number of non-voters that each node of a large cluster measures its link to.
const NEIGHBOURS: usize = 8;

/// Another node of the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Peer {
    pub(super) id: NodeId,
    pub(super) address: String,
    pub(super) is_voter: bool,
    /// Whether it is a voter or learner at this node's site while there is no leader.
    pub(super) can_relay: bool,
}

/// Selects the peers that `me` measures its link to. `others` must be sorted by id.
///
/// In a large cluster these are the voters, whose clocks are monitored, the possible relays, and
/// the nodes that follow `me` in a ring, so that each node is monitored by about the same number of
/// peers.
pub(super) fn measured(me: NodeId, others: Vec<Peer>) -> Vec<Peer> {
    if others.len() < SMALL_MAX {
        return others;
    }
    let (mut peers, mut ring): (Vec<_>, Vec<_>) = others
        .into_iter()
        .partition(|peer| peer.is_voter || peer.can_relay);
    let next = ring.partition_point(|peer| peer.id < me);
    ring.rotate_left(next);
    peers.extend(ring.into_iter().take(NEIGHBOURS));
    peers
}

/// Whether `node` can forward the reports of the site of `me` in place of the leader.
pub(super) fn can_relay(catalog: &Catalog, me: NodeId, node: &Node) -> bool {
    node.role != Role::Worker && catalog.node(me).is_some_and(|own| own.site == node.site)
}

/// Whether `me` forwards the reports of its site while there is no leader. That is the task of the
/// online voter or learner with the lowest id.
pub(super) fn is_relay(catalog: &Catalog, me: NodeId, is_online: impl Fn(NodeId) -> bool) -> bool {
    let candidates = catalog
        .permanent_members()
        .filter(|node| can_relay(catalog, me, node));
    let online = candidates
        .map(|node| node.id)
        .filter(|id| *id == me || is_online(*id));
    online.min() == Some(me)
}

/// Whether a node replies with all the status reports that it holds (`reports` is their number), or
/// only with its own. Nodes without a replica of the catalogue do not need the reports of other
/// nodes.
pub(super) fn forwards_all_reports(reports: usize, relays_to_asker: impl FnOnce() -> bool) -> bool {
    reports <= SMALL_MAX || relays_to_asker()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use catalog::Command;
    use catalog::access::caller::Caller;
    use coordinator::raft::Handle;

    use super::*;

    /// Returns the peers that node `me` measures in a cluster of `nodes` nodes, of which the first
    /// three are voters.
    fn measured_by(me: u64, nodes: u64) -> Vec<u64> {
        let peer = |id| Peer {
            id: NodeId(id),
            address: String::new(),
            is_voter: id <= 3,
            can_relay: false,
        };
        let others = (1..=nodes).filter(|id| *id != me).map(peer).collect();
        let peers = measured(NodeId(me), others).into_iter();
        peers.map(|peer| peer.id.0).collect()
    }

    #[tokio::test]
    async fn without_a_leader_every_node_of_a_site_reports_to_its_relay() {
        // Berlin has the voters. Lyon has the even ids from 4, and its learners are 20 and 40.
        let handle = Handle::in_memory(NodeId(1));
        for id in 1..=60 {
            let node = Box::new(Node {
                name: format!("node-{id}"),
                site: if id > 3 && id % 2 == 0 {
                    "lyon"
                } else {
                    "berlin"
                }
                .to_owned(),
                role: match id {
                    1..=3 => Role::Voter,
                    20 | 40 => Role::Learner,
                    _ => Role::Worker,
                },
                ..testkit::cluster::render_node(NodeId(id))
            });
            let announce = Command::AnnounceNode { node };
            handle.propose(Caller::Node, announce).await.unwrap();
        }
        handle.read(|catalog| {
            let lyon = || (4..=60).step_by(2).map(NodeId);
            for (dead, relay) in [(NodeId(1), NodeId(20)), (NodeId(20), NodeId(40))] {
                let alive = || lyon().filter(|id| *id != dead);
                let relays = alive().filter(|me| is_relay(catalog, *me, |id| id != dead));
                assert_eq!(relays.collect::<Vec<_>>(), [relay]);
                for me in alive().filter(|me| *me != relay) {
                    let others = catalog.permanent_members().filter(|node| node.id != me);
                    let others = others.map(|node| Peer {
                        id: node.id,
                        address: String::new(),
                        is_voter: node.role == Role::Voter,
                        can_relay: can_relay(catalog, me, node),
                    });
                    let peers = measured(me, others.collect());
                    assert!(peers.iter().any(|peer| peer.id == relay), "{me}");
                    assert!(peers.len() <= 3 + 2 + NEIGHBOURS, "{me}");
                }
            }
        });
    }

    #[test]
    fn a_small_cluster_measures_all_links() {
        assert_eq!(measured_by(16, 16), (1..16).collect::<Vec<_>>());
    }

    #[test]
    fn each_node_of_a_large_cluster_measures_few_links_and_is_watched() {
        assert_eq!(
            measured_by(297, 300),
            [1, 2, 3, 298, 299, 300, 4, 5, 6, 7, 8]
        );
        let mut watchers = BTreeMap::<u64, usize>::new();
        for to in (1..=300).flat_map(|me| measured_by(me, 300)) {
            *watchers.entry(to).or_default() += 1;
        }
        assert!((4..=300).all(|id| (8..=11).contains(&watchers[&id])));
    }
}
