//! Tests AV1 renditions.
//!
//! If SVT-AV1 is not installed, libaom stands in for it, since these tests cover how the worker
//! handles the encoder's output.

use std::sync::LazyLock;

use gst::glib;
use gst::prelude::*;
use gst::subclass::ElementMetadata;
use gst::subclass::prelude::*;
use protocol::media::{FrameRange, VideoCodec};
use protocol::worker::{Encoder, Output, Task};

use super::render::{
    difference, grey_frames_by, joined, ladder, probe, render, rendered, with_keyframes,
};

const ELEMENT: &str = "svtav1enc";

fn register() {
    gst::init().expect("GStreamer is installed");
    if gst::ElementFactory::find(ELEMENT).is_none() {
        let kind = StandIn::static_type();
        gst::Element::register(None, ELEMENT, gst::Rank::NONE, kind).expect("a new name");
    }
}

glib::wrapper! {
    struct StandIn(ObjectSubclass<Libaom>) @extends gst::Bin, gst::Element, gst::Object;
}

/// Wraps libaom in an element with the properties of SVT-AV1. libaom ignores keyframe requests, so
/// its keyframe interval is set to a quarter of the maximum. In these tests, that puts a keyframe
/// wherever the worker requests one.
#[derive(Debug, Default)]
struct Libaom;

#[glib::object_subclass]
impl ObjectSubclass for Libaom {
    const NAME: &'static str = "SvtAv1StandIn";
    type Type = StandIn;
    type ParentType = gst::Bin;
}

impl ObjectImpl for Libaom {
    fn properties() -> &'static [glib::ParamSpec] {
        static PROPERTIES: LazyLock<Vec<glib::ParamSpec>> = LazyLock::new(|| {
            let number = |name| glib::ParamSpecUInt::builder(name).build();
            let names = ["preset", "crf", "max-bitrate", "intra-period-length"];
            let text = glib::ParamSpecString::builder("parameters-string").build();
            names.into_iter().map(number).chain([text]).collect()
        });
        &PROPERTIES
    }

    fn set_property(&self, _id: usize, value: &glib::Value, property: &glib::ParamSpec) {
        if property.name() == "intra-period-length" {
            let most: u32 = value.get().expect("a number");
            let distance = i32::try_from(most / 4).expect("small");
            let encoder = self.obj().children().remove(0);
            encoder.set_property("keyframe-max-dist", distance);
        }
    }

    fn constructed(&self) {
        self.parent_constructed();
        let encoder = gst::ElementFactory::make("av1enc")
            .property_from_str("usage-profile", "realtime")
            .property("cpu-used", 8)
            .property("target-bitrate", 2000_u32)
            .build()
            .expect("libaom is installed");
        let bin = self.obj();
        bin.add(&encoder).expect("an empty bin");
        for name in ["sink", "src"] {
            let pad = encoder.static_pad(name).expect("an encoder has it");
            let ghost = gst::GhostPad::with_target(&pad).expect("a free pad");
            bin.add_pad(&ghost).expect("a new name");
        }
    }
}

impl GstObjectImpl for Libaom {}

impl ElementImpl for Libaom {
    fn metadata() -> Option<&'static ElementMetadata> {
        static METADATA: LazyLock<ElementMetadata> = LazyLock::new(|| {
            ElementMetadata::new("AV1 stand-in", "Codec/Encoder/Video", "libaom", "Reelmesh")
        });
        Some(&METADATA)
    }
}

impl BinImpl for Libaom {}

#[test]
fn an_encoder_of_av1_passes_its_trial() {
    register();
    let trial = Task::Hardware { gpus: false };
    let found = render(std::path::Path::new("/"), std::path::Path::new("/"), trial);
    let (software, gpus) = (vec![Encoder::X264, Encoder::SvtAv1], Vec::new());
    assert_eq!(found, Ok(Output::Hardware { software, gpus }));
}

#[test]
fn renditions_in_av1_have_the_frames_and_cuts_of_the_others() {
    register();
    let input = with_keyframes("bframes=2").file();
    let source = probe(&input).expect("readable");
    let mut task = ladder(&source, FrameRange { start: 0, end: 100 });
    let twins = task.renditions.clone().into_iter().map(|mut rendition| {
        rendition.name.push_str("av1");
        rendition.codec = VideoCodec::Av1;
        rendition
    });
    task.renditions.extend(twins.collect::<Vec<_>>());
    task.renditions
        .sort_by_key(|rendition| std::cmp::Reverse(rendition.resolution));
    let folder = tempfile::tempdir().expect("a temporary folder");
    // The verification compares frames, times and cuts of all renditions.
    let manifest = rendered(&input, folder.path(), &Task::Ladder(task)).expect("rendered");
    let codecs: Vec<&str> = manifest
        .tracks
        .iter()
        .map(|track| &track.codec[..7])
        .collect();
    assert_eq!(codecs, ["avc1.64", "av01.0.", "avc1.64", "av01.0."]);
    let frames = |number: usize, decoder: &str| {
        let file = joined(folder.path(), &manifest.tracks[number]);
        grey_frames_by(&format!("qtdemux ! {decoder}"), &file).expect("decodable")
    };
    let h264 = frames(0, "h264parse ! avdec_h264");
    let av1 = frames(1, "av1parse ! av1dec");
    assert_eq!((h264.len(), av1.len()), (100, 100));
    for (number, (one, other)) in h264.iter().zip(&av1).enumerate() {
        let mean = difference(one, other) / one.len() as u64;
        assert!(mean < 50, "frame {number} differs by {mean}");
    }
}
