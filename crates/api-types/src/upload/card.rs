//! Pure: HTTP bodies for camera cards.

use std::collections::BTreeSet;

use protocol::id::{BlobHash, CardId, ProjectId, VideoId};
use protocol::safety::CopyShortfall;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::estimate::CardProgress;
use crate::library::video::VideoStatus;
use crate::storage::originals::ArchivalSummary;

/// A camera card: a folder that was uploaded with all of its files.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[expect(clippy::struct_excessive_bools, reason = "they are fields of the API")]
pub struct Card {
    pub id: CardId,
    /// Name of the folder.
    pub name: String,
    pub created_at: Timestamp,
    /// Number of video files.
    pub videos: u64,
    /// Number of image sequences.
    #[serde(default)]
    pub image_sequences: u64,
    /// Number of other files, such as sidecars.
    pub other_files: u64,
    /// Total size of all files and frames.
    pub size_bytes: u64,
    /// Whether nothing known speaks against erasing the card: all its files are stored, verified and
    /// have the configured copies, and its checksum files list no others.
    pub safe_to_erase: bool,
    /// Set if all uploaded files are stored, but the cluster has too few nodes for the configured
    /// copies.
    pub shortfall: Option<CopyShortfall>,
    /// Whether all uploaded files are stored, but one has only one copy, on a node or in an archive.
    /// False if `copies` is 1 for its project or the cluster.
    pub is_single_copy: bool,
    /// Whether the only reason why it isn't safe to erase is that a checksum file lists missing files
    /// or can't be read.
    #[serde(default)]
    pub is_partial: bool,
    /// Why it is or isn't safe to erase, in full sentences.
    pub safety_detail: String,
    /// Its files' copies in archives; `null` if they have none.
    pub archive: Option<ArchivalSummary>,
    /// Whether the folder is a camera's card, rather than an ordinary folder.
    pub is_camera_card: bool,
    /// Number of files that still have to be verified with a checksum file. It is 0 until all files
    /// are stored, and at most 1 if you can't see all files.
    pub verifying_files: u32,
    /// Number of files and shots that don't match a checksum file; at most 1 if you can't see all
    /// files.
    pub mismatched_files: u32,
    /// How far its videos and their edit proxies are.
    pub progress: Option<CardProgress>,
}

/// A camera card with its files, grouped by recording.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardContents {
    #[serde(flatten)]
    pub card: Card,
    pub recordings: Vec<Recording>,
    /// Files that don't belong to a particular recording.
    pub others: Vec<CardFile>,
    /// Number of files of the uploaded folder that aren't listed, because they weren't uploaded,
    /// were deleted, or are in a project that the client can't see. Each image sequence counts as one.
    pub missing_files: u64,
    /// Paths of the folders that were empty in an upload of the card.
    pub empty_folders: Vec<String>,
    /// Which checksum files list missing files or can't be read.
    pub warnings: Vec<String>,
    /// The image sequences of the uploaded folder. A download of the card includes their frames.
    #[serde(default)]
    pub shots: Vec<CardShot>,
    /// What a download of the card lacks of the uploaded folder.
    #[serde(default)]
    pub missing: Vec<MissingCardFile>,
}

/// An image sequence of a camera card.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardShot {
    /// Its folder on the card and its pattern, such as `v001/sh010.####.exr`.
    pub path: String,
    pub video: VideoId,
    /// Total size of its frames.
    #[serde(default)]
    pub size_bytes: u64,
    /// The frames for which the card has a later file at the same path. A download leaves them out.
    #[serde(default)]
    pub superseded_frames: BTreeSet<i64>,
}

/// A file of the uploaded folder that its card can't provide.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MissingCardFile {
    /// `null` for the one entry that counts all files whose paths are unknown or hidden.
    pub path: Option<String>,
    /// A full sentence.
    pub reason: String,
}

/// One camera recording with all of its files.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Recording {
    /// Its video files in playback order. Cameras start a new file at 2 or 4 GiB.
    pub parts: Vec<CardFile>,
    /// Metadata, thumbnails, camera proxies and separate audio.
    pub sidecars: Vec<CardFile>,
}

/// A file on a camera card.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardFile {
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
    pub size_bytes: u64,
    /// `null` for an empty file. `/videos/{id}/original` returns the content, even for files that
    /// aren't videos.
    pub id: Option<VideoId>,
    /// `kept` for files that are not videos; `null` for an empty file.
    pub status: Option<VideoStatus>,
    /// `null` for an empty file.
    pub project: Option<ProjectId>,
    /// Hash of the content; `null` until the upload is complete, and for an empty file.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub blake3: Option<String>,
    /// Whether no node has its content any more. Uploading the file again repairs it.
    pub is_lost: bool,
    /// Whether a client has reported other content for this path that hasn't been uploaded yet.
    pub is_outdated: bool,
    /// Whether one of the card's `shots` has a later frame at this path. A download leaves the file out.
    #[serde(default)]
    pub is_superseded: bool,
}

/// Adds a file to a camera card.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardFiling {
    /// Identifies the card: any text that is the same for all its files and differs between cards.
    pub key: String,
    /// Name of the card, used if this is its first file.
    pub name: String,
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
    /// The uploaded file; `null` for an empty file, which replaces a sidecar file but never a
    /// recording.
    pub video: Option<VideoId>,
    /// The card's project, if `video` is `null`. Defaults to the account's default project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
    /// Number of files that the card must have: all files in its folder, also empty and skipped
    /// ones, plus those that the card already has at other paths. Without it, the card is not
    /// reported as safe to erase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<u32>,
    /// BLAKE3 hash of the file in the client's folder. Send it with the stored `video` before you
    /// upload a file that has changed, such as a camera's index. The card is then not reported as
    /// safe to erase until that file is replaced, or its own hash is sent. If the card has an empty
    /// file at the path, send it without a `video`; that removes the empty file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blake3: Option<String>,
}

/// Entries for the manifest of a camera card.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ExpectedFiles {
    /// The card key from `POST /api/v1/cards/match`.
    pub key: String,
    /// The card's project. Defaults to the account's default project.
    pub project: Option<ProjectId>,
    pub files: Vec<ExpectedFile>,
    /// Paths of the folders that contain nothing.
    #[serde(default)]
    pub empty_folders: Vec<String>,
}

/// A file that a camera card must have.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ExpectedFile {
    /// Relative to the card's folder, separated by `/`.
    pub path: String,
    pub size_bytes: u64,
    /// Hash of the whole file. Always send it if the card has a file at this path. Otherwise you can
    /// leave it out, and the node records it when the file arrives.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub blake3: Option<BlobHash>,
    /// Modification time, in milliseconds since 1970.
    pub modified_ms: Option<i64>,
}
