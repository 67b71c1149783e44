//! Pure: the life cycle of an on-demand render: queued, published or given up, and retired.

use std::ops::Range;

use protocol::failure::{Failure, FailureClass};
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::worker::Urgency;

use super::{OnDemand, RequestSegment, Stream};
use crate::Catalog;
use crate::context::Context;
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Job, Kind};

/// Maximum number of failed or lost attempts of an on-demand render. They follow each other without
/// a backoff, because a viewer is waiting.
pub const ATTEMPTS_MAX: u32 = 3;
/// Maximum number of finished on-demand renders in the cluster. The oldest are retired first.
pub const CACHED_MAX: usize = 20_000;

/// An on-demand render to queue.
pub(super) struct NewRender {
    pub(super) segments: Range<u32>,
    pub(super) frames: FrameRange,
    pub(super) urgency: Urgency,
}

impl Catalog {
    pub(super) fn queue_render(
        &mut self,
        context: &mut Context,
        parent: &Generation,
        request: &RequestSegment,
        new: NewRender,
    ) {
        let (unit, renditions, pieces, audio) = match request.stream {
            Stream::Video(position) => {
                let own = parent.renditions.get(usize::from(position));
                // A copy isn't decoded, so the smallest rendition is encoded to check the source.
                let is_copy = position == 0 && parent.keeps_top();
                let check = parent.smallest_rendition().filter(|_| is_copy);
                let renditions = own.into_iter().chain(check).cloned().collect();
                (Unit::Piece(0), renditions, vec![new.frames], Vec::new())
            }
            Stream::Audio => (Unit::Audio(0), Vec::new(), Vec::new(), vec![new.frames]),
        };
        let generation = context.generation_id();
        let kind = Kind::Unit { generation, unit };
        let job = Job {
            urgency: new.urgency,
            ..Job::new(context.job_id(), parent.video, kind, context.at)
        };
        self.put_job(context, job);
        let source = OnDemand {
            parent: parent.id,
            stream: request.stream,
            segments: new.segments,
            viewer: request.viewer,
            is_shared: false,
            rendered_on: None,
            failure: None,
        };
        let render = Generation {
            id: generation,
            video: parent.video,
            created_at: context.at,
            renditions,
            gop_frames: parent.gop_frames,
            segment_frames: parent.segment_frames,
            audio_kbps: parent.audio_kbps,
            audio,
            pieces,
            units: [(unit, UnitState::Pending)].into(),
            stage: Stage::Building,
            source: Some(Box::new(source)),
            ..Default::default()
        };
        self.put_generation(context, render);
    }

    /// Stores a render whose unit has been published, and removes its job.
    pub(crate) fn publish_render(&mut self, context: &mut Context, mut render: Generation) {
        let job = self.job_of_render(&render);
        if let Some(source) = &mut render.source {
            source.rendered_on = job.and_then(|job| job.last_node.zip(job.processor()));
        }
        render.stage = Stage::Published;
        self.settle_render(context, render);
    }

    /// Requeues the job of a render after a failed or lost attempt, or gives the render up.
    pub(crate) fn retry_render(&mut self, context: &mut Context, mut job: Job, failure: Failure) {
        let attempts = job.failed_attempts.saturating_add(job.lost_attempts);
        if failure.class.is_retryable() && attempts < ATTEMPTS_MAX {
            job.wait(context.at);
            self.put_job(context, job);
            return;
        }
        // Attempts without a backoff don't show that an internal error is caused by the file.
        if failure.class != FailureClass::Internal {
            self.fall_back(context, &job, &failure);
        }
        if self.job(job.id).is_some() {
            self.give_up_render(context, &job, failure);
        }
    }

    /// Ends a render without a result. A failure is kept, so that viewers get an error instead of
    /// starting the render again and again.
    pub(crate) fn give_up_render(&mut self, context: &mut Context, job: &Job, failure: Failure) {
        let Kind::Unit { generation, .. } = job.kind else {
            return;
        };
        if failure.class == FailureClass::Cancelled {
            self.retire_generation(context, generation);
        } else if let Ok(mut render) = self.generation_or_refuse(generation) {
            if let Some(source) = &mut render.source {
                source.failure = Some((context.at, failure));
            }
            self.settle_render(context, render);
        }
    }

    fn settle_render(&mut self, context: &mut Context, render: Generation) {
        if let Some(job) = self.job_of_render(&render).map(|job| job.id) {
            self.remove_job(context, job);
        }
        // Evict first, so that a render that took long isn't retired before it has been served.
        let settled = &self.index.generations.settled_renders;
        if settled.len() >= CACHED_MAX
            && let Some(&(_, oldest)) = settled.first()
        {
            self.retire_generation(context, oldest);
        }
        self.put_generation(context, render);
    }

    /// Retires all on-demand renders of `parent`. The caller must also change the parent, whose
    /// effect stands for the finished renders: there can be thousands of them.
    pub(crate) fn retire_renders_of(&mut self, context: &mut Context, parent: GenerationId) {
        let all = (parent, Stream::Video(0), 0)..=(parent, Stream::Audio, u32::MAX);
        let ids = self.index.generations.on_demand.range(all);
        for id in ids.map(|(_, id)| *id).collect::<Vec<_>>() {
            if self.index.generations.active_renders.contains(&id) {
                self.retire_generation(context, id);
            } else if let Ok(mut render) = self.generation_or_refuse(id) {
                render.stage = Stage::Retired;
                self.load_generation(render);
            }
        }
    }
}
