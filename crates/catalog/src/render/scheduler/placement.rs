//! Pure: takes queued jobs in a fair order, and places them within the limits of each node.
//!
//! On-demand renders are placed first, by [`on_demand`], and don't count here.
//!
//! GPUs have their own slots, and the limits below apply only to a node's other slots.
//!
//! Light jobs can run alongside a node's renders: audio can exceed the node's slots by one, and a
//! probe or poster by two. A poster therefore never waits for an hour-long render, and a node never
//! runs more than its slots plus two. Audio uses at most half of the slots, because the many audio
//! pieces of one video would otherwise leave no slot for its frames.
//!
//! The posters and audio of [`short_videos`] can wait for their piece, to share its worker.
//!
//! Within a project and a priority, a free pool worker first gets the jobs whose original it has. The
//! jobs whose original only a busy worker has go last, so other workers take them only when idle.
//!
//! A piece that starts on a CPU takes its [companion](View::companions) along, which needs no slot.
//!
//! A job that waits for memory holds one node, so that smaller jobs can't overtake it forever.
//!
//! Speech recognition goes last. It takes a free render slot, up to [`Class::speech_limit`].
//!
//! After a failure that its file may have caused, a video goes to the back of the queue for a
//! while, so that broken files do not delay good ones.
//!
//! A node that keeps failing at a kind of work is the last choice for it. It gets such a job only
//! if no other node can do it, or as an occasional trial if no other node has a free slot.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use protocol::cluster::throughput::Processor;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::job::Priority;

use super::node_choice::{Candidate, Choice, Chooser, Wait};
use super::obstacle::{
    Obstacle, Rules, busy_obstacle, disk_obstacle, load_of, memory_obstacle, standing_obstacle,
};
use super::view::{Load, NodeView, Project, View, WaitingJob};
use super::{on_demand, short_videos};
use crate::render::job::{Class, Placement, Work};

/// A video whose next piece would add an encoder family counts as having this many more running
/// jobs. The slot then goes to another video of the project, unless that is clearly unfair.
const MIXING_HANDICAP: u32 = 2;

/// Planned assignments, and the resulting load of the nodes.
pub(super) struct Planned {
    pub assigned: Vec<(JobId, NodeId, Option<Placement>)>,
    /// The companion of each job in `assigned` that has one.
    pub companions: BTreeMap<JobId, JobId>,
    /// Jobs that stay queued although a slot is free.
    pub waits: BTreeMap<JobId, Wait>,
    pub loads: BTreeMap<NodeId, Load>,
}

/// Assigns queued jobs until jobs or slots run out, starting from `loads`.
pub(super) fn assign(rules: Rules<'_>, loads: BTreeMap<NodeId, Load>) -> Planned {
    let Rules { view, now, .. } = rules;
    let mut round = Round {
        rules,
        chooser: Chooser::new(rules),
        barred: view
            .nodes
            .values()
            .filter(|node| !node.barred.is_empty())
            .collect(),
        running: Running::default(),
        tried: BTreeSet::new(),
        started: BTreeSet::new(),
        defers_followers: short_videos::has_backlog(rules, &[]),
        planned: Planned {
            assigned: Vec::new(),
            companions: BTreeMap::new(),
            waits: BTreeMap::new(),
            loads,
        },
    };
    on_demand::assign(rules, &mut round.chooser, &mut round.planned);
    let in_slots = view.attempts().filter(|job| view.takes_slot(job));
    for job in in_slots.filter(|job| !job.class.is_on_demand()) {
        round.running.add(job.video, job.project);
    }
    let mut waiting: Vec<&WaitingJob> =
        view.waiting.values().filter(|job| job.due <= now).collect();
    waiting.sort_by_key(|job| {
        (
            job.class,
            Reverse(job.priority),
            job.video_created_at,
            job.video,
            // A piece goes before its companion, which would otherwise start alone.
            !view.companions.contains_key(&job.id),
            job.created_at,
            job.id,
        )
    });

    for class in Class::IN_SLOTS {
        let mut jobs = waiting.clone();
        jobs.retain(|job| job.class == class);
        // Speech comes last, but the renders before it still wait for their faster slots.
        let mut kept = BTreeMap::new();
        if class == Class::Speech {
            kept.append(&mut round.planned.waits);
            round.release_followers(&waiting);
        }
        loop {
            let started = round.pass(&jobs);
            // Each assignment changes the order of the queue, and with it the jobs that should wait
            // for a faster slot. Repeat until nothing changes, as the next round would.
            if started.is_empty() || round.planned.waits.is_empty() {
                break;
            }
            jobs.retain(|job| !started.contains(&job.id));
        }
        round.planned.waits.append(&mut kept);
    }
    for job in waiting.into_iter().filter(|job| job.needs_permanent_node) {
        round.assign_without_slot(job);
    }
    round.planned
}

