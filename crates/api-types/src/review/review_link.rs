//! Pure: HTTP bodies for review links, versions, approvals and drawings.

use protocol::id::{
    BinId, CommentId, GenerationId, GuestId, ProjectId, ReplyId, ReviewLinkId, StringoutId,
    StrokeId, SubclipId, UserId, VideoId,
};
use protocol::marker::Colour;
use protocol::media::FrameRate;
use protocol::review_link::{Decision, Download, Point, Shape};
use protocol::time::Timestamp;
use serde::{Deserialize, Deserializer, Serialize};

use crate::editing::colour_transform::ColourTransform;
use crate::library::sequence::Sequence;
use crate::library::video::{Thumbnail, VideoStatus};

/// An item of a review link. Exactly one field is set.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ShareItem))]
pub struct ReviewLinkItem {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub video: Option<VideoId>,
    /// A subclip.
    #[serde(rename = "clip", skip_serializing_if = "Option::is_none")]
    pub subclip: Option<SubclipId>,
    /// All videos in a bin and its nested bins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bin: Option<BinId>,
    /// The latest version of this video at the time a guest opens the link.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub newest_of: Option<VideoId>,
}

/// A review link, which gives access to guests without an account.
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Share))]
pub struct ReviewLink {
    pub id: ReviewLinkId,
    /// The URL to send to guests. Empty if the link offers originals that this account can't
    /// download.
    pub url: String,
    pub title: String,
    /// A short message shown above the videos; can be empty.
    pub welcome: String,
    pub project: ProjectId,
    pub items: Vec<ReviewLinkItem>,
    /// Number of videos that the link currently shows.
    pub videos: u64,
    #[serde(rename = "has_passphrase")]
    pub has_password: bool,
    /// When the link expires; `null` if it stays valid until it is disabled.
    pub ends_at: Option<Timestamp>,
    /// When the link was disabled; `null` if it wasn't.
    pub ended_at: Option<Timestamp>,
    /// Whether guests can currently use the link.
    pub is_open: bool,
    /// Whether guests can comment and draw.
    pub comments: bool,
    /// Whether guests can approve videos and string-outs, or request changes.
    #[serde(rename = "verdicts")]
    pub approvals: bool,
    /// The kinds of files that guests can download.
    pub download: Vec<Download>,
    pub created_at: Timestamp,
    /// Name of the user who created the link; `null` in a cluster without users.
    pub created_by: Option<String>,
    /// The guests who used the link, most recent first.
    pub visits: Vec<Visit>,
    /// The string-outs that the link shows before its `items`. Guests get only their frames.
    pub stringouts: Vec<StringoutId>,
    /// Whether guests get only the frames of a subclip, which is rendered for them. Otherwise they
    /// can fetch its whole video.
    pub restrict_subclips: bool,
    /// Whether the player overlays the guest's name.
    pub watermark: bool,
    /// Whether guests can download an MP4 of what they are shown.
    pub download_mp4: bool,
    /// Whether `verdicts` also applies to its string-outs; `false` for links that were created
    /// before format level 4.
    pub approves_stringouts: bool,
    /// The smallest poster of the first video.
    pub thumbnail: Option<Thumbnail>,
}

/// A guest's activity on a review link.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Visit {
    pub guest: GuestId,
    /// The name that the guest entered with a comment or approval; can be empty.
    pub name: String,
    pub first_at: Timestamp,
    pub last_at: Timestamp,
    pub watched: Vec<Watched>,
}

/// How much of a video was played.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Watched {
    pub video: VideoId,
    pub filename: String,
    /// 0 to 1000.
    pub permille: u16,
}

/// The review link to create.
#[expect(clippy::struct_excessive_bools, reason = "independent options")]
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewShare))]
pub struct NewReviewLink {
    /// Defaults to the name of the shared item.
    #[serde(default)]
    pub title: String,
    #[serde(default)]
    pub welcome: String,
    /// All items must be from the same project.
    #[serde(default)]
    pub items: Vec<ReviewLinkItem>,
    /// The password that guests must enter, at least 4 characters long; `null` for none.
    #[serde(rename = "passphrase")]
    pub password: Option<String>,
    /// When the link expires; by default, after 30 days. `null` keeps it valid until it is disabled.
    #[serde(
        default,
        deserialize_with = "some",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Timestamp>))]
    pub ends_at: Option<Option<Timestamp>>,
    #[serde(default = "yes")]
    pub comments: bool,
    #[serde(default = "yes")]
    #[serde(rename = "verdicts")]
    pub approvals: bool,
    #[serde(default)]
    pub download: Vec<Download>,
    /// The string-outs that the link shows before its `items`. Guests get only their frames.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stringouts: Vec<StringoutId>,
    /// Whether guests get only the frames of a subclip, which is rendered for them. With `false`,
    /// they can fetch its whole video.
    #[serde(default = "yes")]
    pub restrict_subclips: bool,
    /// Whether the player overlays the guest's name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub watermark: bool,
    /// Whether guests can download an MP4 of what they are shown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub download_mp4: bool,
}

