//! Pure: makes a generation's probe that of its sequence, and updates what depends on the frames.

use std::sync::Arc;

use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::sequence::NumberRange;
use protocol::time::Span;

use super::inherit::looks_alike;
use super::ranges;
use super::update::numbers_of;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::render::generation::Generation;
use crate::render::job::State;

/// How long a sequence must stay unchanged before its subclips and proxies are rendered again.
const SETTLES_AFTER: Span = Span::from_secs(30);

/// The difference between two generations of a sequence.
struct Change<'a> {
    old: NumberRange,
    new: NumberRange,
    /// The frames whose files have changed.
    frames: &'a [NumberRange],
    /// Whether frames outside `frames` may look different too.
    affects_all: bool,
}

impl Change<'_> {
    /// Returns the indexes that keep `frames` on their numbers, as far as those still exist.
    fn shift(&self, frames: FrameRange) -> FrameRange {
        let (offset, length) = (self.offset(), ranges::length(self.new));
        let start = frames.start.saturating_add_signed(offset).min(length - 1);
        let end = frames.end.saturating_add_signed(offset);
        FrameRange {
            start,
            end: end.clamp(start + 1, length),
        }
    }

    const fn offset(&self) -> i64 {
        self.old.first.saturating_sub(self.new.first)
    }

    fn affects(&self, numbers: NumberRange) -> bool {
        self.affects_all || ranges::touches(self.frames, numbers)
    }
}

impl Catalog {
    /// Gives `video` the probe of `generation`. The caller stores the video.
    pub(crate) fn switch(
        &mut self,
        context: &mut Context,
        video: &mut Video,
        generation: &Generation,
    ) {
        let Some(update) = generation.update.as_deref() else {
            return;
        };
        let Some(before) = video.probe.replace(Box::new(update.probe.clone())) else {
            return;
        };
        let Some((old, new)) = numbers_of(&before).zip(numbers_of(&update.probe)) else {
            return;
        };
        // A bad frame can hold a changed one.
        let has_held = generation.bad_frames() > 0 && !update.changed.is_empty();
        let change = Change {
            old,
            new,
            frames: &update.changed,
            affects_all: has_held || !looks_alike(&before, &update.probe),
        };
        if change.offset() != 0 || new.last < old.last {
            self.shift_comments(context, video.id, &change);
            self.change_items_of(video.id, |item| item.frames = change.shift(item.frames));
        }
        let rate = update.probe.video.frame_rate;
        if rate != before.video.frame_rate {
            self.change_items_of(video.id, |item| item.rate = rate);
        }
        self.shift_audio(video.id, &before, &update.probe, change.offset());
        self.refresh_clips(context, video.id, &change);
        if old != new || change.affects(new) {
            self.refresh_proxies(context, video.id, &update.probe);
        }
        // Another layer is another image, unlike another view of the same one.
        let layer = |probe: &Probe| probe.sequence().and_then(|it| it.layer.clone());
        let is_new_image = !update.changed.is_empty() || layer(&before) != layer(&update.probe);
        if video.published.is_some() && is_new_image {
            self.withdraw_approvals(context, video);
        }
    }

    fn shift_comments(&mut self, context: &mut Context, video: VideoId, change: &Change<'_>) {
        let comments: Vec<_> = self.markers_of_video(video).cloned().collect();
        for mut comment in comments {
            comment.frames = change.shift(comment.frames);
            self.put_marker(context, comment);
        }
        self.shift_trashed_items(video, |frames| change.shift(frames));
    }

    fn refresh_clips(&mut self, context: &mut Context, video: VideoId, change: &Change<'_>) {
        let clips: Vec<_> = self.clips_of_video(video).cloned().collect();
        for old in clips {
            let frames = change.shift(old.frames);
            let is_moved = frames != old.frames;
            if !is_moved && !change.affects(ranges::numbers(change.new.first, frames)) {
                continue;
            }
            if !is_moved && old.rendered.is_none() && self.defer(context, old.rendering, Unit::Clip)
            {
                continue;
            }
            let mut clip = (*old).clone();
            (clip.frames, clip.failure) = (frames, None);
            let files = [clip.rendering.take(), clip.rendered.take()];
            self.put_clip(context, clip);
            for file in files.into_iter().flatten() {
                self.retire_generation(context, file);
            }
            if files != [None, None] && self.render_clip(context, old.id).is_ok() {
                let file = self.clip(old.id).and_then(|clip| clip.rendering);
                self.defer(context, file, Unit::Clip);
            }
        }
    }

    /// Queues new files for the proxies. The old ones stay until these are ready.
    fn refresh_proxies(&mut self, context: &mut Context, video: VideoId, probe: &Probe) {
        let proxies: Vec<_> = self.proxies_of_video(video).cloned().collect();
        for proxy in proxies {
            let queued = proxy.rendering.and_then(|id| self.generation(id));
            let frames = queued.and_then(|file| file.pieces.first()).map(|it| it.end);
            if frames == Some(probe.video.frames)
                && self.defer(context, proxy.rendering, Unit::Proxy)
            {
                continue;
            }
            let mut proxy = Arc::unwrap_or_clone(proxy);
            let file = self.queue_file(context, video, probe.video.frames, proxy.rule);
            if let Some(outdated) = proxy.rendering.replace(file) {
                self.retire_generation(context, outdated);
            }
            proxy.failure = None;
            self.refresh_placeholder_values(&mut proxy, context.at);
            self.put_proxy(context, proxy);
            self.defer(context, Some(file), Unit::Proxy);
        }
    }

    /// Delays the job of a file until the sequence has settled. Returns false unless it is queued.
    fn defer(&mut self, context: &mut Context, file: Option<GenerationId>, unit: Unit) -> bool {
        let job = file.and_then(|file| self.job_of_unit(file, unit));
        let Some(job) = job.filter(|job| job.state == State::Waiting) else {
            return false;
        };
        let mut job = (**job).clone();
        job.not_before = context.at + SETTLES_AFTER;
        self.put_job(context, job);
        true
    }
}
