//! GStreamer element for HDR tone mapping, which GStreamer 1.22 lacks.
//!
//! It converts 10-bit 4:2:0 to 8-bit 4:2:0 in BT.709; see [`tone_mapping`]. Planar frames stay
//! planar, and P010 from a GPU becomes NV12.

use colour::video::hdr_to_sdr::{self, Layout, Plane};
use colour::video::tone_mapping::{self, Lut3d, Matrix, Primaries, Source, Transfer};
use gst::glib;
use gst::prelude::*;
use gst_video::VideoFormat;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;

use crate::base::pipeline::Pipeline;
use crate::base::subclass::{self, describe_element, video_caps};

glib::wrapper! {
    pub(crate) struct ToSdr(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Registers the element with GStreamer as [`Pipeline::TO_SDR`].
pub(crate) fn register() -> Result<(), Failure> {
    subclass::register(Pipeline::TO_SDR, ToSdr::static_type())
}

/// Implementation of [`ToSdr`].
#[derive(Default)]
pub(crate) struct Filter {
    lut: Mutex<Option<Lut3d>>,
}

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshToSdr";
    type Type = ToSdr;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {}
impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    describe_element! {
        name: "To SDR",
        class: "Filter/Converter/Video",
        description: "Converts HDR and BT.2020 to SDR in BT.709",
        sink: video_caps([VideoFormat::I42010le, VideoFormat::P01010le]),
        src: video_caps([VideoFormat::I420, VideoFormat::Nv12]),
    }
}

impl BaseTransformImpl for Filter {
    const MODE: BaseTransformMode = BaseTransformMode::NeverInPlace;
    const PASSTHROUGH_ON_SAME_CAPS: bool = false;
    const TRANSFORM_IP_ON_PASSTHROUGH: bool = false;

    fn transform_caps(
        &self,
        direction: gst::PadDirection,
        caps: &gst::Caps,
        filter: Option<&gst::Caps>,
    ) -> Option<gst::Caps> {
        let mut other = gst::Caps::new_empty();
        let known = other.make_mut();
        for structure in caps.iter() {
            let mut structure = structure.to_owned();
            // Remove the fields that describe the source's colour, because they do not apply to the
            // converted frames.
            for gone in [
                "colorimetry",
                "mastering-display-info",
                "content-light-level",
                "chroma-site",
            ] {
                structure.remove_field(gone);
            }
            let formats = structure.value("format").ok().cloned();
            for (input, output) in [("I420_10LE", "I420"), ("P010_10LE", "NV12")] {
                let (this, other) = match direction {
                    gst::PadDirection::Sink => (input, output),
                    _ => (output, input),
                };
                if formats
                    .as_ref()
                    .is_none_or(|formats| formats.intersect(&this.to_value()).is_some())
                {
                    let mut structure = structure.clone();
                    structure.set("format", other);
                    if direction == gst::PadDirection::Sink {
                        structure.set("colorimetry", "bt709");
                    }
                    known.append_structure(structure);
                }
            }
        }
        Some(match filter {
            Some(filter) => filter.intersect_with_mode(&other, gst::CapsIntersectMode::First),
            None => other,
        })
    }
}

impl VideoFilterImpl for Filter {
    fn set_info(
        &self,
        incaps: &gst::Caps,
        in_info: &gst_video::VideoInfo,
        _outcaps: &gst::Caps,
        _out_info: &gst_video::VideoInfo,
    ) -> Result<(), gst::LoggableError> {
        let lut = Lut3d::new(source(incaps, in_info));
        *self.lut.lock() = Some(lut);
        Ok(())
    }

    fn transform_frame(
        &self,
        from: &gst_video::VideoFrameRef<&gst::BufferRef>,
        to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let lut = self.lut.lock();
        let lut = lut.as_ref().ok_or(gst::FlowError::NotNegotiated)?;
        convert(lut, from, to).ok_or(gst::FlowError::Error)?;
        Ok(gst::FlowSuccess::Ok)
    }
}

/// Reads the source's properties from its caps, with defaults for unspecified values.
fn source(caps: &gst::Caps, info: &gst_video::VideoInfo) -> Source {
    use gst_video::{
        VideoColorMatrix, VideoColorPrimaries, VideoColorRange, VideoTransferFunction,
    };
    let colour = info.colorimetry();
    Source {
        transfer: match colour.transfer() {
            VideoTransferFunction::Smpte2084 => Transfer::Pq,
            VideoTransferFunction::AribStdB67 => Transfer::Hlg,
            _ => Transfer::Sdr,
        },
        matrix: match colour.matrix() {
            VideoColorMatrix::Bt709 => Matrix::Bt709,
            VideoColorMatrix::Bt601 => Matrix::Bt601,
            _ => Matrix::Bt2020,
        },
        primaries: match colour.primaries() {
            VideoColorPrimaries::Smpteeg432 | VideoColorPrimaries::Smpterp431 => Primaries::P3,
            VideoColorPrimaries::Bt2020 | VideoColorPrimaries::Unknown => Primaries::Bt2020,
            _ => Primaries::Bt709,
        },
        full_range: colour.range() == VideoColorRange::Range0_255,
        peak: peak(caps),
    }
}

/// Peak luminance of the content, or else of the mastering display.
fn peak(caps: &gst::Caps) -> f32 {
    let content = gst_video::VideoContentLightLevel::try_from(&**caps)
        .map(|level| u32::from(level.max_content_light_level()));
    let screen = gst_video::VideoMasteringDisplayInfo::try_from(&**caps)
        .map(|info| info.max_display_mastering_luminance() / 10_000);
    // Ignore implausible values, because some encoders write zero or garbage in these fields.
    let sane = |nits: &u32| (400..=10_000).contains(nits);
    let nits = content.into_iter().chain(screen).find(sane);
    nits.and_then(|nits| u16::try_from(nits).ok())
        .map_or(tone_mapping::DEFAULT_PEAK, f32::from)
}

/// Converts one frame to SDR. Returns `None` if a frame is smaller than its caps say.
fn convert(
    lut: &Lut3d,
    from: &gst_video::VideoFrameRef<&gst::BufferRef>,
    to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
) -> Option<()> {
    let layout = Layout {
        width: from.width() as usize,
        height: from.height() as usize,
        is_semi_planar: from.n_planes() == 2,
    };
    let last = from.n_planes() - 1;
    let stride = |strides: &[i32], plane: u32| usize::try_from(*strides.get(plane as usize)?).ok();

    let input = |plane| {
        Some(Plane {
            bytes: from.plane_data(plane).ok()?,
            stride: stride(from.plane_stride(), plane)?,
        })
    };
    let inputs = [input(0)?, input(1)?, input(last)?];

    let strides = to.plane_stride().to_vec();
    let output = |bytes, plane| stride(&strides, plane).map(|stride| Plane { bytes, stride });
    let [y, cb, cr, _] = to.planes_data_mut();
    let outputs = [output(y, 0)?, output(cb, 1)?, output(cr, last)?];

    hdr_to_sdr::convert(lut, layout, inputs, outputs)
}
