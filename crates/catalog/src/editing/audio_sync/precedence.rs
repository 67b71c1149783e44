//! Pure: decides which of a video's automatic matches it plays with (format level 3).

use protocol::id::VideoId;

use super::conflict::Conflict;
use super::{AudioMatch, FoundBy, SyncState, SyncedAudio};
use crate::Catalog;
use crate::context::Context;
use crate::outcome::Effect;

impl Catalog {
    /// Stores an automatic match. A waveform match takes precedence over timecode matches, in
    /// whichever order they arrive. Confirmed matches are never changed or displaced.
    pub(super) fn rank_audio_match(
        &mut self,
        context: &mut Context,
        recording: VideoId,
        found: AudioMatch,
    ) {
        let video = found.video;
        let known = self.synced_audio(video, recording).copied();
        if known.as_ref().is_some_and(is_confirmed) {
            return;
        }
        let before = self.active_recording(video).copied();
        let others = self.synced_audio.of_video(video);
        let others = others.filter(|pair| pair.recording != recording);
        let mut others: Vec<SyncedAudio> = others.copied().collect();
        let mut new = SyncedAudio {
            video,
            recording,
            start_ns: found.start_ns,
            found_by: found.found_by,
            state: if found.is_sure {
                SyncState::Accepted
            } else {
                SyncState::Doubtful
            },
            is_automatic: true,
            conflict: found.conflict,
            ..Default::default()
        };
        if self.hold_for_approval(context, new) {
            return;
        }
        if others.iter().any(|other| self.outranks(other, &new)) {
            new = outranked(new);
        }
        let mut changed = Vec::new();
        for other in &mut others {
            if self.outranks(&new, other) {
                *other = outranked(*other);
                changed.push(*other);
            } else if other.is_used && is_more_exact(&new, other) {
                // Another track of the same take: the match stays sure.
                other.is_used = false;
                changed.push(*other);
            }
        }
        // A confirmed match that isn't used means that a user chose the camera's audio.
        let is_taken = others
            .iter()
            .any(|other| other.is_used || is_confirmed(other));
        new.is_used = new.state == SyncState::Accepted && !is_taken;
        for other in changed {
            self.synced_audio.put(other);
            context.wake(Effect::VideoChanged(other.recording));
        }
        self.put_audio_match(context, new, before);
    }

    /// Whether `one` matches by waveform, and `other` is another take that matches only by timecode.
    fn outranks(&self, one: &SyncedAudio, other: &SyncedAudio) -> bool {
        is_more_exact(one, other)
            && self.is_offered(one)
            && !self.are_one_take(one.recording, other.recording)
    }
}

/// Whether `one` is a sure waveform match, and `other` a sure, automatic timecode match.
fn is_more_exact(one: &SyncedAudio, other: &SyncedAudio) -> bool {
    let is_sure = |pair: &SyncedAudio, by| pair.state == SyncState::Accepted && pair.found_by == by;
    is_sure(one, FoundBy::Waveform) && is_sure(other, FoundBy::Timecode) && other.is_automatic
}

/// Whether a user has confirmed the match, or may have done so before format level 3.
fn is_confirmed(pair: &SyncedAudio) -> bool {
    pair.state == SyncState::Accepted && !pair.is_automatic
}

fn outranked(pair: SyncedAudio) -> SyncedAudio {
    SyncedAudio {
        state: SyncState::Doubtful,
        is_used: false,
        conflict: Some(Conflict::OtherRecording),
        ..pair
    }
}
