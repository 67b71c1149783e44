//! Pure: image sequences. A sequence is one video, whose original is its frame list.
//!
//! A command only marks a sequence as outdated. `update` starts its next generation at the end of
//! the command, or when the current one is published, and `switch` makes that generation the one
//! that plays.

pub mod command;
pub mod pack;
pub mod place;
pub mod settings;
pub mod source;
pub mod unavailable;
pub mod update;

mod audio;
mod colour_space;
mod filename;
mod frames;
pub(crate) mod index;
mod inherit;
mod moved;
pub(crate) mod names;
mod open;
mod ranges;
mod sample;
pub(crate) mod switch;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, ProjectId, VideoId};
use protocol::media::probe::Probe;
use protocol::sequence::list::{FrameList, Location};
use protocol::sequence::name::Pattern;
use protocol::sequence::set::FrameSet;
use protocol::sequence::{NumberRange, Settings};
use protocol::time::Timestamp;
use protocol::upload::FileState;

use self::index::Scope;
use self::source::SourceFolder;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::count;
use crate::outcome::Rejection;

pub use command::SequenceCommand;
pub use ranges::changed_ranges;

/// The part of a video's record that only an image sequence has. Its size doesn't depend on the
/// number of frames.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct Sequence {
    pub pattern: Pattern,
    /// The client's folder, or the path within the external storage, which is empty for its root.
    pub folder: String,
    pub origin: Origin,
    /// The sequence's own settings.
    pub settings: Settings,
    /// The frames that the finished shot will have.
    pub expected: Option<NumberRange>,
    /// Set if only some frames of `expected` will have a file. [`Sequence::expected_set`] reads both.
    #[since(4)]
    expected_frames: Option<FrameSet>,
    /// A summary of the newest frame list; `None` until there is one.
    pub contents: Option<Contents>,
    /// Whether the folder of an in-place sequence has disappeared.
    pub is_missing: bool,
    /// When it last got a frame list, or was opened while it had none.
    pub changed_at: Timestamp,
    /// The project's settings. The frame rate is the one at the time of the first probe.
    defaults: Settings,
    /// Whether the project's colour space must suit the files. This is false for a sequence from
    /// before format level 4 until its project's settings are saved, so that it keeps its colours.
    #[since(4)]
    matches_defaults: bool,
    /// The probe result as the worker reported it.
    probed: Option<Box<Probe>>,
    /// The changed frames that no generation covers yet.
    dirty: Vec<NumberRange>,
    /// Whether anything has changed since the last generation or the first probe was started.
    is_outdated: bool,
    /// Whether a user has asked for all pieces to be rendered again.
    renders_all: bool,
    /// The lists before the newest one, which running jobs may still be fetching.
    earlier_lists: Vec<BlobHash>,
    /// The real folder of the first upload that named one, and the frames of all such uploads.
    #[since(4)]
    source: Option<Box<SourceFolder>>,
    /// Increases when frames are replaced or lost, but not when frames are added.
    #[since(5)]
    pub revision: i64,
}

/// Where the frames of a sequence come from. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Origin {
    Uploaded = 0,
    Watched = 1,
    /// `storage` is the name of a [`crate::library::in_place::Folder`].
    InPlace {
        storage: String,
    } = 2,
    /// It was in place on `storage` until all its frames were uploaded.
    #[since(5)]
    Stored {
        storage: String,
    } = 3,
}

impl Origin {
    /// The external storage that the frames were found on, even if they have been uploaded since.
    /// The sequence's folder is a path within it.
    pub fn source_storage(&self) -> Option<&str> {
        match self {
            Self::InPlace { storage } | Self::Stored { storage } => Some(storage),
            Self::Uploaded | Self::Watched => None,
        }
    }
}

/// A summary of a frame list.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Contents {
    /// The first and last frame in the list.
    pub numbers: NumberRange,
    /// Number of frames in the list, including those that are gone.
    pub files: u64,
    /// Total size of the frames.
    pub size_bytes: u64,
    /// The newest modification time of an in-place frame; 0 if there is none.
    pub modified_ns: i64,
    /// Ranges that cover all frames that were deleted from external storage.
    pub gone: Vec<NumberRange>,
    /// Total size of those frames.
    pub gone_bytes: u64,
    /// The distance between frames: 2 for a shot on twos.
    pub step: u32,
}

