//! Pure: the links between videos and their subtitle files.
//!
//! Identical uploads share one file, so a file can be attached to several videos.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::Record;
use protocol::id::VideoId;
use protocol::name::folded;
use protocol::transcript::{TranscriptId, name};

use crate::Catalog;
use crate::access::caller::Actor;
use crate::context::Context;
use crate::library::trash::TrashCommand;
use crate::library::video::Video;
use crate::limits::count;
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of subtitle files of a video, without those that a newer file has replaced.
pub const SUBTITLE_FILES_PER_VIDEO_MAX: usize = 64;

/// A subtitle file of a video.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Attachment {
    pub video: VideoId,
    pub file: VideoId,
    pub language: Option<String>,
    /// The video's first file with this name and language. The files of a series share their
    /// corrections, and only the one with the highest `number` is a transcript.
    pub series: VideoId,
    pub number: u64,
    pub basis: Basis,
    /// Whether a user has removed it. The record keeps the file from being attached by name again.
    pub is_removed: bool,
    /// See [`Catalog::has_subtitle_limits`].
    #[since(5)]
    pub has_limits: bool,
}

/// Why a file is attached to a video, from the weakest reason to the strongest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Basis {
    /// The video is the only one with this name in the project.
    #[default]
    Project = 0,
    /// The video is on the same card, or in the parent folder on external storage.
    Card = 1,
    Folder = 2,
    /// [`super::TranscriptCommand::Attach`] named both.
    Request = 3,
}

impl Video {
    pub fn is_subtitle_file(&self) -> bool {
        self.is_sidecar() && name::is_subtitle_file(&self.filename)
    }

    pub fn is_speech_model(&self) -> bool {
        self.is_sidecar() && name::is_speech_model(&self.filename)
    }

    /// Whether it is a complete subtitle file that hasn't disappeared from its external storage.
    pub(crate) fn has_subtitle_text(&self) -> bool {
        self.is_subtitle_file()
            && self.blob.is_some()
            && (self.in_place.is_none() || self.state_in_place().is_some())
    }

    /// The name by which a subtitle file is matched. On external storage, users rename the file
    /// itself to match a video.
    pub(crate) fn subtitle_name(&self) -> &str {
        let location = self.in_place.as_deref();
        let name = location.and_then(|it| it.path.rsplit('/').next());
        name.unwrap_or(&self.filename)
    }

    /// Whether it is neither on a card nor on external storage.
    pub(super) fn is_standalone(&self) -> bool {
        self.slots.is_empty() && self.in_place.is_none()
    }
}

impl Catalog {
    /// All attachments of a video, including removed and replaced ones.
    pub fn attachments(&self, video: VideoId) -> impl Iterator<Item = &Attachment> {
        let first = (video, VideoId::LEAST);
        let all = self.transcripts.attachments.range(first..);
        all.map_while(move |((of, _), it)| (*of == video).then_some(it))
    }

    /// All attachments of a subtitle file, including removed ones and those of videos in the trash.
    pub fn attachments_of_file(&self, file: VideoId) -> impl Iterator<Item = &Attachment> {
        let tables = &self.transcripts;
        let pairs = tables.by_file.range((file, VideoId::LEAST)..);
        let pairs = pairs.take_while(move |(of, _)| *of == file);
        pairs.filter_map(move |(_, video)| tables.attachments.get(&(*video, file)))
    }

    /// Whether the limits on the contents of subtitle files apply to `file`. A file that was
    /// attached before they existed must stay readable.
    pub fn has_subtitle_limits(&self, file: VideoId) -> bool {
        self.level.limits_subtitle_files()
            && self
                .attachments_of_file(file)
                .all(|attachment| attachment.has_limits)
    }

    /// Whether a video has `file`, even if a newer file has replaced it.
    pub(super) fn is_attached(&self, file: VideoId) -> bool {
        self.attachments_of_file(file).any(|it| !it.is_removed)
    }

    /// The files that are transcripts of a video. They are ordered by series, so that a newer file
    /// keeps the position of the one that it replaces.
    pub(crate) fn shown_files(&self, video: VideoId) -> Vec<(&Attachment, &Video)> {
        let mut newest: BTreeMap<VideoId, (&Attachment, &Video)> = BTreeMap::new();
        for it in self.attachments(video).filter(|it| !it.is_removed) {
            if let Some(file) = self.video(it.file).filter(|file| file.has_subtitle_text())
                && newest
                    .get(&it.series)
                    .is_none_or(|(other, _)| other.number < it.number)
            {
                newest.insert(it.series, (it, &**file));
            }
        }
        newest.into_values().collect()
    }

