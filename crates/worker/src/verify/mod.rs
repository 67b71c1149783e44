//! Verifies encoded frames against the source.

pub(crate) mod frame_check;
