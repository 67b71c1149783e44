//! The fork server: a process that has loaded GStreamer, and forks a worker for each task.
//!
//! Loading takes longer than many tasks. The server never reads any media, so each worker still
//! starts from a clean state.
//!
//! The node sends a worker's standard streams over the server's standard input, which is a socket.
//! The server forks twice, and the process in between exits. That makes the worker a child of the
//! node, which is a subreaper, so the node signals and reaps it like any other child.

use std::io::{self, IoSlice, IoSliceMut, Read as _};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd as _, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags,
};
use rustix::process::{Pid, WaitOptions};
use rustix::stdio;

use super::group::Group;
use crate::sandbox;

/// How long the server may take to load GStreamer and to fork. After that, it is discarded.
const REPLY_WITHIN: Duration = Duration::from_secs(10);
/// The workers of one server have the same memory layout, so it isn't used for longer than this.
const LIFETIME: Duration = Duration::from_mins(10);
/// A server that has exited before its first worker would probably do so again.
const RETRY_AFTER: Duration = Duration::from_mins(1);

/// A worker's standard input, output and error.
pub(super) type Streams = [OwnedFd; 3];
const STREAMS_BYTES: usize = rustix::cmsg_space!(ScmRights(3));

/// The node's handle to a fork server. Dropping it kills the server, but not its workers.
#[derive(Debug)]
pub(super) struct ForkServer {
    socket: UnixStream,
    process: Group,
    started: Instant,
    first_used: Option<Instant>,
}

impl ForkServer {
    pub(super) fn start(mut command: Command) -> io::Result<Self> {
        rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
        let (socket, theirs) = UnixStream::pair()?;
        socket.set_read_timeout(Some(REPLY_WITHIN))?;
        command.stdin(OwnedFd::from(theirs));
        command.stdout(std::process::Stdio::null());
        command.stderr(std::process::Stdio::null());
        Ok(Self {
            socket,
            process: Group::spawn(command)?,
            started: Instant::now(),
            first_used: None,
        })
    }

    pub(super) fn is_usable(&self) -> bool {
        self.first_used.is_none_or(|at| at.elapsed() < LIFETIME)
            && self.process.has_exited().is_ok_and(|has| !has)
    }

    pub(super) fn needs_restart(&self) -> bool {
        !self.is_usable() && (self.first_used.is_some() || self.started.elapsed() > RETRY_AFTER)
    }

    /// Forks a worker, which then waits for its sandbox policy. Blocks until the server replies.
    /// After an error, the server must be dropped.
    pub(super) fn fork(&mut self, streams: &Streams) -> io::Result<Group> {
        self.first_used.get_or_insert_with(Instant::now);
        let streams = streams.each_ref().map(OwnedFd::as_fd);
        let mut space = [MaybeUninit::uninit(); STREAMS_BYTES];
        let mut control = SendAncillaryBuffer::new(&mut space);
        control.push(SendAncillaryMessage::ScmRights(&streams));
        let request = [IoSlice::new(&[0])];
        rustix::net::sendmsg(&self.socket, &request, &mut control, SendFlags::NOSIGNAL)?;
        // The last byte says that the worker is this process's child by now.
        let mut reply = [0; 5];
        self.socket.read_exact(&mut reply)?;
        let [id @ .., _] = reply;
        let id = Pid::from_raw(i32::from_ne_bytes(id));
        Ok(Group::of(id.ok_or(io::ErrorKind::InvalidData)?))
    }
}

/// The role of the process in which [`serve`] has returned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It must read its sandbox policy from standard input, and then run one task.
    Worker,
    /// It must exit, because the node no longer needs it.
    Server,
}

/// Makes this process a fork server. Returns once in each worker, and last in the server itself.
///
/// # Errors
/// A system call fails, or the process isn't safe to fork. It must exit.
pub fn serve() -> io::Result<Role> {
    check_forkable()?;
    while let Some(streams) = receive()? {
        let Some(go_between) = fork()? else {
            match fork() {
                Ok(None) => return use_streams(&streams).map(|()| Role::Worker),
                Ok(Some(worker)) => exit_now(announce(worker).is_ok()),
                Err(_) => exit_now(false),
            }
        };
        // The node sees the end of a worker's output only once every copy of the pipe is closed.
        drop(streams);
        let ended = rustix::process::waitpid(Some(go_between), WaitOptions::empty())?;
        if ended.and_then(|(_, status)| status.exit_status()) != Some(0) {
            return Err(io::Error::other("cannot fork a worker"));
        }
        rustix::io::write(stdio::stdin(), &[0])?;
    }
    Ok(Role::Server)
}

/// Another thread could hold a lock during the fork, and shared memory would let one worker change
/// another.
fn check_forkable() -> io::Result<()> {
    let maps = std::fs::read_to_string("/proc/self/maps")?;
    let mut modes = maps.lines().filter_map(|line| line.split(' ').nth(1));
    if modes.any(|mode| mode.contains('w') && mode.contains('s')) {
        return Err(io::Error::other("a library has created shared memory"));
    }
    match sandbox::count_threads().map_err(io::Error::other)? {
        1 => Ok(()),
        _ => Err(io::Error::other("a library has started a thread")),
    }
}

/// The streams of the next worker; `None` once the node has closed the socket.
fn receive() -> io::Result<Option<Streams>> {
    let mut space = [MaybeUninit::uninit(); STREAMS_BYTES];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let mut byte = [0];
    let mut request = [IoSliceMut::new(&mut byte)];
    let flags = RecvFlags::CMSG_CLOEXEC;
    rustix::net::recvmsg(stdio::stdin(), &mut request, &mut control, flags)?;
    let Some(RecvAncillaryMessage::ScmRights(streams)) = control.drain().next() else {
        return Ok(None);
    };
    Ok(Streams::try_from(streams.collect::<Vec<_>>()).ok())
}

/// Replaces the standard streams, which also closes the server's socket.
fn use_streams([input, output, error]: &Streams) -> io::Result<()> {
    stdio::dup2_stdin(input)?;
    stdio::dup2_stdout(output)?;
    Ok(stdio::dup2_stderr(error)?)
}

/// Gives the worker its own process group, and sends its ID to the node.
fn announce(worker: Pid) -> io::Result<()> {
    rustix::process::setpgid(Some(worker), Some(worker))?;
    let id = worker.as_raw_nonzero().get();
    rustix::io::write(stdio::stdin(), &id.to_ne_bytes())?;
    Ok(())
}

/// Returns the child in the parent, and `None` in the child.
#[expect(unsafe_code, reason = "there is no safe way to fork")]
fn fork() -> io::Result<Option<Pid>> {
    // SAFETY: `check_forkable` has found a single thread, and this module starts none.
    match unsafe { libc::fork() } {
        -1 => Err(io::Error::last_os_error()),
        id => Ok(Pid::from_raw(id)),
    }
}

/// Exits without running the destructors of the loaded libraries.
#[expect(unsafe_code, reason = "the standard library always runs exit handlers")]
fn exit_now(is_success: bool) -> ! {
    // SAFETY: `_exit` has no preconditions.
    unsafe { libc::_exit(i32::from(!is_success)) }
}
