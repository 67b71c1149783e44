//! Pure: ends a job attempt as finished, failed or lost.

use crate::command::{FailJob, FinishJob, ReleaseJob};
use crate::legacy::texts;
use std::sync::Arc;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{GenerationId, NodeId};
use protocol::job::{Priority, Unit};
use protocol::media::probe::Probe;

use super::generation::{Generation, UnitState};
use super::job::{Job, Kind, Lease, Phase, State};
use super::plan;
use crate::Catalog;
use crate::cluster::node::Role;
use crate::cluster::pool::AcceptResult;
use crate::command::{JobResult, UnitTotals};
use crate::context::Context;
use crate::library::video::Video;
use crate::limits;
use crate::outcome::{Rejection, Reply};
use crate::render::scheduler::retry::{self, RetryDecision};

/// Why an attempt was lost. Unlike a failure, a loss isn't caused by the job itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    /// The job finished, but its result files were lost before they were published.
    Files,
    /// The frames of an image sequence were unavailable. The job's failure has the reason.
    Frames,
    /// The lease expired. Below format level 3, this includes a node that released the job.
    Lease,
    /// The pool worker that ran the job stopped reporting.
    Worker,
    /// The attempt was ended on purpose, for example because its node is paused or shutting down.
    /// This doesn't count against the job.
    Released,
}

impl Catalog {
    pub(crate) fn finish_job(
        &mut self,
        context: &mut Context,
        command: FinishJob,
    ) -> Result<Reply, Rejection> {
        let FinishJob {
            job: id,
            epoch,
            node,
            result,
        } = command;
        let lease = Lease { epoch, node };
        let mut job = self.job_or_refuse(id)?;
        if is_finished_by(&job, lease) {
            return Ok(Reply::Already);
        }
        job.check_lease(lease.epoch, lease.node)?;
        self.check_pool_access(node, &job)?;
        job.keep_attempt(node);
        let (work, is_on_demand) = (job.kind.work(), job.is_on_demand());
        match (job.kind, result) {
            (Kind::Probe, JobResult::Probe(probe)) => {
                self.finish_probe(context, job, *probe)?;
            }
            (Kind::Unit { generation, unit }, JobResult::Unit(totals)) => {
                self.check_totals(generation, unit, totals)?;
                if node.is_pool_worker() {
                    return Err(not_a_receiver(node));
                }
                self.repeat_if_lenient(context, &job);
                self.end_job(context, job, State::Done);
                let state = UnitState::Rendered {
                    node: lease.node,
                    epoch: lease.epoch,
                    totals,
                };
                self.unit_rendered(context, generation, unit, state);
            }
            (Kind::Probe, JobResult::Unit(_)) | (Kind::Unit { .. }, JobResult::Probe(_)) => {
                return Err(Rejection::wrong_state(
                    format!("the result of job {id}"),
                    "of another job type",
                ));
            }
        }
        // A short on-demand render doesn't show that the node can do longer jobs again.
        if !is_on_demand {
            self.clear_strikes(lease.node, work);
        }
        Ok(Reply::Done)
    }

    /// Finishes the job of a pool worker, whose result another node has verified and stored.
    pub(crate) fn accept_result(
        &mut self,
        context: &mut Context,
        command: AcceptResult,
    ) -> Result<Reply, Rejection> {
        let AcceptResult {
            job: id,
            epoch,
            worker,
            holder,
            totals,
        } = command;
        let mut job = self.job_or_refuse(id)?;
        let (Kind::Unit { generation, unit }, true) = (job.kind, worker.is_pool_worker()) else {
            return Err(Rejection::wrong_state(
                format!("the result of job {id}"),
                "not a unit that a pool worker rendered",
            ));
        };
        // A worker that gets no response tries another receiver. Only one of them holds the result.
        let state = self
            .generation(generation)
            .and_then(|found| found.units.get(&unit));
        let is_elsewhere =
            matches!(state, Some(UnitState::Rendered { node, .. }) if *node != holder);
        if is_finished_by(
            &job,
            Lease {
                epoch,
                node: worker,
            },
        ) && !is_elsewhere
        {
            return Ok(Reply::Already);
        }
        job.check_lease(epoch, worker)?;
        self.check_pool_access(worker, &job)?;
        if self.member_or_refuse(holder)?.role == Role::Worker {
            return Err(not_a_receiver(holder));
        }
        self.check_totals(generation, unit, totals)?;
        if !job.is_on_demand() {
            self.clear_strikes(worker, job.kind.work());
        }
        job.keep_attempt(worker);
        self.repeat_if_lenient(context, &job);
        self.end_job(context, job, State::Done);
        let state = UnitState::Rendered {
            node: holder,
            epoch,
            totals,
        };
        self.unit_rendered(context, generation, unit, state);
        Ok(Reply::Done)
    }

