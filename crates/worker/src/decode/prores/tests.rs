//! Compares the element with `avdec_prores`.

use gst_video::{VideoFormat, VideoInfo};
use prores::{Encoder, Format, Profile, Samples, Scan};
use testkit_base::probe::ProbeBuilder;

use super::*;
use crate::base::pipeline::{self, Pipeline, Running, app_sink, app_source, chain, raw_video};
use crate::decode::decoder_errors;

/// The size is not a multiple of 16, and has slices of 8, 4 and 1 macroblocks.
const FORMAT: Format = Format {
    profile: Profile::Hq,
    width: 200,
    height: 88,
    scan: Scan::Progressive,
    colour: [1, 1, 1],
    pixel_aspect: (1, 1),
    depth: 8,
    alpha_depth: None,
};
const CAPS: &str = "video/x-prores,width=200,height=88,framerate=25/1";

fn video() -> VideoTrack {
    let mut video = ProbeBuilder::new(200, 88, 1).build().video;
    video.codec = "prores".to_owned();
    video.chroma = "4:2:2".to_owned();
    video
}

fn half() -> Pipeline {
    element(Some(video().coded), 3).into()
}

fn libavcodec() -> Pipeline {
    pipeline::element("avdec_prores")
        .set("max-threads", 1)
        .into()
}

/// Follows any `decoder` with the elements that bring its output to the same size and format.
fn to_half(decoder: Pipeline) -> Pipeline {
    let size = Resolution {
        width: 100,
        height: 44,
    };
    chain![
        decoder,
        // Jobs follow the probe's field order and colours, whatever a frame's header says.
        pipeline::retag(
            raw_video()
                .with("interlace-mode", "progressive")
                .with("colorimetry", "bt709")
        ),
        pipeline::element("videoconvert").set("dither", "none"),
        pipeline::element("videoscale").set("method", "catrom"),
        raw_video().with("format", VideoFormat::I420).size(size),
    ]
}

/// Runs `frames` through `elements` at 25 fps, and returns all output.
fn run(caps: &str, frames: &[Vec<u8>], elements: Pipeline) -> Vec<gst::Sample> {
    gst::init().unwrap();
    let sink = app_sink(0, 0).set("wait-on-eos", false);
    let running = Running::build(&chain![app_source(), elements, sink]).unwrap();
    let source = running.app_source().unwrap();
    source.set_caps(Some(&caps.parse().unwrap()));
    running.play().unwrap();

    for (number, frame) in (0..).zip(frames) {
        let mut buffer = gst::Buffer::from_slice(frame.clone());
        buffer
            .make_mut()
            .set_pts(gst::ClockTime::from_mseconds(number * 40));
        source.push_buffer(buffer).unwrap();
    }
    source.end_of_stream().unwrap();
    while !running.poll_bus().unwrap() {}

    let sink = running.sink(0).unwrap();
    std::iter::from_fn(|| sink.pull_sample().ok()).collect()
}

fn bytes(sample: &gst::Sample) -> Vec<u8> {
    sample.buffer().unwrap().map_readable().unwrap().to_vec()
}

fn info(sample: &gst::Sample) -> VideoInfo {
    VideoInfo::from_caps(sample.caps().unwrap()).unwrap()
}

/// Coloured waves.
fn waves(plane: usize, x: u16, y: u16) -> u16 {
    let (across, down) = [(9, 7), (2, 3), (3, 1), (0, 0)][plane];
    48 + ((x * across + y * down) % 320).abs_diff(160)
}

/// Diagonal stripes with a period of five pixels.
fn stripes(_plane: usize, x: u16, y: u16) -> u16 {
    [40, 40, 128, 210, 210][usize::from(x + y) % 5]
}

fn encoded(format: Format, pattern: fn(usize, u16, u16) -> u16) -> Vec<u8> {
    let planes = [0, 1, 2, 3].map(|plane| -> Vec<u8> {
        let line = |y| (0..format.width).flat_map(move |x| pattern(plane, x, y).to_le_bytes());
        (0..format.height).flat_map(line).collect()
    });
    let stride = usize::from(format.width) * 2;
    let samples = planes.each_ref().map(|bytes| Samples { bytes, stride });
    Encoder::new(format).encode(&samples).unwrap()
}

