//! Pure: joins the files of a spanned recording into one video.
//!
//! Every file is first probed by itself. `runs` works out which files should be one video, and
//! `join` probes them together as a job of the first one. The later files become card files only
//! when that probe has succeeded, so a failure leaves the separate videos as they were.
//!
//! A file that is likely to be joined is *held*: it has a probe but isn't rendered. Its only job is
//! a delayed probe, which ends the wait if the other files don't arrive.
//!
//! The files of a take that has one file per track are joined in the same way (`takes`).

mod group;
mod join;
mod retry;
mod runs;
mod sources;
mod takes;

use std::collections::BTreeSet;

use protocol::Record;
use protocol::failure::Failure;
use protocol::id::{CardId, VideoId};
use protocol::media::probe::AudioTrack;
use protocol::time::Span;
use protocol::upload::span::{self, ClipMetadata, Edges};

use self::retry::Refusal;
use crate::Catalog;
use crate::context::Context;
use crate::index::TextSource;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

/// Maximum number of further files of one video, including the audio files of P2 clips.
pub const PARTS_MAX: usize = 255;
/// How long a file waits for the other files of its recording before it is rendered by itself.
pub const HELD_FOR: Span = Span::from_secs(600);

/// The role of a card file in a spanned recording.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Spanned {
    /// The files that the video is rendered from after its own, in playback order.
    pub parts: Vec<VideoId>,
    /// The videos that have this file as a part, including those in the trash. There are several
    /// if the first file of the recording was uploaded again.
    pub owners: BTreeSet<VideoId>,
    /// Why the video doesn't have all of its recording.
    pub warning: Option<String>,
    /// Whether rendering waits for other files.
    pub is_held: bool,
    /// The timing of this file by itself, once it has been joined with others.
    pub timing: Option<FileTiming>,
    /// The parts that the current probe job reads. They replace `parts` if it succeeds.
    joining: Vec<VideoId>,
    /// The file names of `parts`, for searching.
    part_names: String,
    /// The result of the file's own probe, which outlasts that probe.
    edges: Option<Edges>,
    /// Why the file's own probe failed.
    failure: Option<Failure>,
    /// Why a probe that added this file to a video failed.
    refusal: Option<Refusal>,
    /// Whether this is a metadata file that the leader has yet to read.
    is_unread: bool,
    metadata: Option<ClipMetadata>,
    /// The fingerprint that the file shares with the other tracks of its take.
    #[since(4)]
    take: Option<u64>,
}

/// How an NLE that doesn't join a recording sees one of its files.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FileTiming {
    pub frames: u64,
    pub start_timecode: Option<String>,
    /// The file's audio tracks, if it is a file of a take.
    #[since(4)]
    audio: Vec<AudioTrack>,
}

static UNSPANNED: Spanned = Spanned {
    parts: Vec::new(),
    owners: BTreeSet::new(),
    warning: None,
    is_held: false,
    timing: None,
    joining: Vec::new(),
    part_names: String::new(),
    edges: None,
    failure: None,
    refusal: None,
    is_unread: false,
    metadata: None,
    take: None,
};

/// The leader has read a clip metadata file.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetClipMetadata {
    pub file: VideoId,
    pub metadata: ClipMetadata,
}

impl Video {
    /// The file's role in a spanned recording; empty for most files.
    pub fn span(&self) -> &Spanned {
        self.spanned.as_deref().unwrap_or(&UNSPANNED)
    }

    fn span_mut(&mut self) -> &mut Spanned {
        self.spanned.get_or_insert_default()
    }

    /// Whether another video is rendered from this file.
    pub fn is_part(&self) -> bool {
        !self.span().owners.is_empty() || self.pack.is_some()
    }

    /// Whether further files are being added to the video.
    pub fn is_joining(&self) -> bool {
        !self.span().joining.is_empty()
    }

    fn timing(&self) -> Option<FileTiming> {
        self.span().timing.clone().or_else(|| {
            let probe = self.probe.as_deref()?;
            Some(FileTiming {
                frames: probe.video.frames,
                start_timecode: probe.timecode.as_ref().map(|found| found.text.clone()),
                audio: self
                    .span()
                    .take
                    .map_or_else(Vec::new, |_| probe.audio.clone()),
            })
        })
    }

