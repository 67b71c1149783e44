//! Pure: the languages that users set for transcripts.
//!
//! They override the language of the source, and are stored like corrections. A newer subtitle file
//! therefore still replaces the older one, and speech is not transcribed again.

use protocol::id::{BlobHash, VideoId};
use protocol::transcript::{TranscriptId, name};

use super::TranscriptInfo;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

impl Catalog {
    pub(super) fn override_language(&self, info: &mut TranscriptInfo) {
        let key = self.corrections_key(info.video, info.id);
        if let Some(language) = self.transcripts.languages.get(&key) {
            info.language = Some(language.clone());
            // The language can change the code page that is detected, and so the text.
            info.revision = BlobHash::of(format!("{} {language}", info.revision).as_bytes());
        }
    }

    pub(super) fn set_transcript_language(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: TranscriptId,
        language: Option<String>,
    ) -> Result<Reply, Rejection> {
        self.transcript(video, id).ok_or(Reason::NoTranscript(id))?;
        if !language.as_deref().is_none_or(name::is_language_tag) {
            return Err(Reason::InvalidLanguage.into());
        }

        let has_changed = self.put_language(context, video, id, language);
        Ok(if has_changed {
            Reply::Done
        } else {
            Reply::Already
        })
    }

    /// A user who transcribes a video again also chooses its language again.
    pub(super) fn reset_speech_language(&mut self, context: &mut Context, video: VideoId) {
        self.put_language(context, video, TranscriptId::Speech, None);
    }

    /// Returns whether anything has changed.
    pub(super) fn put_language(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: TranscriptId,
        language: Option<String>,
    ) -> bool {
        let key = self.corrections_key(video, id);
        if self.transcripts.languages.get(&key) == language.as_ref() {
            return false;
        }

        if let Some(language) = language {
            self.transcripts.languages.insert(key, language);
        } else {
            self.transcripts.languages.remove(&key);
        }
        context.wake(Effect::VideoChanged(video));
        true
    }

    pub(super) fn forget_transcript_languages(&mut self, video: VideoId) {
        let first = (video, TranscriptId::File(VideoId::LEAST));
        let keys: Vec<(VideoId, TranscriptId)> = self
            .transcripts
            .languages
            .range(first..)
            .map_while(|(key, _)| (key.0 == video).then_some(*key))
            .collect();
        for key in keys {
            self.transcripts.languages.remove(&key);
        }
    }
}