impl Contents {
    /// Returns `None` for a list without frames.
    pub fn of(list: &FrameList) -> Option<Self> {
        let frames = || list.frames.iter();
        let gone = || frames().filter(|frame| frame.location == Location::Gone);
        let times = frames().filter_map(|frame| match frame.location {
            Location::InPlace { modified_ns } => Some(modified_ns),
            Location::Packed { .. } | Location::Gone => None,
        });
        Some(Self {
            numbers: NumberRange {
                first: list.frames.first()?.number,
                last: list.frames.last()?.number,
            },
            files: count(list.frames.len()),
            size_bytes: frames().map(|frame| frame.size_bytes).sum(),
            modified_ns: times.max().unwrap_or(0),
            gone: ranges::bounded(gone().map(|frame| ranges::single(frame.number))),
            step: list.step(),
            gone_bytes: gone().map(|frame| frame.size_bytes).sum(),
        })
    }

    /// The total size and the newest modification time of the frames on external storage.
    pub const fn state(&self) -> FileState {
        FileState {
            size_bytes: self.size_bytes.saturating_sub(self.gone_bytes),
            modified_ns: self.modified_ns,
        }
    }
}

impl Sequence {
    /// The name of the external storage, if the frames are in place.
    pub fn storage(&self) -> Option<&str> {
        match &self.origin {
            Origin::InPlace { storage } => Some(storage),
            Origin::Uploaded | Origin::Watched | Origin::Stored { .. } => None,
        }
    }

    /// Number of frames in the newest list.
    pub fn files(&self) -> u64 {
        self.contents.as_ref().map_or(0, |it| it.files)
    }

    /// The storage of an in-place sequence, and the path that stands for its frames.
    pub(crate) fn location(&self) -> Option<(&str, String)> {
        Some((self.storage()?, names::path(&self.folder, &self.pattern)))
    }

    /// Whether a frame has been probed.
    pub(crate) fn is_probed(&self) -> bool {
        self.probed.is_some()
    }

    /// The frames that can't be read because they were deleted from external storage.
    fn gone(&self) -> &[NumberRange] {
        match &self.contents {
            Some(contents) if self.is_missing => std::slice::from_ref(&contents.numbers),
            Some(contents) => &contents.gone,
            None => &[],
        }
    }
}

impl Video {
    /// The details of an image sequence; `None` for other videos.
    pub fn sequence(&self) -> Option<&Sequence> {
        self.sequence.as_deref()
    }

    /// The size to show: that of all frames for a sequence, and otherwise that of the original.
    pub fn media_bytes(&self) -> u64 {
        self.sequence().map_or(self.size_bytes, |sequence| {
            sequence.contents.as_ref().map_or(0, |it| it.size_bytes)
        })
    }

    /// Whether new frames or settings have yet to reach the renditions of a sequence.
    /// [`Catalog::is_updating`] also considers packs that are not listed yet.
    fn has_pending_update(&self) -> bool {
        self.sequence().is_some_and(|it| it.is_outdated)
            || (self.building.is_some() && self.failure.is_none())
    }
}

impl Catalog {
    /// All sequences that aren't in the trash.
    pub(crate) fn sequences(&self) -> impl Iterator<Item = &Video> {
        let ids = self.index.sequences.shots.iter();
        ids.filter_map(|(.., id)| self.video(*id).map(AsRef::as_ref))
    }

    /// The uploaded or watched sequence with this identity.
    pub fn find_sequence(
        &self,
        project: ProjectId,
        folder: &str,
        pattern: &Pattern,
    ) -> Option<&Video> {
        self.sequence_at(Scope::Project(project), folder, pattern)
    }

    /// The in-place sequence at this place, in whichever project it is.
    pub fn sequence_in_place(
        &self,
        storage: &str,
        folder: &str,
        pattern: &Pattern,
    ) -> Option<&Video> {
        self.sequence_at(Scope::Storage(storage.to_owned()), folder, pattern)
    }

