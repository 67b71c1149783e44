//! Pure: HTTP bodies for importing grades.

use protocol::grade::Cdl;
use protocol::id::VideoId;
use serde::{Deserialize, Serialize};

use crate::editing::file::Impact;

/// The result of importing a file with grades.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct GradeImport {
    /// The file's grades, in its order.
    pub grades: Vec<ImportedGrade>,
    /// Number of videos that got a different grade, or that would in a dry run.
    pub changed_videos: u64,
    /// The rendered files that the new grades affect.
    pub files: Impact,
}

/// One grade of a file, and the videos that it matches.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ImportedGrade {
    /// The file name, ID or reel that the file gives it.
    pub name: String,
    /// `null` if its numbers are invalid.
    pub grade: Option<Cdl>,
    /// The videos that have the grade, or up to ten candidates if it was skipped.
    pub videos: Vec<GradedVideo>,
    /// Why it was skipped; `null` if it was applied.
    pub reason: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct GradedVideo {
    pub video_id: VideoId,
    pub filename: String,
}
