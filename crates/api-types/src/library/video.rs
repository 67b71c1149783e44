//! Pure: HTTP bodies for videos.

#![cfg_attr(
    feature = "openapi",
    allow(
        clippy::large_stack_arrays,
        reason = "the derived schema of `Video` is built once"
    )
)]

use protocol::grade::Cdl;
use protocol::id::{BinId, CardId, FolderId, GenerationId, ProjectId, UploadId, VideoId};
use protocol::media::{FrameRate, Resolution, VideoCodec};
use protocol::review_link::ReviewState;
use protocol::safety::OriginalSafety;
use protocol::search::{MediaKind, SearchMatch};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::editing::colour_transform::{ColourTransform, SourceColour};
use crate::editing::file::FileStatus;
use crate::editing::subclip::Subclip;
use crate::library::sequence::Sequence;
use crate::playback::audio_choice::AudioSelection;
use crate::review::review_link::{Approval, Awaited};
use crate::storage::originals::ArchivalSummary;
use crate::transcript::SpokenMatch;

/// Status of a video. `probing`: its original is being analysed. `kept`: it is not a video but
/// a `document`, or a sidecar file, which appears in no list of videos.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum VideoStatus {
    Uploading,
    Probing,
    Rendering,
    Ready,
    Failed,
    Kept,
}

