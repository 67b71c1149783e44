//! Pure: renders a video on a safer path after a failure, and reports the damage that pieces find.

use protocol::Record;
use protocol::failure::{Failure, FailureCode};
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::fallback::RenderPath;

use super::generation::{Generation, UnitState};
use super::job::{Job, Kind};
use crate::Catalog;
use crate::command::UnitTotals;
use crate::context::Context;
use crate::limits;
use crate::outcome::{Effect, Rejection, Reply};

/// The pieces of a generation are complete, but don't fit together.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RejectPieces {
    pub generation: GenerationId,
    pub failure: Failure,
}

impl Generation {
    /// The totals of its rendered units.
    fn rendered(&self) -> impl Iterator<Item = &UnitTotals> {
        self.units.values().filter_map(|state| match state {
            UnitState::Rendered { totals, .. } | UnitState::Published { totals } => Some(totals),
            UnitState::Pending => None,
        })
    }

    /// The first and last damaged frame of each piece that has any, in order.
    pub fn damage(&self) -> impl Iterator<Item = (u32, u32)> {
        self.rendered().filter_map(|totals| totals.damage)
    }

    /// The path on which the file of a subclip or an edit proxy was rendered.
    pub fn file_path(&self) -> RenderPath {
        let paths = self.rendered().map(|totals| totals.path);
        paths.max().unwrap_or_default()
    }

    /// How the video of a subclip's file was made; `None` if that wasn't recorded.
    pub fn file_method(&self) -> Option<protocol::subclip::Method> {
        self.rendered().find_map(|totals| totals.method)
    }
}

impl Catalog {
    pub(crate) fn reject_pieces(
        &mut self,
        context: &mut Context,
        command: RejectPieces,
    ) -> Result<Reply, Rejection> {
        let generation = self.generation_or_refuse(command.generation)?;
        let failure = limits::bounded_failure(command.failure);
        let is_replaced = generation.is_whole() && self.replan(context, &generation, &failure);
        Ok(if is_replaced {
            Reply::Done
        } else {
            Reply::Already
        })
    }

    /// Renders the video of `job` on a safer path, if that can avoid `failure`. Returns whether it
    /// does. Subclips and edit proxies fall back within their attempt instead.
    pub(crate) fn fall_back(
        &mut self,
        context: &mut Context,
        job: &Job,
        failure: &Failure,
    ) -> bool {
        let Kind::Unit {
            generation,
            unit: Unit::Piece(_) | Unit::Audio(_),
        } = job.kind
        else {
            return false;
        };
        let source = self.generation(generation).and_then(|it| it.on_demand());
        let parent = self.generation(source.map_or(generation, |source| source.parent));
        let Some(parent) = parent.cloned().filter(|_| self.level.falls_back()) else {
            return false;
        };
        self.replan(context, &parent, failure)
    }

    /// Replaces `failed` with a generation on the next path, unless a newer one exists. A published
    /// generation plays until the new one is complete.
    fn replan(&mut self, context: &mut Context, failed: &Generation, failure: &Failure) -> bool {
        let video = self.video(failed.video);
        let video = video.filter(|video| video.building.or(video.published) == Some(failed.id));
        let Some(mut video) = video.map(|video| (**video).clone()) else {
            return false;
        };
        let Some(probe) = video.probe.as_deref_mut() else {
            return false;
        };
        let earlier = Box::new(probe.clone());
        if !probe.fall_back(failure) {
            return false;
        }
        // Pieces that were already encoded would only differ in repeating lost frames, and in
        // reading all audio by the seek index.
        let is_same = !failed.keeps_top()
            && failure.code != FailureCode::FramesLost
            && probe.found.seeking.index.is_empty();
        if is_same && probe.render_path() == RenderPath::Pieces {
            probe.fall_back(failure);
        }
        let id = context.generation_id();
        let Ok(generation) = self.plan_as(
            id,
            video.id,
            context.at,
            probe,
            failed.is_lazy && probe.video.random_access,
        ) else {
            return false;
        };
        let job = self.job_of_unit(failed.id, Unit::Piece(0));
        let priority = job.map(|job| job.priority).unwrap_or_default();
        if let Some(building) = video.building.replace(id) {
            self.retire_generation(context, building);
        }
        // Its playlists and on-demand renders still follow the plan of the earlier probe.
        if let Some(Ok(mut published)) = video.published.map(|id| self.generation_or_refuse(id)) {
            published.earlier_probe.get_or_insert(earlier);
            self.put_generation(context, published);
        }
        context.wake(Effect::StringoutsChanged);
        video.failure = None;
        self.queue_generation(context, generation, priority);
        self.put_video(context, video);
        true
    }
}
