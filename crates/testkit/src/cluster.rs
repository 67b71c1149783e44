//! Node records and status reports. Change their fields with struct update syntax.

use catalog::cluster::node::{Node, Role};
use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use protocol::time::Timestamp;

/// A voter named `node-ID` with one slot, one core and no encoders.
pub fn voter(id: NodeId) -> Node {
    Node {
        id,
        name: format!("node-{}", id.0),
        role: Role::Voter,
        slots: 1,
        cpu_cores: 1,
        ..Default::default()
    }
}

/// A [`voter`] that can render: it has x264 and a full sandbox.
pub fn render_node(id: NodeId) -> Node {
    Node {
        encoders: vec!["x264enc".to_owned()],
        sandbox: "full".to_owned(),
        ..voter(id)
    }
}

/// The status report of an idle node with plenty of free memory and disk space.
pub fn status_report(node: NodeId, at: Timestamp) -> StatusReport {
    StatusReport {
        cpu_permille: 100,
        memory_total_bytes: 8 << 30,
        memory_used_bytes: 1 << 30,
        disk_total_bytes: 100 << 30,
        disk_free_bytes: 50 << 30,
        disk_reserve_bytes: 1 << 30,
        ..StatusReport::empty(node, at)
    }
}
