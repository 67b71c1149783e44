//! Restricts the requests accepted from workers, which can be less trusted machines such as
//! laptops.

use std::collections::BTreeMap;

use catalog::cluster::node::Role;
use catalog::{Catalog, Rejection};
use protocol::cluster::raft::Kind;
use protocol::codec;
use protocol::id::NodeId;

use super::handle::{Consensus, Handle};
use super::membership;

impl Handle {
    fn is_worker(&self, node: NodeId) -> bool {
        let role = |catalog: &Catalog| catalog.node(node).map(|node| node.role);
        node.is_pool_worker() || self.read(role) == Some(Role::Worker)
    }

    /// Rejects requests that a worker has no reason to send, since it neither leads nor votes. A
    /// restricted worker or a pool worker can't manage the cluster either.
    pub(super) fn check_worker(&self, from: NodeId, kind: Kind) -> Result<(), String> {
        let is_allowed = match kind {
            Kind::Propose | Kind::ReadIndex | Kind::OwnWork | Kind::Retentions => true,
            _ if from.is_pool_worker() => false,
            Kind::IsVoter => true,
            Kind::Change | Kind::RaiseLevel | Kind::RestartNode => {
                !self.read(|catalog| catalog.restricts_worker(from))
            }
            _ => self.may_vote(from),
        };
        if is_allowed || !self.is_worker(from) {
            return Ok(());
        }
        Err(format!("node {from} is a worker and can only render"))
    }

    /// Whether `node` could be a voter, even though the catalogue lists it as a worker. While this
    /// node has no contact with a majority, it may have missed a promotion, so it leaves the decision
    /// to [`super::network::voter_proof`].
    ///
    /// Such a leader's first heartbeat restores the contact, often before the entries with its
    /// promotion have arrived. So a node that is already accepted as the leader stays accepted.
    fn may_vote(&self, node: NodeId) -> bool {
        let is_voter = |consensus: &Consensus| membership::voters(&consensus.raft).contains(&node);
        !self.has_majority()
            || self.leader() == Some(node)
            || self.consensus().is_some_and(is_voter)
    }

    /// Removes the commands that a worker has no permission for: anything beyond submitting its own
    /// results. Returns the rejections by their original index in `commands`.
    pub(super) fn take_forbidden(
        &self,
        from: NodeId,
        commands: &mut Vec<Vec<u8>>,
    ) -> BTreeMap<usize, Rejection> {
        let mut forbidden = BTreeMap::new();
        if !self.is_worker(from) {
            return forbidden;
        }
        let mut position = 0;
        commands.retain(|command| {
            // A command that can't be decoded is rejected later, with a better error.
            let is_forbidden = codec::decode::<catalog::Request>(command)
                .is_ok_and(|request| !self.read(|catalog| catalog.can_propose(from, &request)));
            if is_forbidden {
                forbidden.insert(position, self.read(|catalog| denial(catalog, from)));
            }
            position += 1;
            !is_forbidden
        });
        forbidden
    }
}

fn denial(catalog: &Catalog, worker: NodeId) -> Rejection {
    let why = if catalog.was_removed_from_pool(worker) {
        "this worker was removed from its pool".to_owned()
    } else {
        let name = catalog.node(worker).map_or("", |node| &node.name);
        format!("node {name} is a worker and can only render; connect to another node")
    };
    Rejection::Denied(why)
}
