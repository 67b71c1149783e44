//! Runs one attempt in its own task, and reports its result while the lease is valid.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::{FailJob, FinishJob, JobResult};
use catalog::limits::fit_into_command;
use catalog::render::generation::UnitState;
use catalog::render::job::Work;
use coordinator::raft;
use node_base::runtime::spawn;
use node_telemetry::metrics::{self, AttemptEnd};
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{GenerationId, JobId};
use protocol::job::Unit;
use protocol::time::Backoff;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::attempt::{AttemptContext, Outcome};
use super::{Running, release};
use crate::task::AttemptTask;

/// Interval at which a pool worker sends the log of a running attempt, if it has changed.
const LOG_EVERY: Duration = Duration::from_secs(2);

/// An attempt to run a job that is assigned to this node.
pub(super) struct Assignment {
    pub(super) context: Arc<AttemptContext>,
    pub(super) catalogue: raft::Handle,
    pub(super) progress: watch::Sender<Running>,
    pub(super) stop: CancellationToken,
    /// Set when the work is over and only the result remains to be reported.
    pub(super) has_ended: Arc<AtomicBool>,
    pub(super) job: JobId,
    pub(super) epoch: u32,
    pub(super) work: Work,
}

impl Assignment {
    /// Adapts the advice in `failure` if the job reads in-place media.
    fn with_advice(&self, failure: Failure) -> Failure {
        let is_in_place = self.catalogue.read(|catalog| {
            let job = catalog.job(self.job);
            let video = job.and_then(|job| catalog.video(job.video));
            video.is_some_and(|video| video.in_place.is_some())
        });
        if is_in_place {
            super::in_place_advice::adapted(failure)
        } else {
            failure
        }
    }

    /// Runs `task`, or reports why it could not be built.
    pub(super) async fn run(self, task: Result<AttemptTask, Failure>) -> JobId {
        let job = self.job;
        let on_progress = |progress| {
            self.progress.send_modify(|running| {
                Arc::make_mut(running).insert(job, progress);
            });
        };
        let opening = task.as_ref().ok().filter(|task| task.is_opening());
        let opening = opening.and_then(|task| task.unit);
        let is_on_demand = task.as_ref().is_ok_and(|task| task.is_on_demand);
        let outcome = match task {
            Ok(task) => tokio::select! {
                outcome = self.context.run_on_processor(&task, on_progress, &self.stop) => outcome,
                never = Box::pin(self.forward_log()) => match never {},
            },
            Err(failure) => Outcome::Failed(failure),
        };
        let outcome = match outcome {
            Outcome::Failed(failure) => Outcome::Failed(self.with_advice(failure)),
            other => other,
        };
        if is_on_demand && !matches!(outcome, Outcome::Failed(_)) {
            // The job is about to be removed, and its log would displace those of other jobs.
            self.context.logs.remove(job);
        } else if let Some(sender) = self.context.handover.clone() {
            // The slot is free for the next job in the meantime.
            let lines = self.context.logs.lines(job);
            spawn(async move { sender.send_log(job, lines).await });
        }
        self.has_ended.store(true, Ordering::Relaxed);
        let end = match &outcome {
            Outcome::Finished(..) => AttemptEnd::Done,
            Outcome::Failed(_) => AttemptEnd::Failed,
            Outcome::NoReceiver | Outcome::Stopped => AttemptEnd::Stopped,
        };
        metrics::attempt_ended(self.work, end);
        let node = self.catalogue.node();
        let epoch = self.epoch;
        let command = match outcome {
            Outcome::Finished(mut result, _) => {
                info!(%job, epoch, "attempt finished");
                match &mut result {
                    JobResult::Probe(probe) => fit_into_command(probe, self.catalogue.level()),
                    // The receiver has finished the job.
                    JobResult::Unit(_) if self.context.handover.is_some() => return job,
                    JobResult::Unit(_) => {}
                }
                Command::FinishJob(FinishJob {
                    job,
                    epoch,
                    node,
                    result,
                })
            }
            Outcome::Failed(failure) => {
                warn!(%job, epoch, code = %failure.code, reason = %failure.message, detail = %failure.detail, "attempt failed");
                Command::FailJob(FailJob {
                    job,
                    epoch,
                    node,
                    failure,
                })
            }
            Outcome::NoReceiver => {
                let reason = "no node accepted the worker's result";
                warn!(%job, epoch, "job released: {reason}");
                let released = release::release(&self.catalogue, vec![(job, epoch)], reason);
                self.stop.run_until_cancelled(released).await;
                return job;
            }
            Outcome::Stopped => {
                info!(%job, epoch, "attempt stopped");
                return job;
            }
        };
        let reported = report(&self.catalogue, command);
        self.stop.run_until_cancelled(reported).await;
        if let Some((generation, unit)) = opening
            && self.is_held_elsewhere(generation, unit)
        {
            // A duplicate has won, so stop playing this attempt's segments.
            self.context.so_far.forget(generation);
        }
        job
    }

