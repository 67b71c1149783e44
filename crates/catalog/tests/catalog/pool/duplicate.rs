//! Tests jobs that run on two nodes at once.

use catalog::cluster::pool::Departure;
use catalog::command::DuplicateJob;
use catalog::render::job::{Placement, SpeedBasis, State};
use catalog::{Command, Reply};
use protocol::cluster::throughput::Processor;
use protocol::id::{JobId, NodeId};
use testkit::world::at_ms;

use super::{Farm, LEARNER, LEASE, VOTER, remove, request};

/// A piece that runs on the voter, with a duplicate on the GPU of a pool worker.
fn race() -> (Farm, JobId, NodeId) {
    let mut farm = Farm::new();
    let (job, worker) = (farm.piece(1, 1), farm.admit(1));
    farm.must(farm.assign(job, VOTER));
    farm.now = at_ms(5000);
    farm.must(Command::DuplicateJob(DuplicateJob {
        job,
        epoch: 1,
        node: worker,
        lease_until: at_ms(20_000),
        placement: Some(Placement {
            processor: Processor::Gpu,
            basis: SpeedBasis::Measured,
            estimate_ms: 1000,
            runner_up: None,
        }),
    }));
    (farm, job, worker)
}

#[test]
fn a_job_has_at_most_two_attempts_on_different_nodes() {
    let (mut farm, job, worker) = race();
    assert_eq!(farm.apply(farm.duplicate(job, worker)), Ok(Reply::Already));
    assert!(
        farm.refusal(farm.duplicate(job, LEARNER))
            .contains("two nodes")
    );
    assert_eq!(farm.catalog.running_jobs().count(), 1);
    assert_eq!(farm.catalog.jobs_running_on(worker).count(), 1);
    assert_eq!(farm.job(job).processor_on(worker), Some(Processor::Gpu));
    assert_eq!(farm.job(job).processor_on(VOTER), None);
    farm.must(farm.release(job, Some(worker)));
    assert!(
        farm.refusal(farm.duplicate(job, VOTER))
            .contains("that node")
    );
}

#[test]
fn the_first_result_wins() {
    let (mut farm, job, worker) = race();
    farm.must(farm.accept(job, worker, LEARNER));
    assert!(farm.refusal(farm.finish(job, VOTER)).contains("stale"));
    assert_eq!(farm.holder(job), Some(LEARNER));
    assert_eq!(farm.job(job).last_node, Some(worker));

    let (mut farm, job, worker) = race();
    farm.must(farm.finish(job, VOTER));
    assert!(
        farm.refusal(farm.accept(job, worker, VOTER))
            .contains("stale")
    );
    assert_eq!(farm.holder(job), Some(VOTER));
    assert_eq!(farm.catalog.jobs_running_on(worker).count(), 0);
}

#[test]
fn the_duplicate_carries_on_with_its_own_lease_and_progress() {
    let (mut farm, job, worker) = race();
    farm.now = at_ms(8000);
    farm.must(farm.renew(job, worker, LEASE));
    let duplicate = farm.job(job).duplicate.unwrap();
    assert_eq!(
        (duplicate.lease_until, duplicate.progress.done),
        (at_ms(23_000), 1)
    );
    farm.must(farm.fail(job, VOTER));
    let after = farm.job(job);
    let running = State::Running {
        node: worker,
        lease_until: duplicate.lease_until,
        progress: duplicate.progress,
    };
    assert_eq!((&after.state, after.epoch), (&running, 1));
    assert_eq!(after.failed_attempts, 0);
    assert_eq!(after.started_at, Some(at_ms(5000)));
    assert_eq!(after.processor(), Some(Processor::Gpu));
    farm.must(farm.accept(job, worker, VOTER));
}

#[test]
fn losing_the_duplicate_costs_the_job_nothing() {
    let (mut farm, job, worker) = race();
    farm.must(remove(worker, Departure::Lost));
    assert_eq!(farm.nodes_of(job), [VOTER]);
    assert_eq!(farm.job(job).lost_attempts, 0);
    assert_eq!(
        farm.apply(farm.release(job, Some(worker))),
        Ok(Reply::Already)
    );
    assert_eq!(farm.nodes_of(job), [VOTER]);
}

#[test]
fn a_worker_cannot_release_the_attempt_of_another_node() {
    let (farm, job, _) = race();
    let can_release = |node| {
        let release = request(VOTER, 0, farm.release(job, node));
        farm.catalog.can_propose(VOTER, &release)
    };
    assert_eq!(
        [Some(VOTER), Some(LEARNER), None].map(can_release),
        [true, false, false]
    );
}
