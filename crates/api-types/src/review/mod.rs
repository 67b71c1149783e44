//! Pure: HTTP bodies for tags, bins, saved searches, subclip order, comments and replies.

pub mod inbox;
pub mod review_link;

use protocol::id::{
    BinId, CardId, CommentId, ProjectId, ReplyId, SearchId, SubclipId, UserId, VideoId,
};
use protocol::marker::Colour;
use protocol::media::FrameRate;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use review_link::{NewStroke, Stroke};

/// A named collection of videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Bin {
    pub id: BinId,
    pub name: String,
    /// Number of videos in this bin and its nested bins.
    pub videos: u64,
    pub created_at: Timestamp,
    /// The bin's project. A bin can only contain videos of its project.
    pub project: ProjectId,
    /// The parent bin; `null` for a top-level bin.
    pub parent: Option<BinId>,
}

/// The new parent of a bin.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BinParent {
    /// `null` moves the bin to the top level.
    pub parent: Option<BinId>,
}

/// The name of a bin.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BinName {
    pub name: String,
    /// The project of a new bin. Defaults to the library, or to the first project that you can
    /// edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
    /// The parent of a new bin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<BinId>,
}

/// A saved search, available to all users who can see its project.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SavedSearch {
    pub id: SearchId,
    pub name: String,
    /// The query string of the library's URL, such as `q=night&tag=Take`.
    pub query: String,
    pub project: ProjectId,
    pub created_at: Timestamp,
}

/// A search to save.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewSearch {
    pub name: String,
    /// The query string of the library's URL, such as `q=night&tag=Take`.
    pub query: String,
    /// Defaults to the library, or to the first project that you can edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
}

/// A tag on videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Tag {
    pub name: String,
    /// Number of videos with this tag.
    pub videos: u64,
}

/// A frame rate, and the number of videos that have it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RateCount {
    pub frame_rate: FrameRate,
    pub videos: u64,
}

/// A site, and the number of videos whose original is there.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SiteCount {
    pub name: String,
    pub videos: u64,
}

/// A camera card, and the number of its videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardCount {
    pub id: CardId,
    pub name: String,
    pub videos: u64,
}

/// The values that the library can be filtered by, each with its number of videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Facets {
    /// In alphabetical order.
    pub tags: Vec<Tag>,
    /// In alphabetical order.
    pub bins: Vec<Bin>,
    pub rates: Vec<RateCount>,
    pub sites: Vec<SiteCount>,
    /// The 200 newest cards, sorted by name.
    pub cards: Vec<CardCount>,
    /// Camera makes and models, at most 200.
    pub cameras: Vec<NameCount>,
    /// Reel names, at most 200.
    pub reels: Vec<NameCount>,
    /// Number of HDR videos.
    pub hdr: u64,
    /// Number of videos that have been analysed and are not HDR.
    pub sdr: u64,
    pub bit_depths: Vec<BitDepthCount>,
    /// Saved searches, in alphabetical order.
    pub searches: Vec<SavedSearch>,
}

/// A name, and the number of videos that have it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NameCount {
    pub name: String,
    pub videos: u64,
}

/// A bit depth, and the number of videos that have it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BitDepthCount {
    pub bits: u8,
    pub videos: u64,
}

/// Changes to the tags and bins of several videos.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Labelling {
    /// At most 200. Videos that don't exist or that you can't see are skipped and reported.
    pub videos: Vec<VideoId>,
    pub add_tags: Vec<String>,
    pub remove_tags: Vec<String>,
    pub add_bins: Vec<BinId>,
    pub remove_bins: Vec<BinId>,
}

/// The videos that a change to several videos has left out.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SkippedVideos {
    /// These videos don't exist, you can't see them, or they are sidecar files, which have no
    /// tags, bins or rating. The others were changed.
    pub skipped: Vec<VideoId>,
}

/// The order of a video's subclips.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ClipOrder))]
pub struct SubclipOrder {
    /// Subclips that are left out follow, sorted by in point.
    #[serde(rename = "clips")]
    pub subclips: Vec<SubclipId>,
}

