//! GStreamer element that scales planar frames, and converts their bit depth and chroma subsampling
//! in the same pass. It never changes the colour matrix or the range.
//!
//! It replaces `videoscale`, which in GStreamer 1.22 loads each sample separately for each filter
//! tap, and `videoconvert`, which unpacks and repacks every frame at its full size.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

use gst::glib;
use gst::prelude::*;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use gst_video::{VideoChromaSite, VideoFormat};
use parking_lot::Mutex;
use pixels::{Axis, Format, Scaler, Shape, Siting};
use protocol::failure::Failure;

use crate::base::pipeline::Pipeline;
use crate::base::subclass::{self, describe_element, video_caps};

/// Precedes the element, for formats that it can't read, such as v210. The default dither would
/// raise about half of all 10-bit samples by one, and tone mapping amplifies that.
pub(crate) const UNPACK: &str = "videoconvert dither=none";

const OUTPUTS: [VideoFormat; 7] = [
    VideoFormat::I420,
    VideoFormat::I42010le,
    VideoFormat::Y42b,
    VideoFormat::I42210le,
    VideoFormat::Y44410le,
    VideoFormat::A44410le,
    VideoFormat::Y44412le,
];
/// Formats that are accepted in addition to [`OUTPUTS`].
const OTHER_INPUTS: [VideoFormat; 4] = [
    VideoFormat::A420,
    VideoFormat::Y444,
    VideoFormat::I42012le,
    VideoFormat::I42212le,
];
/// The index of the alpha plane.
const ALPHA: u32 = 3;

glib::wrapper! {
    pub(crate) struct Scale(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Registers the element with GStreamer as [`Pipeline::SCALE`].
pub(crate) fn register() -> Result<(), Failure> {
    subclass::register(Pipeline::SCALE, Scale::static_type())
}

/// Implementation of [`Scale`].
#[derive(Default)]
pub(crate) struct Filter {
    /// The property `fields`: whether each field of a frame is converted separately.
    has_fields: AtomicBool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    scaler: Scaler,
    /// The format of each input plane, and of each output plane.
    from: Vec<Format>,
    to: Vec<Format>,
}

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshScale";
    type Type = Scale;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {
    fn properties() -> &'static [glib::ParamSpec] {
        static PROPERTIES: LazyLock<[glib::ParamSpec; 1]> = LazyLock::new(|| {
            [glib::ParamSpecBoolean::builder("fields")
                .write_only()
                .build()]
        });
        &*PROPERTIES
    }

    fn set_property(&self, _id: usize, value: &glib::Value, _: &glib::ParamSpec) {
        let has_fields = value.get().unwrap_or_default();
        self.has_fields.store(has_fields, Ordering::Relaxed);
    }
}

impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    describe_element! {
        name: "Scale",
        class: "Filter/Converter/Video/Scaler",
        description: "Scales and converts planar frames",
        sink: video_caps(OUTPUTS.into_iter().chain(OTHER_INPUTS)),
        src: video_caps(OUTPUTS),
    }
}

impl BaseTransformImpl for Filter {
    const MODE: BaseTransformMode = BaseTransformMode::NeverInPlace;
    const PASSTHROUGH_ON_SAME_CAPS: bool = true;
    const TRANSFORM_IP_ON_PASSTHROUGH: bool = false;

    /// Offers any format, size and pixel aspect ratio. The unchanged caps come first, so that frames pass
    /// through if possible.
    fn transform_caps(
        &self,
        _direction: gst::PadDirection,
        caps: &gst::Caps,
        filter: Option<&gst::Caps>,
    ) -> Option<gst::Caps> {
        let mut other = caps.clone();
        let known = other.make_mut();
        for structure in caps.iter() {
            let mut structure = structure.to_owned();
            structure.set("width", gst::IntRange::new(1, i32::MAX));
            structure.set("height", gst::IntRange::new(1, i32::MAX));
            structure.remove_field("pixel-aspect-ratio");
            known.append_structure(structure.clone());
            structure.remove_fields(["format", "chroma-site"]);
            known.append_structure(structure);
        }
        Some(match filter {
            Some(filter) => filter.intersect_with_mode(&other, gst::CapsIntersectMode::First),
            None => other,
        })
    }

    /// Keeps the format unless the next element needs another one.
    fn fixate_caps(
        &self,
        direction: gst::PadDirection,
        caps: &gst::Caps,
        other: gst::Caps,
    ) -> gst::Caps {
        let format = caps
            .structure(0)
            .and_then(|it| it.get::<&str>("format").ok());
        let same = gst::Caps::builder("video/x-raw").field_if_some("format", format);
        let same = other.intersect_with_mode(&same.build(), gst::CapsIntersectMode::First);
        self.parent_fixate_caps(direction, caps, if same.is_empty() { other } else { same })
    }
}

