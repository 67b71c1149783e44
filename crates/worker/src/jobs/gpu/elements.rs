//! Pure: the parts of a pipeline that decode, scale and transfer frames on a GPU.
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
use protocol::media::probe::VideoTrack;

use super::plan::{ProxyPlan, scaling_steps};
use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::conformed;
use crate::source::codec::VideoCodec;

/// The pixel formats that all GPUs support, for 8 and 10 bits.
pub(super) const NV12: &str = "NV12";
pub(super) const P010: &str = "P010_10LE";

/// Labels frames as progressive. It must come between a software stage and a hardware encoder,
/// which may accept nothing else. `deinterlace` would pass that restriction upstream, and then reject
/// its own input.
///
/// A caps filter would not work, because only `capssetter` hides the encoder's caps from upstream.
pub(crate) const PROGRESSIVE: &str =
    "capssetter caps=\"video/x-raw,interlace-mode=(string)progressive\"";

/// Caps of raw frames in the GPU's memory.
pub(super) const fn gpu_caps(api: Api) -> &'static str {
    match api {
        Api::Nvidia => "video/x-raw(memory:CUDAMemory)",
        Api::Va => "video/x-raw(memory:VAMemory)",
    }
}

/// Parser and decoder. They output frames with `caps`, in the GPU's or in system memory.
///
/// The first error stops the decoder. By default it would go on and output garbage.
///
/// Hardware decoders don't report the chroma siting, so frames get the default of H.264 and HEVC.
/// GStreamer would take small frames for centred, and x264 would write that into the stream.
pub(super) fn decode(decoder: &Decoder, caps: &str) -> String {
    let parser = VideoCodec::named(&decoder.codec).map_or("identity", |codec| codec.parser);
    let siting = "capssetter caps=\"video/x-raw,chroma-site=(string)mpeg2\"";
    format!(
        "{parser} ! {} max-errors=0 ! {caps} ! {siting}",
        decoder.element
    )
}

/// Outputs one progressive frame per coded frame; see [`Pipeline::DEINTERLACER`].
pub(super) fn deinterlace(api: Api, element: &str) -> String {
    let caps = gpu_caps(api);
    format!("{element} name={} ! {caps}", Pipeline::DEINTERLACER)
}

/// Processes frames on a GPU without changing their colours.
#[derive(Debug, Clone, Copy)]
pub(super) struct Scaler<'a> {
    pub(super) api: Api,
    pub(super) element: &'a str,
    /// Pixel format of the output.
    pub(super) format: &'a str,
    /// Colorimetry of both input and output. Left open, it would change with the frame size.
    pub(super) colorimetry: &'a str,
}

impl Scaler<'_> {
    /// Tags decoded frames with what the probe found, because a decoder may not know it.
    pub(super) fn tag(self, video: &VideoTrack) -> String {
        format!(
            "capssetter caps=\"video/x-raw,framerate={}/{},colorimetry=(string){},interlace-mode=(string)progressive\"",
            video.frame_rate.num(),
            video.frame_rate.den(),
            self.colorimetry,
        )
    }

    /// Scales to `to`, with square pixels.
    pub(super) fn scale(self, from: Resolution, to: Resolution) -> String {
        let step = |size| {
            format!(
                "{} add-borders=false ! {}",
                self.element,
                self.caps(gpu_caps(self.api), size)
            )
        };
        let steps: Vec<String> = scaling_steps(from, to).into_iter().map(step).collect();
        steps.join(" ! ")
    }

    /// Rotates clockwise by `rotation` degrees, which results in frames of `size`.
    pub(super) fn rotate(self, element: &str, rotation: u16, size: Resolution) -> String {
        let direction = match rotation {
            90 => "90r",
            180 => "180",
            _ => "90l",
        };
        format!(
            "{element} video-direction={direction} ! {}",
            self.caps(gpu_caps(self.api), size)
        )
    }

    /// Converts frames of `size` in system memory to the pixel format, and copies them to the GPU.
    pub(super) fn upload(self, size: Resolution) -> String {
        let transfer = self.transfer("cudaupload", gpu_caps(self.api), size);
        format!("videoconvert ! video/x-raw,{} ! {transfer}", self.fields())
    }

    /// Copies frames of `size` to system memory.
    pub(super) fn download(self, size: Resolution) -> String {
        self.transfer("cudadownload", "video/x-raw", size)
    }

    fn transfer(self, cuda_element: &str, caps: &str, size: Resolution) -> String {
        if self.api == Api::Nvidia {
            return format!("{cuda_element} ! {caps},{}", self.fields());
        }
        // With VA-API, the scaler copies frames. It would adopt the size of a later scaler if this
        // one were left open.
        format!("{} ! {}", self.element, self.caps(caps, size))
    }

    fn fields(self) -> String {
        format!(
            "format={},colorimetry=(string){}",
            self.format, self.colorimetry
        )
    }

    fn caps(self, memory: &str, size: Resolution) -> String {
        format!(
            "{memory},{},width={},height={},pixel-aspect-ratio=1/1",
            self.fields(),
            size.width,
            size.height,
        )
    }
}

/// Follows a download, and copies frames that `video::full_range` will change in place.
/// `cudadownload` only maps the GPU's frames, so a change would be uploaded again. Starts with `!`,
/// or is empty.
pub(super) fn copy_if_changed(video: &VideoTrack) -> &'static str {
    match video.bit_depth {
        _ if !colour::converts_range(video) => "",
        8 => " ! videoconvert ! video/x-raw,format=I420",
        _ => " ! videoconvert dither=none ! video/x-raw,format=I420_10LE",
    }
}

/// Decodes the source of an edit proxy to system memory, scaled to `size` if the plan has a scaler.
/// Returns `None` if the source is decoded in software.
pub(crate) fn proxy_decoder(
    plan: &ProxyPlan<'_>,
    video: &VideoTrack,
    size: Resolution,
) -> Option<String> {
    let decoder = plan.decoder?;
    let Some(element) = plan.scale else {
        return Some(conformed(&decode(decoder, "video/x-raw"), video));
    };
    let scaler = Scaler {
        api: plan.api,
        element,
        format: if video.bit_depth > 8 { P010 } else { NV12 },
        colorimetry: &colour::notation(colour::complete(video)),
    };
    Some(format!(
        "{} ! {} ! {} ! {}{}",
        conformed(&decode(decoder, gpu_caps(plan.api)), video),
        scaler.tag(video),
        scaler.scale(video.coded, size),
        scaler.download(size),
        copy_if_changed(video),
    ))
}
