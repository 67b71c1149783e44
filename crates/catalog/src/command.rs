//! Pure: the commands that change the catalogue.
//!
//! Append only, because existing logs identify the variants by position. A new variant must contain
//! `#[since]`, so that it can't enter the log until all nodes can read it.

use protocol::Record;
use protocol::cluster::settings::Settings;
use protocol::failure::Failure;
use protocol::id::{BlobHash, GenerationId, JobId, NodeId, SubclipId, UploadId, VideoId};
use protocol::job::{Progress, Unit};
use protocol::media::FrameRange;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::Probe;
use protocol::subclip::{Method, Mode};
use protocol::time::Timestamp;

use super::notify::NotifyCommand;
use super::playback::DeliveryCommand;
use super::review::ReviewCommand;
use super::upload::OpenUpload;
use crate::access::api_token::AccessCommand;
use crate::access::audit_log::AuditCommand;
use crate::access::users::UserCommand;
use crate::archive::ArchiveCommand;
use crate::archive::policy::PolicyCommand;
use crate::cluster::format_level::RaiseLevel;
use crate::cluster::membership::ClusterCommand;
use crate::cluster::node::Node;
use crate::cluster::pool::PoolCommand;
use crate::editing::audio_sync::AudioSyncCommand;
use crate::editing::bulk_add::Addition;
use crate::editing::colour_transform::SetColourTransform;
use crate::editing::grade::SetGrade;
use crate::editing::proxy::ProxyCommand;
use crate::editing::proxy_rule::RuleCommand;
use crate::editing::stringout::StringoutCommand;
use crate::expectation::Expectation;
use crate::library::fields::ChangeFields;
use crate::library::in_place::InPlaceCommand;
use crate::library::trash::TrashCommand;
use crate::render::job::Placement;
use crate::render::priority::PriorityCommand;
use crate::review::review_link::ReviewLinkCommand;
use crate::sequence::SequenceCommand;
use crate::transaction::TransactionCommand;
use crate::transcript::TranscriptCommand;
use crate::transcript::recognition::RecognitionCommand;
use crate::upload::card::CardCommand;
use crate::upload::offline::SyncStep;
use crate::upload::resume::IngestCommand;
use crate::upload::span::SetClipMetadata;

