//! Pure: a video's transcripts, which come from subtitle files, text tracks and recognised speech.
//!
//! The catalogue records where each text is stored, and the users' corrections to it.

mod attachment;
mod correction;
mod language;
mod lifecycle;
mod matching;
mod project;
pub mod recognition;

use std::collections::BTreeSet;

use imbl::{OrdMap, OrdSet};
use protocol::Record;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::transcript::{Correction, TranscriptId, name, speech};

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::differing;
use crate::rejection::Reason;
use correction::Corrections;

pub use attachment::{Attachment, Basis, SUBTITLE_FILES_PER_VIDEO_MAX};
pub use correction::{CORRECTIONS_PER_VIDEO_MAX, Change};
pub use matching::Unattached;

/// One transcript of a video, without its text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TranscriptInfo {
    pub video: VideoId,
    pub id: TranscriptId,
    /// `None` if it is unknown, or is detected by speech recognition.
    pub language: Option<String>,
    pub label: Option<String>,
    /// Whether its name suggests a DJI drone's telemetry, which is stored as subtitles.
    pub is_flight_data: bool,
    /// `None` until the text can be read.
    pub source: Option<Source>,
    /// Number of corrections.
    pub corrections: u64,
    /// Changes with the source and the corrections.
    pub revision: BlobHash,
}

/// Where the text of a transcript is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Source {
    File {
        file: VideoId,
        blob: BlobHash,
        size_bytes: u64,
    },
    /// A track of the generation's [`Unit::Subtitles`].
    Track {
        generation: GenerationId,
        index: u16,
    },
    Speech {
        generation: GenerationId,
    },
}

/// Changes to a video's transcripts. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum TranscriptCommand {
    /// Attaches a subtitle file of the video's project, whatever its name.
    Attach {
        video: VideoId,
        file: VideoId,
        /// `None` uses the language in the file's name.
        language: Option<String>,
    } = 0,
    Correct {
        video: VideoId,
        id: TranscriptId,
        changes: Vec<Change>,
    } = 1,
    /// Removes a subtitle file or the recognised speech, and keeps the corrections.
    Remove { video: VideoId, id: TranscriptId } = 2,
    #[since(5)]
    SetLanguage {
        video: VideoId,
        id: TranscriptId,
        /// `None` goes back to the language of the source.
        language: Option<String>,
    } = 3,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum TranscriptRecord {
    Attachment(Attachment) = 0,
    /// For a subtitle file, the ID is that of its [`Attachment::series`].
    Correction(VideoId, TranscriptId, Correction) = 1,
    /// The language that a user has set. The ID is the same as for a correction.
    #[since(5)]
    Language(VideoId, TranscriptId, String) = 2,
}

/// The records stay here while their video or file is in the trash.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TranscriptTables {
    /// By video and file.
    attachments: OrdMap<(VideoId, VideoId), Attachment>,
    /// The file and the video of each attachment.
    by_file: OrdSet<(VideoId, VideoId)>,
    corrections: OrdMap<(VideoId, TranscriptId), Corrections>,
    languages: OrdMap<(VideoId, TranscriptId), String>,
}

impl TranscriptTables {
    /// The videos whose subtitle files, corrections or languages differ in `after`.
    pub(crate) fn changed_videos(&self, after: &Self) -> Vec<VideoId> {
        let attachments = differing(&self.attachments, &after.attachments).into_iter();
        let corrections = differing(&self.corrections, &after.corrections).into_iter();
        let languages = differing(&self.languages, &after.languages).into_iter();

        attachments
            .map(|((video, _), _)| *video)
            .chain(corrections.map(|((video, _), _)| *video))
            .chain(languages.map(|((video, _), _)| *video))
            .collect()
    }

    pub(crate) fn records(&self) -> impl Iterator<Item = TranscriptRecord> {
        let attachments = self.attachments.values().cloned();
        let corrections = self.corrections.iter().flat_map(|(&(video, id), all)| {
            all.values()
                .map(move |it| TranscriptRecord::Correction(video, id, it.clone()))
        });
        let languages = self.languages.iter().map(|(&(video, id), language)| {
            TranscriptRecord::Language(video, id, language.clone())
        });
        attachments
            .map(TranscriptRecord::Attachment)
            .chain(corrections)
            .chain(languages)
    }

