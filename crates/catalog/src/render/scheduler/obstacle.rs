//! Pure: decides whether a node can take a job, and if not, why.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::node_status::{Hold, PauseReason};
use protocol::cluster::throughput::Processor;
use protocol::id::NodeId;
use protocol::time::{Span, Timestamp};

use super::view::{Load, NodeView, View, WaitingJob};
use crate::render::job::{Class, Work};

/// Default for the disk space that a node keeps free, if it does not report a value.
const DISK_RESERVE_DEFAULT_BYTES: u64 = 512 << 20;
/// A node that reported within this time may just be restarting, so jobs that failed elsewhere wait
/// for it.
const RETURNS_WITHIN: Span = Span::from_secs(120);

/// Why a node cannot take a job now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Obstacle {
    Offline {
        seen_at: Option<Timestamp>,
    },
    Barred {
        until: Timestamp,
        why: String,
    },
    CannotEncode,
    /// It lacks the job's `extra_encoder`.
    CannotEncodeAv1,
    /// It can't write to the origin for this reason, and another node can take the job.
    CannotPublish(String),
    DiskFull {
        free_bytes: u64,
        needed_bytes: u64,
    },
    Draining,
    /// The job's project excludes this site.
    ExcludedSite(String),
    /// The job failed there, and another node may succeed.
    FailedThere,
    Held(Hold),
    /// Its running jobs leave too little memory.
    MemoryInUse,
    /// The job needs this GStreamer element.
    MissingElement(&'static str),
    /// The original is on external storage that the node does not mount.
    NotAtStorage,
    /// The job needs the whole catalogue, and the node has only its own work.
    NoReplica,
    NoSlots,
    NoSpeechEngine,
    Paused(PauseReason),
    Pool(PoolObstacle),
    SlotsBusy {
        busy: u32,
        slots: u32,
    },
    /// It has yet to report its encoders.
    Starting,
}

/// Why no worker of a pool can take a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PoolObstacle {
    /// The job's project excludes the pool's site.
    ExcludedSite,
    NotAllowed,
    /// The original is in-place media without a hash, so it can't be transferred yet.
    NotHashed,
    /// No online node can accept and publish the result.
    NoReceiver,
    /// None of those nodes has enough disk space for the result.
    NoRoom,
    /// No online node can send the original to a pool worker.
    NoSource,
}

/// A view at one time, with the facts about the whole cluster that every check needs.
#[derive(Clone, Copy)]
pub(super) struct Rules<'a> {
    pub view: &'a View,
    pub now: Timestamp,
    /// Whether an online voter or learner can write to the origin.
    pub has_publisher: bool,
    /// Whether pool workers can reach such a node.
    pub has_receiver: bool,
    /// The largest result for which one of these has disk space.
    receiver_room_bytes: u64,
}

impl<'a> Rules<'a> {
    pub(super) fn new(view: &'a View, now: Timestamp) -> Self {
        let publishers = || view.nodes.values().filter(|node| node.is_publisher(now));
        let receivers = || publishers().filter(|node| node.serves_pools);
        let room_bytes = |node: &NodeView| {
            let free_bytes = node.disk_free_bytes.unwrap_or(u64::MAX);
            free_bytes.saturating_sub(node.disk_reserve_bytes)
        };
        Self {
            view,
            now,
            has_publisher: publishers().next().is_some(),
            has_receiver: receivers().next().is_some(),
            receiver_room_bytes: receivers().map(room_bytes).max().unwrap_or(0),
        }
    }

