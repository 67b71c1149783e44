//! The GStreamer element that conforms decoded frames.

use std::sync::{LazyLock, Mutex};

use gst::glib;
use gst::prelude::*;
use gst::subclass::prelude::*;
use gst_video::{VideoInfo, VideoInterlaceMode};
use protocol::media::Resolution;

use super::alpha;
use super::fit::{Padder, Shape};
use crate::audio::lock;

const NUMBERS: [&str; 4] = ["width", "height", "par-n", "par-d"];
const FLAGS: [&str; 3] = ["stream-par", "composite", "full-range"];

glib::wrapper! {
    pub(crate) struct Conform(ObjectSubclass<Element>) @extends gst::Element, gst::Object;
}

/// Implementation of [`Conform`].
pub(crate) struct Element {
    sink: gst::Pad,
    source: gst::Pad,
    /// The values of the properties [`NUMBERS`] and [`FLAGS`].
    properties: Mutex<([u32; 4], [bool; 3])>,
    /// `None` while frames pass through unchanged.
    work: Mutex<Option<Work>>,
}

/// What is done to the frames of the current caps.
struct Work {
    input: VideoInfo,
    composites: bool,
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
        let (numbers, flags) = &mut *lock(&self.properties);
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
    fn metadata() -> Option<&'static gst::subclass::ElementMetadata> {
        static METADATA: LazyLock<gst::subclass::ElementMetadata> = LazyLock::new(|| {
            gst::subclass::ElementMetadata::new(
                "Conform",
                "Filter/Converter/Video",
                "Composites frames over black, and pads them to one size",
                "Reelmesh",
            )
        });
        Some(&METADATA)
    }

    fn pad_templates() -> &'static [gst::PadTemplate] {
        static TEMPLATES: LazyLock<Vec<gst::PadTemplate>> = LazyLock::new(|| {
            let (always, any) = (gst::PadPresence::Always, gst::Caps::new_any());
            [
                ("sink", gst::PadDirection::Sink),
                ("src", gst::PadDirection::Src),
            ]
            .into_iter()
            .filter_map(|(name, side)| gst::PadTemplate::new(name, side, always, &any).ok())
            .collect()
        });
        &TEMPLATES
    }
}

impl Element {
    fn chain(&self, mut buffer: gst::Buffer) -> Result<gst::FlowSuccess, gst::FlowError> {
        if let Some(work) = &*lock(&self.work) {
            buffer = work.apply(buffer).ok_or(gst::FlowError::Error)?;
        }
        self.source.push(buffer)
    }

    fn event(&self, event: gst::Event) -> bool {
        let gst::EventView::Caps(caps) = event.view() else {
            return self.source.push_event(event);
        };
        let Some((output, work)) = self.plan(caps.caps()) else {
            let caps = caps.caps();
            gst::element_imp_error!(self, gst::StreamError::Format, ["cannot pad {caps}"]);
            return false;
        };
        *lock(&self.work) = work;
        self.source.push_event(gst::event::Caps::new(&output))
    }

    fn query(&self, query: &mut gst::QueryRef) -> bool {
        if !matches!(query.view(), gst::QueryView::Allocation(_)) {
            return gst::Pad::query_default(&self.sink, Some(&*self.obj()), query);
        }
        // Downstream's buffer pools are of use only for frames that pass through.
        let passes_through = lock(&self.work).is_none();
        passes_through && self.source.peer_query(query)
    }

    /// The output caps for `caps`, and the work on their frames. Returns `None` if frames in a GPU's
    /// memory need padding. The job then fails, and is repeated in software.
    fn plan(&self, caps: &gst::CapsRef) -> Option<(gst::Caps, Option<Work>)> {
        let ([width, height, par_n, par_d], [has_stream_aspect, composites, is_full_range]) =
            *lock(&self.properties);
        let target = Shape {
            size: Resolution { width, height },
            pixel_aspect: (par_n, par_d),
        };
        let input = VideoInfo::from_caps(caps).ok()?;
        let par = input.par();
        let frame = Shape {
            size: Resolution {
                width: input.width(),
                height: input.height(),
            },
            pixel_aspect: (par.numer().unsigned_abs(), par.denom().unsigned_abs()),
        };
        let is_resized = frame.size != target.size;
        let inner = if is_resized || has_stream_aspect {
            frame.within(target)
        } else {
            target.size
        };
        let is_field = input.interlace_mode() == VideoInterlaceMode::Alternate;
        let mut output = if is_field {
            field_as_frame(caps, input.height().div_ceil(2))?
        } else {
            caps.to_owned()
        };
        let input = VideoInfo::from_caps(&output).ok()?;
        let is_on_gpu = output
            .features(0)
            .is_some_and(|it| !it.contains(gst::CAPS_FEATURE_MEMORY_SYSTEM_MEMORY));
        let padder = match (inner != target.size, is_on_gpu) {
            (true, true) => return None,
            (false, _) if is_on_gpu || !(is_resized || is_field) => None,
            _ => {
                let number = |value: u32| i32::try_from(value).ok();
                let fields = output.make_mut();
                fields.set("width", number(width)?);
                fields.set("height", number(height)?);
                let par = gst::Fraction::new(number(par_n)?, number(par_d)?);
                fields.set("pixel-aspect-ratio", par);
                Some(Padder::new(
                    &input,
                    inner,
                    VideoInfo::from_caps(&output).ok()?,
                )?)
            }
        };
        let work = (composites || padder.is_some()).then_some(Work {
            input,
            composites,
            is_full_range,
            padder,
        });
        Some((output, work))
    }
}

/// Describes the fields with `caps`, which have `height` rows each, as progressive frames.
fn field_as_frame(caps: &gst::CapsRef, height: u32) -> Option<gst::Caps> {
    let mut features = caps.features(0)?.to_owned();
    features.remove("format:Interlaced");
    let mut frame = caps.to_owned();
    frame.make_mut().set_features(0, Some(features));
    let fields = frame.make_mut().structure_mut(0)?;
    fields.set("height", i32::try_from(height).ok()?);
    fields.set("interlace-mode", "progressive");
    fields.remove_field("field-order");
    Some(frame)
}

impl Work {
    fn apply(&self, mut buffer: gst::Buffer) -> Option<gst::Buffer> {
        if self.composites {
            alpha::composite(&mut buffer, &self.input, self.is_full_range)?;
        }
        match &self.padder {
            Some(padder) => padder.pad(&buffer, &self.input),
            None => Some(buffer),
        }
    }
}
