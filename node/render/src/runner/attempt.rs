//! Runs one attempt, from an empty folder to a verified result in an outbox.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use catalog::command::JobResult;
use catalog::sequence::unavailable::failure as frames_unavailable;
use coordinator::raft;
use media::verify;
use node_base::runtime::try_blocking;
use node_storage::blob;
use node_storage::origin;
use node_storage::sequence;
use parking_lot::Mutex;
use protocol::cluster::node_status::PauseReason;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{BlobHash, GenerationId, JobId};
use protocol::job::{Progress, Unit};
use protocol::media::probe::Recording;
use protocol::worker::{Output, Request, Task};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::fetched_frames::FetchedFrames;
use super::fetched_parts::FetchedParts;
use super::fetched_pieces::{Join, after_fetch};
use super::gpu_lease::SharedPool;
use super::joined_pcm;
use super::processor::may_be_caused_by_gpu;
use super::shared_decode::SharedDecodes;
use super::sharing;
use crate::handover;
use crate::job_log::Logs;
use crate::outbox::{self, Outbox};
use crate::preview::rendering;
use crate::preview::uploading;
use crate::process::{self, End, Mode, Supervisor, Supplier, disk_failure, not_started};
use crate::speech_engine;
use crate::speeds::Speeds;
use crate::task::AttemptTask;

/// State shared by all attempts on a node.
#[derive(Debug)]
pub(super) struct AttemptContext {
    pub(super) catalogue: raft::Handle,
    pub(super) supervisor: Supervisor,
    pub(super) outbox: Outbox,
    /// Set on a pool worker, whose results go to another node's outbox.
    pub(super) handover: Option<handover::Sender>,
    pub(super) origin: Option<origin::Handle>,
    pub(super) transcripts: Option<node_transcripts::Handle>,
    pub(super) engine: speech_engine::Options,
    pub(super) speech_gpus: speech_engine::SharedGpuUse,
    pub(super) originals: blob::Fetcher,
    pub(super) keep_location: bool,
    pub(super) early: uploading::Handle,
    pub(super) so_far: rendering::Handle,
    /// The job logs that users see.
    pub(super) logs: Logs,
    pub(super) gpus: SharedPool,
    pub(super) speeds: Mutex<Speeds>,
    pub(super) shared_decodes: SharedDecodes,
    /// Why rendering is paused on this node, if it is.
    pub(super) rest: watch::Receiver<Option<PauseReason>>,
    pub(super) began: Instant,
}

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The result is verified, durable and in an outbox. The render time excludes transfers, and is
    /// `None` for a part that was rendered during the upload.
    Finished(JobResult, Option<Duration>),
    Failed(Failure),
    /// No node took a pool worker's result, which is not the job's fault.
    NoReceiver,
    /// Stopped by this node; there is nothing to report.
    Stopped,
}

/// Why an attempt ended early.
pub(super) enum StopReason {
    Failed(Failure),
    NoReceiver(String),
    Stopped,
}

impl From<Failure> for StopReason {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// How long a stopped attempt still waits for a receiver's reply. An accepted result ends the
/// assignment, and the worker can see that before the reply arrives.
const REPLY_GRACE: Duration = Duration::from_millis(250);

impl AttemptContext {
    /// Adds a line to the log of `job`.
    pub(super) fn log_line(&self, job: JobId, line: &str) {
        self.logs.log_line(job, line);
    }

