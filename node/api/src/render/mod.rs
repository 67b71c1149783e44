//! Render jobs.

pub(crate) mod audio_choice;
pub(crate) mod job;
pub(crate) mod rerender;
pub(crate) mod stalled;
