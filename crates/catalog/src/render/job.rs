//! Pure: the job life cycle: queued, assigned under a lease, finished, failed, retried.

use crate::command::{AssignJob, RenewLease};
use crate::legacy::texts;
use protocol::Record;
use protocol::cluster::throughput::Processor;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{GenerationId, JobId, NodeId, VideoId};
use protocol::job::{Priority, Progress, Unit};
use protocol::time::Timestamp;
use protocol::worker::Urgency;

use super::file_pieces::Join;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};

/// One job.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Job {
    pub id: JobId,
    pub video: VideoId,
    pub kind: Kind,
    pub state: State,
    /// Incremented by every assignment; results with an older epoch are refused.
    pub epoch: u32,
    /// Attempts that failed.
    pub failed_attempts: u32,
    /// Attempts that were lost with their node. Below format level 3, released attempts count too.
    pub lost_attempts: u32,
    pub created_at: Timestamp,
    pub started_at: Option<Timestamp>,
    pub finished_at: Option<Timestamp>,
    /// Earliest time of the next assignment.
    pub not_before: Timestamp,
    /// The failure of the last failed attempt.
    pub failure: Option<Failure>,
    /// Node of the last attempt. If that was a pool worker, its record may be gone.
    pub last_node: Option<NodeId>,
    pub priority: Priority,
    /// Placement of the last attempt; `None` for jobs whose speed isn't measured.
    #[since(3)]
    pub placement: Option<Placement>,
    /// A second attempt on another node, only while the job is running.
    #[since(3)]
    pub duplicate: Option<Duplicate>,
    /// `Prefetch` or `Requested` for the job of an on-demand render, and `Background` otherwise.
    #[since(3)]
    pub urgency: Urgency,
    /// Whether it is queued, but waits for an original from an archive. `put_job` decides this.
    #[since(4)]
    pub is_parked: bool,
    /// Whether it is a probe that only upgrades the outdated probe of its video.
    #[since(5)]
    pub is_probe_upgrade: bool,
    /// Set for the job of a file while that is rendered in pieces.
    #[since(6)]
    pub join: Option<Join>,
    /// The ladder's piece that the last attempt was assigned with, as its companion.
    #[since(6)]
    pub decodes_with: Option<JobId>,
}

/// A second attempt of a running job, with the same epoch as the first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Duplicate {
    pub node: NodeId,
    pub lease_until: Timestamp,
    pub started_at: Timestamp,
    /// Progress as of the last lease renewal.
    pub progress: Progress,
    pub placement: Option<Placement>,
}

/// The processor that the scheduler chose on a job's node, and the estimates behind the choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Placement {
    pub processor: Processor,
    pub basis: SpeedBasis,
    /// Estimated duration, including the transfer of the original.
    pub estimate_ms: u32,
    /// The fastest other free slot. It can be faster than the chosen one, if that keeps the video
    /// on one encoder family.
    pub runner_up: Option<Estimate>,
}

/// The estimated time in which one processor would finish a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Estimate {
    pub node: NodeId,
    pub processor: Processor,
    pub ms: u32,
}

/// The evidence for an estimated speed. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum SpeedBasis {
    Assumed = 0,
    /// The node measured it for another kind of source.
    SimilarSource = 1,
    Measured = 2,
}

/// The task of a job. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Kind {
    #[default]
    Probe = 0,
    Unit {
        generation: GenerationId,
        unit: Unit,
    } = 1,
}

/// State of a job. Append only.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum State {
    #[default]
    Waiting = 0,
    Running {
        node: NodeId,
        lease_until: Timestamp,
        /// Progress as of the last lease renewal.
        progress: Progress,
    } = 1,
    Done = 2,
    Failed = 3,
    Cancelled = 4,
}

/// State without details, for filters and sort orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    Waiting,
    Running,
    Done,
    Failed,
    Cancelled,
}

/// Resource use of a job, in the order in which jobs are placed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// An on-demand render that a viewer is waiting for.
    Requested,
    /// An on-demand render that a viewer will probably need soon.
    Prefetch,
    /// Short work that a user is waiting for: a probe, stills, a subclip or the join of a file.
    Interactive,
    /// Audio and subtitles, which take longer but use few cores.
    Audio,
    /// A render, which uses all available resources.
    Bulk,
    /// Speech recognition, which uses the slots that renders leave free.
    Speech,
}