/// A comment on a frame or a range of frames. The API calls comments markers, and their replies
/// comments.
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Marker))]
pub struct Comment {
    pub id: CommentId,
    pub video_id: VideoId,
    /// First frame, counted from 0 at the start of the source.
    pub in_frame: u64,
    /// First frame after the commented range; `in_frame` + 1 for a single frame.
    pub out_frame: u64,
    /// `in_frame` as a frame number, such as 1001; `null` if the video has no frame numbers.
    pub in_frame_number: Option<i64>,
    /// `out_frame` as a frame number; `null` if the video has no frame numbers.
    pub out_frame_number: Option<i64>,
    /// In point as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    /// Out point as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    pub colour: Colour,
    /// Can be empty or span several lines.
    pub text: String,
    /// The signed-in user's name, or the name that the author entered; can be empty.
    pub author: String,
    /// The user who wrote the comment, if they were signed in.
    pub author_id: Option<UserId>,
    pub created_at: Timestamp,
    /// When the text was last edited; `null` if it never was.
    pub edited_at: Option<Timestamp>,
    /// When the comment was resolved; `null` while it is open.
    pub resolved_at: Option<Timestamp>,
    /// Name of the user who resolved the comment, which can be empty; `null` while it is open.
    pub resolved_by: Option<String>,
    /// The replies, oldest first.
    #[serde(rename = "comments")]
    pub replies: Vec<Reply>,
    /// Whether guests with a review link can see the comment.
    pub shared: bool,
    /// Whether the guests of all review links see what guests write in this thread. Otherwise, only
    /// each author's own link shows it.
    #[serde(default)]
    pub all_links: bool,
    /// Whether a guest wrote the comment through a review link.
    pub guest: bool,
    pub strokes: Vec<Stroke>,
    /// The comment on an earlier version that this one was carried over from.
    pub carried_from: Option<CommentId>,
    /// The number of the version on which it was first written; `null` if it wasn't carried over, or
    /// that comment no longer exists.
    pub carried_from_version: Option<u64>,
    /// Whether the carried-over comment's position needs checking, because the frame match was
    /// uncertain.
    pub is_doubtful: bool,
}

/// A reply to a comment.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Comment))]
pub struct Reply {
    pub id: ReplyId,
    pub text: String,
    pub author: String,
    /// The user who wrote the reply, if they were signed in.
    pub author_id: Option<UserId>,
    pub created_at: Timestamp,
    /// When the text was last edited; `null` if it never was.
    pub edited_at: Option<Timestamp>,
    /// Whether guests who can see the comment can also see this reply.
    pub shared: bool,
    /// Whether a guest wrote the reply through a review link.
    pub guest: bool,
}

/// The comment to create. Give each point either as a frame or as a timecode; the in point is
/// required.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewMarker))]
pub struct NewComment {
    /// First frame, counted from 0 at the start of the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_frame: Option<u64>,
    /// First frame after the commented range. Without an out point, the comment is on a single
    /// frame.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_frame: Option<u64>,
    /// In point as a frame number, such as 1001.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_frame_number: Option<i64>,
    /// Out point as a frame number: the first frame after the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_frame_number: Option<i64>,
    /// In point as a timecode of the source, such as `01:00:00:00`.
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    pub in_timecode: Option<String>,
    /// Out point as a timecode of the source.
    #[serde(rename = "out", skip_serializing_if = "Option::is_none")]
    pub out_timecode: Option<String>,
    #[serde(default)]
    pub colour: Colour,
    #[serde(default)]
    pub text: String,
    #[serde(default)]
    pub author: String,
    /// Whether guests with a review link can see the comment.
    #[serde(default)]
    pub shared: bool,
    /// Drawings on the commented frames.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub strokes: Vec<NewStroke>,
}

/// Changes to a comment; fields that are left out keep their value. If only the in point changes,
/// the range keeps its length.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = MarkerChange))]
pub struct CommentChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_frame: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_frame: Option<u64>,
    /// In point as a frame number, such as 1001.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_frame_number: Option<i64>,
    /// Out point as a frame number: the first frame after the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_frame_number: Option<i64>,
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    pub in_timecode: Option<String>,
    #[serde(rename = "out", skip_serializing_if = "Option::is_none")]
    pub out_timecode: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub colour: Option<Colour>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// The text that you expect to replace. The request fails with `changed_meanwhile` if the
    /// current text differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_text: Option<String>,
    /// Whether guests with a review link can see the comment. `false` also hides its copies on other
    /// versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<bool>,
    /// Whether the guests of all review links see what guests write in this thread. `true` implies
    /// `shared`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub all_links: Option<bool>,
    /// `true` resolves the comment, `false` reopens it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resolved: Option<bool>,
    /// Name of the user who resolves the comment.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub by: String,
}

/// The reply to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewComment))]
pub struct NewReply {
    pub text: String,
    #[serde(default)]
    pub author: String,
    /// Whether guests who can see the comment can also see this reply.
    #[serde(default)]
    pub shared: bool,
}

/// Changes to a reply.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = CommentChange))]
pub struct ReplyChange {
    /// The new text. Only the author can change it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Whether guests who can see the comment can also see this reply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<bool>,
    /// The text that you expect to replace. The request fails with `changed_meanwhile` if the
    /// current text differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_text: Option<String>,
}
