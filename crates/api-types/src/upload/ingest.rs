//! Pure: HTTP bodies for planning an ingest, and for batches of small files.

use protocol::fields::Fields;
use protocol::id::{BlobHash, CardId, FolderId, ProjectId, VideoId};
use protocol::upload::{Detect, Intake};
use serde::{Deserialize, Serialize};

/// Maximum number of files, skipped entries and empty folders in one listing.
pub const LISTING_ENTRIES_MAX: usize = 200_000;
/// Maximum size of a request with a listing.
pub const LISTING_BYTES_MAX: usize = 64 << 20;

/// Asks how to ingest one folder, or some files of one folder.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestRequest {
    /// Defaults to the project of `options.into`, and then to the account's default project.
    pub project: Option<ProjectId>,
    pub listing: IngestListing,
    pub options: IngestOptions,
}

/// The files that a client has. All paths are relative to their folder, and separated by `/`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestListing {
    /// Name of the folder; `null` for files that were chosen one by one.
    pub name: Option<String>,
    /// Absolute path of the folder, if the client knows it.
    pub source_folder: Option<String>,
    pub files: Vec<IngestFile>,
    /// Entries that may hold data, but that the client can't list or send. Each counts as missing
    /// from the card.
    #[serde(default)]
    pub skipped: Vec<String>,
    #[serde(default)]
    pub empty_folders: Vec<String>,
}

/// A file of a listing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestFile {
    pub path: String,
    pub size_bytes: u64,
    /// Modification time, in milliseconds since 1970.
    pub modified_ms: Option<i64>,
    /// The sample, as for `POST /api/v1/cards/match`, if a plan has asked for it. Send 64 zeros if
    /// the file can't be read.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub sample: Option<BlobHash>,
    /// Hash of the whole file, if a plan has asked for it. Send 64 zeros if the file can't be read.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub blake3: Option<BlobHash>,
}

/// The choices of an ingest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestOptions {
    pub detect: Detect,
    /// The folder to upload into; by default, the project's top folder.
    pub into: Option<FolderId>,
    /// Folders to find or create below `into`, separated by `/`.
    #[serde(default)]
    pub into_path: String,
    /// Selects one sequence, such as `sh010.####.exr`. Only its frames and its audio are sent.
    pub pattern: Option<String>,
    /// Replaces the source folder of every sequence and file.
    pub source_name: Option<String>,
    /// Whether a file from another card or source folder can be a duplicate too.
    #[serde(default)]
    pub ignores_source: bool,
    /// The fields that the items will get.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = std::collections::BTreeMap<String, String>))]
    pub fields: Fields,
}

/// What to do with each file of a listing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestPlan {
    pub project: ProjectId,
    /// The project and the folder, for display, such as `Harbour/Day 2`.
    pub destination: String,
    /// If false, add the samples and hashes that `files` ask for, and ask again.
    pub is_final: bool,
    /// Always `true`. The clients of 0.4.0 need it during a rolling upgrade.
    pub uses_intake: bool,
    /// The card that the folder is stored as; `null` if it has none, or samples are missing.
    pub card: Option<PlannedCard>,
    /// Paths of the folders that are camera cards. An empty path is the listed folder itself.
    pub camera_cards: Vec<String>,
    pub shots: Vec<PlannedShot>,
    /// One for each file of the listing, in the same order.
    pub files: Vec<PlannedFile>,
    /// Files and shots refer to these by index.
    pub intakes: Vec<Intake>,
    /// Full sentences.
    pub warnings: Vec<String>,
}

/// The card of an uploaded folder. A file is on it at its listed path, unless it is a frame or
/// `is_off_card`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlannedCard {
    /// Its ID in the API.
    pub id: CardId,
    /// For the tus metadata `card`.
    pub key: String,
    /// For the tus metadata `cardName`.
    pub name: String,
    /// For the tus metadata `cardFiles`.
    pub files: u32,
}

/// An image sequence in a listing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlannedShot {
    /// Its folder in the listing and its pattern, such as `v001/sh010.####.exr`.
    pub path: String,
    /// For `POST /api/v1/sequences`.
    pub pattern: String,
    /// For `POST /api/v1/sequences`.
    pub folder: String,
    /// Index into `intakes`.
    pub intake: usize,
    /// The sequence, if it exists.
    pub video: Option<VideoId>,
    /// Whether `video` came by another path. Don't open it then, and send any frames to `video`.
    pub is_duplicate: bool,
    /// Number of stored frames that the upload replaces with other content.
    pub replaced_frames: u64,
    /// Whether `video` has frames, but none that is known to have the number of a listed one. It may
    /// be another shot, from a folder with the same name.
    pub is_disjoint: bool,
    /// Whether the card needs `POST /api/v1/ingest/confirm` after the frames have been sent.
    pub needs_confirmation: bool,
}

/// The plan for one file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlannedFile {
    pub role: IngestRole,
    pub action: IngestAction,
    /// Index into `intakes`; `null` for a frame, and for a file that can never be sent.
    pub intake: Option<usize>,
    /// For a frame, the index into `shots`.
    pub shot: Option<usize>,
    pub frame_number: Option<i64>,
    /// Always `false`. The clients of 0.4.0 need it during a rolling upgrade.
    pub is_off_card: bool,
    /// The existing video, if the file is stored or is sent to give that video a copy.
    pub video: Option<VideoId>,
    /// Why it is skipped: `system`, which isn't worth reporting, `hidden`, `too_deep`, `bad_path`,
    /// `empty`, `incomplete`, `too_large`, `camera_file`, `not_selected` or `restricted_shot`. More
    /// may be added.
    pub reason: Option<String>,
    /// The same as a clause, such as `it is hidden`.
    pub detail: Option<String>,
}

/// What a file becomes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum IngestRole {
    /// A video, an audio recording or a still image.
    Media,
    Frame,
    /// The WAV file next to the frames of its shot.
    ShotAudio,
    Document,
    Subtitles,
    Grade,
    Checksums,
    /// Any other file that is only stored.
    Sidecar,
}

/// What a client does with a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum IngestAction {
    /// Add its `sample` to the listing.
    Sample,
    /// Add its `blake3` to the listing.
    Hash,
    /// Upload it; a frame goes into a pack.
    Send,
    /// Upload it in a batch, or by itself if the batch declines it.
    Batch,
    /// Nothing: the project has it.
    Stored,
    /// Nothing: `POST /api/v1/ingest/prepare` records this empty file on its card.
    Empty,
    Skip,
}

/// Reports that all frames of a shot in an uploaded folder have been sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ConfirmShot {
    pub project: ProjectId,
    /// The `key` of the planned card.
    pub card: String,
    /// The `path` of the planned shot.
    pub path: String,
    pub video: VideoId,
    /// All its listed frames, including those that were already stored.
    pub frames: Vec<ConfirmedFrame>,
}

/// A frame in a client's folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ConfirmedFrame {
    pub number: i64,
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub blake3: BlobHash,
}

/// The first line of a batch. The contents of its files follow the line feed, back to back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestBatch {
    pub project: ProjectId,
    pub card: PlannedCard,
    pub files: Vec<IngestBatchFile>,
}

/// A small file of a card.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestBatchFile {
    pub path: String,
    pub size_bytes: u32,
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub blake3: BlobHash,
    pub intake: Intake,
}

/// The result of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct IngestBatchResult {
    /// The video of each file; `null` if the file must be uploaded by itself.
    pub videos: Vec<Option<VideoId>>,
}
