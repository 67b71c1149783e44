//! Reads image files as videos: photos, graphics and animations.
//!
//! [`file`] decodes a file to upright, opaque sRGB frames, and [`feed`] passes such frames to a
//! pipeline. The pipelines therefore treat every image file as plain RGB video.

pub(crate) mod colour;
mod exif;
pub(crate) mod feed;
pub(crate) mod file;
pub(crate) mod format;
mod structure;
mod tiff;
pub(crate) mod timeline;

use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use self::file::ImageFile;
use crate::pipeline::{Pipeline, Running};

/// Builds `description` with the image file at `path` as its input, limited to `frames` if given.
pub(crate) fn open_video(
    description: &Pipeline,
    path: &str,
    probe: &Probe,
    frames: Option<FrameRange>,
) -> Result<Running, Failure> {
    let (rate, end) = (probe.video.frame_rate, probe.video.frames);
    let requested = frames.unwrap_or(FrameRange { start: 0, end });
    let path = path.to_owned();
    feed::open(description, &probe.video, move |sender| {
        let file = ImageFile::read(&path)?;
        // Each frame of an animation is drawn over the previous ones, so none can be skipped.
        let spans = timeline::spans(file.delays_ns(), rate);
        let spans = spans.take_while(|span| span.start < requested.end);
        for (span, frame) in spans.zip(file.decode()?.frames) {
            let shown = span.start.max(requested.start)..span.end.min(requested.end);
            if !sender.send(frame?.pixels, shown) {
                break;
            }
        }
        Ok(())
    })
}
