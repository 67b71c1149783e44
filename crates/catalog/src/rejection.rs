//! Pure: why commands are refused, as codes with parameters, and the sentence for each code.
//!
//! Sessions store a rejection only to repeat it to its proposer, and nothing inspects its words.
//! They can therefore change in any release.

use bytesize::ByteSize;
use protocol::Record;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::{FolderId, NodeId, ReplyId, SubclipId, VideoId};
use protocol::time::Timestamp;
use protocol::transcript::{CORRECTION_MAX_CHARS, TRANSCRIPT_NAME_MAX_CHARS, TranscriptId};

use crate::expectation::Subject;
use crate::library::folder::{
    FOLDER_DELETED_MAX, FOLDER_DEPTH_MAX, FOLDER_NAME_MAX_CHARS, FOLDERS_MAX,
};

/// Why a command was refused. A refused command changes nothing.
///
/// The general variants name their subject, such as `bin 7`. A rejection that needs its own
/// sentence is a [`Reason`].
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
#[repr(u8)]
pub enum Rejection {
    #[error("there is no {what}")]
    NotFound { what: String } = 0,
    #[error("{what} already exists")]
    Exists { what: String } = 1,
    /// The job has a newer epoch: it was reassigned or is finished.
    #[error("stale result: the job is at epoch {current}, but the result is from epoch {given}")]
    Stale { given: u32, current: u32 } = 2,
    #[error("{what} is {state}")]
    WrongState { what: String, state: String } = 3,
    /// Settings also have lower bounds.
    #[error("{what} would be {given}, but the {} is {limit}", if given < limit { "minimum" } else { "limit" })]
    Limit {
        what: String,
        given: u64,
        limit: u64,
    } = 4,
    /// The request is a late duplicate. Its proposer has already confirmed receiving the reply, so
    /// the reply is no longer stored.
    #[error("this request repeats one that was already answered")]
    Answered = 5,
    #[error(
        "this Idempotency-Key was already used for another request; use a new key for each request"
    )]
    KeyReused = 6,
    /// The caller does not have permission.
    #[since(2)]
    #[error("{0}")]
    Denied(String) = 7,
    #[since(4)]
    #[error(transparent)]
    Coded(#[from] Reason) = 8,
}

