//! Spawns, kills and reaps a child together with its process group.

use std::io;
use std::process::ExitStatus;
use std::sync::mpsc;
use std::time::Duration;

use nix::sys::signal::{self, SigSet};
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions};
use tokio::process::{Child, Command};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::cpu_policy::CpuPolicy;

/// Spawns children from a dedicated thread that lives as long as this value.
///
/// Children set `PR_SET_PDEATHSIG` to die with their parent. The kernel sends that signal when the
/// spawning thread exits, and the async runtime's threads can exit at any time.
///
/// They also inherit the thread's signal mask. Slurm and systemd signal every process of a job or
/// service, and a child that died of it would fail its job before the node could release it.
#[derive(Debug)]
pub(super) struct Spawner {
    orders: mpsc::Sender<SpawnRequest>,
}

#[derive(Debug)]
struct SpawnRequest {
    command: Command,
    runtime: tokio::runtime::Handle,
    reply: oneshot::Sender<io::Result<Child>>,
}

impl Spawner {
    pub(super) fn new() -> io::Result<Self> {
        // The channel is unbounded, but each sender waits for its reply, so it holds at most one
        // request per slot.
        let (orders, received) = mpsc::channel::<SpawnRequest>();
        std::thread::Builder::new()
            .name("worker-spawner".to_owned())
            .spawn(move || {
                let blocked = [signal::SIGTERM, signal::SIGINT, signal::SIGHUP];
                let blocked: SigSet = blocked.into_iter().collect();
                blocked.thread_block().expect("the signals are valid");
                // Workers must not inherit the short time slice of the node's threads.
                CpuPolicy::Normal.apply();
                for SpawnRequest {
                    mut command,
                    runtime,
                    reply,
                } in received
                {
                    let _context = runtime.enter();
                    // If the requester is gone, the child is dropped and thereby killed.
                    drop(reply.send(command.spawn()));
                }
            })?;
        Ok(Self { orders })
    }

    /// Spawns `command` as the leader of a new process group.
    pub(super) async fn spawn(&self, mut command: Command) -> io::Result<Group> {
        command.process_group(0).kill_on_drop(true);
        let (reply, answer) = oneshot::channel();
        let order = SpawnRequest {
            command,
            runtime: tokio::runtime::Handle::current(),
            reply,
        };
        let gone = || io::Error::other("the worker launcher thread has exited");
        self.orders.send(order).map_err(|_| gone())?;
        let child = answer.await.map_err(|_| gone())??;
        let id = child
            .id()
            .and_then(|id| i32::try_from(id).ok())
            .and_then(Pid::from_raw)
            .ok_or_else(gone)?;
        Ok(Group {
            child,
            id,
            reaped: false,
        })
    }
}

/// A running child and its process group. Dropping it kills the whole group.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) child: Child,
    id: Pid,
    reaped: bool,
}

/// How a child ended.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ended {
    pub(super) status: ExitStatus,
    /// Whether the child exited before it was killed.
    pub(super) by_itself: bool,
}

/// Initial and maximum interval for polling an expected exit. Most children exit almost
/// immediately.
const POLL: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(16));
/// Timeout for reaping a killed process. Only a broken driver or file system takes longer.
const REAP_MAX: Duration = Duration::from_secs(30);

impl Group {
    /// Waits up to `grace` for the child to exit, then kills the rest of the group and reaps the
    /// child.
    ///
    /// The child stays a zombie until its group is killed, so that the group id cannot be reused in
    /// between.
    pub(super) async fn end(mut self, grace: Duration) -> io::Result<Ended> {
        let deadline = Instant::now() + grace;
        let mut by_itself = self.has_exited()?;
        let (mut wait, longest) = POLL;
        while !by_itself && Instant::now() < deadline {
            tokio::time::sleep(wait).await;
            wait = (wait * 2).min(longest);
            by_itself = self.has_exited()?;
        }
        self.kill();
        let status = tokio::time::timeout(REAP_MAX, self.child.wait())
            .await
            .map_err(|_| io::Error::other("the worker is still running after being killed"))??;
        self.reaped = true;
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

    fn kill(&self) {
        // This fails harmlessly if the whole group has exited.
        let _ = rustix::process::kill_process_group(self.id, Signal::KILL);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if !self.reaped {
            self.kill();
        }
    }
}
