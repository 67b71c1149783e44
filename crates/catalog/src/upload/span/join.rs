//! Pure: holds, joins and releases the files of a run as their probes end.

use std::collections::BTreeMap;

use std::sync::Arc;

use protocol::failure::{Failure, FailureClass};
use protocol::id::VideoId;
use protocol::job::Priority;
use protocol::media::probe::Probe;
use protocol::name::TAGS_PER_VIDEO_MAX;
use protocol::time::Timestamp;
use protocol::upload::span::{self, Edges, take};

use super::retry::Refusal;
use super::runs::Run;
use super::{HELD_FOR, Spanned};
use crate::Catalog;
use crate::context::Context;
use crate::library::tags::{BINS_PER_VIDEO_MAX, Labels};
use crate::library::video::Video;
use crate::limits::count;
use crate::outcome::Effect;
use crate::render::job::{Job, Kind, Phase, State};

impl Catalog {
    /// Whether [`Self::finish_span_probe`] handles this probe of `video`.
    pub(crate) fn is_span_probe(&self, video: &Video, probe: &Probe) -> bool {
        let may_join = probe.found.ends.is_some() || self.is_track_file(video);
        let is_new = video.probe.is_none() && may_join;
        video.is_joining() || video.span().is_held || (is_new && self.can_span(video))
    }

    pub(crate) fn finish_span_probe(
        &mut self,
        context: &mut Context,
        mut job: Job,
        mut video: Video,
        probe: Probe,
    ) {
        let (id, has_waited) = (video.id, video.probe.is_some());
        job.end(context, State::Done);
        self.put_job(context, job);
        if video.is_joining() {
            self.finish_join(context, video, probe);
        } else if !has_waited {
            let is_track = self.is_track_file(&video);
            let span = video.span_mut();
            span.take = take::fingerprint(&probe).filter(|_| is_track);
            (span.edges, span.failure, span.is_held) = (Edges::of(&probe), None, true);
            video.probe = Some(Box::new(probe));
            self.put_video(context, video);
        }
        self.settle(context, id, has_waited);
    }

    /// Handles the end of a job without a result, if it is the probe of joined files.
    pub(crate) fn give_up_join(
        &mut self,
        context: &mut Context,
        job: &Job,
        failure: &Failure,
    ) -> bool {
        let video = self.video(job.video);
        let video = video.filter(|video| job.kind == Kind::Probe && video.is_joining());
        let Some(video) = video.map(|video| (**video).clone()) else {
            return false;
        };
        self.remove_job(context, job.id);
        self.refuse_join(context, video, &Refusal::of(failure, job.video));
        self.settle(context, job.video, true);
        true
    }

    /// Handles the failed probe of a file that may be the end of a recording. Returns whether it is
    /// such a file.
    pub(crate) fn fail_span_probe(
        &mut self,
        context: &mut Context,
        id: VideoId,
        failure: &Failure,
    ) -> bool {
        let video = self.video(id).filter(|video| {
            video.probe.is_none() && failure.class == FailureClass::Input && self.can_span(video)
        });
        let Some(mut video) = video.map(|video| (**video).clone()) else {
            return false;
        };
        let span = video.span_mut();
        let has_waited = span.failure.replace(failure.clone()).is_some();
        span.is_held = true;
        self.put_video(context, video);
        self.settle(context, id, has_waited);
        true
    }

    fn can_span(&self, video: &Video) -> bool {
        self.joins_recordings()
            && video.shown_from.is_none()
            && (video.has_span_path(span::is_candidate) || self.is_track_file(video))
    }

    fn runs_around(&self, id: VideoId) -> Vec<Run> {
        let video = self.video(id);
        video.map_or_else(Vec::new, |video| self.runs(&self.group_of(video)))
    }

    /// The run that the probe of `video` has read, unless the card has changed in the meantime.
    fn probed_run(&self, video: &Video) -> Option<Run> {
        let mut runs = self.runs_around(video.id).into_iter();
        runs.find(|run| run.videos.first() == Some(&video.id) && run.parts == video.span().joining)
    }

