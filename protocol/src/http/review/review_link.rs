//! Pure: HTTP bodies for links, versions, verdicts and drawings.

use serde::{Deserialize, Deserializer, Serialize};

use crate::http::editing::colour_transform::Look;
use crate::http::library::video::{Thumbnail, VideoStatus};
use crate::id::{
    BinId, ClipId, CommentId, GuestId, MarkerId, PersonId, ProjectId, ShareId, StrokeId, VideoId,
};
use crate::marker::Colour;
use crate::media::FrameRate;
use crate::review_link::{Decision, Download, Point, Shape};
use crate::time::Timestamp;

/// Something that a link shows. Exactly one field is there.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ShareItem {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub video: Option<VideoId>,
    /// A subclip.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clip: Option<ClipId>,
    /// All videos in a bin and in those inside it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bin: Option<BinId>,
    /// The newest version of this video, whatever it is when somebody opens the link.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub newest_of: Option<VideoId>,
}

/// A link for people without an account.
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Share {
    pub id: ShareId,
    /// The address to send. Empty if the link offers originals that this account can't download.
    pub url: String,
    pub title: String,
    /// A few words above the videos; may be empty.
    pub welcome: String,
    pub project: ProjectId,
    pub items: Vec<ShareItem>,
    /// Number of videos that it shows now.
    pub videos: u64,
    pub has_passphrase: bool,
    /// `null`: until somebody ends it.
    pub ends_at: Option<Timestamp>,
    /// When somebody ended it; `null` otherwise.
    pub ended_at: Option<Timestamp>,
    /// Whether guests can use it now.
    pub is_open: bool,
    /// Whether guests may comment and draw.
    pub comments: bool,
    /// Whether guests may approve, or ask for changes.
    pub verdicts: bool,
    /// What guests may download.
    pub download: Vec<Download>,
    pub created_at: Timestamp,
    /// Name of the person who made it; `null` in a cluster without people.
    pub created_by: Option<String>,
    /// Who used it, the last one first.
    pub visits: Vec<Visit>,
}

/// What a guest has done with a link.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Visit {
    pub guest: GuestId,
    /// As the guest wrote it with a comment or verdict; may be empty.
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

/// The link to make.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewShare {
    /// By default the name of what it shows.
    #[serde(default)]
    pub title: String,
    #[serde(default)]
    pub welcome: String,
    /// All from one project.
    pub items: Vec<ShareItem>,
    /// Guests have to type it. At least 4 characters; `null` for none.
    #[serde(default)]
    pub passphrase: Option<String>,
    #[serde(default)]
    pub ends_at: Option<Timestamp>,
    #[serde(default = "yes")]
    pub comments: bool,
    #[serde(default = "yes")]
    pub verdicts: bool,
    #[serde(default)]
    pub download: Vec<Download>,
}

const fn yes() -> bool {
    true
}

/// Changes to a link; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ShareChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub welcome: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub items: Option<Vec<ShareItem>>,
    /// `null` removes it. After a change, every guest has to type the new one.
    #[serde(deserialize_with = "some", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub passphrase: Option<Option<String>>,
    /// `null`: until somebody ends it.
    #[serde(deserialize_with = "some", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Timestamp>))]
    pub ends_at: Option<Option<Timestamp>>,
    /// `true` ends the link at once, `false` opens it again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comments: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdicts: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub download: Option<Vec<Download>>,
}

/// Tells `null` from a missing field.
#[expect(clippy::option_option, reason = "both mean something")]
fn some<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

/// The versions of a film.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Versions {
    /// Oldest first; at least the video itself.
    pub versions: Vec<Version>,
    /// Films whose file names differ only in their number, such as `cut_v3.mov` for `cut_v4.mov`: this
    /// video is probably the next version of the first one.
    pub candidates: Vec<Version>,
}

/// A version of a film.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Version {
    pub video: VideoId,
    pub filename: String,
    pub status: VideoStatus,
    pub created_at: Timestamp,
    pub duration_frames: Option<u64>,
    pub frame_rate: Option<FrameRate>,
    pub open_markers: u64,
    pub verdicts: Vec<Verdict>,
    /// Whether open notes of the version before are still to come, once both are rendered.
    #[serde(default)]
    pub awaits_notes: bool,
    /// Open notes of the version before whose pictures are not in this one.
    #[serde(default)]
    pub gone_notes: Vec<MarkerId>,
}

/// The video that becomes the next version.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewVersion {
    pub video: VideoId,
}

/// What somebody thinks of a version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Verdict {
    pub name: String,
    pub decision: Decision,
    pub at: Timestamp,
    /// The person who gave it, if they had signed in.
    pub person: Option<PersonId>,
    /// Title of the link by which a guest gave it; `null` for the team.
    pub link: Option<String>,
}

/// One's own verdict.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewVerdict {
    /// `null` takes it back.
    pub decision: Option<Decision>,
    /// Needed from guests, and in a cluster without people.
    #[serde(default)]
    pub name: String,
}