/// A change to the catalogue. The proposer chooses ids and times, so that `apply` is deterministic.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Command {
    /// A node announces its properties and encoders; sent at every start.
    AnnounceNode {
        node: Box<Node>,
    } = 0,
    /// Replaces the replicated settings.
    SetSettings {
        settings: Settings,
    } = 1,

    /// Opens an upload and creates its video in state `uploading`.
    OpenUpload(OpenUpload) = 2,
    /// The whole file is verified and stored in the blob store of `node`.
    CompleteUpload(CompleteUpload) = 3,
    /// The upload was aborted or expired; its video is deleted too.
    AbortUpload {
        upload: UploadId,
    } = 4,

    /// The scheduler assigns a queued job to a node.
    AssignJob(AssignJob) = 5,
    /// Extends the lease of a running job.
    RenewLease(RenewLease) = 6,
    /// The attempt succeeded and its result is verified.
    FinishJob(FinishJob) = 7,
    /// The attempt failed.
    FailJob(FailJob) = 8,
    /// The lease expired, or the node released the job. This doesn't count as a failed attempt.
    ReleaseJob(ReleaseJob) = 9,
    /// A user retries a failed or cancelled job.
    RetryJob {
        job: JobId,
    } = 10,
    /// A user cancels a job.
    CancelJob {
        job: JobId,
    } = 11,

    /// The unit's files and manifest are in the origin.
    PublishUnit(PublishUnit) = 12,
    /// The node lost the files of a finished, unpublished unit: render it again.
    LoseUnit(LoseUnit) = 13,
    /// The playlists are in the origin, so the video is playable.
    PublishGeneration {
        generation: GenerationId,
    } = 14,

    RenameVideo(RenameVideo) = 15,
    /// Deletes a video permanently. Its generations are retired, and their files are later deleted
    /// from the origin.
    DeleteVideo {
        video: VideoId,
    } = 16,
    /// The objects of a retired generation have been deleted from the origin.
    ForgetGeneration {
        generation: GenerationId,
    } = 17,

    /// Creates a subclip.
    CreateSubclip(CreateSubclip) = 18,
    /// Changes a subclip. Fields that are `None` stay unchanged. A new range or mode invalidates
    /// its rendered file.
    ChangeSubclip(ChangeSubclip) = 19,
    /// Deletes a subclip. Its file is later deleted from the origin.
    DeleteSubclip {
        subclip: SubclipId,
    } = 20,
    /// Renders a subclip to a file.
    RenderSubclip {
        subclip: SubclipId,
    } = 21,
    /// Cluster membership and copies of originals.
    Cluster(ClusterCommand) = 22,
    /// Tags, bins, comments and replies.
    Review(ReviewCommand) = 23,
    /// Uploads that move between nodes, are mirrored or are deduplicated.
    Ingest(IngestCommand) = 24,
    /// Edit proxies, presets and LUTs.
    Proxy(ProxyCommand) = 25,
    /// Playback: signing keys, and segments that viewers are waiting for.
    Delivery(DeliveryCommand) = 26,
    /// API tokens and quotas.
    Access(AccessCommand) = 27,
    /// Job priorities.
    Priority(PriorityCommand) = 28,
    /// Camera cards.
    Card(CardCommand) = 29,
    /// Raises the cluster's format level.
    #[since(2)]
    RaiseLevel(RaiseLevel) = 30,
    /// Users, groups and projects.
    #[since(2)]
    Users(UserCommand) = 31,
    /// The trash, from which deleted videos can be restored.
    #[since(2)]
    Trash(TrashCommand) = 32,
    /// Records a read access in the audit log.
    #[since(2)]
    AuditCommand(AuditCommand) = 33,
    /// Review links.
    #[since(2)]
    ReviewLink(ReviewLinkCommand) = 34,
    /// Webhooks and email notifications.
    #[since(2)]
    Notify(NotifyCommand) = 35,
    /// Proxy rules, which create edit proxies automatically.
    #[since(2)]
    Rule(RuleCommand) = 36,
    /// In-place media: originals that stay on external storage.
    #[since(2)]
    InPlace(InPlaceCommand) = 37,
    /// Audio sync for separately recorded audio.
    #[since(2)]
    SyncedAudio(AudioSyncCommand) = 38,
    /// Sets the colour transform for log footage.
    #[since(2)]
    SetColourTransform(SetColourTransform) = 39,
    /// Adds subclips and comments atomically.
    #[since(3)]
    Add(Vec<Addition>) = 40,
    /// Worker pools, their tokens and their workers.
    #[since(3)]
    Pool(PoolCommand) = 41,
    /// The scheduler starts a second attempt of a slow job.
    #[since(3)]
    DuplicateJob(DuplicateJob) = 42,
    /// Imports an upload or a session that a node accepted while it was disconnected.
    #[since(3)]
    Offline(Vec<SyncStep>) = 43,
    /// Records which clips of a card continue each other.
    #[since(3)]
    ClipMetadata(SetClipMetadata) = 44,
    /// Image sequences.
    #[since(3)]
    Sequence(SequenceCommand) = 45,
    /// Changes the free-form fields of a video.
    #[since(3)]
    ChangeFields(ChangeFields) = 46,
    /// String-outs and their rendering.
    #[since(3)]
    Stringout(StringoutCommand) = 47,
    /// Applies several commands, or one that exceeds a log entry, completely or not at all.
    #[since(4)]
    Transaction(TransactionCommand) = 48,
    /// Makes its transaction fail if a value has changed.
    #[since(4)]
    Expect(Expectation) = 49,
    /// Archives, and the copies of originals in them.
    #[since(4)]
    Archive(ArchiveCommand) = 50,
    /// Adds the day's sample to the history of used space.
    #[since(4)]
    RecordUsage(crate::usage::Sample) = 51,
    /// Storage policies, and the last use of videos.
    #[since(4)]
    Policy(PolicyCommand) = 52,
    /// Subtitle files, and corrections to transcripts.
    #[since(4)]
    Transcript(TranscriptCommand) = 53,
    /// Speech recognition, its model and its rules.
    #[since(4)]
    Recognition(RecognitionCommand) = 54,
    /// Sets or removes the grade of a video.
    #[since(4)]
    SetGrade(SetGrade) = 55,
    /// Pending deletions, holds and confirmed time.
    #[since(5)]
    Deletion(crate::deletion::DeletionCommand) = 56,
    /// The results of reading grade files and checksum files.
    #[since(5)]
    Sidecar(crate::upload::sidecar::SidecarCommand) = 57,
    /// The folders of projects.
    #[since(5)]
    Folder(crate::library::folder::FolderCommand) = 58,
    /// Pulled files.
    #[since(6)]
    Pull(crate::editing::pull::PullCommand) = 59,
    /// Gives a subclip the original's quality or a preset, which invalidates its rendered file.
    #[since(6)]
    SetSubclipQuality(SetSubclipQuality) = 60,
    /// Splits and replaces rendered files.
    #[since(7)]
    File(crate::editing::file::FileCommand) = 61,
}

