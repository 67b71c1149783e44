//! Identifies the node at the other end of a connection, and checks that it belongs to the cluster.

use std::time::Duration;

use coordinator::raft::Handle;
use node_base::authority::peers;
use node_base::runtime::spawn;
use protocol::cluster::refusal::Refusal;
use protocol::id::{ClusterId, NodeId};
use protocol::legacy::refusal::REMOVED;
use quinn::Connection;
use tracing::{debug, warn};
use transport::router::{peer_certificates, refuse};

/// Interval between checks that a connected pool worker is still in its pool.
const RECHECK: Duration = Duration::from_millis(500);

/// Checks the cluster membership of peers. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Peers {
    pub cluster: ClusterId,
    pub catalog: Handle,
}

impl Peers {
    /// Returns the id of the peer. If it is not a member, or is a pool worker, closes the
    /// connection with the reason and returns `None`.
    pub fn admit(&self, connection: &Connection) -> Option<NodeId> {
        let judged = self.identify(connection).map_err(Refusal::Other);
        let judged = judged.and_then(|node| {
            if node.is_pool_worker() {
                return Err(Refusal::Other("pool workers can only render".to_owned()));
            }
            self.check_membership(node)
        });
        close_if_refused(connection, judged)
    }

    /// Like [`Self::admit`], but also accepts a pool worker. Its connection is closed when it is
    /// removed from its pool.
    pub fn admit_with_pool_workers(&self, connection: &Connection) -> Option<NodeId> {
        let judged = self.identify(connection).map_err(Refusal::Other);
        let judged = judged.and_then(|node| self.check_membership(node));
        let node = close_if_refused(connection, judged)?;
        if node.is_pool_worker() {
            let (peers, connection) = (self.clone(), connection.clone());
            spawn(async move {
                while connection.close_reason().is_none() && peers.keep(&connection, node) {
                    tokio::time::sleep(RECHECK).await;
                }
            });
        }
        Some(node)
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

    fn check_membership(&self, node: NodeId) -> Result<NodeId, Refusal> {
        // A new replica of the catalogue is still empty, so an unknown node is admitted; only one
        // that is listed as removed is refused.
        if node.is_pool_worker() && self.catalog.read(|it| it.was_removed_from_pool(node)) {
            return Err(Refusal::RemovedFromPool);
        }
        let removed = self.catalog.read(|catalog| {
            let node = catalog.node(node)?;
            node.removed_at.map(|at| (node.name.clone(), at))
        });
        match removed {
            None => Ok(node),
            Some((name, at)) => Err(Refusal::Removed(format!(
                "node {node} ({name}) {REMOVED} at {at}; move its data folder aside and join again as a new node, with a new join token"
            ))),
        }
    }
}

fn close_if_refused(connection: &Connection, judged: Result<NodeId, Refusal>) -> Option<NodeId> {
    judged
        .inspect_err(|why| {
            let remote = connection.remote_address();
            if *why == Refusal::RemovedFromPool {
                debug!(%remote, "closed the connection of a removed pool worker");
            } else {
                warn!(%remote, "rejected a peer: {why}");
            }
            refuse(connection, why);
        })
        .ok()
}
