//! Encodes raw frames from the pipeline as ProRes, ten times as fast as libav's encoder.

use gst_video::prelude::*;
use protocol::failure::Failure;
use protocol::media::probe::{Colour, VideoTrack};
use protocol::preset::EditCodec;

use super::frame_header::prores_colour;
use crate::base::pipeline::internal;

/// One of the ProRes encoders that run in parallel.
#[derive(Debug)]
pub(super) struct Prores {
    profile: prores::Profile,
    scan: prores::Scan,
    /// The encoder. It is created for the first frame, which determines the frame size.
    encoder: Option<prores::Encoder>,
}

impl Prores {
    /// Creates an encoder. Returns `None` if `codec` is not ProRes Proxy or LT.
    pub(super) fn new(codec: EditCodec, video: &VideoTrack) -> Option<Self> {
        let profile = match codec {
            EditCodec::ProresProxy => prores::Profile::Proxy,
            EditCodec::ProresLt => prores::Profile::Lt,
            _ => return None,
        };
        let scan = match video.field_order.as_str() {
            "progressive" => prores::Scan::Progressive,
            "bff" => prores::Scan::BottomFieldFirst,
            _ => prores::Scan::TopFieldFirst,
        };
        Some(Self {
            profile,
            scan,
            encoder: None,
        })
    }

    /// The encoded frame, and the caps for its decoder.
    pub(super) fn encode(
        &mut self,
        sample: &gst::Sample,
        colour: Colour,
    ) -> Result<(Vec<u8>, gst::Caps), Failure> {
        let info = sample
            .caps()
            .and_then(|caps| gst_video::VideoInfo::from_caps(caps).ok());
        let (Some(info), Some(buffer)) = (info, sample.buffer()) else {
            return Err(internal("a frame has no data or no format"));
        };
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info)
            .map_err(|error| internal(&error.to_string()))?;
        if self.encoder.is_none() {
            self.encoder = Some(prores::Encoder::new(self.format(&info, colour)?));
        }
        let plane = |number: u32| {
            let stride = frame.plane_stride().get(number as usize);
            Some(prores::Samples {
                bytes: frame.plane_data(number).ok()?,
                stride: usize::try_from(*stride?).ok()?,
            })
        };
        let samples = || Some([plane(0)?, plane(1)?, plane(2)?]);
        let encoder = self.encoder.as_mut();
        let encoded = encoder.and_then(|encoder| encoder.encode(samples()?));
        let encoded =
            encoded.ok_or_else(|| internal("a frame is smaller than its format requires"))?;
        let variant = match self.profile {
            prores::Profile::Proxy => "proxy",
            prores::Profile::Lt => "lt",
        };
        let caps = gst::Caps::builder("video/x-prores")
            .field("variant", variant)
            .field("width", i32::try_from(info.width()).unwrap_or(i32::MAX))
            .field("height", i32::try_from(info.height()).unwrap_or(i32::MAX))
            .field("framerate", info.fps());
        Ok((encoded, caps.build()))
    }

    fn format(
        &self,
        info: &gst_video::VideoInfo,
        colour: Colour,
    ) -> Result<prores::Format, Failure> {
        let [Ok(width), Ok(height)] = [info.width(), info.height()].map(u16::try_from) else {
            return Err(internal("ProRes does not support this frame size"));
        };
        Ok(prores::Format {
            profile: self.profile,
            width,
            height,
            scan: self.scan,
            colour: prores_colour(colour),
        })
    }
}