/// A video with its original, renditions, subclips and labels.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[expect(clippy::struct_excessive_bools, reason = "independent JSON fields")]
pub struct Video {
    pub id: VideoId,
    pub filename: String,
    /// For an image sequence, the total size of its frames.
    pub size_bytes: u64,
    /// Hash of the original; `null` until the upload is complete, and for an image sequence, whose
    /// hashes are at `/videos/{id}/frames`.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub blake3: Option<String>,
    pub status: VideoStatus,
    pub kind: Option<MediaKind>,
    /// Progress within the current status, 0 to 1000. Measured in bytes while uploading, and in
    /// frames while rendering.
    pub progress_permille: u16,
    pub created_at: Timestamp,
    /// Number of frames. This and the other properties of the source are `null` until the original
    /// has been analysed.
    pub duration_frames: Option<u64>,
    pub frame_rate: Option<FrameRate>,
    /// Also `null` if the source has no timecode.
    pub start_timecode: Option<String>,
    /// The number of frame 0, such as 1001: from the file names of an image sequence, or as a user
    /// has set it. `null` if the frames have no numbers.
    pub first_frame_number: Option<i64>,
    /// Width in pixels as displayed: upright, with square pixels.
    pub width: Option<u32>,
    /// Height in pixels as displayed.
    pub height: Option<u32>,
    /// `none` for an audio-only file, which plays with a placeholder image.
    pub video_codec: Option<String>,
    /// Whether the original is HDR (PQ or HLG).
    pub hdr: Option<bool>,
    /// Bits per colour component.
    pub bit_depth: Option<u8>,
    /// Make and model of the camera, if the file's metadata has them.
    pub camera: Option<String>,
    /// The camera's log curve, if the file's metadata has it: `s-log2`, `s-log3`, `s-log3-cine`,
    /// `logc3`, `logc4`, `v-log` or `d-log`.
    pub log: Option<String>,
    /// The colour transform used for display. `null` for HDR, and if none was chosen and the file's
    /// metadata has no log curve.
    #[serde(rename = "look")]
    pub colour_transform: Option<ColourTransform>,
    /// Present if the original has the full range or a wide gamut.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_colour: Option<SourceColour>,
    /// The video's ASC CDL. An image sequence is rendered with it; for other videos, `look` has the
    /// grade that a player applies.
    pub grade: Option<Cdl>,
    /// Name of the reel, tape or card, if the file's metadata has it.
    pub reel: Option<String>,
    /// The scene as written by the camera or audio recorder, such as `12A`. `take`, `circled` and
    /// `note` come from the same source.
    pub scene: Option<String>,
    pub take: Option<String>,
    /// Whether the take is circled (marked as good); `null` if the file has no take metadata.
    pub circled: Option<bool>,
    pub note: Option<String>,
    /// The recording time from the file's metadata, in RFC 3339 format. Has no offset if the file
    /// has no time zone.
    pub recorded_at: Option<String>,
    pub container: Option<String>,
    /// Audio tracks of the source.
    pub audio_tracks: Vec<AudioTrack>,
    /// Which of them play by default; `null` without audio, and until the original is analysed.
    pub audio_selection: Option<AudioSelection>,
    /// The qualities that players can choose from.
    pub renditions: Vec<Rendition>,
    /// Why the highest rendition is not a copy of the source, as a clause such as
    /// `it has 60000 kbit/s, more than 20000`; `null` if it is a copy, or if the source is in a
    /// format that is never copied.
    pub encoded_because: Option<String>,
    /// HLS multivariant playlist; `null` until the video is playable. Unless it is `seekable`,
    /// its playlists grow while it is rendered.
    pub hls_url: Option<String>,
    /// The multivariant playlist on this node, if `delivery.base_url` is set but players should
    /// bypass the CDN; otherwise `null`. Prefer it to `hls_url`. It is set while the node is
    /// disconnected, if its site stores the video's renditions, and if a CDN may lack parts of the
    /// video because they are rendered on demand or not published yet.
    pub direct_hls_url: Option<String>,
    /// Whether the whole duration plays, at `direct_hls_url` if it is set and otherwise at
    /// `hls_url`. Missing segments are rendered when they are requested.
    pub seekable: bool,
    /// Whether playback needs a grant from `POST /videos/{id}/grant`.
    pub private: bool,
    /// The project that it belongs to.
    pub project: ProjectId,
    /// Index of the sprite sheets with thumbnails for scrubbing, as JSON (see `Sprites`);
    /// `sprites.vtt` in the same folder has the same content as `WebVTT`. `null` until the start
    /// of the video is rendered. It grows while the video is rendered.
    pub sprites_url: Option<String>,
    /// Index of the waveforms, as JSON (see `Outlines`); `null` until all audio is rendered, and
    /// for videos without audio.
    pub peaks_url: Option<String>,
    /// The poster image in several sizes; empty until it exists.
    pub thumbnails: Vec<Thumbnail>,
    /// The finished render that is played; `null` until there is one.
    pub generation: Option<GenerationId>,
    /// The subclips. Those that a user has ordered come first; the rest are sorted by in point.
    #[serde(rename = "clips")]
    pub subclips: Vec<Subclip>,
    /// Sorted by name.
    pub tags: Vec<String>,
    /// Free-form fields by name, such as `shot` and `artist`.
    pub fields: std::collections::BTreeMap<String, String>,
    /// Display labels by field name. Absent if no field has one.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub field_labels: std::collections::BTreeMap<String, String>,
    /// Star rating from 1 to 5; 0 if the video is unrated.
    pub rating: u8,
    /// May be empty or have several lines.
    pub description: String,
    /// The overall status of its proxies: the first of `rendering`, `queued`, `failed` and `ready`
    /// that one of them has; `null` if it has none.
    pub proxy_status: Option<FileStatus>,
    /// Only in the results of a search with `q`: up to three matching texts, best first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub matches: Vec<SearchMatch>,
    /// Only in the results of a search with `q`: up to three places in a transcript, best first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spoken_matches: Vec<SpokenMatch>,
    /// Changes whenever the text of one of its transcripts does; `null` if none is ready.
    pub transcripts_revision: Option<String>,
    /// The bins that contain it.
    pub bins: Vec<BinId>,
    /// Number of unresolved comments.
    #[serde(rename = "open_markers")]
    pub open_comments: u64,
    /// The nodes that have the original.
    pub copies: Vec<Copy>,
    /// Whether the original is safe; `null` until the upload is complete.
    pub original: Option<OriginalSafety>,
    /// The original's copies in archives; `null` if it has none.
    pub archive: Option<ArchivalSummary>,
    /// Whether it was uploaded while its site was disconnected, and is not in the catalogue yet.
    /// It is listed and played only at that site, and can't be edited.
    pub waiting_to_sync: bool,
    /// Names of the nodes that are currently receiving, analysing or rendering the video, in
    /// alphabetical order.
    pub at_work: Vec<String>,
    /// Why analysis or rendering is slow or not progressing, with one full sentence per reason.
    /// Empty while it progresses normally, and when there is nothing to render.
    pub waiting_because: Vec<String>,
    /// Unusual properties of the source that were corrected for, in full sentences.
    #[serde(rename = "remarks")]
    pub notices: Vec<String>,
    /// The `remarks` that users should see prominently, because something is missing or may look
    /// or sound wrong.
    pub warnings: Vec<String>,
    /// Whether the original is a still image.
    pub is_still: bool,
    /// Set if the video is an image sequence.
    pub sequence: Option<Sequence>,
    /// The further files of a spanned recording, in playback order, and the audio files of P2
    /// clips. `size_bytes`, `blake3` and `/videos/{id}/original` cover only the first file.
    pub parts: Vec<VideoPart>,
    /// Set if this file is one of the `parts` of another video. It then appears in no list and
    /// can't be played, and `status`, `progress_permille` and `error` are those of that video.
    pub part_of: Option<VideoId>,
    /// Whether further files are being added to the video, after which it is rendered again.
    pub joining: bool,
    /// Whether a grade file beside the video is about to be read and applied.
    pub grading: bool,
    /// Why the video failed; `null` if it did not fail.
    pub error: Option<VideoError>,
    /// The unfinished upload; `null` if there is none.
    pub upload: Option<VideoUpload>,
    /// The video's locations on camera cards.
    pub cards: Vec<CardLocation>,
    /// Location of the original, if it is in-place media on external storage.
    pub in_place: Option<StorageLocation>,
    /// The number of this version, starting at 1.
    pub version: u64,
    /// Total number of versions of the video.
    pub versions: u64,
    #[serde(rename = "verdicts")]
    pub approvals: Vec<Approval>,
    /// The overall approval status; `null` if no approval was given or requested.
    pub review: Option<ReviewState>,
    /// The reviewers whose approval is pending.
    pub waits_for: Vec<Awaited>,
    /// Its folder. The top folder has the project's ID.
    pub folder_id: Option<FolderId>,
    /// The path of that folder; empty for the top folder.
    pub folder_path: String,
}

