//! Tests of videos, and how they are found, organised and deleted.

mod fields;
pub(crate) mod held_uploads;
mod logging;
pub(crate) mod originals;
mod project_folders;
mod safety;
mod sequences;
mod source_folders;
mod spoken_search;
pub(crate) mod videos;
pub(crate) mod zip_downloads;
