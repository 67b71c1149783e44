//! The GStreamer element that runs the frame stage.
//!
//! Its output follows from its [`Settings`] alone, so nothing is negotiated across it. Frames pass
//! through without a copy if there is nothing to do.

use std::sync::OnceLock;

use gst::glib;
use gst::prelude::*;
use gst_video::VideoInfo;
use gst_video::gst_base::prelude::*;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::subclass::prelude::*;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass};

use super::converter::Converter;
use super::layout;
use super::overlays::Painter;
use super::settings::Settings;
use crate::base::pipeline::{Element, internal, own_element};
use crate::base::subclass::describe_element;

impl Settings {
    /// The element with these settings.
    pub(crate) fn element(self) -> Element {
        own_element("reelmeshstage", FrameStage::static_type).on_build(move |element| {
            let stage = element.downcast_ref::<FrameStage>();
            let stage = stage.ok_or_else(|| internal("the frame stage has another type"))?;

            let scene = self.overlays.as_deref();
            let painter = scene.map(|scene| Painter::new(scene, self.size, self.colour.frames));
            *stage.imp().painter.lock() = painter.transpose()?;
            stage.imp().settings.get_or_init(|| self.clone());
            Ok(())
        })
    }
}

glib::wrapper! {
    pub(crate) struct FrameStage(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Implementation of [`FrameStage`].
#[derive(Default)]
pub(crate) struct Filter {
    /// Set once the pipeline is linked.
    settings: OnceLock<Settings>,
    /// `None` before the first caps.
    converter: Mutex<Option<Converter>>,
    painter: Mutex<Option<Painter>>,
}

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshStage";
    type Type = FrameStage;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {}
impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    describe_element! {
        name: "Frame stage",
        class: "Filter/Converter/Video/Scaler",
        description: "Crops, turns, scales and converts frames, and draws overlays",
        sink: layout::input_caps(),
        src: gst::Caps::new_empty_simple("video/x-raw"),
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
        let other = match (direction, self.settings.get()) {
            (gst::PadDirection::Sink, Some(settings)) => layout::output_caps(settings, caps),
            (gst::PadDirection::Sink, None) => gst::Caps::new_empty_simple("video/x-raw"),
            _ => layout::input_caps(),
        };
        Some(filtered(other, filter.map(|filter| &**filter)))
    }

    /// Offers only the input formats. The parent would put the output's caps first, and
    /// `videoconvert` would then adopt their colorimetry or interlacing.
    fn query(&self, direction: gst::PadDirection, query: &mut gst::QueryRef) -> bool {
        if direction == gst::PadDirection::Sink
            && let gst::QueryViewMut::Caps(query) = query.view_mut()
        {
            let caps = filtered(layout::input_caps(), query.filter());
            query.set_result(&caps);
            return true;
        }
        BaseTransformImplExt::parent_query(self, direction, query)
    }

    /// Replaces the parent's method, which only warns if it can't map a frame.
    fn transform(
        &self,
        from: &gst::Buffer,
        to: &mut gst::BufferRef,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        match self.process(from, to) {
            Ok(Some(slate)) => self.obj().src_pad().push(slate),
            Ok(None) => Ok(gst::FlowSuccess::Ok),
            Err(failure) => {
                self.report(&failure);
                Err(gst::FlowError::Error)
            }
        }
    }
}

impl VideoFilterImpl for Filter {
    fn set_info(
        &self,
        caps: &gst::Caps,
        _: &VideoInfo,
        _: &gst::Caps,
        _: &VideoInfo,
    ) -> Result<(), gst::LoggableError> {
        self.prepare(caps).map_err(|failure| {
            self.report(&failure);
            gst::loggable_error!(gst::CAT_RUST, "{}", failure.detail)
        })
    }
}

impl Filter {
    fn prepare(&self, caps: &gst::Caps) -> Result<(), Failure> {
        let settings = self.settings.get();
        let settings = settings.ok_or_else(|| internal("the frame stage has no settings"))?;

        let previous = self.converter.lock().take();
        let converter = Converter::new(settings, caps, previous)?;
        self.obj()
            .set_passthrough(converter.is_identity && settings.overlays.is_none());

        *self.converter.lock() = Some(converter);
        Ok(())
    }

    /// Returns the slate if it comes before this frame.
    fn process(
        &self,
        from: &gst::BufferRef,
        to: &mut gst::BufferRef,
    ) -> Result<Option<gst::Buffer>, Failure> {
        let mut converter = self.converter.lock();
        let converter = converter.as_mut();
        let converter = converter.ok_or_else(|| internal("a frame arrived before its caps"))?;
        converter.run(from, to)?;

        match &mut *self.painter.lock() {
            Some(painter) => painter.paint(to, &converter.output),
            None => Ok(None),
        }
    }

    fn report(&self, failure: &Failure) {
        let detail = &failure.detail;
        if failure.class == FailureClass::Input {
            gst::element_imp_error!(self, gst::StreamError::Format, ["{detail}"]);
        } else {
            gst::element_imp_error!(self, gst::CoreError::Failed, ["{detail}"]);
        }
    }
}

fn filtered(caps: gst::Caps, filter: Option<&gst::CapsRef>) -> gst::Caps {
    match filter {
        Some(filter) => filter.intersect_with_mode(&caps, gst::CapsIntersectMode::First),
        None => caps,
    }
}