const fn yes() -> bool {
    true
}

/// Changes to a review link; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ShareChange))]
pub struct ReviewLinkChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub welcome: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub items: Option<Vec<ReviewLinkItem>>,
    /// The new password; `null` removes it. After a change, every guest must enter the new
    /// password.
    #[serde(deserialize_with = "some", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    #[serde(rename = "passphrase")]
    pub password: Option<Option<String>>,
    /// When the link expires; `null` keeps it valid until it is disabled.
    #[serde(deserialize_with = "some", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Timestamp>))]
    pub ends_at: Option<Option<Timestamp>>,
    /// `true` disables the link immediately, `false` enables it again. If its creator has lost
    /// access, you become its creator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comments: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "verdicts")]
    pub approvals: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub download: Option<Vec<Download>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stringouts: Option<Vec<StringoutId>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restrict_subclips: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watermark: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub download_mp4: Option<bool>,
}

/// Distinguishes `null` from a missing field.
#[expect(clippy::option_option, reason = "both mean something")]
pub(crate) fn some<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

/// The versions of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Versions {
    /// Oldest first. Always includes the video itself.
    pub versions: Vec<Version>,
    /// Videos whose file names differ only in a number, such as `cut_v3.mov` for `cut_v4.mov`. This
    /// video is probably the next version of the first candidate.
    pub candidates: Vec<Version>,
}

/// One version of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Version {
    pub video: VideoId,
    pub filename: String,
    pub status: VideoStatus,
    pub created_at: Timestamp,
    pub duration_frames: Option<u64>,
    pub frame_rate: Option<FrameRate>,
    #[serde(rename = "open_markers")]
    pub open_comments: u64,
    #[serde(rename = "verdicts")]
    pub approvals: Vec<Approval>,
    /// Whether the previous version's open comments are still to be carried over. That happens once
    /// both versions are rendered.
    #[serde(rename = "awaits_notes")]
    pub awaits_comments: bool,
    /// The previous version's open comments whose frames aren't in this version.
    #[serde(rename = "gone_notes")]
    pub gone_comments: Vec<CommentId>,
}

/// The video that becomes the next version.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewVersion {
    pub video: VideoId,
}

/// A reviewer's decision on a version: approved, or changes requested.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Verdict))]
pub struct Approval {
    pub name: String,
    pub decision: Decision,
    pub at: Timestamp,
    /// The user who made the decision, if they were signed in.
    #[serde(rename = "person")]
    pub user: Option<UserId>,
    /// Title of the review link that the guest used; `null` for a team member.
    pub link: Option<String>,
    /// Whether the string-out has been edited since, so that the decision no longer counts. Left out
    /// if it is `false`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_outdated: bool,
}

/// Your own approval or change request.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewVerdict))]
pub struct NewApproval {
    /// `null` withdraws your decision.
    pub decision: Option<Decision>,
    /// Your name. Required for guests, and in a cluster without users.
    #[serde(default)]
    pub name: String,
    /// On a review link: the revision of the timeline that you watched. If it has changed since, the
    /// decision is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
}

/// A reviewer whose approval is pending.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Awaited {
    /// Name of the user or guest, or the title of a review link whose guests haven't decided yet.
    pub name: String,
    /// `null` for guests, and in a cluster without users.
    #[serde(rename = "person")]
    pub user: Option<UserId>,
    /// Title of the guest's review link; `null` for a team member.
    pub link: Option<String>,
}

/// A user who can be asked for approval.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Reviewer {
    #[serde(rename = "person")]
    pub user: UserId,
    pub name: String,
}

