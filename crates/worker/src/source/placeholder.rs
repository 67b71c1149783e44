//! Generates the solid-colour placeholder video for audio-only files.

use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::VideoTrack;

use crate::base::pipeline::{Pipeline, Running};

/// Dark but not black, because verification treats black frames as missing.
const COLOUR: u32 = 0xff24_282d;

/// Builds the pipeline `description` with a placeholder video as its input. The placeholder has the
/// format of `video`, and is limited to `frames` if that is given.
pub(crate) fn open(
    description: &Pipeline,
    video: &VideoTrack,
    frames: Option<FrameRange>,
) -> Result<Running, Failure> {
    let frames = frames.unwrap_or(FrameRange {
        start: 0,
        end: video.frames,
    });
    let (size, rate) = (video.display, video.frame_rate);
    let text = format!(
        "videotestsrc name={} pattern=solid-color foreground-color={COLOUR} num-buffers={} timestamp-offset={} ! video/x-raw,format=I420,width={},height={},framerate={}/{},pixel-aspect-ratio=1/1,colorimetry=bt709 ! {}",
        Pipeline::SOURCE,
        frames.len().max(1),
        rate.frame_to_ns(frames.start),
        size.width,
        size.height,
        rate.num(),
        rate.den(),
        description.text,
    );
    Running::build(&Pipeline { text })
}