    pub(crate) fn load(&mut self, record: TranscriptRecord) {
        match record {
            TranscriptRecord::Attachment(it) => self.put(it),
            TranscriptRecord::Correction(video, id, it) => {
                self.corrections.entry((video, id)).or_default().put(it);
            }
            TranscriptRecord::Language(video, id, language) => {
                self.languages.insert((video, id), language);
            }
        }
    }

    fn put(&mut self, it: Attachment) {
        self.by_file.insert((it.file, it.video));
        self.attachments.insert((it.video, it.file), it);
    }
}

impl Catalog {
    /// The transcripts of a video: its files, its tracks, then its speech. A video in the trash has
    /// none.
    pub fn transcripts(&self, video: VideoId) -> Vec<TranscriptInfo> {
        let Some(video) = self.media_file(video) else {
            return Vec::new();
        };
        let mut all = Vec::new();
        for (attachment, file) in self.shown_files(video.id) {
            let source = file
                .blob
                .filter(|_| !file.is_unread())
                .map(|blob| Source::File {
                    file: file.id,
                    blob,
                    size_bytes: file.size_bytes,
                });
            // `Dr.No.hi.srt` has no label if it is attached as Hindi.
            let readings = name::readings(file.subtitle_name(), self.level());
            let reading = readings.into_iter().max_by_key(|reading| {
                reading.language.is_some() && reading.language == attachment.language
            });
            all.push(TranscriptInfo {
                id: TranscriptId::File(file.id),
                language: attachment.language.clone(),
                label: reading.and_then(|it| it.label).map(str::to_owned),
                is_flight_data: attachment.language.is_none() && is_from_dji(file.subtitle_name()),
                ..self.transcript_info(video, TranscriptId::File(attachment.series), source)
            });
        }
        let published = video.published.filter(|id| {
            self.generation(*id)
                .is_some_and(|it| it.units.contains_key(&Unit::Subtitles))
        });
        let rendered = published.and_then(|id| self.probe_of(self.generation(id)?));
        let tracks = video.probe.iter().flat_map(|probe| &probe.subtitles);
        for (index, track) in (0..=u16::MAX).zip(tracks) {
            // An upgraded probe can have caption tracks that the published generation lacks.
            let is_rendered = track.source.is_none()
                || rendered.is_some_and(|probe| probe.subtitles.contains(track));
            let source = published
                .filter(|_| is_rendered)
                .map(|generation| Source::Track { generation, index });
            all.push(TranscriptInfo {
                language: track.language.clone(),
                label: track.label.clone(),
                is_flight_data: is_from_dji(&video.filename),
                ..self.transcript_info(video, TranscriptId::Track(index), source)
            });
        }
        if let Some(recognition) = self.recognition(video.id) {
            let source = recognition
                .published
                .map(|generation| Source::Speech { generation });
            all.push(TranscriptInfo {
                language: recognition.language.clone(),
                ..self.transcript_info(video, TranscriptId::Speech, source)
            });
        }

        for info in &mut all {
            self.override_language(info);
        }
        all
    }

    pub fn transcript(&self, video: VideoId, id: TranscriptId) -> Option<TranscriptInfo> {
        self.transcripts(video).into_iter().find(|it| it.id == id)
    }

    /// See [`default_among`].
    pub fn default_transcript(
        &self,
        video: VideoId,
        language: Option<&str>,
    ) -> Option<TranscriptInfo> {
        default_among(self.transcripts(video), language)
    }

