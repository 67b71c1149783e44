//! Pure: finds the queued jobs that are waiting for disk space.

use protocol::time::Timestamp;

use super::obstacle::{Obstacle, Rules};
use super::view::{NodeView, View, WaitingJob};

/// The size of the results of the queued jobs that no node can run, and that a node could run if it
/// had more disk space.
pub fn bytes_waiting(view: &View, now: Timestamp) -> u64 {
    let rules = Rules::new(view, now);
    let is_waiting = |job: &&WaitingJob| {
        let obstacle = |node: &NodeView| rules.lasting_obstacle(node, job);
        let is_full = |node: &NodeView| matches!(obstacle(node), Some(Obstacle::DiskFull { .. }));
        view.nodes.values().all(|node| obstacle(node).is_some()) && view.nodes.values().any(is_full)
    };
    let waiting = view.waiting.values().filter(is_waiting);
    waiting.fold(0, |sum, job| sum.saturating_add(job.result_bytes.max(1)))
}
