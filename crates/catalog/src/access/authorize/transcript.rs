//! Pure: the permissions and audit log entries for transcripts and speech recognition.

use super::Authorization;
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::users::Permission;
use crate::transcript::TranscriptCommand;
use crate::transcript::recognition::RecognitionCommand;

impl Catalog {
    /// A file can only be attached within its project, so the video's permission covers it.
    pub(super) fn on_transcript(&self, command: &TranscriptCommand) -> Authorization {
        let (video, action) = match command {
            TranscriptCommand::Attach { video, .. } => (video, Action::TranscriptAttach),
            TranscriptCommand::Correct { video, .. }
            | TranscriptCommand::SetLanguage { video, .. } => (video, Action::TranscriptCorrect),
            TranscriptCommand::Remove { video, .. } => (video, Action::TranscriptRemove),
        };
        self.on_video(*video, Permission::Edit, action)
    }

    pub(super) fn on_recognition(&self, command: &RecognitionCommand) -> Authorization {
        match command {
            RecognitionCommand::Transcribe { video, .. } => {
                self.on_video(*video, Permission::Edit, Action::TranscriptCreate)
            }
            // The file can be in a restricted project, so the entry doesn't name it.
            RecognitionCommand::SetModel { .. } => Authorization::admin(Action::SpeechModel, ""),
            RecognitionCommand::SetRule { project, .. } => {
                let name = self.project(*project).map_or("Library", |it| &it.name);
                Authorization::in_project(*project, Permission::Manage, Action::SpeechRule, name)
            }
        }
    }
}
