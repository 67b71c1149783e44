//! Compares the element with `avdec_prores`, on frames from libavcodec's encoders.

use gst_video::VideoFormat;
use testkit_base::probe::ProbeBuilder;

use super::*;

/// Not a multiple of 16, and with slices of 8, 4 and 1 macroblocks.
const SIZE: (u32, u32) = (200, 88);
const CAPS: &str = "video/x-prores,width=200,height=88,framerate=25/1";
const KS: &str = "avenc_prores_ks";

fn video() -> VideoTrack {
    let mut video = ProbeBuilder::new(SIZE.0, SIZE.1, 1).build().video;
    video.codec = "prores".to_owned();
    video.chroma = "4:2:2".to_owned();
    video
}

fn half(format: VideoFormat) -> String {
    element(&video(), format, 3)
}

/// Runs `frames` through `elements` at 25 fps, and returns all output.
fn run(caps: &str, frames: &[Vec<u8>], elements: &str) -> Vec<gst::Sample> {
    gst::init().unwrap();
    register().unwrap();
    let text = format!(
        "appsrc name=in format=time caps=\"{caps}\" ! {elements} ! appsink name=out sync=false wait-on-eos=false"
    );
    let pipeline: gst::Pipeline = gst::parse::launch(&text).unwrap().downcast().unwrap();
    let source: gst_app::AppSrc = pipeline.by_name("in").unwrap().downcast().unwrap();
    let sink: gst_app::AppSink = pipeline.by_name("out").unwrap().downcast().unwrap();
    pipeline.set_state(gst::State::Playing).unwrap();
    for (number, frame) in (0..).zip(frames) {
        let mut buffer = gst::Buffer::from_slice(frame.clone());
        buffer
            .make_mut()
            .set_pts(gst::ClockTime::from_mseconds(number * 40));
        source.push_buffer(buffer).unwrap();
    }
    source.end_of_stream().unwrap();
    let ends = [gst::MessageType::Eos, gst::MessageType::Error];
    let end = pipeline
        .bus()
        .unwrap()
        .timed_pop_filtered(gst::ClockTime::from_seconds(60), &ends);
    assert_eq!(
        end.as_ref().map(|end| end.type_()),
        Some(ends[0]),
        "{end:?}"
    );
    let samples = std::iter::from_fn(|| sink.pull_sample().ok()).collect();
    pipeline.set_state(gst::State::Null).unwrap();
    samples
}

fn bytes(sample: &gst::Sample) -> Vec<u8> {
    sample.buffer().unwrap().map_readable().unwrap().to_vec()
}

/// A frame of coloured waves, converted to `format` and encoded.
fn encoded(format: &str, encoder: &str) -> Vec<u8> {
    let wave = |at: u32| u8::try_from(48 + (at % 320).abs_diff(160)).unwrap();
    let plane = |(across, down)| {
        (0..SIZE.0 * SIZE.1).map(move |at| wave(at % SIZE.0 * across + at / SIZE.0 * down))
    };
    let image = [(9, 7), (2, 3), (3, 1)]
        .into_iter()
        .flat_map(plane)
        .collect();
    let caps = CAPS.replace("x-prores", "x-raw,format=Y444");
    let elements = format!("videoconvert ! video/x-raw,format={format} ! {encoder}");
    bytes(&run(&caps, &[image], &elements)[0])
}

/// Elements that bring the output of any decoder to the same size and format.
const TO_HALF: &str = "videoconvert dither=none ! videoscale method=catrom ! video/x-raw,format=I420,width=100,height=44";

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
fn every_profile_matches_libavcodec() {
    let cases = [
        ("I422_10LE", "avenc_prores".to_owned()),
        ("Y444_10LE", "avenc_prores".to_owned()),
        ("I422_10LE", format!("{KS} profile=proxy")),
        ("I422_10LE", format!("{KS} profile=lt mbs-per-slice=2")),
        (
            "I422_10LE",
            format!("{KS} profile=standard quant-mat=proxy"),
        ),
        ("I422_10LE", format!("{KS} profile=hq")),
        ("Y444_10LE", format!("{KS} profile=4")),
        ("Y444_10LE", format!("{KS} profile=5 mbs-per-slice=1")),
    ];
    for (source, encoder) in cases {
        let frames = [encoded(source, &encoder)];
        let expected = run(CAPS, &frames, &format!("avdec_prores ! {TO_HALF}"));
        for format in [
            VideoFormat::I420,
            VideoFormat::Y42b,
            VideoFormat::I42010le,
            VideoFormat::I42210le,
        ] {
            // The caps filter would reject the output of the fallback.
            let elements = format!(
                "{} ! video/x-raw,format={format},width=100 ! {TO_HALF}",
                half(format)
            );
            let case = format!("{source} {encoder} to {format}");
            assert_similar(&run(CAPS, &frames, &elements)[0], &expected[0], &case);
        }
    }
}

