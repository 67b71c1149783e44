//! Describes a folder by the paths, sizes and content samples of its files.

use std::fs::File;
use std::io;
use std::path::Path;

pub use ingest_plan::{file_count, is_recording};
use protocol::id::{BlobHash, CardId, ProjectId};
use serde::{Deserialize, Serialize};

use crate::platform::FileExt as _;

/// Bytes sampled at each end of a file. Containers keep their creation time, timecode and index
/// there. The web UI uses the same value.
const SAMPLE_BYTES: u32 = 32 << 10;

/// A folder that is about to be uploaded as a card.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CardManifest {
    /// Name of the folder.
    pub name: String,
    /// Project to upload to. Defaults to your default project for uploads.
    #[serde(default)]
    pub project: Option<ProjectId>,
    /// All non-empty files in the folder.
    pub files: Vec<ManifestFile>,
}

/// A file of a folder that is about to be uploaded.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ManifestFile {
    /// Path relative to the folder, with `/` as the separator.
    pub path: String,
    pub size_bytes: u64,
    /// BLAKE3 hash of the first 32 KiB followed by the last 32 KiB. For a shorter file, hash its
    /// whole content followed by its whole content again.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub sample: BlobHash,
}

/// The card that a folder belongs to.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardMatch {
    /// Id of the card. A new card is created with this id when its first file is uploaded.
    pub id: CardId,
    /// Card key. Pass it as `card` in the tus metadata, and as `key` in `POST /api/v1/cards`.
    pub key: String,
    /// Paths of the folder's recordings that are already on the card, and need not be sent.
    pub stored_paths: Vec<String>,
    /// Paths of the card's files that only offline nodes have. Send these again.
    #[serde(default)]
    pub unreachable_paths: Vec<String>,
}

impl ManifestFile {
    /// Samples the file at `path` below `root`. Blocks on the disk.
    ///
    /// # Errors
    /// The file cannot be read, or is shorter than `size_bytes`.
    pub fn read(root: &Path, path: &str, size_bytes: u64) -> io::Result<Self> {
        let file = File::open(root.join(path))?;
        let mut hasher = blake3::Hasher::new();
        for (offset, length) in sample_ranges(size_bytes) {
            let mut bytes = vec![0; length as usize];
            file.read_exact_at(&mut bytes, offset)?;
            hasher.update(&bytes);
        }
        Ok(Self {
            path: path.to_owned(),
            size_bytes,
            sample: hasher.finalize().into(),
        })
    }
}

impl CardManifest {
    /// The files that identify the card, sorted by path: its recordings, or all files if it has none.
    pub fn identifying(&self) -> Vec<&ManifestFile> {
        let has_recordings = self.files.iter().any(|file| is_recording(&file.path));
        let files = self.files.iter();
        let mut files: Vec<_> = files
            .filter(|file| !has_recordings || is_recording(&file.path))
            .collect();
        files.sort_by_key(|file| &file.path);
        files
    }

    /// The id for a new card. It depends only on the name and the content, so an upload that was
    /// interrupted before its first recording gets the same id again.
    pub fn new_id(&self) -> CardId {
        let files = self.identifying().into_iter();
        let lines = files.map(|file| format!("{} {} {}", file.path, file.size_bytes, file.sample));
        let lines: Vec<String> = lines.collect();
        CardId::of_key(&format!("{}\n{}", self.name, lines.join("\n")))
    }
}

/// Offsets and lengths of the sampled bytes.
pub fn sample_ranges(size_bytes: u64) -> Vec<(u64, u32)> {
    let length = u32::try_from(size_bytes).map_or(SAMPLE_BYTES, |size| size.min(SAMPLE_BYTES));
    vec![(0, length), (size_bytes - u64::from(length), length)]
}

/// Prefix of a card key that contains the card's id.
pub const ID_PREFIX: &str = "id:";

/// The card id for a client's key.
pub fn id_of_key(key: &str) -> CardId {
    let id = key.strip_prefix(ID_PREFIX).and_then(|id| id.parse().ok());
    id.unwrap_or_else(|| CardId::of_key(key))
}
