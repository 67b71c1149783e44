//! Runs the jobs that the catalogue assigns to this node.
//!
//! A reconciliation loop compares the assignments in the catalogue with the running attempts, and
//! starts, renews and stops attempts. Catalogue changes only wake the loop. An attempt belongs to
//! one epoch of its lease. If the lease has not been renewed for two thirds of its duration, the
//! node stops the attempt itself: it may be partitioned from the cluster, and another node may get
//! the job.

mod assignment;
mod attempt;
mod capabilities;
mod clock;
mod fetched_frames;
mod fetched_parts;
mod fetched_pieces;
mod gpu_lease;
mod gpu_monitor;
mod in_place_advice;
pub mod inspect;
mod joined_pcm;
mod processor;
mod reconcile;
mod release;
mod shared_decode;
mod sharing;
mod speech;
mod subtitles;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::RenewLease;
use catalog::render::budget::{Footprint, Share};
use coordinator::raft;
use node_base::config::YieldPolicy;
use node_base::runtime::Reading;
use node_cluster::node_status;
use node_storage::blob;
use node_storage::origin;
use parking_lot::Mutex;
use protocol::cluster::node_status::PauseReason;
use protocol::cluster::throughput::Processor;
use protocol::id::JobId;
use protocol::job::Progress;
use protocol::time::Span;
use protocol::worker::Encoder;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{error, info, warn};

use self::assignment::Assignment;
use self::attempt::AttemptContext;
pub use self::capabilities::{Capabilities, Hardware, device_files};
use self::clock::LeaderClock;
use self::gpu_lease::SharedPool;
use self::reconcile::{Action, Assigned, Attempt, Rules, StopCause};
use self::shared_decode::SharedDecodes;
use super::gpu::pool::{Pool, Sizing};
use super::job_log::Logs;
use super::outbox::Outbox;
use super::process::{self, Supervisor};
use super::task::{AttemptTask, Resources};
use crate::allocator::{Allocator, Grant};
use crate::preview::rendering;
use crate::preview::uploading;
use crate::{Preflight, handover, speech_engine};

#[derive(Debug, Clone)]
pub struct Options {
    pub data_dir: PathBuf,
    pub process: process::Options,
    /// Concurrent renders, at least one.
    pub slots: u16,
    pub allocator: Allocator,
    /// Disk space that renders leave free.
    pub disk_reserve_bytes: u64,
    /// A worker without progress for this long is killed.
    pub stall: Duration,
    /// Why rendering is paused on this node, if it is.
    pub rest: watch::Receiver<Option<PauseReason>>,
    /// How to handle running attempts when rendering is paused.
    pub yields: YieldPolicy,
    /// Whether to use GPUs.
    pub hardware: bool,
    pub gpu_sizing: Sizing,
    /// The renderer's part of this node's status reports.
    pub status: node_status::Rendering,
    /// Whether to keep the location in a video's recording metadata.
    pub keep_location: bool,
    /// The pieces that this node rendered during uploads.
    pub early: uploading::Handle,
    /// Videos that play while this node renders them.
    pub so_far: rendering::Handle,
    /// Set on a pool worker, which sends its results and job logs to other nodes.
    pub handover: Option<handover::Sender>,
    /// Where the pieces of string-outs are read from. A pool worker has no origin.
    pub origin: Option<origin::Handle>,
    /// Where burned-in subtitles are read from. It needs the whole catalogue.
    pub transcripts: Option<node_transcripts::Handle>,
    /// The configured path of the speech engine.
    pub whisper: Option<PathBuf>,
}

/// Jobs that run on this node, with their current progress.
pub type Running = Arc<BTreeMap<JobId, Progress>>;

/// Handle to the service. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Handle {
    progress: watch::Receiver<Running>,
    abilities: watch::Receiver<Option<Capabilities>>,
    idle: watch::Receiver<bool>,
    inbox: handover::Inbox,
}

impl Handle {
    /// This node's outbox.
    pub const fn outbox(&self) -> &Outbox {
        &self.inbox.outbox
    }

    /// Logs of the attempts on this node.
    pub fn logs(&self) -> &Logs {
        &self.inbox.logs
    }

    /// Creates the handler for `alpn::RESULT`, which puts pool workers' results into this node's
    /// outbox. A node needs exactly one, because it limits the concurrent transfers.
    pub fn receiver(
        &self,
        can_publish: Reading<bool>,
        admit: transport::Admit,
    ) -> handover::Receiver {
        handover::Receiver::new(self.inbox.clone(), can_publish, admit)
    }

