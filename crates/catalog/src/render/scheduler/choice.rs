//! Pure: chooses the node and processor that will finish a job first.
//!
//! The estimate is the transfer time of the original over the measured link, plus the rendering
//! time at the slot's speed and the node's current load. A render stays queued if a much faster
//! slot can finish its current work and this job before any free slot could.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use protocol::cluster::throughput::{Processor, SourceKind};
use protocol::id::{NodeId, VideoId};
use protocol::job::Priority;
use protocol::time::Timestamp;

use super::lease;
use super::placement::{Obstacle, lasting_obstacle, load_of, obstacle};
use super::speed::{Speed, Speeds};
use super::view::{EncoderFamily, Load, NodeView, View, WaitingJob};
use crate::render::job::{Class, Estimate, Placement, SpeedBasis, Work};

/// If transferring the original takes longer than this, only a few nodes fetch it. Otherwise many
/// nodes would each fetch the whole original to render a few seconds of video.
const LONG_TRANSFER_MS: u64 = 60_000;
/// Largest original that is fetched in full for an audio or poster job, if a node that already has
/// it could run the job.
const LIGHT_SOURCE_MAX_BYTES: u64 = 1 << 30;
/// Maximum number of nodes without a copy that render a video whose transfer exceeds
/// `LONG_TRANSFER_MS`.
const FETCHERS_MAX: usize = 2;
/// A job waits only for a slot with at least this speed, in percent of the free slot's. The
/// measurements of equal nodes vary by less, so they all stay busy.
const WORTH_WAITING_PERCENT: u64 = 150;
/// A piece may take this long, in percent, to avoid adding an encoder family to its video.
const SAME_ENCODER_PERCENT: u64 = 125;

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
    speed: Speed,
    /// Busy slots of this processor, in permille.
    share: u64,
    /// Time until the job is finished.
    ms: u64,
}

/// A slot that is running a render.
struct BusySlot<'a> {
    node: &'a NodeView,
    /// The node's position in `View::nodes`.
    index: usize,
    processor: Processor,
    priority: Priority,
    remaining_ms: u64,
    /// Time for the queued jobs that are waiting for this slot.
    booked_ms: u64,
}

/// The state of one scheduling round that choices depend on, apart from the nodes' loads.
pub(super) struct Chooser<'a> {
    view: &'a View,
    now: Timestamp,
    indexes: BTreeMap<NodeId, usize>,
    speeds: BTreeMap<(Work, Option<&'a SourceKind>), Rc<Speeds>>,
    /// The nodes that are rendering each video.
    at_work: BTreeMap<VideoId, BTreeSet<NodeId>>,
    families: BTreeMap<VideoId, BTreeSet<EncoderFamily>>,
    busy: Vec<BusySlot<'a>>,
}

