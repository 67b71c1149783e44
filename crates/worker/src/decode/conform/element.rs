//! The GStreamer element that conforms decoded frames.

use std::sync::OnceLock;

use gst::glib;
use gst::prelude::*;
use gst::subclass::prelude::*;
use gst_video::{VideoInfo, VideoInterlaceMode};
use parking_lot::Mutex;
use protocol::media::probe::VideoTrack;

use super::Shape;
use super::fields::Fields;
use crate::base::pipeline::{self, internal, own_element};
use crate::base::subclass::describe_element;
use crate::source::codec::{can_have_field_images, is_progressive, states_field_order};

/// The element for the frames of `video`.
pub(crate) fn element(video: &VideoTrack) -> pipeline::Element {
    let is_interlaced = !is_progressive(video);
    let settings = Settings {
        shape: Shape::of(video),
        has_stream_aspect: video.geometry.has_stream_aspect,
        fields: Fields {
            is_interlaced,
            is_top_first: video.field_order == "tff",
            trusts_flags: is_interlaced && states_field_order(&video.codec),
        },
        weaves: can_have_field_images(video),
    };

    own_element("reelmeshconform", Conform::static_type).on_build(move |element| {
        let conform = element.downcast_ref::<Conform>();
        let conform = conform.ok_or_else(|| internal("the conform element has another type"))?;
        conform.imp().settings.get_or_init(|| settings);
        Ok(())
    })
}

/// What the probe found.
#[derive(Debug, Clone, Copy)]
struct Settings {
    shape: Shape,
    has_stream_aspect: bool,
    fields: Fields,
    /// Whether a frame can be stored as two images.
    weaves: bool,
}

glib::wrapper! {
    pub(crate) struct Conform(ObjectSubclass<Element>) @extends gst::Element, gst::Object;
}

/// Implementation of [`Conform`].
pub(crate) struct Element {
    sink: gst::Pad,
    source: gst::Pad,
    settings: OnceLock<Settings>,
    /// `None` before the first caps.
    work: Mutex<Option<Work>>,
}

/// What is done to the frames of the current caps.
struct Work {
    /// The format of whole frames.
    input: VideoInfo,
    fields: Fields,
    /// The format of the images, if each is one field of a frame.
    field_image: Option<VideoInfo>,
    /// The image that waits for the second field of its frame.
    first_field: Option<gst::Buffer>,
    is_on_gpu: bool,
}

#[glib::object_subclass]
impl ObjectSubclass for Element {
    const NAME: &'static str = "ReelmeshConform";
    type Type = Conform;
    type ParentType = gst::Element;

    fn with_class(class: &Self::Class) -> Self {
        let pad = |name| {
            let template = class
                .pad_template(name)
                .expect("the class has both templates");
            gst::Pad::builder_from_template(&template)
        };
        let sink = pad("sink")
            .chain_function(|_, parent, buffer| {
                let failed = || Err(gst::FlowError::Error);
                Self::catch_panic_pad_function(parent, failed, |this| this.chain(buffer))
            })
            .event_function(|_, parent, event| {
                Self::catch_panic_pad_function(parent, || false, |this| this.event(event))
            })
            .query_function(|_, parent, query| {
                Self::catch_panic_pad_function(parent, || false, |this| this.query(query))
            });
        Self {
            sink: sink.build(),
            source: pad("src").build(),
            settings: OnceLock::new(),
            work: Mutex::default(),
        }
    }
}

impl ObjectImpl for Element {
    fn constructed(&self) {
        self.parent_constructed();
        for pad in [&self.sink, &self.source] {
            self.obj()
                .add_pad(pad)
                .expect("the pads have different names");
        }
    }
}

impl GstObjectImpl for Element {}

impl ElementImpl for Element {
    describe_element! {
        name: "Conform",
        class: "Filter/Converter/Video",
        description: "Gives frames one field order",
        sink: gst::Caps::new_any(),
        src: gst::Caps::new_any(),
    }
}

impl Element {
    fn chain(&self, mut buffer: gst::Buffer) -> Result<gst::FlowSuccess, gst::FlowError> {
        if let Some(work) = &mut *self.work.lock() {
            if buffer.flags().contains(gst::BufferFlags::DISCONT) {
                work.first_field = None;
            }
            if work.field_image.is_some() && work.first_field.is_none() {
                work.first_field = Some(buffer);
                return Ok(gst::FlowSuccess::Ok);
            }
            buffer = work.apply(buffer).ok_or(gst::FlowError::Error)?;
        }
        self.source.push(buffer)
    }

