//! Pure: renders a long proxy, subclip or pulled file in pieces, which its own job then joins.
//!
//! The file keeps its generation and its job, so it looks the same as one that is rendered whole. Its
//! pieces are a second generation, which is never published: it is retired as soon as the file is in
//! the origin or is no longer wanted. A failure keeps the finished pieces for the retry.

use std::sync::Arc;

use protocol::Record;
use protocol::failure::Failure;
use protocol::file::{Output, Spec};
use protocol::id::{GenerationId, JobId, NodeId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::fallback::is_avoidable;

use super::attempt::Loss;
use super::generation::{Generation, Stage, UnitState};
use super::job::{Job, Kind, State};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};

/// The most pieces of a file. One command can derive an ID for each.
const PIECES_MAX: usize = 2048;

/// Renders a queued file in these pieces.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SplitFile {
    pub file: GenerationId,
    pub pieces: Vec<FrameRange>,
}

/// Links the generation of a file with that of its pieces. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Split {
    File { pieces: GenerationId } = 0,
    Pieces { file: GenerationId } = 1,
}

/// The state of the job that joins the pieces of its file. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Join {
    /// The scheduler doesn't see the job until all pieces are in the origin.
    AwaitsPieces = 0,
    Ready = 1,
}

/// An attempt at a join found these pieces missing, damaged or outdated. They are rendered again.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct LosePieces {
    pub job: JobId,
    pub epoch: u32,
    pub node: NodeId,
    pub units: Vec<Unit>,
}

impl SplitFile {
    /// Whether the pieces are exactly `frames`, in order.
    pub(super) fn covers(&self, frames: FrameRange) -> bool {
        let end = self.pieces.iter().try_fold(frames.start, |start, piece| {
            (piece.start == start && !piece.is_empty()).then_some(piece.end)
        });
        end == Some(frames.end) && self.pieces.len() <= PIECES_MAX
    }
}

impl Generation {
    /// Whether it has the pieces of a file.
    pub fn is_of_pieces(&self) -> bool {
        matches!(self.split.as_deref(), Some(Split::Pieces { .. }))
    }

    /// The units that the pieces of a file are planned with. The audio comes first, because it is
    /// the longest job.
    pub fn file_units(&self) -> impl Iterator<Item = Unit> {
        let audio = self.audio.first().map(|_| Unit::FileAudio);
        let pieces = (0..).zip(&self.pieces).map(|(it, _)| Unit::FilePiece(it));
        audio.into_iter().chain(pieces)
    }
}

impl Job {
    pub fn awaits_pieces(&self) -> bool {
        self.join == Some(Join::AwaitsPieces)
    }
}

impl Catalog {
    /// The generation of the file that `id` has the pieces of, or else `id` itself.
    pub fn file_of(&self, id: GenerationId) -> GenerationId {
        match self.generation(id).and_then(|it| it.split.as_deref()) {
            Some(Split::Pieces { file }) => *file,
            _ => id,
        }
    }

    /// The generation of the proxy, subclip, pulled file or string-out part that `job` works on.
    pub fn file_of_job(&self, job: &Job) -> Option<GenerationId> {
        let Kind::Unit { generation, unit } = job.kind else {
            return None;
        };
        match unit {
            Unit::Subclip | Unit::Proxy => Some(generation),
            Unit::FilePiece(_) | Unit::FileAudio => Some(self.file_of(generation)),
            Unit::Piece(_) | Unit::Audio(_) | Unit::Stills | Unit::Subtitles | Unit::Speech(_) => {
                None
            }
        }
    }

    /// The pieces of `file`, while it is rendered in pieces.
    pub fn pieces_of(&self, file: GenerationId) -> Option<&Arc<Generation>> {
        match self.generation(file)?.split.as_deref()? {
            Split::File { pieces } => self
                .generation(*pieces)
                .filter(|it| it.stage != Stage::Retired),
            Split::Pieces { .. } => None,
        }
    }

    /// The jobs of the pieces and the audio of `file`.
    pub fn jobs_of_pieces(&self, file: GenerationId) -> impl Iterator<Item = &Arc<Job>> {
        self.pieces_of(file).into_iter().flat_map(|pieces| {
            let units = pieces.units.keys();
            units.filter_map(|unit| self.job_of_unit(pieces.id, *unit))
        })
    }

