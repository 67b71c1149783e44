//! Simulates broken videos and broken nodes in a cluster, in virtual time.

use catalog::command::RenewLease;
use std::collections::{BTreeMap, BTreeSet};
use testkit::commands;

use catalog::command::{Command, JobResult};
use catalog::library::video::Status;
use catalog::render::job::{Job, Kind, Phase, State, Work};
use catalog::render::scheduler::{View, avoidance, plan};
use protocol::failure::FailureClass;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::time::{Span, Timestamp};
use testkit::cluster::status_report;
use testkit::world::{World, at_ms, failure, node, probe, result_of};

/// Duration of a successful and of a failed attempt; failures happen early.
const GOOD: Span = Span::from_secs(4);
const BAD: Span = Span::from_secs(1);

/// A simulated cluster whose nodes execute the scheduler's assignments.
#[derive(Default)]
struct Cluster {
    world: World,
    now: Timestamp,
    /// Videos whose pieces fail on every node.
    broken_videos: BTreeSet<VideoId>,
    /// Nodes on which every piece fails.
    broken_nodes: BTreeSet<NodeId>,
    /// When offline nodes return.
    away_until: BTreeMap<NodeId, Timestamp>,
    /// Failed attempts by node.
    failures: BTreeMap<NodeId, u32>,
}

impl Cluster {
    fn new(nodes: u64) -> Self {
        let mut cluster = Self {
            now: at_ms(0),
            ..Self::default()
        };
        for id in 1..=nodes {
            let mut node = Box::new(node(id));
            node.slots = 2;
            cluster.apply(Command::AnnounceNode { node });
        }
        cluster
    }

    fn apply(&mut self, command: Command) {
        let reply = self.world.apply(self.now, command).reply;
        reply.expect("accepted");
    }

    /// Uploads videos `numbers` now.
    fn upload(&mut self, numbers: std::ops::Range<u64>, broken: bool) {
        for number in numbers {
            let (upload, video) = (
                testkit::world::upload_id(number),
                testkit::world::video_id(number),
            );
            self.apply(commands::open_upload(
                upload,
                video,
                format!("{number}.mp4"),
                1000,
                NodeId(1),
            ));
            self.apply(commands::complete_upload(
                upload,
                testkit::world::blob(number),
                NodeId(1),
            ));
            if broken {
                self.broken_videos.insert(video);
            }
        }
    }

    /// Simulates one second: the scheduler plans, and finished attempts are reported.
    fn step(&mut self) {
        self.now = self.now + Span::from_secs(1);
        let now = self.now;
        let is_there = |id: &NodeId| self.away_until.get(id).is_none_or(|until| *until <= now);
        let here = self.world.catalog.nodes().map(|node| node.id);
        let vitals = here.filter(is_there).map(|id| (id, status_report(id, now)));
        let mut view = View::of(&self.world.catalog, &vitals.collect(), now);
        view.leader_since = at_ms(0);
        for decision in plan(&view, now) {
            self.apply(decision.into());
        }
        let running: Vec<_> = self.world.catalog.running_jobs().cloned().collect();
        let failures = self.failures.clone();
        for job in running {
            // The failure of another job may have cancelled it.
            let job = self.world.catalog.job(job.id).cloned();
            self.execute(&job.expect("kept"));
        }
        // The check rebuilds every index, so uneventful seconds get it less often.
        if self.failures != failures || now.as_millis() % 10_000 == 0 {
            self.world.assert_invariants();
        }
    }

    fn execute(&mut self, job: &Job) {
        let State::Running { node, .. } = job.state else {
            return;
        };
        let fails = job.kind.work() == Work::Piece
            && (self.broken_videos.contains(&job.video) || self.broken_nodes.contains(&node));
        let ran = self.now.since(job.started_at.expect("it runs"));
        if ran < if fails { BAD } else { GOOD } {
            self.apply(Command::RenewLease(RenewLease {
                job: job.id,
                epoch: job.epoch,
                node,
                lease_until: self.now + Span::from_secs(15),
                progress: protocol::job::Progress::default(),
            }));
            return;
        }
        let (id, epoch) = (job.id, job.epoch);
        if fails {
            *self.failures.entry(node).or_default() += 1;
            return self.apply(commands::fail_job(
                id,
                epoch,
                node,
                failure(FailureClass::Verification),
            ));
        }
        let result = match job.kind {
            // With 1501 frames, the video is cut into pieces of two segments each.
            Kind::Probe => JobResult::Probe(Box::new(probe(1920, 1080, 1501, false))),
            Kind::Unit { .. } => result_of(&self.world.catalog, job),
        };
        self.apply(commands::finish_job(id, epoch, node, result));
        if let Kind::Unit { generation, unit } = job.kind {
            self.apply(commands::publish_unit(generation, unit, epoch));
            // Try to publish after every unit. The command is refused until the last unit is
            // published.
            self.world
                .apply(self.now, Command::PublishGeneration { generation });
        }
    }