    /// The online nodes that have the original of `job`.
    pub(super) fn holders(self, job: &WaitingJob) -> impl Iterator<Item = &'a NodeView> {
        let holders = job
            .copies
            .iter()
            .filter_map(move |id| self.view.nodes.get(id));
        holders.filter(move |node| node.is_fresh(self.now))
    }

    /// Whether a node with the original is online. Also true if no location is recorded.
    pub(super) fn has_source(self, job: &WaitingJob) -> bool {
        let is_unknown = job.copies.is_empty() && job.folder.is_none();
        job.parked_because.is_none() && (is_unknown || self.holders(job).next().is_some())
    }

    /// Whether a node with the original could run `job` once it has a free slot.
    pub(super) fn holder_can_run(self, job: &WaitingJob) -> bool {
        self.holders(job).any(|node| {
            self.obstacle(node, Load::default(), job, Processor::Cpu)
                .is_none()
        })
    }

    /// Like [`Self::holder_can_run`], for any node at a site that has the original.
    pub(super) fn holders_site_can_run(self, job: &WaitingJob) -> bool {
        self.view.nodes.values().any(|node| {
            self.holders(job).any(|holder| holder.site == node.site)
                && self
                    .obstacle(node, Load::default(), job, Processor::Cpu)
                    .is_none()
        })
    }

    fn excludes(self, site: &str, job: &WaitingJob) -> bool {
        is_excluded(&job.excluded_sites, site, self.holders(job))
    }

    /// Whether a node that has no trouble publishing could run `job`.
    pub(super) fn healthy_node_can_run(self, job: &WaitingJob) -> bool {
        let mut nodes = self.view.nodes.values();
        nodes.any(|node| node.publish_problem.is_none() && self.inability(node, job).is_none())
    }

    /// Why `node` cannot take `job` on `processor` in addition to `load`.
    pub(super) fn obstacle(
        self,
        node: &NodeView,
        load: Load,
        job: &WaitingJob,
        processor: Processor,
    ) -> Option<Obstacle> {
        let failed_on = |id| matches!(&job.failed, Some((Some(node), _)) if *node == id);
        // Whether another node could take the job. `or_barred` includes barred nodes, because even
        // a barred node is better than the one on which the job has just failed.
        let elsewhere = |or_barred: bool| {
            let mut others = self.view.nodes.values().filter(|other| other.id != node.id);
            others.any(|other| {
                // A viewer can't wait for a node to restart.
                let is_awaited = !job.class.is_on_demand()
                    && self.returns_soon(other)
                    && !other.lacks_engine_for(job)
                    && other.missing_for(job).is_none()
                    && !self.excludes(&other.site, job);
                (or_barred || !other.barred.contains_key(&job.work))
                    && (self.lasting_obstacle(other, job).is_none() || is_awaited)
            })
        };
        let bar = node.barred.get(&job.work);
        self.lasting_obstacle(node, job)
            .or_else(|| {
                let bar = bar.filter(|_| elsewhere(false))?;
                Some(Obstacle::Barred {
                    until: bar.until,
                    why: bar.why.clone(),
                })
            })
            .or_else(|| {
                (failed_on(node.id) && elsewhere(bar.is_some())).then_some(Obstacle::FailedThere)
            })
            .or_else(|| disk_obstacle(node, load.result_bytes, job))
            .or_else(|| busy_obstacle(node, load, job.class, processor))
            .or_else(|| memory_obstacle(node, load, job))
    }

    /// Returns a reason why `node` could not take `job` even after finishing its current jobs.
    pub(super) fn lasting_obstacle(self, node: &NodeView, job: &WaitingJob) -> Option<Obstacle> {
        self.inability(node, job).or_else(|| {
            let problem = node.publish_problem.as_ref()?;
            // Without an alternative, rendering now saves time when the origin is back.
            (self.has_publisher && self.healthy_node_can_run(job))
                .then(|| Obstacle::CannotPublish(problem.clone()))
        })
    }

    /// Like [`Self::lasting_obstacle`], for a node with `slots = 0` and a job that pools can't run.
    /// Such a node runs these jobs one at a time.
    pub(super) fn obstacle_without_slot(
        self,
        node: &NodeView,
        job: &WaitingJob,
    ) -> Option<Obstacle> {
        let with_slot = NodeView {
            slots: 1,
            ..node.clone()
        };
        self.lasting_obstacle(&with_slot, job)
    }

    /// `pool` is a position in `View::pools`.
    pub(super) fn pool_obstacle(self, pool: usize, job: &WaitingJob) -> Option<PoolObstacle> {
        if !job.pools.contains(&pool) {
            return Some(PoolObstacle::NotAllowed);
        }
        if self
            .view
            .pool_sites
            .get(pool)
            .is_some_and(|site| self.excludes(site, job))
        {
            return Some(PoolObstacle::ExcludedSite);
        }
        if !self.holders(job).any(|node| node.serves_pools) {
            return Some(PoolObstacle::NoSource);
        }
        if job.is_unread {
            return Some(PoolObstacle::NotHashed);
        }
        if !self.has_receiver {
            return Some(PoolObstacle::NoReceiver);
        }
        (job.result_bytes > self.receiver_room_bytes).then_some(PoolObstacle::NoRoom)
    }

    /// Returns a reason why `node` could not render `job`, whether or not it can publish.
    fn inability(self, node: &NodeView, job: &WaitingJob) -> Option<Obstacle> {
        if let Some(obstacle) = standing_obstacle(node, self.now) {
            return Some(obstacle);
        }
        if let Some(obstacle) = node.pool.and_then(|pool| self.pool_obstacle(pool, job)) {
            return Some(Obstacle::Pool(obstacle));
        }
        if self.excludes(&node.site, job) {
            return Some(Obstacle::ExcludedSite(node.site.clone()));
        }
        if let Some(encoder) = job.extra_encoder
            && !node.encoders.iter().any(|name| encoder.is_element(name))
        {
            return Some(Obstacle::CannotEncodeAv1);
        }
        if let Some(element) = node.missing_for(job)
            && !self.is_impossible_probe(job)
        {
            return Some(Obstacle::MissingElement(element));
        }
        if job.needs_replica && !node.has_replica {
            return Some(Obstacle::NoReplica);
        }
        if node.lacks_engine_for(job) {
            return Some(Obstacle::NoSpeechEngine);
        }
        if job.is_unread && !job.copies.contains(&node.id) {
            return Some(Obstacle::NotAtStorage);
        }
        disk_obstacle(node, 0, job)
    }

    /// Whether `job` is a probe for which every rendering node lacks an element. It runs anyway and
    /// fails, so that its video gets an error or its camera proxy, and doesn't block the queue.
    fn is_impossible_probe(self, job: &WaitingJob) -> bool {
        let is_able = |node: &NodeView| {
            node.can_encode
                && node.slots > 0
                && (node.is_fresh(self.now) || self.returns_soon(node))
                && node.pool.is_none_or(|pool| job.pools.contains(&pool))
                && node.missing_for(job).is_none()
        };
        job.work == Work::Probe && !self.view.nodes.values().any(is_able)
    }

    /// Whether `node` went offline so recently that it may just be restarting. A pool worker never
    /// returns under the same id.
    fn returns_soon(self, node: &NodeView) -> bool {
        let heard = node.seen_at.unwrap_or_default().max(self.view.leader_since);
        let is_able = !node.draining && node.can_encode && node.slots > 0 && node.rest.is_none();
        is_able
            && node.pool.is_none()
            && !node.is_fresh(self.now)
            && heard + RETURNS_WITHIN > self.now
    }
}

