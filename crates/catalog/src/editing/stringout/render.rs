//! Pure: renders a timeline in pieces, and then encodes its audio once.
//!
//! Each piece is a generation of its source video, so site rules, pools and the scheduler treat it
//! like a subclip's file. Nothing points to a piece: it is found by a hash of everything that
//! affects its content. An outdated piece therefore can't be served, and an unchanged one is reused.

use std::collections::BTreeSet;
use std::sync::Arc;

use protocol::Record;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{BlobHash, GenerationId, StringoutId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::media::FrameRange;
use protocol::media::audio_roles::AudioSource;
use protocol::stringout::{Format, Piece};
use protocol::time::Timestamp;

use super::edit::DURATION_MAX_HOURS;
use super::timeline::{Timeline, TimelineId, hash};
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::render::generation::{Generation, Stage};
use crate::render::job::{Job, Kind, State};
use crate::render::plan::stringout_renditions;

const GOP_MS: u64 = 2_000;
const SEGMENT_GOPS: u64 = 3;
const PIECE_GOPS: u64 = 6;
/// A source without random access is decoded from its start for every piece, so it gets few.
const LONG_PIECE_GOPS: u64 = 150;
const AUDIO_KBPS: u32 = 256;
/// Number of unfinished pieces that one timeline can have, so that it doesn't flood the queue.
const WINDOW: usize = 200;

/// Describes a generation that belongs to timelines. Its only unit is a [`Unit::Subclip`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Recipe {
    pub key: BlobHash,
    pub content: Content,
    /// The track or channel that a piece plays instead of the default audio.
    #[since(5)]
    pub audio: Option<AudioSource>,
    /// Whether a string-out's MP4 file with this audio has a timecode track. Files that were
    /// rendered at earlier format levels keep their bytes.
    #[since(5)]
    pub has_timecode: bool,
}

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Content {
    /// Encoded video, and audio as PCM.
    Piece(Piece) = 0,
    /// The encoded audio of a whole timeline.
    Audio(Audio) = 1,
}

/// The audio of a timeline. It is silent where there is no input.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Audio {
    pub format: Format,
    /// The timeline's duration.
    pub frames: u64,
    /// The pieces in order, without those of gaps.
    pub inputs: Vec<AudioInput>,
}

/// A published piece, and the position of its audio on the timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AudioInput {
    pub video: VideoId,
    pub generation: GenerationId,
    pub start_sample: u64,
}

/// The published files of a timeline.
#[derive(Debug, Clone)]
pub struct Rendered {
    /// Identifies these files.
    pub key: BlobHash,
    pub format: Format,
    pub frames: u64,
    /// In order and contiguous, with those of gaps. A generation can occur more than once.
    pub pieces: Vec<RenderedPiece>,
    pub audio: Arc<Generation>,
}

/// A published piece.
#[derive(Debug, Clone)]
pub struct RenderedPiece {
    /// Its frames on the timeline.
    pub record: FrameRange,
    pub generation: Arc<Generation>,
}

/// How far a timeline is rendered.
#[derive(Debug, Clone)]
pub enum RenderState {
    Incomplete { permille: u16, is_running: bool },
    Ready(Rendered),
    Failed(Failure),
}

/// A generation that a timeline needs.
struct Step {
    video: VideoId,
    recipe: Recipe,
    record: FrameRange,
    generation: Option<Arc<Generation>>,
}

impl Step {
    fn published(&self) -> Option<&Arc<Generation>> {
        self.generation
            .as_ref()
            .filter(|it| it.stage == Stage::Published)
    }
}

impl Content {
    /// Whether its job reads the original of the generation's video.
    pub const fn reads_original(&self) -> bool {
        matches!(self, Self::Piece(Piece { item: Some(_), .. }))
    }

    pub const fn format(&self) -> Format {
        match self {
            Self::Piece(Piece { format, .. }) | Self::Audio(Audio { format, .. }) => *format,
        }
    }
}

impl Catalog {
    /// The recipe of the generation that `job` renders, if it belongs to timelines.
    pub fn recipe_of_job(&self, job: &Job) -> Option<&Recipe> {
        match job.kind {
            Kind::Unit {
                generation,
                unit: Unit::Subclip,
            } => self.generation(generation)?.stringout.as_deref(),
            _ => None,
        }
    }

