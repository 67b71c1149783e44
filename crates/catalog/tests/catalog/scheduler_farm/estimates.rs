//! Compares finish-time estimates with a simulated farm that the real scheduler drives.
//!
//! Its nodes are about a hundred times slower than the scheduler assumes.

use std::collections::{BTreeMap, BTreeSet};

use catalog::command::RenewLease;
use catalog::editing::proxy_rule::{PutRule, RuleCommand};
use catalog::render::job::{Class, Job, Kind, Work};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::scheduler::finish::{Finish, Outlook};
use catalog::render::scheduler::{View, estimate, plan};
use catalog::snapshot::Record;
use catalog::{Catalog, Command};
use protocol::cluster::node_status::PauseReason;
use protocol::format_level::FormatLevel;
use protocol::id::{JobId, NodeId, ProjectId, RuleId};
use protocol::job::{Priority, Progress};
use protocol::time::{Span, Timestamp};
use testkit::commands;
use testkit::world::{World, at_ms, fresh_reports, node, probe, proxy_id, result_of, video_id};

const BYTES_PER_FRAME: u64 = 10;
/// A worker reports no progress while it starts.
const START: Span = Span::from_secs(2);
const RENEW_EVERY: Span = Span::from_secs(5);
/// 3.4 megapixels per second.
const SLOW_MS: u64 = 294;

struct Farm {
    world: World,
    now: Timestamp,
    /// The time that each node takes for a megapixel.
    speeds_ms: BTreeMap<NodeId, u64>,
    /// The node, the start of the work and the end of each running job.
    running: BTreeMap<JobId, (NodeId, Timestamp, Timestamp)>,
    started_jobs: u64,
    /// Whether audio is slow, and stops a piece on its node meanwhile.
    has_slow_audio: bool,
}

impl Farm {
    fn new(speeds_ms: &[u64]) -> Self {
        let ids = (1..).map(NodeId);
        let mut farm = Self {
            world: World::at_level(FormatLevel::NEWEST),
            now: at_ms(0),
            speeds_ms: ids.zip(speeds_ms.iter().copied()).collect(),
            running: BTreeMap::new(),
            started_jobs: 0,
            has_slow_audio: false,
        };
        for id in 1..=speeds_ms.len() as u64 {
            farm.apply(commands::announce(node(id)));
        }
        farm
    }

    fn apply(&mut self, command: Command) {
        self.world.apply(self.now, command).reply.expect("in order");
    }

    fn job(&self, id: JobId) -> Job {
        (**self.world.catalog.job(id).expect("it exists")).clone()
    }

    /// `frames` must be odd, which gives the video random access.
    fn upload(&mut self, number: u64, frames: u64) {
        let size_bytes = frames * BYTES_PER_FRAME;
        self.apply(commands::open(
            number,
            format!("{number}.mov"),
            size_bytes,
            NodeId(1),
        ));
        self.apply(commands::complete(number, NodeId(1)));
    }

    fn add_proxy_rule(&mut self) {
        self.apply(Command::Rule(RuleCommand::Put(Box::new(PutRule {
            rule: RuleId::derived(at_ms(0), 1, 1),
            name: "Dailies".to_owned(),
            project: None,
            filter: BTreeMap::new(),
            preset: "prores-proxy".to_owned(),
            is_on: true,
            is_for_past: true,
            priority: Priority::Low,
        }))));
    }

    fn frames_of(&self, job: &Job) -> u64 {
        let video = self.world.catalog.video(job.video).expect("it exists");
        video.size_bytes / BYTES_PER_FRAME
    }

    /// Proxies are a little faster than ladders, and jobs vary by up to a tenth.
    fn duration(&self, job: &Job, node: NodeId) -> Span {
        let megapixels = match estimate::workload(&self.world.catalog, job) {
            Some(load) if job.kind.work() == Work::Proxy => load.megapixels * 9 / 10,
            Some(load) => load.megapixels,
            None if job.join.is_some() => self.frames_of(job) * 1280 * 720 * 3 / 100_000_000,
            None if self.has_slow_audio && job.class() == Class::Audio => 60,
            None => 4,
        };
        let percent = 90 + self.started_jobs * 8 % 21;
        Span::from_millis(megapixels * self.speeds_ms[&node] * percent / 100)
    }

    /// Does the leader's work.
    fn schedule(&mut self) {
        for due in self.world.catalog.due_rule_applications() {
            self.apply(Command::Rule(RuleCommand::Apply(due)));
        }

        let reports = fresh_reports(&self.world.catalog, self.now);
        let mut view = View::of(&self.world.catalog, &reports, self.now);
        if !view.splits.is_empty() {
            self.world.lead_files(self.now);
            view = View::of(&self.world.catalog, &reports, self.now);
        }
        for decision in plan(&view, self.now) {
            let Command::AssignJob(assign) = decision.into() else {
                continue;
            };
            self.started_jobs += 1;
            let (node, start) = (assign.node, self.now + START);
            let alone_ms = self.duration(&self.job(assign.job), node).as_millis();
            let percent = if assign.companion.is_some() { 115 } else { 100 };
            let end = start + Span::from_millis(alone_ms * percent / 100);

            for job in std::iter::once(assign.job).chain(assign.companion) {
                self.running.insert(job, (node, start, end));
            }
            self.apply(Command::AssignJob(assign));
        }
    }

