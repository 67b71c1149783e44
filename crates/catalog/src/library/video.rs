//! Pure: the life cycle of a video: uploading, probing, rendering, ready or failed.

use crate::command::RenameVideo;
use std::collections::BTreeMap;

use protocol::Record;
use protocol::failure::Failure;
use protocol::fields::Fields;
use protocol::fields::label::FieldLabels;
use protocol::grade::Cdl;
use protocol::id::{
    BlobHash, FolderId, GenerationId, NodeId, ProjectId, RuleId, UploadId, VideoId,
};
use protocol::media::probe::Probe;
use protocol::time::Timestamp;
use protocol::upload::{Destination, Detect, Intake};

use super::annotation::Annotation;
use super::in_place::InPlace;
use super::tags::Labels;
use crate::Catalog;
use crate::archive::Archival;
use crate::context::Context;
use crate::limits;
use crate::outcome::{Rejection, Reply};
use crate::sequence::Sequence;
use crate::sequence::pack::Pack;
use crate::shared::Shared;
use crate::sorted_set::SortedSet;
use crate::upload::card::Slot;
use crate::upload::duplicate::MergedUpload;
use crate::upload::sidecar::Pairing;
use crate::upload::span::Spanned;

/// A video. Target size: less than 1 KiB, so that a million fit in memory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Video {
    pub id: VideoId,
    /// Display name, never used as a path.
    pub filename: String,
    pub size_bytes: u64,
    pub created_at: Timestamp,
    /// The upload that created it. Kept after the upload record is deleted, so that a repeated
    /// `CompleteUpload` is recognised.
    pub upload: Option<UploadId>,
    /// Hash of the original; `None` until the upload is complete.
    pub blob: Option<BlobHash>,
    /// Nodes that store a copy of the original. [`Catalog::holders`] lists all nodes that can read
    /// it.
    pub copies: Vec<NodeId>,
    pub probe: Option<Box<Probe>>,
    /// The published generation, which is the set of rendered files that players use.
    pub published: Option<GenerationId>,
    /// The generation being rendered.
    pub building: Option<GenerationId>,
    /// Why it could not be rendered; cleared by a retry.
    pub failure: Option<Box<Failure>>,
    /// Derived from the other fields; stored because lists are indexed by it.
    pub status: Status,
    /// Its tags, and the bins it is in.
    pub labels: Labels,
    /// The video's paths on camera cards.
    pub slots: SortedSet<Slot>,
    /// Whether the file is stored without being processed. See [`Video::kind`].
    pub is_stored_only: bool,
    /// Whether the client has terminated the finished upload, so that its upload URL no longer
    /// works.
    #[since(2)]
    pub is_upload_terminated: bool,
    #[since(2)]
    pub project: ProjectId,
    /// The rules that were applied to it, with the revision of each.
    #[since(2)]
    pub rules: BTreeMap<RuleId, u32>,
    /// The location of the original on external storage, for in-place media.
    #[since(2)]
    pub in_place: Option<Box<InPlace>>,
    /// The camera proxy that the video is rendered from, if its own file cannot be decoded.
    #[since(2)]
    pub shown_from: Option<VideoId>,
    /// The nodes in `copies` whose file is damaged or missing on disk, in order.
    #[since(3)]
    pub damaged_copies: Vec<NodeId>,
    /// Its role in a recording that spans several files. [`Video::span`] reads it.
    #[since(3)]
    pub spanned: Option<Box<Spanned>>,
    /// Set for an image sequence, whose original is its frame list.
    #[since(3)]
    pub sequence: Option<Box<Sequence>>,
    /// Set for a file with frames of an image sequence.
    #[since(3)]
    pub pack: Option<Box<Pack>>,
    /// Free-form fields, such as the shot and the artist.
    #[since(3)]
    pub fields: Shared<Fields>,
    #[since(3)]
    pub annotation: Annotation,
    /// The account that uploaded, moved or restored it into its project. Its permissions decide
    /// which automatic changes the file can cause.
    #[since(4)]
    pub added_by: Option<BlobHash>,
    /// The account that last changed what proxy rules match on, and when.
    #[since(4)]
    pub edited: Option<Box<(BlobHash, Timestamp)>>,
    /// Set once it has been sent to an archive.
    #[since(4)]
    pub archival: Option<Box<Archival>>,
    /// When it was last played or downloaded, to within a day. Set only while an archive exists.
    #[since(4)]
    pub used_at: Option<Timestamp>,
    /// Its ASC CDL; never the identity.
    #[since(4)]
    pub grade: Option<Box<Cdl>>,
    /// The folders that a file for an image sequence was uploaded from, newest first.
    #[since(4)]
    pub source_folders: Shared<Vec<String>>,
    /// Whether the library lists a file that is only stored. See [`Video::kind`].
    #[since(4)]
    pub is_listed_as_document: bool,
    /// `None` if nothing has chosen a folder yet, which shows it in the top folder.
    #[since(5)]
    pub folder: Option<FolderId>,
    /// The folder that its client asked for, until it is put there.
    #[since(5)]
    pub destination: Option<Shared<Destination>>,
    /// `None` if it came without an intake. [`Video::detects`] reads it.
    #[since(5)]
    pub detect: Option<Detect>,
    /// What it has got from grade files and checksum files.
    #[since(5)]
    pub pairing: Option<Box<Pairing>>,
    /// The uploads that were duplicates of it, newest first.
    #[since(5)]
    pub merged_uploads: Vec<MergedUpload>,
    /// For a saved string-out, the first and last frame of each item that had damaged or missing
    /// frames. Its own file decodes without errors.
    #[since(5)]
    pub inherited_damage: Vec<(u32, u32)>,
    /// The display labels of its fields. They move with the video, and no other project sees them.
    #[since(5)]
    pub field_labels: FieldLabels,
    /// The node that received its upload.
    #[since(6)]
    pub received_by: Option<NodeId>,
}

