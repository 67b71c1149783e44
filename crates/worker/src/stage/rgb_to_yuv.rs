//! GStreamer element that converts RGB frames to limited-range YUV.
//!
//! It replaces `videoconvert`, which uses 8-bit coefficients and rounds down, so that grey gets a
//! green tint. The caps filter after the element sets the format and the colorimetry. For
//! 4:2:0, the frames must be progressive.

use gst::glib;
use gst::prelude::*;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use gst_video::{VideoColorRange, VideoFormat, VideoFrameRef};
use pixels::rgb_to_yuv::{Rgb, Subsampling, Yuv, convert};
use protocol::failure::Failure;
use protocol::media::probe::VideoTrack;

use crate::base::subclass::{self, describe_element, video_caps};

pub(crate) const NAME: &str = "reelmeshrgbtoyuv";
/// Only the alpha of 16-bit frames can be kept. `videoconvert` repacks other RGB formats.
const INPUTS: [VideoFormat; 8] = [
    VideoFormat::Rgb,
    VideoFormat::Bgr,
    VideoFormat::Rgbx,
    VideoFormat::Bgrx,
    VideoFormat::Rgba,
    VideoFormat::Bgra,
    VideoFormat::Argb,
    VideoFormat::Argb64Le,
];
const OUTPUTS: [VideoFormat; 6] = [
    VideoFormat::I420,
    VideoFormat::I42010le,
    VideoFormat::Y42b,
    VideoFormat::I42210le,
    VideoFormat::Y44410le,
    VideoFormat::A44410le,
];

glib::wrapper! {
    pub(crate) struct RgbToYuv(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Registers the element with GStreamer.
pub(crate) fn register() -> Result<(), Failure> {
    subclass::register(NAME, RgbToYuv::static_type())
}

/// The elements that convert the frames of `video` to the YUV format of the caps that follow.
pub(crate) fn converter(video: &VideoTrack) -> String {
    if video.chroma == "rgb" && video.field_order == "progressive" {
        format!("videoconvert ! {NAME}")
    } else {
        "videoconvert".to_owned()
    }
}

/// Implementation of [`RgbToYuv`].
#[derive(Default)]
pub(crate) struct Filter;

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshRgbToYuv";
    type Type = RgbToYuv;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {}
impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    describe_element! {
        name: "RGB to YUV",
        class: "Filter/Converter/Video",
        description: "Converts packed RGB frames to planar YUV",
        sink: video_caps(INPUTS),
        src: video_caps(OUTPUTS),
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
        let done = convert_frame(from, to);
        done.map(|()| gst::FlowSuccess::Ok)
            .ok_or(gst::FlowError::Error)
    }
}

/// `caps` in any pixel format and colorimetry that `filter` allows.
pub(crate) fn in_any_format(caps: &gst::Caps, filter: Option<&gst::Caps>) -> gst::Caps {
    let mut other = caps.clone();
    for structure in other.make_mut().iter_mut() {
        structure.remove_fields(["format", "colorimetry", "chroma-site"]);
    }
    match filter {
        Some(filter) => filter.intersect_with_mode(&other, gst::CapsIntersectMode::First),
        None => other,
    }
}

fn convert_frame(
    from: &VideoFrameRef<&gst::BufferRef>,
    to: &mut VideoFrameRef<&mut gst::BufferRef>,
) -> Option<()> {
    const ALPHA: u32 = 3;

    let pixels = rgb(from)?;
    convert(&pixels, &mut yuv(to)?)?;
    if !to.format_info().has_alpha() {
        return Some(());
    }

    let stride = to.plane_stride()[ALPHA as usize].try_into().ok()?;
    let plane = to.plane_data_mut(ALPHA).ok()?;
    let offset = (from.format() == VideoFormat::Argb64Le).then_some(0)?;
    pixels::alpha::extract(&pixels, offset, plane, stride)
}

fn rgb<'a>(frame: &'a VideoFrameRef<&gst::BufferRef>) -> Option<Rgb<'a>> {
    let format = frame.format_info();
    Some(Rgb {
        bytes: frame.plane_data(0).ok()?,
        width: frame.width() as usize,
        height: frame.height() as usize,
        stride: frame.plane_stride()[0].try_into().ok()?,
        step: format.pixel_stride()[0].try_into().ok()?,
        offsets: [0, 1, 2].map(|component| format.poffset()[component] as usize),
        is_deep: format.depth()[0] > 8,
        is_limited_range: frame.info().colorimetry().range() == VideoColorRange::Range16_235,
    })
}

fn yuv<'a>(frame: &'a mut VideoFrameRef<&mut gst::BufferRef>) -> Option<Yuv<'a>> {
    let format = frame.format_info();
    let kr_kb = frame.info().colorimetry().matrix().kr_kb().ok()?;
    let stride = |plane: usize| usize::try_from(frame.plane_stride()[plane]).ok();
    let strides = [stride(0)?, stride(1)?, stride(2)?];
    let [y, cb, cr, _] = frame.planes_data_mut();
    Some(Yuv {
        planes: [(y, strides[0]), (cb, strides[1]), (cr, strides[2])],
        depth: format.depth()[0],
        subsampling: match (format.w_sub()[1], format.h_sub()[1]) {
            (0, _) => Subsampling::Yuv444,
            (_, 0) => Subsampling::Yuv422,
            _ => Subsampling::Yuv420,
        },
        kr_kb,
    })
}