    /// Whether `job` encodes the audio of a string-out, from pieces in the origin.
    pub(crate) fn is_stringout_audio(&self, job: &Job) -> bool {
        self.recipe_of_job(job)
            .is_some_and(|it| matches!(it.content, Content::Audio(_)))
    }

    /// The files of a timeline, if all are published.
    pub fn rendered(&self, timeline: &Timeline) -> Option<Rendered> {
        rendered(timeline, &self.steps(timeline))
    }

    pub fn render_state(&self, timeline: &Timeline) -> RenderState {
        if let Some(state) = obstacle(timeline) {
            let message = format!("The string-out is {state}.");
            let class = FailureClass::Input;
            return RenderState::Failed(Failure::new(
                class,
                FailureCode::NotRenderable,
                message,
                "",
            ));
        }
        let steps = self.steps(timeline);
        if let Some(rendered) = rendered(timeline, &steps) {
            return RenderState::Ready(rendered);
        }
        if let Some(failure) = steps.iter().find_map(|step| self.failure_of(step)) {
            return RenderState::Failed(failure);
        }
        let published = steps.iter().filter(|step| step.published().is_some());
        let done: u64 = published.map(|step| step.record.len()).sum();
        let mut jobs = steps
            .iter()
            .filter_map(|step| self.job_of_file(step.generation.as_ref()?.id));
        RenderState::Incomplete {
            // The audio counts as the last twentieth.
            permille: u16::try_from(done * 950 / timeline.frames()).unwrap_or(950),
            is_running: jobs.any(|job| job.state != State::Waiting),
        }
    }

    /// The timelines that a user has requested, or that an open review link shows.
    pub fn needed_timelines(&self, now: Timestamp) -> BTreeSet<TimelineId> {
        let requested = self.stringouts().filter(|it| it.is_requested);
        let links = self
            .review_links()
            .filter(|review_link| review_link.can_have_timelines())
            .filter_map(|review_link| self.served_review_link(review_link.id, now));
        requested
            .map(|it| TimelineId::Stringout(it.id))
            .chain(links.flat_map(|review_link| self.shared_timelines(&review_link)))
            .collect()
    }

    /// Whether [`super::StringoutCommand::Advance`] would queue a job.
    pub fn can_advance(&self, id: TimelineId) -> bool {
        !self.due_steps(id).is_empty()
    }

    /// All generations with a recipe that aren't retired.
    pub fn recipe_generations(&self) -> impl Iterator<Item = GenerationId> {
        self.index.generations.by_recipe.values().copied()
    }

    /// The existing generations that a timeline uses.
    pub fn generations_of_timeline(&self, id: TimelineId) -> Vec<GenerationId> {
        let steps = self.timeline(id).map(|timeline| self.steps(&timeline));
        let steps = steps.into_iter().flatten();
        steps.filter_map(|step| Some(step.generation?.id)).collect()
    }

    pub(super) fn render_stringout(
        &mut self,
        context: &mut Context,
        id: StringoutId,
    ) -> Result<Reply, Rejection> {
        let mut stringout = self.stringout_or_refuse(id)?.clone();
        let timeline = self.timeline_of(&stringout);
        if let Some(state) = obstacle(&timeline) {
            return Err(Rejection::wrong_state("the string-out", state));
        }
        let steps = self.steps(&timeline).into_iter();
        let failed = steps.filter(|step| self.failure_of(step).is_some());
        let failed: Vec<_> = failed.filter_map(|it| Some(it.generation?.id)).collect();
        if stringout.is_requested && failed.is_empty() {
            return Ok(Reply::Already);
        }
        self.prune_recipes(context, failed);
        self.advance_timeline(context, timeline.id);
        stringout.is_requested = true;
        Ok(self.put_stringout(context, stringout))
    }

    pub(super) fn advance_timeline(&mut self, context: &mut Context, id: TimelineId) -> Reply {
        let due = self.due_steps(id);
        if due.is_empty() {
            return Reply::Already;
        }
        for step in due {
            self.queue_step(context, step);
        }
        Reply::Done
    }

