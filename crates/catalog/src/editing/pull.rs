//! Pure: pulled files: ranges of originals that are kept for a few days.
//!
//! A pulled file is a generation with a single unit, like a subclip's file. Nothing points to it: it
//! is found by a hash of everything that affects its content. Pulls of the same range therefore
//! share it, and a file of an original that has since changed is never served.

use std::sync::Arc;

use protocol::Record;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::preset::Preset;
use protocol::time::{Span, Timestamp};

use super::stringout::timeline::hash;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::PULLS_PER_VIDEO_MAX;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::render::generation::{Generation, Stage};
use crate::render::job::{Job, Kind, State};

/// A pulled file expires this long after it was last requested.
pub const KEPT: Span = Span::from_secs(3 * 24 * 3600);
/// A request extends a file's life only if it has less than this left, so that most requests for a
/// running pull need no command.
const RENEWED_BELOW: Span = Span::from_secs(2 * 24 * 3600);

/// Describes the generation of a pulled file. Its only unit is a [`Unit::Subclip`], and its only
/// piece is the requested range.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PulledFile {
    pub key: BlobHash,
    /// The preset as it was when the file was requested; `None` if the frames are copied.
    pub preset: Option<Preset>,
    pub expires_at: Timestamp,
}

/// Changes to pulled files. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum PullCommand {
    /// Queues the file unless it exists, and extends its life. A failed file is queued again.
    Request(RequestPull) = 0,
    /// Retires those of the files that have expired.
    Expire(Vec<GenerationId>) = 1,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct RequestPull {
    pub video: VideoId,
    pub frames: FrameRange,
    /// Name of a preset; `None` copies the frames.
    pub preset: Option<String>,
}

/// Status of a pulled file; derived from its generation and its job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Status {
    Queued,
    Rendering,
    Ready,
    Failed(Failure),
}

impl PulledFile {
    /// Whether a request at `now` would extend the file's life.
    pub fn needs_renewal(&self, now: Timestamp) -> bool {
        self.expires_at < now + RENEWED_BELOW
    }
}

impl Catalog {
    /// The file with `frames` of the video as it is now, if one has been requested.
    pub fn pulled_file(
        &self,
        video: &Video,
        frames: FrameRange,
        preset: Option<&Preset>,
    ) -> Option<&Arc<Generation>> {
        let key = self.pull_key(video, frames, preset);
        self.generation(*self.index.generations.by_pull.get(&key)?)
    }

    /// The generation `id`, if it is a pulled file of its video as that is now.
    pub fn current_pulled_file(&self, id: GenerationId) -> Option<&Arc<Generation>> {
        let generation = self.generation(id)?;
        let preset = generation.pull.as_deref()?.preset.as_ref();
        let (video, frames) = (self.video(generation.video)?, *generation.pieces.first()?);
        self.pulled_file(video, frames, preset)
            .filter(|current| current.id == id)
    }

    /// A hash of everything that affects the content of a video's pulled files, except their ranges.
    pub fn pull_fingerprint(&self, video: &Video, preset: Option<&Preset>) -> BlobHash {
        let files = std::iter::once(video).chain(self.sources(video));
        let originals: Vec<_> = files.map(|file| file.blob).collect();
        let encoding = preset.map(|preset| (preset, self.source_fingerprint(video.id)));
        hash(&(originals, encoding))
    }

    pub fn status_of_pulled_file(&self, generation: &Generation) -> Status {
        if generation.stage == Stage::Published {
            return Status::Ready;
        }
        let Some(job) = self.job_of_subclip(generation.video, generation.id) else {
            return Status::Rendering;
        };

        let stopped = || {
            let message = "The job was cancelled. Repeat the pull to continue.";
            Failure::new(FailureClass::Cancelled, FailureCode::Cancelled, message, "")
        };
        match job.state {
            State::Failed => Status::Failed(job.failure.clone().unwrap_or_else(stopped)),
            State::Cancelled => Status::Failed(stopped()),
            _ if self.has_file_started(generation.id) => Status::Rendering,
            _ => Status::Queued,
        }
    }

    /// The pulled file that `job` renders.
    pub fn pull_of_job(&self, job: &Job) -> Option<&PulledFile> {
        self.generation(self.file_of_job(job)?)?.pull.as_deref()
    }

