//! Runs worker processes: spawns one, sends it a request and enforces its time limits.
//!
//! The child is this binary, started with the hidden subcommand [`SUBCOMMAND`]. It reads one
//! request from standard input and writes events to standard output. The tail of its standard error
//! is kept for the log. Afterwards, its whole process group is killed, unless [`reuse`] keeps it.
//!
//! The child decodes untrusted files, so the parent does not trust it either. All sizes are
//! limited, as are the total time and the time without progress. An exit without a result or a
//! failure counts as a crash. Time that it spends waiting for a CPU doesn't count.

mod command;
mod contention;
mod engine;
mod exit;
pub mod fork_server;
mod group;
mod output_folder;
mod parts;
mod pipes;
mod reuse;
mod spawner;
mod starvation;
mod supervisor;
mod task_profile;

use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::process::{Command, ExitStatus};
use std::sync::OnceLock;
use std::time::Duration;

use ::worker::base::cpu_wait::SAMPLE_EVERY;
use catalog::render::budget::Budget;
use node_base::runtime::blocking;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::VideoId;
use protocol::job::Progress;
use protocol::worker::{self, Event, Output, Request, Supply, Task};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::unix::pipe;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, Sleep};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use self::contention::{Contender, Contention};
use self::exit::Exit;
use self::group::{Ended, Group};
use self::parts::Item;
use self::pipes::{Events, StderrTail};
use self::reuse::IdleWorkers;
use self::spawner::Child;
use self::starvation::Monitor;
use super::sandbox::{self, Confinement, Enforcement, Limits, Policy, Purpose};

pub use self::parts::{Frames, Parts, Supplier};
pub use self::reuse::Sharing;
pub use self::spawner::Spawner;
pub(crate) use self::starvation::is_cpu_busy;
pub(crate) use self::supervisor::{Supervisor, disk_failure};
pub use self::task_profile::{RunLimits, TimeLimits};

/// The hidden subcommand that a worker is started with.
pub const SUBCOMMAND: &str = "__worker";
/// Makes the worker load GStreamer without a sandbox and without any media, so that it writes the
/// plug-in registry. A sandboxed worker can neither write the registry nor start the plug-in
/// scanner.
pub const PREPARE_FLAG: &str = "--prepare";
/// Makes the process load GStreamer and become the [`fork_server`]. Each of its workers reads its
/// [`Policy`] from standard input, in a frame that precedes the request.
pub const FORK_SERVER_FLAG: &str = "--fork-server";

/// How a node starts its workers.
#[derive(Debug, Clone)]
pub struct Options {
    /// Path of the binary to start, usually [`std::env::current_exe`].
    pub program: PathBuf,
    /// GStreamer's plug-in registry, a file in the node's data folder.
    pub registry: PathBuf,
    pub enforcement: Enforcement,
    pub limits: Limits,
    /// Shared by all launchers with these options, so that they use one fork server.
    pub spawner: Spawner,
}

/// Which worker runs a request.
#[derive(Debug, Clone, Copy)]
pub enum Mode<'a> {
    /// A worker of its own, which may get media from the node while it runs.
    Alone(Option<Supplier<'a>>),
    /// A worker that can run other jobs of the same video before and after it.
    Shared(Sharing),
}

/// A worker process and its pipes. Dropping it kills the process.
#[derive(Debug)]
struct Worker {
    group: Group,
    /// `None` once it is closed.
    stdin: Option<pipe::Sender>,
    events: Events<pipe::Receiver>,
    stderr: StderrTail,
    /// Its memory after its first job; `None` until then.
    first_resident_bytes: Option<u64>,
}

/// How one worker's run of a request ended.
#[derive(Debug)]
enum Run {
    Ended(End),
    /// The request must start again in a new worker. The text is for the job's log.
    Restart(String),
}

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// The worker reports success; its result is not verified yet.
    Done(Output),
    Failed(Failure),
    /// Stopped by the caller.
    Stopped,
}