    /// What the file's own probe found out about joining it.
    fn edges(&self) -> Option<Edges> {
        let edges = self
            .span()
            .edges
            .or_else(|| Edges::of(self.probe.as_deref()?));
        edges.filter(|_| self.shown_from.is_none())
    }
}

impl Catalog {
    /// The clip metadata files that the leader has to read.
    pub fn unread_clip_metadata(&self) -> impl Iterator<Item = &Video> {
        let ids = self.index.unread_clip_metadata.iter();
        ids.filter_map(|id| self.video(*id).map(AsRef::as_ref))
    }

    pub(crate) fn set_clip_metadata(
        &mut self,
        context: &mut Context,
        command: SetClipMetadata,
    ) -> Result<Reply, Rejection> {
        let mut file = self.video_or_refuse(command.file)?;
        limits::at_most(
            "the number of linked files",
            count(command.metadata.links.len()),
            count(span::LINKS_MAX),
        )?;
        if !file.span().is_unread {
            return Ok(Reply::Already);
        }
        let span = file.span_mut();
        (span.is_unread, span.metadata) = (false, Some(command.metadata));
        self.put_video(context, file);
        self.card_file_changed(context, command.file);
        Ok(Reply::Done)
    }

    /// Joins the recordings that a new, completed or restored file adds to.
    pub(crate) fn card_file_changed(&mut self, context: &mut Context, id: VideoId) {
        let file = self.video(id).filter(|_| self.joins_recordings());
        let Some(file) = file.cloned() else {
            return;
        };
        let is_metadata = !file.is_media()
            && file.blob.is_some()
            && file.size_bytes <= span::METADATA_MAX_BYTES
            && !(file.slots.is_empty() && file.is_unread())
            && file.has_span_path(span::is_metadata);
        if is_metadata && file.spanned.is_none() {
            let mut file = (*file).clone();
            file.span_mut().is_unread = true;
            self.put_video(context, file);
        }
        // Grouping parses every path on the card, which is too slow to repeat for each photo.
        let slots = file.slots.iter();
        let is_track = self.is_track_file(&file);
        let slots = slots
            .filter(|slot| is_track || span::is_relevant(&slot.path) || self.is_full(slot.card));
        for slot in slots.collect::<Vec<_>>() {
            let runs = self.runs(&self.card_group(slot.card));
            for run in runs {
                self.advance(context, &run, None);
            }
        }

        let runs = self.folder_group(&file).map(|group| self.runs(&group));
        for run in runs.unwrap_or_default() {
            self.advance(context, &run, None);
        }
    }

    /// Whether a card has as many files as its client has announced.
    fn is_full(&self, id: CardId) -> bool {
        let files = self.card(id).and_then(|card| card.files);
        files.is_some_and(|files| u64::from(files) == count(self.count_paths(id)))
    }

    fn joins_recordings(&self) -> bool {
        self.level.joins_recordings() && !self.is_local_view()
    }

    /// Makes the video `owner` let go of a part. Returns the file if no other video needs it.
    pub(crate) fn disown(
        &mut self,
        context: &mut Context,
        owner: VideoId,
        part: VideoId,
    ) -> Option<Video> {
        let mut file = self.video_or_refuse(part).ok()?;
        file.span_mut().owners.remove(&owner);
        let is_free = !file.is_part();
        if is_free {
            file.spanned = None;
        }
        self.put_video(context, file.clone());
        is_free.then_some(file)
    }

    /// Updates the indexes when the record `old` of the file `id` is replaced by `new`.
    pub(crate) fn index_span(&mut self, id: VideoId, old: Option<&Video>, new: Option<&Video>) {
        self.index.sidecars.updated(id, old, new);

        let [old, new] = [old, new].map(|video| video.map_or(&UNSPANNED, Video::span));
        if old.part_names != new.part_names {
            self.index.texts.put(id, TextSource::Parts, &new.part_names);
        }
        if new.is_unread {
            self.index.unread_clip_metadata.insert(id);
        } else if old.is_unread {
            self.index.unread_clip_metadata.remove(&id);
        }
    }
}
