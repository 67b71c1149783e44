//! Renders the file of a subclip, a proxy or a pull, or a piece of one.
//!
//! The frames are copied if the specification and the source allow it (`copy`), and otherwise encoded
//! (`encoded`). Both give a cut of tracks, which `assemble` writes and verifies.

mod assemble;
mod audio;
mod copy;
mod encoded;
pub mod format;
pub(crate) mod gpu;
pub mod method;
mod mxf_pcm;
mod plan;
pub(crate) mod shared_decode;
mod steps;
mod video;
mod wave;

use std::cell::Cell;

use container::mp4::cut::Error as CutError;
use container::mp4::excerpt::Bounds;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::file::{CopyMode, Output as Kind};
use protocol::gpu::Gpu;
use protocol::media::fallback::{RenderPath, is_avoidable};
use protocol::media::manifest::Manifest;
use protocol::preset::{EditCodec, Preset};
use protocol::worker::{FileTask, Step};

use self::copy::Goal;
use self::copy::remux::{self, Remuxed};
pub use self::plan::check;
pub(crate) use self::plan::shared_decoder;
use self::steps::Steps;
use crate::base::pipeline::internal;
use crate::decode::elements::Error;
use crate::decode::shared_frames::FrameReceiver;
use crate::jobs::fallback::{self, Progress};
use crate::source::{Input, Part};
use crate::write::file::cannot_cut;
use crate::write::output::Output;
use crate::write::pieces;

/// Folder for temporary files.
const SCRATCH: &str = "parts";

/// A task, with its input and its output folder.
#[derive(Clone, Copy)]
pub(crate) struct Job<'a> {
    pub(crate) task: &'a FileTask,
    pub(crate) gpu: Option<&'a Gpu>,
    pub(crate) input: &'a str,
    pub(crate) output: &'a Output,
    /// The remuxed frames of the task, which give random access to a source without it.
    pub(crate) part: Option<Part<'a>>,
}

/// Whether `task` is expected to copy all frames. It then loads GStreamer only if it needs it after all.
pub(crate) fn is_stream_copy(task: &FileTask) -> bool {
    let output = &task.spec.output;
    matches!(output, Kind::Copy(CopyMode::Instant | CopyMode::Gops)) && !task.probe.is_audio()
}

impl<'a> Job<'a> {
    pub(crate) fn run(self, progress: Progress<'_>) -> Result<Manifest, Failure> {
        // After a failure on a GPU, the node tries software first.
        self.run_with(self.gpu.is_none(), None, progress)
    }

    /// Like [`Self::run`], from the `decoded` frames of another pipeline if there are any.
    fn run_with(
        self,
        can_fall_back: bool,
        decoded: Option<FrameReceiver>,
        progress: Progress<'_>,
    ) -> Result<Manifest, Failure> {
        let (task, frames) = (self.task, self.task.frames());
        check(&task.probe, &task.spec.output)?;
        if !frames.is_within(task.probe.video.frames) {
            return Err(internal("the range is empty or outside the video"));
        }
        if !task.spec.is_proxy && task.preset().is_some_and(|it| !it.is_for_ranges()) {
            let reason = "a review file or a preset with overlays needs the whole video";
            return Err(Error::Preset(reason.to_owned()).into());
        }

        let rendered = match task.spec.output {
            _ if task.probe.is_audio() => wave::run(self, progress),
            Kind::Copy(CopyMode::Gops) => self.pull(progress),
            _ => self.on_any_path(can_fall_back, &Cell::new(decoded), progress),
        };
        let mut manifest = rendered.map_err(|mut failure| {
            if failure.code == FailureCode::SubclipMismatch && task.preset().is_some() {
                failure.code = FailureCode::ProxyMismatch;
            }
            failure
        })?;

        // A decoder also reports damage in the frames around the range.
        manifest.damage.retain_mut(|damage| {
            (damage.start, damage.end) =
                (damage.start.max(frames.start), damage.end.min(frames.end));
            damage.start < damage.end
        });
        if task.step == Step::Join {
            pieces::complete(&mut manifest, self.output)?;
        }
        Ok(manifest)
    }

    /// Renders on the fastest [`RenderPath`], and on the safer ones after a failure.
    fn on_any_path(
        self,
        can_fall_back: bool,
        decoded: &Cell<Option<FrameReceiver>>,
        progress: Progress<'_>,
    ) -> Result<Manifest, Failure> {
        let mut task = self.task.clone();
        let (probe, has_preset) = (&mut task.probe, self.task.preset().is_some());
        // The hold ends at the out point, so that a range before it can be copied.
        if !has_preset && probe.video.held_frames > 0 {
            probe.set_held_frames(
                task.spec
                    .frames
                    .end
                    .saturating_sub(probe.frames_before_hold()),
            );
        }

        // A safer path would decode from the start, so the catalogue makes the file one job instead.
        if let Step::Video(_) = task.step {
            let job = self.with(&task);
            return fallback::run_piece(can_fall_back, self.output, progress, &|progress| {
                encoded::video_piece(job, decoded.take(), progress)
            });
        }

        let mut first = task.probe.clone();
        if !has_preset && method::is_trusted(&first) {
            first.found.fallback = None;
        }
        let can_fall_back = can_fall_back && task.step != Step::Join;
        fallback::run(
            first,
            can_fall_back,
            self.output,
            progress,
            |probe, progress| {
                let mut task = task.clone();
                // The usual parser can misread such a source without an error, so every attempt avoids it.
                if task.probe.render_path() != RenderPath::Recovery {
                    task.probe.clone_from(probe);
                }

                let can_copy =
                    probe.render_path() == RenderPath::Copy && probe.video.held_frames == 0;
                if can_copy && !task.probe.video.random_access && task.spec.frames.start > 0 {
                    task.probe.video.random_access = copy::has_indexed_gops(self.with(&task));
                }

                let steps = &mut Steps::new(progress);
                if let Kind::Copy(mode) = task.spec.output {
                    if can_copy && let Some(manifest) = self.with(&task).copy(mode, steps)? {
                        return Ok(manifest);
                    }
                    task.spec.output = match mode {
                        CopyMode::Original => {
                            Kind::of_preset(&Preset::master(EditCodec::master_for(&probe.video)))
                        }
                        _ => Kind::H264,
                    };
                }
                let can_remux = probe.render_path() == RenderPath::Copy;
                let remuxed = can_remux.then(|| self.with(&task).remux_to_decode(steps));
                let remuxed = remuxed.transpose()?.flatten();
                task.probe.video.random_access |= remuxed.is_some();

                let mut job = self.with(&task);
                job.part = remuxed.as_ref().map(Remuxed::part);
                encoded::run(job, can_copy, decoded.take(), steps)
            },
        )
    }