    /// Whether this node is ready to render and has no attempt running.
    pub fn is_idle(&self) -> watch::Receiver<bool> {
        self.idle.clone()
    }

    /// Current progress. The catalogue's copy is only updated when a lease is renewed.
    pub fn progress(&self) -> watch::Receiver<Running> {
        self.progress.clone()
    }

    /// This node's capabilities. `None` until they are detected, a few seconds after startup.
    pub fn abilities(&self) -> watch::Receiver<Option<Capabilities>> {
        self.abilities.clone()
    }
}

#[derive(Debug, thiserror::Error)]
#[error("cannot use {}: {source}", data_dir.display())]
pub struct Error {
    pub(crate) data_dir: PathBuf,
    pub(crate) source: std::io::Error,
}

/// The service that runs jobs.
#[derive(Debug)]
pub struct Service {
    options: Options,
    catalogue: raft::Handle,
    context: Arc<AttemptContext>,
    progress: watch::Sender<Running>,
    abilities: watch::Sender<Option<Capabilities>>,
    idle: watch::Sender<bool>,

    /// Replaces the tests at startup.
    preflight: Option<Preflight>,
    /// The software encoder, if it has passed its trial.
    encoder: Option<Encoder>,
    /// The software encoders that passed their trial.
    software: Vec<Encoder>,
    sandbox: String,
    /// The GPUs' device files when they were last polled.
    device_files: BTreeSet<String>,
    devices_polled_ms: u64,
    /// The running GPU trial, if any.
    trials: JoinSet<Result<Hardware, process::Error>>,
    /// When rendering was paused because the machine is needed for something else.
    paused_since: Option<Instant>,
    clock: LeaderClock,
    running: BTreeMap<JobId, Entry>,
    /// Epochs of ended attempts that the catalogue still assigns to this node.
    ended: BTreeMap<JobId, u32>,
    attempts: JoinSet<JobId>,
    renewals: JoinSet<Renewal>,
}

/// An attempt in progress.
#[derive(Debug)]
struct Entry {
    attempt: Attempt,
    stop: CancellationToken,
    /// Set when the work is done and only the result has to be reported. If the assignment then
    /// disappears, the catalogue has accepted the report.
    has_ended: Arc<AtomicBool>,
    task: tokio::task::Id,
    _grant: Grant,
}

#[derive(Debug)]
struct Renewal {
    job: JobId,
    epoch: u32,
    sent_ms: u64,
    succeeded: bool,
}

/// Batches catalogue changes that arrive in quick succession. Short, because users wait for jobs.
const DEBOUNCE: Duration = Duration::from_millis(2);
const SETUP_RETRY: Duration = Duration::from_secs(30);
/// Maximum number of times to test the encoders if none works.
const ENCODER_TRIALS: u32 = 3;

impl Service {
    /// Creates the service, and removes unfinished results of an earlier process.
    ///
    /// # Errors
    /// The data folder cannot be used.
    pub fn new(
        options: Options,
        catalogue: raft::Handle,
        originals: blob::Fetcher,
    ) -> Result<(Self, Handle), Error> {
        let outbox = Outbox::open(&options.data_dir).map_err(|source| Error {
            data_dir: options.data_dir.clone(),
            source,
        })?;
        let context = AttemptContext {
            catalogue: catalogue.clone(),
            supervisor: Supervisor::new(&options, outbox.scratch.clone()),
            outbox,
            handover: options.handover.clone(),
            origin: options.origin.clone(),
            transcripts: options.transcripts.clone(),
            speech_gpus: Arc::default(),
            engine: speech_engine::Options {
                configured: options.whisper.clone(),
                hardware: options.hardware,
            },
            originals,
            keep_location: options.keep_location,
            early: options.early.clone(),
            so_far: options.so_far.clone(),
            logs: Logs::default(),
            gpus: SharedPool::new(Pool::new(options.gpu_sizing)),
            speeds: Mutex::default(),
            shared_decodes: SharedDecodes::default(),
            rest: options.rest.clone(),
            began: Instant::now(),
        };
        let inbox = handover::Inbox {
            catalog: catalogue.clone(),
            outbox: context.outbox.clone(),
            logs: context.logs.clone(),
            disk_reserve_bytes: options.disk_reserve_bytes,
        };
        let (idle, idle_seen) = watch::channel(false);
        let (progress, progress_seen) = watch::channel(Running::default());
        let (abilities, abilities_seen) = watch::channel(None);
        let service = Self {
            options,
            catalogue,
            context: Arc::new(context),
            progress,
            abilities,
            idle,
            preflight: None,
            encoder: None,
            software: Vec::new(),
            sandbox: String::new(),
            device_files: BTreeSet::new(),
            devices_polled_ms: 0,
            trials: JoinSet::new(),
            paused_since: None,
            clock: LeaderClock::default(),
            running: BTreeMap::new(),
            ended: BTreeMap::new(),
            attempts: JoinSet::new(),
            renewals: JoinSet::new(),
        };
        let handle = Handle {
            progress: progress_seen,
            abilities: abilities_seen,
            idle: idle_seen,
            inbox,
        };
        Ok((service, handle))
    }