impl<'a> Chooser<'a> {
    pub(super) fn new(view: &'a View, now: Timestamp) -> Self {
        let mut chooser = Self {
            view,
            now,
            indexes: view.nodes.keys().copied().zip(0..).collect(),
            speeds: BTreeMap::new(),
            at_work: BTreeMap::new(),
            families: view.families.clone(),
            busy: Vec::new(),
        };
        for job in view.running.values() {
            let at_work = chooser.at_work.entry(job.video).or_default();
            at_work.insert(job.node);
            if let (Class::Bulk, Some(placement)) = (job.class, job.placement)
                && let Some(node) = view.nodes.get(&job.node)
                && !lease::is_expired(job, now)
            {
                // An overdue job is expected to need as long again as it is overdue, so that other
                // jobs soon stop waiting for a slot that hangs.
                let elapsed_ms = now.since(job.started_at).as_millis();
                let remaining_ms = elapsed_ms.abs_diff(placement.estimate_ms.into());
                chooser.occupy(node, placement.processor, job.priority, remaining_ms);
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
        let (view, now) = (self.view, self.now);
        let speeds = self.speeds_for(job);
        let estimator = Estimator {
            job,
            speeds: &speeds,
            families: self.families.get(&job.video),
        };
        let transfers = Transfers::of(view, job, self.at_work.get(&job.video), now);
        let mut free = Vec::new();
        for (index, node) in view.nodes.values().enumerate() {
            let load = load_of(loads, node);
            for processor in [Processor::Cpu, Processor::Gpu] {
                if node.offers(processor, job)
                    && obstacle(view, node, load, job, processor, now).is_none()
                    && transfers.allow(node, speeds.get(index, processor))
                {
                    free.push(estimator.on(node, index, processor, load.on(processor)));
                }
            }
        }
        let slot = *free.iter().min_by_key(|slot| slot.rank())?;

        if job.class == Class::Bulk && speeds.has_measurements {
            let accepts = |other: &Candidate<'_>| {
                let load = load_of(loads, other.node);
                let obstacle = obstacle(view, other.node, load, job, other.processor, now);
                matches!(obstacle, None | Some(Obstacle::SlotsBusy { .. }))
                    && transfers.allow(other.node, other.speed)
            };
            if let Some(busy) = estimator.book_faster(&mut self.busy, &slot, accepts) {
                let free = slot.estimate();
                return Some(Choice::Wait(Wait { busy, free }));
            }
        }
        let others = (free.iter())
            .filter(|other| (other.node.id, other.processor) != (slot.node.id, slot.processor));
        let runner_up = others.min_by_key(|other| other.ms).map(Candidate::estimate);
        Some(Choice::Start { slot, runner_up })
    }

    /// One of the node's own slots, for a job that is placed there whatever its speed.
    pub(super) fn own_slot(
        &mut self,
        node: &'a NodeView,
        load: Load,
        job: &'a WaitingJob,
    ) -> Candidate<'a> {
        let estimator = Estimator {
            job,
            speeds: &self.speeds_for(job),
            families: None,
        };
        estimator.on(node, self.indexes[&node.id], Processor::Cpu, load.total())
    }

    /// Records that `job` starts on `slot`, and returns the placement to store with the job.
    pub(super) fn start(
        &mut self,
        job: &WaitingJob,
        slot: &Candidate<'a>,
        runner_up: Option<Estimate>,
    ) -> Option<Placement> {
        let (node, processor) = (slot.node, slot.processor);
        self.at_work.entry(job.video).or_default().insert(node.id);
        if job.workload.is_none() || node.has_unreported_gpu() {
            return None;
        }
        if job.work == Work::Piece {
            let families = self.families.entry(job.video).or_default();
            families.insert(node.family(processor));
        }
        let estimate_ms = slot.estimate().ms;
        if job.class == Class::Bulk {
            self.occupy(node, processor, job.priority, estimate_ms.into());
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
        for slot in &mut self.busy {
            slot.booked_ms = 0;
        }
    }

    fn occupy(
        &mut self,
        node: &'a NodeView,
        processor: Processor,
        priority: Priority,
        remaining_ms: u64,
    ) {
        self.busy.push(BusySlot {
            node,
            index: self.indexes[&node.id],
            processor,
            priority,
            remaining_ms,
            booked_ms: 0,
        });
    }

    fn speeds_for(&mut self, job: &'a WaitingJob) -> Rc<Speeds> {
        let source = job.workload.as_ref().map(|workload| &workload.source);
        let speeds = self.speeds.entry((job.work, source));
        Rc::clone(speeds.or_insert_with(|| Rc::new(Speeds::of(self.view, job))))
    }
}

impl Candidate<'_> {
    /// The lowest is best.
    fn rank(&self) -> (u64, u64, NodeId, Processor) {
        (self.cost(), self.share, self.node.id, self.processor)
    }

    fn cost(&self) -> u64 {
        let percent = if self.mixes_encoders {
            SAME_ENCODER_PERCENT
        } else {
            100
        };
        self.ms.saturating_mul(percent)
    }