    /// Remuxes the frames of a source without random access, if that saves decoding it from its start.
    /// The encoder removes the file with its own temporary files.
    fn remux_to_decode(self, steps: &mut Steps<'_>) -> Result<Option<Remuxed>, Failure> {
        /// Remuxing this many frames costs about as much as decoding one.
        const REMUXED_PER_DECODED: u64 = 16;

        let (probe, frames) = (&self.task.probe, self.task.spec.frames);
        let is_faster = !probe.video.random_access
            && self.task.step == Step::Whole
            && frames.start > frames.len() / REMUXED_PER_DECODED;
        if !is_faster || !method::can_remux(probe) || frames.end > probe.frames_before_hold() {
            return Ok(None);
        }

        let scratch = self.output.subfolder(SCRATCH)?;
        steps.plan(2 * frames.len());
        steps.run(frames.len(), |progress| {
            remux::video(self.source(), frames, &scratch, progress)
        })
    }

    /// Copies as many frames as `mode` allows; `None` if all have to be encoded.
    fn copy(self, mode: CopyMode, steps: &mut Steps<'_>) -> Result<Option<Manifest>, Failure> {
        match mode {
            CopyMode::Instant => return copy::run(self, Goal::Copy(Bounds::Hidden), steps),
            CopyMode::Smart => return copy::run(self, Goal::Smart, steps),
            CopyMode::Original | CopyMode::Gops => {}
        }

        // The probe result doesn't list every keyframe, so only the file can rule out a copy.
        let (probe, frames) = (&self.task.probe, self.task.spec.frames);
        let goals = [
            method::can_copy(probe, frames).then_some(Goal::Copy(Bounds::CleanStart)),
            method::can_smart_render(probe, frames).then_some(Goal::Smart),
        ];
        for goal in goals.into_iter().flatten() {
            match copy::run(self, goal, steps) {
                Ok(None) => {}
                Err(failure) if is_avoidable(&failure) => {
                    let (message, detail) = (&failure.message, &failure.detail);
                    crate::log(&format!("The frames can't be copied: {message} {detail}"));
                    self.output.clear()?;
                }
                result => return result,
            }
        }
        Ok(None)
    }

    /// Copies the whole GOPs with those frames of the task that the original has.
    fn pull(self, progress: Progress<'_>) -> Result<Manifest, Failure> {
        if !method::can_pull(&self.task.probe) {
            return Err(cannot_cut(CutError::Codec));
        }

        let mut task = self.task.clone();
        task.probe.found.fallback = None;
        task.probe.set_held_frames(0);
        task.spec.frames.end = task.spec.frames.end.min(task.probe.video.frames);
        if task.spec.frames.is_empty() {
            return Err(not_pulled("The range has only held frames."));
        }

        let goal = Goal::Copy(Bounds::WholeGops);
        match copy::run(self.with(&task), goal, &mut Steps::new(progress)) {
            Ok(manifest) => manifest.ok_or_else(|| not_pulled("")),
            // The node pulls the whole original instead, whatever has prevented the copy.
            Err(failure)
                if (failure.class == FailureClass::Input || is_avoidable(&failure))
                    && failure.code != FailureCode::SubclipNotCut =>
            {
                let detail = format!("{} {}", failure.message, failure.detail);
                Err(not_pulled(&detail))
            }
            Err(failure) => Err(failure),
        }
    }

    const fn with<'b>(self, task: &'b FileTask) -> Job<'b>
    where
        'a: 'b,
    {
        Job {
            task,
            gpu: self.gpu,
            input: self.input,
            output: self.output,
            part: self.part,
        }
    }

    fn source(self) -> Input<'a> {
        let probe = &self.task.probe;
        Input {
            part: self.part,
            ..Input::new(self.input, probe)
        }
    }

    /// Calls `work` with a folder for temporary files, and removes that unless `work` fails.
    fn with_scratch<T>(
        self,
        work: impl FnOnce(&Output) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let scratch = self.output.subfolder(SCRATCH)?;
        let result = work(&scratch)?;
        scratch.remove().map(|()| result)
    }
}

fn not_pulled(detail: &str) -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::SubclipNotCut,
        "These frames can't be copied out of this file. Download the whole original instead.",
        detail,
    )
}
