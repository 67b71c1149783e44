//! Runs an attempt on a GPU or the CPU, falls back stage by stage, and measures its speed.

use protocol::cluster::throughput::Processor;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::Stages;
use protocol::job::Progress;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::attempt::{AttemptContext, Outcome};
use super::gpu_lease::GpuLease;
use crate::gpu::fallback;
use crate::gpu::pool::Refusal;
use crate::task::AttemptTask;

impl AttemptContext {
    /// Runs `attempt` on the processor that the scheduler chose, or else on a GPU if one is free.
    pub(super) async fn run_on_processor(
        &self,
        attempt: &AttemptTask,
        on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Outcome {
        let log = |line: &str| self.log_line(attempt.job, line);
        self.logs.clear(attempt.job);
        log("Attempt started.");
        let mut pauses = self.rest.clone();
        let was_paused = pauses.borrow_and_update().is_some();
        let placed = attempt.processor == Some(Processor::Gpu);
        let lease = match attempt.processor {
            Some(Processor::Cpu) => Err(Refusal::Unavailable),
            _ => self.gpus.lend(attempt, placed, self.now_ms()),
        };
        let measured_as = match &lease {
            Ok(_) => Some(Processor::Gpu),
            Err(_) if !placed => Some(Processor::Cpu),
            Err(Refusal::Unavailable) => {
                log("Rendering in software, because the GPU is no longer available.");
                None
            }
            // This counts as the GPU's speed, or the scheduler would keep trying it on such sources.
            Err(Refusal::Unsuitable(gpu, notes)) => {
                log(&notes.join("\n"));
                log(&worker::jobs::gpu::plan::unused_because(&attempt.task, gpu)
                    .unwrap_or_default());
                log("Rendering in software, because the GPU can't run any stage of this job.");
                Some(Processor::Gpu)
            }
        };
        let outcome = match lease {
            Ok(lease) => Box::pin(self.run_on_gpu(attempt, lease, on_progress, stop)).await,
            Err(_) => Box::pin(self.run_on_cpu(attempt, on_progress, stop)).await,
        };
        // An attempt can end without a worker, and its companion must not wait any longer.
        drop(self.shared_decodes.take_order(attempt.job));
        if let Outcome::Finished(_, Some(took)) = &outcome
            && let Some((workload, processor)) = attempt.workload.as_ref().zip(measured_as)
            && !was_paused
            && !pauses.has_changed().unwrap_or(false)
        {
            let ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX);
            self.speeds
                .lock()
                .record(workload, processor, ms, self.now_ms());
        }
        outcome
    }

    /// Runs `attempt` again without its companion's proxy, if that may have made it fail.
    async fn run_on_cpu(
        &self,
        attempt: &AttemptTask,
        mut on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Outcome {
        let has_companion = self.shared_decodes.has_order(attempt.job);
        let outcome = Box::pin(self.run(attempt, &mut on_progress, stop)).await;
        let may_be_caused_by_proxy =
            matches!(&outcome, Outcome::Failed(failure) if failure.class != FailureClass::Input);
        if !(has_companion && may_be_caused_by_proxy) {
            return outcome;
        }

        drop(self.shared_decodes.take_order(attempt.job));
        self.log_line(attempt.job, "Starting again without the proxy.");
        Box::pin(self.run(attempt, &mut on_progress, stop)).await
    }

    /// Tries each step of the lease, and then software.
    async fn run_on_gpu(
        &self,
        attempt: &AttemptTask,
        mut lease: GpuLease,
        mut on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Outcome {
        let job = attempt.job;
        let mut steps = lease.grant.steps.clone().into_iter().peekable();
        self.log_line(job, &lease.grant.notes.join("\n"));
        if let Some(first) = steps.peek().filter(|step| !step.gpu.decoders.is_empty())
            && let Some(reason) = worker::jobs::gpu::plan::unused_because(&attempt.task, &first.gpu)
        {
            self.log_line(job, &reason);
        }
        let mut attempt = attempt.clone();
        let mut failed = Vec::new();
        loop {
            let step = steps.next();
            let stages = step.as_ref().map_or_else(Stages::default, |s| s.stages);
            attempt.gpu = step.map(|step| step.gpu);
            if let Some(gpu) = &attempt.gpu {
                let (id, name, used) = (&gpu.id, &gpu.name, fallback::phrase(stages));
                self.log_line(job, &format!("Using GPU {id} ({name}) to {used}."));
            }
            let outcome = self.run(&attempt, &mut on_progress, stop).await;
            match (&outcome, &attempt.gpu) {
                (Outcome::Failed(failure), Some(gpu)) if may_be_caused_by_gpu(failure) => {
                    let next = steps.peek().map_or_else(Stages::default, |s| s.stages);
                    let reason = fallback::reason(failure);
                    let (id, with) = (&gpu.id, describe_fallback(next));
                    warn!(%job, gpu = %id, code = %failure.code, %reason, "GPU failed, retrying {with}");
                    let line = format!("GPU {id} failed. Retrying {with}. Reason: {reason}.");
                    self.log_line(job, &line);
                    self.log_line(
                        job,
                        &format!("Details ({}): {}", failure.code, failure.detail),
                    );
                    failed.push(stages);
                    lease.step_failed(stages, next, &reason);
                }
                (Outcome::Finished(_, Some(_)), _) => {
                    if let Some(line) = fallback::explain(&failed, stages) {
                        self.log_line(job, &line);
                    }
                    lease.succeeded(stages, self.now_ms());
                    return outcome;
                }
                _ => return outcome,
            }
        }
    }
}

pub(super) fn may_be_caused_by_gpu(failure: &Failure) -> bool {
    !matches!(
        failure.code,
        FailureCode::DiskFailed
            | FailureCode::DiskFull
            | FailureCode::OriginalDamaged
            | FailureCode::OriginalMissing
            | FailureCode::FramesUnavailable
    )
}

fn describe_fallback(next: Stages) -> String {
    if next == Stages::default() {
        "in software".to_owned()
    } else {
        format!("with the GPU used only to {}", fallback::phrase(next))
    }
}
