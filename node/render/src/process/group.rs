//! Spawns, kills and reaps a child together with its process group.

use std::io;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use protocol::time::Backoff;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, WaitOptions};
use tokio::sync::oneshot;
use tokio::time::Instant;

/// A running child and its process group. Dropping it kills the whole group.
#[derive(Debug)]
pub(super) struct Group {
    id: Pid,
    is_killed: bool,
}

/// How a child ended.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ended {
    pub(super) status: ExitStatus,
    /// Whether the child exited before it was killed.
    pub(super) by_itself: bool,
}

/// Intervals for polling an expected exit. Most children exit almost immediately.
const POLL: Backoff = Backoff::new(Duration::from_millis(1), Duration::from_millis(16));
/// Timeout for reaping a killed process. Only a broken driver or file system takes longer.
const REAP_MAX: Duration = Duration::from_secs(30);

impl Group {
    /// Spawns `command` as the leader of a new process group.
    pub(super) fn spawn(mut command: Command) -> io::Result<Self> {
        let child = command.process_group(0).spawn()?;
        Ok(Self::of(Pid::from_child(&child)))
    }

    /// Takes charge of a child that leads its own process group.
    pub(super) const fn of(id: Pid) -> Self {
        let is_killed = false;
        Self { id, is_killed }
    }

    /// Waits up to `grace` for the child to exit, then kills the rest of the group and reaps the
    /// child.
    ///
    /// The child stays a zombie until its group is killed, so that the group id cannot be reused in
    /// between.
    pub(super) async fn end(mut self, grace: Duration) -> io::Result<Ended> {
        let deadline = Instant::now() + grace;
        let mut by_itself = self.has_exited()?;
        let mut wait = POLL.first;
        while !by_itself && Instant::now() < deadline {
            tokio::time::sleep(wait).await;
            wait = POLL.after(wait);
            by_itself = self.has_exited()?;
        }
        let status = tokio::time::timeout(REAP_MAX, self.kill())
            .await
            .map_err(|_| io::Error::other("the worker is still running after being killed"))?
            .map_err(io::Error::other)??;
        Ok(Ended { status, by_itself })
    }

    pub(super) fn process_id(&self) -> u32 {
        self.id.as_raw_nonzero().get().cast_unsigned()
    }

    /// Suspends or resumes the whole process group.
    pub(super) fn hold(&self, still: bool) {
        let signal = if still { Signal::STOP } else { Signal::CONT };
        // The group may have exited already.
        let _ = rustix::process::kill_process_group(self.id, signal);
    }

    pub(super) fn has_exited(&self) -> io::Result<bool> {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        Ok(rustix::process::waitid(WaitId::Pid(self.id), options)?.is_some())
    }

    /// Kills the group. The child is reaped even if the result is dropped.
    fn kill(&mut self) -> oneshot::Receiver<io::Result<ExitStatus>> {
        self.is_killed = true;
        let (id, (reply, status)) = (self.id, oneshot::channel());
        // This fails harmlessly if the whole group has exited.
        let _ = rustix::process::kill_process_group(id, Signal::KILL);
        let reaper = std::thread::Builder::new().name("worker-reaper".to_owned());
        // If the thread can't start, `status` reports that the sender is gone.
        drop(reaper.spawn(move || reply.send(reap(id)).is_ok()));
        status
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if !self.is_killed {
            drop(self.kill());
        }
    }
}

/// Waits for the killed leader of a group, and then for the members that this process has inherited.
fn reap(id: Pid) -> io::Result<ExitStatus> {
    let options = WaitOptions::empty();
    let ended = rustix::io::retry_on_intr(|| rustix::process::waitpid(Some(id), options))?;
    let (_, status) = ended.ok_or(io::ErrorKind::WouldBlock)?;
    while matches!(rustix::process::waitpgid(id, options), Ok(Some(_))) {}
    Ok(ExitStatus::from_raw(status.as_raw()))
}
