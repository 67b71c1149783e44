//! Pure: chooses the node and processor that will finish a job first.
//!
//! The estimate is the transfer time of the original over the measured link, plus the rendering
//! time at the slot's speed and the node's current load. A render stays queued if a much faster
//! slot can finish its current work and this job before any free slot could. If the free slot is at
//! a site without the original, the same applies to every slot at a site that has it. It also
//! applies to a pool worker that has already fetched the original.
//!
//! A render leaves the site that has received its video only to save [`AWAY_DELAY_MS`]. That site's
//! editors are the ones who wait for it, and its result would have to come back over the link.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use protocol::cluster::throughput::{Processor, SourceKind};
use protocol::id::{NodeId, VideoId};
use protocol::job::Priority;

use super::lease;
use super::obstacle::{Obstacle, Rules, load_of};
use super::open_slots::OpenSlots;
use super::speed::{Speed, Speeds};
use super::transfer::{CACHED_DELAY_MS, LinkUse, Transfers};
use super::view::{EncoderFamily, Load, NodeView, WaitingJob};
use crate::render::job::{Class, Estimate, Placement, SpeedBasis, Work};

/// A job waits only for a slot with at least this speed, in percent of the free slot's. The
/// measurements of equal nodes vary by less, so they all stay busy.
const WORTH_WAITING_PERCENT: u64 = 150;
/// A piece may take this long, in percent, to avoid adding an encoder family to its video.
const SAME_ENCODER_PERCENT: u64 = 125;
/// A render may finish this much later, to run at the site that has received its video.
pub(super) const AWAY_DELAY_MS: u64 = 60_000;
/// For this long, such a render also waits behind more urgent jobs and those without an estimate.
const HOME_PATIENCE_MS: u64 = 600_000;
/// The assumed remaining time of a job without an estimate, such as a probe or a poster.
const UNESTIMATED_MS: u64 = 1000;
/// Number of slots of each site, pool and processor that are estimated for a job, fastest first.
/// The nodes that have the original are always estimated too.
const SLOTS_COMPARED: usize = 8;

/// What to do with a job for which a slot is free.
pub(super) enum Choice<'a> {
    Start {
        slot: Candidate<'a>,
        runner_up: Option<Estimate>,
    },
    Wait(Wait),
}

/// A job stays queued because a busy slot will finish it sooner than the best free one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Wait {
    /// Includes the time until the slot is free.
    pub busy: Estimate,
    pub free: Estimate,
}

/// A slot that could run a job.
#[derive(Clone, Copy)]
pub(super) struct Candidate<'a> {
    pub node: &'a NodeView,
    pub processor: Processor,
    /// Whether the job's video has pieces from other encoder families only.
    pub mixes_encoders: bool,
    /// The node that would send the original, if that is at another site.
    pub remote_source: Option<NodeId>,
    /// Whether it would fetch an original that a pool worker has already fetched.
    repeats_transfer: bool,
    /// Whether it is a permanent node away from the site that has received the video.
    pub is_away: bool,
    speed: Speed,
    /// Busy slots of this processor, in permille.
    share: u64,
    /// Time until the job is finished.
    pub ms: u64,
}

/// A slot that is running a job.
struct BusySlot<'a> {
    node: &'a NodeView,
    processor: Processor,
    /// `None` if it runs something other than a render with an estimate.
    priority: Option<Priority>,
    remaining_ms: u64,
    /// Time for the queued jobs that are waiting for this slot.
    booked_ms: u64,
}

/// Jobs with the same key run at the same speeds, and compete for the same slots.
type JobKey<'a> = (Class, Work, Option<&'a SourceKind>);

/// The state of one scheduling round that choices depend on, apart from the nodes' loads.
pub(super) struct Chooser<'a> {
    rules: Rules<'a>,
    nodes: Vec<&'a NodeView>,
    /// Each node's position in `nodes`.
    indexes: BTreeMap<NodeId, usize>,
    open: BTreeMap<JobKey<'a>, OpenSlots<'a>>,
    /// The nodes that are rendering each video.
    at_work: BTreeMap<VideoId, BTreeSet<NodeId>>,
    families: BTreeMap<VideoId, BTreeSet<EncoderFamily>>,
    /// The busy slots of each of `nodes`.
    busy: Vec<Vec<BusySlot<'a>>>,
    links: LinkUse<'a>,
}

