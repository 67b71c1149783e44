//! Pure: takes queued jobs in a fair order, and places them within the limits of each node.
//!
//! GPUs have their own slots, and the limits below apply only to a node's other slots.
//!
//! Light jobs can run alongside a node's renders: audio can exceed the node's slots by one, and a
//! probe or poster by two. A poster therefore never waits for an hour-long render, and a node never
//! runs more than its slots plus two. Audio uses at most half of the slots, because the many audio
//! pieces of one video would otherwise leave no slot for its frames.
//!
//! After a failure that its file may have caused, a video goes to the back of the queue for a
//! while, so that broken files do not delay good ones.
//!
//! A node that keeps failing at a kind of work is the last choice for it. It gets such a job only
//! if no other node can do it, or as an occasional trial if no other node has a free slot.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use protocol::cluster::node_status::PauseReason;
use protocol::cluster::throughput::Processor;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::job::Priority;
use protocol::time::{Span, Timestamp};

use super::choice::{Choice, Chooser, Wait};
use super::view::{Load, NodeView, Project, View, WaitingJob};
use crate::render::job::{Class, Placement, Work};

/// Default for the disk space that a node keeps free, if it does not report a value.
pub const DISK_RESERVE_MIN_BYTES: u64 = 512 << 20;
/// A node that reported within this time may just be restarting, so jobs that failed elsewhere wait
/// for it.
const RETURNS_WITHIN: Span = Span::from_secs(120);
/// A video whose next piece would add an encoder family counts as having this many more running
/// jobs. The slot then goes to another video of the project, unless that is clearly unfair.
const MIXING_HANDICAP: u32 = 2;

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
    DiskFull {
        free_bytes: u64,
        needed_bytes: u64,
    },
    Draining,
    /// The job failed there, and another node may succeed.
    FailedThere,
    /// The original is on external storage that the node does not mount.
    NotAtStorage,
    NoSlots,
    Paused(PauseReason),
    SlotsBusy {
        busy: u32,
        slots: u32,
    },
}

/// Planned assignments, and the resulting load of the nodes.
pub(super) struct Planned {
    pub assigned: Vec<(JobId, NodeId, Option<Placement>)>,
    /// Jobs that stay queued although a slot is free.
    pub waits: BTreeMap<JobId, Wait>,
    pub loads: BTreeMap<NodeId, Load>,
}

/// Assigns queued jobs until jobs or slots run out, starting from `loads`.
pub(super) fn assign(view: &View, loads: BTreeMap<NodeId, Load>, now: Timestamp) -> Planned {
    let mut round = Round {
        view,
        now,
        chooser: Chooser::new(view, now),
        running: Running::default(),
        tried: BTreeSet::new(),
        planned: Planned {
            assigned: Vec::new(),
            waits: BTreeMap::new(),
            loads,
        },
    };
    for job in view.running.values() {
        round.running.add(job.video, job.project);
    }
    let mut waiting: Vec<&WaitingJob> = (view.waiting.values())
        .filter(|job| job.due <= now)
        .collect();
    waiting.sort_by_key(|job| {
        (
            job.class,
            Reverse(job.priority),
            job.video_created_at,
            job.video,
            job.created_at,
            job.id,
        )
    });

    for class in [Class::Interactive, Class::Sound, Class::Bulk] {
        let mut jobs = waiting.clone();
        jobs.retain(|job| job.class == class);
        loop {
            let started = round.pass(&jobs);
            // Each assignment changes the order of the queue, and with it the jobs that should wait
            // for a faster slot. Repeat until nothing changes, as the next round would.
            if started.is_empty() || round.planned.waits.is_empty() {
                break;
            }
            jobs.retain(|job| !started.contains(&job.id));
        }
    }
    round.planned
}

/// The state of one scheduling round.
struct Round<'a> {
    view: &'a View,
    now: Timestamp,
    chooser: Chooser<'a>,
    running: Running,
    /// Barred nodes that have been given a trial job.
    tried: BTreeSet<(NodeId, Work)>,
    planned: Planned,
}