impl VideoFilterImpl for Filter {
    fn set_info(
        &self,
        from_caps: &gst::Caps,
        from: &gst_video::VideoInfo,
        to_caps: &gst::Caps,
        to: &gst_video::VideoInfo,
    ) -> Result<(), gst::LoggableError> {
        // Start with a new scaler, so that it keeps no filters for earlier sizes.
        *self.state.lock() = State {
            scaler: Scaler::default(),
            from: plane_formats(from_caps, from).to_vec(),
            to: plane_formats(to_caps, to).to_vec(),
        };
        Ok(())
    }

    fn transform_frame(
        &self,
        from: &gst_video::VideoFrameRef<&gst::BufferRef>,
        to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let mut state = self.state.lock();
        let has_fields = self.has_fields.load(Ordering::Relaxed);
        for plane in 0..to.n_planes() {
            let done = match plane {
                ALPHA => state.convert_alpha(has_fields, from, to),
                _ => state.convert(plane, has_fields, from, to),
            };
            done.ok_or(gst::FlowError::Error)?;
        }
        Ok(gst::FlowSuccess::Ok)
    }
}

impl State {
    fn convert_alpha(
        &mut self,
        has_fields: bool,
        from: &gst_video::VideoFrameRef<&gst::BufferRef>,
        to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
    ) -> Option<()> {
        if !from.format_info().has_alpha() {
            pixels::alpha::fill(to.plane_data_mut(ALPHA).ok()?);
            return Some(());
        }

        self.convert(ALPHA, has_fields, from, to)?;
        if from.format_info().depth()[0] == 8 {
            pixels::alpha::stretch(to.plane_data_mut(ALPHA).ok()?);
        }
        Some(())
    }

    fn convert(
        &mut self,
        plane: u32,
        has_fields: bool,
        from: &gst_video::VideoFrameRef<&gst::BufferRef>,
        to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
    ) -> Option<()> {
        let (before, after) = (shape(from, plane)?, shape(to, plane)?);
        let is_i420 = [from.format(), to.format()] == [VideoFormat::I420; 2];
        let (source, target) = (from.plane_data(plane).ok()?, to.plane_data_mut(plane).ok()?);
        if is_i420 && !has_fields {
            return self.scaler.scale((source, before), (target, after));
        }
        let (old, new) = (self.from.get(plane as usize)?, self.to.get(plane as usize)?);

        let fields = 1 + u32::from(has_fields);
        for field in 0..fields {
            let (old, new) = (of_field(*old, field, fields), of_field(*new, field, fields));
            let [start, new_start] = [before, after].map(|it| (it.stride * field) as usize);
            let [stride, new_stride] = [before, after].map(|it| (it.stride * fields) as usize);
            self.scaler.convert(
                (source.get(start..)?, stride, old),
                (target.get_mut(new_start..)?, new_stride, new),
            )?;
        }
        Some(())
    }
}

/// The format of every `fields`th row of a plane, starting with row `field`.
fn of_field(mut format: Format, field: u32, fields: u32) -> Format {
    let step = if format.height.siting == Siting::Full {
        1
    } else {
        2
    };
    let in_field = |rows: u32| rows.saturating_sub(field).div_ceil(fields);
    // At a height such as 486, the second field's last line has no row of 4:2:0 chroma.
    let rows = in_field(format.height.pixels.div_ceil(step));
    format.height.pixels = in_field(format.height.pixels).min(rows * step);
    format
}

/// The formats of the luma plane, the two chroma planes, and an alpha plane.
fn plane_formats(caps: &gst::Caps, info: &gst_video::VideoInfo) -> [Format; 4] {
    let layout = info.format_info();
    let depth = u8::try_from(layout.depth()[0]).unwrap_or(0);
    let site = info.chroma_site();
    let is_signalled = caps
        .structure(0)
        .is_some_and(|it| it.has_field("chroma-site"));
    // Chroma is horizontally co-sited, except in JPEG and MPEG-1, which have 8 bits. GStreamer
    // assumes their siting for any standard-definition frame that signals none.
    let is_left = site.contains(VideoChromaSite::H_COSITED) || !is_signalled || depth > 8;
    let is_top = site.contains(VideoChromaSite::V_COSITED);
    let axis = |pixels, subsampling, is_cosited| Axis {
        pixels,
        siting: match (subsampling, is_cosited) {
            (0, _) => Siting::Full,
            (_, true) => Siting::Cosited,
            (_, false) => Siting::Centred,
        },
    };
    [0, 1, 2, 0].map(|plane| Format {
        width: axis(info.width(), layout.w_sub()[plane], is_left),
        height: axis(info.height(), layout.h_sub()[plane], is_top),
        depth,
    })
}

/// Width, height and stride of a plane. In planar formats each component is a plane.
fn shape<T>(frame: &gst_video::VideoFrameRef<T>, plane: u32) -> Option<Shape>
where
    gst_video::VideoFrameRef<T>: VideoFrameExt,
{
    let stride = *frame.plane_stride().get(plane as usize)?;
    Some(Shape {
        width: frame.comp_width(plane),
        height: frame.comp_height(plane),
        stride: u32::try_from(stride).ok()?,
    })
}