impl<'a> Chooser<'a> {
    pub(super) fn new(rules: Rules<'a>) -> Self {
        let Rules { view, now, .. } = rules;
        let mut chooser = Self {
            rules,
            nodes: view.nodes.values().collect(),
            indexes: view.nodes.keys().copied().zip(0..).collect(),
            open: BTreeMap::new(),
            at_work: BTreeMap::new(),
            families: view.families.clone(),
            busy: view.nodes.values().map(|_| Vec::new()).collect(),
            links: LinkUse::of(view),
        };
        for job in view.attempts() {
            let at_work = chooser.at_work.entry(job.video).or_default();
            at_work.insert(job.node);
            let node = view.nodes.get(&job.node);
            let Some(node) = node.filter(|_| !lease::is_expired(job, now)) else {
                continue;
            };

            if let (Class::Bulk, Some(placement)) = (job.class, job.placement) {
                // An overdue job is expected to need as long again as it is overdue, so that other
                // jobs soon stop waiting for a slot that hangs.
                let elapsed_ms = now.since(job.started_at).as_millis();
                let remaining_ms = elapsed_ms.abs_diff(placement.estimate_ms.into());
                chooser.occupy(node, placement.processor, Some(job.priority), remaining_ms);
            } else if view.takes_slot(job) && !job.class.is_on_demand() {
                chooser.occupy(node, job.processor(), None, UNESTIMATED_MS);
            }
        }
        chooser
    }

    /// Returns `None` if no slot can take `job` now.
    pub(super) fn choose(
        &mut self,
        loads: &BTreeMap<NodeId, Load>,
        job: &'a WaitingJob,
    ) -> Option<Choice<'a>> {
        let rules = self.rules;
        let speeds = self.speeds_for(loads, job);
        let estimator = Estimator {
            job,
            speeds: &speeds,
            transfers: Transfers::of(rules, job, self.at_work.get(&job.video), &self.links),
            families: self.families.get(&job.video),
        };
        let free = self.free_slots(loads, job, &estimator);
        let slot = *free.iter().min_by_key(|slot| slot.rank())?;

