//! Pure: the revision, which counts the changes that concern originals.
//!
//! Nodes store it beside the originals, so a higher number there shows that this catalogue is an old
//! copy. Unlike the log index, it doesn't grow when a node merely starts.

use protocol::format_level::FormatLevel;

use crate::archive::ArchiveCommand;
use crate::cluster::membership::ClusterCommand;
use crate::legacy::rules::LevelRules;
use crate::{Catalog, Command};

/// What a rollback across a command could cost.
enum Loss {
    /// Nothing that decides whether an original is kept.
    Nothing,
    /// The catalogue would lack an original, or keep one for too short a time.
    Originals,
    /// Like `Originals`, or it would be wrong about where the copies are. Released format levels
    /// don't count these commands.
    Copies,
}

impl Command {
    /// Whether the command can add an original or a copy, or change how long one must be kept.
    pub(crate) const fn raises_revision(&self, level: FormatLevel) -> bool {
        match self.loss() {
            Loss::Nothing => false,
            Loss::Originals => LevelRules(level).records_deletions(),
            Loss::Copies => LevelRules(level).counts_copy_changes(),
        }
    }

    /// These matches have no wildcard, so that a new command needs a decision.
    const fn loss(&self) -> Loss {
        match self {
            Self::CompleteUpload(_)
            | Self::Ingest(_)
            | Self::Card(_)
            | Self::Folder(_)
            | Self::Offline(_)
            | Self::Trash(_)
            | Self::Users(_) => Loss::Originals,

            // The settings include the trash period and the number of copies.
            Self::SetSettings { .. } | Self::Sequence(_) | Self::InPlace(_) => Loss::Copies,

            Self::Archive(command) => command.loss(),
            Self::Cluster(command) => command.loss(),

            // A rollback across a deletion only keeps a file for longer, and the commands in a
            // transaction count by themselves.
            Self::DeleteVideo { .. }
            | Self::Deletion(_)
            | Self::Transaction(_)
            | Self::Expect(_)
            | Self::AnnounceNode { .. }
            | Self::RaiseLevel(_)
            | Self::Pool(_)
            | Self::OpenUpload(_)
            | Self::AbortUpload { .. }
            | Self::AssignJob(_)
            | Self::DuplicateJob(_)
            | Self::RenewLease(_)
            | Self::FinishJob(_)
            | Self::FailJob(_)
            | Self::ReleaseJob(_)
            | Self::RetryJob { .. }
            | Self::CancelJob { .. }
            | Self::Priority(_)
            | Self::PublishUnit(_)
            | Self::LoseUnit(_)
            | Self::PublishGeneration { .. }
            | Self::ForgetGeneration { .. }
            | Self::Delivery(_)
            | Self::RenameVideo(_)
            | Self::ChangeFields(_)
            | Self::ClipMetadata(_)
            | Self::Sidecar(_)
            | Self::CreateSubclip(_)
            | Self::ChangeSubclip(_)
            | Self::DeleteSubclip { .. }
            | Self::RenderSubclip { .. }
            | Self::SetSubclipQuality(_)
            | Self::Add(_)
            | Self::Proxy(_)
            | Self::Rule(_)
            | Self::Pull(_)
            | Self::File(_)
            | Self::Stringout(_)
            | Self::SyncedAudio(_)
            | Self::SetColourTransform(_)
            | Self::SetGrade(_)
            | Self::Transcript(_)
            | Self::Recognition(_)
            | Self::Review(_)
            | Self::ReviewLink(_)
            | Self::Notify(_)
            | Self::Access(_)
            | Self::AuditCommand(_)
            | Self::Policy(_)
            | Self::RecordUsage(_) => Loss::Nothing,
        }
    }
}

impl ArchiveCommand {
    const fn loss(&self) -> Loss {
        match self {
            Self::Archive(_)
            | Self::Drain(_)
            | Self::Restore(_)
            | Self::Cancel(_)
            | Self::Remove(_)
            | Self::Import(_) => Loss::Originals,

            Self::Free(_) | Self::FreeUrgently(_) | Self::Unpark(_) | Self::Rename(_) => {
                Loss::Copies
            }

            // A copy in an archive is read again before the nodes' copies are freed. Checkpoints
            // cover the files that were written.
            Self::Mount(_)
            | Self::Configure(_)
            | Self::Verify(..)
            | Self::Check(..)
            | Self::Report(_)
            | Self::FolderTaken(..)
            | Self::Deleted(..)
            | Self::Refreshed(_)
            | Self::TakeOver(_)
            | Self::Accept(_)
            | Self::Checkpoint(_) => Loss::Nothing,
        }
    }
}

impl ClusterCommand {
    const fn loss(&self) -> Loss {
        match self {
            Self::AddCopy(_) | Self::DropCopy(_) | Self::RetireCopy(_) => Loss::Copies,

            // A node finds its damaged copies again, and a removed node can't verify a copy.
            Self::MarkDamaged(_)
            | Self::RemoveNode { .. }
            | Self::RemoveLostNode(_)
            | Self::CreateToken(_)
            | Self::RevokeToken(_)
            | Self::OpenNames(_)
            | Self::AdmitNode(_)
            | Self::UpdateNode(_)
            | Self::DrainNode(_)
            | Self::HoldsCaKey(_)
            | Self::Origin(_)
            | Self::Ca(_) => Loss::Nothing,
        }
    }
}

impl Catalog {
    /// The number of changes that have concerned originals.
    pub fn revision(&self) -> u64 {
        self.deletions.state.revision
    }

    pub(crate) fn raise_revision(&mut self) {
        self.deletions.state.revision = self.revision().saturating_add(1);
    }
}
