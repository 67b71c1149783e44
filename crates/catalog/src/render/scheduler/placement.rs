//! Pure: chooses a node for each queued job.
//!
//! A job goes to the node that will finish it first. The estimate is the transfer time of the
//! original over the measured link, plus the encoding time with the node's encoders and current
//! load.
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
use protocol::id::{NodeId, VideoId};
use protocol::job::Priority;
use protocol::time::{Span, Timestamp};

use super::view::{Load, NodeView, Project, View, WaitingJob};
use crate::render::job::{Class, Work};

/// Default for the disk space that a node keeps free, if it does not report a value.
pub const DISK_RESERVE_MIN_BYTES: u64 = 512 << 20;
/// A node that reported within this time may just be restarting, so jobs that failed elsewhere wait
/// for it.
const RETURNS_WITHIN: Span = Span::from_secs(120);

/// If transferring the original takes longer than this, only a few nodes fetch it. Otherwise many
/// nodes would each fetch the whole original to render a few seconds of video.
const LONG_TRANSFER_MS: u64 = 60_000;
/// Largest original that is fetched in full for an audio or poster job, if a node that already has
/// it could run the job.
const LIGHT_SOURCE_MAX_BYTES: u64 = 1 << 30;
/// Maximum number of nodes without a copy that render a video whose transfer exceeds
/// `LONG_TRANSFER_MS`.
const FETCHERS_MAX: usize = 2;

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

/// Assigns queued jobs until jobs or slots run out. `loads` is updated with each assignment.
pub(super) fn assign<'a>(
    view: &'a View,
    loads: &mut BTreeMap<NodeId, Load>,
    now: Timestamp,
) -> Vec<(&'a WaitingJob, NodeId)> {
    let mut running = Running::default();
    let mut nodes_of: BTreeMap<VideoId, BTreeSet<NodeId>> = BTreeMap::new();
    for job in view.running.values() {
        nodes_of.entry(job.video).or_default().insert(job.node);
        running.add(job.video, job.project);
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

    let mut assigned = Vec::new();
    let mut tried = BTreeSet::new();
    for class in [Class::Interactive, Class::Sound, Class::Bulk] {
        let jobs: Vec<&WaitingJob> = (waiting.iter())
            .filter(|job| job.class == class)
            .copied()
            .collect();
        let turn = |running: &Running, position: usize| {
            Reverse((running.turn(view, jobs[position]), position))
        };
        let mut queue: BinaryHeap<_> = (0..jobs.len())
            .map(|position| turn(&running, position))
            .collect();
        while let Some(next) = queue.pop() {
            let position = next.0.1;
            let now_due = turn(&running, position);
            if now_due < next {
                // The job's sort key is outdated, because other jobs of its video or project have
                // been assigned since. Requeue it with the new key. An update only ever moves a job
                // back, so the first job with a current key is the right one to assign.
                queue.push(now_due);
                continue;
            }
            let job = jobs[position];
            if !has_source(view, job, now) {
                continue;
            }
            let at_work = nodes_of.entry(job.video).or_default();
            let node = choose(view, loads, job, now, at_work)
                .or_else(|| choose_for_trial(view, loads, job, now, &mut tried));
            let Some(node) = node else {
                if has_free_slot(view, loads, class, now) {
                    // No node for this job, but others may still be placed.
                    continue;
                }
                break;
            };
            at_work.insert(node);
            loads.entry(node).or_default().add(class, job.result_bytes);
            running.add(job.video, job.project);
            assigned.push((job, node));
        }
    }
    assigned
}

/// Counts of running jobs, used to choose the next job fairly.
#[derive(Debug, Default)]
struct Running {
    of_video: BTreeMap<VideoId, u32>,
    of_project: BTreeMap<Project, u32>,
}

/// Sort key of a queued job. The lowest goes next.
type QueueKey = (bool, Reverse<Priority>, bool, u64, u32);

impl Running {
    fn add(&mut self, video: VideoId, project: Project) {
        *self.of_video.entry(video).or_default() += 1;
        *self.of_project.entry(project).or_default() += 1;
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
            of_video,
        )
    }
}

/// Whether a node with the original is online. Also true if no location is recorded.
pub(super) fn has_source(view: &View, job: &WaitingJob, now: Timestamp) -> bool {
    let mut holders = job.copies.iter();
    (job.copies.is_empty() && job.folder.is_none())
        || holders.any(|id| view.nodes.get(id).is_some_and(|node| node.is_fresh(now)))
}

/// Whether any node can take one more job of `class`.
fn has_free_slot(
    view: &View,
    loads: &BTreeMap<NodeId, Load>,
    class: Class,
    now: Timestamp,
) -> bool {
    let mut nodes = view.nodes.values();
    nodes.any(|node| {
        standing_obstacle(node, now).is_none()
            && busy_obstacle(node, load_of(loads, node), class).is_none()
    })
}