    fn event(&self, event: gst::Event) -> bool {
        let gst::EventView::Caps(caps) = event.view() else {
            return self.source.push_event(event);
        };
        let Some((output, mut work)) = self.plan(caps.caps()) else {
            let caps = caps.caps();
            gst::element_imp_error!(self, gst::StreamError::Format, ["cannot pad {caps}"]);
            return false;
        };
        // The parser can repeat its caps between the two fields of a frame.
        let old = self.work.lock().take();
        work.first_field = old
            .filter(|old| old.input == work.input)
            .and_then(|old| old.first_field);
        *self.work.lock() = Some(work);
        self.source.push_event(gst::event::Caps::new(&output))
    }

    fn query(&self, query: &mut gst::QueryRef) -> bool {
        if !matches!(query.view(), gst::QueryView::Allocation(_)) {
            return gst::Pad::query_default(&self.sink, Some(&*self.obj()), query);
        }
        // Downstream's buffer pools are of use only for frames that pass through.
        let weaves = self
            .work
            .lock()
            .as_ref()
            .is_some_and(|it| it.field_image.is_some());
        !weaves && self.source.peer_query(query)
    }

    /// The output caps for `caps`, and the work on their frames. Returns `None` if frames in a GPU's
    /// memory need padding. The job then fails, and is repeated in software.
    fn plan(&self, caps: &gst::CapsRef) -> Option<(gst::Caps, Work)> {
        let settings = self.settings.get()?;
        let (shape, fields) = (settings.shape, settings.fields);
        let image = VideoInfo::from_caps(caps).ok()?;
        let is_woven = settings.weaves && image.height() * 2 == shape.size.height;

        let mut output = match image.interlace_mode() {
            VideoInterlaceMode::Alternate => field_as_frame(caps, &image, shape.pixel_aspect)?,
            _ => caps.to_owned(),
        };
        if is_woven {
            output
                .make_mut()
                .set("height", shape.size.height.cast_signed());
            output
                .make_mut()
                .set("pixel-aspect-ratio", fraction(shape.pixel_aspect));
        }
        fields.label(output.make_mut());

        let input = VideoInfo::from_caps(&output).ok()?;
        let is_on_gpu = output
            .features(0)
            .is_some_and(|it| !it.contains(gst::CAPS_FEATURE_MEMORY_SYSTEM_MEMORY));
        let filled = shape.filled_by(Shape::of_frames(&input), settings.has_stream_aspect);
        if is_on_gpu && filled != shape.size {
            return None;
        }

        let work = Work {
            input,
            fields,
            field_image: is_woven.then_some(image),
            first_field: None,
            is_on_gpu,
        };
        Some((output, work))
    }
}

/// Describes single fields as frames whose pixels are twice as high.
fn field_as_frame(
    caps: &gst::CapsRef,
    info: &VideoInfo,
    (across, down): (u32, u32),
) -> Option<gst::Caps> {
    let mut features = caps.features(0)?.to_owned();
    features.remove("format:Interlaced");
    let mut frame = caps.to_owned();
    frame.make_mut().set_features(0, Some(features));

    let fields = frame.make_mut().structure_mut(0)?;
    fields.set("height", info.height().div_ceil(2).cast_signed());
    fields.set(
        "pixel-aspect-ratio",
        fraction((across, down.checked_mul(2)?)),
    );
    Some(frame)
}

fn fraction((num, den): (u32, u32)) -> gst::Fraction {
    gst::Fraction::new(num.cast_signed(), den.cast_signed())
}

impl Work {
    fn apply(&mut self, mut buffer: gst::Buffer) -> Option<gst::Buffer> {
        if let Some((first, image)) = self.first_field.take().zip(self.field_image.as_ref()) {
            buffer = self.fields.weave([&first, &buffer], image, &self.input)?;
        }
        // Frames stay on a GPU only to be deinterlaced, which keeps one field in either order.
        if self.fields.is_reversed(&buffer) && !self.is_on_gpu {
            buffer = self.fields.shift(&buffer, &self.input)?;
        }
        self.fields.flag(&mut buffer);
        Some(buffer)
    }
}
