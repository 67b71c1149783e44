//! Pure: generations. A generation is one immutable set of rendered files for a video, a subclip, an
//! edit proxy, a transcript or a few segments that were rendered on demand.

use crate::command::{LoseUnit, PublishUnit};
use crate::legacy::texts;

use protocol::Record;
use protocol::id::{GenerationId, NodeId, VideoId};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition};
use protocol::time::Timestamp;

use super::attempt::Loss;
use super::file_pieces::Split;
use super::on_demand::OnDemand;
use super::passthrough;
use super::units::Units;
use crate::Catalog;
use crate::command::UnitTotals;
use crate::context::Context;
use crate::editing::file::File;
use crate::editing::pull::PulledFile;
use crate::editing::stringout::render::Recipe;
use crate::outcome::{Effect, Rejection, Reply};
use crate::sequence::update::Update;
use crate::transcript::recognition::SpeechRecipe;

/// A generation and the progress of its units. A unit is the part that one job renders, such as a
/// piece of video.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Generation {
    pub id: GenerationId,
    pub video: VideoId,
    pub created_at: Timestamp,
    /// The renditions, highest resolution first. Empty for the file of a subclip or an edit proxy.
    pub renditions: Vec<Rendition>,
    /// Frames between forced IDR frames.
    pub gop_frames: u32,
    /// Frames of a full segment, a multiple of the GOP.
    pub segment_frames: u32,
    /// The first frame of each segment, if the top rendition is a copy of the source. Empty if all
    /// renditions are encoded, because segments then have a fixed length.
    pub cuts: Vec<u64>,
    /// Why the top rendition is encoded rather than copied from the source, worded to follow
    /// "because". Empty if it is copied, or if no copy would be expected.
    pub encoded_because: String,
    pub audio_kbps: u32,
    /// Frame range of each audio piece, in order and without gaps; empty without audio. A piece
    /// contains all tracks.
    pub audio: Vec<FrameRange>,
    /// Source frames of each video piece, in order and without gaps.
    pub pieces: Vec<FrameRange>,
    pub units: Units,
    pub stage: Stage,
    /// Whether the source has text subtitles.
    pub has_subtitles: bool,
    /// Set for an on-demand render. It has one piece of video or audio and no `cuts`, and its task
    /// is built from its parent.
    #[since(3)]
    pub source: Option<Box<OnDemand>>,
    /// Whether its pieces contain only the smallest rendition. The others are rendered on demand.
    #[since(3)]
    pub is_lazy: bool,
    /// The node that started to render it while disconnected. Its site plays the files that are on
    /// that node until they are in the origin.
    #[since(3)]
    pub rendered_offline_on: Option<NodeId>,
    /// Set for the renditions of an image sequence.
    #[since(3)]
    pub update: Option<Box<Update>>,
    /// Set for a piece or the audio of a string-out.
    #[since(3)]
    pub stringout: Option<Box<Recipe>>,
    /// The probe that it was planned with, if the video's audio choice or render path has changed.
    #[since(4)]
    pub earlier_probe: Option<Box<Probe>>,
    /// Set for a transcription, which has a [`Unit::Speech`] for each of its `pieces`.
    #[since(4)]
    pub speech: Option<Box<SpeechRecipe>>,
    /// Set while a pull keeps the file.
    #[since(6)]
    pub pull: Option<Box<PulledFile>>,
    /// Whether it is a pulled file, a master, or a subclip's file with the original's frames. It needs
    /// the permission to download originals, and is outside the origin's folder for playback.
    #[since(6)]
    pub counts_as_original: bool,
    /// Set for a file while it is rendered in pieces, and for those pieces.
    #[since(6)]
    pub split: Option<Box<Split>>,
    /// Set for a subclip's file, a proxy or a pulled file. [`Catalog::spec_of`] reads it.
    #[since(7)]
    pub file: Option<Box<File>>,
}

/// Progress of a unit. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum UnitState {
    Pending,
    /// The unit's files are in the outbox of `node`. Only the result of the attempt with this epoch
    /// can be published.
    Rendered {
        node: NodeId,
        epoch: u32,
        totals: UnitTotals,
    },
    /// Its files are in the origin.
    Published {
        totals: UnitTotals,
    },
}

/// Life cycle of a generation. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Stage {
    #[default]
    Building = 0,
    Published = 1,
    /// No video refers to the generation any more. Its files are deleted from the origin, and then
    /// its record is removed.
    Retired = 2,
}

impl Generation {
    /// A new generation whose only unit renders `frames`.
    pub(crate) fn of_file(
        id: GenerationId,
        video: VideoId,
        unit: Unit,
        frames: FrameRange,
        created_at: Timestamp,
    ) -> Self {
        Self {
            id,
            video,
            created_at,
            gop_frames: 0,
            segment_frames: 0,
            audio_kbps: 0,
            pieces: vec![frames],
            units: [(unit, UnitState::Pending)].into(),
            stage: Stage::Building,
            ..Default::default()
        }
    }