    fn estimate(&self) -> Estimate {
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
        let share = u64::from(running) * 1000 / u64::from(node.slots_of(processor).max(1));
        // Measured speeds already include the usual load, so the current load counts for less. It
        // still spreads a few jobs over equal nodes.
        let slowdown = if self.speeds.has_measurements {
            share / 4
        } else {
            share
        };
        let slowed_ms = rendering_ms(self.job, speed).saturating_mul(1000 + slowdown) / 1000;
        Candidate {
            node,
            processor,
            mixes_encoders: self.job.work == Work::Piece
                && (self.families).is_some_and(|used| !used.contains(&node.family(processor))),
            speed,
            share,
            ms: transfer_ms(node, self.job).saturating_add(slowed_ms),
        }
    }

    /// Books the busy slot that would finish the job first, if it beats the slot `free`.
    fn book_faster(
        &self,
        busy: &mut [BusySlot<'_>],
        free: &Candidate<'_>,
        accepts: impl Fn(&Candidate<'_>) -> bool,
    ) -> Option<Estimate> {
        let least = (free.speed.megapixels_per_s).saturating_mul(WORTH_WAITING_PERCENT);
        let mut best = None;
        let mut best_rank = (free.cost(), 0, NodeId(0), Processor::Cpu);
        for (position, slot) in busy.iter().enumerate() {
            let speed = self.speeds.get(slot.index, slot.processor);
            // A stream of more urgent jobs could keep their slot busy indefinitely.
            if speed.basis == SpeedBasis::Assumed
                || speed.megapixels_per_s.saturating_mul(100) < least
                || slot.priority > self.job.priority
                || !slot.node.offers(slot.processor, self.job)
            {
                continue;
            }
            let others = slot.node.slots_of(slot.processor).saturating_sub(1);
            let mut later = self.on(slot.node, slot.index, slot.processor, others);
            let own_ms = later.ms;
            later.ms = (slot.remaining_ms.saturating_add(slot.booked_ms)).saturating_add(own_ms);
            if later.rank() < best_rank && accepts(&later) {
                best_rank = later.rank();
                best = Some((position, own_ms, later.estimate()));
            }
        }
        let (position, own_ms, estimate) = best?;
        busy[position].booked_ms = busy[position].booked_ms.saturating_add(own_ms);
        Some(estimate)
    }
}

/// Decides which nodes should fetch the original for a job.
struct Transfers<'a> {
    job: &'a WaitingJob,
    /// The nodes that are rendering the video, if no others should start a long transfer.
    only: Option<&'a BTreeSet<NodeId>>,
    waits_for_holder: bool,
}

impl<'a> Transfers<'a> {
    fn of(
        view: &View,
        job: &'a WaitingJob,
        at_work: Option<&'a BTreeSet<NodeId>>,
        now: Timestamp,
    ) -> Self {
        let mut holders = job.copies.iter().filter_map(|id| view.nodes.get(id));
        Self {
            job,
            only: at_work.filter(|nodes| {
                let fetchers = nodes.iter().filter(|node| !job.copies.contains(node));
                fetchers.take(FETCHERS_MAX).count() == FETCHERS_MAX
            }),
            // Audio and poster jobs are light, but read the whole file. They wait for a node that
            // has it, unless the transfer is only a small part of their time.
            waits_for_holder: job.class != Class::Bulk
                && holders.any(|node| lasting_obstacle(node, job, now).is_none()),
        }
    }

    fn allow(&self, node: &NodeView, speed: Speed) -> bool {
        let transfer_ms = transfer_ms(node, self.job);
        if self.waits_for_holder {
            return transfer_ms == 0
                || (self.job.source_bytes <= LIGHT_SOURCE_MAX_BYTES
                    && transfer_ms.saturating_mul(4) <= rendering_ms(self.job, speed));
        }
        transfer_ms <= LONG_TRANSFER_MS || self.only.is_none_or(|nodes| nodes.contains(&node.id))
    }
}

fn rendering_ms(job: &WaitingJob, speed: Speed) -> u64 {
    job.megapixels.saturating_mul(1000) / speed.megapixels_per_s
}

/// Time for the transfer of the original to `node`.
fn transfer_ms(node: &NodeView, job: &WaitingJob) -> u64 {
    if job.copies.is_empty() || job.copies.contains(&node.id) {
        return 0;
    }
    job.source_bytes.saturating_mul(1000) / node.link_bytes_per_s.max(1)
}
