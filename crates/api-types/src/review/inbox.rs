//! Pure: HTTP bodies for the inbox.

use protocol::id::{CommentId, ProjectId, ReplyId, StringoutId, VideoId};
use protocol::media::FrameRate;
use protocol::review_link::Decision;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A comment, reply or approval by another user or a guest.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[expect(clippy::struct_excessive_bools, reason = "independent JSON fields")]
pub struct InboxItem {
    /// ID of the comment or reply, or of the item itself for an approval.
    pub id: ReplyId,
    /// The top-level comment of the thread. If a guest started it and their link now shows another
    /// version of the video, this is the copy on that version. All zeros for an approval.
    #[serde(rename = "marker_id")]
    pub comment_id: CommentId,
    /// Whether the item is a reply.
    pub reply: bool,
    /// For the approval of a string-out, its first video.
    pub video_id: VideoId,
    pub filename: String,
    pub project: ProjectId,
    /// URL of the video's poster; `null` if it has none.
    pub thumbnail_url: Option<String>,
    /// The comment's first frame, counted from 0.
    pub frame: u64,
    /// `frame` as a source timecode; `null` for a still image.
    pub timecode: Option<String>,
    /// Empty for a comment that has only a drawing.
    pub text: String,
    pub author: String,
    /// Whether the author used a review link.
    pub guest: bool,
    /// Whether the text mentions the reader.
    pub mentioned: bool,
    /// Whether the thread is resolved.
    pub resolved: bool,
    pub read: bool,
    pub created_at: Timestamp,
    /// The string-out on which a guest started the thread, if it still shows that frame, or the
    /// string-out that the approval is about.
    pub stringout: Option<InboxStringout>,
    /// Set for an approval or a change request, which has no frame or text.
    #[serde(default, rename = "verdict")]
    pub approval: Option<Decision>,
    /// Whether the string-out has been edited since that decision.
    pub outdated: bool,
}

/// The position of a comment on a string-out.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct InboxStringout {
    pub id: StringoutId,
    pub name: String,
    /// The frame on the string-out's timeline.
    pub frame: u64,
    /// `frame` as the timecode that the string-out's exports have.
    pub timecode: String,
    pub frame_rate: FrameRate,
}

/// Marks inbox items as read or unread.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct InboxChange {
    /// Marks all items up to this time as read. Pass `created_at` of the newest displayed item, so
    /// that later ones stay unread.
    pub read_until: Option<Timestamp>,
    /// IDs of items to mark as read.
    #[serde(default)]
    pub read: Vec<ReplyId>,
    /// IDs of items to mark as unread.
    #[serde(default)]
    pub unread: Vec<ReplyId>,
    /// In a cluster without users: the name under which the reader comments.
    pub author: Option<String>,
}
