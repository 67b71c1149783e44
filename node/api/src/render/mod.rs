//! Render jobs.

pub(crate) mod job;
pub(crate) mod rerender;