    /// Decides what happens after a probe of the file `id`.
    fn settle(&mut self, context: &mut Context, id: VideoId, has_waited: bool) {
        let runs = self.runs_around(id);
        if !runs.iter().any(|run| run.videos.contains(&id)) {
            self.release(context, id);
        }
        for run in runs {
            self.advance(context, &run, has_waited.then_some(id));
        }
    }

    /// Holds, joins or renders the files of a run. `overdue` is a file that has waited long enough.
    pub(super) fn advance(&mut self, context: &mut Context, run: &Run, overdue: Option<VideoId>) {
        let Some((&id, later)) = run.videos.split_first() else {
            return;
        };
        let Some(mut first) = self.video(id).cloned() else {
            return;
        };
        if first.span().warning != run.warning {
            let video = Arc::make_mut(&mut first);
            video.span_mut().warning.clone_from(&run.warning);
            self.put_video(context, video.clone());
        }
        let mut held = run.videos.clone();
        held.retain(|id| self.video(*id).is_some_and(|file| file.span().is_held));
        let keeps_waiting = run.is_waiting
            && !first.is_joining()
            && !held.is_empty()
            && overdue.is_none_or(|id| !run.videos.contains(&id));
        if keeps_waiting {
            for id in held {
                self.hold(context, id, &[]);
            }
        } else if run.parts.iter().all(|id| first.span().parts.contains(id)) {
            self.release(context, id);
        } else {
            self.hold(context, id, &run.parts);
            for id in later {
                self.hold(context, *id, &[]);
            }
        }
    }

    /// Stops rendering a video, and probes it with the files `joining`, if there are any. A video
    /// that is ready keeps playing.
    fn hold(&mut self, context: &mut Context, id: VideoId, joining: &[VideoId]) {
        let Some(mut video) = self.media_file(id).cloned() else {
            return;
        };
        let is_changed = video.span().joining != joining;
        let is_held = video.published.is_none();
        let needs_job = (is_held || !joining.is_empty()) && !self.is_being_probed(id);
        if !is_changed && !needs_job {
            return;
        }
        if let Some(generation) = video.building.take() {
            self.retire_generation(context, generation);
        }
        video.failure = None;
        let span = video.span_mut();
        (span.is_held, span.joining) = (is_held, joining.to_vec());
        self.put_video(context, video);
        let due = if joining.is_empty() {
            is_held.then(|| context.at + HELD_FOR)
        } else {
            Some(context.at)
        };
        self.replace_probe_job(context, id, due);
    }

    /// Ends the wait of a video, and renders it from the files that it has.
    fn release(&mut self, context: &mut Context, id: VideoId) {
        let video = self.video(id);
        let video = video.filter(|video| video.span().is_held || video.is_joining());
        let Some(mut video) = video.map(|video| (**video).clone()) else {
            return;
        };
        let priority = self.probe_priority(id);
        if self.is_being_probed(id) {
            self.replace_probe_job(context, id, None);
        }
        let span = video.span_mut();
        span.joining.clear();
        let was_held = std::mem::take(&mut span.is_held);
        let failure = span.failure.clone();
        let Some(probe) = video.probe.as_deref().filter(|_| was_held) else {
            if was_held {
                video.failure = failure.map(Box::new);
            }
            self.put_video(context, video);
            return;
        };
        let generation = context.generation_id();
        match self.plan(generation, id, context.at, probe) {
            Ok(planned) => {
                (video.building, video.failure) = (Some(generation), None);
                self.queue_generation(context, planned, priority);
                self.put_video(context, video);
            }
            Err(failure) => {
                self.put_video(context, video);
                self.replace_probe_job(context, id, None);
                let mut job = Job::new(context.job_id(), id, Kind::Probe, context.at);
                (job.failed_attempts, job.failure) = (1, Some(failure.clone()));
                self.give_up(context, job, State::Failed, failure);
            }
        }
    }

