//! Pure: upgrades a probe of an earlier format level when a user renders its video again.

use protocol::id::GenerationId;
use protocol::media::probe::{Probe, VideoTrack};

use super::job::{Job, Kind, State};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Effect, Rejection, Reply};

impl Catalog {
    /// Renders a generation again, and queues a probe if that of its video is outdated.
    pub(crate) fn rerender(
        &mut self,
        context: &mut Context,
        generation: GenerationId,
    ) -> Result<Reply, Rejection> {
        let id = self.generation_or_refuse(generation)?.video;
        let is_outdated = self.video(id).is_some_and(|video| {
            video.published == Some(generation)
                && video.sequence.is_none()
                && video
                    .probe
                    .as_deref()
                    .is_some_and(|probe| probe.can_be_upgraded(self.level()))
        });
        let reply = self.lose_generation(context, generation)?;

        if is_outdated && !self.is_being_probed(id) {
            self.replace_probe_job(context, id, None);
            let job = Job {
                is_probe_upgrade: true,
                ..Job::new(context.job_id(), id, Kind::Probe, context.at)
            };
            self.put_job(context, job);
        }
        Ok(reply)
    }

    /// Applies [`Probe::upgrade`]. Other colours, fields or subtitles get a new generation, because
    /// the units of one generation must match.
    pub(crate) fn finish_probe_upgrade(
        &mut self,
        context: &mut Context,
        mut job: Job,
        mut video: Video,
        new: &Probe,
    ) {
        let priority = job.priority;
        job.end(context, State::Done);
        self.put_job(context, job);

        let newest = video.building.or(video.published);
        let newest = newest.and_then(|id| self.generation(id));
        let is_lazy = newest.map(|generation| generation.is_lazy);
        let Some((old, is_lazy)) = video.probe.take().zip(is_lazy) else {
            return;
        };
        let mut probe = old.clone();
        probe.upgrade(new);

        if renders_differently(&old, &probe) {
            let id = context.generation_id();
            let Ok(planned) = self.plan_as(id, video.id, context.at, &probe, is_lazy) else {
                return;
            };
            if let Some(outdated) = video.building.replace(id) {
                self.retire_generation(context, outdated);
            }
            // Its on-demand renders must match its pieces until it is replaced.
            if let Some(Ok(mut published)) = video.published.map(|id| self.generation_or_refuse(id))
            {
                published.earlier_probe.get_or_insert(old);
                self.put_generation(context, published);
            }
            video.failure = None;
            self.queue_generation(context, planned, priority);
        }

        video.probe = Some(probe);
        self.put_video(context, video);
        context.wake(Effect::StringoutsChanged);
    }
}

fn renders_differently(old: &Probe, new: &Probe) -> bool {
    let without_source = |probe: &Probe| VideoTrack {
        field_order_source: None,
        is_plain_hevc: false,
        ..probe.video.clone()
    };
    without_source(old) != without_source(new)
        || !old.video.has_fields_like(&new.video)
        || old.subtitles != new.subtitles
}
