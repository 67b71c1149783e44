//! GStreamer element that scales frames.
//!
//! It replaces `videoscale`, which in GStreamer 1.22 loads each sample separately for each filter
//! tap. That took a fifth of the CPU time of rendering a ladder.

use std::sync::{LazyLock, Mutex, OnceLock, PoisonError};

use gst::glib;
use gst::prelude::*;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use pixels::{Scaler, Shape};
use protocol::failure::Failure;

use crate::pipeline::{Pipeline, internal};

glib::wrapper! {
    pub(crate) struct Scale(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Registers the element with GStreamer as [`Pipeline::SCALE`].
pub(crate) fn register() -> Result<(), Failure> {
    static DONE: OnceLock<bool> = OnceLock::new();
    let done = DONE.get_or_init(|| {
        let rank = gst::Rank::NONE;
        gst::Element::register(None, Pipeline::SCALE, rank, Scale::static_type()).is_ok()
    });
    if *done {
        Ok(())
    } else {
        Err(internal("the scaling element cannot be registered"))
    }
}

/// Implementation of [`Scale`].
#[derive(Default)]
pub(crate) struct Filter {
    scaler: Mutex<Scaler>,
}

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshScale";
    type Type = Scale;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {}
impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    fn metadata() -> Option<&'static gst::subclass::ElementMetadata> {
        static METADATA: LazyLock<gst::subclass::ElementMetadata> = LazyLock::new(|| {
            gst::subclass::ElementMetadata::new(
                "Scale",
                "Filter/Converter/Video/Scaler",
                "Scales progressive 8-bit frames",
                "Reelmesh",
            )
        });
        Some(&METADATA)
    }

    fn pad_templates() -> &'static [gst::PadTemplate] {
        static TEMPLATES: LazyLock<Vec<gst::PadTemplate>> = LazyLock::new(|| {
            let caps = gst_video::VideoCapsBuilder::new()
                .format(gst_video::VideoFormat::I420)
                .build();
            let pads = [
                ("sink", gst::PadDirection::Sink),
                ("src", gst::PadDirection::Src),
            ];
            pads.into_iter()
                .filter_map(|(name, direction)| {
                    gst::PadTemplate::new(name, direction, gst::PadPresence::Always, &caps).ok()
                })
                .collect()
        });
        &TEMPLATES
    }
}

impl BaseTransformImpl for Filter {
    const MODE: BaseTransformMode = BaseTransformMode::NeverInPlace;
    const PASSTHROUGH_ON_SAME_CAPS: bool = true;
    const TRANSFORM_IP_ON_PASSTHROUGH: bool = false;

    /// Offers any size and pixel aspect ratio. The unchanged caps come first, so that frames pass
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
            known.append_structure(structure);
        }
        Some(match filter {
            Some(filter) => filter.intersect_with_mode(&other, gst::CapsIntersectMode::First),
            None => other,
        })
    }
}

impl VideoFilterImpl for Filter {
    fn transform_frame(
        &self,
        from: &gst_video::VideoFrameRef<&gst::BufferRef>,
        to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let mut scaler = self.scaler.lock().unwrap_or_else(PoisonError::into_inner);
        let shapes = [0, 1, 2].map(|plane| Some((shape(from, plane)?, shape(to, plane)?)));
        for ((plane, shapes), target) in (0..).zip(shapes).zip(to.planes_data_mut()) {
            let (before, after) = shapes.ok_or(gst::FlowError::Error)?;
            let source = from.plane_data(plane).map_err(|_| gst::FlowError::Error)?;
            let done = scaler.scale((source, before), (target, after));
            done.ok_or(gst::FlowError::Error)?;
        }
        Ok(gst::FlowSuccess::Ok)
    }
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