fn assert_similar(found: &gst::Sample, expected: &gst::Sample, case: &str) {
    assert_eq!(
        found.buffer().unwrap().pts(),
        expected.buffer().unwrap().pts(),
        "{case}"
    );
    let (found, expected) = (bytes(found), bytes(expected));
    // Chroma lines are padded from 50 to 52 bytes.
    let is_visible = |at: &usize| at.checked_sub(100 * 44).is_none_or(|at| at % 52 < 50);
    let errors = (0..expected.len())
        .filter(is_visible)
        .map(|at| found[at].abs_diff(expected[at]));
    let squares: usize = errors.map(|error| usize::from(error).pow(2)).sum();
    // A shift of half a source pixel would give more than 8.
    assert!(
        squares < 3 * expected.len(),
        "{case}: {}",
        squares / expected.len()
    );
}

#[test]
fn every_kind_of_frame_matches_libavcodec() {
    let full_chroma = Format {
        profile: Profile::P4444,
        ..FORMAT
    };
    let alpha = Format {
        alpha_depth: Some(8),
        ..full_chroma
    };
    let fields = Format {
        scan: Scan::TopFieldFirst,
        ..FORMAT
    };
    let wider = Format {
        width: 400,
        ..FORMAT
    };
    let cases = [
        (encoded(FORMAT, waves), VideoFormat::I42210le, 100),
        (encoded(FORMAT, stripes), VideoFormat::I42210le, 200),
        (encoded(full_chroma, waves), VideoFormat::Y44412le, 100),
        (encoded(fields, waves), VideoFormat::I42210le, 200),
        (encoded(alpha, waves), VideoFormat::Y44412le, 100),
        (encoded(wider, waves), VideoFormat::I42210le, 400),
    ];

    let frames = cases.clone().map(|(frame, ..)| frame);
    let decoded = run(CAPS, &frames, half());
    let found = run(CAPS, &frames, to_half(half()));
    let expected = run(CAPS, &frames, to_half(libavcodec()));

    for (number, (_, format, width)) in cases.into_iter().enumerate() {
        let info = info(&decoded[number]);
        assert_eq!(
            (info.format(), info.width()),
            (format, width),
            "frame {number}"
        );
        assert_similar(
            &found[number],
            &expected[number],
            &format!("frame {number}"),
        );
    }
}

#[test]
fn damage_is_reported_and_the_next_frame_is_intact() {
    let good = encoded(FORMAT, waves);
    let mut bad_slice = good.clone();
    bad_slice[good.len() - 400..].fill(0xff);
    let truncated = good[..good.len() - 1].to_vec();

    for (damaged, count) in [(bad_slice, 3), (truncated, 2), (vec![7; 100], 2)] {
        let frames = [good.clone(), damaged, good.clone()];
        let errors = decoder_errors::count();
        let found = run(CAPS, &frames, to_half(half()));
        assert!(decoder_errors::count() > errors);

        let expected = run(CAPS, &frames, to_half(libavcodec()));
        assert_eq!((found.len(), expected.len()), (count, count));
        assert_similar(&found[count - 1], &expected[count - 1], "the last frame");
    }
}

#[test]
fn tags_are_those_of_libavcodec() {
    let frames = [encoded(FORMAT, waves)];

    for container in ["", ",pixel-aspect-ratio=4/3"] {
        let tags = |decoder: Pipeline| {
            let sample = run(&format!("{CAPS}{container}"), &frames, decoder).remove(0);
            let fields = sample.caps().unwrap().structure(0).unwrap();
            // `VideoInfo` guesses a siting, but the frame stage uses only one that the caps state.
            let site = fields.get::<String>("chroma-site").ok();
            let info = info(&sample);
            (site, info.par(), info.fps(), info.interlace_mode())
        };
        assert_eq!(tags(half()), tags(libavcodec()), "{container}");
    }
}

#[test]
fn only_progressive_prores_of_twice_the_output_size_is_halved() {
    let size = |width, height| Resolution { width, height };
    let with = |change: fn(&mut VideoTrack), largest| {
        let mut video = video();
        change(&mut video);
        half_size(&video, largest)
    };
    let half = size(100, 44);
    assert_eq!(with(|_| (), half), Some(half));
    assert_eq!(with(|_| (), size(102, 44)), None);
    assert_eq!(with(|_| (), size(100, 46)), None);
    assert_eq!(
        with(|video| video.rotation = 270, size(44, 100)),
        Some(half)
    );
    assert_eq!(with(|video| video.rotation = 90, half), None);
    assert_eq!(with(|video| video.coded.width = 201, half), None);
    assert_eq!(
        with(|video| video.field_order = "tff".to_owned(), half),
        None
    );
    assert_eq!(with(|video| video.codec = "dnxhd".to_owned(), half), None);
}