        if job.class == Class::Bulk {
            let accepts = |other: &Candidate<'_>| {
                let load = load_of(loads, other.node);
                let obstacle = rules.obstacle(other.node, load, job, other.processor);
                matches!(obstacle, None | Some(Obstacle::SlotsBusy { .. }))
                    && estimator.allows(other)
            };
            let is_patient =
                rules.now.since(job.due.max(job.created_at)).as_millis() < HOME_PATIENCE_MS;
            let busy = (self.busy.as_mut_slice(), self.nodes.as_slice());
            if let Some(busy) = estimator.book_faster(busy, &slot, is_patient, accepts) {
                let free = slot.estimate();
                return Some(Choice::Wait(Wait { busy, free }));
            }
        }
        let others = free
            .iter()
            .filter(|other| (other.node.id, other.processor) != (slot.node.id, slot.processor));
        let runner_up = others.min_by_key(|other| other.ms).map(Candidate::estimate);
        Some(Choice::Start { slot, runner_up })
    }

    /// Returns the best slot for `job` among those that `accepts`, and whether any node has measured
    /// its speed for such jobs.
    pub(super) fn best_slot(
        &mut self,
        loads: &BTreeMap<NodeId, Load>,
        job: &'a WaitingJob,
        accepts: impl Fn(&Candidate<'a>) -> bool,
    ) -> Option<(Candidate<'a>, bool)> {
        let speeds = self.speeds_for(loads, job);
        let estimator = self.estimator(job, &speeds);
        let free = self.free_slots(loads, job, &estimator).into_iter();
        let slot = free.filter(accepts).min_by_key(Candidate::rank)?;
        Some((slot, speeds.has_measurements))
    }

    /// Estimates an on-demand job on every processor that can take it, now or once the node is below
    /// its limit for such jobs.
    pub(super) fn on_demand_slots(
        &mut self,
        loads: &BTreeMap<NodeId, Load>,
        job: &'a WaitingJob,
    ) -> Vec<Candidate<'a>> {
        let speeds = self.speeds_for(loads, job);
        let estimator = Estimator {
            families: None,
            ..self.estimator(job, &speeds)
        };
        let mut slots = Vec::new();
        for (index, &node) in self.nodes.iter().enumerate() {
            let load = load_of(loads, node);
            let obstacle = self.rules.obstacle(node, load, job, Processor::Cpu);
            if matches!(obstacle, None | Some(Obstacle::SlotsBusy { .. })) {
                let processors = [Processor::Cpu, Processor::Gpu].into_iter();
                let offered = processors.filter(|processor| node.offers(*processor, job));
                slots.extend(offered.map(|it| estimator.on_demand(node, index, it, load)));
            }
        }
        slots.retain(|slot| estimator.allows(slot));
        slots
    }

    /// One of the node's own slots, for a job that is placed there whatever its speed.
    pub(super) fn own_slot(
        &mut self,
        loads: &BTreeMap<NodeId, Load>,
        node: &'a NodeView,
        job: &'a WaitingJob,
    ) -> Candidate<'a> {
        let speeds = self.speeds_for(loads, job);
        let estimator = Estimator {
            families: None,
            ..self.estimator(job, &speeds)
        };
        let running = load_of(loads, node).total();
        estimator.on(node, self.indexes[&node.id], Processor::Cpu, running)
    }

    /// Records that `job` starts on `slot`, and returns the placement to store with the job.
    pub(super) fn start(
        &mut self,
        loads: &mut BTreeMap<NodeId, Load>,
        job: &WaitingJob,
        slot: &Candidate<'a>,
        runner_up: Option<Estimate>,
    ) -> Option<Placement> {
        let (node, processor) = (slot.node, slot.processor);
        let load = loads.entry(node.id).or_default();
        let before = *load;
        load.add(job.class, processor);
        load.reserve(job.result_bytes, job.memory_bytes);
        for open in self.open.values_mut() {
            open.update(node, self.indexes[&node.id], before, *load);
        }
        self.at_work.entry(job.video).or_default().insert(node.id);
        let view = self.rules.view;
        if let Some(source) = slot.remote_source.and_then(|id| view.nodes.get(&id)) {
            self.links.add(&source.site, &node.site);
        }
        let has_estimate = job.workload.is_some() && !node.has_unreported_gpu();
        if !(job.class.is_on_demand() || (has_estimate && job.class == Class::Bulk)) {
            self.occupy(node, processor, None, UNESTIMATED_MS);
        }
        if !has_estimate {
            return None;
        }
        if job.work == Work::Piece && !job.class.is_on_demand() {
            let families = self.families.entry(job.video).or_default();
            families.insert(node.family(processor));
        }
        let estimate_ms = slot.estimate().ms;
        if job.class == Class::Bulk {
            self.occupy(node, processor, Some(job.priority), estimate_ms.into());
        }
        Some(Placement {
            processor,
            basis: slot.speed.basis,
            estimate_ms,
            runner_up,
        })
    }

    /// Forgets which jobs are waiting for which busy slots.
    pub(super) fn clear_bookings(&mut self) {
        for slot in self.busy.iter_mut().flatten() {
            slot.booked_ms = 0;
        }
    }

    fn occupy(
        &mut self,
        node: &'a NodeView,
        processor: Processor,
        priority: Option<Priority>,
        remaining_ms: u64,
    ) {
        self.busy[self.indexes[&node.id]].push(BusySlot {
            node,
            processor,
            priority,
            remaining_ms,
            booked_ms: 0,
        });
    }

    fn speeds_for(&mut self, loads: &BTreeMap<NodeId, Load>, job: &'a WaitingJob) -> Rc<Speeds> {
        let open = self.open.entry(key_of(job));
        Rc::clone(
            &open
                .or_insert_with(|| OpenSlots::of(self.rules, loads, job))
                .speeds,
        )
    }

    fn estimator<'b>(&'b self, job: &'b WaitingJob, speeds: &'b Speeds) -> Estimator<'b> {
        Estimator {
            job,
            speeds,
            transfers: Transfers::of(self.rules, job, self.at_work.get(&job.video), &self.links),
            families: self.families.get(&job.video),
        }
    }

    /// Estimates the most promising of the slots that can take `job` now.
    fn free_slots(
        &self,
        loads: &BTreeMap<NodeId, Load>,
        job: &'a WaitingJob,
        estimator: &Estimator<'_>,
    ) -> Vec<Candidate<'a>> {
        let is_able = |&(index, processor): &(usize, Processor)| {
            let node = self.nodes[index];
            let load = load_of(loads, node);
            node.offers(processor, job) && self.rules.obstacle(node, load, job, processor).is_none()
        };
        let fetchers = estimator.transfers.only.into_iter().flatten();
        let mut slots: BTreeSet<(usize, Processor)> = job
            .copies
            .iter()
            .chain(estimator.transfers.cached_on)
            .chain(fetchers.take(SLOTS_COMPARED))
            .filter_map(|id| self.indexes.get(id))
            .flat_map(|&index| [(index, Processor::Cpu), (index, Processor::Gpu)])
            .filter(is_able)
            .collect();
        for (pool, group) in self.open[&key_of(job)].groups() {
            let pool_obstacle = pool.and_then(|pool| self.rules.pool_obstacle(pool, job));
            if !job.is_unread && pool_obstacle.is_none() {
                slots.extend(group.filter(is_able).take(SLOTS_COMPARED));
            }
        }
        let candidates = slots.into_iter().map(|(index, processor)| {
            let node = self.nodes[index];
            estimator.on(node, index, processor, load_of(loads, node).on(processor))
        });
        candidates.filter(|slot| estimator.allows(slot)).collect()
    }
}