    /// Milliseconds since the runner started.
    pub(super) fn now_ms(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Runs `attempt`. Removes its scratch folder in any case.
    pub(super) async fn run(
        &self,
        attempt: &AttemptTask,
        mut report: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Outcome {
        let (logs, job) = (self.logs.clone(), attempt.job);
        let mut tenths = 0;
        let on_progress = |progress: Progress| {
            let now = progress.permille() / 100;
            if now > tenths {
                tenths = now;
                logs.log_line(job, &format!("{} % done.", now * 10));
            }
            report(progress);
        };
        let result = self.try_run(attempt, on_progress, stop).await;
        if result.is_err() {
            // A worker is kept before its result is verified.
            self.supervisor.launcher.discard_workers(attempt.video);
        }
        self.logs.log_line(
            job,
            &match &result {
                Ok(_) => "Finished and verified.".to_owned(),
                // The caller logs the reason and falls back. The message may blame the file.
                Err(StopReason::Failed(failure))
                    if attempt.gpu.is_some() && may_be_caused_by_gpu(failure) =>
                {
                    String::new()
                }
                Err(StopReason::Failed(failure)) => {
                    format!("Failed ({}): {}", failure.code, failure.message)
                }
                Err(StopReason::NoReceiver(why)) => {
                    format!("No node accepted the result ({why}). The job will run again.")
                }
                Err(StopReason::Stopped) => "Stopped.".to_owned(),
            },
        );
        match result {
            Ok((result, took)) => Outcome::Finished(result, took),
            Err(StopReason::Failed(failure)) => Outcome::Failed(failure),
            Err(StopReason::NoReceiver(_)) => Outcome::NoReceiver,
            Err(StopReason::Stopped) => Outcome::Stopped,
        }
    }

    async fn try_run(
        &self,
        attempt: &AttemptTask,
        mut on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Result<(JobResult, Option<Duration>), StopReason> {
        let (job, epoch) = (attempt.job, attempt.epoch);
        let begin = self.outbox.clone();
        let folder = blocking(move || begin.begin(job, epoch)).await?;
        let taken = self.take_rendered(attempt, &folder, &mut on_progress);
        let mut result = if stop.run_until_cancelled(taken).await == Some(true) {
            let delivered = self.deliver(attempt, &folder, stop).await;
            delivered.map(|result| (result, None))
        } else {
            let playing = attempt.unit.filter(|_| attempt.is_opening());
            let on_progress = self.showing(job, playing, &folder, on_progress);
            let made = self.fetch_and_produce(attempt, &folder, on_progress, stop);
            let made = made.await;
            if let (Err(_), Some((generation, _))) = (&made, playing) {
                self.so_far.forget(generation);
            }
            made.map(|(result, took)| (result, Some(took)))
        };
        if let Some(sender) = &self.handover
            && attempt.unit.is_some()
            && result.is_ok()
            && let Err(reason) = Box::pin(self.hand_over(sender, attempt, &folder, stop)).await
        {
            result = Err(reason);
        }
        // The folder is already gone if it was moved to the outbox.
        let left = folder.clone();
        if let Err(failure) = blocking(move || outbox::remove(&left)).await {
            warn!(%job, detail = %failure.detail, "cannot remove the scratch folder");
        }
        result
    }

    /// Moves the result into `folder` if another worker renders it. Returns whether one has.
    async fn take_rendered(
        &self,
        attempt: &AttemptTask,
        folder: &Path,
        on_progress: impl FnMut(Progress),
    ) -> bool {
        let log = |line: &str| self.log_line(attempt.job, line);

        if let Some(receipt) = self.shared_decodes.take_receipt(attempt.job) {
            log("Sharing the render process of the same frames' renditions.");
            let is_rendered = receipt.wait(folder, on_progress).await;
            if !is_rendered {
                log("That process has no result for this job, so it starts one of its own.");
            }
            return is_rendered;
        }

        let is_rendered = self.early.take(attempt.video, &attempt.task, folder).await;
        if is_rendered {
            log("This part was already rendered during the upload.");
        }
        is_rendered
    }

    /// Wraps `on_progress` to make the video playable as soon as its first segment is written. That
    /// is skipped while the job has a duplicate, whose segments could replace those shown.
    fn showing(
        &self,
        job: JobId,
        playing: Option<(GenerationId, Unit)>,
        folder: &Path,
        mut on_progress: impl FnMut(Progress),
    ) -> impl FnMut(Progress) {
        let (so_far, outbox) = (self.so_far.clone(), self.outbox.clone());
        let (folder, catalogue) = (folder.to_owned(), self.catalogue.clone());
        move |progress| {
            if let Some((generation, unit)) = playing
                && !so_far.contains(generation)
                && catalogue.read(|all| all.job(job).is_some_and(|job| job.duplicate.is_none()))
                && rendering::has_begun(&folder)
            {
                let folders = rendering::Folders {
                    scratch: folder.clone(),
                    outbox: outbox.unit(generation, unit),
                };
                so_far.record(generation, folders);
            }
            on_progress(progress);
        }
    }

    async fn fetch_and_produce(
        &self,
        attempt: &AttemptTask,
        folder: &Path,
        on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Result<(JobResult, Duration), StopReason> {
        let parts = self.parts(attempt, stop).await?;
        let mut whole: Vec<BlobHash> = Vec::new();
        for (file, (original, _)) in attempt.originals.iter().enumerate() {
            if parts
                .as_ref()
                .is_none_or(|parts| parts.path(file).is_none())
            {
                whole.push(*original);
            }
        }
        whole.extend(&attempt.recording);
        for original in whole {
            self.fetch(original, attempt.job, stop).await?;
        }
        let here = match parts {
            None if attempt.sequence.is_some() => "Fetching the required frames while rendering.",
            None if attempt.originals.is_empty() => "This job reads no original.",
            None => "The original is available on this node.",
            Some(_) => "Fetching the required parts of the original while rendering.",
        };
        self.log_line(attempt.job, here);
        self.supervisor.check_space(attempt.budget.disk_bytes)?;
        let began = Instant::now();
        let produced = self.produce(attempt, parts.as_ref(), folder, on_progress, stop);
        let result = produced.await?;
        let took = began.elapsed();
        // Transfers can overlap rendering, so at least a quarter of the time counts as rendering.
        let waited = parts
            .as_ref()
            .map_or(Duration::ZERO, FetchedParts::transfer_time);
        Ok((result, took.saturating_sub(waited).max(took / 4)))
    }

    /// Opens the originals for on-demand fetching, if the task reads only part of the video and
    /// some of them are not on this node.
    async fn parts(
        &self,
        attempt: &AttemptTask,
        stop: &CancellationToken,
    ) -> Result<Option<FetchedParts>, StopReason> {
        if !attempt.reads_a_part() {
            return Ok(None);
        }
        let parts = FetchedParts::open(&self.originals, &attempt.originals);
        let parts = unless_stopped(stop, parts).await?;
        parts.map_err(|error| unavailable(attempt.job, &error))
    }

    /// Fetches the newest frame list, if the video is an image sequence.
    async fn frames(
        &self,
        attempt: &AttemptTask,
        stop: &CancellationToken,
    ) -> Result<Option<FetchedFrames>, StopReason> {
        let Some(input) = &attempt.sequence else {
            return Ok(None);
        };
        let reader = sequence::Reader::new(self.originals.clone());
        let frames = FetchedFrames::open(reader, attempt.video, input.clone());
        let frames = unless_stopped(stop, frames).await?;
        let frames = frames.map_err(|error| frames_unavailable(&error.to_string()))?;
        Ok(Some(frames))
    }

    /// Writes the input of a string-out's audio job into `folder`, and returns its path.
    async fn join_pcm(
        &self,
        attempt: &AttemptTask,
        folder: &Path,
        stop: &CancellationToken,
    ) -> Result<Option<PathBuf>, StopReason> {
        let Task::StringoutAudio(task) = &attempt.task else {
            return Ok(None);
        };
        self.log_line(attempt.job, "Fetching the audio of the pieces.");
        let origin = self.origin.as_ref().map(origin::Handle::current);
        let (origin, inputs) = (origin.as_ref(), &attempt.audio_inputs);
        let written = joined_pcm::write(&self.catalogue, origin, inputs, task.samples(), folder);
        unless_stopped(stop, written).await??;
        Ok(Some(folder.join(joined_pcm::FILE_NAME)))
    }

    /// Ensures that an original is on this node.
    pub(super) async fn fetch(
        &self,
        original: BlobHash,
        job: JobId,
        stop: &CancellationToken,
    ) -> Result<(), StopReason> {
        let fetched = unless_stopped(stop, self.originals.ensure(original)).await?;
        fetched.map_err(|error| unavailable(job, &error))
    }

    /// Renders into `folder`, verifies the result and moves it to the outbox.
    async fn produce(
        &self,
        attempt: &AttemptTask,
        parts: Option<&FetchedParts>,
        folder: &Path,
        mut on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Result<JobResult, StopReason> {
        let pcm = self.join_pcm(attempt, folder, stop).await?;
        let on_render = |progress: Progress| {
            // The progress of speech recognition is the engine's, which takes nearly all the time.
            if !matches!(attempt.task, Task::Speech(_)) {
                on_progress(progress);
            }
        };
        let mut output = self
            .render(attempt, parts, pcm.as_deref(), folder, on_render, stop)
            .await?;
        if let (Task::Speech(task), Output::DecodedAudio) = (&attempt.task, &output) {
            Box::pin(self.recognise(attempt.job, task, folder, on_progress, stop)).await?;
            output = Output::Manifest;
        }
        if let Some(pcm) = pcm {
            blocking(move || std::fs::remove_file(pcm)).await?;
        }
        match (output, attempt.unit) {
            (Output::Probe(mut probe), None) => {
                let recording = std::mem::take(&mut probe.found.recording);
                probe.found.recording = kept(recording, self.keep_location);
                verify::facts(&probe).map_err(Failure::from)?;
                Ok(JobResult::Probe(probe))
            }
            (Output::Manifest, Some(_)) => self.deliver(attempt, folder, stop).await,
            _ => Err(Failure::from(verify::Error::WrongOutput).into()),
        }
    }

    /// Verifies the files of a unit, and moves them to the outbox unless this is a pool worker.
    async fn deliver(
        &self,
        attempt: &AttemptTask,
        folder: &Path,
        stop: &CancellationToken,
    ) -> Result<JobResult, StopReason> {
        let Some((generation, unit)) = attempt.unit else {
            return Err(Failure::from(verify::Error::WrongOutput).into());
        };
        self.log_line(
            attempt.job,
            "Render process finished. Verifying the output.",
        );
        let (task, read) = (attempt.task.clone(), folder.to_owned());
        let manifest = blocking(move || Ok(verify::unit(&read, &task))).await?;
        let manifest = manifest.map_err(Failure::from)?;
        if stop.is_cancelled() {
            return Err(StopReason::Stopped);
        }
        if self.handover.is_some() {
            return Ok(JobResult::Unit(outbox::totals(&manifest)));
        }
        let (outbox, from, epoch) = (self.outbox.clone(), folder.to_owned(), attempt.epoch);
        let durability = attempt.durability();
        let deliver = move || outbox.deliver(&from, generation, unit, epoch, durability);
        let delivery = blocking(deliver).await?;
        if !delivery.is_own {
            let line = "Another attempt finished first, so its result is used.";
            self.log_line(attempt.job, line);
            if attempt.is_opening() {
                self.so_far.forget(generation);
            }
        }
        Ok(JobResult::Unit(delivery.totals))
    }

    /// Sends a pool worker's verified result to a node that can publish it.
    async fn hand_over(
        &self,
        sender: &handover::Sender,
        attempt: &AttemptTask,
        folder: &Path,
        stop: &CancellationToken,
    ) -> Result<(), StopReason> {
        let job = attempt.job;
        self.log_line(job, "Sending the result to a node that can publish it.");
        let stopped = async {
            stop.cancelled().await;
            tokio::time::sleep(REPLY_GRACE).await;
        };
        let sent = tokio::select! {
            sent = sender.send(job, attempt.epoch, folder) => sent,
            () = stopped => return Err(StopReason::Stopped),
        };
        match sent.map_err(|error| disk_failure(&error))? {
            handover::Outcome::Accepted(receiver) => {
                self.log_line(job, &format!("Node {receiver} accepted the result."));
                Ok(())
            }
            handover::Outcome::NoLease => Err(StopReason::Stopped),
            handover::Outcome::Invalid(failure) => Err(failure.into()),
            handover::Outcome::NoReceiver(why) => Err(StopReason::NoReceiver(why)),
        }
    }

    async fn render(
        &self,
        attempt: &AttemptTask,
        parts: Option<&FetchedParts>,
        pcm: Option<&Path>,
        folder: &Path,
        mut on_progress: impl FnMut(Progress),
        stop: &CancellationToken,
    ) -> Result<Output, StopReason> {
        let mut task = attempt.task.clone();
        if let Some(recording) = task.recording_mut()
            && let Some((first, others)) = attempt.recording.split_first()
        {
            recording.input = self.path_of(*first).await?;
            for part in others {
                recording.parts.push(self.path_of(*part).await?);
            }
        }
        if let Task::File(task) = &mut task {
            task.subtitles = unless_stopped(stop, self.subtitles(task)).await??;
        }
        let mut fetched = Progress::default();
        if let (Some(pieces), Task::File(task)) = (&attempt.pieces, &task) {
            let join = Join {
                attempt,
                fingerprint: task.spec.fingerprint(),
                pieces,
                folder,
            };
            let mut report = |progress: Progress| {
                fetched = progress;
                on_progress(Progress {
                    total: 2 * progress.total,
                    ..progress
                });
            };
            unless_stopped(stop, self.fetch_pieces(join, &mut report)).await??;
        }
        let order = self.shared_decodes.take_order(attempt.job);
        let order = order.filter(|_| attempt.gpu.is_none());
        let mut budget = attempt.budget;
        if let (Task::Ladder(task), Some(order)) = (&mut task, &order) {
            self.log_line(attempt.job, "Also encoding these frames for a proxy.");
            order.add_to(task);
            budget = budget.with_companion(order.budget);
        }
        let on_progress = |progress| {
            if let Some(order) = &order {
                order.report(progress);
            }
            on_progress(after_fetch(fetched, progress));
        };
        let frames = self.frames(attempt, stop).await?;
        let mut paths = Vec::from_iter(pcm.map(absolute).transpose()?);
        if let Some(frames) = &frames {
            paths.push(self.path_of(frames.list_hash).await?);
        }
        for (file, (original, _)) in attempt.originals.iter().enumerate() {
            paths.push(match parts.and_then(|parts| parts.path(file)) {
                Some(path) => absolute(path)?,
                None => self.path_of(*original).await?,
            });
        }
        let mut paths = paths.into_iter();
        let request = Request {
            input: paths.next().unwrap_or_default(),
            parts: paths.collect(),
            filename: attempt.filename.clone(),
            output: process::path_text(folder).map_err(|error| not_started(&error))?,
            task,
            gpu: attempt.gpu.clone(),
        };
        let (logs, job) = (self.logs.clone(), attempt.job);
        let on_stderr = move |text: &str| logs.log_line(job, text);
        self.logs.log_line(job, "Starting a render process.");
        let mode = match (&frames, parts) {
            (Some(frames), _) => Mode::Alone(Some(Supplier::Frames(frames))),
            (None, Some(parts)) => Mode::Alone(Some(Supplier::Parts(parts))),
            (None, None) => match self.catalogue.read(|all| sharing::of(all, attempt)) {
                Some(sharing) => Mode::Shared(sharing),
                None => Mode::Alone(None),
            },
        };
        let supervisor = &self.supervisor;
        let run = supervisor.run(&request, mode, budget, on_progress, on_stderr, stop);
        let end = run.await;
        if let Some(reason) = frames.as_ref().and_then(FetchedFrames::take_error)
            && !matches!(end, End::Done(_))
        {
            return Err(frames_unavailable(&reason).into());
        }
        match end {
            End::Done(output) => {
                if let Some(order) = &order {
                    order.fulfil(folder).await?;
                }
                Ok(output)
            }
            End::Failed(failure) => Err(failure.into()),
            End::Stopped => Err(parts
                .and_then(FetchedParts::take_error)
                .map_or(StopReason::Stopped, |error| unavailable(job, &error))),
        }
    }

    /// The absolute path of an original that is on this node.
    pub(super) async fn path_of(&self, original: BlobHash) -> Result<String, StopReason> {
        let store = self.originals.store().clone();
        let path = blocking(move || Ok(store.readable(&original))).await?;
        // Stop without failing the job if the original is gone: a file on external storage may have
        // just been moved or changed.
        absolute(&path.ok_or(StopReason::Stopped)?)
    }
}

/// Maps a failure to fetch an original, or part of it, to the reason for ending the attempt.
fn unavailable(job: JobId, error: &blob::transfer::Error) -> StopReason {
    use blob::transfer::Error;
    match error {
        // This does not count as a failure of the job: its lease expires, and another node may be
        // able to fetch the original.
        Error::NoHolder(_) | Error::Alone | Error::Unwanted(_) | Error::Unread => {
            warn!(%job, %error, "attempt abandoned: the original is unavailable");
            StopReason::Stopped
        }
        Error::NoSpace { .. } => {
            let message = "The node does not have enough disk space for the original.";
            resource(FailureCode::DiskFull, message, &error.to_string()).into()
        }
        Error::Damaged(_) => {
            let message = "The original is damaged on the node's disk, and no other node could \
                provide a copy. Upload the file again.";
            resource(FailureCode::OriginalDamaged, message, &error.to_string()).into()
        }
        Error::Store(_) | Error::Io { .. } => {
            let message = "The node could not fetch the original. See the node's log for details.";
            resource(FailureCode::OriginalMissing, message, &error.to_string()).into()
        }
    }
}

/// Makes a path absolute, because workers run in a different working directory.
pub(super) fn absolute(path: &Path) -> Result<String, StopReason> {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    Ok(process::path_text(&path).map_err(|error| not_started(&error))?)
}

/// Runs blocking disk IO on the blocking thread pool.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Failure> {
    match try_blocking(work).await {
        Ok(result) => result.map_err(|error| disk_failure(&error)),
        Err(error) => Err(Failure::new(
            FailureClass::Internal,
            FailureCode::RunnerPanicked,
            "An internal error occurred while handling the result. See the node's log for details.",
            error.to_string(),
        )),
    }
}

/// Runs `work`, on the heap because such futures are large.
fn unless_stopped<T>(
    stop: &CancellationToken,
    work: impl Future<Output = T>,
) -> impl Future<Output = Result<T, StopReason>> {
    let work = stop.run_until_cancelled(Box::pin(work));
    async { work.await.ok_or(StopReason::Stopped) }
}

pub(super) fn resource(code: FailureCode, message: &str, detail: &str) -> Failure {
    Failure::new(FailureClass::Resource, code, message, detail)
}

/// Removes the location from the recording metadata, unless `keep_location` is set.
fn kept(recording: Recording, keep_location: bool) -> Recording {
    Recording {
        place: recording.place.filter(|_| keep_location),
        ..recording
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_place_of_a_recording_is_kept_only_if_the_owner_wants_it() {
        let recording = Recording {
            camera: Some("Apple iPhone".to_owned()),
            place: Some("48.8577,2.295".to_owned()),
            ..Recording::default()
        };
        assert_eq!(kept(recording.clone(), true), recording);
        let without = kept(recording.clone(), false);
        assert_eq!((without.camera, without.place), (recording.camera, None));
    }
}