impl<'a> Round<'a> {
    /// Goes through `jobs`, which are of one class, and returns those that it assigned.
    fn pass(&mut self, jobs: &[&'a WaitingJob]) -> BTreeSet<JobId> {
        let (view, now) = (self.view, self.now);
        self.chooser.clear_bookings();
        self.planned.waits.clear();
        self.running.mixing.clear();
        let turn = |running: &Running, position: usize| {
            Reverse((running.turn(view, jobs[position]), position))
        };
        let mut queue: BinaryHeap<_> = (0..jobs.len())
            .map(|position| turn(&self.running, position))
            .collect();
        let mut started = BTreeSet::new();
        let mut is_cpu_free = true;
        while let Some(next) = queue.pop() {
            let position = next.0.1;
            let now_due = turn(&self.running, position);
            if now_due < next {
                // The job's sort key is outdated, because other jobs of its video or project have
                // been assigned since. Requeue it with the new key. An update only ever moves a job
                // back, so the first job with a current key is the right one to assign.
                queue.push(now_due);
                continue;
            }
            let job = jobs[position];
            if !has_source(view, job, now) || (!is_cpu_free && job.workload.is_none()) {
                continue;
            }
            match self.choose(job) {
                Some(Choice::Start { slot, runner_up }) => {
                    if slot.mixes_encoders && self.running.handicap(job.video) {
                        queue.push(next);
                        continue;
                    }
                    let placement = self.chooser.start(job, &slot, runner_up);
                    let load = self.planned.loads.entry(slot.node.id).or_default();
                    load.add(job.class, slot.processor, job.result_bytes);
                    self.running.add(job.video, job.project);
                    self.planned
                        .assigned
                        .push((job.id, slot.node.id, placement));
                    started.insert(job.id);
                }
                Some(Choice::Wait(wait)) => {
                    self.planned.waits.insert(job.id, wait);
                }
                // No node for this job, but others may still be placed.
                None => {
                    is_cpu_free = self.has_free_slot(job.class, Processor::Cpu);
                    if !is_cpu_free && !self.has_free_slot(job.class, Processor::Gpu) {
                        break;
                    }
                }
            }
        }
        started
    }

    fn choose(&mut self, job: &'a WaitingJob) -> Option<Choice<'a>> {
        let loads = &self.planned.loads;
        self.chooser.choose(loads, job).or_else(|| {
            let node = choose_for_trial(self.view, loads, job, self.now, &mut self.tried)?;
            Some(Choice::Start {
                slot: self.chooser.own_slot(node, load_of(loads, node), job),
                runner_up: None,
            })
        })
    }

    /// Whether any node can take one more job of `class` on `processor`.
    fn has_free_slot(&self, class: Class, processor: Processor) -> bool {
        self.view.nodes.values().any(|node| {
            let load = load_of(&self.planned.loads, node);
            standing_obstacle(node, self.now).is_none()
                && busy_obstacle(node, load, class, processor).is_none()
        })
    }
}

/// Counts of running jobs, used to choose the next job fairly.
#[derive(Debug, Default)]
struct Running {
    of_video: BTreeMap<VideoId, u32>,
    of_project: BTreeMap<Project, u32>,
    /// Videos with the `MIXING_HANDICAP`.
    mixing: BTreeSet<VideoId>,
}

/// Sort key of a queued job. The lowest goes next.
type QueueKey = (bool, Reverse<Priority>, bool, u64, u32);

impl Running {
    fn add(&mut self, video: VideoId, project: Project) {
        *self.of_video.entry(video).or_default() += 1;
        *self.of_project.entry(project).or_default() += 1;
    }

    /// Gives `video` the `MIXING_HANDICAP`, and returns whether it is new. A video without running
    /// jobs is exempt, so that it always makes progress.
    fn handicap(&mut self, video: VideoId) -> bool {
        self.of_video.contains_key(&video) && self.mixing.insert(video)
    }

    /// The project with the fewest running jobs for its weight goes first. Within it, the video
    /// with the fewest running jobs goes first, then the oldest job. This way, neither a project
    /// with many videos nor a long video with many pieces delays all later ones.
    fn turn(&self, view: &View, job: &WaitingJob) -> QueueKey {
        let of_video = self.of_video.get(&job.video).copied().unwrap_or(0);
        let of_project = self.of_project.get(&job.project).copied().unwrap_or(0);
        (
            // Jobs that a viewer is waiting for go first. There are few of them.
            !job.wanted,
            Reverse(job.priority),
            job.suspect,
            view.load_per_share(job.project, of_project),
            of_video + MIXING_HANDICAP * u32::from(self.mixing.contains(&job.video)),
        )
    }
}

/// Whether a node with the original is online. Also true if no location is recorded.
pub(super) fn has_source(view: &View, job: &WaitingJob, now: Timestamp) -> bool {
    let mut holders = job.copies.iter();
    (job.copies.is_empty() && job.folder.is_none())
        || holders.any(|id| view.nodes.get(id).is_some_and(|node| node.is_fresh(now)))
}

/// Chooses a barred node for a trial job. A node gets one trial at a time, and never a job that has
/// failed before.
fn choose_for_trial<'a>(
    view: &'a View,
    loads: &BTreeMap<NodeId, Load>,
    job: &WaitingJob,
    now: Timestamp,
    tried: &mut BTreeSet<(NodeId, Work)>,
) -> Option<&'a NodeView> {
    let mut nodes = view.nodes.values();
    let node = nodes.find(|node| {
        let load = load_of(loads, node);
        let is_due = (node.barred.get(&job.work)).is_some_and(|bar| bar.try_at <= now);
        is_due
            && job.failed.is_none()
            && !tried.contains(&(node.id, job.work))
            && lasting_obstacle(node, job, now).is_none()
            && disk_obstacle(node, load.result_bytes, job).is_none()
            && busy_obstacle(node, load, job.class, Processor::Cpu).is_none()
    })?;
    tried.insert((node.id, job.work));
    Some(node)
}

