//! Streams that start or end mid-GOP, dropped frames and unusual frame rates.

mod cut_off;
mod decoders;
mod dropped_frames;
mod fields;
mod frame_rates;
mod mid_gop;
pub(super) mod outputs;
mod pre_charge;
mod programme;
mod truncated;

pub(super) const X264: &str =
    "-c:v libx264 -preset veryfast -x264-params keyint=15:scenecut=0:b-adapt=0";
const X264_OPEN: &str =
    "-c:v libx264 -preset veryfast -x264-params keyint=15:scenecut=0:b-adapt=0:open-gop=1";
pub(super) const X265: &str = "-c:v libx265 -preset ultrafast -x265-params frame-threads=1:log-level=none:keyint=15:scenecut=0:b-adapt=0:bframes=3";
pub(super) const MPEG2: &str = "-c:v mpeg2video -g 15 -bf 2 -q:v 2 -sc_threshold 1000000000";
pub(super) const MPEG4: &str = "-c:v mpeg4 -g 15 -bf 2 -q:v 2 -sc_threshold 1000000000";
