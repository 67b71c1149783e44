//! Pure: decides which node writes playlists, and explains why results aren't in the origin yet.

use std::collections::BTreeMap;

use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use protocol::time::Timestamp;

use super::view::{FRESH_FOR, View};
use crate::Catalog;
use crate::cluster::node::Role;

/// The name of the problem in the status report of a node whose finished units keep failing.
pub const PUBLISHING_TASK: &str = "publishing";

/// Why a node can't publish some of its units, although its test writes succeed, as a clause.
///
/// The scheduler ignores this. A file that is too large for the origin would fail on every node, so
/// rendering it again elsewhere would never end.
pub fn publishing_failure(report: &StatusReport) -> Option<&str> {
    let mut problems = report.problems.iter();
    let failure = problems.find(|problem| problem.name == PUBLISHING_TASK)?;
    report.publish_problem.is_none().then_some(&failure.text)
}

/// The node that writes playlists: the leader, unless it can't publish and another online voter or
/// learner can.
pub fn playlist_writer(
    catalog: &Catalog,
    reports: &BTreeMap<NodeId, StatusReport>,
    leader: Option<NodeId>,
    now: Timestamp,
) -> Option<NodeId> {
    let leader = leader?;
    if reports
        .get(&leader)
        .is_none_or(|report| report.publish_problem.is_none())
    {
        return Some(leader);
    }
    let substitute = catalog.permanent_members().find(|node| {
        node.role != Role::Worker
            && reports.get(&node.id).is_some_and(|report| {
                now.since(report.at) <= FRESH_FOR && report.publish_problem.is_none()
            })
    });
    Some(substitute.map_or(leader, |node| node.id))
}

/// Explains why a finished unit, or playlists, that `holder` must publish aren't in the origin yet.
pub fn unpublished_because(view: &View, holder: NodeId, now: Timestamp) -> String {
    let Some(node) = view.nodes.get(&holder) else {
        return "The node that had the result was removed, so it will be rendered again."
            .to_owned();
    };
    let name = &node.name;
    if !node.is_fresh(now) {
        return format!(
            "Node {name} went offline before publishing; another node will take over unless it returns."
        );
    }
    let Some(problem) = &node.publish_problem else {
        return format!("Waiting for node {name} to publish to the origin.");
    };
    let problem = problem.trim_end_matches('.');
    if view.nodes.values().any(|other| other.is_publisher(now)) {
        format!(
            "Node {name} can't publish, because {problem}; another node will take over if it can."
        )
    } else {
        format!("Node {name} can't publish, because {problem}.")
    }
}
