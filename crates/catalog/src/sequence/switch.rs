//! Pure: makes a generation's probe that of its sequence, and updates what depends on the frames.

use protocol::id::{GenerationId, VideoId};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::sequence::NumberRange;

use super::inherit::looks_alike;
use super::ranges;
use super::update::numbers_of;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::render::generation::Generation;

/// The difference between two generations of a sequence.
pub(crate) struct Change<'a> {
    old: NumberRange,
    new: NumberRange,
    /// The frames whose files have changed.
    frames: &'a [NumberRange],
    /// Whether frames outside `frames` may look different too.
    affects_all: bool,
}

impl Change<'_> {
    /// Returns the indexes that keep `frames` on their numbers, as far as those still exist.
    pub(crate) fn shift(&self, frames: FrameRange) -> FrameRange {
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

    /// Whether `frames` keep their indexes and their content.
    pub(crate) fn keeps(&self, frames: FrameRange) -> bool {
        self.shift(frames) == frames && !self.affects(ranges::numbers(self.new.first, frames))
    }

    pub(crate) fn keeps_all(&self) -> bool {
        self.old == self.new && !self.affects(self.new)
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
        if self.level.stores_specs() {
            self.shift_subclips(context, video.id, &change);
            self.keep_files(context, video, &change, generation.id);
        } else {
            self.rerender_sequence_files(context, video.id, &change, update.probe.video.frames);
        }
        // Another layer is another image, unlike another view of the same one.
        let layer = |probe: &Probe| probe.sequence().and_then(|it| it.layer.clone());
        let is_new_image = !update.changed.is_empty() || layer(&before) != layer(&update.probe);
        if video.published.is_some() && is_new_image {
            self.withdraw_approvals(context, video);
        }
    }

    fn shift_comments(&mut self, context: &mut Context, video: VideoId, change: &Change<'_>) {
        let comments: Vec<_> = self.comments_of_video(video).cloned().collect();
        for mut comment in comments {
            comment.frames = change.shift(comment.frames);
            self.put_comment(context, comment);
        }
        self.shift_trashed_items(video, |frames| change.shift(frames));
    }

    fn shift_subclips(&mut self, context: &mut Context, video: VideoId, change: &Change<'_>) {
        for old in self.subclips_of_video(video).cloned().collect::<Vec<_>>() {
            let frames = change.shift(old.frames);
            if frames != old.frames {
                let mut subclip = (*old).clone();
                subclip.frames = frames;
                self.put_subclip(context, subclip);
            }
        }
    }

    /// Records that generation `new` also shows the frames of the files that the change leaves alone.
    /// All other files become outdated.
    fn keep_files(
        &mut self,
        context: &mut Context,
        video: &Video,
        change: &Change<'_>,
        new: GenerationId,
    ) {
        for id in self.generation_ids_of_video(video.id) {
            let file = self.generation(id).and_then(|it| it.file.as_deref());
            if file.is_some_and(|file| {
                file.spec.source.shown_by == video.published && change.keeps(file.spec.frames)
            }) {
                self.edit_file(context, id, |file| file.spec.source.shown_by = Some(new));
            }
        }
    }
}
