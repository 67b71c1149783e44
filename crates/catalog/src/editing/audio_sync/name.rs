//! Pure: the audio of an image sequence, which is paired by its name and starts at the first frame.

use protocol::id::VideoId;
use protocol::media::probe::Probe;

use super::conflict::Conflict;
use super::{FoundBy, SyncState, SyncedAudio};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;

impl SyncedAudio {
    /// Whether the recording was paired by its name, and no user has decided on it.
    pub fn is_by_name(&self) -> bool {
        self.found_by == FoundBy::User && self.is_automatic
    }

    fn is_ambiguous(&self) -> bool {
        self.conflict == Some(Conflict::Folder)
    }

    fn is_confirmed(&self) -> bool {
        !self.is_automatic && self.state == SyncState::Accepted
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
            pair.is_confirmed() || (!pair.is_automatic && pair.recording == recording)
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

    /// Removes a match that was found by name, unless a user has decided on it.
    pub(crate) fn unpair_by_name(
        &mut self,
        context: &mut Context,
        video: VideoId,
        recording: VideoId,
    ) {
        let pair = self.synced_audio(video, recording).copied();
        let Some(mut pair) = pair.filter(SyncedAudio::is_by_name) else {
            return;
        };
        let before = self.active_recording(video).copied();
        pair.is_used = false;
        self.put_audio_match(context, pair, before);
        self.synced_audio.pairs.remove(&(video, recording));
        self.synced_audio.by_recording.remove(&(recording, video));
    }

    /// Replaces the recordings that a user has to choose from for a sequence.
    pub(crate) fn suggest_by_name(
        &mut self,
        context: &mut Context,
        video: VideoId,
        recordings: &[VideoId],
    ) {
        let pairs: Vec<SyncedAudio> = self.synced_audio.of_video(video).copied().collect();
        for pair in pairs.iter().filter(|pair| pair.is_ambiguous()) {
            if !recordings.contains(&pair.recording) {
                self.unpair_by_name(context, video, pair.recording);
            }
        }
        if pairs.iter().any(SyncedAudio::is_confirmed) {
            return;
        }
        for &recording in recordings {
            let known = self.synced_audio(video, recording);
            let is_known =
                known.is_some_and(|it| it.is_used || !it.is_automatic || it.conflict.is_some());
            if is_known || self.check_offset(video, recording, 0).is_err() {
                continue;
            }
            let pair = SyncedAudio {
                video,
                recording,
                found_by: FoundBy::User,
                state: SyncState::Doubtful,
                is_automatic: true,
                conflict: Some(Conflict::Folder),
                ..Default::default()
            };
            let before = self.active_recording(video).copied();
            self.put_audio_match(context, pair, before);
        }
    }

    /// The files that may be the audio of a sequence, until a user has confirmed one.
    pub fn ambiguous_audio(&self, video: VideoId) -> Vec<&Video> {
        let pairs = || self.synced_audio.of_video(video);
        let is_open = !pairs().any(SyncedAudio::is_confirmed);
        let ambiguous = pairs().filter(|pair| is_open && pair.is_ambiguous());
        ambiguous
            .filter_map(|pair| self.media_file(pair.recording))
            .collect()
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
