//! Tests of HLS playback and its access control.

mod cmaf;
mod cut;
pub(crate) mod grants;
pub(crate) mod hls;
mod offline;
mod on_demand;
