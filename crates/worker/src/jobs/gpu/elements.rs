//! Pure: the parts of a pipeline that scale and transfer frames on a GPU.
//!
//! Each part ends with caps that name the memory of its frames. Without them, GStreamer could
//! negotiate a copy through system memory.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::gpu::{Api, Decoder};
use protocol::media::Resolution;
use protocol::media::probe::{Colour, Probe, VideoTrack};

use super::plan::scaling_steps;
use crate::base::pipeline::{Caps, Element, Pipeline, chain, raw_video, retag};
use crate::decode::elements::Error;
use crate::decode::gpu::{element, gpu_caps};
use crate::decode::{VideoDecoder, colour};

/// The pixel formats that all GPUs support, for 8 and 10 bits.
pub(super) const NV12: &str = "NV12";
pub(super) const P010: &str = "P010_10LE";

/// Processes frames on a GPU without changing their colours.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scaler<'a> {
    pub(super) api: Api,
    pub(super) element: &'a str,
    /// Pixel format of the output.
    pub(super) format: &'a str,
    /// The colours of both input and output. Left open, they would change with the frame size.
    pub(super) colour: Colour,
}

impl<'a> Scaler<'a> {
    /// A scaler that keeps the bit depth and the colours of `video`.
    pub(super) fn for_source(api: Api, element: &'a str, video: &VideoTrack) -> Self {
        Self {
            api,
            element,
            format: if video.bit_depth > 8 { P010 } else { NV12 },
            colour: colour::complete(video),
        }
    }

    /// Tags decoded frames with what the probe found, because a decoder may not know it.
    pub(super) fn tag(self, video: &VideoTrack) -> Element {
        let tags = raw_video()
            .with("framerate", video.frame_rate)
            .with("colorimetry", colour::colorimetry(self.colour))
            .with("interlace-mode", "progressive");
        retag(tags)
    }

    /// Scales to `to`, with square pixels.
    pub(crate) fn scale(self, from: Resolution, to: Resolution) -> Pipeline {
        let step = |size| {
            let scaler = element(self.element).set("add-borders", false);
            chain![scaler, self.sized(gpu_caps(self.api), size)]
        };
        scaling_steps(from, to).into_iter().map(step).collect()
    }

    /// Rotates clockwise by `rotation` degrees, which results in frames of `size`.
    pub(super) fn rotate(self, name: &str, rotation: u16, size: Resolution) -> Pipeline {
        let direction = match rotation {
            90 => "90r",
            180 => "180",
            _ => "90l",
        };
        let rotator = element(name).set("video-direction", direction);
        chain![rotator, self.sized(gpu_caps(self.api), size)]
    }

    /// Copies frames of `size` to the GPU. They must have the scaler's format.
    pub(crate) fn upload(self, size: Resolution) -> Pipeline {
        self.transfer("cudaupload", gpu_caps(self.api), size)
    }

    /// Copies frames of `size` to system memory.
    pub(crate) fn download(self, size: Resolution) -> Pipeline {
        self.transfer("cudadownload", raw_video(), size)
    }

    fn transfer(self, cuda_element: &str, memory: Caps, size: Resolution) -> Pipeline {
        if self.api == Api::Nvidia {
            return chain![cuda_element, self.formatted(memory)];
        }
        // With VA-API, the scaler copies frames. It would adopt the size of a later scaler if this
        // one were left open.
        chain![element(self.element), self.sized(memory, size)]
    }

    fn formatted(self, memory: Caps) -> Caps {
        memory
            .with("format", self.format)
            .with("colorimetry", colour::colorimetry(self.colour))
    }

    fn sized(self, memory: Caps, size: Resolution) -> Caps {
        self.formatted(memory)
            .size(size)
            .with("pixel-aspect-ratio", (1, 1))
    }
}

/// Decodes the source of a file to system memory. With the element `scale`, the GPU first scales the
/// stored frames to `size`.
///
/// # Errors
/// The container is not supported.
pub(crate) fn proxy_decoder(
    api: Api,
    decoder: &Decoder,
    scale: Option<&str>,
    probe: &Probe,
    size: Resolution,
) -> Result<Pipeline, Error> {
    let video = &probe.video;
    let decoder = VideoDecoder {
        gpu: Some((decoder, scale.map(|_| api))),
        ..VideoDecoder::new(probe, 1)
    };

    let scaled = scale.map(|element| {
        let scaler = Scaler::for_source(api, element, video);
        chain![
            scaler.tag(video),
            scaler.scale(video.coded, size),
            scaler.download(size),
            retag(raw_video().with("pixel-aspect-ratio", video.pixel_aspect)),
        ]
    });
    Ok(chain![decoder.describe()?, scaled])
}
