//! Writes the output files of a job.

pub(crate) mod captions;
pub mod cmaf;
pub(crate) mod fragments;
pub(crate) mod output;
