//! Pure: turns the unfinished work into a bounded number of tasks for the simulation.
//!
//! Only the head of each long queue is inspected. Its tail is assumed to resemble the head, and is
//! represented by a scaled copy of the head's tasks.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use protocol::id::{GenerationId, JobId, ProjectId, VideoId};
use protocol::job::Priority;
use protocol::time::Timestamp;

use super::cost::{Costs, JobType, PROCESSORS, Rates, Slot, scale};
use super::expected::{Expected, Predictor};
use super::{Subject, blocked_because};
use crate::Catalog;
use crate::index::QueueKey;
use crate::persistent::Set;
use crate::render::job::{Class, Job, Kind, Work};
use crate::render::scheduler::blocked::{idle_obstacle, reasons};
use crate::render::scheduler::obstacle::Rules;
use crate::render::scheduler::view::{Project, WAITING_MAX, WaitingJob};

/// A large farm gets a larger sample than the scheduler's, so that it still fills the slots.
const SAMPLED_PER_SLOT: usize = 4;
/// The index has no counts by priority, so at most this many of its keys are counted for a class. The
/// rest of a queue is assumed to have the priority of its last job.
const COUNTED_MAX: usize = 50_000;
/// The number of jobs that are inspected among those that wait for an archive.
const PARKED_MAX: usize = 100;

/// The unfinished work.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    pub tasks: Vec<Task>,
    /// Where each group's queued tasks can run, judging by its first one.
    pub slots: BTreeMap<Group, BTreeSet<Slot>>,
    pub rates: Vec<Rates>,
    /// The work that no node can do, with the reason.
    pub blocked: Vec<(Subject, ProjectId, Arc<str>)>,
    pub inspected_jobs: usize,
}

/// A job, or a part of the work that has none or wasn't inspected.
#[derive(Debug)]
pub(super) struct Task {
    pub subject: Subject,
    pub project: ProjectId,
    pub group: Group,
    pub turn: Turn,
    /// A position in [`Backlog::rates`].
    pub rates: usize,
    pub kilopixels: u64,
    pub start: Start,
    /// The positions of the tasks that can't start until this one has ended.
    pub next: Vec<usize>,
}

/// Tasks that the same nodes can run, and that count towards the same fair share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Group {
    pub class: Class,
    pub share: Project,
    work: Work,
    needs_permanent_node: bool,
}

/// The order of a group's tasks while none is running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Turn {
    pub priority: Reverse<Priority>,
    pub is_tail: bool,
    video_created_at: Timestamp,
    pub video: VideoId,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Start {
    Running { slot: Slot, left_ms: u64 },
    Queued { due_ms: u64 },
}

struct Builder<'a> {
    catalog: &'a Catalog,
    rules: Rules<'a>,
    costs: &'a Costs<'a>,
    predictor: Predictor<'a>,
    /// Positions in [`Backlog::rates`].
    job_types: BTreeMap<JobType, usize>,
    /// The task that joins each file; `None` if it is blocked.
    joins: BTreeMap<GenerationId, Option<usize>>,
    backlog: Backlog,
}

impl Backlog {
    pub(super) fn of<'a>(catalog: &'a Catalog, rules: Rules<'a>, costs: &'a Costs<'a>) -> Self {
        let mut builder = Builder {
            catalog,
            rules,
            costs,
            predictor: Predictor::new(catalog, &costs.finished, rules.now),
            job_types: BTreeMap::new(),
            joins: BTreeMap::new(),
            backlog: Self::default(),
        };
        let index = &catalog.index.jobs;

        let parked = index.parked.iter().take(PARKED_MAX);
        let parked = parked.filter_map(|id| catalog.job(*id));
        let running = catalog.running_jobs().filter(|job| !job.is_on_demand());
        for job in running.chain(parked) {
            builder.add_job(job);
        }