    /// Makes the service accept jobs at once, and test the GPUs in the background. `preflight` must
    /// have run with this service's process options.
    #[must_use]
    pub fn with_preflight(mut self, preflight: Preflight) -> Self {
        self.preflight = Some(preflight);
        self
    }

    /// Runs until `shutdown`, and then stops all workers and releases their jobs.
    pub async fn run(mut self, shutdown: CancellationToken) {
        // A task of its own, so that a slow file system on the `PATH` can't delay the renewals.
        let mut monitor = JoinSet::new();
        let engine = speech_engine::Monitor {
            options: self.context.engine.clone(),
            gpus: Arc::clone(&self.context.speech_gpus),
            status: self.options.status.speech_engine.clone(),
            catalogue: self.context.catalogue.clone(),
            originals: self.context.originals.store().clone(),
            data_dir: self.options.data_dir.clone(),
        };
        monitor.spawn(engine.run());
        if shutdown.run_until_cancelled(self.set_up()).await.is_none() {
            self.shut_down().await;
            return;
        }
        let mut hold = self.options.status.hold.subscribe();
        let mut changes = self.catalogue.changes();
        let mut rest = self.options.rest.clone();
        while !shutdown.is_cancelled() {
            let why = *rest.borrow_and_update();
            let held = *hold.borrow_and_update();
            self.yield_machine(why, held);
            self.monitor_gpus();
            self.stand_by();
            self.reconcile();
            let is_idle = self.running.is_empty();
            self.idle
                .send_if_modified(|idle| std::mem::replace(idle, is_idle) != is_idle);
            let tick = self.tick();
            tokio::select! {
                biased;
                () = shutdown.cancelled() => {}
                Some(ended) = self.attempts.join_next() => self.attempt_ended(ended),
                Some(renewal) = self.renewals.join_next() => self.renewed(renewal),
                Some(ended) = self.trials.join_next() => self.trial_ended(ended),
                changed = changes.changed() => {
                    if changed.is_err() {
                        break;
                    }
                    tokio::time::sleep(DEBOUNCE).await;
                    changes.mark_unchanged();
                }
                Ok(()) = rest.changed() => {}
                Ok(()) = hold.changed() => {}
                () = tokio::time::sleep(tick) => {}
            }
        }
        self.shut_down().await;
    }

    /// Detects this node's capabilities, retrying until that succeeds.
    async fn set_up(&mut self) {
        let mut trials_left = ENCODER_TRIALS;
        loop {
            trials_left = trials_left.saturating_sub(1);
            match self.detect().await {
                Ok(()) => {
                    let has_encoder = self.encoder.is_some();
                    if !has_encoder && trials_left > 0 {
                        // Retry, because a busy machine may have exceeded the time limit of the
                        // encoder test.
                        info!("no working encoder found, retrying");
                        tokio::time::sleep(SETUP_RETRY).await;
                        continue;
                    }
                    if !has_encoder {
                        warn!("no working encoder found: this node cannot render");
                    }
                    let gpus: Vec<String> = self
                        .options
                        .status
                        .gpus
                        .borrow()
                        .iter()
                        .map(|gpu| api_types::cluster::node::Gpu::from(gpu).summary())
                        .collect();
                    info!(
                        software = ?self.software,
                        gpus = %gpus.join(". "),
                        sandbox = %self.sandbox,
                        "ready to render"
                    );
                    health::report("set-up of rendering", anyhow::Ok(()));
                    return;
                }
                Err(error) => {
                    error!(%error, "cannot render, retrying later");
                    // The catalogue limits the length of this text.
                    let sandbox = error.to_string().chars().take(120).collect();
                    let encoders = Vec::new();
                    self.abilities
                        .send_replace(Some(Capabilities { encoders, sandbox }));
                    health::report_error("set-up of rendering", error);
                    tokio::time::sleep(SETUP_RETRY).await;
                }
            }
        }
    }