/// Somebody whose verdict a film waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Awaited {
    /// Name of a person or guest, or the title of a link whose guests have not given a verdict yet.
    pub name: String,
    /// `null` for guests, and where nobody signs in.
    pub person: Option<PersonId>,
    /// Title of the link of a guest; `null` for the team.
    pub link: Option<String>,
}

/// Somebody who can be asked for a verdict.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Reviewer {
    pub person: PersonId,
    pub name: String,
}

/// Asks somebody for a verdict, or no longer.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewReviewer {
    #[serde(default)]
    pub person: Option<PersonId>,
    /// In a cluster without people, in place of `person`.
    #[serde(default)]
    pub name: String,
    pub asked: bool,
}

/// A drawing on the frames of a marker.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Stroke {
    pub id: StrokeId,
    pub shape: Shape,
    pub colour: Colour,
    /// Width of the line, in the unit of the points.
    pub width: u16,
    /// Pairs of x and y, 0 to 65535 from the left and from the top of the displayed frame.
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

/// What a guest sees behind a link.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Review {
    pub title: String,
    pub welcome: String,
    pub comments: bool,
    pub verdicts: bool,
    pub download: Vec<Download>,
    pub ends_at: Option<Timestamp>,
    /// The name that this guest wrote last; may be empty.
    pub name: String,
    pub videos: Vec<ReviewVideo>,
    /// The frame that everybody sees; `null` while nobody leads.
    pub leading: Option<Leading>,
}

/// A video behind a link. Fields have the meaning of those of a video.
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
    /// The log curve in which the camera recorded, as of a video; `null` for HDR.
    #[serde(default)]
    pub log: Option<String>,
    /// How it is shown, as of a video.
    #[serde(default)]
    pub look: Option<Look>,
    /// Valid until `renew_at`; then ask again for what is behind the link.
    pub hls_url: Option<String>,
    pub sprites_url: Option<String>,
    pub peaks_url: Option<String>,
    pub renew_at: Option<Timestamp>,
    pub thumbnails: Vec<Thumbnail>,
    /// The subclip that is shown; `null` for the whole video.
    pub clip: Option<ReviewClip>,
    /// Number of this version, from 1, and of all versions.
    pub version: u64,
    pub versions: u64,
    pub notes: Vec<ReviewNote>,
    pub verdicts: Vec<ReviewVerdict>,
    pub files: Vec<ReviewFile>,
}

/// The part of a video that a link shows.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewClip {
    pub id: ClipId,
    pub name: String,
    pub in_frame: u64,
    pub out_frame: u64,
}

/// A file that a guest may download.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewFile {
    pub kind: Download,
    pub name: String,
    pub size_bytes: u64,
    pub url: String,
}

/// A note on a frame or a range, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewNote {
    pub id: MarkerId,
    pub in_frame: u64,
    pub out_frame: u64,
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    pub colour: Colour,
    pub text: String,
    pub author: String,
    /// Whether a guest wrote it, and not somebody of the team.
    pub is_guest: bool,
    pub is_mine: bool,
    pub created_at: Timestamp,
    pub edited_at: Option<Timestamp>,
    pub resolved_at: Option<Timestamp>,
    pub strokes: Vec<Stroke>,
    pub comments: Vec<ReviewComment>,
}

/// A reply, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewComment {
    pub id: CommentId,
    pub text: String,
    pub author: String,
    pub is_guest: bool,
    pub is_mine: bool,
    pub created_at: Timestamp,
    pub edited_at: Option<Timestamp>,
}

/// A verdict, as guests see it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReviewVerdict {
    pub name: String,
    pub decision: Decision,
    pub at: Timestamp,
    pub is_mine: bool,
}

/// The frame that everybody with the link sees.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Leading {
    /// Name of the one who leads.
    pub name: String,
    pub is_me: bool,
    pub video: VideoId,
    /// The frame that was shown at `at`.
    pub frame: u64,
    pub is_playing: bool,
    pub at: Timestamp,
    /// The time of the node at this answer, to correct the clock of the browser.
    pub now: Timestamp,
}

/// The note to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewNote {
    pub in_frame: u64,
    /// First frame after it; by default it is on one frame.
    #[serde(default)]
    pub out_frame: Option<u64>,
    #[serde(default)]
    pub text: String,
    /// Name of the guest.
    pub name: String,
    #[serde(default)]
    pub strokes: Vec<NewStroke>,
}

/// The new text of a note or reply of one's own.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteChange {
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

/// The passphrase of a link.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Passphrase {
    pub passphrase: String,
}

/// Redacted, so that it never appears in a log.
impl std::fmt::Debug for Passphrase {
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

/// The frame to show everybody.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Lead {
    /// `null`: stop leading.
    pub video: Option<VideoId>,
    #[serde(default)]
    pub frame: u64,
    #[serde(default)]
    pub is_playing: bool,
    #[serde(default)]
    pub name: String,
}