/// Why a worker could not be started, or did not answer.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot start {}: {source}", program.display())]
    Spawn { program: PathBuf, source: io::Error },
    #[error("cannot write the GStreamer plugin registry: {0}")]
    Registry(io::Error),
    #[error("the path {} is not UTF-8", .0.display())]
    Path(PathBuf),
    #[error("the worker failed: {reason}")]
    Ended { reason: String },
}

/// How long a worker may take to exit after its last event.
const GRACE: Duration = Duration::from_secs(5);
/// How long to wait before reporting that a worker was killed. A farm manager kills a job's
/// processes one by one, and the attempt must not count as failed if the node is next.
const KILLED_DELAY: Duration = Duration::from_millis(200);
/// Time limit for writing the plug-in registry, and for checking the sandbox.
const SETUP_MAX: Duration = Duration::from_mins(2);
/// Maximum output to read from a worker that runs without a request.
const OUTPUT_MAX: u64 = 8 << 10;

/// Starts workers and supervises them.
#[derive(Debug)]
pub struct Launcher {
    options: Options,
    idle: IdleWorkers,
    contention: watch::Sender<Contention>,
    gstreamer: OnceLock<String>,
}

impl Launcher {
    pub fn new(mut options: Options) -> Self {
        // Make the path absolute, because workers run in a different working directory.
        if let Ok(registry) = std::path::absolute(&options.registry) {
            options.registry = registry;
        }
        Self {
            options,
            idle: IdleWorkers::default(),
            contention: watch::Sender::default(),
            gstreamer: OnceLock::new(),
        }
    }

    /// The GStreamer version that the first worker reported.
    pub fn gstreamer_version(&self) -> Option<&str> {
        self.gstreamer.get().map(String::as_str)
    }

    /// Pauses or resumes all attempts. Their time limits do not run while they are paused.
    pub fn hold(&self, pause: bool) {
        self.contention
            .send_if_modified(|all| std::mem::replace(&mut all.is_paused, pause) != pause);
    }

    /// Ends the workers that are waiting for another job of `video`.
    pub fn discard_workers(&self, video: VideoId) {
        self.idle.discard(video);
    }

    /// Makes GStreamer write its plug-in registry. Fast if the registry is up to date.
    ///
    /// # Errors
    /// The worker could not be started, failed or took too long.
    pub async fn prepare(&self) -> Result<(), Error> {
        self.write_registry(&self.options.registry).await
    }

    /// Builds the plug-in registry from scratch, to find the elements of a new GPU driver. Running
    /// workers are not affected, because the file is replaced atomically.
    ///
    /// # Errors
    /// Same as [`Launcher::prepare`], or the file cannot be replaced.
    pub async fn rescan(&self) -> Result<(), Error> {
        let fresh = self.options.registry.with_extension("new");
        // An interrupted scan may have left this file behind.
        drop(std::fs::remove_file(&fresh));
        self.write_registry(&fresh).await?;
        std::fs::rename(&fresh, &self.options.registry).map_err(Error::Registry)?;
        // It has loaded the old registry.
        self.options.spawner.stop_fork_server();
        Ok(())
    }