/// Why `node` cannot take `job` on `processor` in addition to `load`.
pub(super) fn obstacle(
    view: &View,
    node: &NodeView,
    load: Load,
    job: &WaitingJob,
    processor: Processor,
    now: Timestamp,
) -> Option<Obstacle> {
    let failed_on = |id| matches!(&job.failed, Some((Some(node), _)) if *node == id);
    // Whether another node could take the job. `or_barred` includes barred nodes, because even a
    // barred node is better than the one on which the job has just failed.
    let elsewhere = |or_barred: bool| {
        let mut others = view.nodes.values().filter(|other| other.id != node.id);
        others.any(|other| {
            (or_barred || !other.barred.contains_key(&job.work))
                && (lasting_obstacle(other, job, now).is_none() || returns_soon(view, other, now))
        })
    };
    let bar = node.barred.get(&job.work);
    lasting_obstacle(node, job, now)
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
}

/// Returns a reason why `node` could not take `job` even after finishing its current jobs.
pub(super) fn lasting_obstacle(
    node: &NodeView,
    job: &WaitingJob,
    now: Timestamp,
) -> Option<Obstacle> {
    if let Some(obstacle) = standing_obstacle(node, now) {
        return Some(obstacle);
    }
    if job.is_unread && !job.copies.contains(&node.id) {
        return Some(Obstacle::NotAtStorage);
    }
    disk_obstacle(node, 0, job)
}

/// Whether `node` went offline so recently that it may just be restarting.
fn returns_soon(view: &View, node: &NodeView, now: Timestamp) -> bool {
    let heard = node.seen_at.unwrap_or_default().max(view.leader_since);
    let is_able = !node.draining && node.can_encode && node.slots > 0 && node.rest.is_none();
    is_able && !node.is_fresh(now) && heard + RETURNS_WITHIN > now
}

/// Returns a reason why `node` cannot take any job at all.
fn standing_obstacle(node: &NodeView, now: Timestamp) -> Option<Obstacle> {
    if node.draining {
        return Some(Obstacle::Draining);
    }
    if !node.is_fresh(now) {
        return Some(Obstacle::Offline {
            seen_at: node.seen_at,
        });
    }
    if !node.can_encode {
        return Some(Obstacle::CannotEncode);
    }
    if node.slots == 0 {
        return Some(Obstacle::NoSlots);
    }
    node.rest.map(Obstacle::Paused)
}

/// Returns an obstacle if the job would use up the node's disk reserve. The node makes the same
/// check, and would refuse the job.
fn disk_obstacle(node: &NodeView, promised_bytes: u64, job: &WaitingJob) -> Option<Obstacle> {
    let free_bytes = node.disk_free_bytes?;
    let original_bytes = if job.copies.is_empty() || job.copies.contains(&node.id) {
        0
    } else {
        job.source_bytes
    };
    let needed_bytes = node
        .disk_reserve_bytes
        .max(DISK_RESERVE_MIN_BYTES)
        .saturating_add(promised_bytes)
        .saturating_add(job.result_bytes)
        .saturating_add(original_bytes);
    (free_bytes < needed_bytes).then_some(Obstacle::DiskFull {
        free_bytes,
        needed_bytes,
    })
}

fn busy_obstacle(
    node: &NodeView,
    load: Load,
    class: Class,
    processor: Processor,
) -> Option<Obstacle> {
    let slots = node.slots_of(processor);
    if processor == Processor::Gpu {
        let busy = load.gpu;
        return (busy >= slots).then_some(Obstacle::SlotsBusy { busy, slots });
    }
    // Each tuple holds the number of running jobs that count against a limit, the limit, and
    // whether that limit applies to the new job.
    let limits = [
        (load.bulk, slots, class >= Class::Bulk),
        (load.sound, slots.div_ceil(2), class == Class::Sound),
        (load.bulk + load.sound, slots + 1, class >= Class::Sound),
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