    /// Retires those of `generations` that have a recipe. A subclip's file only stops being pulled.
    pub(crate) fn prune_recipes(
        &mut self,
        context: &mut Context,
        generations: Vec<GenerationId>,
    ) -> Reply {
        let mut reply = Reply::Already;
        for id in generations {
            let generation = self.generation(id);
            let Some(known) = generation.filter(|it| it.has_recipe() && it.stage != Stage::Retired)
            else {
                continue;
            };

            if self.is_referred_to(id) {
                let mut file = (**known).clone();
                file.pull = None;
                self.put_generation(context, file);
            } else {
                self.retire_generation(context, id);
            }
            reply = Reply::Done;
        }
        reply
    }

    /// The pieces of a timeline in order, followed by its audio once they are all published.
    fn steps(&self, timeline: &Timeline) -> Vec<Step> {
        let format = timeline.format;
        // Gaps and the audio are filed under one of the sources, whatever the order of the items.
        let owner = timeline.sources().map(|source| source.video).min();
        let Some(owner) = owner.filter(|_| !timeline.is_too_long()) else {
            return Vec::new();
        };
        let (mut steps, mut inputs) = (Vec::new(), Vec::new());
        for item in &timeline.items {
            let source = item.source.as_ref();
            let video = source.map_or(owner, |source| source.video);
            let fingerprint = source.and_then(|source| self.source_fingerprint(source.video));
            let audio = source.and_then(|source| source.audio);
            let probe = source.and_then(|_| self.video(video)?.probe.as_deref());
            let can_seek = probe.is_none_or(|probe| probe.video.random_access);
            let gops = if can_seek {
                PIECE_GOPS
            } else {
                LONG_PIECE_GOPS
            };
            let length = format.rate.frames_in_ms(GOP_MS) * gops;
            for start in (0..item.record.len().div_ceil(length)).map(|number| number * length) {
                let end = (start + length).min(item.record.len());
                let piece = Piece {
                    format,
                    item: source.map(|source| source.conform),
                    offsets: FrameRange { start, end },
                };
                let record = FrameRange {
                    start: item.record.start + start,
                    end: item.record.start + end,
                };
                let step = self.step(video, fingerprint, audio, Content::Piece(piece), record);
                let audible = step.published().filter(|_| source.is_some());
                inputs.extend(audible.map(|generation| AudioInput {
                    video,
                    generation: generation.id,
                    start_sample: format.sample_at(item.record.start) + piece.samples().start,
                }));
                steps.push(step);
            }
        }
        if steps.iter().all(|step| step.published().is_some()) {
            let end = timeline.frames();
            let audio = Content::Audio(Audio {
                format,
                frames: end,
                inputs,
            });
            steps.push(self.step(owner, None, None, audio, FrameRange { start: 0, end }));
        }
        steps
    }

    fn step(
        &self,
        video: VideoId,
        fingerprint: Option<BlobHash>,
        audio: Option<AudioSource>,
        content: Content,
        record: FrameRange,
    ) -> Step {
        let key = hash(&(video, fingerprint, &content));
        // Pieces with the default audio keep their released keys.
        let key = audio.map_or(key, |audio| hash(&(key, audio.track, audio.channel)));
        let has_timecode =
            self.level.adds_stringout_timecode() && matches!(content, Content::Audio(_));
        let id = self.index.generations.by_recipe.get(&key);
        Step {
            video,
            recipe: Recipe {
                key,
                content,
                audio,
                has_timecode,
            },
            record,
            generation: id.and_then(|id| self.generation(*id)).cloned(),
        }
    }

