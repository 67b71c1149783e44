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
use protocol::media::probe::{Colour, VideoTrack};
use protocol::media::{FrameRange, FrameRate};

use self::file::ImageFile;
use super::Input;
use crate::base::pipeline::{Pipeline, Running};
use crate::source::sequence::Precision;

/// Builds `description` with the `requested` frames of an image file as its input.
pub(super) fn open_video(
    input: Input<'_>,
    description: &Pipeline,
    requested: FrameRange,
) -> Result<Running, Failure> {
    let (path, rate) = (input.path.to_owned(), input.probe.video.frame_rate);
    let keeps_alpha = input.precision == Precision::Master { keeps_alpha: true };
    let format = if keeps_alpha {
        feed::DEEP_FORMAT
    } else {
        gst_video::VideoFormat::Rgb
    };

    feed::open(description, &input.probe.video, format, move |sender| {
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

/// The video track of decoded sRGB images, without its codec and size.
pub(crate) fn srgb_track(rate: FrameRate, frames: u64, duration_ns: u64) -> VideoTrack {
    VideoTrack {
        frames,
        duration_ns,
        chroma: "rgb".to_owned(),
        colorimetry: "sRGB".to_owned(),
        colour: Colour {
            primaries: 1,
            transfer: 13,
            // RGB has no matrix. This selects BT.709 for the outputs, whatever the frame size.
            matrix: 1,
            full_range: true,
        },
        ..VideoTrack::plain(rate, duration_ns)
    }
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