    fn probe_jobs(&self, id: VideoId) -> impl Iterator<Item = &Job> {
        let jobs = self.jobs_of_video(id).map(AsRef::as_ref);
        jobs.filter(|job: &&Job| job.kind == Kind::Probe)
    }

    pub(crate) fn is_being_probed(&self, id: VideoId) -> bool {
        let mut jobs = self.probe_jobs(id);
        jobs.any(|job| matches!(job.state.phase(), Phase::Waiting | Phase::Running))
    }

    pub(crate) fn probe_priority(&self, id: VideoId) -> Priority {
        let job = self.probe_jobs(id).last();
        job.map(|job| job.priority).unwrap_or_default()
    }

    /// Removes the probe jobs of a video, and queues a new one for the time `due`.
    pub(crate) fn replace_probe_job(
        &mut self,
        context: &mut Context,
        id: VideoId,
        due: Option<Timestamp>,
    ) {
        let priority = self.probe_priority(id);
        let jobs: Vec<_> = self.probe_jobs(id).map(|job| job.id).collect();
        for job in jobs {
            self.remove_job(context, job);
        }
        if let Some(not_before) = due {
            let job = Job {
                not_before,
                priority,
                ..Job::new(context.job_id(), id, Kind::Probe, context.at)
            };
            self.put_job(context, job);
        }
    }

    /// Ends a join without a result. If the files don't fit, the last new video file is ruled out,
    /// so that the next probe tries a shorter run. Otherwise, or if only audio files were new, all
    /// new files are ruled out.
    fn refuse_join(&mut self, context: &mut Context, mut video: Video, refusal: &Refusal) {
        if let Some(run) = self.probed_run(&video) {
            let mut new = run.parts;
            new.retain(|id| !video.span().parts.contains(id));
            let last = new.iter().copied().rfind(|id| run.videos.contains(id));
            if let Some(last) = last.filter(|_| refusal.retry_with.is_none()) {
                new = vec![last];
            }
            for id in new {
                if let Ok(mut file) = self.video_or_refuse(id) {
                    file.span_mut().refusal = Some(refusal.clone());
                    self.put_video(context, file);
                }
            }
        }
        video.span_mut().joining.clear();
        self.put_video(context, video);
    }

    /// Makes `probe` the probe of `video`, and the files that it has read the video's parts.
    fn finish_join(&mut self, context: &mut Context, mut video: Video, mut probe: Probe) {
        let (id, is_take) = (video.id, video.span().take.is_some());
        if is_take {
            self.label_tracks(&video, &mut probe);
        }
        let moves_work = video.probe.as_deref().is_some_and(|old| {
            probe.video.frames < old.video.frames || probe.video.frame_rate != old.video.frame_rate
        }) && self.has_work_on_frames(id);
        let obstacle = if moves_work {
            Some("Joining the files would move comments or subclips.".to_owned())
        } else {
            let planned = self.plan(context.generation_id(), id, context.at, &probe);
            planned.err().map(|failure| failure.message)
        };
        // A file that was in the trash when the probe started is missing from its result.
        let has_all = u64::from(probe.found.parts) == count(video.span().joining.len());
        let refusal = if has_all && self.probed_run(&video).is_some() {
            obstacle.map(Refusal::permanent)
        } else {
            Some(Refusal::retryable("A file changed during the join.", id))
        };
        if let Some(refusal) = refusal {
            self.refuse_join(context, video, &refusal);
            return;
        }
        let parts = std::mem::take(&mut video.span_mut().joining);
        let mut dropped: Vec<_> = video
            .span()
            .parts
            .iter()
            .filter(|part| !parts.contains(part))
            .map(|part| (id, *part))
            .collect();
        let mut names = Vec::new();
        for part in &parts {
            let Ok(file) = self.video_or_refuse(*part) else {
                continue;
            };
            dropped.extend(file.span().parts.iter().map(|own| (file.id, *own)));
            names.push(file.filename.clone());
            add_labels(&mut video.labels, &file.labels);
            // The first frame of a later part is not that of the video.
            let number = video.annotation.first_frame_number;
            video.annotation.merge(&file.annotation);
            video.annotation.first_frame_number = number;
            if let Some(fields) = protocol::fields::merged(&video.fields, &file.fields) {
                video.fields = fields.into();
                video.merge_field_labels(&file);
            }
            self.absorb(context, id, file);
        }
        self.retire_renditions(context, &mut video);
        let (edges, timing) = (video.edges(), video.timing());
        let span = video.span_mut();
        span.timing = timing;
        (span.parts, span.part_names) = (parts, names.join("\n"));
        (span.edges, span.is_held) = (edges, true);
        video.probe = Some(Box::new(probe));
        let is_on_card = !video.slots.is_empty();
        self.put_video(context, video);
        for (owner, part) in dropped {
            if let Some(file) = self.disown(context, owner, part) {
                self.separate(context, file, is_on_card);
            }
        }
        self.recreate_proxies(context, id);
        if is_take {
            self.update_synced_videos(context, id);
        }
        context.wake(Effect::BinsChanged);
    }