    /// The pulled files that have expired at `now`.
    pub fn expired_pulls(&self, now: Timestamp) -> impl Iterator<Item = GenerationId> {
        let ids = self.index.generations.by_pull.values().copied();
        ids.filter(move |id| self.has_pull_expired(*id, now))
    }

    pub(crate) fn change_pulls(
        &mut self,
        context: &mut Context,
        command: PullCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            PullCommand::Request(request) => self.request_pull(context, &request),
            PullCommand::Expire(mut ids) => {
                ids.retain(|id| self.has_pull_expired(*id, context.at));
                Ok(self.prune_recipes(context, ids))
            }
        }
    }

    fn request_pull(
        &mut self,
        context: &mut Context,
        request: &RequestPull,
    ) -> Result<Reply, Rejection> {
        let frames = request.frames;
        self.check_frames("the range", request.video, frames)?;
        let video = self.video_or_refuse(request.video)?;
        if video.shown_from.is_some() {
            return Err(Reason::OnlyCameraProxy.into());
        }
        let preset = request.preset.as_deref();
        let preset = preset.map(|name| self.preset_for_range(&video, name));
        let preset = preset.transpose()?;

        let expires_at = context.at + KEPT;
        let known = self.pulled_file(&video, frames, preset.as_ref()).cloned();
        match known {
            Some(known) if matches!(self.status_of_pulled_file(&known), Status::Failed(_)) => {
                if self.resume_pieces(context, known.id) {
                    self.renew_pull(context, (*known).clone(), expires_at);
                    return Ok(Reply::Done);
                }
                self.retire_generation(context, known.id);
            }
            Some(known) => return Ok(self.renew_pull(context, (*known).clone(), expires_at)),
            None => self.check_number_of_pulls(video.id)?,
        }

        let (id, unit) = (context.generation_id(), Unit::Subclip);
        let kind = Kind::Unit {
            generation: id,
            unit,
        };
        let job = Job::new(context.job_id(), video.id, kind, context.at);
        self.put_job(context, job);
        let pull = PulledFile {
            key: self.pull_key(&video, frames, preset.as_ref()),
            preset,
            expires_at,
        };
        let generation = Generation {
            pull: Some(Box::new(pull)),
            counts_as_original: true,
            ..Generation::of_file(id, video.id, unit, frames, context.at)
        };
        self.put_generation(context, generation);
        self.split_file(context, id);

        Ok(Reply::Done)
    }

    fn renew_pull(
        &mut self,
        context: &mut Context,
        mut generation: Generation,
        expires_at: Timestamp,
    ) -> Reply {
        let pull = generation.pull.as_deref_mut();
        let Some(pull) = pull.filter(|pull| pull.needs_renewal(context.at)) else {
            return Reply::Already;
        };

        pull.expires_at = expires_at;
        self.put_generation(context, generation);
        Reply::Done
    }

    fn check_number_of_pulls(&self, video: VideoId) -> Result<(), Reason> {
        let generations = self.index.generations.of_video(video);
        let pulls = generations
            .filter_map(|id| self.generation(id))
            .filter(|generation| generation.pull.is_some() && generation.stage != Stage::Retired);
        if pulls.count() >= PULLS_PER_VIDEO_MAX {
            return Err(Reason::TooManyPulls);
        }
        Ok(())
    }

    fn has_pull_expired(&self, id: GenerationId, now: Timestamp) -> bool {
        let pull = self.generation(id).and_then(|it| it.pull.as_deref());
        pull.is_some_and(|pull| pull.expires_at <= now)
    }

    fn pull_key(&self, video: &Video, frames: FrameRange, preset: Option<&Preset>) -> BlobHash {
        let content = (video.id, self.pull_fingerprint(video, preset), frames);
        if !self.level.copies_metadata() {
            return hash(&content);
        }

        // A file without a reel gets one from the video's name. The files of earlier format levels,
        // which have no metadata, never have this key.
        let has_reel = video.probe.as_ref().is_some_and(|it| it.reel.is_some());
        hash(&(content, (!has_reel).then_some(&video.filename)))
    }
}
