//! Pure: estimates how many workers each pool could use, for a farm manager to scale it.
//!
//! Pools are judged separately: a job that two pools can run counts towards both. On-demand renders
//! don't count, because they finish before a new worker could start.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use protocol::time::Timestamp;

use super::obstacle::{Rules, disk_obstacle, standing_obstacle};
use super::pool::{self, Samples};
use super::view::{NodeView, View, WaitingJob};
use crate::Catalog;
use crate::cluster::pool::Pool;
use crate::render::job::Class;

/// Assumed slots per worker while a pool has none: the default for a machine with 8 cores.
const ASSUMED_SLOTS: u64 = 5;

/// The work that is available to one pool.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Demand {
    /// Queued jobs that the pool is allowed to run.
    pub jobs_queued: u32,
    /// Busy workers, plus those that the queue could keep busy. Workers with a full disk are added,
    /// so that others are started beside them.
    pub workers_wanted: u32,
}

/// Counts of the queued jobs in a pool's projects.
#[derive(Default)]
struct Backlog {
    allowed: u64,
    /// Those that a new worker would start at once.
    startable: u64,
    /// The speech jobs among `startable`.
    speech: u64,
    /// The renders among `allowed`.
    renders: u64,
    /// The pool's workers that have disk space for none of the startable jobs.
    full: BTreeSet<NodeId>,
}

/// The demand of every pool, by name.
pub fn of_pools(
    catalog: &Catalog,
    reports: &BTreeMap<NodeId, StatusReport>,
    now: Timestamp,
) -> BTreeMap<String, Demand> {
    if catalog.pools().next().is_none() {
        return BTreeMap::new();
    }
    let view = View::of_nodes(catalog, reports, now);
    let rules = Rules::new(&view, now);
    let permanent = view
        .nodes
        .values()
        .filter(|node| node.pool.is_none() && node.publish_problem.is_none());
    let permanent_slots: u64 = permanent.clone().map(|node| free_slots(node, now)).sum();
    let speech_slots: u64 = permanent
        .filter(|node| node.speech_engine.is_some())
        .map(|node| free_slots(node, now))
        .sum();
    let renders: u64 = catalog
        .index
        .jobs
        .waiting
        .iter()
        .filter(|((class, _), _)| *class == Class::Bulk)
        .map(|(_, set)| set.len() as u64)
        .sum();
    let mut samples = Samples::default();
    let pools = catalog.pools().enumerate().map(|(position, pool)| {
        let backlog = Backlog::of(catalog, rules, &mut samples, position, pool);
        // Permanent nodes are the only ones that can take the renders that this pool can't.
        let spare = permanent_slots.saturating_sub(renders.saturating_sub(backlog.renders));
        // Spare slots without the engine can't take speech jobs.
        let speech = backlog.speech.saturating_sub(speech_slots);
        let jobs = backlog.startable.saturating_sub(spare).max(speech);
        let needed = workers_for(rules, position, jobs, &backlog.full);
        let demand = Demand {
            jobs_queued: narrow(backlog.allowed),
            workers_wanted: narrow(needed).min(pool.workers_max.unwrap_or(u32::MAX)),
        };
        (pool.name.clone(), demand)
    });
    pools.collect()
}

impl Backlog {
    fn of(
        catalog: &Catalog,
        rules: Rules<'_>,
        samples: &mut Samples,
        position: usize,
        pool: &Pool,
    ) -> Self {
        let nodes = &rules.view.nodes;
        let workers = || nodes.values().filter(|node| node.pool == Some(position));
        // Otherwise a pool without the engine would start workers that stay idle. The pool's
        // setting applies until a worker reports, so that demand doesn't drop while workers start.
        let has_engine = workers().any(|node| node.speech_engine.is_some())
            || (pool.speech_demand && workers().all(|node| node.seen_at.is_none()));
        // New workers are expected to have the same elements as the current ones.
        let has_elements = |job: &WaitingJob| {
            let mut workers = workers().peekable();
            workers.peek().is_none() || workers.any(|node| node.missing_for(job).is_none())
        };
        let mut backlog = Self {
            full: workers().map(|node| node.id).collect(),
            ..Self::default()
        };
        let classes = Class::IN_SLOTS.into_iter();
        for class in classes.filter(|class| *class != Class::Speech || has_engine) {
            for queue in pool::queues(catalog, pool, class) {
                let (mut allowed, mut startable) = (0_u64, 0_u64);
                for job in &queue.head {
                    let like = samples.like(catalog, job, rules.now);
                    allowed += u64::from(like.pools.contains(&position));
                    // Light jobs don't justify a machine if a node with the original can run them.
                    if job.not_before <= rules.now
                        && rules.pool_obstacle(position, like).is_none()
                        && has_elements(like)
                        && (class >= Class::Bulk || !rules.holder_can_run(like))
                    {
                        startable += 1;
                        backlog
                            .full
                            .retain(|id| disk_obstacle(&nodes[id], 0, like).is_some());
                    }
                }
                // The rest of a very long queue is assumed to resemble its head.
                let scaled =
                    |count: u64| count * queue.length as u64 / queue.head.len().max(1) as u64;
                backlog.allowed += scaled(allowed);
                backlog.startable += scaled(startable);
                if class == Class::Bulk {
                    backlog.renders += scaled(allowed);
                } else if class == Class::Speech {
                    backlog.speech += scaled(startable);
                }
            }
        }
        backlog
    }
}

/// The number of workers that a pool needs to start `jobs` in addition to its running ones.
fn workers_for(rules: Rules<'_>, pool: usize, jobs: u64, full: &BTreeSet<NodeId>) -> u64 {
    let workers = || {
        rules
            .view
            .nodes
            .values()
            .filter(|node| node.pool == Some(pool))
    };
    let busy = || workers().filter(|node| node.load.total() + node.load.gpu > 0);
    let is_full = |node: &&NodeView| full.contains(&node.id);
    let usable = busy().filter(|node| !is_full(node));
    let free: u64 = usable.map(|node| free_slots(node, rules.now)).sum();
    // A worker has no slots until it has announced itself.
    let announced = || workers().filter(|node| node.slots > 0);
    let slots: u64 = announced()
        .map(|node| u64::from(node.slots) + u64::from(node.gpus.slots))
        .sum();
    let slots_each = slots.checked_div(announced().count() as u64);
    let more = jobs
        .saturating_sub(free)
        .div_ceil(slots_each.unwrap_or(ASSUMED_SLOTS));
    let idle_and_full = workers().filter(is_full).count() - busy().filter(is_full).count();
    // Limited, because the new workers may be too small for the jobs as well.
    let replaced = (idle_and_full as u64).min(more);
    let needed = busy().count() as u64 + more + replaced;
    if rules.view.pools_without_token.contains(&pool) {
        return needed.min(workers().count() as u64);
    }
    needed
}

/// The number of renders that `node` could start now.
fn free_slots(node: &NodeView, now: Timestamp) -> u64 {
    if standing_obstacle(node, now).is_some() {
        return 0;
    }
    let own = u32::from(node.slots).saturating_sub(node.load.bulk);
    u64::from(own) + u64::from(node.gpus.slots.saturating_sub(node.load.gpu))
}

fn narrow(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
