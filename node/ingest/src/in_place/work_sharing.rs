//! Shares the work on a folder among the nodes that can read it.

use catalog::cluster::node::Role;
use coordinator::raft::Handle;
use node_cluster::node_status::Table;
use protocol::id::{NodeId, VideoId};
use protocol::time::{Span, Timestamp};
use tokio::sync::watch;

/// A node that has not reported for this long is considered down.
const FRESH_FOR: Span = Span::from_secs(30);

#[derive(Debug, Clone)]
pub(super) struct Sharding {
    pub(super) folder: String,
    pub(super) catalog: Handle,
    pub(super) statuses: watch::Receiver<Table>,
}

/// The shard of the videos that this node works on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Shard {
    position: u128,
    nodes: u128,
}

impl Shard {
    pub(super) fn has(self, video: VideoId) -> bool {
        video.as_uuid().as_u128() % self.nodes == self.position
    }

    /// Whether this node is the one that lists the files.
    pub(super) fn is_first(self) -> bool {
        self.position == 0
    }
}

impl Sharding {
    /// Whether `node` is this node or has reported recently.
    pub(super) fn is_up(&self, node: NodeId, now: Timestamp) -> bool {
        let reported_at = self.statuses.borrow().get(&node).map(|report| report.at);
        node == self.catalog.node() || reported_at.is_some_and(|at| now.since(at) < FRESH_FOR)
    }

    /// Whether a node that can read the folder is accepting jobs.
    pub(super) fn has_renderer(&self, now: Timestamp) -> bool {
        let me = self.catalog.node();
        let table = self.statuses.borrow().clone();
        let is_available = |id: &NodeId| {
            table.get(id).map_or(*id == me, |report| {
                now.since(report.at) < FRESH_FOR && report.rest.is_none()
            })
        };
        self.catalog.read(|catalog| {
            let nodes = catalog.folder(&self.folder).map(|folder| &folder.nodes);
            let mut nodes = nodes.into_iter().flatten();
            nodes.any(|id| {
                let node = catalog.node(*id);
                node.is_some_and(|node| node.slots > 0 && !node.draining) && is_available(id)
            })
        })
    }

    /// This node's shard. `None` if it cannot read the folder or is a worker node.
    pub(super) fn share(&self, now: Timestamp) -> Option<Shard> {
        let me = self.catalog.node();
        let nodes: Vec<NodeId> = self.catalog.read(|catalog| {
            let nodes = catalog.folder(&self.folder).map(|folder| &folder.nodes);
            let nodes = nodes.into_iter().flatten().copied();
            let is_able = |id: &NodeId| {
                let node = catalog.node(*id);
                node.is_some_and(|node| node.role != Role::Worker) && self.is_up(*id, now)
            };
            nodes.filter(is_able).collect()
        });
        let position = nodes.iter().position(|id| *id == me)?;
        Some(Shard {
            position: position as u128,
            nodes: nodes.len() as u128,
        })
    }
}
