//! Pure: HTTP bodies for tags, bins, saved searches, subclip order, markers and comments.

pub mod review_link;

use serde::{Deserialize, Serialize};

use crate::id::{
    BinId, CardId, ClipId, CommentId, MarkerId, PersonId, ProjectId, SearchId, VideoId,
};
use crate::marker::Colour;
use crate::media::FrameRate;
use crate::time::Timestamp;
use review_link::{NewStroke, Stroke};

/// A named collection of videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Bin {
    pub id: BinId,
    pub name: String,
    /// Number of videos in it and in the bins inside it.
    pub videos: u64,
    pub created_at: Timestamp,
    /// Only videos of this project can be in it.
    #[serde(default)]
    pub project: ProjectId,
    /// The bin that contains it; `null` at the top.
    #[serde(default)]
    pub parent: Option<BinId>,
}

/// The bin that contains another one.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BinParent {
    /// `null`: the top.
    pub parent: Option<BinId>,
}

/// The name of a bin.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BinName {
    pub name: String,
    /// Project of a new bin; by default the library, or the first project where one may edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
    /// The bin that contains a new one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<BinId>,
}

/// A search that everybody who sees its project can use.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SavedSearch {
    pub id: SearchId,
    pub name: String,
    /// Parameters of the library's address, such as `q=night&tag=Take`.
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
    /// Parameters of the library's address, such as `q=night&tag=Take`.
    pub query: String,
    /// By default the library, or the first project where one may edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
}

/// A tag of videos.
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
    /// The newest cards, at most 200.
    pub cards: Vec<CardCount>,
    /// Maker and model of the cameras, at most 200.
    #[serde(default)]
    pub cameras: Vec<NameCount>,
    /// At most 200.
    #[serde(default)]
    pub reels: Vec<NameCount>,
    /// Number of HDR videos.
    #[serde(default)]
    pub hdr: u64,
    /// Number of videos that are analysed and not HDR.
    #[serde(default)]
    pub sdr: u64,
    #[serde(default)]
    pub bit_depths: Vec<BitDepthCount>,
    /// Saved searches, in alphabetical order.
    #[serde(default)]
    pub searches: Vec<SavedSearch>,
}

/// A name, and the number of videos that have it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NameCount {
    pub name: String,
    pub videos: u64,
}

/// Bits of each colour, and the number of videos with so many.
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
    /// At most 200. Videos that no longer exist are skipped.
    pub videos: Vec<VideoId>,
    pub add_tags: Vec<String>,
    pub remove_tags: Vec<String>,
    pub add_bins: Vec<BinId>,
    pub remove_bins: Vec<BinId>,
}

/// The order of a video's subclips.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ClipOrder {
    /// Subclips that are left out follow, sorted by in point.
    pub clips: Vec<ClipId>,
}

/// A note on a frame or a range of frames.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Marker {
    pub id: MarkerId,
    pub video_id: VideoId,
    /// First frame, counted from 0 at the start of the source.
    pub in_frame: u64,
    /// First frame after the marker; `in_frame` + 1 if it is on a single frame.
    pub out_frame: u64,
    /// In point as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "in")]
    pub in_timecode: Option<String>,
    /// Out point as a timecode of the source; `null` if the frame rate has no timecode.
    #[serde(rename = "out")]
    pub out_timecode: Option<String>,
    pub colour: Colour,
    /// May be empty, or have several lines.
    pub text: String,
    /// Name that the author entered, or that of the person who had signed in; may be empty.
    pub author: String,
    /// The person who set it, if they had signed in.
    #[serde(default)]
    pub author_id: Option<PersonId>,
    pub created_at: Timestamp,
    /// Last change of the text; `null` if it was never changed.
    pub edited_at: Option<Timestamp>,
    /// When the marker was resolved; `null` while it is open.
    pub resolved_at: Option<Timestamp>,
    /// Name of the person who resolved it, which may be empty; `null` while it is open.
    pub resolved_by: Option<String>,
    /// Oldest first.
    pub comments: Vec<Comment>,
    /// Whether people with a link see it too.
    #[serde(default)]
    pub shared: bool,
    /// Whether somebody with a link wrote it.
    #[serde(default)]
    pub guest: bool,
    #[serde(default)]
    pub strokes: Vec<Stroke>,
    /// The note on an older version that this one repeats.
    #[serde(default)]
    pub carried_from: Option<MarkerId>,
    /// Whether its frame has to be checked, since it was not found for certain.
    #[serde(default)]
    pub is_doubtful: bool,
}

/// A reply to a marker.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Comment {
    pub id: CommentId,
    pub text: String,
    pub author: String,
    /// The person who wrote it, if they had signed in.
    #[serde(default)]
    pub author_id: Option<PersonId>,
    pub created_at: Timestamp,
    /// Last change of the text; `null` if it was never changed.
    pub edited_at: Option<Timestamp>,
    /// Whether people with a link see it too, if they see the marker.
    #[serde(default)]
    pub shared: bool,
    /// Whether somebody with a link wrote it.
    #[serde(default)]
    pub guest: bool,
}

/// The marker to create. Give each point either as a frame or as a timecode; the in point is
/// required.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewMarker {
    /// First frame, counted from 0 at the start of the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_frame: Option<u64>,
    /// First frame after the marker. Without an out point the marker is on a single frame.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_frame: Option<u64>,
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
    /// Whether people with a link see it too.
    #[serde(default)]
    pub shared: bool,
    /// Drawings on its frames.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub strokes: Vec<NewStroke>,
}

/// Changes to a marker; fields that are left out keep their value. If only the in point changes,
/// the marker keeps its length.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MarkerChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_frame: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_frame: Option<u64>,
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    pub in_timecode: Option<String>,
    #[serde(rename = "out", skip_serializing_if = "Option::is_none")]
    pub out_timecode: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub colour: Option<Colour>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// The text that is replaced: refused with `changed_meanwhile` if somebody has changed it since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_text: Option<String>,
    /// Whether people with a link see it too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<bool>,
    /// `true` resolves the marker, `false` opens it again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resolved: Option<bool>,
    /// Name of the person who resolves it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub by: String,
}

/// The reply to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewComment {
    pub text: String,
    #[serde(default)]
    pub author: String,
    /// Whether people with a link see it too, if they see the marker.
    #[serde(default)]
    pub shared: bool,
}

/// The new text of a comment.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CommentChange {
    /// Only the author can change it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Whether guests see the reply, if they see its comment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<bool>,
    /// The text that is replaced: refused with `changed_meanwhile` if somebody has changed it since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_text: Option<String>,
}
