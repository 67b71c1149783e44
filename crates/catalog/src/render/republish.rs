//! Pure: re-renders published files missing from the origin, under their old names.

use std::collections::BTreeSet;

use protocol::id::GenerationId;

use super::generation::{Stage, UnitState};
use super::job::{Job, Kind};
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};

impl Catalog {
    pub(crate) fn lose_generation(
        &mut self,
        context: &mut Context,
        id: GenerationId,
    ) -> Result<Reply, Rejection> {
        let mut generation = self.generation_or_refuse(id)?;
        if generation.has_recipe() && !self.is_referred_to(id) {
            // It is queued again if a timeline or a pull needs it.
            return Ok(self.prune_recipes(context, vec![id]));
        }
        if generation.is_on_demand() && generation.stage != Stage::Retired {
            // The next request renders its segments again.
            self.retire_generation(context, id);
            return Ok(Reply::Done);
        }
        if generation.is_on_demand() || generation.stage == Stage::Building {
            return Ok(Reply::Already);
        }
        generation.check_stage(Stage::Published)?;
        if generation.is_of_speech() {
            self.speech_lost(context, generation.video);
            return Ok(Reply::Done);
        }
        if generation.update.is_some() {
            return self.render_sequence_again(context, generation.video);
        }
        self.retire_renders_of(context, id);
        for state in generation.units.values_mut() {
            *state = UnitState::Pending;
        }
        // Optional units that failed get another attempt.
        for unit in generation.omitted().collect::<Vec<_>>() {
            generation.units.insert(unit, UnitState::Pending);
        }
        generation.stage = Stage::Building;
        let (video, is_file) = (generation.video, generation.is_file());
        let is_of_generation =
            |kind: Kind| matches!(kind, Kind::Unit { generation, .. } if generation == id);
        let jobs = self.jobs_of_video(video);
        let jobs: Vec<_> = jobs
            .filter(|job| is_of_generation(job.kind))
            .map(|job| (**job).clone())
            .collect();
        let kept: BTreeSet<Kind> = jobs.iter().map(|job| job.kind).collect();
        for mut job in jobs {
            (job.failed_attempts, job.lost_attempts) = (0, 0);
            job.wait(context.at);
            self.put_job(context, job);
        }
        let kinds = generation.units.keys().map(|unit| Kind::Unit {
            generation: id,
            unit: *unit,
        });
        // Recreate the jobs that were pruned after they finished.
        for kind in kinds.filter(|kind| !kept.contains(kind)) {
            let job = context.job_id();
            self.put_job(context, Job::new(job, video, kind, context.at));
        }
        self.put_generation(context, generation);
        if is_file {
            self.file_missing(context, id);
            return Ok(Reply::Done);
        }

        // If a newer generation is already being rendered, use it instead of rendering the lost one
        // again.
        let mut video = self.video_or_refuse(video)?;
        let newer = video.building;
        (video.published, video.building) = (None, newer.or(Some(id)));
        self.put_video(context, video);
        if newer.is_some() {
            self.retire_generation(context, id);
        }
        Ok(Reply::Done)
    }
}
