//! Pure: HTTP bodies for the folders of a project. Its top folder has the project's ID.

use protocol::id::{FolderId, ProjectId, VideoId};
use serde::{Deserialize, Serialize};

/// A folder of a project.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProjectFolder {
    pub id: FolderId,
    pub project: ProjectId,
    /// The top folder has the project's name.
    pub name: String,
    /// The names below the top folder, separated by `/`; empty for the top folder.
    pub path: String,
    /// The folders above it, from the top folder to its parent.
    pub ancestors: Vec<FolderId>,
    /// Number of items in it and in its subfolders.
    pub videos: u64,
    /// Number of folders directly in it.
    pub subfolders: u64,
    pub is_camera_card: bool,
}

/// A folder and its subfolders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProjectFolders {
    pub folder: ProjectFolder,
    /// In natural order, each before its own subfolders.
    pub items: Vec<ProjectFolder>,
}

/// Finds or creates a folder, and any missing folders above it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewProjectFolder {
    /// Defaults to the top folder.
    pub parent: Option<FolderId>,
    /// A name, or several that are separated by `/`.
    pub path: String,
}

/// Renames a folder, or moves it within its project.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProjectFolderChange {
    pub name: Option<String>,
    pub parent: Option<FolderId>,
}

/// Moves items of a project, with their other versions, into one of its folders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MoveIntoFolder {
    pub videos: Vec<VideoId>,
}