    /// Makes one piece on each node wait from `since` until now for the node's audio job.
    fn delay_pieces(&mut self, since: Timestamp) {
        for node in self.speeds_ms.keys() {
            let jobs = self.world.catalog.jobs_running_on(*node);
            let classes: BTreeMap<Class, JobId> = jobs.map(|job| (job.class(), job.id)).collect();
            if classes.contains_key(&Class::Audio)
                && let Some(piece) = classes.get(&Class::Bulk)
                && let Some((_, _, end)) = self.running.get_mut(piece)
            {
                *end = *end + self.now.since(since);
            }
        }
    }

    /// Advances to the next end of a job or renewal of the leases. Returns whether a job has ended.
    fn step(&mut self) -> bool {
        let ends = self.running.values().map(|(_, _, end)| *end);
        let since = self.now;
        self.now = ends.fold(self.now + RENEW_EVERY, Timestamp::min);
        if self.has_slow_audio {
            self.delay_pieces(since);
        }
        let before = self.running.len();

        for (id, (node, start, end)) in self.running.clone() {
            let job = self.job(id);
            if end <= self.now {
                self.running.remove(&id);
                self.finish(&job, node);
            } else {
                self.apply(Command::RenewLease(RenewLease {
                    job: id,
                    epoch: job.epoch,
                    node,
                    lease_until: self.now + self.world.catalog.settings().lease,
                    progress: Progress {
                        done: self.now.since(start).as_millis(),
                        total: end.since(start).as_millis(),
                    },
                }));
            }
        }
        self.running.len() < before
    }

    fn finish(&mut self, job: &Job, node: NodeId) {
        if let Kind::Unit { generation, unit } = job.kind {
            let result = result_of(&self.world.catalog, job);
            self.apply(commands::finish_job(job.id, job.epoch, node, result));
            self.apply(commands::publish_unit(generation, unit, job.epoch));
        } else {
            let found = probe(1280, 720, self.frames_of(job), true);
            self.apply(commands::finish_probe(job.id, job.epoch, node, found));
        }
    }

    /// Runs all jobs, and returns the catalogue after each step.
    fn run(&mut self) -> Vec<(Timestamp, Catalog)> {
        self.schedule();
        let mut history = Vec::new();
        while !self.running.is_empty() {
            history.push((self.now, self.world.catalog.clone()));
            if self.step() {
                self.schedule();
            }
        }
        assert_eq!(self.world.catalog.count_of_queued_jobs(), 0);
        history
    }

    /// Runs all jobs, and checks the queue's estimate after each of `percents` of the time.
    fn check_estimates(&mut self, percents: &[u64]) {
        let began = self.now;
        let history = self.run();
        let total_ms = self.now.since(began).as_millis();

        for percent in percents {
            let from = began + Span::from_millis(total_ms * percent / 100);
            let (at, catalog) = history.iter().find(|(at, _)| *at >= from).expect("a step");
            let estimated_ms = left_ms(outlook(catalog, *at).of_queue(None).as_ref(), *at);
            let real_ms = self.now.since(*at).as_millis();
            assert!(
                estimated_ms.abs_diff(real_ms) * 4 <= real_ms,
                "after {percent} %: {estimated_ms} ms instead of {real_ms} ms"
            );
        }
    }

    /// Uploads and probes videos of equal length, and renders nothing.
    fn with_queued_videos(count: u64) -> Self {
        let mut farm = Self::new(&[SLOW_MS]);
        for number in 1..=count {
            farm.upload(number, 1501);
            testkit::world::finish_probe(&mut farm.world, number, probe(1280, 720, 1501, true));
        }
        farm
    }
}

fn outlook(catalog: &Catalog, now: Timestamp) -> Outlook {
    Outlook::of(catalog, &fresh_reports(catalog, now), &BTreeMap::new(), now)
}

fn left_ms(finish: Option<&Finish>, now: Timestamp) -> u64 {
    let Some(Finish::At(at)) = finish else {
        panic!("no time: {finish:?}");
    };
    at.since(now).as_millis()
}

#[test]
fn a_long_proxy_on_eight_slow_nodes_is_estimated_within_a_quarter() {
    let mut farm = Farm::new(&[SLOW_MS; 8]);
    farm.upload(1, 15_001);
    farm.check_estimates(&[25, 50]);

    farm.apply(commands::create_proxy(
        proxy_id(1),
        video_id(1),
        "prores-proxy",
    ));
    farm.check_estimates(&[25, 50, 75]);
}

#[test]
fn the_audio_at_the_start_of_a_video_does_not_make_its_later_pieces_seem_slow() {
    let mut farm = Farm::new(&[SLOW_MS; 4]);
    farm.has_slow_audio = true;
    farm.upload(1, 15_001);
    farm.check_estimates(&[25, 50, 75]);
}

