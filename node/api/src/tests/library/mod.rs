//! Tests of videos, and how they are found, organised and deleted.

pub(crate) mod originals;
pub(crate) mod videos;
pub(crate) mod zip_downloads;
