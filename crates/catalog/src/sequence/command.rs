//! Pure: the commands that change image sequences.

use protocol::Record;
use protocol::id::{BlobHash, GenerationId, NodeId, ProjectId, VideoId};
use protocol::job::Unit;
use protocol::sequence::name::Pattern;
use protocol::sequence::set::FrameSet;
use protocol::sequence::{NumberRange, Settings};
use protocol::upload::Intake;

use super::source::SourceFolder;
use super::{Contents, Origin};
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::{Catalog, Command};

/// Maximum number of packs in one command.
pub const PACKS_AT_ONCE: usize = 256;

/// Changes to image sequences. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum SequenceCommand {
    /// Replies with [`Reply::UploadCompleted`], which names the sequence.
    Open(Box<OpenSequence>) = 0,
    SetFrames(Box<SetFrames>) = 1,
    /// A pending pack can't be indexed. It is kept, but adds no frames.
    RefusePack {
        pack: VideoId,
        reason: String,
    } = 2,
    MergePacks(MergePacks) = 3,
    /// Deletes a merged pack that hasn't replaced its sources yet.
    AbandonMerge {
        pack: VideoId,
    } = 4,
    /// The folder of an in-place sequence has moved or is back, or is gone if `folder` is `None`.
    Locate {
        video: VideoId,
        folder: Option<String>,
    } = 5,
    /// Replaces the sequence's own settings.
    SetSettings {
        video: VideoId,
        settings: Settings,
    } = 6,
    /// Replaces the project's settings.
    SetDefaults {
        project: ProjectId,
        settings: Settings,
    } = 7,
    /// The objects of these inherited units have been copied within the origin.
    UnitsCopied {
        generation: GenerationId,
        units: Vec<Unit>,
    } = 8,
    /// These inherited units can't be copied, so they are rendered.
    UnitsNotCopied {
        generation: GenerationId,
        units: Vec<Unit>,
    } = 9,
    /// Announces frames for a sequence. Refused if they come from another shot's folder.
    #[since(4)]
    SetSource {
        video: VideoId,
        source: SourceFolder,
    } = 10,
    /// Records a folder that a file, such as a shot's audio, was uploaded from.
    #[since(4)]
    AddFolder {
        video: VideoId,
        folder: String,
    } = 11,
}

/// Finds or creates a sequence in the caller's project.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OpenSequence {
    /// The ID for the sequence, if it is new.
    pub video: VideoId,
    pub pattern: Pattern,
    pub folder: String,
    pub origin: Origin,
    /// `None` leaves it unchanged.
    pub expected: Option<NumberRange>,
    /// The frames of `expected` that will have a file; `None` for all of them.
    #[since(4)]
    pub expected_frames: Option<FrameSet>,
    /// Settings that are `None` stay unchanged.
    pub settings: Settings,
    /// Applies only to a new sequence.
    #[since(5)]
    pub intake: Option<Box<Intake>>,
    /// The similar sequences that the shot differs from. If another one has appeared since they were
    /// compared, no sequence is created, and the reply is [`Reply::Already`].
    #[since(6)]
    pub compared: Option<Vec<VideoId>>,
}

/// Replaces the frame list. Refused with [`Rejection::WrongState`] if the current list isn't
/// `previous`, or if a pack in `packs` is neither pending nor ready to replace its sources.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetFrames {
    pub video: VideoId,
    pub previous: Option<BlobHash>,
    /// The new list. It can equal `previous`, if it was rebuilt or the packs added nothing.
    pub list: BlobHash,
    pub list_bytes: u64,
    /// The node that has stored the list.
    pub node: NodeId,
    /// From [`Contents::of`].
    pub contents: Contents,
    /// From [`super::changed_ranges`].
    pub dirty: Vec<NumberRange>,
    /// The packs that this list is the first to include. The sources of a merged pack are deleted,
    /// so the list must no longer refer to them.
    pub packs: Vec<VideoId>,
    /// Whether the list of an in-place sequence now has all its files in packs.
    #[since(5)]
    pub leaves_storage: bool,
    /// Whether this is the first list, or may lack the content of a frame in `previous`.
    #[since(5)]
    pub starts_revision: bool,
}

/// Adds a pack with all members of `sources`. It is replicated like any other, and replaces them
/// when a [`SetFrames`] includes it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MergePacks {
    pub video: VideoId,
    /// The ID for the merged pack.
    pub pack: VideoId,
    pub blob: BlobHash,
    pub size_bytes: u64,
    /// The node that has stored it.
    pub node: NodeId,
    /// Consecutive packs, oldest first, as [`Catalog::packs_to_merge`] returns them.
    pub sources: Vec<VideoId>,
}

impl From<SequenceCommand> for Command {
    fn from(command: SequenceCommand) -> Self {
        Self::Sequence(command)
    }
}

impl Catalog {
    pub(crate) fn change_sequence(
        &mut self,
        context: &mut Context,
        command: SequenceCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            SequenceCommand::Open(open) => self.open_sequence(context, &open),
            SequenceCommand::SetFrames(set) => self.set_frames(context, *set),
            SequenceCommand::RefusePack { pack, reason } => self.refuse_pack(context, pack, reason),
            SequenceCommand::MergePacks(merge) => self.merge_packs(context, merge),
            SequenceCommand::AbandonMerge { pack } => self.abandon_merge(context, pack),
            SequenceCommand::Locate { video, folder } => self.locate(context, video, folder),
            SequenceCommand::SetSettings { video, settings } => {
                self.set_sequence_settings(context, video, settings)
            }
            SequenceCommand::SetDefaults { project, settings } => {
                self.set_sequence_defaults(context, project, &settings)
            }
            SequenceCommand::UnitsCopied { generation, units } => {
                self.settle_inherited(context, generation, &units, true)
            }
            SequenceCommand::UnitsNotCopied { generation, units } => {
                self.settle_inherited(context, generation, &units, false)
            }
            SequenceCommand::SetSource { video, source } => {
                self.set_source_folder(context, video, source)
            }
            SequenceCommand::AddFolder { video, folder } => {
                self.add_source_folder(context, video, folder)
            }
        }
    }
}