    async fn write_registry(&self, path: &Path) -> Result<(), Error> {
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder).map_err(Error::Registry)?;
        }
        let scan = |fork: &str| {
            let mut command = command::unconfined(&self.options);
            command.arg(PREPARE_FLAG).env("GST_REGISTRY", path);
            command.env("GST_REGISTRY_FORK", fork);
            command
        };
        // Scanning in the process itself takes a fifth less CPU time, but only GStreamer's separate
        // scanner survives a plug-in that crashes.
        if self.output_of(scan("no")).await.is_ok() {
            return Ok(());
        }
        self.output_of(scan("yes")).await.map(drop)
    }

    /// Starts the fork server, unless it is running. Without one, each worker loads GStreamer itself.
    pub fn stand_by(&self) {
        let mut command = command::confined(&self.options);
        command.arg(FORK_SERVER_FLAG);
        self.options.spawner.keep_fork_server(command);
    }

    /// Detects which sandbox features work on this machine, by starting a worker that only reports
    /// them.
    ///
    /// # Errors
    /// The worker could not be started, or could not sandbox itself.
    pub async fn level(&self) -> Result<Confinement, Error> {
        let mut policy = self.policy();
        policy.purpose = Purpose::Check;
        let answer = self.output_of(self.command_with(&policy)?).await?;
        serde_json::from_slice(&answer).map_err(|error| Error::Ended {
            reason: format!("cannot parse its sandbox report: {error}"),
        })
    }

    /// Runs one attempt. Leaves no process behind, even if the future is dropped.
    ///
    /// `on_progress` is called whenever `done` has increased.
    pub async fn run(
        &self,
        request: &Request,
        clocks: TimeLimits,
        on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> End {
        self.run_with(request, None, clocks, on_progress, |_| {}, stop)
            .await
    }

    /// Runs a short `task` that is no job, within its usual time limits.
    pub(crate) async fn run_task(
        &self,
        task: Task,
        input: &Path,
        output: &Path,
    ) -> anyhow::Result<Output> {
        let (clocks, stop) = (TimeLimits::of(&task), CancellationToken::new());
        let request = request(task, input, output)?;

        match self.run(&request, clocks, |_| {}, &stop).await {
            End::Done(output) => Ok(output),
            End::Failed(failure) => anyhow::bail!("{} {}", failure.message, failure.detail),
            End::Stopped => anyhow::bail!("the worker was stopped"),
        }
    }

    /// Like [`Launcher::run`], for a worker that may get media from `supplier` while it runs.
    /// `on_stderr` receives the worker's standard error.
    pub async fn run_with(
        &self,
        request: &Request,
        supplier: Option<Supplier<'_>>,
        clocks: TimeLimits,
        on_progress: impl FnMut(Progress),
        on_stderr: impl FnMut(&str) + Clone + Send + 'static,
        stop: &CancellationToken,
    ) -> End {
        let mode = Mode::Alone(supplier);
        self.run_in(request, mode, clocks.into(), on_progress, on_stderr, stop)
            .await
    }

    /// Like [`Launcher::run_with`], but a shared worker can outlive an attempt that succeeds.
    pub async fn run_in(
        &self,
        request: &Request,
        mut mode: Mode<'_>,
        limits: RunLimits,
        mut on_progress: impl FnMut(Progress),
        mut on_stderr: impl FnMut(&str) + Clone + Send + 'static,
        stop: &CancellationToken,
    ) -> End {
        // The output folder can also contain inputs, which a restarted worker needs again.
        let output = PathBuf::from(&request.output);
        let inputs = blocking(move || output_folder::list(&output)).await;

        let error = loop {
            let log = on_stderr.clone();
            let run = self.try_run(request, mode, limits, &mut on_progress, log, stop);
            match Box::pin(run).await {
                Ok(Run::Ended(end)) => return end,
                Ok(Run::Restart(reason)) => on_stderr(&reason),
                Err(error) => break error.to_string(),
            }

            if matches!(mode, Mode::Shared(_)) {
                mode = Mode::Alone(None);
            }
            let inputs = match &inputs {
                Ok(inputs) => inputs.clone(),
                Err(error) => break error.to_string(),
            };
            let output = PathBuf::from(&request.output);
            if let Err(error) = blocking(move || output_folder::clear(&output, &inputs)).await {
                break error.to_string();
            }
        };
        End::Failed(not_started(&error))
    }

    /// Starts or resumes a worker, and returns it with the bytes for its standard input.
    async fn start(
        &self,
        policy: &Policy,
        request: &Request,
        mode: Mode<'_>,
        on_stderr: impl FnMut(&str) + Send + 'static,
    ) -> Result<(Worker, Vec<u8>), Error> {
        let failed = |error: worker::Error| Error::Ended {
            reason: error.to_string(),
        };
        let mut input = worker::frame(request).map_err(failed)?;
        let supply = match mode {
            Mode::Alone(supplier) => supplier.map(Supplier::announcement),
            Mode::Shared(_) => Some(Supply::Requests),
        };
        if let Some(supply) = supply {
            input.append(&mut worker::frame(&supply).map_err(failed)?);
        }

        if let Mode::Shared(sharing) = mode
            && let Some(resumed) = self.idle.take(sharing, policy).await
        {
            let mut log = on_stderr;
            log("Reusing the render process of this video's previous job.");
            resumed.stderr.redirect(log);
            return Ok((resumed, input));
        }
        if !matches!(request.task, Task::Probe | Task::Audio(_) | Task::Stills(_)) {
            self.idle.free_slot();
        }

        // GStreamer creates a context on every visible GPU, and names its elements by those that
        // work. A forked worker can't hide the others, because it has its environment already.
        let device = task_profile::cuda_device(request);
        let mut command = self.command_with(policy)?;
        command.envs(device.map(|device| ("CUDA_VISIBLE_DEVICES", device)));
        let may_fork = device.is_none() && policy.program.is_none();
        let child = self.spawn(command, may_fork).await?;
        if child.is_forked {
            let first = worker::frame(&self.policy_json(policy)?).map_err(failed)?;
            input.splice(..0, first);
        }

        let is_engine = policy.program.is_some();
        let (events, stderr) = pipes::follow(child.stdout, child.stderr, is_engine, on_stderr);
        let started = Worker {
            group: child.group,
            stdin: Some(child.stdin),
            events,
            stderr,
            first_resident_bytes: None,
        };
        Ok((started, input))
    }

    /// Runs `request` in one worker.
    async fn try_run(
        &self,
        request: &Request,
        mode: Mode<'_>,
        RunLimits { clocks, budget }: RunLimits,
        mut on_progress: impl FnMut(Progress),
        on_stderr: impl FnMut(&str) + Send + 'static,
        stop: &CancellationToken,
    ) -> Result<Run, Error> {
        let policy = self.policy_for(request, mode, budget);
        let urgency = task_profile::urgency(&request.task);
        let mut contender = Contender::new(&self.contention, urgency);
        let (mut process, input) = self.start(&policy, request, mode, on_stderr).await?;
        let is_reused = process.first_resident_bytes.is_some();
        let is_engine = policy.program.is_some();
        let Worker {
            group,
            stdin,
            events,
            ..
        } = &mut process;

        // Sending the request blocks if the child does not read its input, but the time limits
        // still apply.
        let (request_sender, mut requests) = mpsc::unbounded_channel::<Vec<Item>>();
        let arrived = Notify::new();
        let mut send = Box::pin(async {
            let open = stdin.as_mut().expect("a shared worker's input stays open");
            drop(open.write_all(&input).await);
            match mode {
                Mode::Alone(Some(supplier)) => {
                    parts::serve(supplier, &mut requests, open, &arrived).await;
                    return;
                }
                Mode::Alone(None) => *stdin = None,
                Mode::Shared(_) => {}
            }
            std::future::pending::<()>().await;
        });
        let wall = tokio::time::sleep(clocks.wall);
        tokio::pin!(wall);
        let stall = tokio::time::sleep(clocks.stall);
        tokio::pin!(stall);
        let mut waiting = parts::InputWait::new();
        let mut done_most = 0;
        let mut last_write = None;
        let mut monitor = Monitor::new(group.process_id(), policy.limits.nice);
        let mut sample_at = Instant::now() + SAMPLE_EVERY;

        let exit_reason = loop {
            let is_timed = contender.is_timed();
            let event = tokio::select! {
                biased;
                () = stop.cancelled() => break ExitReason::Stopped,
                change = contender.changed() => {
                    if let Some(suspend) = change.suspend {
                        group.hold(suspend);
                    }
                    extend([wall.as_mut(), stall.as_mut()], change.extension);
                    continue;
                }
                () = tokio::time::sleep_until(sample_at) => {
                    sample_at = Instant::now() + SAMPLE_EVERY;
                    let (lost, is_starved) = monitor.sample();
                    if is_starved {
                        break ExitReason::Starved;
                    }
                    if is_timed {
                        extend([wall.as_mut(), stall.as_mut()], lost);
                    }
                    continue;
                }
                () = &mut wall, if is_timed => break ExitReason::TimedOut,
                () = &mut stall, if is_timed => {
                    // Some steps report nothing until they are done, such as an audio track of hours.
                    let output = PathBuf::from(&request.output);
                    let written = blocking(move || output_folder::last_write(&output)).await;
                    let is_new = std::mem::replace(&mut last_write, written) != written;
                    let Some(at) = written.filter(|_| is_new) else {
                        break ExitReason::Stalled;
                    };
                    let left = clocks.stall.saturating_sub(at.elapsed().unwrap_or_default());
                    stall.as_mut().reset(Instant::now() + left);
                    continue;
                }
                // A chunk or a frame could not be fetched.
                () = &mut send => break ExitReason::Stopped,
                () = arrived.notified() => {
                    waiting.ends(wall.as_mut(), stall.as_mut(), clocks.stall);
                    continue;
                }
                event = events.next() => event,
            };
            match event {
                Ok(Some(Event::Started { gstreamer })) => self.worker_started(gstreamer),
                Ok(Some(Event::Progress(progress))) if progress.done > done_most => {
                    done_most = progress.done;
                    stall.as_mut().reset(Instant::now() + clocks.stall);
                    on_progress(progress);
                }
                Ok(Some(Event::Progress(_))) => {}
                Ok(Some(Event::NeedChunks(chunks))) => {
                    drop(request_sender.send(chunks.into_iter().map(Item::Chunk).collect()));
                }
                Ok(Some(Event::NeedPages(chunk, pages))) => {
                    drop(request_sender.send(vec![Item::Pages(chunk, pages)]));
                }
                Ok(Some(Event::NeedFrame(number))) => {
                    drop(request_sender.send(vec![Item::Frame(number)]));
                }
                Ok(Some(Event::Done(output))) => break ExitReason::Done(output),
                Ok(Some(Event::Failed(failure))) => break ExitReason::Failed(failure),
                Ok(None) if is_engine => break ExitReason::EngineExited,
                Ok(None) => break ExitReason::Silent,
                Err(reason) => break ExitReason::Invalid(reason),
            }
        };
        monitor.finish();
        drop(send);

        if let (Mode::Shared(sharing), ExitReason::Done(output)) = (mode, &exit_reason) {
            let Some(refused) = self.idle.keep(process, sharing, &policy).await else {
                return Ok(Run::Ended(End::Done(output.clone())));
            };
            process = refused;
        }
        Ok(self.finish(process, exit_reason, clocks, is_reused).await)
    }

    /// Ends a worker, and decides whether its request starts again.
    async fn finish(
        &self,
        process: Worker,
        reason: ExitReason,
        clocks: TimeLimits,
        is_reused: bool,
    ) -> Run {
        let is_starved = matches!(reason, ExitReason::Starved);
        let is_overdue = matches!(reason, ExitReason::Stalled | ExitReason::TimedOut);
        let end = reason.finish(process.group, clocks, process.stderr).await;

        if matches!(&end, End::Failed(it) if it.class != FailureClass::Input) {
            // Crashes must not help to find the workers' memory layout, and the server's libraries
            // may no longer match the installed plug-ins.
            self.options.spawner.stop_fork_server();
        }

        match end {
            // An earlier job may have caused this, or the original may have been replaced.
            End::Failed(failure) if is_reused && !is_overdue => {
                let code = failure.code;
                warn!(%code, "a reused worker failed; restarting its job in a new one");
                Run::Restart(format!(
                    "The reused process failed ({code}). Restarting in a new one."
                ))
            }
            _ if is_starved => {
                info!("other programs are using the CPU; restarting a worker at a higher priority");
                let text = "Other programs are using the CPU. Restarting at a higher priority.";
                Run::Restart(text.to_owned())
            }
            end => Run::Ended(end),
        }
    }

    fn worker_started(&self, gstreamer: String) {
        debug!(%gstreamer, "worker started");
        self.gstreamer.get_or_init(|| gstreamer);
    }

    /// Runs a worker without a request, and returns what it writes to standard output.
    async fn output_of(&self, command: Command) -> Result<Vec<u8>, Error> {
        let child = self.spawn(command, false).await?;
        drop(child.stdin);
        let stderr = StderrTail::follow(child.stderr, |_| {});
        let (group, mut stdout) = (child.group, child.stdout.take(OUTPUT_MAX));
        let mut output = Vec::new();
        let read = stdout.read_to_end(&mut output);
        let in_time = tokio::time::timeout(SETUP_MAX, read).await.is_ok();
        let grace = if in_time { GRACE } else { Duration::ZERO };
        match group.end(grace).await {
            Ok(ended) if ended.status.success() => Ok(output),
            Ok(ended) => Err(Error::Ended {
                reason: format!(
                    "{}; {}",
                    Exit::from(ended.status),
                    stderr.text().await.trim()
                ),
            }),
            Err(error) => Err(Error::Ended {
                reason: error.to_string(),
            }),
        }
    }

    async fn spawn(&self, command: Command, may_fork: bool) -> Result<Child, Error> {
        let failed = |source| Error::Spawn {
            program: self.options.program.clone(),
            source,
        };
        let spawner = &self.options.spawner;
        spawner.spawn(command, may_fork).await.map_err(failed)
    }

    /// The sandbox policy for the worker that runs `request`.
    fn policy_for(&self, request: &Request, mode: Mode<'_>, budget: Option<Budget>) -> Policy {
        let mut policy = self.policy();
        if let Some(budget) = budget {
            policy.limits.address_space_bytes = budget.address_space_limit_bytes;
            policy.limits.file_bytes = budget.file_limit_bytes;
        }
        let is_short = matches!(mode, Mode::Shared(sharing) if sharing.is_short);
        let nice = policy.limits.nice + task_profile::niceness(&request.task, is_short);
        policy.limits.nice = starvation::niceness(nice);
        if !request.input.is_empty() {
            policy = policy.reading(&request.input);
        }
        for part in &request.parts {
            policy = policy.reading(part);
        }
        if let Some(recording) = request.task.recording() {
            for file in std::iter::once(&recording.input).chain(&recording.parts) {
                policy = policy.reading(file);
            }
        }
        if !request.output.is_empty() {
            policy = policy.writing(&request.output);
        }
        for api in task_profile::gpu_apis(request) {
            policy = policy.with_gpu(api);
        }
        if let Task::Engine(task) = &request.task {
            policy = engine::policy(policy, task);
        }
        policy
    }

    fn policy(&self) -> Policy {
        let mut policy = Policy::new(self.options.enforcement, self.options.limits)
            .reading(&self.options.registry);
        for (_, folders) in command::library_paths() {
            policy.read.extend(std::env::split_paths(&folders));
        }
        policy
    }

    fn policy_json(&self, policy: &Policy) -> Result<String, Error> {
        let text = policy.to_json();
        text.map_err(|_| Error::Path(self.options.registry.clone()))
    }

    /// The command for a worker that first sandboxes itself according to `policy`.
    fn command_with(&self, policy: &Policy) -> Result<Command, Error> {
        let mut command = command::confined(&self.options);
        command.env(sandbox::POLICY_VAR, self.policy_json(policy)?);
        Ok(command)
    }
}