    /// The earlier files of the transcript `file`, newest first.
    pub fn replaced_files(&self, video: VideoId, file: VideoId) -> Vec<&Video> {
        let own = self.transcripts.attachments.get(&(video, file));
        let series = own.map(|it| it.series);
        let all = self.attachments(video);
        let all = all.filter(|it| Some(it.series) == series && it.file != file && !it.is_removed);
        let mut earlier: Vec<&Attachment> = all.collect();
        earlier.sort_by_key(|it| Reverse(it.number));
        let files = earlier.into_iter().filter_map(|it| self.video(it.file));
        let mut files: Vec<&Video> = files.map(AsRef::as_ref).collect();
        files.retain(|file| file.has_subtitle_text());
        files
    }

    /// Checks that `by` could attach a file that hasn't been stored yet.
    pub fn check_new_subtitles(
        &self,
        by: Option<Actor>,
        video: VideoId,
        filename: &str,
        language: Option<&str>,
    ) -> Result<(), Rejection> {
        let target = self.video_or_refuse(video)?;
        if !target.is_media() || target.blob.is_none() {
            return Err(Reason::NotPlanned.into());
        }

        let replaced = self
            .named(video, Some(filename), language)
            .into_iter()
            .max_by_key(|it| it.number);
        let others = self
            .shown_files(video)
            .into_iter()
            .filter(|(it, _)| replaced.is_none_or(|replaced| replaced.series != it.series));
        if others.count() >= SUBTITLE_FILES_PER_VIDEO_MAX {
            let limit = count(SUBTITLE_FILES_PER_VIDEO_MAX);
            return Err(Reason::TooManySubtitleFiles { limit }.into());
        }

        self.check_media_change(by, video)
    }

    pub(super) fn attach_on_request(
        &mut self,
        context: &mut Context,
        video: VideoId,
        file: VideoId,
        language: Option<String>,
    ) -> Result<Reply, Rejection> {
        let target = self.video_or_refuse(video)?;
        if !target.is_media() || target.blob.is_none() {
            return Err(Reason::NotPlanned.into());
        }
        let found = self.video(file);
        let found = found.filter(|it| it.has_subtitle_text() && it.project == target.project);
        let found = found.ok_or(Reason::NotSubtitleFile)?;
        if !language.as_deref().is_none_or(name::is_language_tag) {
            return Err(Reason::InvalidLanguage.into());
        }
        let shown = self.shown_files(video);
        let own = shown.iter().map(|(it, _)| *it).find(|it| it.file == file);
        let language = match self.transcripts.attachments.get(&(video, file)) {
            Some(known) => language.or_else(|| known.language.clone()),
            None => language.or_else(|| {
                name::readings(found.subtitle_name(), self.level())
                    .pop()?
                    .language
            }),
        };
        if own.is_some_and(|it| it.basis == Basis::Request && it.language == language) {
            return Ok(Reply::Already);
        }
        if own.is_none() && shown.iter().any(|(_, it)| it.blob == found.blob) {
            return Err(Reason::SameSubtitles.into());
        }
        self.attach_file(context, video, file, language, Basis::Request)?;
        self.undo_matches(context, file, |it| it.basis < Basis::Folder);
        Ok(Reply::Done)
    }

    /// Makes `file` the newest file of its series.
    pub(super) fn attach_file(
        &mut self,
        context: &mut Context,
        video: VideoId,
        file: VideoId,
        language: Option<String>,
        basis: Basis,
    ) -> Result<(), Reason> {
        let earlier = self.namesake(video, file, language.as_deref());
        let own = self.transcripts.attachments.get(&(video, file));
        let own = own.filter(|it| self.holds_corrections(it));
        let series = own.or(earlier).map_or(file, |it| it.series);
        let shown = self.shown_files(video).into_iter();
        let others = shown.filter(|(it, _)| it.series != series && it.file != file);
        if others.count() >= SUBTITLE_FILES_PER_VIDEO_MAX {
            let limit = count(SUBTITLE_FILES_PER_VIDEO_MAX);
            return Err(Reason::TooManySubtitleFiles { limit });
        }
        let numbers = self.attachments(video).map(|it| it.number);
        let attachment = Attachment {
            video,
            file,
            language: language.or_else(|| earlier?.language.clone()),
            series,
            number: numbers.max().map_or(0, |last| last + 1),
            basis,
            is_removed: false,
            has_limits: self.has_subtitle_limits(file),
        };
        self.transcripts.put(attachment);
        self.index_attachments(file);
        context.wake(Effect::VideoChanged(video));
        Ok(())
    }

