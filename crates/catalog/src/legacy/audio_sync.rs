//! Pure: stores automatic audio matches at format level 2, where the first certain one is used, and
//! matches the audio of image sequences at level 3, where folders are ignored.

use protocol::id::VideoId;

use crate::editing::audio_sync::{AudioMatch, SyncState, SyncedAudio};
use crate::library::video::Video;
use crate::sequence::Sequence;
use crate::sequence::names::wav_name;
use crate::{Catalog, context::Context};

impl Catalog {
    /// Pairs a new sequence or WAV file.
    pub(crate) fn match_audio_by_name_only(&mut self, context: &mut Context, new: &Video) {
        let mut shots = vec![new.id];
        if let Some(name) = wav_name(new).filter(|_| new.sequence.is_none()) {
            let named = self.shots_named(new.project, &name);
            shots = named.into_iter().map(|shot| shot.id).collect();
        }
        for shot in shots {
            let file = self.newest_audio(shot);
            if let Some(file) = file.filter(|file| shot == new.id || *file == new.id) {
                self.pair_by_name(context, shot, file);
            }
        }
    }

    /// The newest of the WAV files whose name matches the longest part of the shot's.
    fn newest_audio(&self, shot: VideoId) -> Option<VideoId> {
        let video = self.video(shot).filter(|it| it.published.is_some())?;
        let names = video.sequence().map(Sequence::audio_names)?;
        names
            .iter()
            .find_map(|name| self.audio_named(video.project, name).pop())
    }

    pub(crate) fn put_unranked_audio_match(
        &mut self,
        context: &mut Context,
        recording: VideoId,
        found: AudioMatch,
    ) {
        let state = if found.is_sure {
            SyncState::Accepted
        } else {
            SyncState::Doubtful
        };
        let before = self.active_recording(found.video).copied();
        let has_other = |pair: &SyncedAudio| pair.is_used && pair.recording != recording;
        let is_free = !self.synced_audio.of_video(found.video).any(has_other);
        let pair = SyncedAudio {
            video: found.video,
            recording,
            start_ns: found.start_ns,
            found_by: found.found_by,
            state,
            is_used: found.is_sure && is_free,
            ..Default::default()
        };
        self.put_audio_match(context, pair, before);
    }
}
