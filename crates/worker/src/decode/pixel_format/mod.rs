//! The pixel formats of sources, and workarounds for those that GStreamer mishandles.
//!
//! gst-libav uses uninitialised memory if libav decodes to a format that it can't map. So the
//! format is read from the headers, and such a frame never reaches the decoder.

mod ffv1;
mod headers;
mod repair;

use std::fmt;

use gst::prelude::*;

use crate::base::pipeline::{Pipeline, factory_name, filter_buffers};
use crate::source::relabel;

/// The pixel format of a coded frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PixelFormat {
    pub(crate) model: Model,
    pub(crate) depth: u8,
    pub(crate) has_alpha: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Model {
    Bayer,
    Grey,
    Palette,
    Rgb,
    Xyz,
    /// With the width and height of a chroma sample, in pixels.
    Yuv(u8, u8),
}

impl PixelFormat {
    /// Whether the element called `decoder` can output frames of this format.
    pub(crate) fn is_output_of(self, decoder: &str) -> bool {
        use Model::{Grey, Palette, Rgb, Yuv};

        match (decoder, self.model, self.depth) {
            // It overwrites the luma with the chroma planes.
            ("av1dec", Grey, 8) => return false,
            _ if !decoder.starts_with("avdec_") => return true,
            // libav uses other formats for these than for the other codecs.
            ("avdec_h264", Grey, 10 | 12) | ("avdec_jpeg2000", Grey, _) => return !self.has_alpha,
            ("avdec_jpeg2000", Rgb, depth) => return depth <= 8,
            ("avdec_mjpeg", Yuv(columns, _), depth) if columns > 2 || depth > 8 => return false,
            _ => {}
        }

        match (self.model, self.depth, self.has_alpha) {
            (Palette, ..)
            | (Grey, 2..=8 | 16, false)
            | (Rgb, 8 | 10 | 12, _)
            | (Yuv(1 | 2, 1) | Yuv(2, 2), 10, _)
            | (Yuv(1 | 2, 1) | Yuv(2, 2), 8 | 12, false)
            | (Yuv(2, 2), 8, true)
            | (Yuv(4, 1 | 4), 8, false) => true,
            (Grey, 10, false) => lists_format(decoder, "GRAY10_LE16"),
            _ => false,
        }
    }
}

impl fmt::Display for PixelFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let model = match self.model {
            Model::Bayer => "Bayer raw",
            Model::Grey => "greyscale",
            Model::Palette => "indexed colour",
            Model::Rgb => "RGB",
            Model::Xyz => "XYZ",
            Model::Yuv(1, 1) => "YUV 4:4:4",
            Model::Yuv(1, 2) => "YUV 4:4:0",
            Model::Yuv(2, 1) => "YUV 4:2:2",
            Model::Yuv(2, 2) => "YUV 4:2:0",
            Model::Yuv(4, 1) => "YUV 4:1:1",
            Model::Yuv(4, 4) => "YUV 4:1:0",
            Model::Yuv(..) => "YUV in a non-standard subsampling",
        };
        let alpha = if self.has_alpha { " with alpha" } else { "" };
        write!(f, "{}-bit {model}{alpha}", self.depth)
    }
}

fn lists_format(decoder: &str, format: &str) -> bool {
    let caps = gst::Caps::builder("video/x-raw")
        .field("format", format)
        .build();
    gst::ElementFactory::find(decoder).is_some_and(|factory| factory.can_src_any_caps(&caps))
}

/// Adds the workarounds to the `decoder` of a source.
pub(super) fn install(decoder: &gst::Element) {
    let name = factory_name(decoder);
    match name.as_str() {
        "av1dec" => relabel::install(decoder, relabel::of_av1),
        "openjpegdec" => repair::install(decoder, repair::jpeg2000),
        "pngdec" => repair::install(decoder, repair::png),
        "identity" => {
            let sibling = |name| decoder.parent().and_downcast::<gst::Bin>()?.by_name(name);
            let demuxer = sibling(Pipeline::DEMUX);
            if demuxer.is_none_or(|demuxer| factory_name(&demuxer) == "qtdemux")
                && let Some(entry) = sibling(Pipeline::ENTRY)
            {
                relabel::install(&entry, relabel::of_quicktime);
            }
        }
        _ if name.starts_with("avdec_") => drop_unsupported_frames(decoder, name),
        _ => {}
    }
}

/// The pad that supplies `element`.
pub(crate) fn upstream_pad(element: &gst::Element) -> Option<gst::Pad> {
    element.static_pad("sink")?.peer()
}

/// The probe checks only the first frame. A later one that would crash `decoder` counts as lost.
fn drop_unsupported_frames(decoder: &gst::Element, name: String) {
    let Some(pad) = decoder.static_pad("sink") else {
        return;
    };

    filter_buffers(&pad, move |pad, buffer| {
        let frame = pad.current_caps().zip(buffer.map_readable().ok());
        let format = frame.and_then(|(caps, frame)| PixelFormat::read(&caps, &frame));
        format.is_none_or(|format| format.is_output_of(&name))
    });
}
