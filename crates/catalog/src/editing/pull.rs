//! Pure: pulled files: ranges of originals that are kept for a few days.
//!
//! A pull has no record of its own. It finds its files by their specifications, so it never gets an
//! outdated one, and keeps each from being retired until it expires.

use std::sync::Arc;

use protocol::Record;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Priority;
use protocol::media::FrameRange;
use protocol::preset::Preset;
use protocol::time::{Span, Timestamp};

use super::file::{Choice, Status};
use super::stringout::timeline::hash;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::PULLS_PER_VIDEO_MAX;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::render::generation::Generation;
use crate::render::job::Job;

/// A pulled file expires this long after it was last requested.
pub const KEPT: Span = Span::from_secs(3 * 24 * 3600);
/// A request extends a file's life only if it has less than this left, so that most requests for a
/// running pull need no command.
const RENEWED_BELOW: Span = Span::from_secs(2 * 24 * 3600);

/// Marks the generation of a file as pulled.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PulledFile {
    /// Identifies a file that has no stored specification.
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
        let spec = || self.resolve(video, &Choice::of_pull(frames, preset), self.at());
        let hash = self.unstored_pull_key(video, frames, preset);
        let hash = hash.unwrap_or_else(|| spec().hash());
        self.files_with(hash).find(|file| file.pull.is_some())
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
        let inputs = |preset| {
            if !self.level.stores_specs() {
                return self.source_fingerprint(video.id);
            }
            // A client keeps its file if only the reel would follow a new name.
            let choice = Choice {
                counts_as_original: false,
                ..Choice::of_pull(FrameRange::default(), Some(preset))
            };
            Some(self.resolve(video, &choice, self.at()).hash())
        };
        hash(&(originals, preset.map(|preset| (preset, inputs(preset)))))
    }

    /// The pulled file that `job` renders.
    pub fn pull_of_job(&self, job: &Job) -> Option<&PulledFile> {
        self.generation(self.file_of_job(job)?)?.pull.as_deref()
    }

    /// The pulled files that have expired at `now`.
    pub fn expired_pulls(&self, now: Timestamp) -> impl Iterator<Item = GenerationId> {
        let ids = self.index.generations.pulls.values().flatten().copied();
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

        let known = self.pulled_file(&video, frames, preset.as_ref());
        match known.map(|file| (file.id, self.status_of_file(file))) {
            Some((failed, Status::Failed)) => {
                if self.resume_file(context, failed) {
                    self.renew_pull(context, failed);
                    return Ok(Reply::Done);
                }
                self.retire_generation(context, failed);
            }
            Some((known, _)) => return Ok(self.renew_pull(context, known)),
            None => self.check_number_of_pulls(video.id)?,
        }

        let choice = Choice::of_pull(frames, preset.as_ref());
        let id = self.find_or_queue(context, &video, &choice, Priority::default());
        let key = self.unstored_pull_key(&video, frames, preset.as_ref());
        let mut file = self.generation_or_refuse(id)?;
        file.pull = Some(Box::new(PulledFile {
            key: key.unwrap_or_default(),
            preset,
            expires_at: context.at + KEPT,
        }));
        self.put_generation(context, file);
        self.split_in_apply(context, id);

        Ok(Reply::Done)
    }

    fn renew_pull(&mut self, context: &mut Context, id: GenerationId) -> Reply {
        let Ok(mut file) = self.generation_or_refuse(id) else {
            return Reply::Already;
        };
        let pull = file.pull.as_deref_mut();
        let Some(pull) = pull.filter(|pull| pull.needs_renewal(context.at)) else {
            return Reply::Already;
        };

        pull.expires_at = context.at + KEPT;
        self.put_generation(context, file);
        Reply::Done
    }

    fn check_number_of_pulls(&self, video: VideoId) -> Result<(), Reason> {
        let pulls = self.index.generations.pulls.get(&video);
        if pulls.is_some_and(|pulls| pulls.len() >= PULLS_PER_VIDEO_MAX) {
            return Err(Reason::TooManyPulls);
        }
        Ok(())
    }

    fn has_pull_expired(&self, id: GenerationId, now: Timestamp) -> bool {
        let pull = self.generation(id).and_then(|it| it.pull.as_deref());
        pull.is_some_and(|pull| pull.expires_at <= now)
    }
}
