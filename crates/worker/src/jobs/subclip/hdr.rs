//! Pure: the pipeline that encodes an HDR subclip as 10-bit H.264, without tone mapping.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::probe::VideoTrack;
use protocol::worker::LadderTask;

use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::{Error, crop, entry, source, upright, video_decoder};
use crate::jobs::ladder::pipeline::{
    KeyframeInterval, Threads, crop_to_even, encoders, is_progressive, raw_caps, scale,
};
use crate::stage::widen;

/// Builds the pipeline for `task`, which has one rendition.
pub(super) fn pipeline(task: &LadderTask) -> Result<Pipeline, Error> {
    let (video, renditions) = (&task.probe.video, &task.renditions);
    let rendition = renditions.first().ok_or(Error::NoRenditions)?;
    source(&task.probe.container)?;

    let scan = if keeps_fields(video) {
        "interleaved"
    } else {
        "progressive"
    };

    let (keys, threads) = (KeyframeInterval::of(task), Threads::of(task));
    let encoder = encoders(renditions, renditions, video.frame_rate, keys, threads);
    let text = format!(
        "{} ! {} ! {} ! {} ! {} ! {}identity name={} silent=true ! {}{}{} ! capssetter caps=\"video/x-raw,interlace-mode=(string){scan}\" ! {}",
        entry(),
        video_decoder(video, threads.decoder)?,
        colour::normalised(video),
        widen::converter(video),
        raw_caps(video),
        crop(video),
        Pipeline::GATE,
        upright(video),
        crop_to_even(video, rendition),
        scale(rendition, false),
        encoder.replace("profile=high,", "profile=high-10,"),
    );
    Ok(Pipeline { text })
}

/// The deinterlacer supports only 8 bits, so fields are kept where x264 can encode them.
pub(super) fn keeps_fields(video: &VideoTrack) -> bool {
    !is_progressive(video) && video.rotation == 0 && video.display.even().height.is_multiple_of(4)
}