fn extend(clocks: [Pin<&mut Sleep>; 2], time: Duration) {
    for clock in clocks {
        let deadline = clock.deadline() + time;
        clock.reset(deadline);
    }
}

/// Why no further events are expected from a worker.
#[derive(Debug)]
enum ExitReason {
    Done(Output),
    Failed(Failure),
    /// Standard output ended without a result or a failure.
    Silent,
    /// The standard output of an engine ended. Its exit status is the result.
    EngineExited,
    /// Standard output contained something other than events.
    Invalid(String),
    Stalled,
    TimedOut,
    /// Other programs leave it too little CPU time at its priority.
    Starved,
    Stopped,
}

impl ExitReason {
    /// Ends the worker's process group, and returns how the attempt ended.
    async fn finish(self, group: Group, clocks: TimeLimits, stderr: StderrTail) -> End {
        let grace = match self {
            Self::Failed(_) | Self::Silent | Self::EngineExited => GRACE,
            // A worker that is done has written all its files, so its exit isn't worth waiting for.
            _ => Duration::ZERO,
        };
        let ended = group.end(grace).await;
        let was_killed = |ended: &Ended| ended.status.signal() == Some(libc::SIGKILL);
        if matches!(self, Self::Silent | Self::EngineExited) && ended.as_ref().is_ok_and(was_killed)
        {
            tokio::time::sleep(KILLED_DELAY).await;
        }
        self.end(&ended, clocks, stderr.text().await)
    }

