//! Rolling restart of nodes after an upgrade, one at a time.

use std::time::Duration;

use catalog::Rejection;
use futures::future::BoxFuture;
use protocol::cluster::raft::Kind;
use protocol::id::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

use super::error::Error;
use super::handle::{Consensus, Handle};
use super::membership::unhealthy_members;
use super::network::{CallError, Peer, ask};

/// Timeout for a node to acknowledge a restart request.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(3);
/// How long a restarting node can still appear to be up.
const GONE_AFTER: Duration = Duration::from_secs(5);

impl Handle {
    /// Lists the members known to be unresponsive or lagging. Only the leader has the complete
    /// list.
    pub fn unhealthy_members(&self) -> Vec<(NodeId, String)> {
        let members = self.members();
        self.read(|catalog| unhealthy_members(catalog, &members))
    }

    /// Becomes true when the cluster wants this node to restart.
    pub fn restarts(&self) -> Option<watch::Receiver<bool>> {
        let own = self.consensus().map(|consensus| &consensus.restarts);
        let restarts = own.or_else(|| self.remote().map(|remote| &remote.restarts));
        restarts.map(watch::Sender::subscribe)
    }

    /// Restarts `node`, through the current leader. All members must be healthy.
    ///
    /// # Errors
    ///
    /// [`Error::Rejected`] names an unhealthy member.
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

/// Restarts a node. Runs on the leader.
pub(super) async fn lead(
    handle: &Handle,
    consensus: &Consensus,
    node: NodeId,
) -> Result<(), Error> {
    // Confirm that this node is still the leader. Otherwise an old and a new leader could each
    // restart a node at the same time.
    handle.linearize().await?;
    let refused = |state: String| {
        Error::Rejected(Rejection::WrongState {
            what: "a restart".to_owned(),
            state,
        })
    };
    if let Some((_, why)) = handle.unhealthy_members().into_iter().next() {
        return Err(refused(format!("not possible yet ({why})")));
    }
    {
        let mut last = consensus.last_restart.lock().expect("never poisoned");
        if last.is_some_and(|at| at.elapsed() < GONE_AFTER) {
            return Err(refused("under way on another node".to_owned()));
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
            let node = catalog.node(node).filter(|node| *node.no_replica)?;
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
