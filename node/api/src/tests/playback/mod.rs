//! Tests of HLS playback and its access control.

pub(crate) mod grants;
pub(crate) mod hls;
