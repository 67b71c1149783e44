//! Simulates a farm of many workers without replicas, with a long job queue.
//!
//! An urgent video must start promptly despite the queue, and also after a change of leader.

use std::time::Duration;

use catalog::command::AssignJob;
use catalog::render::job::{Job, Kind, Phase, State};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::scheduler::{self, View};
use catalog::{Catalog, Command};
use protocol::cluster::settings::Settings;
use protocol::id::{JobId, NodeId, VideoId};
use protocol::job::Priority;
use testkit::commands;
use tokio::time::{Instant, sleep};

use super::cluster::Cluster;
use super::random::Shared;
use super::{leader_of, propose_with_retry, raise_level, system, tell, world};

/// Frames in a five-hour video, which is split into pieces of a few seconds.
const LONG_FRAMES: u64 = 450_001;

#[derive(Debug)]
struct Latencies {
    /// Time from marking a video as urgent until its first job starts.
    behind_the_queue: Duration,
    /// Time from the leader's failure until an urgent video's first job starts. The video is marked
    /// as urgent as soon as there is a new leader.
    without_a_leader: Duration,
    /// The part of `without_a_leader` after the election.
    with_the_new_leader: Duration,
    /// Duration of one scheduler round, in real time.
    round: Duration,
    jobs: u64,
}

fn simulate(workers: u64, jobs: u64) -> Latencies {
    let thread = std::thread::spawn(move || {
        system::seed_this_thread(1);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .expect("a runtime");
        runtime.block_on(run(workers, jobs))
    });
    thread.join().expect("no panic")
}

async fn run(workers: u64, jobs: u64) -> Latencies {
    let cluster = Cluster::large(&Shared::new(1, false));
    cluster.form(3).await;
    let settings = Settings::default();
    propose_with_retry(&cluster, Command::SetSettings { settings }).await;
    raise_level(&cluster).await;
    let waiting = |catalog: &Catalog| catalog.count_of_jobs(Phase::Waiting);
    let mut videos = 0;
    while leader_of(&cluster).await.handle.read(waiting) < jobs {
        videos += 1;
        upload(&cluster, videos).await;
        probe(&cluster, videos).await;
    }
    for id in (100..100 + workers).map(NodeId) {
        cluster.start_worker(id);
    }
    let busy = |catalog: &Catalog| catalog.count_of_jobs(Phase::Running) >= workers;
    while !leader_of(&cluster).await.handle.read(busy) {
        sleep(Duration::from_millis(100)).await;
    }
    let first = analysed(&cluster, videos + 1).await;
    let behind_the_queue = urgent(&cluster, first).await;
    let second = analysed(&cluster, videos + 2).await;
    let leader = leader_of(&cluster).await.handle;
    let round = leader.read(|catalog| {
        let (reports, now) = (world::fresh_reports(catalog, catalog.at()), catalog.at());
        let began = std::time::Instant::now();
        let decisions = scheduler::plan(&View::of(catalog, &reports, now), now);
        drop(decisions);
        began.elapsed()
    });
    let jobs = leader.read(waiting);
    let lost = Instant::now();
    cluster.kill(leader.node());
    leader_of(&cluster).await;
    let with_the_new_leader = urgent(&cluster, second).await;
    let without_a_leader = lost.elapsed();
    Latencies {
        behind_the_queue,
        without_a_leader,
        with_the_new_leader,
        round,
        jobs,
    }
}

/// Uploads a video to a follower, so that it isn't lost with the leader.
pub async fn upload(cluster: &Cluster, number: u64) {
    let (upload, video) = (world::upload_id(number), world::video_id(number));
    let leader = leader_of(cluster).await.handle.node();
    let others = cluster.running();
    let node = *others.iter().find(|&&id| id != leader).expect("voters");
    let open = commands::open_upload(upload, video, format!("{number}.mov"), 100, node);
    let complete = commands::complete_upload(upload, world::blob(number), node);
    propose_with_retry(cluster, open).await;
    propose_with_retry(cluster, complete).await;
}