    fn end(self, ended: &io::Result<Ended>, clocks: TimeLimits, stderr: String) -> End {
        let crashed = |code, message: String| {
            End::Failed(Failure::new(
                FailureClass::Crashed,
                code,
                message,
                stderr.clone(),
            ))
        };
        if let Err(error) = ended {
            warn!(%error, "cannot reap the worker process");
        }
        match self {
            Self::Done(output) => End::Done(output),
            Self::Failed(failure) => End::Failed(exit::reported(failure)),
            Self::Starved | Self::Stopped => End::Stopped,
            Self::Silent | Self::EngineExited => match ended {
                Ok(ended) if matches!(self, Self::EngineExited) => engine::end(*ended, stderr),
                Ok(ended) if ended.by_itself => {
                    End::Failed(Exit::from(ended.status).failure(stderr))
                }
                _ => crashed(
                    FailureCode::WorkerCrashed,
                    "The worker closed its pipe without returning a result and was terminated."
                        .to_owned(),
                ),
            },
            Self::Invalid(reason) => crashed(
                FailureCode::WorkerCrashed,
                format!("The worker sent an invalid message: {reason}."),
            ),
            Self::Stalled => crashed(
                FailureCode::WorkerStalled,
                format!(
                    "The worker made no progress for {} seconds and was terminated.",
                    clocks.stall.as_secs()
                ),
            ),
            Self::TimedOut => crashed(
                FailureCode::WorkerTimedOut,
                format!(
                    "The worker did not finish within {} seconds and was terminated.",
                    clocks.wall.as_secs()
                ),
            ),
        }
    }
}

impl From<ExitStatus> for Exit {
    fn from(status: ExitStatus) -> Self {
        Self {
            code: status.code(),
            signal: status.signal(),
        }
    }
}

/// A request for `task` without a GPU. Both paths are absolute, or empty if the task has no use for them.
pub(crate) fn request(task: Task, input: &Path, output: &Path) -> Result<Request, Error> {
    Ok(Request {
        input: path_text(input)?,
        parts: Vec::new(),
        filename: String::new(),
        output: path_text(output)?,
        task,
        gpu: None,
    })
}

pub(crate) fn not_started(error: &impl ToString) -> Failure {
    Failure::new(
        FailureClass::Resource,
        FailureCode::WorkerNotStarted,
        "The node could not start a worker. See the node's log for details.",
        error.to_string(),
    )
}

/// `path` as text for a request.
///
/// # Errors
/// [`Error::Path`] if it is not UTF-8.
pub fn path_text(path: &Path) -> Result<String, Error> {
    path.to_str()
        .map(str::to_owned)
        .ok_or_else(|| Error::Path(path.to_owned()))
}