/// The whole file is verified and stored in the blob store of `node`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CompleteUpload {
    pub upload: UploadId,
    pub blob: BlobHash,
    pub node: NodeId,
}

/// The scheduler assigns a queued job to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AssignJob {
    pub job: JobId,
    pub node: NodeId,
    pub lease_until: Timestamp,
    #[since(3)]
    pub placement: Option<Placement>,
    /// A job that starts with it and shares its decode, if that job is still queued.
    #[since(6)]
    pub companion: Option<JobId>,
}

impl AssignJob {
    /// An assignment that leaves the choice of processor to the node.
    pub const fn new(job: JobId, node: NodeId, lease_until: Timestamp) -> Self {
        Self {
            job,
            node,
            lease_until,
            placement: None,
            companion: None,
        }
    }
}

/// Starts a second attempt of a running job on another node. The first result wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct DuplicateJob {
    pub job: JobId,
    /// The epoch of the running attempt, which the second one shares.
    pub epoch: u32,
    pub node: NodeId,
    pub lease_until: Timestamp,
    pub placement: Option<Placement>,
}

/// Extends the lease of a running job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct RenewLease {
    pub job: JobId,
    pub epoch: u32,
    pub node: NodeId,
    pub lease_until: Timestamp,
    pub progress: Progress,
}

/// The attempt succeeded and its result is verified.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FinishJob {
    pub job: JobId,
    pub epoch: u32,
    pub node: NodeId,
    pub result: JobResult,
}

/// The attempt failed.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FailJob {
    pub job: JobId,
    pub epoch: u32,
    pub node: NodeId,
    pub failure: Failure,
}

/// The lease expired, or the node released the job. This doesn't count as a failed attempt.
///
/// From format level 3, it counts as a lost attempt only if the lease has expired.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ReleaseJob {
    pub job: JobId,
    pub epoch: u32,
    pub reason: String,
    /// The node whose attempt ends; `None` ends every attempt.
    #[since(3)]
    pub node: Option<NodeId>,
}

/// The unit's files and manifest are in the origin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PublishUnit {
    pub generation: GenerationId,
    pub unit: Unit,
    pub epoch: u32,
}

/// The node lost the files of a finished, unpublished unit: render it again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct LoseUnit {
    pub generation: GenerationId,
    pub unit: Unit,
    pub epoch: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RenameVideo {
    pub video: VideoId,
    pub filename: String,
}

/// Creates a subclip.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CreateSubclip {
    pub subclip: SubclipId,
    pub video: VideoId,
    pub name: String,
    /// Frames of the source; the end is exclusive.
    pub frames: FrameRange,
    pub mode: Mode,
}

/// Changes a subclip. Fields that are `None` stay unchanged. A new range or mode invalidates its
/// rendered file.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChangeSubclip {
    pub subclip: SubclipId,
    pub name: Option<String>,
    pub frames: Option<FrameRange>,
    pub mode: Option<Mode>,
}

/// Gives a subclip the original's quality or a preset. [`ChangeSubclip`] with a mode removes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SetSubclipQuality {
    pub subclip: SubclipId,
    /// Name of a preset; `None` for the original's quality.
    pub preset: Option<String>,
}

/// The result of a finished attempt.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum JobResult {
    Probe(Box<Probe>) = 0,
    /// The unit's files are in the outbox of the node that rendered them.
    Unit(UnitTotals) = 1,
}

/// Totals of a unit's manifest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct UnitTotals {
    pub objects: u32,
    pub size_bytes: u64,
    /// Number of frames in each rendition, or in a subclip's file; zero for audio and stills.
    pub frames: u64,
    /// Number of frames of an image sequence whose file can't be shown. Except in renditions, this
    /// includes missing frames.
    #[since(3)]
    pub bad_frames: u32,
    /// The first and the last frame that are damaged in the source.
    #[since(4)]
    pub damage: Option<(u32, u32)>,
    /// The path on which a subclip or an edit proxy was rendered.
    #[since(4)]
    pub path: RenderPath,
    /// How the video of a subclip's file or a pulled file was made.
    #[since(6)]
    pub method: Option<Method>,
}