    /// The job that writes `file`, followed by those of its pieces.
    pub fn jobs_of_file(&self, file: GenerationId) -> impl Iterator<Item = &Arc<Job>> {
        let own = self.job_of_file(file);
        own.into_iter().chain(self.jobs_of_pieces(file))
    }

    /// Whether any work on `file` is running or done.
    pub fn has_file_started(&self, file: GenerationId) -> bool {
        let mut jobs = self.jobs_of_file(file);
        jobs.any(|job| job.state != State::Waiting)
    }

    /// Whether pool workers are kept from `job`. They can't read the origin, which has the inputs of a
    /// join and of a string-out's audio. For the audio of a file, they would fetch the whole original.
    pub fn needs_permanent_node(&self, job: &Job) -> bool {
        let is_file_audio = matches!(
            job.kind,
            Kind::Unit {
                unit: Unit::FileAudio,
                ..
            }
        );
        is_file_audio || job.join.is_some() || self.is_stringout_audio(job)
    }

    /// The generation and the job of `file`, if it is queued as one job and can be split.
    pub(super) fn splittable(&self, file: GenerationId) -> Option<(&Generation, &Job)> {
        let (generation, job) = (self.generation(file)?, self.job_of_file(file)?);
        let is_one_job = generation.file.as_ref().is_some_and(|it| it.is_one_job);
        let is_queued = job.state == State::Waiting && job.join.is_none();
        (is_queued && generation.stage == Stage::Building && !is_one_job)
            .then_some((generation, job))
    }

    pub(crate) fn split_file(
        &mut self,
        context: &mut Context,
        plan: SplitFile,
    ) -> Result<Reply, Rejection> {
        let spec = self
            .splittable(plan.file)
            .and_then(|_| self.spec_of(plan.file));
        let is_encoded = |spec: &Spec| !matches!(spec.output, Output::Copy(_));
        if !spec.is_some_and(|spec| is_encoded(&spec) && plan.covers(spec.frames)) {
            return Err(Rejection::wrong_state(
                format!("generation {}", plan.file),
                "not a queued file with these frames",
            ));
        }

        self.queue_pieces(context, plan);
        Ok(Reply::Done)
    }

    pub(crate) fn queue_pieces(&mut self, context: &mut Context, plan: SplitFile) {
        let Some((file, job)) = self.splittable(plan.file) else {
            return;
        };
        let (mut file, mut job) = (file.clone(), job.clone());
        // A file without a preset copies its audio, which the join does.
        let has_preset = self
            .spec_of(file.id)
            .is_some_and(|it| it.preset().is_some());

        let mut pieces = Generation {
            id: context.generation_id(),
            video: file.video,
            created_at: context.at,
            pieces: plan.pieces,
            audio: file.pieces.iter().copied().filter(|_| has_preset).collect(),
            // No URL serves the pieces, whatever their quality is.
            counts_as_original: true,
            split: Some(Box::new(Split::Pieces { file: file.id })),
            ..Generation::default()
        };
        let units = pieces.file_units().map(|unit| (unit, UnitState::Pending));
        pieces.units = units.collect();

        file.split = Some(Box::new(Split::File { pieces: pieces.id }));
        self.put_generation(context, file);
        self.queue_generation(context, pieces, job.priority);
        job.join = Some(Join::AwaitsPieces);
        self.put_job(context, job);
    }

    /// The site that has received `video`, if it still has the original.
    pub(crate) fn home_site(&self, video: &Video) -> Option<&str> {
        let site = &self.node(video.received_by?)?.site;
        let mut holders = video.copies.iter().filter_map(|id| self.node(*id));
        holders.any(|node| node.site == *site).then_some(site)
    }

    /// The sites on whose network the origin is. Empty if that is unknown.
    pub(crate) fn origin_sites(&self) -> Vec<&str> {
        let direct = &self.origin().moved.location.nodes;
        if self.level().derives_origin_sites() && !direct.is_empty() {
            let nodes = self.permanent_members();
            let nodes = nodes.filter(|node| direct.contains(&node.name));
            return nodes.map(|node| node.site.as_str()).collect();
        }

        let sites = self.settings.sites.iter().filter(|site| site.has_origin);
        sites.map(|site| site.name.as_str()).collect()
    }

    /// Continues after a unit of generation `id` has reached the origin.
    pub(crate) fn advance_join(&mut self, context: &mut Context, id: GenerationId) {
        let file = self.file_of(id);
        if file == id {
            self.discard_pieces(context, file);
        } else if self.generation(id).is_some_and(|it| it.is_whole()) {
            self.set_join(context, file, Some(Join::Ready));
        }
    }

