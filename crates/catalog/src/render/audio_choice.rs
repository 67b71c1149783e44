//! Pure: overrides which audio tracks a video plays, and renders the video again.
//!
//! The video's probe gets the new choice at once, so every later plan uses it. The generation that
//! was planned before keeps the earlier probe, so its playlists and segments never change.

use std::sync::Arc;

use protocol::id::{GenerationId, VideoId};
use protocol::job::Priority;
use protocol::media::audio_roles::{AudioChoice, AudioChoiceStatus};
use protocol::media::probe::Probe;

use super::generation::Generation;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

impl Video {
    /// The tracks and channels that a user has chosen; the default value if there are none.
    pub fn audio_choice(&self) -> AudioChoice {
        let probe = self.probe.as_deref();
        let choice = probe.and_then(|probe| probe.found.audio_choice.clone());
        choice.unwrap_or_default()
    }
}

impl Catalog {
    /// Whether players already get the video's audio choice.
    pub fn audio_choice_status(&self, video: &Video) -> AudioChoiceStatus {
        let playing = self.playing_generation(video);
        let earlier = playing.and_then(|it| it.earlier_probe.as_deref());
        let choice = earlier.map(|it| it.found.audio_choice.clone().unwrap_or_default());
        // A fallback or a corrected probe keeps an earlier probe too.
        let rendering = |probe: &Probe| {
            let video = &probe.video;
            let fields = (video.field_order.clone(), video.keeps_bottom_field());
            (probe.render_path(), video.resolved_colour, fields)
        };
        let has_other_cause = earlier.map(rendering) != video.probe.as_deref().map(rendering);
        if choice.is_none_or(|choice| has_other_cause && choice == video.audio_choice()) {
            AudioChoiceStatus::Applied
        } else if video.published.and(video.building).is_some() && video.failure.is_none() {
            AudioChoiceStatus::Rendering
        } else {
            AudioChoiceStatus::Stopped
        }
    }

    /// The videos that play with `recording` as their synced audio.
    pub(crate) fn videos_synced_to(&self, recording: VideoId) -> impl Iterator<Item = VideoId> {
        let pairs = self.audio_matches_of(recording);
        let used = pairs.filter(move |pair| pair.is_used && pair.recording == recording);
        used.map(|pair| pair.video)
    }

    pub(crate) fn set_audio_choice(
        &mut self,
        context: &mut Context,
        id: VideoId,
        choice: AudioChoice,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_or_refuse(id)?;
        let before = video.audio_choice();
        if choice == before && self.audio_choice_status(&video) != AudioChoiceStatus::Stopped {
            return Ok(Reply::Already);
        }
        // A join replaces the probe, and can change the tracks.
        let playing = self.playing_generation(&video).cloned();
        let playing = playing.filter(|_| !video.is_joining());
        let (playing, old) = playing.zip(video.probe.take()).ok_or(Reason::NotPlanned)?;
        choice.check(&old).map_err(|_| Reason::InvalidAudioChoice)?;
        let has_other_default = choice.default != before.default;
        let mut probe = old.clone();
        probe.found.audio_choice = Some(choice);

        // Don't undo a request for all renditions, whether or not it has finished.
        let newest = video.building.and_then(|id| self.generation(id));
        let is_lazy = newest.unwrap_or(&playing).is_lazy && probe.video.random_access;
        let planned = self.plan_as(context.generation_id(), id, context.at, &probe, is_lazy);
        let planned = planned.map_err(|_| Reason::NotPlanned)?;

        let mut playing = Arc::unwrap_or_clone(playing);
        playing.earlier_probe.get_or_insert(old);
        self.put_generation(context, playing);
        if let Some(outdated) = video.building.replace(planned.id) {
            self.retire_generation(context, outdated);
        }
        (video.probe, video.failure) = (Some(probe), None);
        self.queue_generation(context, planned, Priority::default());
        self.put_video(context, video);
        if has_other_default {
            self.rerender_review_files(context, id);
        }
        Ok(Reply::Done)
    }

    /// Gives a generation with an earlier audio choice the rest of `probe`, because its on-demand
    /// renders need the current byte offsets.
    pub(crate) fn refresh_earlier_probe(
        &mut self,
        context: &mut Context,
        id: GenerationId,
        probe: &Probe,
    ) {
        if let Ok(mut generation) = self.generation_or_refuse(id)
            && let Some(earlier) = generation.earlier_probe.as_deref_mut()
        {
            let choice = earlier.found.audio_choice.take();
            earlier.clone_from(probe);
            earlier.found.audio_choice = choice;
            self.put_generation(context, generation);
        }
    }

    fn playing_generation(&self, video: &Video) -> Option<&Arc<Generation>> {
        self.generation(video.published.or(video.building)?)
    }
}