    /// Tests the sandbox, the encoders and the GPUs, and announces the result.
    async fn detect(&mut self) -> Result<(), process::Error> {
        self.device_files = device_files();
        let preflight = self.preflight.take();
        let defers_gpus = preflight.is_some();
        let hardware = if let Some(preflight) = preflight {
            self.sandbox = preflight.sandbox;
            preflight.hardware
        } else {
            let launcher = &self.context.supervisor.launcher;
            self.sandbox = launcher.level().await?.to_string();
            Hardware::test(launcher, self.options.hardware).await?
        };
        let Hardware {
            software,
            gpus,
            missing_elements,
            ..
        } = hardware;

        self.options
            .status
            .missing_elements
            .send_replace(missing_elements);
        self.encoder = software.contains(&Encoder::X264).then_some(Encoder::X264);
        self.software = software;
        self.context
            .gpus
            .lock()
            .trial_ended(Some(gpus), self.now_ms());
        if defers_gpus && self.options.hardware && !self.device_files.is_empty() {
            self.context.gpus.lock().request_trial();
        }
        self.publish_status();
        Ok(())
    }

    fn reconcile(&mut self) {
        let now_ms = self.now_ms();
        let node = self.catalogue.node();
        let (lease, at, assigned) = self.catalogue.read(|catalog| {
            let assigned: BTreeMap<JobId, Assigned> = catalog
                .jobs_running_on(node)
                .map(|job| {
                    let (epoch, class) = (job.epoch, job.class());
                    let on_gpu = job.processor_on(node) == Some(Processor::Gpu);
                    (
                        job.id,
                        Assigned {
                            epoch,
                            class,
                            on_gpu,
                            is_companion: catalog.piece_shared_with(job).is_some(),
                        },
                    )
                })
                .collect();
            (catalog.settings().lease, catalog.at(), assigned)
        });
        self.clock.saw(at, now_ms);
        self.ended
            .retain(|job, epoch| assigned.get(job).is_some_and(|a| a.epoch == *epoch));
        self.context
            .shared_decodes
            .retain(|job| assigned.contains_key(job));
        let rules = Rules {
            lease_ms: lease.as_millis(),
            slots: usize::from(self.options.slots.max(1)),
        };
        let running = self
            .running
            .iter()
            .map(|(job, entry)| (*job, entry.attempt))
            .collect();
        for action in reconcile::decide(now_ms, rules, &assigned, &running, &self.ended) {
            match action {
                Action::Start { job, epoch } => self.start(job, epoch, now_ms),
                Action::Renew { job, epoch } => self.renew(job, epoch, lease, now_ms),
                Action::Stop { job, why } => self.stop(job, why),
            }
        }
    }

    fn start(&mut self, job: JobId, epoch: u32, now_ms: u64) {
        let node = self.catalogue.node();
        let found = self.catalogue.read(|catalog| {
            let record = catalog.job(job).filter(|record| record.epoch == epoch)?;
            let processor = record.processor_on(node);
            let allocator = &self.options.allocator;
            let share = Share::of_job(catalog, record, node, allocator.machine());
            let grant = allocator.grant(Footprint::of_job(catalog, record), share);
            let resources = Resources {
                encoder: self.encoder,
                budget: grant.budget,
            };
            let task = AttemptTask::to_run(catalog, record, &resources);
            let task = task.map(|task| AttemptTask { processor, ..task });
            let on_gpu = processor == Some(Processor::Gpu);
            let piece = catalog.piece_shared_with(record).map(|piece| piece.id);
            Some((record.kind, record.class(), on_gpu, piece, task, grant))
        });
        // The job has changed in the meantime, and that change wakes the loop again.
        let Some((kind, class, on_gpu, piece, task, grant)) = found else {
            return;
        };
        let has_started =
            |job: &JobId| self.running.contains_key(job) || self.ended.contains_key(job);
        if let (Some(piece), Ok(task)) = (piece.filter(|it| !has_started(it)), &task) {
            self.context.shared_decodes.connect(piece, task);
        }
        info!(%job, epoch, threads = grant.budget.threads, disk_bytes = grant.budget.disk_bytes, "attempt started");
        let stop = CancellationToken::new();
        let has_ended = Arc::new(AtomicBool::new(false));
        let assignment = Assignment {
            context: Arc::clone(&self.context),
            catalogue: self.catalogue.clone(),
            progress: self.progress.clone(),
            stop: stop.clone(),
            has_ended: Arc::clone(&has_ended),
            job,
            epoch,
            work: kind.work(),
        };
        let task = self.attempts.spawn(assignment.run(task)).id();
        let attempt = Attempt {
            epoch,
            class,
            on_gpu,
            is_companion: piece.is_some(),
            stopping: false,
            renewing: false,
            renewed_ms: now_ms,
            tried_ms: now_ms,
        };
        self.running.insert(
            job,
            Entry {
                attempt,
                stop,
                has_ended,
                task,
                _grant: grant,
            },
        );
    }

