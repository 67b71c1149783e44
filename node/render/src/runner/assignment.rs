//! Runs one attempt in its own task, and reports its result while the lease is valid.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::command::{FailJob, FinishJob, JobResult};
use catalog::limits::fit_into_command;
use catalog::render::job::Work;
use catalog::{Catalog, Command};
use coordinator::raft;
use node_core::telemetry::metrics::{self, AttemptEnd};
use protocol::failure::{Failure, FailureClass};
use protocol::id::JobId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::Running;
use super::attempt::{AttemptContext, Outcome};
use crate::task::AttemptTask;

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
    /// Runs `task`, or reports why it could not be built.
    pub(super) async fn run(self, task: Result<AttemptTask, Failure>) -> JobId {
        let job = self.job;
        let on_progress = |progress| {
            self.progress.send_modify(|running| {
                Arc::make_mut(running).insert(job, progress);
            });
        };
        let outcome = match task {
            Ok(task) => {
                self.context
                    .run_on_processor(&task, on_progress, &self.stop)
                    .await
            }
            Err(failure) => Outcome::Failed(failure),
        };
        self.has_ended.store(true, Ordering::Relaxed);
        let end = match &outcome {
            Outcome::Finished(..) => AttemptEnd::Done,
            Outcome::Failed(_) => AttemptEnd::Failed,
            Outcome::Stopped => AttemptEnd::Stopped,
        };
        metrics::attempt_ended(self.work, end);
        let node = self.catalogue.node();
        let epoch = self.epoch;
        let command = match outcome {
            Outcome::Finished(mut result, _) => {
                info!(%job, epoch, "attempt finished");
                if let JobResult::Probe(probe) = &mut result {
                    fit_into_command(probe, self.catalogue.read(Catalog::level));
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
            Outcome::Stopped => {
                info!(%job, epoch, "attempt stopped");
                return job;
            }
        };
        let reported = report(&self.catalogue, command);
        self.stop.run_until_cancelled(reported).await;
        job
    }
}

/// Reports a result to the catalogue, retrying until it is accepted or rejected. Reporting is
/// idempotent.
async fn report(catalogue: &raft::Handle, mut command: Command) {
    let mut wait = Duration::from_millis(100);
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
                    "result_refused",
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
                wait = (wait * 2).min(Duration::from_secs(2));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use catalog::command::{AssignJob, UnitTotals};
    use catalog::render::job::Phase;
    use node_core::blob::fixture;
    use protocol::id::{BlobHash, NodeId};
    use protocol::time::Timestamp;

    use super::*;

    #[tokio::test]
    async fn a_refused_result_counts_as_a_failed_attempt() {
        let node = NodeId(1);
        let catalogue = raft::Handle::in_memory(node);
        let (_, uploaded) = fixture::upload(1, BlobHash::of(b"a"), 1, node);
        for command in [fixture::announce(node, "")].into_iter().chain(uploaded) {
            catalogue
                .propose(Caller::Node, command)
                .await
                .expect("accepted");
        }
        let job = catalogue.read(|c| c.jobs().next().expect("a probe").id);
        let assign = Command::AssignJob(AssignJob::new(job, node, Timestamp::from_millis(10_000)));
        catalogue
            .propose(Caller::Node, assign)
            .await
            .expect("accepted");
        // The catalogue rejects a render result for a probe job.
        let totals = UnitTotals {
            objects: 0,
            size_bytes: 0,
            frames: 0,
        };
        let finish = Command::FinishJob(FinishJob {
            job,
            epoch: 1,
            node,
            result: JobResult::Unit(totals),
        });
        report(&catalogue, finish).await;
        let (phase, failed_attempts) = catalogue.read(|c| {
            let job = c.job(job).expect("there");
            (job.state.phase(), job.failed_attempts)
        });
        assert_eq!((phase, failed_attempts), (Phase::Waiting, 1));
    }
}