    pub(crate) fn fail_job(
        &mut self,
        context: &mut Context,
        command: FailJob,
    ) -> Result<Reply, Rejection> {
        let FailJob {
            job: id,
            epoch,
            node,
            failure,
        } = command;
        let lease = Lease { epoch, node };
        let mut job = self.job_or_refuse(id)?;
        let failure = limits::bounded_failure(failure);
        let ended = job.state.phase() != Phase::Running;
        if ended && job.epoch == lease.epoch && job.failure.as_ref() == Some(&failure) {
            return Ok(Reply::Already);
        }
        job.check_lease(lease.epoch, lease.node)?;
        if self.is_lack_of_frames(&job, &failure) {
            self.retry_for_frames(context, job, node, failure);
            return Ok(Reply::Done);
        }
        // Viewers choose what is rendered on demand, and must not be able to bar a node.
        if !job.is_on_demand() {
            self.count_strike(lease.node, job.kind.work(), job.video, &failure);
        }
        // A duplicate is optional, so it must not use up the job's retries.
        if job.continue_without(node) {
            self.put_job(context, job);
            return Ok(Reply::Done);
        }
        job.failed_attempts = job.failed_attempts.saturating_add(1);
        job.failure = Some(failure.clone());
        if job.is_on_demand() {
            self.retry_render(context, job, failure);
            return Ok(Reply::Done);
        }
        let decision = retry::after_failure(
            failure.class,
            job.failed_attempts,
            self.settings.max_attempts,
            self.settings.retry_backoff,
        );
        match decision {
            RetryDecision::Again { after } => {
                job.wait(context.at + after);
                self.put_job(context, job);
            }
            RetryDecision::GiveUp => self.fail_or_omit(context, job, failure),
        }
        Ok(Reply::Done)
    }

    pub(crate) fn release_job(
        &mut self,
        context: &mut Context,
        command: ReleaseJob,
    ) -> Result<Reply, Rejection> {
        let ReleaseJob {
            job: id,
            epoch,
            reason,
            node,
        } = command;
        let mut job = self.job_or_refuse(id)?;
        let first = match job.state {
            State::Running { node, .. } if job.epoch == epoch => node,
            State::Waiting if job.epoch == epoch => return Ok(Reply::Already),
            _ => return Err(job.stale(epoch)),
        };
        if node.is_none() {
            job.keep_attempt(first);
        }
        let node = node.unwrap_or(first);
        let Some((&mut lease_until, _)) = job.attempt_mut(node) else {
            return Ok(Reply::Already);
        };
        let loss = if self.level.forgives_released_jobs() && context.at < lease_until {
            Loss::Released
        } else {
            Loss::Lease
        };
        self.interrupt_attempt(context, job, node, loss, &reason);
        Ok(Reply::Done)
    }

    /// Ends the attempt on `node` without a result. If the job has another attempt, that one
    /// carries on, and nothing is counted.
    pub(crate) fn interrupt_attempt(
        &mut self,
        context: &mut Context,
        mut job: Job,
        node: NodeId,
        loss: Loss,
        reason: &str,
    ) {
        if job.continue_without(node) {
            self.put_job(context, job);
        } else {
            self.lose_attempt(context, job, loss, reason);
        }
    }

