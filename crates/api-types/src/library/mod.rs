//! Pure: videos, and how they are found, organised and deleted.

pub mod download;
pub mod field_import;
pub mod folder;
pub mod original;
pub mod project_folder;
pub mod sequence;
pub mod trash;
pub mod video;
