//! Pure: server-sent events of `GET /events` (WHATWG HTML, 9.2).
//!
//! The `event` field is `video`, `video_deleted`, `clip`, `clip_deleted`, `marker`,
//! `marker_deleted`, `bins`, `shares`, `told`, `proxy`, `proxy_deleted`, `job`, `node`, `pools`,
//! `stringouts`, `connection` or `reset`; the data is the JSON below. `reset` means that events may
//! have been missed: reload everything that is displayed.

use protocol::id::{CommentId, ProxyId, SubclipId, VideoId};
use protocol::review_link::Decision;
use protocol::role::Concern;
use serde::{Deserialize, Serialize};

use super::cluster::node::Node;
use super::cluster::pool::Pool;
use super::cluster::site::Connection;
use super::editing::proxy::Proxy;
use super::editing::subclip::Subclip;
use super::job::Job;
use super::library::video::Video;
use super::review::Comment;

/// A notification for the user who subscribes to the event stream.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Told))]
pub struct Notification {
    pub reason: Concern,
    /// Name of the user or guest who caused the notification; can be empty.
    pub author: String,
    pub video_id: VideoId,
    pub filename: String,
    /// The comment, or the comment that was replied to; `null` for an approval.
    #[serde(rename = "marker_id")]
    pub comment_id: Option<CommentId>,
    #[serde(rename = "verdict")]
    pub approval: Option<Decision>,
    /// The string-out that the approval is about. `filename` is then its name, and `video_id` its
    /// first video.
    pub stringout_id: Option<protocol::id::StringoutId>,
}

/// A server-sent event: `event` is its name, and `data` the new state or the id.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(tag = "event", content = "data", rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum Event {
    Video(Box<Video>),
    VideoDeleted {
        id: VideoId,
    },
    #[serde(rename = "clip")]
    Subclip(Box<Subclip>),
    Proxy(Box<Proxy>),
    ProxyDeleted {
        id: ProxyId,
        video_id: VideoId,
    },
    #[serde(rename = "clip_deleted")]
    SubclipDeleted {
        id: SubclipId,
        video_id: VideoId,
    },
    /// A comment changed. Also sent when its replies change.
    #[serde(rename = "marker")]
    Comment(Box<Comment>),
    #[serde(rename = "marker_deleted")]
    CommentDeleted {
        id: CommentId,
        video_id: VideoId,
    },
    /// Bins, their videos or tags have changed. Fetch `/facets` again.
    Bins {},
    /// Review links or their visitors have changed. Fetch `/shares` again.
    #[serde(rename = "shares")]
    ReviewLinks {},
    /// A string-out or the progress of its file has changed. Fetch `/stringouts` again.
    Stringouts {},
    /// A notification for the subscribed user.
    #[serde(rename = "told")]
    Notification(Box<Notification>),
    Job(Box<Job>),
    /// A node other than a pool worker.
    Node(Box<Node>),
    /// All worker pools. Sent every two seconds while there are any, and when a pool is changed or
    /// removed.
    Pools {
        items: Vec<Pool>,
    },
    /// The node's connection to the other sites has changed.
    Connection(Box<Connection>),
    /// Events may have been missed: fetch everything that is displayed again.
    Reset {},
}
