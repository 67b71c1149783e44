//! Rolling restart of nodes after an upgrade, one at a time.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::cluster::node::Role;
use catalog::{Catalog, Rejection};
use futures::future::BoxFuture;
use protocol::cluster::raft::Kind;
use protocol::id::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::error::Error;
use super::handle::{Consensus, Handle};
use super::membership::{Member, unhealthy_members};
use super::network::{CallError, Peer, ask};

/// Timeout for a node to acknowledge a restart request.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(3);
/// How long a restarting node can still appear to be up.
const GONE_AFTER: Duration = Duration::from_secs(5);

impl Handle {
    /// Lists the voters that hold up a restart, with a reason for each. Other nodes never do,
    /// because the cluster keeps its majority without them.
    pub fn restart_obstacles(&self) -> Vec<(NodeId, String)> {
        let members = self.members();
        let offline = self.offline(&members);
        self.read(|catalog| obstacles(catalog, &members, &offline))
    }

    /// Becomes true when the cluster wants this node to restart.
    pub fn restarts(&self) -> Option<watch::Receiver<bool>> {
        let own = self.consensus().map(|consensus| &consensus.restarts);
        let restarts = own.or_else(|| self.remote().map(|remote| &remote.restarts));
        restarts.map(watch::Sender::subscribe)
    }

    /// Restarts `node`, through the current leader. All voters must be healthy.
    ///
    /// # Errors
    ///
    /// [`Error::Rejected`] names an unhealthy voter.
    pub fn restart(&self, node: NodeId) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let Some(consensus) = self.consensus() else {
                return Err(Error::Storage(
                    "this node has no copy of the catalogue".to_owned(),
                ));
            };
            if self.is_leader() {
                return lead(self, consensus, node).await;
            }
            self.ask_leader(consensus, Kind::RestartNode, &node).await
        })
    }
}

fn obstacles(
    catalog: &Catalog,
    members: &[Member],
    offline: &BTreeSet<NodeId>,
) -> Vec<(NodeId, String)> {
    let is_voter = |id: NodeId| {
        members
            .iter()
            .any(|member| member.node == id && member.voter)
            || catalog
                .node(id)
                .is_some_and(|node| node.role == Role::Voter)
    };
    let mut found = unhealthy_members(catalog, members, offline);
    found.retain(|(id, _)| is_voter(*id));
    found
}

/// Restarts a node. Runs on the leader.
pub(super) async fn lead(
    handle: &Handle,
    consensus: &Consensus,
    node: NodeId,
) -> Result<(), Error> {
    // Confirm that this node is still the leader. Otherwise an old and a new leader could each
    // restart a node at the same time.
    handle.linearize().await?;
    let refused = |state: String| Error::Rejected(Rejection::wrong_state("a restart", state));
    if node.is_pool_worker() {
        return Err(refused(
            "not available for a pool worker; stop it and start a new one instead".to_owned(),
        ));
    }
    if let Some((_, why)) = handle.restart_obstacles().into_iter().next() {
        return Err(refused(format!("not possible yet: {why}")));
    }
    {
        let mut last = consensus.last_restart.lock();
        if last.is_some_and(|at| at.elapsed() < GONE_AFTER) {
            return Err(refused(
                "in progress on another node; try again when it is back".to_owned(),
            ));
        }
        *last = Some(Instant::now());
    }
    if node == handle.node() {
        consensus.restarts.send_replace(true);
        return Ok(());
    }
    let members = handle.members();
    let member = members.into_iter().find(|member| member.node == node);
    // Workers without a replica are not Raft members, so their address comes from the catalogue.
    let apart = || {
        handle.read(|catalog| {
            let node = catalog.node(node).filter(|node| node.no_replica)?;
            Some(node.address.clone())
        })
    };
    let address = member.map(|member| member.address).or_else(apart);
    let address =
        address.ok_or_else(|| refused(format!("not possible: there is no node {node}")))?;
    let peer = Peer { node, address };
    let (network, kind) = (&*consensus.network, Kind::Restart);
    let confirmed: Result<(), CallError> = ask(network, &peer, kind, &(), CONFIRMED_WITHIN).await;
    confirmed.map_err(|error| refused(format!("refused by node {node} ({error})")))
}

#[cfg(test)]
mod tests {
    use catalog::cluster::node::Node;
    use catalog::snapshot::Record;
    use testkit::cluster::voter;

    use super::*;

    #[test]
    fn only_voters_hold_up_a_restart() {
        let roles = [Role::Voter, Role::Voter, Role::Learner, Role::Worker];
        let nodes = || (1..).map(NodeId).zip(roles);
        let records = nodes().map(|(id, role)| Record::Node(Node { role, ..voter(id) }));
        let catalog = Catalog::from_records(records);
        let members = nodes().map(|(node, role)| Member {
            node,
            address: String::new(),
            voter: role == Role::Voter,
            behind: None,
            answers: None,
        });
        let members: Vec<Member> = members.collect();
        assert_eq!(
            obstacles(&catalog, &members, &[3, 4].map(NodeId).into()),
            []
        );
        assert_eq!(
            obstacles(&catalog, &members, &[2, 3, 4].map(NodeId).into()),
            [(NodeId(2), "node-2 is not responding".to_owned())]
        );
    }
}
