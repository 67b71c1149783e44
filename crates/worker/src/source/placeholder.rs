//! Generates the solid-colour placeholder video for audio-only files.

use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::VideoTrack;

use crate::base::pipeline::{Pipeline, Running, chain, element, raw_video};

/// Dark but not black, because verification treats black frames as missing.
const COLOUR: u32 = 0xff24_282d;

/// Builds the pipeline `description` with a placeholder video as its input. The placeholder has the
/// format of `video`, and is limited to `frames`.
pub(crate) fn open(
    description: &Pipeline,
    video: &VideoTrack,
    frames: FrameRange,
) -> Result<Running, Failure> {
    let source = element("videotestsrc")
        .named(Pipeline::SOURCE)
        .set("pattern", "solid-color")
        .set("foreground-color", COLOUR)
        .set("num-buffers", frames.len().max(1))
        .set(
            "timestamp-offset",
            video.frame_rate.frame_to_ns(frames.start),
        );
    let format = raw_video()
        .with("format", "I420")
        .size(video.display)
        .with("framerate", video.frame_rate)
        .with("pixel-aspect-ratio", (1, 1))
        .with("colorimetry", "bt709");

    Running::build(&chain![source, format, description])
}
