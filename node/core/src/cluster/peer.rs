//! Identifies the node at the other end of a connection, and checks that it belongs to the cluster.

use coordinator::raft::Handle;
use node_base::authority::peers;
use protocol::id::{ClusterId, NodeId};
use quinn::Connection;
use tracing::warn;
use transport::pool::CLOSE_PEER_REFUSED;
use transport::router::peer_certificates;

/// Checks the cluster membership of peers. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Peers {
    pub cluster: ClusterId,
    pub catalog: Handle,
}

impl Peers {
    /// Returns the id of the peer. If it is not a member, closes the connection with the reason and
    /// returns `None`.
    pub fn admit(&self, connection: &Connection) -> Option<NodeId> {
        let judged = self.identify(connection);
        close_if_refused(
            connection,
            judged.and_then(|node| self.check_membership(node)),
        )
    }

    /// Whether `node`, admitted earlier on this connection, is still a member. If not, closes the
    /// connection with the reason.
    pub fn keep(&self, connection: &Connection, node: NodeId) -> bool {
        close_if_refused(connection, self.check_membership(node)).is_some()
    }

    fn identify(&self, connection: &Connection) -> Result<NodeId, String> {
        let chain = peer_certificates(connection)
            .ok_or("only cluster members can connect; join the cluster with a join token first")?;
        let (node, cluster) = peers::identify(&chain)
            .ok_or("the certificate does not contain a node ID; join the cluster again")?;
        if cluster != self.cluster {
            return Err(format!(
                "this is cluster {}, not cluster {cluster}; correct the addresses in cluster.toml",
                self.cluster
            ));
        }
        Ok(node)
    }

    fn check_membership(&self, node: NodeId) -> Result<NodeId, String> {
        // A new replica of the catalogue is still empty, so an unknown node is admitted; only one
        // that is listed as removed is refused.
        let removed = self.catalog.read(|catalog| {
            let node = catalog.node(node)?;
            node.removed_at.map(|at| (node.name.clone(), at))
        });
        match removed {
            None => Ok(node),
            Some((name, at)) => Err(format!(
                "node {node} ({name}) was removed from the cluster at {at}; move its data folder aside and join again as a new node, with a new join token"
            )),
        }
    }
}

fn close_if_refused(connection: &Connection, judged: Result<NodeId, String>) -> Option<NodeId> {
    judged
        .inspect_err(|why| {
            warn!(remote = %connection.remote_address(), "rejected a peer: {why}");
            connection.close(CLOSE_PEER_REFUSED, why.as_bytes());
        })
        .ok()
}
