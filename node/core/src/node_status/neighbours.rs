//! Pure: decides which nodes exchange status reports, and which reports they forward.
//!
//! In a small cluster, each node sends all its reports to every other node. That traffic grows with
//! the cube of the node count, so in a large cluster only the leader forwards the reports of other
//! nodes.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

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
}

/// Selects the peers that `me` measures its link to. `others` must be sorted by id.
///
/// In a large cluster these are the voters, whose clocks are monitored, and the nodes that follow
/// `me` in a ring, so that each node is monitored by about the same number of peers.
pub(super) fn measured(me: NodeId, others: Vec<Peer>) -> Vec<Peer> {
    if others.len() < SMALL_MAX {
        return others;
    }
    let (mut voters, mut ring): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|peer| peer.is_voter);
    let next = ring.partition_point(|peer| peer.id < me);
    ring.rotate_left(next);
    voters.extend(ring.into_iter().take(NEIGHBOURS));
    voters
}

/// Whether a node replies with all the status reports that it holds (`reports` is their number), or
/// only with its own. Nodes without a replica of the catalogue do not need the reports of other
/// nodes.
pub(super) fn forwards_all_reports(reports: usize, leads_the_asker: impl FnOnce() -> bool) -> bool {
    reports <= SMALL_MAX || leads_the_asker()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Returns the peers that node `me` measures in a cluster of `nodes` nodes, of which the first
    /// three are voters.
    fn measured_by(me: u64, nodes: u64) -> Vec<u64> {
        let peer = |id| Peer {
            id: NodeId(id),
            address: String::new(),
            is_voter: id <= 3,
        };
        let others = (1..=nodes).filter(|id| *id != me).map(peer).collect();
        let peers = measured(NodeId(me), others).into_iter();
        peers.map(|peer| peer.id.0).collect()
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
