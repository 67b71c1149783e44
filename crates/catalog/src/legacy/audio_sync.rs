//! Pure: stores automatic audio matches at format level 2, where the first certain one is used.

use protocol::id::VideoId;

use crate::editing::audio_sync::{AudioMatch, SyncState, SyncedAudio};
use crate::{Catalog, context::Context};

impl Catalog {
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