/// The kind of work, for which a node may lack an encoder or be quarantined. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Work {
    Probe = 0,
    Piece = 1,
    Audio = 2,
    Stills = 3,
    Subclip = 4,
    Proxy = 5,
    Subtitles = 6,
    #[since(4)]
    Speech = 7,
}

impl Class {
    /// The classes that share a node's slots, in order.
    pub const IN_SLOTS: [Self; 4] = [Self::Interactive, Self::Audio, Self::Bulk, Self::Speech];

    /// How many speech jobs a node with `slots` slots runs at once, if it has the memory for them.
    /// Each uses several threads.
    pub fn speech_limit(slots: u32) -> u32 {
        (slots / 2).clamp(1, 4)
    }

    pub const fn is_on_demand(self) -> bool {
        matches!(self, Self::Requested | Self::Prefetch)
    }

    /// How many on-demand jobs of this class a node with `slots` slots runs in addition to its other
    /// jobs. `None` for the other classes, which share the slots.
    pub fn on_demand_limit(self, slots: u32) -> Option<u32> {
        match self {
            // A viewer's video and audio start together, and leave room for another viewer.
            Self::Requested => Some(slots.max(3)),
            Self::Prefetch => Some((slots / 2).max(2)),
            Self::Interactive | Self::Audio | Self::Bulk | Self::Speech => None,
        }
    }
}

impl Work {
    /// The plural noun for messages, as in "barred from pieces".
    pub const fn plural(self) -> &'static str {
        match self {
            Self::Probe => "probes",
            Self::Piece => "pieces",
            Self::Audio => "sound",
            Self::Stills => "stills",
            Self::Subclip => "subclips",
            Self::Proxy => "edit proxies",
            Self::Subtitles => "subtitles",
            Self::Speech => "transcripts",
        }
    }

    /// Whether a hardware encoder is assumed to speed it up on a node that reports no GPUs.
    pub const fn gains_from_hardware(self) -> bool {
        matches!(self, Self::Piece | Self::Subclip)
    }
}

impl Kind {
    pub const fn work(self) -> Work {
        match self {
            Self::Probe => Work::Probe,
            Self::Unit { unit, .. } => match unit {
                Unit::Piece(_) => Work::Piece,
                Unit::Audio(_) | Unit::FileAudio => Work::Audio,
                Unit::Stills => Work::Stills,
                Unit::Subclip => Work::Subclip,
                Unit::Proxy | Unit::FilePiece(_) => Work::Proxy,
                Unit::Subtitles => Work::Subtitles,
                Unit::Speech(_) => Work::Speech,
            },
        }
    }

    /// The class of a job that is not an on-demand render; see [`Job::class`].
    pub const fn class(self) -> Class {
        match self {
            Self::Probe
            | Self::Unit {
                unit: Unit::Stills | Unit::Subclip,
                ..
            } => Class::Interactive,
            Self::Unit {
                unit: Unit::Audio(_) | Unit::FileAudio | Unit::Subtitles,
                ..
            } => Class::Audio,
            Self::Unit {
                unit: Unit::Piece(_) | Unit::Proxy | Unit::FilePiece(_),
                ..
            } => Class::Bulk,
            Self::Unit {
                unit: Unit::Speech(_),
                ..
            } => Class::Speech,
        }
    }
}

impl State {
    pub const fn phase(&self) -> Phase {
        match self {
            Self::Waiting => Phase::Waiting,
            Self::Running { .. } => Phase::Running,
            Self::Done => Phase::Done,
            Self::Failed => Phase::Failed,
            Self::Cancelled => Phase::Cancelled,
        }
    }
}

impl Phase {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Running => "running",
            Self::Done => "done",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
        }
    }
}

impl Job {
    pub(crate) fn new(id: JobId, video: VideoId, kind: Kind, at: Timestamp) -> Self {
        Self {
            id,
            video,
            kind,
            state: State::Waiting,
            epoch: 0,
            failed_attempts: 0,
            lost_attempts: 0,
            created_at: at,
            not_before: at,
            urgency: Urgency::Background,
            ..Default::default()
        }
    }

    pub fn is_on_demand(&self) -> bool {
        self.class().is_on_demand()
    }

    pub fn is_speech(&self) -> bool {
        self.kind.work() == Work::Speech
    }

