//! Pure: probes an in-place video again after the metadata of its file was edited.
//!
//! The video keeps playing and keeps its frame numbers. Only the timecode, reel, recording metadata,
//! colour tags, field order and byte offsets are taken from the new probe.

use protocol::job::Priority;
use protocol::media::probe::Probe;

use super::video::Video;
use crate::Catalog;
use crate::context::Context;
use crate::render::job::{Job, Kind, State};
use crate::sequence::Sequence;

impl Catalog {
    /// Stores an in-place video. If its original now has different bytes, the previous ones go to
    /// the trash, and a probe is queued.
    pub(super) fn put_and_reprobe(&mut self, context: &mut Context, mut video: Video) {
        let id = video.id;
        let old = self.video(id);
        let is_edited = old.is_some_and(|old| !old.is_unread() && old.blob != video.blob);
        let needs_probe = is_edited && video.failure.is_none() && self.keeps_probe(&video);
        // An edit can move the frames within the file, and renders seek by this index.
        let probe = video.probe.as_deref();
        let has_index = probe.is_some_and(|probe| !probe.found.seeking.index.is_empty());

        let replaced = old
            .filter(|_| is_edited && self.level.trashes_replaced_originals())
            .cloned();
        if replaced.is_some() {
            video.archival = None;
        }
        self.put_video(context, video);
        if let Some(replaced) = replaced {
            self.trash_replaced(context, &replaced);
        }

        if !needs_probe {
            return;
        }
        let probes = self.jobs_of_video(id).filter(|job| job.kind == Kind::Probe);
        for job in probes.map(|job| job.id).collect::<Vec<_>>() {
            self.remove_job(context, job);
        }
        let mut job = Job::new(context.job_id(), id, Kind::Probe, context.at);
        if !has_index {
            job.priority = Priority::Low;
        }
        self.put_job(context, job);
    }

    /// Whether `job` only refreshes the probe of its video, which therefore doesn't depend on it.
    pub(crate) fn is_reprobe(&self, job: &Job) -> bool {
        let video = self.video(job.video);
        job.kind == Kind::Probe
            && video.is_some_and(|video| {
                job.is_probe_upgrade
                    || self.keeps_probe(video)
                    || video.sequence().is_some_and(Sequence::is_probed)
            })
    }

    fn keeps_probe(&self, video: &Video) -> bool {
        self.level.relinks_in_place_media()
            && video.in_place.is_some()
            && !(video.is_joining() && self.level.joins_outside_cards())
            && (video.published.is_some() || video.building.is_some())
    }

    pub(crate) fn finish_reprobe(
        &mut self,
        context: &mut Context,
        mut job: Job,
        mut video: Video,
        new: Probe,
    ) {
        let priority = job.priority;
        job.end(context, State::Done);
        self.put_job(context, job);
        let old = video.probe.as_deref();
        let Some((old, probe)) = old.and_then(|old| Some((old, refreshed(old, new)?))) else {
            return;
        };
        if has_other_colours(old, &probe) || !old.video.has_fields_like(&probe.video) {
            let id = context.generation_id();
            let Ok(generation) = self.plan(id, video.id, context.at, &probe) else {
                return;
            };
            if let Some(outdated) = video.building.replace(id) {
                self.retire_generation(context, outdated);
            }
            video.failure = None;
            self.queue_generation(context, generation, priority);
        }
        if let Some(playing) = video.published.or(video.building) {
            self.refresh_earlier_probe(context, playing, &probe);
        }
        video.probe = Some(Box::new(probe));
        self.put_video(context, video);
    }
}

fn has_other_colours(old: &Probe, new: &Probe) -> bool {
    old.video.colour != new.video.colour || old.video.hdr != new.video.hdr
}

/// `old` with the metadata of `new`. `None` if they number the frames differently, which can happen
/// if `old` is from an earlier version.
fn refreshed(old: &Probe, new: Probe) -> Option<Probe> {
    let timing = |probe: &Probe| {
        (
            probe.video.frames,
            probe.video.frame_rate,
            probe.source_frames(),
        )
    };
    if timing(old) != timing(&new) {
        return None;
    }
    let mut probe = old.clone();
    probe.take_field_order(&new);
    if has_other_colours(old, &new) {
        probe.web = new.web;
        probe.video.colorimetry = new.video.colorimetry;
        probe.video.colour = new.video.colour;
        probe.video.hdr = new.video.hdr;
        probe.video.resolved_colour = new.video.resolved_colour;
    }
    if !old.found.seeking.index.is_empty() {
        probe.found.seeking = new.found.seeking;
    }
    probe.video.is_plain_hevc = new.video.is_plain_hevc;
    probe.found.gamma = new.found.gamma;
    probe.timecode = new.timecode;
    probe.reel = new.reel;
    probe.found.reel_source = new.found.reel_source;
    probe.found.recording = new.found.recording;
    Some(probe)
}