/// The state of one scheduling round.
struct Round<'a> {
    rules: Rules<'a>,
    chooser: Chooser<'a>,
    /// The nodes that are barred from any kind of work.
    barred: Vec<&'a NodeView>,
    running: Running,
    /// Barred nodes that have been given a trial job.
    tried: BTreeSet<(NodeId, Work)>,
    /// The jobs that have been given a slot, and their companions.
    started: BTreeSet<JobId>,
    /// Whether the posters and audio of short videos follow their piece.
    defers_followers: bool,
    planned: Planned,
}

impl<'a> Round<'a> {
    /// Goes through `jobs`, which are of one class, and returns those that it assigned.
    fn pass(&mut self, jobs: &[&'a WaitingJob]) -> BTreeSet<JobId> {
        self.chooser.clear_bookings();
        self.planned.waits.clear();
        self.running.mixing.clear();
        let turn = |round: &Self, position: usize| {
            let job = jobs[position];
            let key = round
                .running
                .turn(round.rules.view, job, round.locality(job));
            Reverse((key, position))
        };
        let mut queue: BinaryHeap<_> = (0..jobs.len())
            .map(|position| turn(self, position))
            .collect();
        let mut started = BTreeSet::new();
        let mut is_cpu_free = true;
        let mut holds_node = false;
        // The number of assignments when the free slots were last checked.
        let mut checked_at = None;
        while let Some(next) = queue.pop() {
            let position = next.0.1;
            let now_due = turn(self, position);
            if now_due < next {
                // The job's sort key is outdated, because other jobs of its video or project have
                // been assigned since. Requeue it with the new key. An update only ever moves a job
                // back, so the first job with a current key is the right one to assign.
                queue.push(now_due);
                continue;
            }
            let job = jobs[position];
            if self.started.contains(&job.id)
                || self.is_deferred(job)
                || !self.rules.has_source(job)
                || (!is_cpu_free && job.workload.is_none())
            {
                continue;
            }
            let choice = self.choose(job);
            if choice.is_none() && !holds_node {
                holds_node = self.hold_memory_for(job);
            }
            match choice {
                Some(Choice::Start { slot, runner_up }) => {
                    if slot.mixes_encoders && self.running.handicap(job.video) {
                        queue.push(next);
                        continue;
                    }
                    let loads = &mut self.planned.loads;
                    let placement = self.chooser.start(loads, job, &slot, runner_up);
                    self.running.add(job.video, job.project);
                    self.planned
                        .assigned
                        .push((job.id, slot.node.id, placement));
                    started.insert(job.id);
                    self.started.insert(job.id);
                    self.assign_companion(job, &slot);
                }
                Some(Choice::Wait(wait)) => {
                    self.planned.waits.insert(job.id, wait);
                }
                // No node for this job, but others may still be placed.
                None if checked_at == Some(started.len()) => {}
                None => {
                    checked_at = Some(started.len());
                    is_cpu_free = self.has_free_slot(job.class, Processor::Cpu);
                    if !is_cpu_free && !self.has_free_slot(job.class, Processor::Gpu) {
                        break;
                    }
                }
            }
        }
        started
    }

    /// Takes the remaining memory of the largest node that lacks nothing else for `job`. Returns
    /// whether there is one.
    fn hold_memory_for(&mut self, job: &WaitingJob) -> bool {
        let (rules, loads) = (self.rules, &mut self.planned.loads);
        let lacks_only_memory = |node: &&NodeView| {
            let load = load_of(loads, node);
            memory_obstacle(node, load, job).is_some()
                && rules.obstacle(node, load, job, Processor::Cpu) == Some(Obstacle::MemoryInUse)
        };

        let nodes = rules.view.nodes.values().filter(lacks_only_memory);
        let Some(node) = nodes.max_by_key(|node| node.memory_for_jobs_bytes) else {
            return false;
        };
        let load = loads.entry(node.id).or_insert(node.load);
        load.reserve(0, node.memory_for_jobs_bytes);
        true
    }

    fn locality(&self, job: &WaitingJob) -> Locality {
        let rules = self.rules;
        let workers = rules.view.cached_on(job).iter();
        let workers = workers.filter_map(|id| rules.view.nodes.get(id));

        workers
            .filter(|node| rules.lasting_obstacle(node, job).is_none())
            .map(|node| {
                let load = load_of(&self.planned.loads, node);
                let is_free = |processor| {
                    node.offers(processor, job)
                        && busy_obstacle(node, load, job.class, processor).is_none()
                };
                if is_free(Processor::Cpu) || is_free(Processor::Gpu) {
                    Locality::OnFreeWorker
                } else {
                    Locality::OnBusyWorker
                }
            })
            .min()
            .unwrap_or(Locality::NotCached)
    }

    /// Adds the companion of `piece`, if it has one that can run in `slot`.
    fn assign_companion(&mut self, piece: &WaitingJob, slot: &Candidate<'_>) {
        let Rules { view, now, .. } = self.rules;
        let Some(companion) = view.companions.get(&piece.id) else {
            return;
        };
        let (node, load) = (slot.node, load_of(&self.planned.loads, slot.node));

        let can_start = slot.processor == Processor::Cpu
            && !node.has_unreported_gpu()
            && companion.due <= now
            && !node.barred.contains_key(&companion.work)
            && self.rules.lasting_obstacle(node, companion).is_none()
            && disk_obstacle(node, load.result_bytes, companion).is_none()
            && memory_obstacle(node, load, companion).is_none();
        if can_start && self.started.insert(companion.id) {
            let load = self.planned.loads.entry(node.id).or_insert(load);
            load.reserve(companion.result_bytes, companion.memory_bytes);
            self.planned.companions.insert(piece.id, companion.id);
            self.planned.waits.remove(&companion.id);
        }
    }

    /// Whether `job` waits for the worker that runs, or will run, another job of its video.
    fn is_deferred(&self, job: &WaitingJob) -> bool {
        let follower = self.rules.view.short_videos.followers.get(&job.id);
        self.defers_followers
            && follower.is_some_and(|node| {
                node.is_none() || self.running.of_video.contains_key(&job.video)
            })
    }

    /// Assigns the deferred jobs after all, if the backlog has ended or is waiting for other work.
    fn release_followers(&mut self, waiting: &[&'a WaitingJob]) {
        let view = self.rules.view;
        let assigned = &self.planned.assigned;
        let is_advancing = short_videos::has_backlog(self.rules, assigned)
            && short_videos::is_rendering(view, assigned);
        if !self.defers_followers || is_advancing {
            return;
        }

        let started: BTreeSet<JobId> = assigned.iter().map(|(job, ..)| *job).collect();
        let mut deferred = waiting.to_vec();
        deferred.retain(|job| self.is_deferred(job) && !started.contains(&job.id));

        self.defers_followers = false;
        for jobs in deferred.chunk_by(|one, other| one.class == other.class) {
            self.pass(jobs);
        }
    }

    /// The node that has rendered the piece that `job` follows, if it can take the job now.
    fn node_to_follow(&self, job: &WaitingJob) -> Option<&'a NodeView> {
        let view = self.rules.view;
        let id = view.short_videos.followers.get(&job.id)?.as_ref()?;
        let node = view.nodes.get(id).filter(|_| self.defers_followers)?;

        let load = load_of(&self.planned.loads, node);
        let obstacle = self.rules.obstacle(node, load, job, Processor::Cpu);
        obstacle.is_none().then_some(node)
    }

    fn choose(&mut self, job: &'a WaitingJob) -> Option<Choice<'a>> {
        let followed = self.node_to_follow(job);
        if followed.is_none()
            && let Some(choice) = self.chooser.choose(&self.planned.loads, job)
        {
            return Some(choice);
        }
        let node = followed.or_else(|| self.choose_for_trial(job))?;
        Some(Choice::Start {
            slot: self.chooser.own_slot(&self.planned.loads, node, job),
            runner_up: None,
        })
    }

    /// Gives a job that pools can't run to an idle node with `slots = 0`, unless another node can run
    /// it. A cluster that leaves all rendering to pools could otherwise never finish a string-out, or
    /// a file that is rendered in pieces.
    fn assign_without_slot(&mut self, job: &WaitingJob) {
        let rules = self.rules;
        let nodes = || rules.view.nodes.values();
        if nodes().any(|node| rules.lasting_obstacle(node, job).is_none()) {
            return;
        }
        let loads = &mut self.planned.loads;
        let idle = nodes().filter(|node| node.slots == 0 && load_of(loads, node).total() == 0);
        let able = idle.filter(|node| rules.obstacle_without_slot(node, job).is_none());
        let failed_on = job.failed.as_ref().and_then(|(node, _)| *node);
        if let Some(node) =
            able.min_by_key(|node| (failed_on == Some(node.id), !job.copies.contains(&node.id)))
        {
            loads.entry(node.id).or_insert(node.load).interactive += 1;
            self.planned.assigned.push((job.id, node.id, None));
        }
    }

    /// Chooses a barred node for a trial job. A node gets one trial at a time, and never a job that
    /// has failed before.
    fn choose_for_trial(&mut self, job: &WaitingJob) -> Option<&'a NodeView> {
        let node = self.barred.iter().copied().find(|node| {
            let load = load_of(&self.planned.loads, node);
            let bar = node.barred.get(&job.work);
            bar.is_some_and(|bar| bar.try_at <= self.rules.now)
                && job.failed.is_none()
                && !self.tried.contains(&(node.id, job.work))
                && self.rules.lasting_obstacle(node, job).is_none()
                && disk_obstacle(node, load.result_bytes, job).is_none()
                && busy_obstacle(node, load, job.class, Processor::Cpu).is_none()
                && memory_obstacle(node, load, job).is_none()
        })?;
        self.tried.insert((node.id, job.work));
        Some(node)
    }

    /// Whether any node can take one more job of `class` on `processor`.
    fn has_free_slot(&self, class: Class, processor: Processor) -> bool {
        self.rules.view.nodes.values().any(|node| {
            let load = load_of(&self.planned.loads, node);
            standing_obstacle(node, self.rules.now).is_none()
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

/// Whether a pool worker has already fetched the original of a job, in the order of the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Locality {
    OnFreeWorker,
    NotCached,
    OnBusyWorker,
}

/// Sort key of a queued job. The lowest goes next.
type QueueKey = (bool, Reverse<Priority>, bool, u64, Locality, u32);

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
    fn turn(&self, view: &View, job: &WaitingJob, locality: Locality) -> QueueKey {
        let of_video = self.of_video.get(&job.video).copied().unwrap_or(0);
        let of_project = self.of_project.get(&job.project).copied().unwrap_or(0);
        (
            // Jobs that a viewer is waiting for go first. There are few of them.
            !job.is_awaited,
            Reverse(job.priority),
            job.suspect,
            view.load_per_share(job.project, of_project),
            locality,
            of_video + MIXING_HANDICAP * u32::from(self.mixing.contains(&job.video)),
        )
    }
}
