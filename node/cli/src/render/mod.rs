//! Render jobs.

pub(crate) mod jobs;
pub(crate) mod rerender;
