//! Kills, stops and revokes pool workers, and kills leaders, while videos are rendered.

use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use catalog::Catalog;
use catalog::cluster::pool::{Departure, PoolCommand};
use catalog::render::job::{Job, Phase, Work};
use protocol::id::{BlobHash, NodeId};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::costs::HD;
use super::{Farm, POOL, VOTERS, pool_command, simulate};
use crate::{PATIENCE, leader_of, propose_with_retry, seeds, some_or_all, tell};

const WORKERS: usize = 12;
/// Time limit from a kill, or from a later election, until the worker's jobs run elsewhere.
const RESTART_WITHIN: Duration = Duration::from_secs(10);
/// After that limit, how long those jobs can still wait once a slot is free.
const ASSIGN_WITHIN: Duration = Duration::from_secs(1);

struct Churn {
    farm: Arc<Farm>,
    /// The valid tokens, which new workers use in turn.
    tokens: [BlobHash; 2],
    /// The number of workers that have been started.
    started: u64,
    elected_at: Arc<Mutex<Instant>>,
    /// One check for each killed worker, which returns the number of jobs that it lost.
    checks: JoinSet<usize>,
}

impl Churn {
    fn start_workers(&mut self, count: usize) {
        for _ in 0..count {
            self.started += 1;
            let token = self.tokens[usize::from(self.started.is_multiple_of(2))];
            tokio::spawn(Arc::clone(&self.farm).run_worker(self.started, token));
        }
    }

    /// Stops a worker without telling the cluster. A busy one is preferred.
    async fn stop_worker(&mut self) -> Option<NodeId> {
        let leader = leader_of(&self.farm.cluster).await.handle;
        let all: Vec<NodeId> = self
            .farm
            .workers
            .lock()
            .expect("no panic")
            .keys()
            .copied()
            .collect();
        let mut busy = all.clone();
        busy.retain(|id| leader.read(|catalog| catalog.jobs_running_on(*id).next().is_some()));
        let among = [busy, all].into_iter().find(|ids| !ids.is_empty())?;
        let id = self.farm.cluster.shared.chance(|c| *c.one_of(&among));
        self.farm.workers.lock().expect("no panic").remove(&id);
        self.farm.cluster.kill_worker(id);
        self.start_workers(1);
        Some(id)
    }

    async fn kill(&mut self) {
        if let Some(id) = self.stop_worker().await {
            let (farm, elected_at) = (Arc::clone(&self.farm), Arc::clone(&self.elected_at));
            self.checks.spawn(check_restart(farm, id, elected_at));
        }
    }

    async fn leave(&mut self) {
        if let Some(node) = self.stop_worker().await {
            let why = Departure::Left;
            let remove = pool_command(PoolCommand::RemoveWorker { node, why });
            propose_with_retry(&self.farm.cluster, remove).await;
        }
    }

    async fn revoke(&mut self, step: u64) {
        let new = self.farm.create_token(2 + step).await;
        let token = std::mem::replace(&mut self.tokens[0], new);
        self.farm.revoked.lock().expect("no panic").insert(token);
        let pool = POOL.to_owned();
        let revoke = pool_command(PoolCommand::RevokeToken { pool, token });
        propose_with_retry(&self.farm.cluster, revoke).await;
        let is_left = |catalog: &Catalog| catalog.pool_workers().any(|it| it.token == token);
        assert!(
            !self.farm.read(is_left).await,
            "revoking a token removes its workers"
        );
        let left = self
            .farm
            .read(|catalog| catalog.pool_workers().count())
            .await;
        self.start_workers(WORKERS.saturating_sub(left));
    }

    async fn kill_leader(&self) {
        let cluster = &self.farm.cluster;
        let id = leader_of(cluster).await.handle.node();
        cluster.kill(id);
        *self.elected_at.lock().expect("no panic") = Instant::now();
        leader_of(cluster).await;
        *self.elected_at.lock().expect("no panic") = Instant::now();
        cluster.start(id).await;
        self.farm.run_voter(id);
    }
}

