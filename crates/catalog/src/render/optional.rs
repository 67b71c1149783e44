//! Pure: publishes a video without its posters or subtitles if they can't be rendered.
//!
//! The failed unit is removed from its generation, so publishing and playback need no special case.

use protocol::failure::Failure;
use protocol::job::Unit;

use super::generation::Generation;
use super::job::{Job, Kind, State};
use crate::Catalog;
use crate::context::Context;

/// Whether a video can be played without `unit`.
pub const fn is_optional(unit: Unit) -> bool {
    matches!(unit, Unit::Stills | Unit::Subtitles)
}

impl Generation {
    /// The optional units that were left out because they failed.
    pub fn omitted(&self) -> impl Iterator<Item = Unit> {
        let has_posters = !self.is_file() && !self.is_on_demand();
        let stills = has_posters.then_some(Unit::Stills);
        let subtitles = self.has_subtitles.then_some(Unit::Subtitles);
        let planned = stills.into_iter().chain(subtitles);
        planned.filter(|unit| !self.units.contains_key(unit))
    }

    /// A warning for each of the [`Self::omitted`] units.
    pub fn omission_warnings(&self) -> impl Iterator<Item = &'static str> {
        self.omitted().map(|unit| match unit {
            Unit::Subtitles => {
                "The subtitles could not be rendered, so they are not shown. Render the video again to retry."
            }
            _ => "The thumbnail could not be rendered. Render the video again to retry.",
        })
    }
}

impl Catalog {
    /// Ends `job`, which has no attempts left. Its video falls back to a safer path if it can. An
    /// optional unit is removed with its job.
    pub(super) fn fail_or_omit(&mut self, context: &mut Context, job: Job, failure: Failure) {
        if self.fall_back(context, &job, &failure)
            || self.fall_back_to_one_job(context, &job, &failure)
        {
            return;
        }
        if self.level.omits_optional_units()
            && let Kind::Unit { generation, unit } = job.kind
            && is_optional(unit)
            && let Ok(mut generation) = self.generation_or_refuse(generation)
        {
            generation.units.remove(unit);
            self.remove_job(context, job.id);
            self.put_generation(context, generation);
        } else {
            self.give_up(context, job, State::Failed, failure);
        }
    }
}