    /// The attachment that `file` would replace: the newest one with its name and no other language.
    pub(super) fn namesake(
        &self,
        video: VideoId,
        file: VideoId,
        language: Option<&str>,
    ) -> Option<&Attachment> {
        let filename = self.original(file).map(Video::subtitle_name);
        self.named(video, filename, language)
            .into_iter()
            .filter(|it| it.file != file)
            .max_by_key(|it| it.number)
    }

    /// The attachments that have this file name and no other language.
    fn named(
        &self,
        video: VideoId,
        filename: Option<&str>,
        language: Option<&str>,
    ) -> Vec<&Attachment> {
        let name_of = |id| Some(folded(self.original(id)?.subtitle_name()));
        let own = filename.map(folded);
        let namesakes = self.attachments(video).filter(|it| {
            let languages = language.zip(it.language.as_deref());
            languages.is_none_or(|(one, other)| one.eq_ignore_ascii_case(other))
                && name_of(it.file) == own
        });
        namesakes.collect()
    }

    /// Whether corrections would be lost with `attachment`, because it is the last of its series.
    fn holds_corrections(&self, attachment: &Attachment) -> bool {
        let key = (attachment.video, TranscriptId::File(attachment.series));
        self.transcripts.corrections.contains_key(&key)
            && !self
                .attachments(attachment.video)
                .any(|it| it.series == attachment.series && it.file != attachment.file)
    }

    /// Detaches `file` from the videos that it was wrongly matched to. It stays attached if users
    /// have corrected it, or if guests get it and its uploader couldn't have shared it.
    pub(super) fn undo_matches(
        &mut self,
        context: &mut Context,
        file: VideoId,
        is_wrong: impl Fn(&Attachment) -> bool,
    ) {
        let wrong = self.attachments_of_file(file).filter(|it| {
            is_wrong(it)
                && !it.is_removed
                && !self.holds_corrections(it)
                && !self.needs_approval(file, it.video)
        });
        for video in wrong.map(|it| it.video).collect::<Vec<_>>() {
            self.forget_attachment(context, video, file);
        }
    }

    /// Deletes the record of an attachment, and the corrections if it is the last of its series.
    pub(super) fn forget_attachment(
        &mut self,
        context: &mut Context,
        video: VideoId,
        file: VideoId,
    ) {
        let Some(old) = self.transcripts.attachments.remove(&(video, file)) else {
            return;
        };
        self.transcripts.by_file.remove(&(file, video));
        self.index_attachments(file);
        if self.attachments(video).all(|it| it.series != old.series) {
            let key = (video, TranscriptId::File(old.series));
            self.transcripts.languages.remove(&key);
        }
        if self.holds_corrections(&old) {
            let key = (video, TranscriptId::File(old.series));
            self.transcripts.corrections.remove(&key);
        }
        context.wake(Effect::VideoChanged(video));
    }

    /// Removes a file from a video, so that the file that it replaced is the transcript again. It
    /// goes to the trash if nothing else needs it.
    pub(super) fn remove_subtitle_file(
        &mut self,
        context: &mut Context,
        video: VideoId,
        file: VideoId,
    ) {
        if let Some(attachment) = self.transcripts.attachments.get_mut(&(video, file)) {
            attachment.is_removed = true;
        }
        self.index_attachments(file);
        if self.is_stored_for(file, video) && !self.is_attached(file) {
            // This can only fail if the file doesn't exist.
            drop(self.change_trash(context, TrashCommand::Put { video: file }));
        }
    }

    /// Whether `file` is a standalone file in the project of `video`, and not in the trash.
    pub(super) fn is_stored_for(&self, file: VideoId, video: VideoId) -> bool {
        self.video(file)
            .zip(self.original(video))
            .is_some_and(|(file, video)| file.is_standalone() && file.project == video.project)
    }
}