fn key_of(job: &WaitingJob) -> JobKey<'_> {
    let source = job.workload.as_ref().map(|workload| &workload.source);
    (job.class, job.work, source)
}

impl Candidate<'_> {
    /// The lowest is best.
    pub(super) fn rank(&self) -> (u64, u64, NodeId, Processor) {
        (self.cost(), self.share, self.node.id, self.processor)
    }

    fn cost(&self) -> u64 {
        let percent = if self.mixes_encoders {
            SAME_ENCODER_PERCENT
        } else {
            100
        };
        let penalty_ms = CACHED_DELAY_MS * u64::from(self.repeats_transfer);
        let cost = self.ms.saturating_add(penalty_ms).saturating_mul(percent);
        cost.saturating_add(100 * AWAY_DELAY_MS * u64::from(self.is_away))
    }

    pub(super) fn estimate(&self) -> Estimate {
        Estimate {
            node: self.node.id,
            processor: self.processor,
            ms: u32::try_from(self.ms).unwrap_or(u32::MAX),
        }
    }
}

/// Estimates one job on any slot.
struct Estimator<'a> {
    job: &'a WaitingJob,
    speeds: &'a Speeds,
    transfers: Transfers<'a>,
    /// The encoder families of the video's other pieces.
    families: Option<&'a BTreeSet<EncoderFamily>>,
}