    /// Seconds until this many videos are ready.
    fn seconds_until_ready(&mut self, videos: u64) -> u64 {
        for second in 0..7200 {
            if self.world.catalog.count_of_videos(Status::Ready) == videos {
                return second;
            }
            self.step();
        }
        panic!("not ready after two hours");
    }

    fn count(&self, phase: Phase) -> u64 {
        self.world.catalog.count_of_jobs(phase)
    }

    fn barred(&self) -> usize {
        avoidance::standing(&self.world.catalog, self.now).count()
    }
}

/// Time that good videos take without failures.
fn undisturbed(nodes: u64, videos: u64) -> u64 {
    let mut cluster = Cluster::new(nodes);
    cluster.upload(0..videos, false);
    cluster.seconds_until_ready(videos)
}

/// Regression: two broken videos got the only node barred, first for twenty minutes and then for
/// two hours.
#[test]
fn two_broken_videos_do_not_stop_the_only_node() {
    let mut cluster = Cluster::new(1);
    cluster.upload(0..2, true);
    cluster.upload(2..8, false);
    let took = cluster.seconds_until_ready(6);
    assert!(took <= undisturbed(1, 6) + 60, "{took} s");
}

#[test]
fn broken_videos_do_not_stop_any_node() {
    let mut cluster = Cluster::new(3);
    cluster.upload(0..20, true);
    cluster.upload(20..30, false);
    let took = cluster.seconds_until_ready(10);
    assert!(took <= undisturbed(3, 10) + 90, "{took} s");
    while cluster.count(Phase::Waiting) + cluster.count(Phase::Running) > 0 {
        cluster.step();
    }
    assert_eq!(cluster.barred(), 0);
}

/// A job has three attempts, and each run on the broken node uses up one, so the scheduler must
/// avoid that node.
#[test]
fn a_broken_node_does_not_use_up_the_attempts_of_jobs() {
    let mut cluster = Cluster::new(3);
    cluster.broken_nodes.insert(NodeId(1));
    cluster.upload(0..20, false);
    let took = cluster.seconds_until_ready(20);
    assert_eq!(cluster.count(Phase::Failed), 0);
    let failures = cluster.failures[&NodeId(1)];
    assert!(
        u64::from(failures) <= 4 + took / 60,
        "{failures} in {took} s"
    );
    assert!(cluster.barred() > 0);
    // Repair the node without restarting it. Its next trial job succeeds and lifts the bar.
    cluster.broken_nodes.clear();
    cluster.upload(20..40, false);
    cluster.seconds_until_ready(40);
    assert_eq!(cluster.barred(), 0);
}

#[test]
fn a_broken_node_does_not_use_up_attempts_while_the_other_restarts() {
    let mut cluster = Cluster::new(2);
    cluster.broken_nodes.insert(NodeId(1));
    cluster.away_until.insert(NodeId(2), at_ms(90_000));
    cluster.upload(0..10, false);
    cluster.seconds_until_ready(10);
    assert_eq!(cluster.count(Phase::Failed), 0);
}

/// The other node is permanently gone, and a barred node is better than none.
#[test]
fn a_barred_node_gets_all_work_if_it_is_the_last_one() {
    let mut cluster = Cluster::new(2);
    cluster.broken_nodes.insert(NodeId(1));
    cluster.upload(0..10, false);
    while cluster.barred() == 0 {
        cluster.step();
    }
    cluster.broken_nodes.clear();
    let forever = Timestamp::from_millis(i64::MAX);
    cluster.away_until.insert(NodeId(2), forever);
    let took = cluster.seconds_until_ready(10);
    assert!(took <= undisturbed(1, 10) + 180, "{took} s");
}

#[test]
fn a_job_that_failed_is_found_until_it_is_tried_anew() {
    let mut cluster = Cluster::new(1);
    cluster.upload(0..1, true);
    while cluster.count(Phase::Failed) == 0 {
        cluster.step();
    }
    let failed = |cluster: &Cluster| -> Vec<JobId> {
        let jobs = cluster.world.catalog.jobs_that_failed();
        jobs.map(|job| job.id).collect()
    };
    let found = failed(&cluster);
    assert!(!found.is_empty());
    cluster.apply(Command::RetryJob { job: found[0] });
    assert_eq!(failed(&cluster), []);
}