/// A further file of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VideoPart {
    /// `/videos/{id}/original` returns its content.
    pub id: VideoId,
    pub filename: String,
    pub size_bytes: u64,
}

/// The location of a file on a camera card.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = CardPlace))]
pub struct CardLocation {
    pub card: CardId,
    /// Name of the card.
    pub name: String,
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
}

/// The location of an original on external storage.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = VideoPlace))]
pub struct StorageLocation {
    /// Name of the storage.
    pub folder: String,
    /// Relative to the storage's folder, separated by `/`.
    pub path: String,
    pub state: InPlaceState,
    /// When the file went missing; `null` if it isn't missing.
    pub missing_since: Option<Timestamp>,
}

/// Status of in-place media. `there`: nodes can read the original. `listed`: nodes can read it, but
/// it hasn't been analysed or queued for analysis. `away`: no running node has the storage mounted.
/// `missing`: the file is gone, or has changed so that it isn't recognised. `replaced`: a different
/// file is at its path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PlaceState))]
pub enum InPlaceState {
    There,
    Listed,
    Away,
    Missing,
    Replaced,
}

/// The unfinished upload of a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VideoUpload {
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub id: UploadId,
    /// Name of the node that receives it.
    pub node: String,
    /// Name of a second node that stores all data before it is acknowledged; `null` if there is
    /// none.
    pub second_node: Option<String>,
    /// Whether the client has to send data again if `node` is lost.
    pub sent_again_if_lost: bool,
}

/// A size of the poster image.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Thumbnail {
    /// `320w`, `640w` or `1280w`. A still image also has `4096w`.
    pub size: String,
    /// URL of a JPEG image.
    pub url: String,
    /// URL of the same image in the smaller WebP format.
    pub webp_url: String,
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
}

