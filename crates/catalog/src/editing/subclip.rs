//! Pure: subclips: create, rename, change, render to a file.
//!
//! A subclip plays from its video's segments as soon as it is created. Its file, if requested, is a
//! separate generation with a single unit.

use crate::command::{ChangeClip, CreateClip};
use protocol::Record;
use protocol::failure::Failure;
use protocol::id::{ClipId, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::subclip::Mode;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::render::generation::Generation;
use crate::render::job::{Job, Kind, Phase};

/// One subclip.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Clip {
    pub id: ClipId,
    pub video: VideoId,
    /// Display name.
    pub name: String,
    /// Frames of the source; the end is exclusive.
    pub frames: FrameRange,
    pub mode: Mode,
    pub created_at: Timestamp,
    /// The generation that is being rendered for its file.
    pub rendering: Option<GenerationId>,
    /// The generation with its finished file.
    pub rendered: Option<GenerationId>,
    /// Why the file could not be rendered; cleared by a retry.
    pub failure: Option<Failure>,
    /// Position among the subclips of its video, if a user ordered them.
    pub rank: Option<u32>,
}

/// Status of a subclip; derived from its record and its job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    Virtual,
    Queued,
    Rendering,
    Ready,
    Failed,
}

impl Catalog {
    /// The subclips of a video. Those that a user has ordered come first; the rest are sorted by in
    /// point.
    pub fn clips_of_video(&self, video: VideoId) -> impl Iterator<Item = &std::sync::Arc<Clip>> {
        let set = self.index.clips.by_video.get(&video);
        set.into_iter()
            .flatten()
            .filter_map(|(.., id)| self.clips.get(id))
    }

    /// The subclip whose file is, or will be, in `generation`.
    pub fn clip_of_generation(&self, generation: GenerationId) -> Option<&std::sync::Arc<Clip>> {
        let id = self.index.clips.by_generation.get(&generation)?;
        self.clips.get(id)
    }

    pub fn status_of_clip(&self, clip: &Clip) -> Status {
        if clip.failure.is_some() {
            Status::Failed
        } else if let Some(generation) = clip.rendering {
            let job = self.job_of_clip(clip.video, generation);
            match job.map(|job| job.state.phase()) {
                None | Some(Phase::Waiting) => Status::Queued,
                Some(_) => Status::Rendering,
            }
        } else if clip.rendered.is_some() {
            Status::Ready
        } else {
            Status::Virtual
        }
    }

    /// The job that renders the file of a subclip.
    pub fn job_of_clip(&self, video: VideoId, generation: GenerationId) -> Option<&Job> {
        self.job_of_unit(generation, Unit::Clip)
            .filter(|job| job.video == video)
            .map(AsRef::as_ref)
    }

    pub(crate) fn create_clip(
        &mut self,
        context: &mut Context,
        command: CreateClip,
    ) -> Result<Reply, Rejection> {
        let CreateClip {
            clip: id,
            video,
            name,
            frames,
            mode,
        } = command;
        if let Some(known) = self.clips.get(&id) {
            // This is a retried command: the proposer didn't receive the first reply.
            let same = known.video == video
                && known.name == name
                && known.frames == frames
                && known.mode == mode;
            return if same {
                Ok(Reply::Already)
            } else {
                Err(Rejection::Exists {
                    what: format!("clip {id}"),
                })
            };
        }
        limits::check_clip_name(&name)?;
        self.check_frames("the subclip", video, frames)?;
        if let Some(record) = self.video(video)
            && record.probe.as_deref().is_some_and(Probe::is_still)
        {
            return Err(Rejection::WrongState {
                what: format!("{:?}", record.filename),
                state: "a still image, which can't have subclips".to_owned(),
            });
        }
        self.check_number_of_clips(video)?;
        let clip = Clip {
            id,
            video,
            name,
            frames,
            mode,
            created_at: context.at,
            ..Default::default()
        };
        self.put_clip(context, clip);
        Ok(Reply::Done)
    }

