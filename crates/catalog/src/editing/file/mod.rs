//! Pure: rendered files, which subclips, proxies and pulls refer to.
//!
//! A file is a generation with a single unit. It stores the [`Spec`] that it was queued with, and is
//! found by that hash, so equal requests share it. It is retired when nothing refers to it any more.

mod outdated;
mod reference;
mod resolve;

use std::sync::Arc;

use protocol::Record;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::file::Spec;
use protocol::id::{BlobHash, GenerationId};
use protocol::job::{Priority, Unit};

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};
use crate::render::file_pieces::SplitFile;
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Job, State};

pub use outdated::{Impact, Replacer};
pub(crate) use reference::Files;
pub use reference::Reference;
pub(crate) use resolve::Choice;

/// Describes the generation of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct File {
    pub spec: Spec,
    /// Whether an earlier release rendered it, and it may not match `spec`.
    pub is_unverified: bool,
    /// Whether it is rendered by one job because its pieces have failed.
    pub is_one_job: bool,
}

/// The leader's decisions about files. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum FileCommand {
    Split(SplitFile) = 0,
    /// Renders those of the files again whose inputs have changed.
    Replace(Vec<GenerationId>) = 1,
}

/// Status of a file, or of a subclip or a proxy. That is the status of its newest file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// A subclip without a file.
    Virtual,
    Queued,
    Rendering,
    Ready,
    Failed,
}

impl Status {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Virtual => "virtual",
            Self::Queued => "queued",
            Self::Rendering => "rendering",
            Self::Ready => "ready",
            Self::Failed => "failed",
        }
    }
}

impl File {
    pub(crate) fn new(spec: Spec) -> Box<Self> {
        Box::new(Self {
            spec,
            ..Self::default()
        })
    }
}

impl Generation {
    /// The only unit of a file.
    pub fn file_unit(&self) -> Unit {
        if self.is_of_proxy() {
            Unit::Proxy
        } else {
            Unit::Subclip
        }
    }
}

impl Catalog {
    /// The job that writes `file`, or joins its pieces.
    pub fn job_of_file(&self, file: GenerationId) -> Option<&Arc<Job>> {
        let proxy = self.job_of_unit(file, Unit::Proxy);
        proxy.or_else(|| self.job_of_unit(file, Unit::Subclip))
    }

    pub fn status_of_file(&self, file: &Generation) -> Status {
        let is_pending = file.units.get(&file.file_unit()) == Some(&UnitState::Pending);
        if file.stage == Stage::Published {
            Status::Ready
        } else if self.failure_of_file(file.id).is_some() {
            Status::Failed
        } else if is_pending && !self.has_file_started(file.id) {
            Status::Queued
        } else {
            Status::Rendering
        }
    }

    /// Why the job of `file` has ended without a result, if it has.
    pub fn failure_of_file(&self, file: GenerationId) -> Option<Failure> {
        let job = self.job_of_file(file)?;
        let stopped = || {
            let message = "The render was cancelled. Request it again to continue.";
            Failure::new(FailureClass::Cancelled, FailureCode::Cancelled, message, "")
        };

        match job.state {
            State::Failed => Some(job.failure.clone().unwrap_or_else(stopped)),
            State::Cancelled => Some(stopped()),
            State::Waiting | State::Running { .. } | State::Done => None,
        }
    }

    /// Whether `job` renders a file, a string-out, segments on demand or a transcript. Such a job
    /// fails independently of the video's other jobs.
    pub fn is_independent(&self, job: &Job) -> bool {
        job.is_on_demand() || job.is_speech() || self.file_of_job(job).is_some()
    }

    pub(crate) fn change_files(
        &mut self,
        context: &mut Context,
        command: FileCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            FileCommand::Split(command) => self.split_file(context, command),
            FileCommand::Replace(files) => self.replace_files(context, &files),
        }
    }

    /// The files with this hash that aren't retired. An upgrade or a restore can leave several.
    pub(crate) fn files_with(&self, hash: BlobHash) -> impl Iterator<Item = &Arc<Generation>> {
        let ids = self.index.generations.with_hash(hash);
        ids.filter_map(|id| self.generation(id))
    }

    /// The file that `choice` gives now. It is queued unless it exists, and retried if it has failed.
    /// The caller must refer to it.
    pub(crate) fn find_or_queue(
        &mut self,
        context: &mut Context,
        video: &Video,
        choice: &Choice,
        priority: Priority,
    ) -> GenerationId {
        let spec = self.level.stores_specs();
        let spec = spec.then(|| self.resolve(video, choice, context.at));
        let known = spec.iter().find_map(|it| self.files_with(it.hash()).next());
        if let Some(known) = known.map(|file| file.id) {
            self.resume_file(context, known);
            return known;
        }

        let id = context.generation_id();
        let file = Generation {
            file: spec.map(File::new),
            ..choice.generation(id, video.id, context.at)
        };
        self.queue_generation(context, file, priority);
        id
    }

    /// Retries `file` if it has failed, and keeps its finished pieces. Returns whether it does.
    pub(crate) fn resume_file(&mut self, context: &mut Context, file: GenerationId) -> bool {
        let failed = self
            .failure_of_file(file)
            .and_then(|_| self.job_of_file(file));
        // Earlier format levels give a file without pieces a new generation instead.
        let failed = failed.filter(|job| job.join.is_some() || self.level.stores_specs());
        let failed = failed.map(|job| job.id);
        failed.is_some_and(|job| self.retry_job(context, job).is_ok())
    }

    /// Retires those of `files` that nothing refers to, and that no pull keeps.
    pub(crate) fn release_files(&mut self, context: &mut Context, files: &Files) {
        for id in files.ids() {
            let is_pulled = self.generation(id).is_some_and(|it| it.pull.is_some());
            if !is_pulled && !self.is_referred_to(id) {
                self.retire_generation(context, id);
            }
        }
    }

    /// Changes the record of `file`, if it has one.
    pub(crate) fn edit_file(
        &mut self,
        context: &mut Context,
        file: GenerationId,
        edit: impl FnOnce(&mut File),
    ) {
        if let Ok(mut generation) = self.generation_or_refuse(file)
            && let Some(file) = generation.file.as_deref_mut()
        {
            edit(file);
            self.put_generation(context, generation);
        }
    }
}
