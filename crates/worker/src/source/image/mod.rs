//! Reads image files as videos: photos, graphics and animations.
//!
//! [`file`] decodes a file to upright, opaque sRGB frames, and [`feed`] passes such frames to a
//! pipeline. The pipelines therefore treat every image file as plain RGB video. Only a codec with
//! alpha gets transparent frames.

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
use crate::base::pipeline::{Pipeline, Running};
use crate::source::sequence::Precision;

/// Builds `description` with the image file at `path` as its input, limited to `frames` if given.
pub(crate) fn open_video(
    description: &Pipeline,
    path: &str,
    probe: &Probe,
    frames: Option<FrameRange>,
    precision: Precision,
) -> Result<Running, Failure> {
    let (rate, end) = (probe.video.frame_rate, probe.video.frames);
    let requested = frames.unwrap_or(FrameRange { start: 0, end });
    let path = path.to_owned();
    let keeps_alpha = precision == Precision::Master { keeps_alpha: true };
    let format = if keeps_alpha {
        feed::DEEP_FORMAT
    } else {
        gst_video::VideoFormat::Rgb
    };

    feed::open(description, &probe.video, format, move |sender| {
        let file = ImageFile::read(&path)?;
        // Each frame of an animation is drawn over the previous ones, so none can be skipped.
        let spans = timeline::spans(file.delays_ns(), rate);
        let spans = spans.take_while(|span| span.start < requested.end);
        for (span, buffer) in spans.zip(buffers(&file, keeps_alpha)?) {
            let shown = span.start.max(requested.start)..span.end.min(requested.end);
            if !sender.repeat(&buffer?, shown) {
                break;
            }
        }
        Ok(())
    })
}

type Buffers<'a> = Box<dyn Iterator<Item = Result<gst::Buffer, Failure>> + 'a>;

fn buffers(file: &ImageFile, keeps_alpha: bool) -> Result<Buffers<'_>, Failure> {
    if !keeps_alpha {
        let frames = file.decode()?.frames;
        return Ok(Box::new(
            frames.map(|frame| Ok(feed::buffer(frame?.pixels))),
        ));
    }

    let frames = file.decode_with(&colour::to_deep_srgb)?.frames;
    Ok(Box::new(frames.map(|frame| {
        Ok(feed::deep_buffer(frame?.pixels.into_rgba16()))
    })))
}
