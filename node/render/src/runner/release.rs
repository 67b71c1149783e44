//! Pauses this node's jobs, or releases them so that other nodes can run them.

use std::sync::atomic::Ordering;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::ReleaseJob;
use coordinator::raft;
use node_base::config::YieldPolicy;
use protocol::cluster::node_status::PauseReason;
use protocol::id::{JobId, NodeId};
use tokio::time::Instant;
use tracing::{info, warn};

use super::Service;

/// Paused jobs are released after this time: another node may finish them sooner.
const PAUSED_MAX: Duration = Duration::from_mins(5);

impl Service {
    /// While the machine is needed for something else, applies the configured policy: running jobs
    /// finish, are paused or are released. Resumes paused jobs afterwards.
    pub(super) fn yield_machine(&mut self, why: Option<PauseReason>) {
        let Some(why) = why else {
            if self.paused_since.take().is_some() {
                self.context.launcher.hold(false);
                self.log_to_all("Resumed.");
            }
            return;
        };
        let is_new = self.paused_since.is_none();
        let since = *self.paused_since.get_or_insert_with(Instant::now);
        match self.options.yields {
            YieldPolicy::Finished => {}
            YieldPolicy::Paused if since.elapsed() < PAUSED_MAX => {
                self.context.launcher.hold(true);
                if is_new {
                    self.log_to_all(match why {
                        PauseReason::InUse => "Paused while this machine is in use.",
                        PauseReason::OffHours => "Paused outside this machine's render hours.",
                    });
                }
            }
            YieldPolicy::Paused | YieldPolicy::GivenBack => self.release_all(),
        }
    }

    /// Adds a line to the log of each running job.
    fn log_to_all(&self, text: &str) {
        for job in self.running.keys() {
            self.context.logs.log_line(*job, text);
        }
    }

    fn release_all(&mut self) {
        let mut released = Vec::new();
        for (job, entry) in &mut self.running {
            if !entry.attempt.stopping && !entry.has_ended.load(Ordering::Relaxed) {
                entry.attempt.stopping = true;
                entry.stop.cancel();
                released.push((*job, entry.attempt.epoch));
            }
        }
        if !released.is_empty() {
            let reason = "the node is in use or outside its render hours";
            info!(jobs = released.len(), "jobs released: {reason}");
            tokio::spawn(release(self.catalogue.clone(), released, reason));
        }
    }
}

/// Releases each of `jobs` that is still assigned to this node.
pub(super) async fn release(catalogue: raft::Handle, jobs: Vec<(JobId, u32)>, reason: &str) {
    for (job, epoch) in jobs {
        if !is_assigned(&catalogue, catalogue.node(), job, epoch) {
            continue;
        }
        let reason = reason.to_owned();
        let command = Command::ReleaseJob(ReleaseJob { job, epoch, reason });
        if let Err(error) = catalogue.propose(Caller::Node, command).await {
            warn!(%job, %error, "cannot release the job");
        }
    }
}

fn is_assigned(catalogue: &raft::Handle, node: NodeId, job: JobId, epoch: u32) -> bool {
    catalogue.read(|catalog| {
        let mut jobs = catalog.jobs_running_on(node);
        jobs.any(|record| record.id == job && record.epoch == epoch)
    })
}
