//! Runs a render within its time limits and the node's disk space, whether or not it has a job.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use catalog::render::budget::Budget;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::job::Progress;
use protocol::worker::Request;
use tokio_util::sync::CancellationToken;

use super::{End, Launcher, Mode, RunLimits};

/// Interval for checking the free disk space while a worker writes.
const DISK_CHECK: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) struct Supervisor {
    pub(crate) launcher: Launcher,
    /// A folder on the disk to which the workers write.
    folder: PathBuf,
    /// Disk space to leave free.
    disk_reserve_bytes: u64,
    /// Maximum time that a render can run without progress.
    stall: Duration,
}

impl Supervisor {
    pub(crate) fn new(options: &crate::Options, folder: PathBuf) -> Self {
        Self {
            launcher: Launcher::new(options.process.clone()),
            folder,
            disk_reserve_bytes: options.disk_reserve_bytes,
            stall: options.stall,
        }
    }

    /// Runs `request` with `budget`, and ends it if the free disk space drops below the reserve.
    pub(crate) async fn run(
        &self,
        request: &Request,
        mode: Mode<'_>,
        budget: Budget,
        on_progress: impl FnMut(Progress),
        on_stderr: impl FnMut(&str) + Clone + Send + 'static,
        stop: &CancellationToken,
    ) -> End {
        let limits = RunLimits::of(&request.task, budget, self.stall);
        let stop = stop.child_token();
        let launcher = &self.launcher;
        let mut run =
            Box::pin(launcher.run_in(request, mode, limits, on_progress, on_stderr, &stop));

        loop {
            tokio::select! {
                end = &mut run => return end,
                () = tokio::time::sleep(DISK_CHECK) => {}
            }
            if let Err(failure) = self.check_space(0) {
                stop.cancel();
                run.await;
                return End::Failed(failure);
            }
        }
    }

    /// Checks that `needed_bytes` are free besides the reserve.
    pub(crate) fn check_space(&self, needed_bytes: u64) -> Result<(), Failure> {
        let stat = rustix::fs::statvfs(&self.folder);
        let stat = stat.map_err(|error| disk_failure(&io::Error::from(error)))?;
        let free_bytes = stat.f_bavail.saturating_mul(stat.f_frsize);
        let required_bytes = self.disk_reserve_bytes.saturating_add(needed_bytes);
        if free_bytes >= required_bytes {
            return Ok(());
        }

        let message = format!(
            "The node does not have enough disk space to render: {} MiB free, {} MiB needed.",
            free_bytes >> 20,
            required_bytes >> 20,
        );
        let code = FailureCode::DiskFull;
        Err(Failure::new(FailureClass::Resource, code, message, ""))
    }
}

pub(crate) fn disk_failure(error: &dyn std::error::Error) -> Failure {
    Failure::new(
        FailureClass::Resource,
        FailureCode::DiskFailed,
        "A disk error occurred on the node. See the node's log for details.",
        error.to_string(),
    )
}