#[test]
fn unsupported_and_damaged_frames_come_out_as_from_libavcodec() {
    let good = encoded("I422_10LE", KS);
    let alpha = encoded("A444_10LE", KS);
    let interlaced = encoded("I422_10LE", &format!("{KS} flags=ildct"));
    let mut bad_slice = good.clone();
    let end = bad_slice.len();
    bad_slice[end - 400..].fill(0xff);
    let bad_header = vec![7; 100];
    let frames = [
        &alpha,
        &good,
        &interlaced,
        &good,
        &bad_header,
        &good,
        &bad_slice,
        &good,
    ]
    .map(Vec::clone);

    let width = |sample: &gst::Sample| {
        sample
            .caps()
            .unwrap()
            .structure(0)
            .unwrap()
            .get::<i32>("width")
            .unwrap()
    };
    let decoder = half(VideoFormat::I420);
    let widths: Vec<i32> = run(CAPS, &frames, &decoder).iter().map(width).collect();
    assert_eq!(widths, [200, 100, 200, 100, 100, 200, 100]);

    let expected = run(
        CAPS,
        &frames,
        &format!("avdec_prores max-threads=1 ! {TO_HALF}"),
    );
    let found = run(CAPS, &frames, &format!("{decoder} ! {TO_HALF}"));
    assert_eq!(found.len(), expected.len());
    // The damaged slices of frame 5 show whatever the buffer contained.
    for number in [0, 1, 2, 3, 4, 6] {
        assert_similar(
            &found[number],
            &expected[number],
            &format!("frame {number}"),
        );
    }
}

#[test]
fn very_detailed_frames_are_decoded_in_full() {
    // Diagonal stripes with a period of five pixels.
    let image =
        (0..SIZE.0 * SIZE.1 * 3).map(|at| [40, 40, 128, 210, 210][(at + at / SIZE.0) as usize % 5]);
    let caps = CAPS.replace("x-prores", "x-raw,format=Y444");
    let frames = [bytes(
        &run(&caps, &[image.collect()], &format!("videoconvert ! {KS}"))[0],
    )];
    let output = run(CAPS, &frames, &half(VideoFormat::I420));
    let info = gst_video::VideoInfo::from_caps(output[0].caps().unwrap()).unwrap();
    assert_eq!((info.width(), info.height()), SIZE);
}

/// In GStreamer 1.26, `avdec_prores` replaces the header's colours with defaults, so it is the
/// reference only for the other tags.
#[test]
fn tags_come_from_the_container_and_then_the_frame_header() {
    let mut frame = encoded("I422_10LE", KS);
    for (container, header, expected) in [
        ("", [1, 1, 1], "bt709"),
        ("", [2, 2, 2], "2:0:0:0"),
        (",pixel-aspect-ratio=4/3", [9, 16, 9], "bt2100-pq"),
        (",colorimetry=bt601", [9, 18, 9], "bt601"),
        (",colorimetry=(string)0:3:0:0", [9, 18, 9], "2:3:15:7"),
    ] {
        frame[22..25].copy_from_slice(&header);
        let caps = |decoder: &str| {
            let samples = run(&format!("{CAPS}{container}"), &[frame.clone()], decoder);
            samples[0].caps_owned().unwrap()
        };
        let other_tags = |caps: &gst::Caps| {
            let info = gst_video::VideoInfo::from_caps(caps).unwrap();
            (
                info.chroma_site(),
                info.par(),
                info.fps(),
                info.interlace_mode(),
            )
        };

        let own = caps(&half(VideoFormat::I42210le));
        let colorimetry: &str = own.structure(0).unwrap().get("colorimetry").unwrap();
        assert_eq!(colorimetry, expected, "{container} {header:?}");
        assert_eq!(
            other_tags(&own),
            other_tags(&caps("avdec_prores")),
            "{container} {header:?}"
        );
    }
}

#[test]
fn only_progressive_prores_of_twice_the_output_size_is_halved() {
    let size = |width, height| Resolution { width, height };
    let with = |change: fn(&mut VideoTrack), largest| {
        let mut video = video();
        change(&mut video);
        decoded_size(&video, largest)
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