    pub(crate) fn change_clip(
        &mut self,
        context: &mut Context,
        command: ChangeClip,
    ) -> Result<Reply, Rejection> {
        let ChangeClip {
            clip: id,
            name,
            frames,
            mode,
        } = command;
        let old = self.clip_or_refuse(id)?;
        let mut clip = old.clone();
        if let Some(name) = name {
            limits::check_clip_name(&name)?;
            clip.name = name;
        }
        if let Some(frames) = frames {
            self.check_frames("the subclip", clip.video, frames)?;
            clip.frames = frames;
        }
        if let Some(mode) = mode {
            clip.mode = mode;
        }
        if clip == old {
            return Ok(Reply::Already);
        }
        if clip.frames != old.frames || clip.mode != old.mode {
            // Discard the rendered file, because it has the old range or mode.
            let files = [clip.rendering.take(), clip.rendered.take()];
            for generation in files.into_iter().flatten() {
                self.retire_generation(context, generation);
            }
            clip.failure = None;
        }
        self.put_clip(context, clip);
        Ok(Reply::Done)
    }

    pub(crate) fn check_number_of_clips(&self, video: VideoId) -> Result<(), Rejection> {
        limits::at_most(
            "the video's number of subclips",
            count(self.clips_of_video(video).count() + 1),
            count(limits::CLIPS_PER_VIDEO_MAX),
        )
    }

    pub(crate) fn render_clip(
        &mut self,
        context: &mut Context,
        id: ClipId,
    ) -> Result<Reply, Rejection> {
        let mut clip = self.clip_or_refuse(id)?;
        if clip.failure.is_none() && (clip.rendering.is_some() || clip.rendered.is_some()) {
            return Ok(Reply::Already);
        }
        if let Some(failed) = clip.rendering.take() {
            self.retire_generation(context, failed);
        }
        let generation = context.generation_id();
        let unit = Unit::Clip;
        let job = context.job_id();
        let kind = Kind::Unit { generation, unit };
        self.put_job(context, Job::new(job, clip.video, kind, context.at));
        let file = Generation::of_file(generation, clip.video, unit, clip.frames, context.at);
        self.put_generation(context, file);
        clip.rendering = Some(generation);
        clip.failure = None;
        self.put_clip(context, clip);
        Ok(Reply::Done)
    }

    /// Records that the file of a subclip is in the origin.
    pub(crate) fn clip_published(
        &mut self,
        context: &mut Context,
        mut clip: Clip,
        generation: GenerationId,
    ) {
        if let Some(older) = clip.rendered.replace(generation) {
            self.retire_generation(context, older);
        }
        clip.rendering = None;
        clip.failure = None;
        self.put_clip(context, clip);
    }

    /// The subclip whose file `job` renders.
    pub(crate) fn clip_of_job(&self, job: &Job) -> Option<&std::sync::Arc<Clip>> {
        match job.kind {
            Kind::Unit {
                generation,
                unit: Unit::Clip,
            } => self.clip_of_generation(generation),
            _ => None,
        }
    }

    pub(crate) fn clip_ids_of_video(&self, video: VideoId) -> Vec<ClipId> {
        self.clips_of_video(video).map(|clip| clip.id).collect()
    }

    pub(crate) fn clip_or_refuse(&self, id: ClipId) -> Result<Clip, Rejection> {
        self.clips
            .get(&id)
            .map(|clip| (**clip).clone())
            .ok_or_else(|| Rejection::NotFound {
                what: format!("clip {id}"),
            })
    }

    /// Checks that the video has been probed and contains `frames`. `what` is the subject of the
    /// error message.
    pub(crate) fn check_frames(
        &self,
        what: &str,
        video: VideoId,
        frames: FrameRange,
    ) -> Result<(), Rejection> {
        self.check_not_document(video)?;
        let record = self.videos.get(&video);
        let record = record.ok_or_else(|| Rejection::NotFound {
            what: format!("video {video}"),
        })?;
        let probe = record.probe.as_deref();
        let probe = probe.ok_or_else(|| Rejection::WrongState {
            what: format!("video {video}"),
            state: "not looked into yet".to_owned(),
        })?;
        if frames.is_empty() {
            return Err(Rejection::WrongState {
                what: what.to_owned(),
                state: "empty".to_owned(),
            });
        }
        limits::at_most(
            &format!("{what}'s out point in frames"),
            frames.end,
            probe.video.frames,
        )
    }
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
