//! Pure: the audio of an image sequence, which is paired by its name and starts at the first frame.

use protocol::id::VideoId;
use protocol::media::probe::Probe;

use super::{FoundBy, SyncState, SyncedAudio};
use crate::Catalog;
use crate::context::Context;

impl SyncedAudio {
    /// Whether the recording was paired by its name, and no user has decided on it.
    pub fn is_by_name(&self) -> bool {
        self.found_by == FoundBy::User && self.is_automatic
    }
}

impl Catalog {
    /// Makes a sequence play with `recording`, unless a user has chosen its audio.
    pub(crate) fn pair_by_name(
        &mut self,
        context: &mut Context,
        video: VideoId,
        recording: VideoId,
    ) {
        let others: Vec<SyncedAudio> = self.synced_audio.of_video(video).copied().collect();
        let is_decided = |pair: &SyncedAudio| {
            !pair.is_automatic && (pair.state == SyncState::Accepted || pair.recording == recording)
        };
        if others.iter().any(is_decided) || self.check_offset(video, recording, 0).is_err() {
            return;
        }
        let pair = SyncedAudio {
            video,
            recording,
            start_ns: 0,
            // Like an offset that a user has set, this one is never replaced by a search.
            found_by: FoundBy::User,
            state: SyncState::Accepted,
            is_used: true,
            is_automatic: true,
            ..Default::default()
        };
        if self.hold_for_approval(context, pair) {
            return;
        }
        let before = self.active_recording(video).copied();
        for other in others {
            self.synced_audio.put(SyncedAudio {
                is_used: false,
                ..other
            });
        }
        self.put_audio_match(context, pair, before);
    }

    /// Keeps the other recordings of a sequence on their frames, whose indexes grow by `offset`.
    pub(crate) fn shift_audio(&mut self, video: VideoId, old: &Probe, new: &Probe, offset: i64) {
        let (old, new) = (old.video.frame_rate, new.video.frame_rate);
        if offset == 0 && old == new {
            return;
        }
        let pairs = self.synced_audio.of_video(video);
        let pairs: Vec<_> = pairs.filter(|pair| !pair.is_by_name()).copied().collect();
        for mut pair in pairs {
            let nanoframes = i128::from(pair.start_ns) * i128::from(old.num())
                / i128::from(old.den())
                + i128::from(offset) * 1_000_000_000;
            let start_ns = nanoframes * i128::from(new.den()) / i128::from(new.num());
            pair.start_ns = i64::try_from(start_ns).unwrap_or(pair.start_ns);
            self.synced_audio.put(pair);
        }
    }
}