    /// Requeues `job`, unless too many of its attempts were lost.
    pub(crate) fn lose_attempt(
        &mut self,
        context: &mut Context,
        mut job: Job,
        loss: Loss,
        reason: &str,
    ) {
        if loss != Loss::Released && self.needs_lost_original(&job) {
            self.fail_without_original(context, job);
            return;
        }
        if loss != Loss::Released {
            job.lost_attempts = job.lost_attempts.saturating_add(1);
        }
        let stopped = |video: &Arc<Video>| video.failure.is_some();
        let alone = self.is_independent(&job);
        if !alone && self.videos.get(&job.video).is_some_and(stopped) {
            // Cancel the job instead of requeuing it, because another job of the video has failed
            // in the meantime. Retrying that job also requeues this one.
            self.end_job(context, job, State::Cancelled);
            return;
        }
        if job.is_on_demand() {
            let message = "The nodes that rendered this part of the video were lost. Try again.";
            let failure = Failure::new(
                FailureClass::Resource,
                FailureCode::AttemptsLost,
                message,
                reason,
            );
            self.retry_render(context, job, failure);
            return;
        }
        // The number of losses that are retried without a backoff. A lost lease is rarely the job's
        // fault, so the first two are retried immediately. Lost files are likely to be lost again,
        // so those retries always back off. Farms kill pool workers routinely, so those never do.
        let free = match loss {
            Loss::Files => 0,
            Loss::Lease | Loss::Frames => 2,
            Loss::Worker => job.lost_attempts,
            Loss::Released => {
                job.wait(context.at);
                self.put_job(context, job);
                return;
            }
        };
        let decision = retry::after_loss(
            job.lost_attempts,
            free,
            self.settings.max_lost_attempts,
            self.settings.retry_backoff,
        );
        match decision {
            RetryDecision::Again { after } => {
                job.wait(context.at + after);
                self.put_job(context, job);
            }
            RetryDecision::GiveUp => {
                if let Some(failure) = job.failure.clone().filter(|_| loss == Loss::Frames) {
                    self.fail_or_omit(context, job, failure);
                    return;
                }
                let text = if loss == Loss::Files {
                    texts::OUTPUT_LOST_TOO_OFTEN
                } else {
                    texts::INTERRUPTED_TOO_OFTEN
                };
                let message = text.at(self.level(), &[&job.lost_attempts]);
                let failure = self.missing_input_failure(&job).unwrap_or_else(|| {
                    Failure::new(
                        FailureClass::Resource,
                        FailureCode::AttemptsLost,
                        message,
                        reason,
                    )
                });
                job.failure = Some(failure.clone());
                self.fail_or_omit(context, job, failure);
            }
        }
    }

    /// Ends `job` without a result. Its siblings can no longer complete the result, so they are
    /// cancelled too. A running attempt stops when it sees that its assignment is gone.
    pub(crate) fn give_up(
        &mut self,
        context: &mut Context,
        job: Job,
        end: State,
        failure: Failure,
    ) {
        if job.is_on_demand() {
            self.give_up_render(context, &job, failure);
            return;
        }
        if self.is_reprobe(&job) {
            self.remove_job(context, job.id);
            return;
        }
        if self.give_up_join(context, &job, &failure) {
            return;
        }
        self.fail_join_with(context, &job, &failure);
        let (id, video) = (job.id, job.video);
        let has_failed = end == State::Failed;
        let alone = self.record_failure(context, &job, Some(failure.clone()));
        let others: Vec<Job> = self
            .jobs_of_video(video)
            .filter(|other| other.id != id)
            .filter(|other| matches!(other.state, State::Waiting | State::Running { .. }))
            .filter(|other| self.are_siblings(&job, other))
            .map(|other| (**other).clone())
            .collect();
        self.end_job(context, job, end);
        for other in others {
            self.end_job(context, other, State::Cancelled);
        }
        if alone {
            // The video still plays: a failed subclip, edit proxy or transcript does not affect it.
            return;
        }
        if has_failed
            && (self.fall_back_to_camera_proxy(context, video, &failure)
                || self.fail_span_probe(context, video, &failure))
        {
            return;
        }
        if let Some(video) = self.videos.get(&video) {
            let mut video = (**video).clone();
            video.failure = Some(Box::new(failure));
            self.put_video(context, video);
        }
    }

