//! Pure: finds the queued jobs that no node can run until an administrator acts.

use protocol::cluster::node_status::Hold;
use protocol::time::Timestamp;

use super::obstacle::{Obstacle, Rules};
use super::reason::{Forecast, explain};
use super::view::{NodeView, View, WaitingJob};

/// The blocked jobs of a view. Parked jobs are left out, because archives have their own alerts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Blocked {
    /// The size of the results of the jobs that a node could run if it had more disk space.
    pub waiting_for_space_bytes: u64,
    /// The number of the other jobs.
    pub jobs: u64,
    /// Why the first of those can't run, in full sentences.
    pub reason: Option<String>,
}

impl Blocked {
    pub fn of(view: &View, now: Timestamp) -> Self {
        let rules = Rules::new(view, now);
        let mut blocked = Self::default();

        for job in view.waiting.values() {
            let Some(obstacles) = obstacles(rules, job) else {
                continue;
            };
            let is_full = |obstacle: &Obstacle| matches!(obstacle, Obstacle::DiskFull { .. });

            if obstacles.iter().any(is_full) {
                let bytes = &mut blocked.waiting_for_space_bytes;
                *bytes = bytes.saturating_add(job.result_bytes.max(1));
            } else if !obstacles.iter().any(is_temporary) && !awaits_pool_worker(rules, job) {
                blocked.jobs += 1;
                let reason = || reasons(rules, job).join(" ");
                blocked.reason.get_or_insert_with(reason);
            }
        }
        blocked
    }
}

/// Why `node` couldn't run `job` even with free slots.
pub(super) fn idle_obstacle(
    rules: Rules<'_>,
    node: &NodeView,
    job: &WaitingJob,
) -> Option<Obstacle> {
    if node.slots == 0 && job.needs_permanent_node {
        return rules.obstacle_without_slot(node, job);
    }
    rules.lasting_obstacle(node, job)
}

/// Explains a job that no node can run.
pub(super) fn reasons(rules: Rules<'_>, job: &WaitingJob) -> Vec<String> {
    // A backoff would be given as the reason.
    let due = WaitingJob {
        due: rules.now,
        ..job.clone()
    };
    explain(rules.view, &Forecast::default(), &due, rules.now)
}

/// The obstacles of all nodes, or none if the original is unavailable; `None` if `job` can run.
fn obstacles(rules: Rules<'_>, job: &WaitingJob) -> Option<Vec<Obstacle>> {
    if job.parked_because.is_some() {
        return None;
    }
    if !rules.has_source(job) {
        return Some(Vec::new());
    }

    let nodes = rules.view.nodes.values();
    nodes.map(|node| idle_obstacle(rules, node, job)).collect()
}

/// Whether `obstacle` is a part of normal operation. Farm managers pause and resume workers.
const fn is_temporary(obstacle: &Obstacle) -> bool {
    matches!(
        obstacle,
        Obstacle::Starting | Obstacle::Paused(_) | Obstacle::Held(Hold::Paused)
    )
}

/// Whether a pool without workers can run `job` once one joins, as it does with autoscaling.
fn awaits_pool_worker(rules: Rules<'_>, job: &WaitingJob) -> bool {
    let view = rules.view;
    let has_worker = |pool| {
        let mut workers = view.nodes.values().filter(|node| node.pool == Some(pool));
        workers.any(|node| node.is_fresh(rules.now) && !node.draining)
    };

    !job.needs_permanent_node
        && job.pools.iter().any(|&pool| {
            !has_worker(pool)
                && !view.pools_without_token.contains(&pool)
                && rules.pool_obstacle(pool, job).is_none()
        })
}