/// Requests approval from a reviewer, or withdraws the request.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewReviewer {
    #[serde(rename = "person")]
    pub user: Option<UserId>,
    /// Used instead of `person` in a cluster without users.
    #[serde(default)]
    pub name: String,
    pub asked: bool,
}

/// A drawing that belongs to a comment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Stroke {
    pub id: StrokeId,
    pub shape: Shape,
    pub colour: Colour,
    /// Line width, in the same unit as the points.
    pub width: u16,
    /// Pairs of x and y coordinates from 0 to 65535, measured from the top left of the displayed
    /// frame.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<Vec<u16>>))]
    pub points: Vec<Point>,
}

/// The drawing to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewStroke {
    pub shape: Shape,
    #[serde(default)]
    pub colour: Colour,
    #[serde(default = "line_width")]
    pub width: u16,
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<Vec<u16>>))]
    pub points: Vec<Point>,
}

const fn line_width() -> u16 {
    300
}

/// The content of a review link, as a guest sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Review {
    pub title: String,
    pub welcome: String,
    pub comments: bool,
    #[serde(rename = "verdicts")]
    pub approvals: bool,
    pub download: Vec<Download>,
    pub ends_at: Option<Timestamp>,
    /// The name that this guest last entered; can be empty.
    pub name: String,
    pub videos: Vec<ReviewVideo>,
    /// The presenter's playback position, which other guests follow; `null` if there is no
    /// presenter.
    pub leading: Option<Leading>,
    /// Name of the user who created the link; `null` in a cluster without users.
    pub sender: Option<String>,
    /// The studio's name, if an administrator has set one.
    pub studio: Option<String>,
    /// The URL of the studio's logo, if there is one.
    pub logo_url: Option<String>,
    /// Whether the player overlays the guest's name.
    pub watermark: bool,
}

/// A video on a review link. The fields have the same meaning as in `Video`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewVideo {
    pub id: VideoId,
    pub filename: String,
    pub status: VideoStatus,
    pub duration_frames: Option<u64>,
    pub frame_rate: Option<FrameRate>,
    pub start_timecode: Option<String>,
    pub width: Option<u32>,
    pub height: Option<u32>,
    /// The camera's log curve, as in `Video`; `null` for HDR.
    pub log: Option<String>,
    /// The colour transform, as in `Video`.
    #[serde(rename = "look")]
    pub colour_transform: Option<ColourTransform>,
    /// The number of frame 0, as in `Video`.
    pub first_frame_number: Option<i64>,
    /// Set for an image sequence, as in `Video`. Its `folder` is empty.
    pub sequence: Option<Sequence>,
    /// The finished render that is played. It changes with every update of an image sequence.
    pub generation: Option<GenerationId>,
    /// Valid until `renew_at`. Fetch the review link's content again to get a new URL.
    pub hls_url: Option<String>,
    /// Whether the whole duration plays at `hls_url`.
    pub seekable: bool,
    pub sprites_url: Option<String>,
    pub peaks_url: Option<String>,
    pub renew_at: Option<Timestamp>,
    pub thumbnails: Vec<Thumbnail>,
    /// The subclip that is shown; `null` for the whole video.
    #[serde(rename = "clip")]
    pub subclip: Option<ReviewSubclip>,
    /// The number of this version, starting at 1. `versions` is the total.
    pub version: u64,
    pub versions: u64,
    #[serde(rename = "notes")]
    pub comments: Vec<SharedComment>,
    #[serde(rename = "verdicts")]
    pub approvals: Vec<ReviewApproval>,
    pub files: Vec<ReviewFile>,
    /// The URL of an MP4 download, if the link allows it and the file is ready.
    pub mp4_url: Option<String>,
    /// Whether the link offers an MP4 file with the video's LUT or grade that is still being rendered.
    pub is_mp4_pending: bool,
    /// Set for a string-out or a restricted subclip. `id` is then its ID instead of a video's, and
    /// all frames count from its start.
    pub timeline: Option<ReviewTimeline>,
    /// Changes whenever a transcript of its sources does; `null` if they have none.
    pub transcripts_revision: Option<String>,
}

/// A string-out or a restricted subclip, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewTimeline {
    /// Whether it is a string-out.
    pub is_stringout: bool,
    /// The timecode of a string-out's first frame, as in its exports; `null` for a subclip.
    pub start_timecode: Option<String>,
    /// Whether the link's `verdicts` applies to it.
    pub can_approve: bool,
    /// Changes whenever its frames do. Send it with a new comment or decision.
    pub revision: String,
    /// Progress of rendering, 0 to 1000. It plays when rendering has finished.
    pub progress_permille: u16,
    pub items: Vec<ReviewTimelineItem>,
}

