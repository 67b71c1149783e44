//! Tests AV1 renditions.
//!
//! Debian 13 has SVT-AV1. Elsewhere libaom stands in for it, which covers how the worker handles an
//! encoder's output. Without either, the tests check that the failure names the element.

use std::sync::LazyLock;

use gst::glib;
use gst::prelude::*;
use gst::subclass::ElementMetadata;
use gst::subclass::prelude::*;
use protocol::media::{FrameRange, VideoCodec};
use protocol::worker::{Encoder, Output, Task};

use super::render::{
    difference, ffmpeg, grey_frames_by, joined, ladder, probe, render, rendered, with_keyframes,
};
use crate::first_or_all;

const ELEMENT: &str = "svtav1enc";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Installed {
    Real,
    StandIn,
    Neither,
}

fn register() -> Installed {
    static INSTALLED: LazyLock<Installed> = LazyLock::new(|| {
        gst::init().expect("GStreamer is installed");
        if gst::ElementFactory::find(ELEMENT).is_some() {
            return Installed::Real;
        }
        if gst::ElementFactory::find("av1enc").is_none() {
            return Installed::Neither;
        }

        let kind = StandIn::static_type();
        gst::Element::register(None, ELEMENT, gst::Rank::NONE, kind).expect("a new name");
        Installed::StandIn
    });
    *INSTALLED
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
            let names = ["preset", "crf", "intra-period-length"];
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
    let has_av1 = register() != Installed::Neither;
    let trial = Task::Hardware { gpus: false };
    let found = render(std::path::Path::new("/"), std::path::Path::new("/"), trial);
    let Ok(Output::Hardware {
        software,
        failures,
        missing_elements,
        ..
    }) = found
    else {
        panic!("{found:?}");
    };

    assert!(failures.is_empty(), "{failures:?}");
    assert!(software.contains(&Encoder::X264));
    assert_eq!(software.contains(&Encoder::SvtAv1), has_av1);
    assert_eq!(
        missing_elements.iter().any(|name| name == "av1dec"),
        gst::ElementFactory::find("av1dec").is_none()
    );
}

#[test]
fn svt_av1_follows_irregular_cuts_and_the_bit_rate() {
    if register() != Installed::Real {
        return;
    }

    let cases = [
        ("a.mp4", "libx264 -preset ultrafast"),
        ("a.mov", "prores"),
        ("a.mkv", "mjpeg -q:v 2"),
    ];
    for (name, codec) in first_or_all(1, cases) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let input = folder.path().join(name);
        let noise = "testsrc2=s=320x180:r=25:d=4,noise=alls=30:allf=t";
        ffmpeg(
            &["-f", "lavfi", "-i", noise],
            &format!("-c:v {codec}"),
            &input,
        );
        let source = probe(&input).expect("readable");

        let mut task = ladder(&source, FrameRange { start: 0, end: 100 });
        task.renditions.truncate(1);
        task.renditions[0].codec = VideoCodec::Av1;
        task.renditions[0].video_kbps = 300;
        task.cuts = vec![0, 20, 53, 70];
        task.keys = task.cuts.clone();
        let output = folder.path().join("output");
        let manifest = rendered(&input, &output, &Task::Ladder(task)).expect(name);

        let segments = &manifest.tracks[0].segments;
        let frames: Vec<_> = segments.iter().map(|segment| segment.frames).collect();
        assert_eq!(frames, [20, 33, 17, 30], "{name}");
        let bytes: u64 = segments
            .iter()
            .map(|segment| segment.object.size_bytes)
            .sum();
        let kbps = bytes * 8 / 4000;
        assert!((200..=345).contains(&kbps), "{name}: {kbps} kbit/s");
    }
}

#[test]
fn renditions_in_av1_have_the_frames_and_cuts_of_the_others() {
    let installed = register();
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
    let result = rendered(&input, folder.path(), &Task::Ladder(task));
    if installed == Installed::Neither {
        assert_eq!(
            result.unwrap_err(),
            "missing_plugin: no element \"svtav1enc\""
        );
        return;
    }

    let manifest = result.expect("rendered");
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