        let nodes = rules.view.nodes.values();
        let slots: usize = nodes.map(|node| usize::from(node.slots)).sum();
        let sampled = WAITING_MAX.max(slots * SAMPLED_PER_SLOT);
        for class in Class::IN_SLOTS {
            let queues = || index.waiting.iter().filter(|((of, _), _)| *of == class);
            let count = queues().count().max(1);
            for ((_, project), queue) in queues() {
                let head_max = (sampled / count).max(1);
                builder.add_queue(class, *project, queue, head_max, COUNTED_MAX / count);
            }
        }

        for expected in builder.predictor.due_proxies() {
            builder.add_expected(&expected);
        }
        builder.backlog
    }
}

impl Builder<'_> {
    /// Adds the first `head_max` jobs of each priority, and a tail for the others.
    fn add_queue(
        &mut self,
        class: Class,
        project: ProjectId,
        queue: &Set<QueueKey>,
        head_max: usize,
        counted_max: usize,
    ) {
        let catalog = self.catalog;
        let mut uncounted = queue.len();

        for priority in [Priority::High, Priority::Normal, Priority::Low] {
            let rank = Reverse(priority);
            let first: QueueKey = (rank, Timestamp::from_millis(i64::MIN), JobId::LEAST);
            let keys = || queue.range(first..).take_while(|key| key.0 == rank);
            let length = if queue.last().is_some_and(|key| key.0 == rank) {
                uncounted
            } else {
                keys().take(counted_max.max(head_max + 1)).count()
            };
            uncounted = uncounted.saturating_sub(length);

            let first_task = self.backlog.tasks.len();
            for job in keys().take(head_max).filter_map(|key| catalog.job(key.2)) {
                self.add_job(job);
            }
            if length > head_max {
                let subject = Subject::Tail(class, project, priority);
                self.add_tail(subject, project, first_task, head_max, length - head_max);
            }
        }
    }

    /// Adds `tail` jobs like the `head` jobs whose tasks begin at `first_task`.
    fn add_tail(
        &mut self,
        subject: Subject,
        project: ProjectId,
        first_task: usize,
        head: usize,
        tail: usize,
    ) {
        let backlog = &mut self.backlog;
        let copies = backlog.tasks[first_task..].iter().map(|task| Task {
            subject,
            turn: Turn {
                is_tail: true,
                ..task.turn
            },
            kilopixels: scale(task.kilopixels, tail as u64, head as u64),
            start: Start::Queued { due_ms: 0 },
            next: Vec::new(),
            ..*task
        });
        let copies: Vec<Task> = copies.collect();

        if copies.is_empty() {
            let last = backlog.blocked.last().filter(|(_, of, _)| *of == project);
            let blocked = last.map(|(_, _, reason)| (subject, project, Arc::clone(reason)));
            backlog.blocked.extend(blocked);
        }
        backlog.tasks.extend(copies);
    }

    /// Adds a job and the work that follows it. Returns its task, unless it is blocked or is part of
    /// the task of a ladder's piece.
    fn add_job(&mut self, job: &Job) -> Option<usize> {
        let catalog = self.catalog;
        self.backlog.inspected_jobs += 1;
        if catalog.piece_shared_with(job).is_some() {
            return None;
        }
        let described = WaitingJob::of(catalog, job, &BTreeSet::new(), self.rules.now);
        let task = self.add(Subject::Job(job.id), &JobType::of(catalog, job), &described);

        let mut next = Vec::new();
        if job.kind == Kind::Probe {
            for expected in self.predictor.after_probe(job) {
                next.extend(self.add_expected(&expected));
            }
        }
        let task = task?;
        next.extend(self.join_after(job));
        if let Some(companion) = companion_of(catalog, job) {
            next.extend(self.join_after(companion));
        }
        self.backlog.tasks[task].next = next;
        Some(task)
    }

    fn add_expected(&mut self, expected: &Expected) -> Vec<usize> {
        (0..expected.pieces)
            .map_while(|_| self.add(expected.subject, &expected.job_type, &expected.job))
            .collect()
    }

    /// The task of the join that waits for `piece`. The queues don't list such a job.
    fn join_after(&mut self, piece: &Job) -> Option<usize> {
        let catalog = self.catalog;
        let file = catalog.file_of_job(piece)?;
        let join = catalog.jobs_of_file(file).next();
        let join = join.filter(|join| join.id != piece.id && join.awaits_pieces())?;
        if let Some(known) = self.joins.get(&file) {
            return *known;
        }

        let task = self.add_job(join);
        self.joins.insert(file, task);
        task
    }

    /// Adds one task, or else records why no node can run it.
    fn add(&mut self, subject: Subject, job_type: &JobType, job: &WaitingJob) -> Option<usize> {
        let project = self.catalog.video(job.video)?.project;
        let group = Group {
            class: job.class,
            share: job.project,
            work: job.work,
            needs_permanent_node: job.needs_permanent_node,
        };
        let rates = self.rates_of(job_type, job);
        let kilopixels = job.megapixels.max(1).saturating_mul(1000);

        let attempts = self.costs.attempts(job.id).into_iter().map(|attempt| {
            let duration_ms = self.backlog.rates[rates].duration_ms(attempt.slot, kilopixels);
            (attempt.left_ms(duration_ms), attempt.slot)
        });
        let fastest = attempts.min();
        let rules = self.rules;
        let start = if let Some((left_ms, slot)) = fastest {
            Start::Running { slot, left_ms }
        } else if let Some(reason) = obstacle(rules, job) {
            self.backlog.blocked.push((subject, project, reason));
            return None;
        } else {
            let slots = self.backlog.slots.entry(group);
            slots.or_insert_with(|| usable_slots(rules, job));
            let due_ms = job.due.since(rules.now).as_millis();
            Start::Queued { due_ms }
        };

        self.backlog.tasks.push(Task {
            subject,
            project,
            group,
            turn: Turn {
                priority: Reverse(job.priority),
                is_tail: false,
                video_created_at: job.video_created_at,
                video: job.video,
            },
            rates,
            kilopixels,
            start,
            next: Vec::new(),
        });
        Some(self.backlog.tasks.len() - 1)
    }

    fn rates_of(&mut self, job_type: &JobType, job: &WaitingJob) -> usize {
        if let Some(known) = self.job_types.get(job_type) {
            return *known;
        }

        let position = self.backlog.rates.len();
        self.backlog.rates.push(self.costs.rates(job_type, job));
        self.job_types.insert(job_type.clone(), position);
        position
    }
}