/// The kinds of file that have a [`Video`] record, and so share its originals, copies and trash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileKind<'a> {
    /// A library item: a video, a still, an audio file or an image sequence.
    Media,
    /// A file that is only stored: a file of a camera card, a subtitle file or a speech model.
    Sidecar,
    /// A library item that is only stored, such as a PDF.
    Document,
    /// A further file of a spanned recording.
    SpanPart,
    FramePack(&'a Pack),
}

/// Status of a video. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Status {
    #[default]
    Uploading = 0,
    Probing = 1,
    Rendering = 2,
    Ready = 3,
    Failed = 4,
    /// Not a video, but a sidecar file or a document.
    Kept = 5,
}

impl Status {
    pub const ALL: [Self; 6] = [
        Self::Uploading,
        Self::Probing,
        Self::Rendering,
        Self::Ready,
        Self::Failed,
        Self::Kept,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Uploading => "uploading",
            Self::Probing => "probing",
            Self::Rendering => "rendering",
            Self::Ready => "ready",
            Self::Failed => "failed",
            Self::Kept => "kept",
        }
    }
}

impl Video {
    /// A video without an original.
    pub(crate) fn new(id: VideoId, filename: String, project: ProjectId, at: Timestamp) -> Self {
        Self {
            id,
            filename,
            size_bytes: 0,
            created_at: at,
            status: Status::Uploading,
            project,
            ..Default::default()
        }
    }

    /// Applies the intake of a new file, before its record is first stored.
    pub(crate) fn take_in(&mut self, intake: &Intake) {
        self.detect = Some(intake.detect);
        if intake.destination != Destination::default() {
            self.destination = Some(intake.destination.clone().into());
        }
        if !intake.source_folder.is_empty() {
            self.source_folders = vec![intake.source_folder.clone()].into();
        }

        if intake.is_sidecar {
            self.is_stored_only = true;
        } else {
            self.fields = intake.fields.clone().into();
        }
    }

    /// Whether the ingest of this file asked for `what`.
    pub fn detects(&self, what: Detect) -> bool {
        self.detection().has(what)
    }

    /// Everything that the ingest of this file asked for.
    pub(crate) fn detection(&self) -> Detect {
        let default = if self.slots.is_empty() {
            Detect::FILE
        } else {
            Detect::CARD
        };
        self.detect.unwrap_or(default)
    }

    pub fn kind(&self) -> FileKind<'_> {
        match self.pack() {
            Some(pack) => FileKind::FramePack(pack),
            None if !self.is_stored_only => FileKind::Media,
            None if self.is_part() => FileKind::SpanPart,
            None if self.is_listed_as_document => FileKind::Document,
            None => FileKind::Sidecar,
        }
    }

    pub fn is_media(&self) -> bool {
        self.kind() == FileKind::Media
    }

    pub fn is_sidecar(&self) -> bool {
        self.kind() == FileKind::Sidecar
    }

    /// Derives the status from the other fields.
    ///
    /// A video that is playable stays ready, whatever happens to a newer generation.
    pub fn status_now(&self) -> Status {
        if self.blob.is_none() {
            Status::Uploading
        } else if self.is_stored_only {
            Status::Kept
        } else if self.published.is_some() {
            Status::Ready
        } else if self.failure.is_some() {
            Status::Failed
        } else if self.building.is_none() {
            Status::Probing
        } else {
            Status::Rendering
        }
    }
}

impl Catalog {
    /// Like [`Self::video`], but finds only [`FileKind::Media`].
    pub fn media_file(&self, id: VideoId) -> Option<&Video> {
        self.video(id).map(AsRef::as_ref).filter(|it| it.is_media())
    }

    /// Like [`Self::video`], but finds only media and documents.
    pub fn listed_file(&self, id: VideoId) -> Option<&Video> {
        self.video(id)
            .filter(|it| it.is_listed())
            .map(AsRef::as_ref)
    }

    pub(crate) fn rename_video(
        &mut self,
        context: &mut Context,
        command: RenameVideo,
    ) -> Result<Reply, Rejection> {
        let RenameVideo {
            video: id,
            filename,
        } = command;
        let mut video = self.video_or_refuse(id)?;
        limits::check_filename(&filename, &self.settings)?;
        self.check_new_name(&video, &filename)?;
        if video.filename == filename {
            return Ok(Reply::Already);
        }
        video.filename = filename;
        self.put_video(context, video);
        Ok(Reply::Done)
    }

    pub(crate) fn video_or_refuse(&self, id: VideoId) -> Result<Video, Rejection> {
        self.videos
            .get(&id)
            .map(|video| (**video).clone())
            .ok_or_else(|| Rejection::not_found(format!("video {id}")))
    }
}
