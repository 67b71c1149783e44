//! Encodes raw frames from a pipeline with our own ProRes encoder.

use gst_video::prelude::*;
use protocol::failure::Failure;
use protocol::preset::EditCodec;

use super::file::FileEncoder;
use crate::base::pipeline::internal;

/// The bit depth of the frame stage's output.
const DEPTH: u8 = 10;
/// The ITU-T H.273 code point for "unspecified".
const UNSPECIFIED: u8 = 2;

/// One of the ProRes encoders that run in parallel.
#[derive(Debug)]
pub(super) struct Prores(prores::Encoder);

impl Prores {
    /// `None` if the codec is not ProRes.
    pub(super) fn new(settings: &FileEncoder<'_>) -> Option<Self> {
        let profile = match settings.codec {
            EditCodec::ProresProxy => prores::Profile::Proxy,
            EditCodec::ProresLt => prores::Profile::Lt,
            EditCodec::Prores422 => prores::Profile::Standard,
            EditCodec::ProresHq => prores::Profile::Hq,
            EditCodec::Prores4444 => prores::Profile::P4444,
            _ => return None,
        };
        let scan = match settings.video.field_order.as_str() {
            "progressive" => prores::Scan::Progressive,
            "bff" => prores::Scan::BottomFieldFirst,
            _ => prores::Scan::TopFieldFirst,
        };

        // The probe refuses frames that are anywhere near this large.
        let side = |side: u32| u16::try_from(side).unwrap_or(u16::MAX);
        let code = |code: u16| u8::try_from(code).ok().filter(|code| *code > 0);
        let colour = settings.colour;
        let colour = [colour.primaries, colour.transfer, colour.matrix];

        Some(Self(prores::Encoder::new(prores::Format {
            profile,
            width: side(settings.size.width),
            height: side(settings.size.height),
            scan,
            colour: colour.map(|it| code(it).unwrap_or(UNSPECIFIED)),
            pixel_aspect: settings.video.pixel_aspect,
            depth: DEPTH,
            alpha_depth: settings.keeps_alpha().then_some(DEPTH),
        })))
    }

    pub(super) fn encode(
        &mut self,
        buffer: &gst::BufferRef,
        caps: &gst::Caps,
    ) -> Result<Vec<u8>, Failure> {
        let mut encode = || {
            let info = gst_video::VideoInfo::from_caps(caps).ok()?;
            let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info).ok()?;
            let planes = (0..).zip(frame.plane_stride()).map(|(plane, stride)| {
                Some(prores::Samples {
                    bytes: frame.plane_data(plane).ok()?,
                    stride: usize::try_from(*stride).ok()?,
                })
            });
            self.0.encode(&planes.collect::<Option<Vec<_>>>()?)
        };
        encode().ok_or_else(|| internal("a frame doesn't match the format of its encoder"))
    }
}