    pub fn class(&self) -> Class {
        match self.urgency {
            Urgency::Requested => Class::Requested,
            Urgency::Prefetch => Class::Prefetch,
            // A join only copies, and its pieces take up space until it has run.
            Urgency::Background | Urgency::Opening if self.join.is_some() => Class::Interactive,
            Urgency::Background | Urgency::Opening => self.kind.class(),
        }
    }

    /// Where the scheduler placed the current attempt. `None` leaves the choice to the node.
    pub fn processor(&self) -> Option<Processor> {
        self.placement.map(|placement| placement.processor)
    }

    pub(crate) fn wrong_state(&self) -> Rejection {
        let state = match self.state.phase() {
            // The message reads "is finished", which is clearer than "is done".
            Phase::Done => "finished",
            phase => phase.as_str(),
        };
        Rejection::wrong_state(format!("job {}", self.id), state)
    }

    pub(crate) fn stale(&self, epoch: u32) -> Rejection {
        Rejection::Stale {
            given: epoch,
            current: self.epoch,
        }
    }

    /// Checks that `node` holds the lease of attempt `epoch`.
    pub(crate) fn check_lease(&self, epoch: u32, node: NodeId) -> Result<(), Rejection> {
        match &self.state {
            State::Running { node: holder, .. } if epoch == self.epoch => {
                if self.runs_on(node) {
                    Ok(())
                } else {
                    Err(Rejection::wrong_state(
                        format!("job {}", self.id),
                        format!("running on node {holder}"),
                    ))
                }
            }
            _ => Err(self.stale(epoch)),
        }
    }

    pub(crate) fn end(&mut self, context: &Context, state: State) {
        self.state = state;
        self.duplicate = None;
        self.finished_at = Some(context.at);
    }

    pub(crate) fn wait(&mut self, not_before: Timestamp) {
        self.state = State::Waiting;
        self.duplicate = None;
        self.not_before = not_before;
        self.finished_at = None;
    }
}

impl Catalog {
    pub(crate) fn assign_job(
        &mut self,
        context: &mut Context,
        command: AssignJob,
    ) -> Result<Reply, Rejection> {
        let reply = self.start_attempt(context, command, None)?;
        if let (Reply::JobAssigned { .. }, Some(companion)) = (&reply, command.companion) {
            let assign = AssignJob::new(companion, command.node, command.lease_until);
            // The piece runs alone if its companion has been cancelled or assigned since.
            drop(self.start_attempt(context, assign, Some(command.job)));
        }
        Ok(reply)
    }

    fn start_attempt(
        &mut self,
        context: &mut Context,
        command: AssignJob,
        decodes_with: Option<JobId>,
    ) -> Result<Reply, Rejection> {
        let AssignJob {
            job: id,
            node,
            lease_until,
            placement,
            companion: _,
        } = command;
        let mut job = self.job_or_refuse(id)?;
        match &job.state {
            State::Waiting => {}
            State::Running {
                node: holder,
                lease_until: held_until,
                ..
            } if *holder == node && *held_until == lease_until => return Ok(Reply::Already),
            _ => return Err(job.wrong_state()),
        }
        if job.not_before > context.at {
            return Err(Rejection::wrong_state(
                format!("job {id}"),
                format!("not due before {}", job.not_before),
            ));
        }
        if job.awaits_pieces() {
            return Err(job.wrong_state());
        }
        self.check_target(node, &job)?;
        let Some(epoch) = job.epoch.checked_add(1) else {
            return Err(job.wrong_state());
        };
        job.epoch = epoch;
        job.state = State::Running {
            node,
            lease_until,
            progress: Progress::default(),
        };
        job.started_at = Some(context.at);
        job.finished_at = None;
        job.last_node = Some(node);
        job.decodes_with = decodes_with;
        if self.level.schedules_by_speed() {
            job.placement = placement;
        }
        self.put_job(context, job);
        Ok(Reply::JobAssigned { job: id, epoch })
    }

    /// Checks that `node` can be given an attempt of `job`.
    pub(crate) fn check_target(&self, node: NodeId, job: &Job) -> Result<(), Rejection> {
        let Some(target) = self.nodes.get(&node) else {
            return Err(Rejection::not_found(format!("node {node}")));
        };
        if target.draining {
            return Err(Rejection::wrong_state(
                format!("node {}", target.name),
                "draining",
            ));
        }
        self.check_pool_access(node, job)
    }

