//! A stand-in camera raw element with the interface that the manual specifies.
//!
//! Its frames differ in brightness, and its audio is a tone.

use std::sync::LazyLock;

use gst::glib;
use gst::prelude::*;
use gst::subclass::ElementMetadata;
use gst_video::gst_base::prelude::*;
use gst_video::gst_base::subclass::base_src::CreateSuccess;
use gst_video::gst_base::subclass::prelude::*;
use gst_video::gst_base::{BaseSrc, PushSrc};
use parking_lot::Mutex;

pub(super) const FRAMES: u64 = 75;
const FRAME_NS: u64 = 40_000_000;
const SIDES: (usize, usize) = (320, 180);
/// Audio samples per video frame.
const SAMPLES: u64 = 1920;

/// Brightness of a frame.
pub(super) fn level(frame: u64) -> u8 {
    u8::try_from(40 + frame * 2).expect("a short clip")
}

pub(super) fn register() {
    gst::init().expect("GStreamer is installed");
    let kind = StandIn::static_type();
    gst::Element::register(None, "camera_raw_braw", gst::Rank::NONE, kind).expect("a new name");
}

glib::wrapper! {
    pub(super) struct StandIn(ObjectSubclass<Source>) @extends PushSrc, BaseSrc, gst::Element, gst::Object;
}

#[derive(Debug, Default)]
struct State {
    location: Option<String>,
    track: u32,
    first: u64,
    count: u64,
    given: u64,
}

#[derive(Debug, Default)]
pub(super) struct Source(Mutex<State>);

#[glib::object_subclass]
impl ObjectSubclass for Source {
    const NAME: &'static str = "CameraRawStandIn";
    type Type = StandIn;
    type ParentType = PushSrc;
}

impl ObjectImpl for Source {
    fn properties() -> &'static [glib::ParamSpec] {
        static PROPERTIES: LazyLock<Vec<glib::ParamSpec>> = LazyLock::new(|| {
            vec![
                glib::ParamSpecString::builder("location").build(),
                glib::ParamSpecUInt::builder("track").build(),
                glib::ParamSpecUInt64::builder("first-frame").build(),
                glib::ParamSpecUInt64::builder("frame-count").build(),
                glib::ParamSpecUInt64::builder("frames").read_only().build(),
                glib::ParamSpecUInt::builder("audio-tracks")
                    .read_only()
                    .build(),
                glib::ParamSpecString::builder("timecode")
                    .read_only()
                    .build(),
                glib::ParamSpecString::builder("reel").read_only().build(),
                glib::ParamSpecString::builder("camera").read_only().build(),
            ]
        });
        &PROPERTIES
    }

    fn set_property(&self, _id: usize, value: &glib::Value, property: &glib::ParamSpec) {
        let mut state = self.0.lock();
        match property.name() {
            "location" => state.location = value.get().expect("text"),
            "track" => state.track = value.get().expect("a number"),
            "first-frame" => state.first = value.get().expect("a number"),
            "frame-count" => state.count = value.get().expect("a number"),
            other => panic!("{other} cannot be set"),
        }
    }

    fn property(&self, _id: usize, property: &glib::ParamSpec) -> glib::Value {
        match property.name() {
            "frames" => FRAMES.to_value(),
            "audio-tracks" => 1_u32.to_value(),
            "timecode" => "10:00:00:00".to_value(),
            "reel" => "A001".to_value(),
            "camera" => "Maker One".to_value(),
            other => panic!("{other} cannot be read"),
        }
    }

    fn constructed(&self) {
        self.parent_constructed();
        self.obj().set_format(gst::Format::Time);
    }
}

impl GstObjectImpl for Source {}

impl ElementImpl for Source {
    fn metadata() -> Option<&'static ElementMetadata> {
        static METADATA: LazyLock<ElementMetadata> = LazyLock::new(|| {
            let description = "Gives grey frames and a tone";
            ElementMetadata::new("Camera raw stand-in", "Source", description, "Reelmesh")
        });
        Some(&METADATA)
    }

    fn pad_templates() -> &'static [gst::PadTemplate] {
        static TEMPLATES: LazyLock<Vec<gst::PadTemplate>> = LazyLock::new(|| {
            let (direction, presence) = (gst::PadDirection::Src, gst::PadPresence::Always);
            let caps = gst::Caps::new_any();
            vec![gst::PadTemplate::new("src", direction, presence, &caps).expect("valid")]
        });
        &TEMPLATES
    }
}

impl BaseSrcImpl for Source {
    fn is_seekable(&self) -> bool {
        false
    }

    fn caps(&self, _filter: Option<&gst::Caps>) -> Option<gst::Caps> {
        let is_video = self.0.lock().track == 0;
        let text = if is_video {
            "video/x-raw,format=I420,width=320,height=180,framerate=25/1,pixel-aspect-ratio=1/1,colorimetry=bt709"
        } else {
            "audio/x-raw,format=S16LE,rate=48000,channels=1,layout=interleaved"
        };
        Some(text.parse().expect("valid caps"))
    }
}

impl PushSrcImpl for Source {
    fn create(
        &self,
        _buffer: Option<&mut gst::BufferRef>,
    ) -> Result<CreateSuccess, gst::FlowError> {
        let mut state = self.0.lock();
        let count = if state.count == 0 {
            FRAMES
        } else {
            state.count
        };
        if state.given == count || state.location.is_none() {
            return Err(gst::FlowError::Eos);
        }
        let frame = state.first + state.given;
        state.given += 1;
        let bytes = if state.track == 0 {
            image(frame)
        } else {
            tone(frame * SAMPLES)
        };
        let mut buffer = gst::Buffer::from_mut_slice(bytes);
        let fields = buffer.get_mut().expect("a new buffer");
        fields.set_pts(gst::ClockTime::from_nseconds(frame * FRAME_NS));
        fields.set_duration(gst::ClockTime::from_nseconds(FRAME_NS));
        Ok(CreateSuccess::NewBuffer(buffer))
    }
}

fn image(frame: u64) -> Vec<u8> {
    let (width, height) = SIDES;
    let mut bytes = vec![level(frame); width * height];
    // Neutral chroma.
    bytes.resize(width * height * 3 / 2, 128);
    bytes
}

fn tone(first: u64) -> Vec<u8> {
    let sample = |at: u64| {
        let at = f64::from(u32::try_from(at).expect("a short clip"));
        let level = (std::f64::consts::TAU * 440.0 * at / 48_000.0).sin() * 10_000.0;
        #[expect(clippy::cast_possible_truncation, reason = "it is small")]
        let level = level as i16;
        level.to_le_bytes()
    };
    (first..first + SAMPLES).flat_map(sample).collect()
}