/// A rejection with its own sentence. Append only. Below the format level that added a reason, it
/// travels as a sentence in a general variant of [`Rejection`].
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
#[repr(u8)]
pub enum Reason {
    #[error("{} has been changed in the meantime, so your change was not applied", .subject.describe(.name))]
    Changed { subject: Subject, name: String } = 0,
    #[error("this is not possible because the request is not a valid transaction")]
    InvalidTransaction = 1,
    #[error(
        "this is not possible because the request is incomplete, as storing it took too long. Try again"
    )]
    IncompleteTransaction = 2,
    #[error(
        "this is not possible because the cluster is busy with other large requests. Try again in a few minutes"
    )]
    TooManyStagedChunks = 3,
    #[error("the request's size in bytes would be {given}, but the limit is {limit}")]
    TransactionTooLarge { given: u64, limit: u64 } = 4,
    #[error("the change's size in bytes would be {given}, but the limit is {limit}")]
    ChangeTooLarge { given: u64, limit: u64 } = 5,
    #[error("the request's number of changes would be {given}, but the limit is {limit}")]
    TooManyChanges { given: u64, limit: u64 } = 6,
    #[error(
        "node {name} is the only one that has the CA key, without which no node or pool worker can join; run `reelmesh nodes drain {name}`, which waits until another voter has it, or if the node is permanently lost, run `reelmesh nodes rm {name} --lost`"
    )]
    OnlyCaKey { name: String } = 7,
    #[error(
        "this would change what guests get from the review link {title:?}, which you don't have permission to change. Ask a manager to make the change, or to disable the link"
    )]
    ChangesReviewLink { title: String } = 8,
    #[error("this review link doesn't show these frames")]
    FramesNotShared = 9,
    #[error(
        "this is not possible because the video's trash is full; a manager must first delete some of its comments or subclips permanently"
    )]
    TrashFull = 10,
    #[error("this is not possible because the item in the trash is kept until it expires")]
    NotExpired = 11,
    /// No longer returned.
    #[error("this is not possible because the video is locked")]
    LockedWithoutTrash = 12,
    #[error(
        "this is not possible because the project is not empty; delete its string-outs and empty its trash first"
    )]
    ProjectHasStringouts = 13,
    #[error(
        "this is not possible because the comment that it replies to is in the trash; restore that comment first"
    )]
    ParentInTrash = 14,
    #[error("there is no subclip {0} in the trash")]
    SubclipNotInTrash(SubclipId) = 15,
    #[error("subclip {0} already exists")]
    SubclipExists(SubclipId) = 16,
    #[error("comment {0} already exists")]
    ReplyExists(ReplyId) = 17,
    #[error(
        "this is not possible because the video has failed its analysis, or is still being analysed or joined. Try again once it plays"
    )]
    NotPlanned = 18,
    #[error(
        "this is not possible because the video can't play the chosen audio tracks or channels"
    )]
    InvalidAudioChoice = 19,
    #[error(
        "there is no archive {0:?}; add an [[archive]] section to cluster.toml and restart a node that can access it"
    )]
    NoArchive(String) = 20,
    #[error("the name {0:?} already belongs to an archive on other storage")]
    OtherArchive(String) = 21,
    #[error("the video has no transcript {0}")]
    NoTranscript(TranscriptId) = 22,
    #[error("the transcript has been changed in the meantime, so your change was not applied")]
    TranscriptChanged = 23,
    #[error(
        "this is not possible because a cue can have at most {} characters and a speaker's name {}, without control characters",
        CORRECTION_MAX_CHARS,
        TRANSCRIPT_NAME_MAX_CHARS
    )]
    InvalidCorrection = 24,
    #[error("the video's number of corrected cues would be {given}, but the limit is {limit}")]
    TooManyCorrections { given: u64, limit: u64 } = 25,
    #[error("a video can have at most {limit} subtitle files; remove one first")]
    TooManySubtitleFiles { limit: u64 } = 26,
    #[error(
        "this is not possible because the file is not a finished upload of an SRT or WebVTT file in the video's project"
    )]
    NotSubtitleFile = 27,
    #[error("the video already has a subtitle file with this content")]
    SameSubtitles = 28,
    #[error("this is not possible because the language is not a tag such as en or pt-BR")]
    InvalidLanguage = 29,
    #[error("this is not possible because the subtitles are embedded in the video's original")]
    EmbeddedTrack = 30,
    #[error(
        "this is not possible because a subtitle file's name must end in .srt or .vtt, and a speech model's in .ggml"
    )]
    FileKindRenamed = 31,
    #[error(
        "this is not possible because the file is the cluster's speech model; replace it with `reelmesh transcripts setup` first"
    )]
    SpeechModelInUse = 32,
    #[error(
        "this is not possible because the cluster has no speech model; an administrator can add one with `reelmesh transcripts setup`"
    )]
    NoSpeechModel = 33,
    #[error("this is not possible because the video has no audio")]
    NoAudio = 34,
    #[error(
        "speech recognition doesn't support the language {0:?}; use a code such as en or de, or leave it out to detect the language"
    )]
    UnknownSpeechLanguage(String) = 35,
    #[error(
        "this is not possible because the file is not a speech model; it must be a finished upload with a name that ends in .ggml"
    )]
    NotASpeechModel = 36,
    #[error(
        "this is not possible because only videos, images and image sequences can have a grade"
    )]
    NotGradable = 37,
    #[error(
        "the frames in {given:?} would replace or mix with those from {known:?}, which have the same pattern and folder name. Give each shot and version its own `--folder`, or add `--merge-folders` if both folders have frames of the same render"
    )]
    OtherSourceFolder { known: String, given: String } = 38,
    #[error("this is not possible because {0:?} is a document, not a video")]
    Document(String) = 39,
    #[since(5)]
    #[error(
        "this is not possible because deletions are on hold; `reelmesh deletions` says why, and how to resume them"
    )]
    DeletionsHeld = 40,
    #[since(5)]
    #[error(
        "the time can't be confirmed, because the catalogue has already reached {0}. If the clock is behind, correct it; otherwise resume without confirming the time"
    )]
    CatalogueAhead(Timestamp) = 41,
    #[since(5)]
    #[error(
        "the archive can't be removed, because originals depend on it: {0}. Copy them with `reelmesh archives drain` until `cluster.archive_copies` other archives have them, or add `--lost` if the archive is permanently gone"
    )]
    ArchiveNeeded(u64) = 42,
    #[since(5)]
    #[error(
        "the archive {0:?} can't be removed, because a storage policy uses it; replace that policy with `reelmesh storage policies` first"
    )]
    ArchiveHasPolicy(String) = 43,
    #[since(5)]
    #[error("the file's source folder, destination or fields are not valid")]
    InvalidIntake = 44,
    #[since(5)]
    #[error("the project has no folder {0}")]
    NoFolder(FolderId) = 45,
    #[since(5)]
    #[error("a folder called {0:?} already exists there; choose another name")]
    FolderExists(String) = 46,
    #[since(5)]
    #[error(
        "a folder's name must have 1 to {} characters, without slashes, backslashes or control characters, and can't be `.` or `..`",
        FOLDER_NAME_MAX_CHARS
    )]
    InvalidFolderName = 47,
    #[since(5)]
    #[error("a folder can't be moved into itself or into one of its subfolders")]
    FolderInItself = 48,
    #[since(5)]
    #[error("the top folder of a project can't be renamed, moved or deleted")]
    TopFolder = 49,
    #[since(5)]
    #[error(
        "only items of the folder's project can be moved into it; move them to that project first"
    )]
    NotInFolderProject = 50,
    #[since(5)]
    #[error("folders can be nested at most {} deep", FOLDER_DEPTH_MAX)]
    FolderTooDeep = 51,
    #[since(5)]
    #[error(
        "the cluster can have at most {} folders; delete some first",
        FOLDERS_MAX
    )]
    TooManyFolders = 52,
    #[since(5)]
    #[error(
        "at most {} files can be deleted with a folder; delete some of its subfolders or items first",
        FOLDER_DELETED_MAX
    )]
    FolderTooLarge = 53,
    #[since(5)]
    #[error(
        "this is not possible because the project still has sidecar files that can be footage, such as P2 audio without its video; delete their folders or run `reelmesh rm {0}`, then empty its trash"
    )]
    ProjectHasSidecars(VideoId) = 54,
    #[since(5)]
    #[error("this code has already been used; wait for the next one, or use another recovery code")]
    CodeUsed = 55,
    #[since(5)]
    #[error(
        "the account's two-factor authentication or the sign-in settings have changed; sign in again"
    )]
    SignInChanged = 56,
    #[since(5)]
    #[error(
        "a video in another project uses {0:?}; ask a manager of both projects to move or delete it"
    )]
    UsedInOtherProject(String) = 57,
    #[since(5)]
    #[error(
        "a video in another project uses this file, and is locked against permanent deletion until {0}"
    )]
    LockedByOtherProject(Timestamp) = 58,
    #[since(6)]
    #[error(
        "a video can have at most {} pulled files until they expire; use longer handles, so that more ranges are merged",
        crate::limits::PULLS_PER_VIDEO_MAX
    )]
    TooManyPulls = 59,
    #[since(6)]
    #[error(
        "the preset {0:?} makes review files or has overlays, so subclips and pulls can't use it"
    )]
    PresetNotForRanges(String) = 60,
    #[since(6)]
    #[error(
        "the original can't be decoded, and the video plays from its camera proxy; download the whole original instead"
    )]
    OnlyCameraProxy = 61,
    #[since(6)]
    #[error(
        "the cluster already uses the new origin, and is still adding its missing files; wait until that has finished"
    )]
    OriginIsFilling = 62,
    #[since(7)]
    #[error(
        "the audit log is full, because its older entries can't be archived in the origin; run `reelmesh status` on a node to see why"
    )]
    AuditLogFull = 63,
    #[since(7)]
    #[error("{0} can't be empty")]
    Empty(String) = 64,
    #[since(7)]
    #[error("{0} can't contain control characters")]
    NotPrintable(String) = 65,
    #[since(7)]
    #[error("{what} is too long ({given} characters; the limit is {limit})")]
    TooLong {
        what: String,
        given: u64,
        limit: u64,
    } = 66,
    #[since(7)]
    #[error("the file is {} larger than the upload limit of {}", size(given.abs_diff(*limit)), size(*limit))]
    FileTooLarge { given: u64, limit: u64 } = 67,
    #[since(7)]
    #[error("the storage quota of {owner} ({}) would be exceeded by {}", size(*limit), size(given.abs_diff(*limit)))]
    OverQuota {
        owner: String,
        given: u64,
        limit: u64,
    } = 68,
    #[since(7)]
    #[error("this file is already being uploaded")]
    AlreadyUploading = 69,
    #[since(7)]
    #[error("the recording {0:?} on the card can't be replaced with an empty file")]
    EmptyReplacement(String) = 70,
    #[since(7)]
    #[error(
        "the cluster has no users yet; create an administrator first, with `reelmesh users create EMAIL --admin`"
    )]
    NoUsers = 71,
    #[since(7)]
    #[error("the first user must be an administrator (in the CLI, add --admin)")]
    FirstUserNotAdmin = 72,
    #[since(7)]
    #[error("the account of {0} is disabled; an administrator can enable it")]
    UserDisabled(String) = 73,
    #[since(7)]
    #[error("this link has expired or was already used; ask an administrator for a new one")]
    InvitationExpired = 74,
    #[since(7)]
    #[error("the deletion lock of project {0:?} can be extended, but not shortened")]
    LockShortened(String) = 75,
    #[since(7)]
    #[error(
        "the cluster does not recognise this join token; create one with `reelmesh tokens create` on a node of the cluster"
    )]
    UnknownJoinToken = 76,
    #[since(7)]
    #[error(
        "this join token was already used; create a new one for each machine with `reelmesh tokens create`"
    )]
    JoinTokenUsed = 77,
    #[since(7)]
    #[error("this join token has expired; create a new one with `reelmesh tokens create`")]
    JoinTokenExpired = 78,
    #[since(7)]
    #[error(
        "the pool token has expired; create a new one with `reelmesh tokens create --pool {0}`"
    )]
    PoolTokenExpired(String) = 79,
    #[since(7)]
    #[error("this machine can't join: its version of Reelmesh supports format levels {} to {}, but the cluster is at format level {level}; install the version that the cluster runs", .levels.oldest, .levels.newest)]
    UnsupportedLevel {
        levels: FormatLevels,
        level: FormatLevel,
    } = 80,
    #[since(7)]
    #[error(
        "this requires format level {needed}, but the cluster is at format level {level}; upgrade all nodes, then wait an hour or run `reelmesh cluster finalise`"
    )]
    NeedsLevel {
        needed: FormatLevel,
        level: FormatLevel,
    } = 81,
    #[since(7)]
    #[error(
        "node {name} holds the only copy of some originals (videos affected: {videos}); drain it and wait until they have been copied, or if it is permanently lost, run `reelmesh nodes rm {name} --lost`"
    )]
    OnlyCopy { name: String, videos: u64 } = 82,
    #[since(7)]
    #[error(
        "node {0} was removed from the cluster; move its data folder aside and join the machine as a new node"
    )]
    NodeRemoved(NodeId) = 83,
    #[since(7)]
    #[error("bin {0:?} can't be moved into itself or one of its sub-bins")]
    BinInItself(String) = 84,
    #[since(7)]
    #[error(
        "this bin and its sub-bins hold {given} videos, and at most {limit} can be removed from bins at once; delete the sub-bins first"
    )]
    BinTooLarge { given: u64, limit: u64 } = 85,
    #[since(7)]
    #[error("a tag can't contain a comma")]
    CommaInTag = 86,
    #[since(7)]
    #[error("the video has not been analysed yet; try again when it has been")]
    NotAnalysed = 87,
    #[since(7)]
    #[error("{0}'s out point must be after its in point")]
    EmptyRange(String) = 88,
    #[since(7)]
    #[error("the out point is frame {given}, but the video has only {limit} frames")]
    OutPointAfterEnd { given: u64, limit: u64 } = 89,
    #[since(7)]
    #[error(
        "audio can't be synced to {0:?}, because it has no video track or has not been analysed yet"
    )]
    NoVideoTrack(String) = 90,
    #[since(7)]
    #[error("at this offset, {0:?} does not overlap the video")]
    NoOverlap(String) = 91,
    #[since(7)]
    #[error("a LUT can't be applied to {0:?}; LUTs are only available for SDR and log video")]
    LutOnHdr(String) = 92,
    #[since(7)]
    #[error("the LUT can't be used: {0}")]
    UnusableLut(String) = 93,
    #[since(7)]
    #[error("preset {name:?} can't be used: {why}")]
    UnusablePreset { name: String, why: String } = 94,
    #[since(7)]
    #[error("the comment was changed while you were editing it; reload it and try again")]
    CommentChanged = 95,
    #[since(7)]
    #[error(
        "this user can't approve videos in this project; give them the reviewer role or higher first"
    )]
    NotAReviewer = 96,
    #[since(7)]
    #[error("versions must be in the same project; move the video there first")]
    VersionInOtherProject = 97,
    #[since(7)]
    #[error("the expiry date of a review link must be in the future")]
    ExpiryInPast = 98,
    #[since(7)]
    #[error("a review link needs at least one video, subclip or bin")]
    EmptyReviewLink = 99,
    #[since(7)]
    #[error("the webhook URL must start with https:// or http://, followed by a host name")]
    InvalidWebhookUrl = 100,
    #[since(7)]
    #[error("choose at least one event for the webhook; webhook.test can't be subscribed to")]
    NoWebhookEvents = 101,
}