    /// Retires the pieces of `file`, if it has any. Its job then renders the whole file.
    pub(crate) fn discard_pieces(&mut self, context: &mut Context, file: GenerationId) {
        let Some(pieces) = self.pieces_of(file).map(|pieces| pieces.id) else {
            return;
        };

        self.retire_generation(context, pieces);
        if let Ok(mut file) = self.generation_or_refuse(file) {
            file.split = None;
            self.put_generation(context, file);
        }
        self.set_join(context, file, None);
    }

    /// Discards the pieces that `job` renders or joins, and returns the job of their file. Any other
    /// job is returned as it is.
    pub(crate) fn without_pieces(&mut self, context: &mut Context, job: Job) -> Job {
        let Some(file) = self.file_of_job(&job) else {
            return job;
        };

        let own = self.job_of_file(file).map(|own| own.state.clone());
        if matches!(own, Some(State::Waiting | State::Running { .. })) {
            self.discard_pieces(context, file);
            return self.job_of_file(file).map_or(job, |own| (**own).clone());
        }
        job
    }

    /// Renders the file of `job` whole, if that can avoid `failure`: a single job can take safer paths,
    /// and has no seams. Returns whether it does.
    pub(crate) fn fall_back_to_one_job(
        &mut self,
        context: &mut Context,
        job: &Job,
        failure: &Failure,
    ) -> bool {
        let file = self.file_of_job(job);
        let file = file.filter(|file| self.pieces_of(*file).is_some() && is_avoidable(failure));
        let own = file.and_then(|file| self.job_of_file(file));
        let own = own.filter(|own| matches!(own.state, State::Waiting | State::Running { .. }));
        let Some((file, mut own)) = file.zip(own.map(|own| (**own).clone())) else {
            return false;
        };

        self.discard_pieces(context, file);
        self.edit_file(context, file, |file| file.is_one_job = true);
        (own.join, own.failure) = (None, None);
        (own.failed_attempts, own.lost_attempts) = (0, 0);
        own.wait(context.at);
        self.put_job(context, own);
        true
    }

    /// Gives the failure of a piece to the job of its file, which is the one that clients watch.
    pub(crate) fn fail_join_with(&mut self, context: &mut Context, piece: &Job, failure: &Failure) {
        let join = self.file_of_job(piece).and_then(|it| self.job_of_file(it));
        let join = join.filter(|join| join.id != piece.id && join.state == State::Waiting);
        if let Some(mut join) = join.map(|join| (**join).clone()) {
            join.failure = Some(failure.clone());
            join.end(context, State::Failed);
            self.put_job(context, join);
        }
    }

    pub(crate) fn lose_pieces(
        &mut self,
        context: &mut Context,
        command: &LosePieces,
    ) -> Result<Reply, Rejection> {
        let mut join = self.job_or_refuse(command.job)?;
        join.check_lease(command.epoch, command.node)?;
        let file = self.file_of_job(&join).filter(|_| join.join.is_some());
        let pieces = file.and_then(|file| self.pieces_of(file));
        let Some(mut pieces) = pieces.map(|pieces| (**pieces).clone()) else {
            return Err(join.wrong_state());
        };
        let is_lost = |job: &&Arc<Job>| matches!(job.kind, Kind::Unit { unit, .. } if command.units.contains(&unit));
        let lost = file.into_iter().flat_map(|file| self.jobs_of_pieces(file));
        let lost: Vec<Job> = lost.filter(is_lost).map(|job| (**job).clone()).collect();
        if lost.is_empty() {
            return Ok(Reply::Already);
        }

        for mut job in lost {
            if let Kind::Unit { unit, .. } = job.kind {
                pieces.units.insert(unit, UnitState::Pending);
            }
            job.wait(context.at);
            self.put_job(context, job);
        }
        self.put_generation(context, pieces);

        // The join counts the losses, so an origin that keeps losing files ends in one failure.
        join.join = Some(Join::AwaitsPieces);
        self.lose_attempt(context, join, Loss::Files, "its pieces were lost");
        Ok(Reply::Done)
    }

    fn set_join(&mut self, context: &mut Context, file: GenerationId, join: Option<Join>) {
        if let Some(mut job) = self.job_of_file(file).map(|job| (**job).clone()) {
            job.join = join;
            self.put_job(context, job);
        }
    }
}
