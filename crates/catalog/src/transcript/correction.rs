//! Pure: the users' corrections to transcripts.

use imbl::OrdMap;
use protocol::id::{BlobHash, VideoId};
use protocol::transcript::{
    CORRECTION_MAX_CHARS, Correction, TRANSCRIPT_NAME_MAX_CHARS, TranscriptId,
};
use protocol::{Record, codec};

use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of corrections in all transcripts of a video.
pub const CORRECTIONS_PER_VIDEO_MAX: u64 = 10_000;

/// Sets the correction for one time range.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Change {
    /// The correction that must be stored with the times of `new`.
    pub expected: Option<Correction>,
    /// If it has neither a text nor a speaker, the stored correction is removed.
    pub new: Correction,
}

/// The corrections of one transcript.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Corrections {
    by_time: OrdMap<(u64, u64), Correction>,
    /// The XOR of their hashes, so that a revision is computed without reading them.
    digest: u128,
}

impl Corrections {
    pub(super) fn values(&self) -> impl Iterator<Item = &Correction> {
        self.by_time.values()
    }

    pub(super) fn count(&self) -> u64 {
        count(self.by_time.len())
    }

    pub(super) const fn digest(&self) -> u128 {
        self.digest
    }

    pub(super) fn put(&mut self, new: Correction) {
        let times = (new.start_ms, new.end_ms);
        if let Some(old) = self.by_time.remove(&times) {
            self.digest ^= hash(&old);
        }
        if !is_revert(&new) {
            self.digest ^= hash(&new);
            self.by_time.insert(times, new);
        }
    }
}

impl Catalog {
    /// The corrections of a transcript, by time.
    pub fn corrections(&self, video: VideoId, id: TranscriptId) -> Vec<Correction> {
        let key = self.corrections_key(video, id);
        let all = self.transcripts.corrections.get(&key).into_iter();
        all.flat_map(Corrections::values).cloned().collect()
    }

    /// The indexes of the embedded tracks that have corrections, also for a video in the trash.
    pub fn corrected_tracks(&self, video: VideoId) -> Vec<u16> {
        self.corrected_transcripts(video)
            .filter_map(|(id, _)| match id {
                TranscriptId::Track(index) => Some(index),
                TranscriptId::File(_) | TranscriptId::Speech => None,
            })
            .collect()
    }

    pub(crate) fn has_corrections(&self, video: VideoId) -> bool {
        self.corrected_transcripts(video).next().is_some()
    }

    pub(super) fn corrected_transcripts(
        &self,
        video: VideoId,
    ) -> impl Iterator<Item = (TranscriptId, &Corrections)> {
        let first = (video, TranscriptId::File(VideoId::LEAST));
        let all = self.transcripts.corrections.range(first..);
        all.map_while(move |((of, id), it)| (*of == video).then_some((*id, it)))
    }

    pub(super) fn corrections_key(
        &self,
        video: VideoId,
        id: TranscriptId,
    ) -> (VideoId, TranscriptId) {
        let attachment = match id {
            TranscriptId::File(file) => self.transcripts.attachments.get(&(video, file)),
            TranscriptId::Track(_) | TranscriptId::Speech => None,
        };
        let id = attachment.map_or(id, |it| TranscriptId::File(it.series));
        (video, id)
    }

    pub(super) fn correct_transcript(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: TranscriptId,
        changes: Vec<Change>,
    ) -> Result<Reply, Rejection> {
        self.transcript(video, id).ok_or(Reason::NoTranscript(id))?;
        let key = self.corrections_key(video, id);
        let before = self.transcripts.corrections.get(&key);
        let before = before.cloned().unwrap_or_default();
        let mut after = before.clone();
        for Change { expected, new } in changes {
            check(&new)?;
            let stored = after.by_time.get(&(new.start_ms, new.end_ms));
            let is_applied = stored.map_or_else(|| is_revert(&new), |it| *it == new);
            if !is_applied && stored != expected.as_ref() {
                return Err(Reason::TranscriptChanged.into());
            }
            after.put(new);
        }
        if after.digest == before.digest {
            return Ok(Reply::Already);
        }
        let all = self.corrected_transcripts(video).map(|(_, it)| it.count());
        let given = all.sum::<u64>() - before.count() + after.count();
        let limit = CORRECTIONS_PER_VIDEO_MAX;
        if given > limit {
            return Err(Reason::TooManyCorrections { given, limit }.into());
        }
        if after.by_time.is_empty() {
            self.transcripts.corrections.remove(&key);
        } else {
            self.transcripts.corrections.insert(key, after);
        }
        context.wake(Effect::VideoChanged(video));
        Ok(Reply::Done)
    }
}

fn check(correction: &Correction) -> Result<(), Reason> {
    let text = correction.text.as_deref().unwrap_or_default();
    let speaker = correction.speaker.as_deref().unwrap_or_default();
    let is_valid = correction.start_ms <= correction.end_ms
        && limits::check_text("", text, CORRECTION_MAX_CHARS).is_ok()
        && (speaker.is_empty()
            || limits::check_line("", speaker, TRANSCRIPT_NAME_MAX_CHARS).is_ok());
    is_valid.then_some(()).ok_or(Reason::InvalidCorrection)
}

const fn is_revert(correction: &Correction) -> bool {
    correction.text.is_none() && correction.speaker.is_none()
}

fn hash(correction: &Correction) -> u128 {
    let hash = BlobHash::of(&codec::encode(correction).unwrap_or_default());
    hash.as_bytes()
        .first_chunk()
        .map_or(0, |bytes| u128::from_le_bytes(*bytes))
}