/// Whether a project that excludes the sites `excluded` can't be rendered at `site`. An excluded
/// site can render an original that it has while no allowed site can supply it.
pub(super) fn is_excluded<'a>(
    excluded: &BTreeSet<String>,
    site: &str,
    online_holders: impl Iterator<Item = &'a NodeView>,
) -> bool {
    if !excluded.contains(site) {
        return false;
    }
    let mut has_copy = false;
    for holder in online_holders {
        if !excluded.contains(&holder.site) {
            return true;
        }
        has_copy |= holder.site == site;
    }
    !has_copy
}

/// Returns a reason why `node` cannot take any job at all.
pub(super) fn standing_obstacle(node: &NodeView, now: Timestamp) -> Option<Obstacle> {
    if node.draining {
        return Some(Obstacle::Draining);
    }
    if !node.is_fresh(now) {
        return Some(Obstacle::Offline {
            seen_at: node.seen_at,
        });
    }
    if node.is_starting {
        return Some(Obstacle::Starting);
    }
    if !node.can_encode {
        return Some(Obstacle::CannotEncode);
    }
    if node.slots == 0 {
        return Some(Obstacle::NoSlots);
    }
    node.hold
        .map(Obstacle::Held)
        .or_else(|| node.rest.map(Obstacle::Paused))
}

/// Returns an obstacle if the job would use up the node's disk reserve. The node makes the same
/// check, and would refuse the job.
pub(super) fn disk_obstacle(
    node: &NodeView,
    promised_bytes: u64,
    job: &WaitingJob,
) -> Option<Obstacle> {
    let free_bytes = node.disk_free_bytes?;
    let original_bytes = if job.copies.is_empty() || job.copies.contains(&node.id) {
        0
    } else {
        job.source_bytes
    };
    let reserve_bytes = match node.disk_reserve_bytes {
        0 => DISK_RESERVE_DEFAULT_BYTES,
        reported => reported,
    };
    let needed_bytes = reserve_bytes
        .saturating_add(promised_bytes)
        .saturating_add(job.result_bytes)
        .saturating_add(original_bytes);
    (free_bytes < needed_bytes).then_some(Obstacle::DiskFull {
        free_bytes,
        needed_bytes,
    })
}

/// A job that is larger than the node's memory runs there alone, because estimates are generous. An
/// on-demand render doesn't wait either: it is short, and a viewer needs it.
pub(super) fn memory_obstacle(node: &NodeView, load: Load, job: &WaitingJob) -> Option<Obstacle> {
    let competes = load.memory_bytes > 0 && job.memory_bytes > 0 && !job.class.is_on_demand();
    let needed_bytes = load.memory_bytes.saturating_add(job.memory_bytes);
    (competes && needed_bytes > node.memory_for_jobs_bytes).then_some(Obstacle::MemoryInUse)
}

pub(super) fn busy_obstacle(
    node: &NodeView,
    load: Load,
    class: Class,
    processor: Processor,
) -> Option<Obstacle> {
    if let Some(slots) = class.on_demand_limit(node.slots.into()) {
        let busy = if class == Class::Requested {
            load.requested
        } else {
            load.prefetch
        };
        return (busy >= slots).then_some(Obstacle::SlotsBusy { busy, slots });
    }
    let slots = node.slots_of(processor);
    if processor == Processor::Gpu {
        let busy = load.gpu;
        return (busy >= slots).then_some(Obstacle::SlotsBusy { busy, slots });
    }
    // Each tuple holds the number of running jobs that count against a limit, the limit, and
    // whether that limit applies to the new job.
    let limits = [
        (load.bulk, slots, class >= Class::Bulk),
        (
            load.speech,
            Class::speech_limit(slots),
            class == Class::Speech,
        ),
        (load.audio, slots.div_ceil(2), class == Class::Audio),
        (load.bulk + load.audio, slots + 1, class >= Class::Audio),
        (load.total(), slots + 2, true),
    ];
    limits
        .into_iter()
        .find(|&(busy, limit, counts)| counts && busy >= limit)
        .map(|(busy, slots, _)| Obstacle::SlotsBusy { busy, slots })
}

pub(super) fn load_of(loads: &BTreeMap<NodeId, Load>, node: &NodeView) -> Load {
    loads.get(&node.id).copied().unwrap_or_default()
}