/// Checks that a killed worker is removed in time, and that its pieces restart.
async fn check_restart(farm: Arc<Farm>, id: NodeId, elected_at: Arc<Mutex<Instant>>) -> usize {
    let killed_at = Instant::now();
    // A job backs off from its third loss on.
    let restarts_at_once = |job: &Arc<Job>| job.kind.work() == Work::Piece && job.lost_attempts < 2;
    let mut jobs: Vec<Arc<Job>> = farm
        .read(|catalog| catalog.jobs_running_on(id).cloned().collect())
        .await;
    jobs.retain(restarts_at_once);
    let has_recovered = |catalog: &Catalog| {
        catalog.node(id).is_none()
            && jobs.iter().all(|before| {
                let job = catalog.job(before.id);
                job.is_none_or(|job| {
                    job.epoch > before.epoch || job.state.phase() != Phase::Waiting
                })
            })
    };
    let waits_for_slots = |catalog: &Catalog| {
        let mut workers = catalog
            .pool_workers()
            .filter_map(|it| catalog.node(it.node));
        catalog.node(id).is_none()
            && workers.all(|it| catalog.jobs_running_on(it.id).count() >= it.slots.into())
    };
    let mut full_at = killed_at;
    while !farm.read(has_recovered).await {
        sleep(Duration::from_millis(100)).await;
        if farm.read(waits_for_slots).await {
            full_at = Instant::now();
        }
        let since = killed_at.max(*elected_at.lock().expect("no panic"));
        let is_overdue = since.elapsed() > RESTART_WITHIN
            && full_at.elapsed() > ASSIGN_WITHIN
            && farm.cluster.leader().is_some();
        if is_overdue && !farm.read(has_recovered).await {
            let shared = &farm.cluster.shared;
            shared.violation(format!("the jobs of worker {id} did not restart in time"));
            break;
        }
    }
    farm.timeline.record("recover from kill", killed_at);
    jobs.len()
}

/// Returns the number of pieces that were interrupted by a kill.
async fn run(farm: Arc<Farm>) -> usize {
    let start = Instant::now();
    let mut churn = Churn {
        tokens: [farm.create_token(0).await, farm.create_token(1).await],
        farm: Arc::clone(&farm),
        started: 0,
        elected_at: Arc::new(Mutex::new(start)),
        checks: JoinSet::new(),
    };
    churn.start_workers(WORKERS);
    let shared = &farm.cluster.shared;
    let mut videos = 0;
    for step in 0..some_or_all(12, 30) {
        sleep(shared.chance(|c| c.millis(1000..3000))).await;
        if step.is_multiple_of(4) {
            videos += 1;
            farm.upload(videos, 120).await;
        }
        match shared.chance(|c| c.within(0..12)) {
            0 => churn.kill_leader().await,
            1 => churn.revoke(step).await,
            2..5 => churn.leave().await,
            _ => churn.kill().await,
        }
    }
    let interrupted: usize = churn.checks.join_all().await.into_iter().sum();
    let ready = timeout(PATIENCE, farm.wait_until_ready(videos)).await;
    tell(&farm.timeline.table(start));
    if ready.is_err() {
        shared.violation("not every video is complete".to_owned());
    }
    // Let the last workers join, and then end the allocation without warning.
    sleep(Duration::from_secs(3)).await;
    let workers = std::mem::take(&mut *farm.workers.lock().expect("no panic"));
    for id in workers.into_keys() {
        farm.cluster.kill_worker(id);
    }
    sleep(RESTART_WITHIN).await;
    let records = |catalog: &Catalog| catalog.nodes().count() + catalog.pool_workers().count();
    if farm.read(records).await as u64 != VOTERS {
        shared.violation("a worker's record is left".to_owned());
    }
    interrupted
}

#[test]
fn whatever_happens_to_pool_workers_videos_complete_and_no_record_stays() {
    let seeds = seeds(1);
    if seeds.end == seeds.start + 1 {
        assert!(
            simulate(seeds.start, &HD, run) > 0,
            "no kill hit a running job"
        );
        return;
    }
    // As in `crate::run`, a seed gives the same run only in a new process.
    let test = std::thread::current();
    for seed in seeds {
        let mut child = Command::new(std::env::current_exe().expect("this program"));
        child.args([test.name().expect("a test"), "--exact", "--nocapture"]);
        child.env("SIMULATION_SEEDS", format!("{seed}..{}", seed + 1));
        assert!(child.status().expect("it starts").success(), "seed {seed}");
    }
}
