//! Pure: lazy videos, of which only the smallest rendition is rendered in advance.

use std::slice;

use protocol::id::VideoId;
use protocol::job::Priority;
use protocol::media::probe::Probe;
use protocol::media::{Lazy, Rendition, VideoCodec};

use super::generation::Generation;
use crate::Catalog;
use crate::archive::Tier;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};

impl Generation {
    /// The renditions that its own pieces contain.
    pub fn up_front(&self) -> &[Rendition] {
        match self.smallest_rendition() {
            Some(smallest) if self.is_lazy => slice::from_ref(smallest),
            _ => &self.renditions,
        }
    }

    /// The smallest H.264 rendition that has every frame.
    pub fn smallest_rendition(&self) -> Option<&Rendition> {
        let mut renditions = self.renditions.iter();
        renditions.rfind(|it| it.codec == VideoCodec::H264 && it.step() == 1)
    }
}

impl Catalog {
    /// Whether the settings make `video` lazy, and its source allows it.
    pub(crate) fn is_planned_lazily(&self, video: VideoId, probe: &Probe) -> bool {
        let is_selected = match self.settings.ladder.lazy {
            Lazy::Never => false,
            Lazy::InPlace => self
                .video(video)
                .is_some_and(|video| video.in_place.is_some()),
            Lazy::Always => true,
        };
        // Playback must not depend on an archive.
        let is_archived = |video: &Video| {
            let mut files = self.sources(video).chain(self.packs_of(video.id));
            files.any(Video::leaves_nodes)
        };
        is_selected
            && !self.video(video).is_some_and(|video| is_archived(video))
            && self.level.renders_on_demand()
            && probe.video.random_access
            && !probe.is_audio()
    }

    /// Renders the remaining renditions of a lazy video whose source has left the nodes. A camera
    /// proxy can do so while the video is in the trash, because it doesn't record its videos.
    pub(crate) fn complete_if_archived(&mut self, context: &mut Context, id: VideoId) {
        let is_archived = self.video(id).is_some_and(|video| {
            let mut files = self.sources(video);
            files.any(|file| file.tier() == Tier::Archived)
        });
        if is_archived {
            // This only fails for a video that isn't published.
            drop(self.render_all_renditions(context, id));
        }
    }

    /// Starts a generation with all renditions. It replaces the lazy one when it is published.
    pub(crate) fn render_all_renditions(
        &mut self,
        context: &mut Context,
        id: VideoId,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(id)?;
        let not_ready = || Rejection::wrong_state(format!("video {id}"), "not ready");
        let published = video.published.and_then(|id| self.generation(id));
        let is_lazy = published.ok_or_else(not_ready)?.is_lazy;
        // The render for another audio choice is lazy too, so it has to be replaced.
        let building = video.building.and_then(|id| self.generation(id));
        let has_other_audio = published.is_some_and(|it| it.earlier_probe.is_some());
        let is_queued = building.is_some_and(|it| !(it.is_lazy && has_other_audio));
        if !is_lazy || (is_queued && video.failure.is_none()) {
            return Ok(Reply::Already);
        }
        let probe = video.probe.as_deref().ok_or_else(not_ready)?;
        let generation = self
            .plan_as(context.generation_id(), id, context.at, probe, false)
            .map_err(|_| not_ready())?;
        if let Some(outdated) = video.building.replace(generation.id) {
            self.retire_generation(context, outdated);
        }
        video.failure = None;
        self.queue_generation(context, generation, Priority::default());
        self.put_video(context, video);
        Ok(Reply::Done)
    }
}
