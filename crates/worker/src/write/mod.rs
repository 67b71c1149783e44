//! Writes the output files of a job.

pub(crate) mod captions;
pub mod cmaf;
pub(crate) mod extents;
pub(crate) mod file;
pub(crate) mod fragments;
pub(crate) mod metadata;
pub(crate) mod output;
pub(crate) mod pieces;
pub(crate) mod video;