/// Finishes a video's probe job immediately, reporting a long video.
pub async fn probe(cluster: &Cluster, number: u64) {
    let node = NodeId(1);
    let is_probe = |job: &&std::sync::Arc<Job>| job.kind == Kind::Probe;
    loop {
        let leader = leader_of(cluster).await.handle;
        let found = leader.read(|catalog| {
            let mut jobs = catalog.jobs_of_video(world::video_id(number));
            jobs.find(is_probe).cloned()
        });
        let Some(job) = found else { return };
        match job.state {
            State::Waiting => {
                let assign = AssignJob::new(job.id, node, leader.now() + Settings::default().lease);
                propose_with_retry(cluster, Command::AssignJob(assign)).await;
            }
            State::Running { node, .. } => {
                let probe = world::probe(1920, 1080, LONG_FRAMES, true);
                let finish = commands::finish_probe(job.id, job.epoch, node, probe);
                propose_with_retry(cluster, finish).await;
            }
            State::Done | State::Failed | State::Cancelled => return,
        }
    }
}

/// Uploads a video and waits until a worker has probed it. Returns the video and one of its jobs.
async fn analysed(cluster: &Cluster, number: u64) -> (VideoId, JobId) {
    upload(cluster, number).await;
    let video = world::video_id(number);
    let piece = |catalog: &Catalog| piece_of(catalog, video).map(|job| job.id);
    loop {
        if let Some(job) = leader_of(cluster).await.handle.read(piece) {
            return (video, job);
        }
        sleep(Duration::from_millis(10)).await;
    }
}

/// Marks a video as urgent. Returns the time until one of its render jobs starts.
async fn urgent(cluster: &Cluster, (video, job): (VideoId, JobId)) -> Duration {
    let set = SetPriority {
        job,
        priority: Priority::High,
    };
    let began = Instant::now();
    propose_with_retry(cluster, Command::Priority(PriorityCommand::Set(set))).await;
    let is_placed = |catalog: &Catalog| {
        let mut jobs = catalog.jobs_of_video(video);
        jobs.any(|job| job.kind != Kind::Probe && job.started_at.is_some())
    };
    while !leader_of(cluster).await.handle.read(is_placed) {
        sleep(Duration::from_millis(5)).await;
    }
    began.elapsed()
}

fn piece_of(catalog: &Catalog, video: VideoId) -> Option<&Job> {
    let mut jobs = catalog.jobs_of_video(video);
    jobs.find(|job| job.kind != Kind::Probe).map(AsRef::as_ref)
}

fn check(workers: u64, jobs: u64) {
    let waited = simulate(workers, jobs);
    let Latencies {
        round, jobs: left, ..
    } = waited;
    tell(&format!(
        "{workers} workers, {left} jobs: {:?} behind the queue, {:?} after the loss of the leader, of which {:?} after the election; a round of the scheduler takes {round:?}",
        waited.behind_the_queue, waited.without_a_leader, waited.with_the_new_leader
    ));
    assert!(waited.jobs >= jobs / 2, "{waited:?}");
    assert!(
        waited.behind_the_queue < Duration::from_secs(1),
        "{waited:?}"
    );
    assert!(
        waited.with_the_new_leader < Duration::from_secs(1),
        "{waited:?}"
    );
    assert!(
        waited.without_a_leader < Duration::from_secs(4),
        "{waited:?}"
    );
}

#[test]
fn an_urgent_video_does_not_wait_behind_a_long_queue() {
    check(30, 5_000);
}

#[test]
#[ignore = "takes minutes and gigabytes: make long-test ONLY=million-jobs"]
fn an_urgent_video_does_not_wait_behind_a_million_jobs() {
    let jobs = std::env::var("SIMULATION_JOBS").map_or(1_000_000, |jobs| {
        jobs.parse().expect("SIMULATION_JOBS is a number")
    });
    check(300, jobs);
}
