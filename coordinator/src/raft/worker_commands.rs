//! Restricts the requests accepted from workers, which can be less trusted machines such as
//! laptops.

use std::collections::BTreeMap;

use catalog::cluster::node::Role;
use catalog::{Catalog, Rejection};
use protocol::cluster::format_level::Only;
use protocol::cluster::raft::Kind;
use protocol::codec;
use protocol::id::NodeId;

use super::handle::{Consensus, Handle};
use super::membership;

impl Handle {
    fn is_worker(&self, node: NodeId) -> bool {
        let role = |catalog: &Catalog| catalog.node(node).map(|node| node.role);
        self.read(role) == Some(Role::Worker)
    }

    /// Rejects requests that a worker has no reason to send, since it neither leads nor votes. Once
    /// the cluster has users, a worker can't manage the cluster either.
    pub(super) fn check_worker(&self, from: NodeId, kind: Kind) -> Result<(), String> {
        let is_allowed = match kind {
            Kind::Propose | Kind::ReadIndex | Kind::OwnWork => true,
            Kind::Change | Kind::RaiseLevel | Kind::RestartNode => !self.read(Catalog::has_people),
            _ => self.may_vote(from),
        };
        if is_allowed || !self.is_worker(from) {
            return Ok(());
        }
        Err(format!("node {from} is a worker and can only render"))
    }

    /// Whether `node` could be a voter, even though the catalogue lists it as a worker. While this
    /// node has no contact with a majority, it may have missed a promotion, so it must accept any
    /// node's Raft requests to catch up.
    fn may_vote(&self, node: NodeId) -> bool {
        let is_voter = |consensus: &Consensus| membership::voters(&consensus.raft).contains(&node);
        !self.has_majority() || self.consensus().is_some_and(is_voter)
    }

    /// Removes the commands that a worker has no permission for: anything beyond submitting its own
    /// results. Returns the rejections by their original index in `commands`.
    pub(super) fn take_forbidden(
        &self,
        from: NodeId,
        commands: &mut Vec<Vec<u8>>,
    ) -> BTreeMap<usize, Rejection> {
        let mut forbidden = BTreeMap::new();
        if !self.read(Catalog::has_people) || !self.is_worker(from) {
            return forbidden;
        }
        let name = self.read(|catalog| catalog.node(from).map(|node| node.name.clone()));
        let why = format!(
            "node {} is a worker, which only renders; use another node",
            name.unwrap_or_default()
        );
        let mut position = 0;
        commands.retain(|command| {
            let request = codec::decode::<catalog::Request>(command);
            let is_allowed = request
                .is_ok_and(|request| self.read(|catalog| catalog.can_propose(from, &request)));
            if !is_allowed {
                forbidden.insert(position, Rejection::Denied(Only(why.clone())));
            }
            position += 1;
            is_allowed
        });
        forbidden
    }
}
