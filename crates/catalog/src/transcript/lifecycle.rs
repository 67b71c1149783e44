//! Pure: how subtitle files and speech models are uploaded, moved and deleted.
//!
//! They are sidecar files that need no card. Like the parts of a spanned recording, subtitle files
//! stay where they are while their video is in the trash, and are purged with it.

use std::collections::BTreeSet;

use protocol::id::{ProjectId, VideoId};
use protocol::transcript::name;

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Effect;
use crate::rejection::Reason;

impl Video {
    /// Whether the nodes keep their copies when it is archived, because transcripts need it.
    pub fn stays_on_nodes(&self) -> bool {
        self.is_subtitle_file() || self.is_speech_model()
    }
}

impl Catalog {
    /// Whether a new file with this name is stored without being probed, even if it is on no card.
    pub(crate) fn stores_only(&self, filename: &str) -> bool {
        self.level.has_transcripts() && name::is_stored_only(filename)
    }

    /// Whether a sidecar file stays in the library when it leaves its last card.
    pub(crate) fn is_needed_without_card(&self, file: VideoId) -> bool {
        self.is_attached(file) || self.check_not_the_model(file).is_err()
    }

    /// Whether an upload with the name and content of `file` must become a new file, because `file`
    /// wouldn't become a transcript again. It was replaced or removed, or a release tried to probe it.
    pub(crate) fn is_unfit_for_reuse(&self, file: &Video) -> bool {
        let is_shown = |video| {
            self.shown_files(video)
                .iter()
                .any(|(it, _)| it.file == file.id)
        };
        let is_dormant = || {
            file.is_standalone()
                && self.attachments_of_file(file.id).next().is_some()
                && !self
                    .attachments_in_library(file.id)
                    .any(|it| is_shown(it.video))
        };
        self.stores_only(&file.filename) && (file.is_media() || is_dormant())
    }

    /// Refuses a name with which a subtitle file or a model would be in no list.
    pub(crate) fn check_new_name(&self, file: &Video, new: &str) -> Result<(), Reason> {
        let loses_kind = (file.is_subtitle_file() && !name::is_subtitle_file(new))
            || (file.is_speech_model() && !name::is_speech_model(new));
        if loses_kind && self.level.has_transcripts() {
            return Err(Reason::FileKindRenamed);
        }
        Ok(())
    }

    pub(crate) fn check_not_the_model(&self, file: VideoId) -> Result<(), Reason> {
        match self.speech_model() {
            Some(model) if model.id == file => Err(Reason::SpeechModelInUse),
            _ => Ok(()),
        }
    }

    /// Whether a project has subtitle files that are neither on a card nor on external storage.
    pub(crate) fn has_standalone_subtitles(&self, project: ProjectId) -> bool {
        let ids = self.index.videos.subtitles.files.iter();
        let mut files = ids.filter_map(|id| self.video(*id));
        self.level.has_transcripts()
            && files.any(|file| file.project == project && file.is_standalone())
    }

    /// The subtitle files that move with `videos`, because no other video has them.
    pub(crate) fn subtitle_files_of(&self, videos: &BTreeSet<VideoId>) -> Vec<VideoId> {
        let project = |id| self.original(id).map(|it| it.project);
        let all = videos.iter().flat_map(|video| self.attachments(*video));
        let own = all.filter(|own| {
            project(own.file) == project(own.video)
                && self
                    .attachments_of_file(own.file)
                    .all(|it| videos.contains(&it.video))
        });
        own.map(|it| it.file).collect()
    }

    /// The subtitle files that are purged with `video`. Cards and external storage keep theirs.
    pub(crate) fn subtitle_files_to_purge(&self, video: VideoId) -> Vec<VideoId> {
        let mut files = self.subtitle_files_of(&[video].into());
        files.retain(|file| self.is_stored_for(*file, video));
        files
    }

    /// Brings the transcripts of a subtitle file back after it was restored from the trash.
    pub(crate) fn reattach_restored(&mut self, context: &mut Context, file: VideoId) {
        for mut attachment in self.attachments_of_file(file).cloned().collect::<Vec<_>>() {
            context.wake(Effect::VideoChanged(attachment.video));
            attachment.is_removed = false;
            self.transcripts.put(attachment);
            self.index_attachments(file);
        }
    }

    /// Deletes the attachments and corrections of a video or a file that is being purged.
    pub(crate) fn forget_transcripts(&mut self, context: &mut Context, id: VideoId) {
        let all = self.attachments(id).chain(self.attachments_of_file(id));
        for (video, file) in all.map(|it| (it.video, it.file)).collect::<Vec<_>>() {
            self.forget_attachment(context, video, file);
        }
        self.forget_transcript_languages(id);
        let corrected = self.corrected_transcripts(id).map(|(it, _)| it);
        for transcript in corrected.collect::<Vec<_>>() {
            self.transcripts.corrections.remove(&(id, transcript));
        }
    }
}
