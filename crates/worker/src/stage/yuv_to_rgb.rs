//! GStreamer element that converts limited-range YUV 4:4:4 frames to 16-bit RGB.
//!
//! It replaces `videoconvert`, whose 8-bit coefficients are too coarse for 10-bit video. The caps
//! filter after the element sets the range.

use gst::glib;
use gst::prelude::*;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use gst_video::{VideoColorRange, VideoFormat, VideoFrameRef};
use pixels::yuv_to_rgb::{Argb, Yuv, convert};
use protocol::failure::Failure;
use protocol::media::Resolution;

use crate::base::pipeline::Pipeline;
use crate::base::subclass::{self, describe_element, video_caps};
use crate::stage::rgb_to_yuv::in_any_format;
use crate::stage::scale::UNPACK;

pub(crate) const NAME: &str = "reelmeshyuvtorgb";

glib::wrapper! {
    pub(crate) struct YuvToRgb(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Registers the element with GStreamer.
pub(crate) fn register() -> Result<(), Failure> {
    subclass::register(NAME, YuvToRgb::static_type())
}

/// Elements that give 8-bit frames of `size` the input format of this element. `videoconvert` would
/// raise their chroma by half a level, which a LUT amplifies to a visible tint.
pub(crate) fn widened(Resolution { width, height }: Resolution, has_fields: bool) -> String {
    format!(
        "{UNPACK} ! {} fields={has_fields} ! video/x-raw,format=Y444_12LE,width={width},height={height}",
        Pipeline::SCALE
    )
}

/// Implementation of [`YuvToRgb`].
#[derive(Default)]
pub(crate) struct Filter;

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshYuvToRgb";
    type Type = YuvToRgb;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {}
impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    describe_element! {
        name: "YUV to RGB",
        class: "Filter/Converter/Video",
        description: "Converts planar YUV frames to packed RGB",
        sink: video_caps([VideoFormat::Y44412le, VideoFormat::A44410le]),
        src: video_caps([VideoFormat::Argb64Le]),
    }
}

impl BaseTransformImpl for Filter {
    const MODE: BaseTransformMode = BaseTransformMode::NeverInPlace;
    const PASSTHROUGH_ON_SAME_CAPS: bool = false;
    const TRANSFORM_IP_ON_PASSTHROUGH: bool = false;

    fn transform_caps(
        &self,
        _direction: gst::PadDirection,
        caps: &gst::Caps,
        filter: Option<&gst::Caps>,
    ) -> Option<gst::Caps> {
        Some(in_any_format(caps, filter))
    }
}

impl VideoFilterImpl for Filter {
    fn transform_frame(
        &self,
        from: &VideoFrameRef<&gst::BufferRef>,
        to: &mut VideoFrameRef<&mut gst::BufferRef>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let done = yuv(from).and_then(|from| convert(&from, &mut argb(to)?));
        done.map(|()| gst::FlowSuccess::Ok)
            .ok_or(gst::FlowError::Error)
    }
}

fn yuv<'a>(frame: &'a VideoFrameRef<&gst::BufferRef>) -> Option<Yuv<'a>> {
    let plane = |number: u32| {
        let stride = usize::try_from(*frame.plane_stride().get(number as usize)?).ok()?;
        Some((frame.plane_data(number).ok()?, stride))
    };
    Some(Yuv {
        planes: [plane(0)?, plane(1)?, plane(2)?],
        alpha: plane(3),
        width: frame.width() as usize,
        height: frame.height() as usize,
        depth: frame.format_info().depth()[0],
        kr_kb: frame.info().colorimetry().matrix().kr_kb().ok()?,
    })
}

fn argb<'a>(frame: &'a mut VideoFrameRef<&mut gst::BufferRef>) -> Option<Argb<'a>> {
    Some(Argb {
        stride: frame.plane_stride()[0].try_into().ok()?,
        is_limited_range: frame.info().colorimetry().range() == VideoColorRange::Range16_235,
        bytes: frame.plane_data_mut(0).ok()?,
    })
}