    /// Frees a file that its video no longer needs. Outside a card, no newer upload has taken its
    /// place, so it must not go to the trash.
    fn separate(&mut self, context: &mut Context, mut file: Video, is_on_card: bool) {
        let Some(place) = file.joinable_location().filter(|_| !is_on_card) else {
            self.free_part(context, file);
            return;
        };

        if !span::is_clip_audio(&place.path) {
            let (id, now) = (file.id, context.at);
            file.is_stored_only = false;
            self.put_video(context, file);
            self.replace_probe_job(context, id, Some(now));
        }
    }

    /// Turns `file` into a part of `owner`, and deletes what was rendered from it.
    fn absorb(&mut self, context: &mut Context, owner: VideoId, mut file: Video) {
        let proxies: Vec<_> = self.proxies_of_video(file.id).map(|it| it.id).collect();
        for proxy in proxies {
            // This can only fail if the proxy doesn't exist.
            drop(self.delete_proxy(context, proxy));
        }
        self.retire_renditions(context, &mut file);
        for job in self.job_ids_of_video(file.id) {
            self.remove_job(context, job);
        }
        self.forget_audio_matches(file.id);
        self.forget_colour_transform(file.id);
        let mut span = Spanned {
            owners: file.span().owners.clone(),
            edges: file.edges(),
            timing: file.timing(),
            failure: file.span().failure.clone(),
            take: file.span().take,
            ..Spanned::default()
        };
        span.owners.insert(owner);
        let part = Video {
            probe: None,
            failure: None,
            is_stored_only: true,
            labels: Labels::default(),
            rules: BTreeMap::new(),
            spanned: Some(Box::new(span)),
            ..file
        };
        self.put_video(context, part);
    }

    fn retire_renditions(&mut self, context: &mut Context, video: &mut Video) {
        let generations = [video.published.take(), video.building.take()];
        for generation in generations.into_iter().flatten() {
            self.retire_generation(context, generation);
        }
    }
}

/// Adds the tags and bins of a part to those of its video, up to the limits.
fn add_labels(labels: &mut Labels, part: &Labels) {
    let free = TAGS_PER_VIDEO_MAX.saturating_sub(labels.tags.len());
    let tags = part.tags.iter().filter(|tag| !labels.tags.contains(tag));
    let tags: Vec<_> = tags.take(free).cloned().collect();
    labels.tags.extend(tags);
    let free = BINS_PER_VIDEO_MAX.saturating_sub(labels.bins.len());
    let bins = part.bins.iter().filter(|bin| !labels.bins.contains(bin));
    let bins: Vec<_> = bins.take(free).copied().collect();
    labels.bins.extend(bins);
}