/// The class of a rejection, which determines its HTTP status and API error code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    NotFound,
    Exists,
    Stale,
    WrongState,
    Limit,
    Answered,
    KeyReused,
    Denied,
    Changed,
}

impl Reason {
    const fn kind(&self) -> Kind {
        match self {
            Self::Changed { .. } | Self::TranscriptChanged => Kind::Changed,
            Self::TransactionTooLarge { .. }
            | Self::ChangeTooLarge { .. }
            | Self::TooManyCorrections { .. }
            | Self::TooManySubtitleFiles { .. }
            | Self::FolderTooDeep
            | Self::TooManyFolders
            | Self::TooManyPulls
            | Self::FolderTooLarge
            | Self::TooManyChanges { .. }
            | Self::TooLong { .. }
            | Self::FileTooLarge { .. }
            | Self::OverQuota { .. }
            | Self::BinTooLarge { .. }
            | Self::OutPointAfterEnd { .. } => Kind::Limit,
            Self::ChangesReviewLink { .. } | Self::FramesNotShared => Kind::Denied,
            Self::SubclipNotInTrash(_)
            | Self::NoTranscript(_)
            | Self::NoArchive(_)
            | Self::NoFolder(_)
            | Self::UnknownJoinToken
            | Self::NotAReviewer => Kind::NotFound,
            Self::SubclipExists(_)
            | Self::SameSubtitles
            | Self::ReplyExists(_)
            | Self::FolderExists(_)
            | Self::AlreadyUploading => Kind::Exists,
            _ => Kind::WrongState,
        }
    }
}

impl Rejection {
    pub fn not_found(what: impl Into<String>) -> Self {
        Self::NotFound { what: what.into() }
    }

    pub fn exists(what: impl Into<String>) -> Self {
        Self::Exists { what: what.into() }
    }

    pub fn wrong_state(what: impl Into<String>, state: impl Into<String>) -> Self {
        let (what, state) = (what.into(), state.into());
        Self::WrongState { what, state }
    }

    pub const fn kind(&self) -> Kind {
        match self {
            Self::NotFound { .. } => Kind::NotFound,
            Self::Exists { .. } => Kind::Exists,
            Self::Stale { .. } => Kind::Stale,
            Self::WrongState { .. } => Kind::WrongState,
            Self::Limit { .. } => Kind::Limit,
            Self::Answered => Kind::Answered,
            Self::KeyReused => Kind::KeyReused,
            Self::Denied(_) => Kind::Denied,
            Self::Coded(reason) => reason.kind(),
        }
    }
}

fn size(bytes: u64) -> bytesize::Display {
    ByteSize(bytes).display().si()
}