    fn finish_probe(
        &mut self,
        context: &mut Context,
        mut job: Job,
        probe: Probe,
    ) -> Result<(), Rejection> {
        let mut video = self.video_or_refuse(job.video)?;
        let probe = limits::bounded_probe(probe);
        if video.sequence.is_some() {
            self.finish_sequence_probe(context, job, probe);
            return Ok(());
        }
        if job.is_probe_upgrade {
            self.finish_probe_upgrade(context, job, video, &probe);
            return Ok(());
        }
        if self.is_reprobe(&job) {
            self.finish_reprobe(context, job, video, probe);
            return Ok(());
        }
        if self.is_span_probe(&video, &probe) {
            self.finish_span_probe(context, job, video, probe);
            return Ok(());
        }
        let id = context.generation_id();
        let planned = self.plan(id, video.id, context.at, &probe);
        video.probe = Some(Box::new(probe));
        let generation = match planned {
            Ok(generation) => generation,
            Err(failure) => {
                // The file itself is the problem, so another node would fail too. Don't retry.
                job.failed_attempts = job.failed_attempts.saturating_add(1);
                job.failure = Some(failure.clone());
                self.put_video(context, video);
                self.give_up(context, job, State::Failed, failure);
                return Ok(());
            }
        };
        video.building = Some(id);
        // The jobs planned from the probe inherit its priority.
        self.queue_generation(context, generation, job.priority);
        self.end_job(context, job, State::Done);
        self.put_video(context, video);
        Ok(())
    }

    /// Stores a planned generation, and queues a job for each unit that it doesn't inherit.
    pub(crate) fn queue_generation(
        &mut self,
        context: &mut Context,
        generation: Generation,
        priority: Priority,
    ) {
        let units = plan::units_in_order(&generation).into_iter();
        for unit in
            units.filter(|unit| generation.units.contains_key(unit) && !generation.inherits(*unit))
        {
            let kind = Kind::Unit {
                generation: generation.id,
                unit,
            };
            let job = Job {
                priority,
                ..Job::new(context.job_id(), generation.video, kind, context.at)
            };
            self.put_job(context, job);
        }
        self.put_generation(context, generation);
    }

    fn end_job(&mut self, context: &mut Context, mut job: Job, state: State) {
        job.end(context, state);
        self.put_job(context, job);
    }

    /// Rejects a piece whose frame count differs from the plan.
    pub(crate) fn check_totals(
        &self,
        generation: GenerationId,
        unit: Unit,
        totals: UnitTotals,
    ) -> Result<(), Rejection> {
        let Some(generation) = self.generations.get(&generation) else {
            return Err(Rejection::not_found(format!("generation {generation}")));
        };
        let number = match unit {
            Unit::Piece(number) | Unit::FilePiece(number) => number,
            Unit::Subclip | Unit::Proxy => 0,
            Unit::Audio(_) | Unit::FileAudio | Unit::Stills | Unit::Subtitles | Unit::Speech(_) => {
                return Ok(());
            }
        };
        let expected = usize::try_from(number)
            .ok()
            .and_then(|number| generation.pieces.get(number))
            .map_or(0, |piece| piece.len());
        // A pull copies whole GOPs, so its file can be longer than the requested range.
        let can_grow = generation
            .pull
            .as_ref()
            .is_some_and(|it| it.preset.is_none());
        if totals.frames < expected || totals.frames > expected && !can_grow {
            return Err(Rejection::wrong_state(
                format!("the result of {unit}"),
                format!("{} frames long instead of {expected}", totals.frames),
            ));
        }
        Ok(())
    }
}

fn is_finished_by(job: &Job, lease: Lease) -> bool {
    job.state == State::Done && job.epoch == lease.epoch && job.last_node == Some(lease.node)
}

fn not_a_receiver(node: NodeId) -> Rejection {
    Rejection::wrong_state(
        format!("node {node}"),
        "a worker; only a voter or learner can hold a pool worker's result",
    )
}
