//! Pure: HTTP bodies for downloads of several files.

use serde::{Deserialize, Serialize};

/// Response header of a ZIP archive that lacks files. Its value is their number.
pub const MISSING_FILES_HEADER: &str = "reelmesh-missing-files";

/// The files of a download, and those that it lacks.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DownloadList {
    pub files: Vec<Download>,
    /// The paths of a card's empty folders.
    pub empty_folders: Vec<String>,
    /// The download is complete if this is empty.
    pub missing: Vec<MissingFile>,
}

/// One file to save.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PullDownload))]
pub struct Download {
    /// Its path in the download, with `/` between its parts.
    pub path: String,
    /// A path on the node, starting with `/api/v1/`. It supports ranges. An empty file has none.
    pub url: String,
    pub size_bytes: u64,
    /// `null` for in-place media that hasn't been hashed.
    pub blake3: Option<String>,
    /// Whether the file would differ if it were rendered again.
    #[serde(default)]
    pub outdated: bool,
}

/// A file that was requested, but is not in the download.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MissingFile {
    pub name: String,
    /// A full sentence.
    pub reason: String,
}

/// The number and total size of the files that an archive would contain.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ArchiveSummary {
    /// Number of videos that have a file in the archive.
    pub files: u64,
    /// Number of further files of spanned recordings.
    pub parts: u64,
    pub size_bytes: u64,
    /// Names of the videos that are left out because their original can't be read.
    pub unavailable: Vec<String>,
    /// All files that the archive lacks, including unfinished uploads and proxies.
    #[serde(default)]
    pub missing: Vec<MissingFile>,
    /// The paths of the outdated files in the archive.
    #[serde(default)]
    pub outdated: Vec<String>,
}
