//! Starts child processes, from the fork server if there is one.

use std::io;
use std::os::fd::OwnedFd;
use std::process::Command;
use std::sync::mpsc;

use nix::sys::signal::{self, SigSet};
use tokio::net::unix::pipe;
use tokio::sync::oneshot;
use tracing::warn;

use super::fork_server::{ForkServer, Streams};
use super::group::Group;
use crate::cpu_policy::CpuPolicy;

/// Spawns children from a dedicated thread that lives as long as this value and its clones.
///
/// Children set `PR_SET_PDEATHSIG` to die with their parent. The kernel sends that signal when the
/// spawning thread exits, and the async runtime's threads can exit at any time.
///
/// They also inherit the thread's signal mask. Slurm and systemd signal every process of a job or
/// service, and a child that died of it would fail its job before the node could release it.
#[derive(Debug, Clone)]
pub struct Spawner {
    orders: mpsc::Sender<Order>,
}

type Order = Box<dyn FnOnce(&mut Option<ForkServer>) + Send>;

/// A child with the node's ends of its standard streams.
#[derive(Debug)]
pub(super) struct Child {
    pub(super) group: Group,
    pub(super) stdin: pipe::Sender,
    pub(super) stdout: pipe::Receiver,
    pub(super) stderr: pipe::Receiver,
    /// Whether it comes from the fork server, and so reads its policy from standard input.
    pub(super) is_forked: bool,
}

impl Default for Spawner {
    fn default() -> Self {
        // The channel is unbounded, but it holds at most two orders per slot.
        let (orders, received) = mpsc::channel::<Order>();
        std::thread::Builder::new()
            .name("worker-spawner".to_owned())
            .spawn(move || {
                let blocked = [signal::SIGTERM, signal::SIGINT, signal::SIGHUP];
                let blocked: SigSet = blocked.into_iter().collect();
                blocked.thread_block().expect("the signals are valid");
                // Workers must not inherit the short time slice of the node's threads.
                CpuPolicy::Normal.apply();
                let mut server = None;
                for order in received {
                    order(&mut server);
                }
            })
            .expect("a node that runs its async runtime can start threads");
        Self { orders }
    }
}

impl Spawner {
    /// Starts a child as the leader of a new process group. With `may_fork`, the fork server is used
    /// instead of `command` if possible.
    pub(super) async fn spawn(&self, command: Command, may_fork: bool) -> io::Result<Child> {
        let (reply, answer) = oneshot::channel();
        self.order(move |server| {
            let forked = may_fork.then(|| fork(server)).flatten();
            let is_forked = forked.is_some();
            let started = forked.map_or_else(|| execute(command), Ok);
            // If the requester is gone, the child is dropped and thereby killed.
            drop(reply.send(started.map(|(group, streams)| (group, streams, is_forked))));
        });
        let gone = |_| io::Error::other("the worker launcher thread has exited");
        let (group, [stdin, stdout, stderr], is_forked) = answer.await.map_err(gone)??;
        Ok(Child {
            group,
            stdin: pipe::Sender::from_owned_fd(stdin)?,
            stdout: pipe::Receiver::from_owned_fd(stdout)?,
            stderr: pipe::Receiver::from_owned_fd(stderr)?,
            is_forked,
        })
    }

    /// Starts `command` as the fork server, unless there is a usable one.
    pub(super) fn keep_fork_server(&self, command: Command) {
        self.order(|server| {
            if server.as_ref().is_none_or(ForkServer::needs_restart) {
                *server = ForkServer::start(command)
                    .inspect_err(|error| warn!(%error, "cannot start the fork server"))
                    .ok();
            }
        });
    }

    pub(super) fn stop_fork_server(&self) {
        self.order(|server| *server = None);
    }

    fn order(&self, order: impl FnOnce(&mut Option<ForkServer>) + Send + 'static) {
        // The thread ends only when all clones are dropped.
        drop(self.orders.send(Box::new(order)));
    }
}

fn fork(server: &mut Option<ForkServer>) -> Option<(Group, Streams)> {
    let mut usable = server.take_if(|server| server.is_usable())?;
    let (ours, theirs) = pipes().ok()?;
    let group = usable
        .fork(&theirs)
        .inspect_err(|error| warn!(%error, "cannot fork a worker; starting it directly"))
        .ok()?;
    *server = Some(usable);
    Some((group, ours))
}

fn execute(mut command: Command) -> io::Result<(Group, Streams)> {
    let (ours, [stdin, stdout, stderr]) = pipes()?;
    command.stdin(stdin).stdout(stdout).stderr(stderr);
    Ok((Group::spawn(command)?, ours))
}

/// The node's and the child's ends of the standard streams.
fn pipes() -> io::Result<(Streams, Streams)> {
    let pipe = || io::pipe().map(|(read, write)| (OwnedFd::from(read), OwnedFd::from(write)));
    let (input, output, error) = (pipe()?, pipe()?, pipe()?);
    Ok(([input.1, output.0, error.0], [input.0, output.1, error.1]))
}