    fn renew(&mut self, job: JobId, epoch: u32, lease: Span, now_ms: u64) {
        let Some(entry) = self.running.get_mut(&job) else {
            return;
        };
        entry.attempt.renewing = true;
        entry.attempt.tried_ms = now_ms;
        let progress = self.progress.borrow().get(&job).copied();
        let command = Command::RenewLease(RenewLease {
            job,
            epoch,
            node: self.catalogue.node(),
            lease_until: self.clock.now(now_ms) + lease,
            progress: progress.unwrap_or_default(),
        });
        let catalogue = self.catalogue.clone();
        self.renewals.spawn(async move {
            let reply = catalogue.propose(Caller::Node, command).await;
            if let Err(error) = &reply {
                warn!(%job, epoch, %error, "cannot renew the lease");
            }
            Renewal {
                job,
                epoch,
                sent_ms: now_ms,
                succeeded: reply.is_ok(),
            }
        });
    }

    fn renewed(&mut self, renewal: Result<Renewal, tokio::task::JoinError>) {
        let Ok(renewal) = renewal else { return };
        if let Some(entry) = self.running.get_mut(&renewal.job)
            && entry.attempt.epoch == renewal.epoch
        {
            entry.attempt.renewing = false;
            if renewal.succeeded {
                entry.attempt.renewed_ms = renewal.sent_ms;
            }
        }
    }

    fn stop(&mut self, job: JobId, why: StopCause) {
        if let Some(entry) = self.running.get_mut(&job) {
            if !entry.has_ended.load(Ordering::Relaxed) {
                let why = match why {
                    StopCause::Revoked => "the job has finished, or was cancelled or reassigned",
                    StopCause::LeaseLost => "its lease could not be renewed",
                };
                info!(%job, epoch = entry.attempt.epoch, why, "stopping the attempt");
            }
            entry.attempt.stopping = true;
            entry.stop.cancel();
        }
    }

    fn attempt_ended(&mut self, ended: Result<JobId, tokio::task::JoinError>) {
        let job = match ended {
            Ok(job) => Some(job),
            Err(error) => {
                // The attempt's lease is no longer renewed, so it expires and the job is retried.
                error!(%error, "attempt panicked");
                let mut entries = self.running.iter();
                entries
                    .find(|(_, entry)| entry.task == error.id())
                    .map(|(job, _)| *job)
            }
        };
        if let Some(job) = job
            && let Some(entry) = self.running.remove(&job)
        {
            // A later epoch may already have been released without starting.
            let ended = self.ended.entry(job).or_default();
            *ended = entry.attempt.epoch.max(*ended);
            self.progress.send_modify(|running| {
                Arc::make_mut(running).remove(&job);
            });
        }
    }

    fn now_ms(&self) -> u64 {
        self.context.now_ms()
    }

    /// Keeps the fork server running, once the node knows that it can render.
    fn stand_by(&self) {
        if self.trials.is_empty() && self.encoder.is_some() {
            self.context.supervisor.launcher.stand_by();
        }
    }

    fn tick(&self) -> Duration {
        let lease = self.catalogue.read(|catalog| catalog.settings().lease);
        (Duration::from(lease) / 12).clamp(Duration::from_millis(50), Duration::from_secs(2))
    }
}