    /// On a pool worker, keeps another node's copy of this attempt's log up to date.
    async fn forward_log(&self) -> Infallible {
        let Some(sender) = &self.context.handover else {
            return std::future::pending().await;
        };
        let mut sent = Vec::new();
        loop {
            tokio::time::sleep(LOG_EVERY).await;
            let lines = self.context.logs.lines(self.job);
            if lines != sent {
                sent.clone_from(&lines);
                sender.send_log(self.job, lines).await;
            }
        }
    }

    fn is_held_elsewhere(&self, generation: GenerationId, unit: Unit) -> bool {
        let me = self.catalogue.node();
        self.catalogue.read(|catalog| {
            let generation = catalog.generation(generation);
            let state = generation.and_then(|generation| generation.units.get(&unit));
            matches!(state, Some(UnitState::Rendered { node, .. }) if *node != me)
        })
    }
}

/// Reports a result to the catalogue, retrying until it is accepted or rejected. Reporting is
/// idempotent.
async fn report(catalogue: &raft::Handle, mut command: Command) {
    const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(2));

    let mut wait = BACKOFF.first;
    loop {
        match catalogue.propose(Caller::Node, command.clone()).await {
            Ok(_) => return,
            Err(raft::Error::Rejected(rejection)) => {
                // The result was rejected, so report the attempt as failed. Without a report it
                // would count as lost and be retried immediately, up to a hundred times. If the job
                // is no longer assigned to this node, the failure report is rejected too.
                let Command::FinishJob(FinishJob {
                    job, epoch, node, ..
                }) = command
                else {
                    return;
                };
                warn!(%job, epoch, %rejection, "result rejected");
                let failure = Failure::new(
                    FailureClass::Internal,
                    FailureCode::ResultRefused,
                    "The job finished, but the catalogue rejected its result. See the node's log for details.",
                    rejection.to_string(),
                );
                command = Command::FailJob(FailJob {
                    job,
                    epoch,
                    node,
                    failure,
                });
            }
            Err(error) => {
                warn!(%error, "cannot report the result yet");
                tokio::time::sleep(wait).await;
                wait = BACKOFF.after(wait);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use catalog::command::{AssignJob, UnitTotals};
    use catalog::render::job::Phase;
    use node_storage::blob::fixture;
    use protocol::id::{BlobHash, NodeId};
    use protocol::time::Timestamp;
    use testkit::commands;

    use super::*;

    #[tokio::test]
    async fn a_refused_result_counts_as_a_failed_attempt() {
        let node = NodeId(1);
        let catalogue = raft::Handle::in_memory(node);
        let (_, uploaded) = fixture::upload(1, BlobHash::of(b"a"), 1, node);
        for command in [fixture::announce(node, "")].into_iter().chain(uploaded) {
            fixture::propose(&catalogue, command).await;
        }
        let job = catalogue.read(|c| c.jobs().next().expect("a probe").id);
        let assign = Command::AssignJob(AssignJob::new(job, node, Timestamp::from_millis(10_000)));
        fixture::propose(&catalogue, assign).await;
        // The catalogue rejects a render result for a probe job.
        let totals = UnitTotals {
            objects: 0,
            size_bytes: 0,
            frames: 0,
            bad_frames: 0,
            ..Default::default()
        };
        let finish = commands::finish_job(job, 1, node, JobResult::Unit(totals));
        report(&catalogue, finish).await;
        let (phase, failed_attempts) = catalogue.read(|c| {
            let job = c.job(job).expect("there");
            (job.state.phase(), job.failed_attempts)
        });
        assert_eq!((phase, failed_attempts), (Phase::Waiting, 1));
    }
}