    /// The videos that have a transcript, ready or not, in ID order.
    pub fn videos_with_transcripts(&self) -> impl Iterator<Item = VideoId> + '_ {
        let with_tracks = self.index.videos.subtitles.with_tracks.iter().copied();
        let mut videos: BTreeSet<VideoId> = with_tracks.chain(self.recognised_videos()).collect();
        let attached = self.transcripts.attachments.keys().map(|(video, _)| *video);
        videos.extend(attached.filter(|video| !self.shown_files(*video).is_empty()));
        videos
            .into_iter()
            .filter(move |video| self.media_file(*video).is_some())
    }

    /// A transcript without a language or a label. Its corrections are stored under `id`.
    fn transcript_info(
        &self,
        video: &Video,
        id: TranscriptId,
        source: Option<Source>,
    ) -> TranscriptInfo {
        let corrections = self.transcripts.corrections.get(&(video.id, id));
        let stored = match source {
            Some(Source::File { blob, .. }) => blob.to_string(),
            Some(Source::Track { generation, .. } | Source::Speech { generation }) => {
                generation.to_string()
            }
            None => String::new(),
        };
        // The times in a subtitle file can start at the video's timecode.
        let timecode = video.probe.as_ref().and_then(|it| it.timecode.as_ref());
        let timecode = timecode.map_or("", |it| &it.text);
        let digest = corrections.map(Corrections::digest).unwrap_or_default();
        TranscriptInfo {
            video: video.id,
            id,
            language: None,
            label: None,
            is_flight_data: false,
            source,
            corrections: corrections.map_or(0, Corrections::count),
            revision: BlobHash::of(format!("{id} {stored} {timecode} {digest}").as_bytes()),
        }
    }

    pub(crate) fn change_transcripts(
        &mut self,
        context: &mut Context,
        command: TranscriptCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            TranscriptCommand::Attach {
                video,
                file,
                language,
            } => {
                let has_language = language.is_some();
                let reply = self.attach_on_request(context, video, file, language)?;
                // This language replaces one that a user has set earlier.
                let is_reset = has_language
                    && self.put_language(context, video, TranscriptId::File(file), None);
                Ok(if is_reset { Reply::Done } else { reply })
            }
            TranscriptCommand::SetLanguage {
                video,
                id,
                language,
            } => self.set_transcript_language(context, video, id, language),
            TranscriptCommand::Correct { video, id, changes } => {
                self.correct_transcript(context, video, id, changes)
            }
            TranscriptCommand::Remove { video, id } => {
                self.transcript(video, id).ok_or(Reason::NoTranscript(id))?;
                match id {
                    TranscriptId::File(file) => self.remove_subtitle_file(context, video, file),
                    TranscriptId::Track(_) => return Err(Reason::EmbeddedTrack.into()),
                    TranscriptId::Speech => self.remove_recognition(context, video),
                }
                context.wake(Effect::VideoChanged(video));
                Ok(Reply::Done)
            }
        }
    }
}

/// The first ready transcript that has corrections, or else the first ready one, with flight data
/// last. If `language` is given, only transcripts in it count, whatever their region, and after them
/// speech whose detected language the caller must check.
pub fn default_among(
    mut all: Vec<TranscriptInfo>,
    language: Option<&str>,
) -> Option<TranscriptInfo> {
    all.retain(|it| it.source.is_some());
    if let Some(language) = language {
        all.retain(|it| match &it.language {
            Some(own) => is_same_language(own, language),
            None => it.id == TranscriptId::Speech,
        });
    }
    // `pt-BR` is a better match for `pt-BR` than `pt-PT` is.
    let is_exact = |it: &TranscriptInfo| {
        language
            .zip(it.language.as_deref())
            .is_some_and(|(one, other)| one.contains('-') && one.eq_ignore_ascii_case(other))
    };
    all.into_iter().min_by_key(|it| {
        let is_unchecked = language.is_some() && it.language.is_none();
        (
            is_unchecked,
            !is_exact(it),
            it.corrections == 0,
            it.is_flight_data,
        )
    })
}

/// Whether two tags name one language, whatever their regions.
pub fn is_same_language(one: &str, other: &str) -> bool {
    primary_language(one) == primary_language(other)
}

/// Project rules use this in `apply`, so a change needs a new format level.
fn is_from_dji(filename: &str) -> bool {
    filename
        .get(..4)
        .is_some_and(|prefix| prefix.eq_ignore_ascii_case("DJI_"))
}

/// The same code for `de`, `de-AT` and `ger`.
fn primary_language(tag: &str) -> String {
    let primary = tag.split('-').next().unwrap_or(tag).to_ascii_lowercase();
    speech::language(&primary).map_or(primary, str::to_owned)
}
