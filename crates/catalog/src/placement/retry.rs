//! Pure: retries the jobs that failed without an input, once that input is available again.
//!
//! `put_video` notices that a file has returned, so uploads, archives, external storage and rebuilt
//! frame lists need no code of their own for it.

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{JobId, VideoId};

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::render::job::{Job, State};

impl Job {
    /// Whether it failed because it couldn't get a media file.
    pub(super) fn lacked_original(&self) -> bool {
        let code = self.failure.as_ref().map(|failure| &failure.code);
        self.state == State::Failed
            && matches!(
                code,
                Some(
                    FailureCode::OriginalMissing
                        | FailureCode::OriginalDamaged
                        | FailureCode::FramesUnavailable
                )
            )
    }

    /// Whether it failed because it couldn't get a media file or a usable speech model.
    pub(crate) fn lacked_input(&self) -> bool {
        let lacked_model = self.failure.as_ref().is_some_and(|failure| {
            failure.class == FailureClass::Resource
                && failure.code == FailureCode::SpeechModelUnusable
        });
        self.lacked_original() || (self.state == State::Failed && lacked_model)
    }
}

impl Catalog {
    /// Whether replacing `old` with `new` lets jobs read a file that they may have lacked.
    pub(crate) fn has_input_returned(&self, old: &Video, new: &Video) -> bool {
        // A frame list is also rebuilt while its copies are on nodes that don't respond.
        let has_new_list = new.sequence.is_some()
            && (old.blob != new.blob || old.intact_copies().count() < new.intact_copies().count());

        (has_new_list || self.is_input_missing(old)) && !self.is_input_missing(new)
    }

    /// Retries the jobs that lacked the files which the command has brought back.
    pub(crate) fn retry_for_returned_inputs(&mut self, context: &mut Context) {
        let files = std::mem::take(&mut context.returned_inputs);
        if !self.level.retries_returned_inputs() {
            return;
        }

        for file in files {
            for id in self.jobs_with_input(file) {
                let can_continue = self
                    .job(id)
                    .is_some_and(|job| job.lacked_input() && self.missing_input(job).is_none());
                if can_continue {
                    // A failed job can always be retried.
                    drop(self.retry_job(context, id));
                }
            }
        }
    }

    /// The failure of a job whose attempts were lost because one of its inputs is missing.
    pub(crate) fn missing_input_failure(&self, job: &Job) -> Option<Failure> {
        if !self.level.retries_returned_inputs() {
            return None;
        }

        let name = &self.missing_input(job)?.filename;
        let message =
            format!("No node can read {name}. Restore the file, and this job will be retried.");
        Some(Failure::new(
            FailureClass::Resource,
            FailureCode::OriginalMissing,
            message,
            "",
        ))
    }

    /// The jobs that may need a file as their footage, synced recording or speech model.
    fn jobs_with_input(&self, id: VideoId) -> Vec<JobId> {
        let Some(file) = self.video(id) else {
            return Vec::new();
        };

        let mut jobs = self.jobs_reading(file);
        let recordings = file.span().owners.iter().copied().chain([id]);
        for video in recordings.flat_map(|recording| self.videos_synced_to(recording)) {
            jobs.extend(self.job_ids_of_video(video));
        }
        if self.speech_model().is_some_and(|model| model.id == id) {
            jobs.extend(self.index.jobs.speech_without_input.iter().copied());
        }
        jobs
    }

    fn missing_input(&self, job: &Job) -> Option<&Video> {
        let mut inputs = self.inputs_of(job).chain(self.extra_inputs_of(job));
        inputs.find(|file| self.is_input_missing(file))
    }

    fn is_input_missing(&self, file: &Video) -> bool {
        self.lacks_original(file) || file.sequence().is_some_and(|sequence| sequence.is_missing)
    }
}
