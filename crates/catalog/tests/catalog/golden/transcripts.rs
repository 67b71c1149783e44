//! Samples for format level 4: transcripts and speech recognition.

use catalog::Command;
use catalog::editing::proxy::ProxyRecord;
use catalog::render::generation::{Generation, UnitState};
use catalog::snapshot::Record;
use catalog::transcript::recognition::{
    Recognition, RecognitionCommand, RecognitionRecord, Rule, SpeechRecipe,
};
use catalog::transcript::{Attachment, Basis, Change, TranscriptCommand, TranscriptRecord};
use protocol::job::Unit;
use protocol::media::probe::{SubtitleSource, SubtitleTrack};
use protocol::preset::overlays::SubtitleBurnIn;
use protocol::preset::{Overlays, Preset};
use protocol::transcript::{Correction, TranscriptId};
use testkit::world::{blob, video_id};

fn correction() -> Correction {
    Correction {
        start_ms: 200,
        end_ms: 3000,
        text: Some("Hello 名".to_owned()),
        speaker: Some("Ann".to_owned()),
    }
}

pub(super) fn caption_track() -> SubtitleTrack {
    SubtitleTrack {
        codec: "cea608".to_owned(),
        language: None,
        label: None,
        source: Some(SubtitleSource {
            track: 2,
            channel: 3,
        }),
    }
}

pub(super) fn commands() -> impl Iterator<Item = Command> {
    let (video, file, language) = (video_id(3), video_id(4), Some("de".to_owned()));
    let change = Change {
        expected: Some(Correction::default()),
        new: correction(),
    };
    let transcripts = [
        TranscriptCommand::Attach {
            video,
            file,
            language: language.clone(),
        },
        TranscriptCommand::Correct {
            video,
            id: TranscriptId::Track(1),
            changes: vec![change],
        },
        TranscriptCommand::SetLanguage {
            video,
            id: TranscriptId::Speech,
            language: language.clone(),
        },
        TranscriptCommand::Remove {
            video,
            id: TranscriptId::File(file),
        },
    ];
    let recognition = [
        RecognitionCommand::Transcribe {
            video,
            language: language.clone(),
        },
        RecognitionCommand::SetModel { file },
        RecognitionCommand::SetRule {
            project: super::project_id(),
            rule: Some(Rule { language }),
        },
    ];
    transcripts
        .map(Command::Transcript)
        .into_iter()
        .chain(recognition.map(Command::Recognition))
}

pub(super) const fn name_of(command: &TranscriptCommand) -> &'static str {
    match command {
        TranscriptCommand::Attach { .. } => "transcript_attach",
        TranscriptCommand::Correct { .. } => "transcript_correct",
        TranscriptCommand::Remove { .. } => "transcript_remove",
        TranscriptCommand::SetLanguage { .. } => "transcript_set_language",
    }
}

pub(super) const fn name_of_recognition(command: &RecognitionCommand) -> &'static str {
    match command {
        RecognitionCommand::Transcribe { .. } => "recognition_transcribe",
        RecognitionCommand::SetModel { .. } => "recognition_set_model",
        RecognitionCommand::SetRule { .. } => "recognition_set_rule",
    }
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let (video, file, language) = (video_id(3), video_id(4), Some("de".to_owned()));
    let attachment = TranscriptRecord::Attachment(Attachment {
        video,
        file,
        language: language.clone(),
        series: video_id(5),
        number: 6,
        basis: Basis::Request,
        is_removed: true,
        ..Default::default()
    });
    let chosen = TranscriptRecord::Language(video, TranscriptId::Speech, "de".to_owned());
    let limited = TranscriptRecord::Attachment(Attachment {
        has_limits: true,
        ..Default::default()
    });
    let correction = TranscriptRecord::Correction(video, TranscriptId::Speech, correction());
    let recognition = Recognition {
        language: language.clone(),
        published: Some(super::generation_id()),
        ..Default::default()
    };
    let generation = Generation {
        units: [(Unit::Speech(0), UnitState::Pending)].into(),
        speech: Some(Box::new(SpeechRecipe {
            language: language.clone(),
            recording: Some((file, 5)),
            fingerprint: blob(1),
        })),
        ..Default::default()
    };
    let preset = ProxyRecord::Preset(Preset {
        overlays: Some(Box::new(Overlays {
            subtitles: Some(SubtitleBurnIn {
                language: language.clone(),
            }),
            ..Default::default()
        })),
        ..super::preset()
    });
    let rule = RecognitionRecord::Rule(super::project_id(), Rule { language });
    let speech = [
        ("recognition", RecognitionRecord::Video(video, recognition)),
        ("recognition_removed", RecognitionRecord::Removed(video)),
        ("speech_model", RecognitionRecord::Model(file)),
        ("speech_rule", rule),
    ];
    let mut records = vec![
        ("attachment", Record::Transcript(attachment)),
        ("attachment_with_limits", Record::Transcript(limited)),
        ("transcript_language", Record::Transcript(chosen)),
        ("correction", Record::Transcript(correction)),
        ("preset_with_subtitles", Record::Proxy(preset)),
        ("speech_generation", Record::Generation(generation)),
    ];
    records.extend(speech.map(|(name, it)| (name, Record::Recognition(it))));
    records
}
