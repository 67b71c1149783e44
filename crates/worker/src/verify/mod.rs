//! Verifies encoded frames against the source.

pub(crate) mod file;
pub(crate) mod frame_check;
pub(crate) mod readback;
pub(crate) mod seam;