    /// A hash of everything that affects a video's frames and audio.
    pub(crate) fn source_fingerprint(&self, id: VideoId) -> Option<BlobHash> {
        let video = self.video(id)?;
        let mut originals: Vec<_> = self.sources(video).map(|file| file.blob).collect();
        // A take can get further tracks after it was synced.
        if let Some(take) = self
            .active_recording(id)
            .and_then(|it| self.video(it.recording))
        {
            originals.extend(self.sources(take).skip(1).map(|file| file.blob));
        }
        let view = video.sequence().and(video.published);
        let lut = self.colour_transform(video).map(|(lut, _)| lut);
        let audio = self
            .active_recording(id)
            .map(|it| (it.recording, it.start_ns));
        let mut fingerprint = hash(&(originals, view, lut, audio));
        // Pieces from before a fallback can have failed, or can show the wrong frames.
        if let Some(fallback) = video
            .probe
            .as_ref()
            .and_then(|it| it.found.fallback.as_ref())
        {
            fingerprint = hash(&(fingerprint, fallback.path));
        }
        if let Some(colour) = video
            .probe
            .as_ref()
            .and_then(|probe| probe.video.resolved_colour)
        {
            fingerprint = hash(&(fingerprint, colour.values));
        }
        if let Some(probe) = &video.probe
            && probe.video.field_order_source.is_some()
        {
            fingerprint = hash(&(fingerprint, probe.video.field_order.clone()));
        }
        if let Some(grade) = video.grade_before_lut() {
            fingerprint = hash(&(fingerprint, grade));
        }
        if self.has_corrected_colours(video) {
            fingerprint = hash(&(fingerprint, "code values".to_owned()));
        }
        if let Some(gamma) = video.probe.as_ref().and_then(|probe| probe.found.gamma) {
            fingerprint = hash(&(fingerprint, gamma));
        }
        let heard = audio.map_or(id, |(recording, _)| recording);
        let tracks = self.video(heard)?.audio_choice().default;
        // Pieces with the automatic choice keep their released keys.
        if tracks.is_empty() {
            return Some(fingerprint);
        }
        Some(hash(&(fingerprint, tracks)))
    }

    fn failure_of(&self, step: &Step) -> Option<Failure> {
        self.failure_of_file(step.generation.as_ref()?.id)
    }

    /// The steps to queue now. A failed or cancelled job stops the timeline until it is retried.
    fn due_steps(&self, id: TimelineId) -> Vec<Step> {
        let steps = self.timeline(id).map(|timeline| self.steps(&timeline));
        let mut steps = steps.unwrap_or_default();
        let mut seen = BTreeSet::new();
        steps.retain(|step| step.published().is_none() && seen.insert(step.recipe.key));
        if steps.iter().any(|step| self.failure_of(step).is_some()) {
            return Vec::new();
        }
        steps.truncate(WINDOW);
        steps.retain(|step| step.generation.is_none());
        steps
    }

    fn queue_step(&mut self, context: &mut Context, step: Step) {
        let format = step.recipe.content.format();
        let (frames, renditions) = match &step.recipe.content {
            Content::Piece(piece) => (piece.offsets, stringout_renditions(format)),
            Content::Audio(_) => (step.record, Vec::new()),
        };
        let gops = |count| u32::try_from(format.rate.frames_in_ms(GOP_MS) * count).unwrap_or(1);
        let id = context.generation_id();
        let generation = Generation {
            renditions,
            gop_frames: gops(1),
            segment_frames: gops(SEGMENT_GOPS),
            audio_kbps: AUDIO_KBPS,
            stringout: Some(Box::new(step.recipe)),
            ..Generation::of_file(id, step.video, Unit::Subclip, frames, context.at)
        };
        // Probes, posters and single subclips are in the same class, and go first.
        self.queue_generation(context, generation, Priority::Low);
    }
}

fn rendered(timeline: &Timeline, steps: &[Step]) -> Option<Rendered> {
    let (audio, pieces) = steps.split_last()?;
    let audio = Arc::clone(audio.published()?);
    let pieces = pieces.iter().map(|step| {
        Some(RenderedPiece {
            record: step.record,
            generation: Arc::clone(step.published()?),
        })
    });
    let pieces: Vec<_> = pieces.collect::<Option<_>>()?;
    let ids: Vec<_> = pieces.iter().map(|piece| piece.generation.id).collect();
    Some(Rendered {
        key: hash(&(audio.id, ids)),
        format: timeline.format,
        frames: timeline.frames(),
        pieces,
        audio,
    })
}

/// Why a timeline can't be rendered, worded to follow "is".
fn obstacle(timeline: &Timeline) -> Option<String> {
    if timeline.sources().next().is_none() {
        return Some("empty, or has only gaps".to_owned());
    }
    timeline
        .is_too_long()
        .then(|| format!("longer than {DURATION_MAX_HOURS} hours"))
}
