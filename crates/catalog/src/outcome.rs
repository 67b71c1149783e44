//! Pure: the result of `apply`: reply or rejection, and effects.

use protocol::Record;
use protocol::id::{
    CommentId, GenerationId, JobId, NodeId, ProjectId, ProxyId, SubclipId, UploadId, VideoId,
};
use protocol::time::Timestamp;

use super::notify::mail::Notice;
use crate::cluster::node::Role;
pub use crate::rejection::Rejection;

/// Log position and proposal time of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    pub index: u64,
    /// Position within the log entry, which may contain many commands.
    pub sequence: u16,
    pub at: Timestamp,
}

impl Stamp {
    /// The stamp of the first command in log entry `index`.
    pub const fn new(index: u64, at: Timestamp) -> Self {
        Self {
            index,
            sequence: 0,
            at,
        }
    }
}

/// The result of a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    pub reply: Result<Reply, Rejection>,
    /// Change notifications for other components. A lost notification only delays their work.
    pub effects: Vec<Effect>,
}

impl Outcome {
    pub fn done(reply: Reply, effects: Vec<Effect>) -> Self {
        Self {
            reply: Ok(reply),
            effects,
        }
    }

    pub fn refused(rejection: Rejection) -> Self {
        Self {
            reply: Err(rejection),
            effects: Vec::new(),
        }
    }
}

/// The reply to the proposer of a command.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Reply {
    Done = 0,
    /// The command had already been applied; nothing changed.
    Already = 1,
    UploadOpened {
        upload: UploadId,
        video: VideoId,
    } = 2,
    UploadCompleted {
        video: VideoId,
    } = 3,
    JobAssigned {
        job: JobId,
        epoch: u32,
    } = 4,
    /// The node has been given its id, by this request or an earlier one.
    NodeAdmitted {
        node: NodeId,
        role: Role,
    } = 5,
}

/// A change notification, which wakes the loops that depend on the changed data.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// Users, groups, projects or permissions changed.
    AccessChanged,
    /// Bins, their content or tags changed.
    BinsChanged,
    SubclipChanged(SubclipId),
    SubclipDeleted {
        subclip: SubclipId,
        video: VideoId,
    },
    GenerationChanged(GenerationId),
    /// The audit log has a new entry.
    AuditLogChanged,
    JobChanged(JobId),
    /// Rules for edit proxies changed.
    RulesChanged,
    /// Review links, their videos or their guests changed.
    ReviewLinksChanged,
    StringoutsChanged,
    /// A comment or its replies changed.
    CommentChanged(CommentId),
    CommentDeleted {
        comment: CommentId,
        video: VideoId,
    },
    NodeChanged(NodeId),
    /// A pool or its tokens changed.
    PoolsChanged,
    ProxyChanged(ProxyId),
    ProxyDeleted {
        proxy: ProxyId,
        video: VideoId,
    },
    /// A notification for a user. If this effect is lost, the user still gets it later by email.
    Notification(Box<Notice>),
    TrashChanged,
    UploadChanged(UploadId),
    VideoChanged(VideoId),
    VideoDeleted {
        video: VideoId,
        project: ProjectId,
    },
    /// Webhooks or their messages changed.
    WebhooksChanged,
}