/// The node that would finish `job` first, if any can take it now. `at_work` holds the nodes that
/// are rendering the same video.
fn choose(
    view: &View,
    loads: &BTreeMap<NodeId, Load>,
    job: &WaitingJob,
    now: Timestamp,
    at_work: &BTreeSet<NodeId>,
) -> Option<NodeId> {
    let fetchers = at_work.iter().filter(|node| !job.copies.contains(node));
    let is_fetched_enough = fetchers.take(FETCHERS_MAX).count() == FETCHERS_MAX;
    // Audio and poster jobs are light, but read the whole file. They wait for a node that has it,
    // unless the transfer is only a small part of their time.
    let waits_for_holder = job.class != Class::Bulk
        && view.nodes.values().any(|node| {
            job.copies.contains(&node.id) && lasting_obstacle(node, job, now).is_none()
        });
    let is_worth_it = |node: &NodeView| {
        let transfer_ms = transfer_ms(node, job);
        if waits_for_holder {
            return transfer_ms == 0
                || (job.source_bytes <= LIGHT_SOURCE_MAX_BYTES
                    && transfer_ms.saturating_mul(4) <= encoding_ms(node, job));
        }
        !is_fetched_enough || at_work.contains(&node.id) || transfer_ms <= LONG_TRANSFER_MS
    };
    (view.nodes.values())
        .filter(|node| is_worth_it(node))
        .filter(|node| obstacle(view, node, load_of(loads, node), job, now).is_none())
        .min_by_key(|node| {
            let load = load_of(loads, node);
            (cost_ms(node, load, job), share(node, load), node.id)
        })
        .map(|node| node.id)
}

/// Chooses a barred node for a trial job. A node gets one trial at a time, and never a job that has
/// failed before.
fn choose_for_trial(
    view: &View,
    loads: &BTreeMap<NodeId, Load>,
    job: &WaitingJob,
    now: Timestamp,
    tried: &mut BTreeSet<(NodeId, Work)>,
) -> Option<NodeId> {
    let mut nodes = view.nodes.values();
    let node = nodes.find(|node| {
        let load = load_of(loads, node);
        let is_due = (node.barred.get(&job.work)).is_some_and(|bar| bar.try_at <= now);
        is_due
            && job.failed.is_none()
            && !tried.contains(&(node.id, job.work))
            && lasting_obstacle(node, job, now).is_none()
            && disk_obstacle(node, load.result_bytes, job).is_none()
            && busy_obstacle(node, load, job.class).is_none()
    })?;
    tried.insert((node.id, job.work));
    Some(node.id)
}

/// Estimated time for `job` on `node`. This is the transfer time if the node lacks the original,
/// plus the encoding time scaled by the node's load.
fn cost_ms(node: &NodeView, load: Load, job: &WaitingJob) -> u64 {
    let slowed_ms = encoding_ms(node, job).saturating_mul(1000 + share(node, load)) / 1000;
    transfer_ms(node, job).saturating_add(slowed_ms)
}

/// Encoding time for `job` on an otherwise idle `node`.
fn encoding_ms(node: &NodeView, job: &WaitingJob) -> u64 {
    let speed = if job.work.gains_from_hardware() {
        node.megapixels_per_s
    } else {
        node.software_megapixels_per_s
    };
    job.megapixels.saturating_mul(1000) / speed.max(1)
}

/// Time for the transfer of the original to `node`.
fn transfer_ms(node: &NodeView, job: &WaitingJob) -> u64 {
    if job.copies.is_empty() || job.copies.contains(&node.id) {
        return 0;
    }
    job.source_bytes.saturating_mul(1000) / node.link_bytes_per_s.max(1)
}

/// Share of busy slots in permille, so that nodes of different sizes compare fairly.
fn share(node: &NodeView, load: Load) -> u64 {
    u64::from(load.total()) * 1000 / u64::from(node.slots.max(1))
}

/// Why `node` cannot take `job` in addition to `load`.
pub(super) fn obstacle(
    view: &View,
    node: &NodeView,
    load: Load,
    job: &WaitingJob,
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
        .or_else(|| busy_obstacle(node, load, job.class))
}

/// Returns a reason why `node` could not take `job` even after finishing its current jobs.
fn lasting_obstacle(node: &NodeView, job: &WaitingJob, now: Timestamp) -> Option<Obstacle> {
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

fn busy_obstacle(node: &NodeView, load: Load, class: Class) -> Option<Obstacle> {
    let slots = u32::from(node.slots);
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
