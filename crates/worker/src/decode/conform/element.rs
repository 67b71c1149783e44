//! The GStreamer element that conforms decoded frames.

use std::sync::LazyLock;

use gst::glib;
use gst::prelude::*;
use gst::subclass::prelude::*;
use gst_video::{VideoInfo, VideoInterlaceMode};
use parking_lot::Mutex;
use protocol::media::Resolution;

use super::alpha::{self, Operation};
use super::fields::Fields;
use super::fit::{Padder, Shape};
use crate::base::subclass::describe_element;

const NUMBERS: [&str; 4] = ["width", "height", "par-n", "par-d"];
const FLAGS: [&str; 8] = [
    "stream-par",
    "composite",
    "unpremultiply",
    "full-range",
    "interlaced",
    "top-first",
    "frame-flags",
    "weave",
];

glib::wrapper! {
    pub(crate) struct Conform(ObjectSubclass<Element>) @extends gst::Element, gst::Object;
}

/// Implementation of [`Conform`].
pub(crate) struct Element {
    sink: gst::Pad,
    source: gst::Pad,
    /// The values of the properties [`NUMBERS`] and [`FLAGS`].
    properties: Mutex<([u32; 4], [bool; 8])>,
    /// `None` before the first caps.
    work: Mutex<Option<Work>>,
}

/// What is done to the frames of the current caps.
struct Work {
    /// The format of whole frames, before they are padded.
    input: VideoInfo,
    fields: Fields,
    /// The format of the images, if each is one field of a frame.
    field_image: Option<VideoInfo>,
    /// The image that waits for the second field of its frame.
    first_field: Option<gst::Buffer>,
    is_on_gpu: bool,
    operation: Option<Operation>,
    is_full_range: bool,
    padder: Option<Padder>,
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
            properties: Mutex::default(),
            work: Mutex::default(),
        }
    }
}

impl ObjectImpl for Element {
    fn properties() -> &'static [glib::ParamSpec] {
        static PROPERTIES: LazyLock<Vec<glib::ParamSpec>> = LazyLock::new(|| {
            let numbers = NUMBERS.map(|it| glib::ParamSpecUInt::builder(it).write_only().build());
            let flags = FLAGS.map(|it| glib::ParamSpecBoolean::builder(it).write_only().build());
            numbers.into_iter().chain(flags).collect()
        });
        &PROPERTIES
    }

    fn set_property(&self, id: usize, value: &glib::Value, _: &glib::ParamSpec) {
        let (numbers, flags) = &mut *self.properties.lock();
        // Ids count from 1, in the order of `properties`.
        match numbers.get_mut(id - 1) {
            Some(number) => *number = value.get().unwrap_or_default(),
            None => flags[id - 1 - NUMBERS.len()] = value.get().unwrap_or_default(),
        }
    }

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
        description: "Composites frames over black, and gives them one size and field order",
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
        let passes_through = self.work.lock().as_ref().is_none_or(Work::passes_through);
        passes_through && self.source.peer_query(query)
    }

    /// The output caps for `caps`, and the work on their frames. Returns `None` if frames in a GPU's
    /// memory need padding. The job then fails, and is repeated in software.
    fn plan(&self, caps: &gst::CapsRef) -> Option<(gst::Caps, Work)> {
        let ([width, height, par_n, par_d], flags) = *self.properties.lock();
        let [
            has_stream_aspect,
            composites,
            unpremultiplies,
            is_full_range,
            is_interlaced,
            is_top_first,
            trusts_flags,
            weaves,
        ] = flags;
        let fields = Fields {
            is_interlaced,
            is_top_first,
            trusts_flags,
        };
        let operation = match (composites, unpremultiplies) {
            (true, _) => Some(Operation::Composite),
            (_, true) => Some(Operation::Unpremultiply),
            _ => None,
        };
        let target = Shape {
            size: Resolution { width, height },
            pixel_aspect: (par_n, par_d),
        };
        let number = |value: u32| i32::try_from(value).ok();

        let input = VideoInfo::from_caps(caps).ok()?;
        let is_field = input.interlace_mode() == VideoInterlaceMode::Alternate;
        let is_woven = weaves && input.height() * 2 == height;
        let mut output = if is_field {
            field_as_frame(caps, input.height().div_ceil(2))?
        } else {
            caps.to_owned()
        };
        let field_image = is_woven.then(|| input.clone());
        if is_woven {
            output.make_mut().set("height", number(height)?);
        }
        fields.label(output.make_mut());

        let par = input.par();
        let frame = Shape {
            size: Resolution {
                width: input.width(),
                height: if is_woven { height } else { input.height() },
            },
            pixel_aspect: (par.numer().unsigned_abs(), par.denom().unsigned_abs()),
        };
        let is_resized = frame.size != target.size;
        let inner = if is_resized || has_stream_aspect {
            frame.within(target)
        } else {
            target.size
        };
        let input = VideoInfo::from_caps(&output).ok()?;
        let is_on_gpu = output
            .features(0)
            .is_some_and(|it| !it.contains(gst::CAPS_FEATURE_MEMORY_SYSTEM_MEMORY));
        let padder = match (inner != target.size, is_on_gpu) {
            (true, true) => return None,
            (false, _) if is_on_gpu || !(is_resized || is_field) => None,
            _ => {
                let padded = output.make_mut();
                padded.set("width", number(width)?);
                padded.set("height", number(height)?);
                let par = gst::Fraction::new(number(par_n)?, number(par_d)?);
                padded.set("pixel-aspect-ratio", par);
                Some(Padder::new(
                    &input,
                    inner,
                    VideoInfo::from_caps(&output).ok()?,
                )?)
            }
        };
        let work = Work {
            input,
            fields,
            field_image,
            first_field: None,
            is_on_gpu,
            operation,
            is_full_range,
            padder,
        };
        Some((output, work))
    }
}

/// Describes the fields with `caps`, which have `height` rows each, as frames.
fn field_as_frame(caps: &gst::CapsRef, height: u32) -> Option<gst::Caps> {
    let mut features = caps.features(0)?.to_owned();
    features.remove("format:Interlaced");
    let mut frame = caps.to_owned();
    frame.make_mut().set_features(0, Some(features));
    let fields = frame.make_mut().structure_mut(0)?;
    fields.set("height", i32::try_from(height).ok()?);
    Some(frame)
}

impl Work {
    const fn passes_through(&self) -> bool {
        self.operation.is_none() && self.padder.is_none() && self.field_image.is_none()
    }

    fn apply(&mut self, mut buffer: gst::Buffer) -> Option<gst::Buffer> {
        if let Some((first, image)) = self.first_field.take().zip(self.field_image.as_ref()) {
            buffer = self.fields.weave([&first, &buffer], image, &self.input)?;
        }
        // Frames stay on a GPU only to be deinterlaced, which keeps one field in either order.
        if self.fields.is_reversed(&buffer) && !self.is_on_gpu {
            buffer = self.fields.shift(&buffer, &self.input)?;
        }
        self.fields.flag(&mut buffer);

        if let Some(operation) = self.operation {
            alpha::apply(operation, &mut buffer, &self.input, self.is_full_range)?;
        }
        match &self.padder {
            Some(padder) => padder.pad(&buffer, &self.input),
            None => Some(buffer),
        }
    }
}