impl Estimator<'_> {
    /// The job on a processor that is running `running` other jobs.
    fn on<'a>(
        &self,
        node: &'a NodeView,
        index: usize,
        processor: Processor,
        running: u32,
    ) -> Candidate<'a> {
        let speed = self.speeds.get(index, processor);
        let share = node.busy_permille(processor, running);
        let slowdown = self.speeds.slowdown_permille(share);
        let slowed_ms = rendering_ms(self.job, speed).saturating_mul(1000 + slowdown) / 1000;
        let transfer = self.transfers.to(node);
        Candidate {
            node,
            processor,
            remote_source: transfer.remote_source,
            mixes_encoders: self.job.work == Work::Piece
                && self
                    .families
                    .is_some_and(|used| !used.contains(&node.family(processor))),
            repeats_transfer: self.transfers.repeats_transfer(node),
            is_away: node.pool.is_none() && self.job.home_site.is_some() && !self.is_home(node),
            speed,
            share,
            ms: transfer.ms.saturating_add(slowed_ms),
        }
    }

    /// An on-demand job, which shares the processor mostly with the node's other on-demand jobs. A
    /// requested piece uses all the node's threads.
    fn on_demand<'a>(
        &self,
        node: &'a NodeView,
        index: usize,
        processor: Processor,
        load: Load,
    ) -> Candidate<'a> {
        let mut slot = self.on(node, index, processor, load.on(processor));
        let transfer_ms = self.transfers.to(node).ms;
        let (slots, is_requested) = (node.slots_of(processor), self.job.class == Class::Requested);
        let rivals = load.requested + if is_requested { 0 } else { load.prefetch };
        let uses_all = is_requested && self.job.work == Work::Piece && processor == Processor::Cpu;
        let shares = if uses_all { rivals + 1 } else { rivals + slots };
        let own_ms = (slot.ms - transfer_ms).saturating_mul(shares.into());
        slot.ms = transfer_ms.saturating_add(own_ms / u64::from(slots.max(1)));
        slot
    }

    fn is_home(&self, node: &NodeView) -> bool {
        self.job.home_site.as_ref() == Some(&node.site)
    }

    /// Whether `slot` should fetch the original for the job.
    fn allows(&self, slot: &Candidate<'_>) -> bool {
        self.transfers
            .allow(slot.node, rendering_ms(self.job, slot.speed))
    }

    /// Books the busy slot that would finish the job first, if it beats the slot `free`.
    fn book_faster(
        &self,
        (busy, nodes): (&mut [Vec<BusySlot<'_>>], &[&NodeView]),
        free: &Candidate<'_>,
        is_patient: bool,
        accepts: impl Fn(&Candidate<'_>) -> bool,
    ) -> Option<Estimate> {
        let least = free
            .speed
            .megapixels_per_s
            .saturating_mul(WORTH_WAITING_PERCENT);
        let least = least.div_ceil(100);
        let is_remote = free.remote_source.is_some();
        let compared = if is_remote || free.is_away {
            nodes.len()
        } else {
            0
        };
        let nearer = (0..compared).filter(|index| {
            let node = nodes[*index];
            self.is_home(node) || (is_remote && self.transfers.is_at_site_of(node))
        });
        let cached_on = self
            .transfers
            .cached_on
            .iter()
            .filter(|_| free.repeats_transfer);
        let cached = cached_on.filter_map(|id| nodes.binary_search_by_key(id, |node| node.id).ok());
        let nearer = nearer.chain(cached).map(|index| (index, true));
        let faster = self.speeds.nodes_from(least).map(|index| (index, false));
        let mut best = None;
        let mut best_rank = (free.cost(), 0, NodeId(0), Processor::Cpu);
        for (index, is_nearer) in nearer.chain(faster) {
            for (position, slot) in busy[index].iter().enumerate() {
                let speed = self.speeds.get(index, slot.processor);
                let is_faster =
                    speed.basis != SpeedBasis::Assumed && speed.megapixels_per_s >= least;
                // A stream of more urgent jobs could keep their slot busy indefinitely.
                let can_wait = slot.priority.is_some_and(|it| it <= self.job.priority)
                    || (is_patient && free.is_away && self.is_home(slot.node));
                if !(is_faster || is_nearer)
                    || !can_wait
                    || !slot.node.offers(slot.processor, self.job)
                {
                    continue;
                }
                let others = slot.node.slots_of(slot.processor).saturating_sub(1);
                let mut later = self.on(slot.node, index, slot.processor, others);
                let own_ms = later.ms;
                later.ms = slot
                    .remaining_ms
                    .saturating_add(slot.booked_ms)
                    .saturating_add(own_ms);
                if later.rank() < best_rank && accepts(&later) {
                    best_rank = later.rank();
                    best = Some((index, position, own_ms, later.estimate()));
                }
            }
        }
        let (index, position, own_ms, estimate) = best?;
        let slot = &mut busy[index][position];
        slot.booked_ms = slot.booked_ms.saturating_add(own_ms);
        Some(estimate)
    }
}

fn rendering_ms(job: &WaitingJob, speed: Speed) -> u64 {
    job.megapixels.saturating_mul(1000) / speed.megapixels_per_s
}