/// A node that has the original.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Copy {
    /// Name of the node.
    pub node: String,
    pub site: String,
    /// Whether the node doesn't respond, so that this copy isn't counted.
    pub is_offline: bool,
}

/// An audio track of the source.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AudioTrack {
    pub codec: String,
    pub channels: u16,
    /// In hertz.
    pub sample_rate: u32,
    /// ISO 639 code; `null` if the source names no language.
    pub language: Option<String>,
    /// The channels that contain data, such as Dolby E, and can't be played, counted from 0.
    pub data_channels: Vec<u16>,
    /// Name of the track in the source, such as `Boom`; `null` if it has none.
    pub label: Option<String>,
}

/// A quality that players can choose.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Rendition {
    /// Such as `720p`.
    pub name: String,
    pub resolution: Resolution,
    pub codec: VideoCodec,
    pub video_kbps: u32,
    /// Whether it is a copy of the source's video track instead of an encoded one.
    pub copy: bool,
    /// Whether it is rendered only when it is watched.
    pub on_demand: bool,
}

/// Why a video, a subclip or an edit proxy failed.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VideoError {
    /// Stable identifier, such as `not_media`.
    pub code: String,
    /// Explanation in full sentences.
    pub message: String,
    /// Technical details; may be empty.
    pub detail: String,
    /// Whether `POST /jobs/{id}/retry` can help.
    pub retryable: bool,
}

/// Maps output frames to source frames, for a source with a variable frame rate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FrameMap {
    /// The constant frame rate of the output.
    pub frame_rate: FrameRate,
    /// For each output frame the number of its source frame, counted from 0 in display order.
    #[serde(rename = "pictures")]
    pub source_frames: Vec<u32>,
}

/// Changes to a video; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VideoChange {
    pub filename: Option<String>,
    /// 1 to 5 stars, or 0 to remove the rating.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rating: Option<u8>,
    /// An empty text removes the description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The number of the first frame, such as 1001, or 0 to remove it. It can be set while the file
    /// is uploading, but not for an image sequence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_frame_number: Option<i32>,
}

/// A rating for several videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Rating {
    /// At most 200. Deleted videos are skipped.
    pub videos: Vec<VideoId>,
    /// 1 to 5 stars, or 0 to remove the rating.
    pub rating: u8,
}

/// Changes to the fields of several videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FieldChanges {
    /// At most 10,000. Videos that don't exist or that you can't see are skipped and reported.
    pub videos: Vec<VideoId>,
    /// New values by name or label. `null` or an empty value removes a field.
    pub fields: std::collections::BTreeMap<String, Option<String>>,
    /// New display labels by field name. `null` removes a label.
    #[serde(default)]
    pub labels: std::collections::BTreeMap<String, Option<String>>,
    /// Further changes, for other videos.
    #[serde(default)]
    pub groups: Vec<FieldChangeGroup>,
}

/// The changes to the fields of some of a request's videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FieldChangeGroup {
    pub videos: Vec<VideoId>,
    /// New values by name or label.
    pub fields: std::collections::BTreeMap<String, Option<String>>,
    /// New display labels by field name.
    #[serde(default)]
    pub labels: std::collections::BTreeMap<String, Option<String>>,
    /// The request fails unless the videos have these values, by name. `null` means no value.
    #[serde(default)]
    pub expected: std::collections::BTreeMap<String, Option<String>>,
}

/// The result of changing the fields of several videos.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChangedFields {
    /// These videos don't exist, or you can't see them. The others were changed.
    pub skipped: Vec<VideoId>,
    /// With `undo=true`, the body of a request that reverts the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<FieldChanges>,
}

/// A field that videos have.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FieldValues {
    pub name: String,
    /// Its display label on one of the videos that you can see.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Up to 200 of its values, sorted.
    pub values: Vec<String>,
}

/// The restricted projects that the caller can't see.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HiddenProjects {
    pub count: u64,
}
