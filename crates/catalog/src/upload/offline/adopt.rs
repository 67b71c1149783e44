//! Pure: plans a render on a disconnected node, and adopts its results after the import.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::failure::Failure;
use protocol::id::{BlobHash, GenerationId, NodeId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::media::probe::Probe;
use protocol::time::{Span, Timestamp};

use crate::Catalog;
use crate::command::UnitTotals;
use crate::context::Context;
use crate::limits;
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Job, Kind, State};
use crate::render::optional::is_optional;
use crate::render::plan::PlanInputs;

/// How long a video's jobs wait for the rest of its adoption. If the node fails in between, they
/// then run like any other job.
pub const ADOPT_WITHIN: Span = Span::from_secs(600);

/// A render on a disconnected node.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Render {
    pub generation: GenerationId,
    pub video: VideoId,
    pub probe: Box<Probe>,
    /// The units whose files are verified and durable.
    pub finished: BTreeMap<Unit, UnitTotals>,
    /// The optional units that failed.
    pub omitted: Vec<Unit>,
    /// Whether all units are finished and the playlists are written.
    pub is_complete: bool,
    planned_at: Timestamp,
    /// Stored instead of the plan, which can be too large for a command.
    inputs: PlanInputs,
}

impl Render {
    /// The planned generation, with all units pending. It is the same on every node, whatever the
    /// settings are by then, and it is never lazy.
    pub fn generation(&self) -> Generation {
        self.plan().expect("plan_offline accepted this probe")
    }

    pub(super) fn plan(&self) -> Result<Generation, Failure> {
        let mut generation =
            self.inputs
                .plan(self.generation, self.video, self.planned_at, &self.probe)?;
        for unit in self.omitted.iter().filter(|unit| is_optional(**unit)) {
            generation.units.remove(*unit);
        }
        Ok(generation)
    }
}

impl Catalog {
    /// Plans the render of a video that is waiting to sync. Render from the result's `probe`, which
    /// is trimmed to fit into a command.
    ///
    /// # Errors
    /// The failure to report if there is nothing to render.
    pub fn plan_offline(
        &self,
        video: VideoId,
        generation: GenerationId,
        probe: &Probe,
    ) -> Result<Render, Failure> {
        let mut probe = Box::new(probe.clone());
        limits::fit_into_command(&mut probe, self.level());
        let render = Render {
            generation,
            video,
            probe,
            finished: BTreeMap::new(),
            omitted: Vec::new(),
            is_complete: false,
            planned_at: self.video(video).map_or(self.at, |video| video.created_at),
            inputs: self.plan_inputs_for_one_node(),
        };
        render.plan()?;
        Ok(render)
    }

    /// Makes `render` the video's generation, unless the cluster has probed the video itself. Its
    /// jobs are delayed until [`Self::adopt_units`] has had the last units.
    pub(super) fn adopt_plan(
        &mut self,
        context: &mut Context,
        node: NodeId,
        blob: BlobHash,
        render: Render,
    ) -> bool {
        let Ok(mut video) = self.video_or_refuse(render.video) else {
            return false;
        };
        let is_unprobed = video.probe.is_none() && video.is_media() && video.shown_from.is_none();
        if !is_unprobed || video.blob != Some(blob) || self.generation(render.generation).is_some()
        {
            return false;
        }
        let Ok(mut generation) = render.plan() else {
            return false;
        };
        generation.created_at = context.at;
        generation.rendered_offline_on = Some(node);
        for probe_job in self.job_ids_of_video(video.id) {
            self.remove_job(context, probe_job);
        }
        video.probe = Some(Box::new(limits::bounded_probe(*render.probe)));
        video.building = Some(generation.id);
        video.failure = None;
        let id = video.id;
        self.queue_generation(context, generation, Priority::default());
        self.put_video(context, video);
        self.delay_jobs(context, id);
        self.card_file_changed(context, id);
        true
    }

    /// Records finished units as rendered on `node`. Their jobs keep epoch 0, so the result of any
    /// later attempt replaces theirs.
    pub(super) fn adopt_units(
        &mut self,
        context: &mut Context,
        node: NodeId,
        id: GenerationId,
        finished: &BTreeMap<Unit, UnitTotals>,
        is_last: bool,
    ) -> bool {
        let Ok(mut generation) = self.generation_or_refuse(id) else {
            return false;
        };
        if generation.stage != Stage::Building || generation.rendered_offline_on.is_none() {
            return false;
        }
        let mut has_changed = false;
        for mut job in self.unstarted_jobs(generation.video) {
            let unit = match job.kind {
                Kind::Unit { generation, unit } if generation == id => unit,
                Kind::Unit { .. } | Kind::Probe => continue,
            };
            let totals = finished.get(&unit).copied();
            if let Some(totals) = totals.filter(|it| self.check_totals(id, unit, *it).is_ok()) {
                let epoch = job.epoch;
                let state = UnitState::Rendered {
                    node,
                    epoch,
                    totals,
                };
                generation.units.insert(unit, state);
                job.started_at = Some(context.at);
                job.last_node = Some(node);
                job.end(context, State::Done);
            } else if is_last && job.not_before > context.at {
                job.not_before = context.at;
            } else {
                continue;
            }
            self.put_job(context, job);
            has_changed = true;
        }
        if has_changed {
            self.put_generation(context, generation);
        }
        has_changed
    }

    pub(super) fn delay_jobs(&mut self, context: &mut Context, video: VideoId) {
        for mut job in self.unstarted_jobs(video) {
            job.not_before = context.at + ADOPT_WITHIN;
            self.put_job(context, job);
        }
    }

    /// Whether the video's jobs are waiting for the rest of its adoption.
    pub(super) fn is_being_adopted(&self, video: VideoId) -> bool {
        self.jobs_of_video(video)
            .any(|job| is_unstarted(job) && job.not_before > self.at)
    }

    fn unstarted_jobs(&self, video: VideoId) -> Vec<Job> {
        let jobs = self.jobs_of_video(video).filter(|job| is_unstarted(job));
        jobs.map(|job| (**job).clone()).collect()
    }
}

/// Whether a job has never been assigned, and has never lost an adopted result.
fn is_unstarted(job: &Job) -> bool {
    job.state == State::Waiting && job.epoch == 0 && job.lost_attempts == 0
}