    /// Whether the top rendition is a copy of the source.
    pub fn keeps_top(&self) -> bool {
        !self.cuts.is_empty()
    }

    /// The keyframe positions that all renditions share when they aren't at fixed intervals. They
    /// are keyframes of the source, at least `apart` frames from each other.
    pub fn keys(&self, probe: &Probe, frames: FrameRange, apart: u64) -> Vec<u64> {
        let from = self.cuts.partition_point(|cut| *cut < frames.start);
        let to = self.cuts.partition_point(|cut| *cut < frames.end);
        let cuts = self.cuts.get(from..to).unwrap_or_default();
        passthrough::keys(&probe.web.entries, cuts, frames.end, apart)
    }

    /// Whether it is a part of a string-out or a pulled file. These are found by their content, and
    /// are made again when they are needed, so they can be pruned at any time.
    pub const fn has_recipe(&self) -> bool {
        self.stringout.is_some() || self.pull.is_some()
    }

    /// Whether it is the file of a subclip, a pulled file or a part of a string-out, without
    /// playlists.
    pub fn is_of_subclip(&self) -> bool {
        self.units.contains_key(&Unit::Subclip)
    }

    /// Whether it is the file of an edit proxy.
    pub fn is_of_proxy(&self) -> bool {
        self.units.contains_key(&Unit::Proxy)
    }

    pub fn is_of_speech(&self) -> bool {
        self.speech.is_some()
    }

    /// Whether it is a single file for download, the pieces of one, or a transcript, without playlists.
    pub fn is_file(&self) -> bool {
        self.is_of_subclip() || self.is_of_proxy() || self.is_of_speech() || self.is_of_pieces()
    }

    /// Whether every unit is in the origin, so that the playlists can be written.
    pub fn is_whole(&self) -> bool {
        !self.units.is_empty()
            && self
                .units
                .values()
                .all(|state| matches!(state, UnitState::Published { .. }))
    }
}

impl Stage {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Building => "being built",
            Self::Published => "published",
            Self::Retired => "retired",
        }
    }
}

impl Catalog {
    /// Records that `node` rendered a unit in attempt `epoch`.
    pub(crate) fn unit_rendered(
        &mut self,
        context: &mut Context,
        id: GenerationId,
        unit: Unit,
        state: UnitState,
    ) {
        if let Some(generation) = self.generations.get(&id) {
            let mut generation = (**generation).clone();
            generation.units.insert(unit, state);
            self.put_generation(context, generation);
        }
    }

    pub(crate) fn publish_unit(
        &mut self,
        context: &mut Context,
        command: PublishUnit,
    ) -> Result<Reply, Rejection> {
        let PublishUnit {
            generation: id,
            unit,
            epoch,
        } = command;
        let (mut generation, state) = self.unit_or_refuse(id, unit)?;
        if let UnitState::Published { .. } = state {
            return Ok(Reply::Already);
        }
        generation.check_stage(Stage::Building)?;
        match state {
            UnitState::Rendered {
                epoch: current,
                totals,
                ..
            } if current == epoch => {
                generation
                    .units
                    .insert(unit, UnitState::Published { totals });
                // Report the job as changed, because it only counts as finished once its unit is
                // published.
                if let Some(job) = self.job_of_unit(id, unit) {
                    context.wake(Effect::JobChanged(job.id));
                }
                if generation.is_on_demand() {
                    self.publish_render(context, generation);
                } else {
                    self.put_generation(context, generation);
                    self.advance_join(context, id);
                }
                Ok(Reply::Done)
            }
            _ => Err(self.stale_unit(&generation, unit, epoch)),
        }
    }

    pub(crate) fn lose_unit(
        &mut self,
        context: &mut Context,
        command: LoseUnit,
    ) -> Result<Reply, Rejection> {
        let LoseUnit {
            generation: id,
            unit,
            epoch,
        } = command;
        let (mut generation, state) = self.unit_or_refuse(id, unit)?;
        generation.check_stage(Stage::Building)?;
        let job = self.job_of_unit(id, unit).map(|job| (**job).clone());
        match state {
            UnitState::Rendered { epoch: current, .. } if current == epoch => {
                generation.units.insert(unit, UnitState::Pending);
                self.put_generation(context, generation);
                if let Some(job) = job {
                    let reason = texts::OUTPUT_LOST.at(self.level(), &[]);
                    self.lose_attempt(context, job, Loss::Files, &reason);
                }
                Ok(Reply::Done)
            }
            UnitState::Published { .. } => Err(Rejection::wrong_state(
                format!("unit {unit} of generation {id}"),
                "published",
            )),
            UnitState::Pending if job.is_some_and(|job| job.epoch == epoch) => Ok(Reply::Already),
            _ => Err(self.stale_unit(&generation, unit, epoch)),
        }
    }