    pub(crate) fn renew_lease(
        &mut self,
        context: &mut Context,
        command: RenewLease,
    ) -> Result<Reply, Rejection> {
        let RenewLease {
            job: id,
            epoch,
            node,
            lease_until: until,
            progress,
        } = command;
        let lease = Lease { epoch, node };
        let mut job = self.job_or_refuse(id)?;
        job.check_lease(lease.epoch, lease.node)?;
        self.check_pool_access(node, &job)?;
        // The cluster doesn't trust a pool worker's clock.
        let until = if node.is_pool_worker() {
            until.min(context.at + self.settings.lease)
        } else {
            until
        };
        if let Some((lease_until, known)) = job.attempt_mut(node) {
            *lease_until = until.max(*lease_until);
            // Reports may arrive out of order; progress never decreases.
            if progress.done >= known.done && progress.permille() >= known.permille() {
                *known = progress;
            }
        }
        self.put_job(context, job);
        Ok(Reply::Done)
    }

    pub(crate) fn retry_job(
        &mut self,
        context: &mut Context,
        id: JobId,
    ) -> Result<Reply, Rejection> {
        let mut job = self.job_or_refuse(id)?;
        match job.state {
            State::Running { .. } => return Ok(Reply::Already),
            State::Waiting if job.not_before <= context.at => return Ok(Reply::Already),
            State::Waiting => {
                // An explicit retry skips the backoff after a failure.
                job.not_before = context.at;
                self.put_job(context, job);
                return Ok(Reply::Done);
            }
            State::Done => return Err(job.wrong_state()),
            State::Failed | State::Cancelled => {}
        }
        // Retry its siblings too, because one failure stopped them all.
        let ended: Vec<Job> = self
            .jobs_of_video(job.video)
            .filter(|sibling| matches!(sibling.state, State::Failed | State::Cancelled))
            .filter(|other| self.are_siblings(&job, other))
            .map(|sibling| (**sibling).clone())
            .collect();
        for mut sibling in ended {
            sibling.failed_attempts = 0;
            sibling.lost_attempts = 0;
            sibling.failure = None;
            sibling.wait(context.at);
            self.put_job(context, sibling);
        }
        if self.record_failure(context, &job, None) {
            if let Some(file) = self.file_of_job(&job) {
                self.edit_file(context, file, |file| file.is_one_job = false);
                self.split_in_apply(context, file);
            }
            return Ok(Reply::Done);
        }
        let mut video = self.video_or_refuse(job.video)?;
        video.failure = None;
        self.put_video(context, video);
        Ok(Reply::Done)
    }

    pub(crate) fn cancel_job(
        &mut self,
        context: &mut Context,
        id: JobId,
    ) -> Result<Reply, Rejection> {
        let job = self.job_or_refuse(id)?;
        match job.state {
            State::Waiting | State::Running { .. } => {}
            State::Cancelled => return Ok(Reply::Already),
            State::Done | State::Failed => return Err(job.wrong_state()),
        }
        let failure = Failure::new(
            FailureClass::Cancelled,
            FailureCode::Cancelled,
            texts::CANCELLED.at(self.level(), &[]),
            "",
        );
        let job = self.without_pieces(context, job);
        self.give_up(context, job, State::Cancelled, failure);
        Ok(Reply::Done)
    }

    /// Whether two jobs of one video contribute to the same result, so that they are stopped, retried
    /// and prioritised together. A job is its own sibling.
    pub(crate) fn are_siblings(&self, job: &Job, other: &Job) -> bool {
        if job.is_speech() {
            other.is_speech()
        } else if self.is_independent(job) {
            let file = self.file_of_job(job);
            other.id == job.id || (file.is_some() && file == self.file_of_job(other))
        } else {
            !self.is_independent(other)
        }
    }

    pub(crate) fn job_ids_of_video(&self, video: VideoId) -> Vec<JobId> {
        self.jobs_of_video(video).map(|job| job.id).collect()
    }

    pub(crate) fn job_or_refuse(&self, id: JobId) -> Result<Job, Rejection> {
        self.jobs
            .get(&id)
            .map(|job| (**job).clone())
            .ok_or_else(|| Rejection::not_found(format!("job {id}")))
    }
}

/// The node and the attempt epoch that a job report says it comes from.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Lease {
    pub(crate) epoch: u32,
    pub(crate) node: NodeId,
}
