//! Generates the commands of transcripts and speech recognition, or the upload that they need first.

use catalog::Command;
use catalog::transcript::recognition::RecognitionCommand;
use catalog::transcript::{Change, TranscriptCommand};
use catalog::upload::OpenUpload;
use protocol::id::VideoId;
use protocol::media::probe::Probe;
use protocol::transcript::name::is_speech_model;
use protocol::transcript::{Correction, TranscriptId};

use super::Generator;

impl Generator<'_> {
    pub(super) fn transcript(&mut self, sample: &TranscriptCommand) -> Option<Command> {
        let mut command = sample.clone();
        match &mut command {
            TranscriptCommand::Attach { video, file, .. } => {
                let found = self.file(|it| it.is_subtitle_file() && it.blob.is_some());
                let Some(found) = found.filter(|_| !self.rng.one_in(4)) else {
                    return Some(self.upload_of("srt"));
                };
                let target = self.file(|it| it.is_media() && it.project == found.project)?;
                (*video, *file) = (target.id, found.id);
            }
            TranscriptCommand::Correct { video, id, changes } => {
                (*video, *id) = self.any_transcript()?;
                let expected = self.catalog.corrections(*video, *id).pop();
                let new = Correction {
                    text: Some(self.rng.name()),
                    ..Default::default()
                };
                *changes = vec![Change { expected, new }];
            }
            TranscriptCommand::SetLanguage {
                video,
                id,
                language,
            } => {
                (*video, *id) = self.any_transcript()?;
                language.take_if(|_| self.rng.one_in(4));
            }
            TranscriptCommand::Remove { video, id } => (*video, *id) = self.any_transcript()?,
        }
        Some(Command::Transcript(command))
    }

    pub(super) fn recognition(&mut self, sample: &RecognitionCommand) -> Option<Command> {
        let mut command = sample.clone();
        match &mut command {
            RecognitionCommand::Transcribe { video, .. } => {
                let is_silent = |probe: &Probe| probe.audio.is_empty();
                *video = self
                    .file(|it| !it.probe.as_deref().is_some_and(is_silent))?
                    .id;
            }
            RecognitionCommand::SetModel { file } => {
                let found =
                    self.file(|file| is_speech_model(&file.filename) && file.blob.is_some());
                let Some(found) = found.filter(|_| !self.rng.one_in(4)) else {
                    return Some(self.upload_of("ggml"));
                };
                *file = found.id;
            }
            RecognitionCommand::SetRule { project, rule } => {
                *project = self.by.project;
                rule.take_if(|_| self.rng.one_in(2));
            }
        }
        Some(Command::Recognition(command))
    }

    fn any_transcript(&mut self) -> Option<(VideoId, TranscriptId)> {
        let catalog = self.catalog;
        let videos = catalog.videos_with_transcripts();
        let all = videos.flat_map(|video| catalog.transcripts(video));
        self.on_video(all.map(|it| (it.video, (it.video, it.id))))
    }

    fn upload_of(&mut self, extension: &str) -> Command {
        Command::OpenUpload(OpenUpload {
            filename: format!("{}.{extension}", self.rng.name()),
            ..self.upload()
        })
    }
}
