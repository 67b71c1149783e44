//! Encodes a frame as a JPEG or WebP image.

use std::time::Duration;

use gst_video::VideoFormat;
use protocol::failure::Failure;
use protocol::media::Resolution;
use protocol::media::probe::Colour;

use super::{padding, webp};
use crate::base::pipeline::{
    Element, Running, app_sink, app_source, chain, element, internal, sample_bytes,
};
use crate::stage::{self, JPEG, Settings};

const TIMEOUT: Duration = Duration::from_secs(20);

/// Limited-range BT.601 (RFC 9649, 2.5).
const WEBP: Colour = Colour {
    full_range: false,
    ..JPEG
};

/// Image format with its quality, at most 100.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Jpeg(u32),
    WebP(u32),
}

impl Format {
    pub(super) const fn extension(self) -> &'static str {
        match self {
            Self::Jpeg(_) => "jpg",
            Self::WebP(_) => "webp",
        }
    }
}

/// Encodes `frame`, which has `colour`, as an image of `size`.
pub(crate) fn encode(
    frame: &gst::Sample,
    colour: Colour,
    size: Resolution,
    format: Format,
) -> Result<Vec<u8>, Failure> {
    let convert = |format, to| {
        let settings = Settings::scale(colour, size, format).with_colour(to);
        stage::convert(&settings, frame)
    };

    match format {
        Format::Jpeg(quality) => {
            let frame = convert(VideoFormat::I420, JPEG)?;
            let encoder = element("jpegenc").set("quality", quality);
            run(encoder, &frame, padding::padded(&frame))
        }
        Format::WebP(quality) if webp::has_element_for(size) => {
            let frame = convert(VideoFormat::I420, WEBP)?;
            let encoder = element("webpenc").set("quality", quality).set("speed", 2);
            run(encoder, &frame, frame.buffer_owned())
        }
        Format::WebP(_) => {
            let frame = convert(VideoFormat::Rgba, JPEG)?;
            webp::encode(&sample_bytes(&frame)?, size)
        }
    }
}

/// Scales `size` down to `width`, with even sides; never up.
pub(crate) fn fit_width(size: Resolution, width: u32) -> Resolution {
    if size.width <= width {
        return size;
    }
    let height = u64::from(size.height) * u64::from(width) / u64::from(size.width.max(1));
    Resolution {
        width,
        height: u32::try_from(height).unwrap_or(u32::MAX),
    }
    .even()
}

/// Passes one `frame`, which has the caps of `format`, through `encoder`.
fn run(
    encoder: Element,
    format: &gst::Sample,
    frame: Option<gst::Buffer>,
) -> Result<Vec<u8>, Failure> {
    let mut frame = frame.ok_or_else(|| internal("an image cannot be read"))?;
    frame.make_mut().set_pts(gst::ClockTime::ZERO);

    let running = Running::build(&chain![app_source(), encoder, app_sink(0, 0)])?;
    let source = running.app_source()?;
    source.set_caps(format.caps_owned().as_ref());
    running.play()?;
    source
        .push_buffer(frame)
        .and_then(|_| source.end_of_stream())
        .map_err(|error| internal(&format!("the image encoder stopped: {error}")))?;

    let image = running.next_sample(0, TIMEOUT)?;
    let image = image.ok_or_else(|| internal("the image encoder produced no image"))?;
    Ok(sample_bytes(&image)?.to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stills_are_never_wider_than_the_source() {
        let size = |width, height| Resolution { width, height };
        assert_eq!(fit_width(size(1920, 1080), 640), size(640, 360));
        assert_eq!(fit_width(size(500, 280), 640), size(500, 280));
        assert_eq!(fit_width(size(1080, 1920), 320), size(320, 568));
    }
}