/// The job that shares the decode of `piece`, or probably will.
fn companion_of<'a>(catalog: &'a Catalog, piece: &Job) -> Option<&'a Arc<Job>> {
    let nodes = piece.attempt_nodes().take(1);
    let mut running = nodes.flat_map(|node| catalog.jobs_running_on(node));
    let running = running.find(|job| job.decodes_with == Some(piece.id));
    running.or_else(|| catalog.companion_of(piece))
}

/// Says why no node can run `job`, even with free slots.
fn obstacle(rules: Rules<'_>, job: &WaitingJob) -> Option<Arc<str>> {
    let mut nodes = rules.view.nodes.values();
    if rules.has_source(job) && nodes.any(|node| idle_obstacle(rules, node, job).is_none()) {
        return None;
    }

    let sentences = reasons(rules, job);
    let first = sentences.first().map_or("", String::as_str);
    Some(blocked_because(first))
}

fn usable_slots(rules: Rules<'_>, job: &WaitingJob) -> BTreeSet<Slot> {
    let mut slots = BTreeSet::new();
    for node in rules.view.nodes.values() {
        if idle_obstacle(rules, node, job).is_none() {
            let offered = PROCESSORS.into_iter().filter(|it| node.offers(*it, job));
            slots.extend(offered.map(|processor| (node.id, processor)));
        }
    }
    slots
}
