//! Pure: HTTP bodies for jobs.

use protocol::failure::Failure;
use protocol::id::{CardId, JobId, VideoId};
use protocol::job::LogLine;
use protocol::job::Priority;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::estimate::Estimate;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum JobState {
    Waiting,
    Running,
    Done,
    Failed,
    Cancelled,
}

/// A unit of work on a video, done by one node.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Job {
    pub id: JobId,
    pub video: VideoId,
    /// File name of the video.
    pub filename: String,
    /// `probe` (analysis of the original), `piece-0000` (a range of frames), `audio-0000`,
    /// `stills`, `subtitles`, `clip` (a subclip's file), `stringout` (a part of a string-out),
    /// `proxy` (an edit proxy) or `speech-0000` (speech recognition). Pieces, audio and speech are
    /// numbered. A long file first has jobs such as `proxy-piece-0000` and `proxy-audio`, whose results
    /// its own job joins; the same applies to `clip` and `pull`.
    pub kind: String,
    pub state: JobState,
    /// Name of the node that runs it or ran it last; `null` if none has started it. A pool
    /// worker that has left is shown as `a pool worker`.
    pub node: Option<String>,
    /// Name of a second node that runs the job because the first is slow; `null` if there is none.
    /// The first result is used.
    pub duplicate_node: Option<String>,
    /// Number of attempts, including the current one.
    pub attempts: u32,
    pub max_attempts: u32,
    /// Progress of the current attempt, 0 to 1000.
    pub progress_permille: u16,
    pub created_at: Timestamp,
    /// Start of the last attempt; `null` if there was none.
    pub started_at: Option<Timestamp>,
    pub finished_at: Option<Timestamp>,
    /// Why the job is still queued, why a running job is waiting for a CPU, or why a finished job's
    /// files aren't in the origin yet, with one full sentence per reason. Empty otherwise.
    pub waiting_because: Vec<String>,
    /// What its cancellation means for the video, in full sentences; `null` unless it is cancelled.
    pub cancellation: Option<String>,
    /// Why the last attempt was placed on its node's CPU or GPU, as a full sentence. `null` for
    /// queued jobs, and for jobs other than pieces, subclips and edit proxies.
    pub placed_because: Option<String>,
    /// The last failed attempt; `null` if none has failed.
    pub failure: Option<Failure>,
    pub priority: Priority,
    /// Whether it renders a few segments that a viewer has requested or will need soon. Such a job
    /// is removed when it is finished, and causes no `job` events.
    pub on_demand: bool,
    /// When a queued or running job will be finished. Only `GET /jobs` and `GET /jobs/{id}` have it,
    /// and not in the job's first two seconds.
    pub estimate: Option<Estimate>,
}

/// A job that a node is running.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RunningJob {
    pub id: JobId,
    pub video: VideoId,
    /// File name of the video.
    pub filename: String,
    /// The same as the job's `kind`.
    pub kind: String,
    pub progress_permille: u16,
    pub started_at: Option<Timestamp>,
}

/// The failed jobs to retry. Give one of `video`, `card` and `all`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RetryJobs {
    pub video: Option<VideoId>,
    pub card: Option<CardId>,
    /// Those of all videos that you can edit.
    pub all: bool,
}

/// The new priority for all unfinished jobs of a `video` or a `card`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PrioritiseJobs {
    pub video: Option<VideoId>,
    pub card: Option<CardId>,
    pub priority: Priority,
}

/// What a request for several jobs did. Each number counts renders: a video's renditions, an edit
/// proxy, a subclip or a transcript counts once, however many jobs it has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChangedJobs {
    pub changed: u64,
    /// Those that need another request, because one changes at most 500.
    pub remaining: u64,
    /// Those that were skipped because their file was rejected, so a retry can't help.
    pub not_retryable: u64,
    /// Those that were skipped because you can see their project, but not edit it.
    pub not_permitted: u64,
}

/// The new priority for all unfinished jobs of the video. Subclips, edit proxies and speech
/// recognition have their own priority.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PriorityChange {
    pub priority: Priority,
}

/// Log of a job's last attempt.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct JobLog {
    /// Name of the node that ran the attempt and keeps the log; `null` if the job was never
    /// started, or the node was removed.
    pub node: Option<String>,
    /// The newest lines, oldest first.
    pub lines: Vec<LogLine>,
    /// Why there are no lines, as a full sentence; `null` if there are some.
    pub missing_because: Option<String>,
}

/// Options for re-rendering a video.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct RenderAgain {
    /// Only render the renditions, subclip files, edit proxies and automatic transcript that are
    /// missing from the origin. Otherwise, the renditions are always re-rendered, and nothing else is.
    pub missing: bool,
    /// Render the renditions that a lazy video only has on demand. The video stays playable in the
    /// meantime. Can't be combined with `missing`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub all_renditions: bool,
}

/// The items that were queued for re-rendering.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RenderedAgain {
    /// Whether the playback renditions are re-rendered.
    pub renditions: bool,
    /// Number of subclip files.
    #[serde(rename = "clips")]
    pub subclips: u32,
    /// Number of edit proxies.
    pub proxies: u32,
    /// Whether its speech is transcribed again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub transcript: bool,
}

impl RenderedAgain {
    /// Whether nothing was missing.
    pub fn is_nothing(self) -> bool {
        self == Self::default()
    }
}