#[test]
fn a_card_with_proxies_on_unequal_nodes_is_estimated_within_a_quarter() {
    let mut farm = Farm::new(&[SLOW_MS, SLOW_MS, 220]);
    farm.add_proxy_rule();
    for number in 1..=12 {
        farm.upload(number, 501 + number * 40);
    }
    farm.check_estimates(&[25, 50, 75]);
}

#[test]
fn unprobed_videos_and_their_proxies_are_estimated_from_an_earlier_video() {
    let mut farm = Farm::new(&[SLOW_MS; 2]);
    farm.add_proxy_rule();
    farm.upload(1, 751);
    farm.run();
    for number in 2..=9 {
        farm.upload(number, 501 + number * 40);
    }

    let catalog = &farm.world.catalog;
    let video = catalog.video(video_id(9)).unwrap();
    assert_eq!(
        outlook(catalog, farm.now).expected_proxies(catalog, video),
        1
    );
    farm.check_estimates(&[0]);
}

#[test]
fn the_start_of_a_short_job_is_not_taken_for_the_speed_of_its_node() {
    let mut farm = Farm::new(&[SLOW_MS]);
    for (number, frames) in [(1, 75), (2, 15_001)] {
        farm.upload(number, frames);
        testkit::world::finish_probe(&mut farm.world, number, probe(1280, 720, frames, true));
    }
    farm.schedule();
    let (catalog, now) = (&farm.world.catalog, farm.now + START);
    let before_ms = left_ms(outlook(catalog, now).of_queue(None).as_ref(), now);

    let short = catalog
        .running_jobs()
        .filter(|job| job.video == video_id(1));
    let progress = Progress {
        done: 6,
        total: 100,
    };
    let live: BTreeMap<JobId, Progress> = short.map(|job| (job.id, progress)).collect();
    assert!(!live.is_empty());
    let after = Outlook::of(catalog, &fresh_reports(catalog, now), &live, now);
    assert!(left_ms(after.of_queue(None).as_ref(), now) <= before_ms * 11 / 10);
}

#[test]
fn a_video_with_high_priority_is_estimated_to_finish_first() {
    let mut farm = Farm::with_queued_videos(2);
    let playback = |catalog: &Catalog, number: u64| {
        let video = catalog.video(video_id(number)).unwrap();
        outlook(catalog, at_ms(0)).of_playback(catalog, video)
    };
    let catalog = &farm.world.catalog;
    assert!(playback(catalog, 1) < playback(catalog, 2));

    let priority = Priority::High;
    let job = catalog.results_to_prioritise(video_id(2), priority)[0].id;
    farm.apply(Command::Priority(PriorityCommand::Set(SetPriority {
        job,
        priority,
    })));
    let catalog = &farm.world.catalog;
    assert!(playback(catalog, 2) < playback(catalog, 1));
}

#[test]
fn outside_the_working_hours_there_is_a_reason_instead_of_a_time() {
    let farm = Farm::with_queued_videos(1);
    let catalog = &farm.world.catalog;
    let mut reports = fresh_reports(catalog, farm.now);
    reports.get_mut(&NodeId(1)).unwrap().rest = Some(PauseReason::OffHours);

    let resting = Outlook::of(catalog, &reports, &BTreeMap::new(), farm.now);

    let reason = "No node can do this work now. Node a is outside its working hours (the `work` setting in cluster.toml).";
    let expected = Some(Finish::Blocked(reason.into()));
    let video = catalog.video(video_id(1)).unwrap();
    assert_eq!(resting.of_playback(catalog, video), expected);
    assert_eq!(resting.of_queue(None), expected);
    assert_eq!(resting.of_queue(Some(&BTreeSet::new())), None);
}

#[test]
fn the_queue_of_other_projects_has_no_estimate() {
    let farm = Farm::with_queued_videos(1);
    let all = outlook(&farm.world.catalog, farm.now);
    let of = |project: ProjectId| all.of_queue(Some(&BTreeSet::from([project])));

    assert!(of(ProjectId::LIBRARY).is_some());
    assert_eq!(of(ProjectId::derived(at_ms(0), 1, 1)), None);
}

#[test]
fn a_longer_queue_has_a_later_end_but_no_more_inspected_jobs() {
    let farm = Farm::with_queued_videos(1);
    let catalog = &farm.world.catalog;
    let piece: &Job = catalog.waiting_jobs(Class::Bulk, 1).next().unwrap();
    let copy = |number: u64| Job {
        id: JobId::derived(at_ms(1), number, 9),
        ..piece.clone()
    };
    let with_copies = |count: u64| {
        let copies = (0..count).map(copy).map(Record::Job);
        let long = Catalog::from_records(catalog.records().chain(copies));
        let all = outlook(&long, farm.now);
        let last = all.of_job(&long, &copy(count - 1));
        assert_eq!(last, all.of_queue(None));
        (all.inspected_jobs, left_ms(last.as_ref(), farm.now))
    };

    let (short, long) = (with_copies(4000), with_copies(16_000));

    assert_eq!(short.0, long.0);
    assert!(long.0 < 1100, "{long:?}");
    assert!(
        (long.1 * 10 / short.1).abs_diff(40) <= 2,
        "{short:?} {long:?}"
    );
}