/// An item of a string-out, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewTimelineItem {
    /// `null` for a gap.
    pub name: Option<String>,
    pub start_frame: u64,
    pub duration_frames: u64,
}

/// The subclip that a review link shows.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReviewClip))]
pub struct ReviewSubclip {
    pub id: SubclipId,
    pub name: String,
    pub in_frame: u64,
    pub out_frame: u64,
}

/// A file that a guest can download.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewFile {
    pub kind: Download,
    pub name: String,
    pub size_bytes: u64,
    pub url: String,
    /// Whether the file was rendered before a change to the video, such as a new LUT.
    pub outdated: bool,
}

/// A comment on a frame or a range of frames, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReviewNote))]
pub struct SharedComment {
    pub id: CommentId,
    pub in_frame: u64,
    pub out_frame: u64,
    /// `in_frame` as a frame number, such as 1001; `null` if the video has no frame numbers.
    pub in_frame_number: Option<i64>,
    /// `out_frame` as a frame number; `null` if the video has no frame numbers.
    pub out_frame_number: Option<i64>,
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    pub colour: Colour,
    pub text: String,
    pub author: String,
    /// Whether the author is a guest rather than a team member.
    pub is_guest: bool,
    pub is_mine: bool,
    pub created_at: Timestamp,
    pub edited_at: Option<Timestamp>,
    pub resolved_at: Option<Timestamp>,
    pub strokes: Vec<Stroke>,
    #[serde(rename = "comments")]
    pub replies: Vec<ReviewReply>,
    /// The number of the earlier version on which it was written; `null` if it wasn't carried over.
    pub carried_from_version: Option<u64>,
}

/// A reply, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReviewComment))]
pub struct ReviewReply {
    pub id: ReplyId,
    pub text: String,
    pub author: String,
    pub is_guest: bool,
    pub is_mine: bool,
    pub created_at: Timestamp,
    pub edited_at: Option<Timestamp>,
}

/// An approval or change request, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReviewVerdict))]
pub struct ReviewApproval {
    pub name: String,
    pub decision: Decision,
    pub at: Timestamp,
    pub is_mine: bool,
}

/// The presenter's playback position, which the other guests of the review link follow.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Leading {
    /// Name of the presenter.
    pub name: String,
    pub is_me: bool,
    pub video: VideoId,
    /// The frame that was shown at `at`.
    pub frame: u64,
    pub is_playing: bool,
    pub at: Timestamp,
    /// The node's time when it sent this response, used to correct for the browser's clock offset.
    pub now: Timestamp,
}

/// The comment to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewNote))]
pub struct NewGuestComment {
    /// First frame, counted from 0. Required unless `in_frame_number` is given.
    pub in_frame: Option<u64>,
    /// First frame after the commented range. By default, the comment is on a single frame.
    pub out_frame: Option<u64>,
    /// In point as a frame number, such as 1001.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_frame_number: Option<i64>,
    /// Out point as a frame number: the first frame after the range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub out_frame_number: Option<i64>,
    #[serde(default)]
    pub text: String,
    /// Name of the guest.
    pub name: String,
    #[serde(default)]
    pub strokes: Vec<NewStroke>,
    /// The revision of the timeline that the frames refer to. If it has changed since, the comment
    /// is refused instead of landing on another shot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
}

/// The new text of your own comment or reply.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NoteChange))]
pub struct GuestCommentChange {
    pub text: String,
}

/// The reply to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewReply {
    pub text: String,
    pub name: String,
}

/// The password of a review link.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Passphrase))]
pub struct LinkPassword {
    #[serde(rename = "passphrase")]
    pub password: String,
}

/// Redacted, so that the password never appears in a log.
impl std::fmt::Debug for LinkPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Passphrase")
    }
}

/// How much of a video a guest has played.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Progress {
    /// 0 to 1000.
    pub permille: u16,
}

/// Your playback position, for other guests to follow.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Lead {
    /// `null` stops presenting.
    pub video: Option<VideoId>,
    #[serde(default)]
    pub frame: u64,
    #[serde(default)]
    pub is_playing: bool,
    #[serde(default)]
    pub name: String,
}
