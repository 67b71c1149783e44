//! Pure: the string-outs, restricted subclips and rendered downloads of review links.
//!
//! The sources of the first two don't count as shared videos, so guests get no playback grant, poster
//! or file for them.

use std::collections::BTreeSet;

use protocol::id::{StringoutId, VideoId};
use protocol::media::FrameRange;
use protocol::stringout::ItemKind;
use protocol::time::Timestamp;

use super::review_link::{ReviewLink, ReviewLinkItem};
use crate::Catalog;
use crate::editing::colour_transform::ColourTransform;
use crate::editing::stringout::timeline::{Timeline, TimelineId, footage_probe};

impl Catalog {
    /// The timelines that a link currently shows, in order.
    pub fn shared_timelines(&self, review_link: &ReviewLink) -> Vec<TimelineId> {
        let stringouts = review_link.options.stringouts.iter();
        let stringouts = stringouts.filter_map(|id| self.stringout(*id));
        let stringouts = stringouts.map(|it| (TimelineId::Stringout(it.id), it.project));
        let subclips = review_link.items.iter().filter_map(|item| match *item {
            ReviewLinkItem::Subclip(id) if review_link.options.restricts_subclips => {
                Some((TimelineId::Subclip(id), self.project_of_item(*item)?))
            }
            _ => None,
        });
        let mut seen = BTreeSet::new();
        stringouts
            .chain(subclips)
            .filter(|(id, project)| *project == review_link.project && seen.insert(*id))
            .map(|(id, _)| id)
            .collect()
    }

    /// The timeline that a guest's MP4 of a video must be rendered from, because their player applies
    /// a LUT or a grade. `None` if a rendition has the same colours.
    pub fn mp4_timeline(&self, id: VideoId) -> Option<TimelineId> {
        let video = self.video(id)?;
        footage_probe(video, ItemKind::Video)?;

        let has_lut = self
            .colour_transform(video)
            .is_some_and(|(transform, _)| transform != ColourTransform::Off);
        (has_lut || video.grade_before_lut().is_some()).then_some(TimelineId::Video(id))
    }

    /// The [`Self::mp4_timeline`]s that open links offer.
    pub fn offered_mp4_timelines(&self, now: Timestamp) -> impl Iterator<Item = TimelineId> {
        self.review_links()
            .filter(|link| link.options.offers_mp4 && self.level.renders_guest_downloads())
            .filter_map(move |link| self.open_review_link(link.id, now))
            .flat_map(|link| self.shared(link))
            .filter(|(_, subclip)| subclip.is_none())
            .filter_map(|(video, _)| self.mp4_timeline(video))
    }

    /// Whether an active link shows this string-out.
    pub fn is_stringout_shared(&self, id: StringoutId) -> bool {
        self.review_links().any(|review_link| {
            review_link.options.stringouts.contains(&id) && review_link.is_open(self.at)
        })
    }

    /// The timeline that a link's guests know by this ID.
    pub fn shared_timeline(&self, review_link: &ReviewLink, id: VideoId) -> Option<Timeline> {
        let mut shared = self.shared_timelines(review_link).into_iter();
        self.timeline(shared.find(|timeline| timeline.for_guests() == id)?)
    }

    /// The part of `frames` that a link shows of `video` itself, or else in its first subclip that
    /// has any of them. Timelines don't count.
    pub fn shared_frames(
        &self,
        review_link: &ReviewLink,
        video: VideoId,
        frames: FrameRange,
    ) -> Option<FrameRange> {
        let shown = self.shared(review_link);
        if shown.contains(&(video, None)) {
            return Some(frames);
        }
        let subclips = shown
            .into_iter()
            .filter_map(|(_, subclip)| self.subclip(subclip?));
        let mut parts = subclips
            .filter(|it| it.video == video)
            .map(|it| FrameRange {
                start: frames.start.max(it.frames.start),
                end: frames.end.min(it.frames.end),
            });
        parts.find(|part| part.start < part.end)
    }

    /// Whether a link shows any of these frames of `video`, directly or in a timeline.
    pub(crate) fn shows_any_of(
        &self,
        review_link: &ReviewLink,
        video: VideoId,
        frames: FrameRange,
    ) -> bool {
        let timelines = self.shared_timelines(review_link).into_iter();
        let mut timelines = timelines.filter_map(|id| self.timeline(id));
        self.shared_frames(review_link, video, frames).is_some()
            || timelines.any(|timeline| timeline.locate(video, frames).is_some())
    }

    /// Whether a link shows any frame of `video`, directly or in a timeline.
    pub(crate) fn shows_frames_of(&self, review_link: &ReviewLink, video: VideoId) -> bool {
        let timelines = self.shared_timelines(review_link).into_iter();
        let mut timelines = timelines.filter_map(|id| self.timeline(id));
        self.shares_video(review_link, video)
            || timelines.any(|timeline| timeline.sources().any(|it| it.video == video))
    }
}
