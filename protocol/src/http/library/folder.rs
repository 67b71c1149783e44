//! Pure: HTTP bodies for the folders of a studio's storage.

use serde::{Deserialize, Serialize};

/// Folders in alphabetical order.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Folders {
    pub items: Vec<FolderCount>,
}

/// A folder, and the number of videos whose originals lie in it or inside it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FolderCount {
    pub name: String,
    /// The storage and the path there, such as `san/Day 4`, for the filter `folder` of the videos.
    pub path: String,
    pub videos: u64,
    /// Whether no running node has the storage mounted.
    pub is_away: bool,
}