    /// The in-place sequences of a storage, sorted by folder and pattern.
    pub fn sequences_in_storage<'a>(
        &'a self,
        storage: &str,
    ) -> impl Iterator<Item = &'a Video> + use<'a> {
        let ids = self
            .index
            .sequences
            .in_scope(&Scope::Storage(storage.to_owned()));
        ids.filter_map(|id| self.video(id).map(AsRef::as_ref))
    }

    /// The sequences that were in place on a storage until their frames were uploaded.
    pub fn sequences_stored_from<'a>(
        &'a self,
        storage: &str,
    ) -> impl Iterator<Item = &'a Video> + use<'a> {
        let ids = self
            .index
            .sequences
            .in_scope(&Scope::Stored(storage.to_owned()));
        ids.filter_map(|id| self.video(id).map(AsRef::as_ref))
    }

    /// Whether `video` is a sequence in the library that depends on external storage.
    pub fn is_sequence_in_place(&self, video: VideoId) -> bool {
        self.video(video)
            .and_then(|found| found.sequence()?.storage())
            .is_some()
    }

    /// If an in-place sequence was deleted or uploaded, returns its [`Contents::state`] at that time.
    /// Scans ignore its frames until their state differs.
    pub fn ignored_sequence(
        &self,
        storage: &str,
        folder: &str,
        pattern: &Pattern,
    ) -> Option<FileState> {
        self.left_out(storage, &names::path(folder, pattern))
    }

    /// The nodes that mount the storage of an in-place sequence; empty for other videos.
    pub fn frame_readers(&self, video: &Video) -> Vec<NodeId> {
        let storage = video.sequence().and_then(Sequence::storage);
        let folder = storage.and_then(|name| self.folder(name));
        folder.map_or_else(Vec::new, |folder| folder.nodes.iter().copied().collect())
    }

    /// The nodes that a job of `video` should run near. For uploaded frames, these are the nodes
    /// with the list, because each pack has its own.
    pub(crate) fn media_holders(&self, video: &Video) -> Vec<NodeId> {
        match video.sequence().and_then(Sequence::storage) {
            Some(_) => self.frame_readers(video),
            None => self.holders(video),
        }
    }

    /// Whether new frames or settings have yet to reach the renditions of a sequence.
    pub fn is_updating(&self, video: &Video) -> bool {
        video.sequence.is_some()
            && (video.has_pending_update()
                || self.pending_packs_of(video.id).next().is_some()
                || self.is_being_probed(video.id))
    }

    /// Whether `worker` is a pool worker with a running job of this sequence.
    pub fn can_read_frames(&self, worker: NodeId, video: VideoId) -> bool {
        self.permitted_jobs_of(worker).any(|job| job.video == video)
    }

    /// Whether `blob` is a pack or a recent frame list of `video`.
    pub(crate) fn is_blob_of_sequence(&self, video: &Video, blob: &BlobHash) -> bool {
        let mut packs = self.videos_of_blob(blob).filter_map(|file| file.pack());
        video.sequence().is_some_and(|sequence| {
            sequence.earlier_lists.contains(blob) || packs.any(|pack| pack.sequence == video.id)
        })
    }

    fn sequence_at(&self, scope: Scope, folder: &str, pattern: &Pattern) -> Option<&Video> {
        let id = self.index.sequences.find(scope, folder, pattern)?;
        self.video(id).map(AsRef::as_ref)
    }

    /// Returns a sequence's video without its `sequence` field, and that field.
    fn sequence_or_refuse(&self, id: VideoId) -> Result<(Video, Sequence), Rejection> {
        let mut video = self.video_or_refuse(id)?;
        match video.sequence.take() {
            Some(sequence) => Ok((video, *sequence)),
            None => Err(refusal(&video.filename, "not an image sequence")),
        }
    }

    fn put_sequence(&mut self, context: &mut Context, mut video: Video, sequence: Sequence) {
        video.sequence = Some(Box::new(sequence));
        self.put_video(context, video);
    }
}

fn refusal(filename: &str, state: &str) -> Rejection {
    Rejection::wrong_state(format!("the video {filename:?}"), state)
}
