//! The pixel formats of sources, and workarounds for those that GStreamer mishandles.
//!
//! gst-libav uses uninitialised memory if libav decodes to a format that it can't map. So the
//! format is read from the headers, and such a frame never reaches the decoder.

mod ffv1;
mod headers;
mod relabel;
mod repair;

use std::fmt;

use gst::prelude::*;

pub(crate) use self::relabel::is_uncompressed;
use crate::base::pipeline::Pipeline;
use crate::source::codec::VideoCodec;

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

/// Changes the elements of JPEG 2000 to those for RGB and XYZ with more than 8 bits.
pub(crate) const fn with_openjpeg(mut codec: VideoCodec) -> VideoCodec {
    // FFmpeg's MXF muxer describes RGB as YUV.
    codec.parser = "jpeg2000parse ! capssetter caps=image/x-jpc,sampling=RGB";
    codec.decoder = "openjpegdec";
    codec
}

/// Adds the workarounds to `pipeline`, if it decodes a source.
pub(crate) fn install(pipeline: &gst::Pipeline) {
    let marker = pipeline.by_name(Pipeline::DECODED);
    let mut upstream =
        std::iter::successors(marker, |it| upstream_pad(it)?.parent_element()).skip(1);
    let Some(decoder) = upstream.find(|it| factory_name(it) != crate::decode::conform::NAME) else {
        return;
    };

    let name = factory_name(&decoder);
    match name.as_str() {
        "av1dec" => relabel::install(&decoder, relabel::of_av1),
        "openjpegdec" => repair::install(&decoder, repair::jpeg2000),
        "pngdec" => repair::install(&decoder, repair::png),
        "identity" => {
            let demuxer = pipeline.by_name(Pipeline::DEMUX);
            if demuxer.is_none_or(|demuxer| factory_name(&demuxer) == "qtdemux")
                && let Some(entry) = pipeline.by_name(Pipeline::ENTRY)
            {
                relabel::install(&entry, relabel::of_quicktime);
            }
        }
        _ if name.starts_with("avdec_") => drop_unsupported_frames(&decoder, name),
        _ => {}
    }
}

/// The pad that supplies `element`.
pub(crate) fn upstream_pad(element: &gst::Element) -> Option<gst::Pad> {
    element.static_pad("sink")?.peer()
}

fn factory_name(element: &gst::Element) -> String {
    let name = element.factory().map(|factory| factory.name().to_string());
    name.unwrap_or_default()
}

/// The probe checks only the first frame. A later one that would crash `decoder` counts as lost.
fn drop_unsupported_frames(decoder: &gst::Element, name: String) {
    let Some(pad) = decoder.static_pad("sink") else {
        return;
    };

    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let format = info.buffer().and_then(|buffer| {
            let caps = pad.current_caps()?;
            let frame = buffer.map_readable().ok()?;
            PixelFormat::read(&caps, &frame)
        });
        if format.is_none_or(|format| format.is_output_of(&name)) {
            gst::PadProbeReturn::Ok
        } else {
            gst::PadProbeReturn::Handled
        }
    });
}
