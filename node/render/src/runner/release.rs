//! Pauses this node's jobs, or releases them so that other nodes can run them.

use std::sync::atomic::Ordering;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::ReleaseJob;
use coordinator::raft;
use futures::future::join_all;
use node_base::config::YieldPolicy;
use node_base::runtime::spawn;
use protocol::cluster::node_status::{Hold, PauseReason};
use protocol::id::JobId;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tracing::{info, warn};

use super::Service;

/// Paused jobs are released after this time: another node may finish them sooner.
const PAUSED_MAX: Duration = Duration::from_mins(5);
/// How long a release waits for the status report that keeps the job from coming back.
const REPORT_MAX: Duration = Duration::from_millis(300);
/// Time limit for stopping and releasing all jobs at shutdown.
const SHUTDOWN_MAX: Duration = Duration::from_millis(900);

impl Service {
    /// While the machine is needed for something else, applies the configured policy: running jobs
    /// finish, are paused or are released. Resumes paused jobs afterwards. A hold always releases
    /// the jobs.
    pub(super) fn yield_machine(&mut self, why: Option<PauseReason>, hold: Option<Hold>) {
        if let Some(hold) = hold {
            self.paused_since.get_or_insert_with(Instant::now);
            self.release_all(reason(hold));
            return;
        }
        let Some(why) = why else {
            if self.paused_since.take().is_some() {
                self.context.supervisor.launcher.hold(false);
                self.log_to_all("Resumed.");
            }
            return;
        };
        let is_new = self.paused_since.is_none();
        let since = *self.paused_since.get_or_insert_with(Instant::now);
        match self.options.yields {
            YieldPolicy::Finished => {}
            YieldPolicy::Paused if since.elapsed() < PAUSED_MAX => {
                self.context.supervisor.launcher.hold(true);
                if is_new {
                    self.log_to_all(match why {
                        PauseReason::InUse => "Paused while this machine is in use.",
                        PauseReason::OffHours => "Paused outside this machine's render hours.",
                    });
                }
            }
            YieldPolicy::Paused | YieldPolicy::GivenBack => {
                self.release_all("the node is in use or outside its render hours");
            }
        }
    }

    /// Adds a line to the log of each running job.
    fn log_to_all(&self, text: &str) {
        for job in self.running.keys() {
            self.context.logs.log_line(*job, text);
        }
    }

    /// Stops and releases all jobs, including those that have not started yet.
    fn release_all(&mut self, reason: &'static str) {
        let mut released = Vec::new();
        for (job, epoch) in assigned(&self.catalogue) {
            let running = self.running.get_mut(&job);
            match running.filter(|entry| entry.attempt.epoch == epoch) {
                Some(entry) if entry.attempt.stopping => {}
                Some(entry) if entry.has_ended.load(Ordering::Relaxed) => {}
                Some(entry) => {
                    entry.attempt.stopping = true;
                    entry.stop.cancel();
                    released.push((job, epoch));
                }
                None if self.ended.get(&job) == Some(&epoch) => {}
                None => {
                    self.ended.insert(job, epoch);
                    released.push((job, epoch));
                }
            }
        }
        if !released.is_empty() {
            info!(jobs = released.len(), "jobs released: {reason}");
            let (catalogue, rest) = (self.catalogue.clone(), self.options.rest.clone());
            spawn(async move {
                status_reported(rest).await;
                release(&catalogue, released, reason).await;
            });
        }
    }

    /// Stops all attempts, tells the leader to assign no more, and releases the jobs.
    pub(super) async fn shut_down(mut self) {
        self.idle.send_replace(false);
        let hold = Hold::ShuttingDown;
        self.options.status.hold.send_replace(Some(hold));
        for entry in self.running.values() {
            entry.stop.cancel();
        }
        let (catalogue, attempts) = (&self.catalogue, &mut self.attempts);
        let rest = self.options.rest.clone();
        let released = async {
            status_reported(rest).await;
            // The second round is for jobs that the leader assigned just before the report.
            for _ in 0..2 {
                release(catalogue, assigned(catalogue), reason(hold)).await;
            }
        };
        let stopped = async { while attempts.join_next().await.is_some() {} };
        // Leases that are not released in time will expire.
        let _elapsed = timeout(SHUTDOWN_MAX, async { tokio::join!(released, stopped) }).await;
    }
}

const fn reason(hold: Hold) -> &'static str {
    match hold {
        Hold::Paused => "the node was paused",
        Hold::ShuttingDown => "the node was shut down",
    }
}

/// Waits briefly until the leader has been told that this node accepts no jobs.
async fn status_reported(mut rest: watch::Receiver<Option<PauseReason>>) {
    let reported = async { rest.wait_for(Option::is_some).await.is_ok() };
    let _elapsed = timeout(REPORT_MAX, reported).await;
}

/// Releases this node's attempt of each of `jobs` that is still assigned to it, concurrently.
pub(super) async fn release(catalogue: &raft::Handle, jobs: Vec<(JobId, u32)>, reason: &str) {
    let node = Some(catalogue.node());
    let assigned = assigned(catalogue);
    let mut releases = Vec::new();
    for (job, epoch) in jobs {
        if !assigned.contains(&(job, epoch)) {
            continue;
        }
        let command = Command::ReleaseJob(ReleaseJob {
            job,
            epoch,
            reason: reason.to_owned(),
            node,
        });
        releases.push(async move {
            match catalogue.propose(Caller::Node, command).await {
                // A rejection means that the attempt has ended in the meantime.
                Ok(_) | Err(raft::Error::Rejected(_)) => {}
                Err(error) => warn!(%job, %error, "cannot release the job"),
            }
        });
    }
    join_all(releases).await;
}

/// The jobs that the catalogue assigns to this node, with their epochs.
fn assigned(catalogue: &raft::Handle) -> Vec<(JobId, u32)> {
    let node = catalogue.node();
    catalogue.read(|catalog| {
        let jobs = catalog.jobs_running_on(node);
        jobs.map(|job| (job.id, job.epoch)).collect()
    })
}