    pub(crate) fn publish_generation(
        &mut self,
        context: &mut Context,
        id: GenerationId,
    ) -> Result<Reply, Rejection> {
        let mut generation = self.generation_or_refuse(id)?;
        if generation.stage == Stage::Published {
            return Ok(Reply::Already);
        }
        generation.check_stage(Stage::Building)?;
        if generation.is_of_pieces() {
            // Pieces are joined instead, and then retired.
            return Ok(Reply::Already);
        }
        if !generation.is_whole() {
            return Err(Rejection::wrong_state(
                format!("generation {id}"),
                "not complete; it still has unpublished units",
            ));
        }
        if generation.is_of_subclip() || generation.is_of_proxy() {
            if generation.stringout.is_some() {
                context.wake(Effect::StringoutsChanged);
            }
            generation.stage = Stage::Published;
            self.put_generation(context, generation);
            self.file_published(context, id);
            return Ok(Reply::Done);
        }
        if generation.is_of_speech() {
            let video = generation.video;
            generation.stage = Stage::Published;
            self.put_generation(context, generation);
            self.speech_published(context, video, id);
            return Ok(Reply::Done);
        }
        let mut video = self.video_or_refuse(generation.video)?;
        if !generation.is_lazy {
            self.retire_renders_of(context, id);
        }
        let (video_id, is_first) = (video.id, video.published.is_none());
        if !is_first {
            self.switch(context, &mut video, &generation);
            self.wake_videos_of_recording(context, video_id);
        }
        if let Some(update) = generation.update.as_deref_mut() {
            update.inherited.clear();
        }
        generation.stage = Stage::Published;
        self.put_generation(context, generation);
        if let Some(older) = video.published.replace(id) {
            self.retire_generation(context, older);
        }
        video.building = None;
        video.failure = None;
        self.put_video(context, video);
        self.link_by_name(context, video_id, is_first);
        if is_first {
            self.apply_speech_rule(context, video_id);
        }
        Ok(Reply::Done)
    }

    pub(crate) fn forget_generation(
        &mut self,
        context: &mut Context,
        id: GenerationId,
    ) -> Result<Reply, Rejection> {
        let Some(generation) = self.generations.get(&id) else {
            return Ok(Reply::Already);
        };
        generation.check_stage(Stage::Retired)?;
        self.remove_generation(context, id);
        Ok(Reply::Done)
    }

    /// Retires a generation that is no longer referenced, so that its files are deleted from the
    /// origin. Its jobs, pieces and on-demand renders go too, because their results are not needed.
    pub(crate) fn retire_generation(&mut self, context: &mut Context, id: GenerationId) {
        self.discard_pieces(context, id);
        let Some(generation) = self.generations.get(&id) else {
            return;
        };
        if generation.stage == Stage::Retired {
            return;
        }
        let mut generation = (**generation).clone();
        generation.stage = Stage::Retired;
        for unit in generation.units.keys() {
            if let Some(job) = self.job_of_unit(id, *unit).map(|job| job.id) {
                self.remove_job(context, job);
            }
        }
        self.retire_renders_of(context, id);
        self.put_generation(context, generation);
    }

    pub(crate) fn generation_ids_of_video(&self, video: VideoId) -> Vec<GenerationId> {
        self.index.generations.of_video(video).collect()
    }

    pub(crate) fn generation_or_refuse(&self, id: GenerationId) -> Result<Generation, Rejection> {
        self.generations
            .get(&id)
            .map(|generation| (**generation).clone())
            .ok_or_else(|| Rejection::not_found(format!("generation {id}")))
    }

    fn unit_or_refuse(
        &self,
        id: GenerationId,
        unit: Unit,
    ) -> Result<(Generation, UnitState), Rejection> {
        let generation = self.generation_or_refuse(id)?;
        match generation.units.get(&unit).copied() {
            Some(state) => Ok((generation, state)),
            None => Err(Rejection::not_found(format!(
                "unit {unit} of generation {id}"
            ))),
        }
    }

    /// Builds the rejection for a stale result. It reports the current epoch of the unit's job,
    /// which is also the epoch of any valid rendered result.
    fn stale_unit(&self, generation: &Generation, unit: Unit, epoch: u32) -> Rejection {
        let job = self.job_of_unit(generation.id, unit);
        Rejection::Stale {
            given: epoch,
            current: job.map_or(0, |job| job.epoch),
        }
    }
}

impl Generation {
    pub(crate) fn check_stage(&self, expected: Stage) -> Result<(), Rejection> {
        if self.stage == expected {
            return Ok(());
        }
        Err(Rejection::wrong_state(
            format!("generation {}", self.id),
            self.stage.as_str().to_owned(),
        ))
    }
}
