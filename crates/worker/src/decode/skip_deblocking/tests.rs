//! Tests the rewritten streams with x265 and the real decoder.

use container::mp4::splice::hevc::Hvcc;
use testkit_base::probe::ProbeBuilder;

use super::*;
use crate::base::pipeline::{Element, Running, app_sink, caps, chain, element, raw_video};

const FRAMES: usize = 13;

/// The output of `last` for a video that x265 encodes with `options`.
fn samples(options: &str, last: Element) -> Vec<gst::Sample> {
    gst::init().unwrap();
    let pattern = element("videotestsrc")
        .set("num-buffers", FRAMES as u64)
        .set("pattern", "zone-plate")
        .set("kx2", 9)
        .set("ky2", 9)
        .set("kt", 3)
        .set("kxt", 9);
    let all_options = format!("frame-threads=1:bframes=3:b-adapt=0:scenecut=0:{options}");
    let description = chain![
        pattern,
        raw_video()
            .with("format", "I420")
            .with("width", 320)
            .with("height", 256),
        element("x265enc")
            .set("option-string", all_options)
            .set("qp", 36)
            .set("log-level", "none"),
        "h265parse",
        caps("video/x-h265").with("stream-format", "hvc1"),
        last,
        app_sink(0, 0).set("wait-on-eos", false),
    ];
    let running = Running::build(&description).unwrap();
    let sink = running.sink(0).unwrap();
    running.play().unwrap();
    let next = || sink.try_pull_sample(gst::ClockTime::from_seconds(30));
    let samples: Vec<_> = std::iter::from_fn(next).take(FRAMES).collect();
    assert_eq!(samples.len(), FRAMES, "{options}");
    samples
}

fn bytes(sample: &gst::Sample) -> Vec<u8> {
    sample.buffer().unwrap().map_readable().unwrap().to_vec()
}

#[test]
fn only_non_reference_frames_change_and_only_slightly() {
    for options in [
        "sao=1",
        "sao=0:slices=2",
        "wpp=0:deblock=1,-1:temporal-mvp=0",
        "weightb=1:ref=4",
        "temporal-layers=1",
        "hash=1",
    ] {
        let exact = samples(options, element("avdec_h265"));
        let fast = samples(options, element("avdec_h265").on_build(install));
        let mut changed = Vec::new();
        for (frame, (exact, fast)) in exact.iter().zip(&fast).enumerate() {
            let (exact, fast) = (bytes(exact), bytes(fast));
            let differences = exact.iter().zip(&fast).map(|(a, b)| a.abs_diff(*b));
            let sum: usize = differences.map(usize::from).sum();
            assert!(sum < exact.len() / 2, "{options}, frame {frame}: {sum}");
            changed.extend((sum > 0).then_some(frame));
        }
        // In a pyramid of three B-frames, the odd frames are the non-reference ones.
        let is_expected = !changed.is_empty() && changed.iter().all(|frame| frame % 2 == 1);
        assert!(is_expected, "{options}: {changed:?}");
    }
}

#[test]
fn damaged_headers_cause_no_panic() {
    let samples = samples("weightb=1", element("identity"));
    let caps = samples[0].caps().unwrap();
    let hvcc = codec_data(caps).unwrap();
    let mut rewriter = rewriter_for(caps).unwrap();
    let mut frames = samples.iter().map(bytes);
    let frame = frames.find(|frame| rewriter.rewrite(frame).is_some());
    let frame = frame.unwrap();
    let flipped = |bytes: &[u8], bit: usize| {
        let mut bytes = bytes.to_vec();
        let at = bit / 8 % bytes.len();
        bytes[at] ^= 1 << (bit % 8);
        bytes
    };
    for bit in 0..1200 {
        rewriter.rewrite(&flipped(&frame, bit));
        Rewriter::new(&flipped(&hvcc, bit)).and_then(|mut damaged| damaged.rewrite(&frame));
    }
    assert_eq!(rewriter.rewrite(&frame[..frame.len() - 1]), None);
}

/// A stream's caps, its SPS and PPS, and the two slices of a non-reference frame.
fn units() -> (gst::Caps, [Vec<u8>; 4]) {
    let samples = samples("slices=2", element("identity"));
    let caps = samples[0].caps().unwrap().to_owned();
    let hvcc = Hvcc::parse(&codec_data(&caps).unwrap()).unwrap();
    let [sps, pps] = [33, 34].map(|kind| {
        let unit = hvcc.units(&[]).find(|unit| unit[0] >> 1 == kind);
        unit.unwrap().to_vec()
    });
    let mut rewriter = rewriter_for(&caps).unwrap();
    let mut frames = samples.iter().map(bytes);
    let frame = frames.find(|it| rewriter.rewrite(it).is_some()).unwrap();
    let (length, rest) = frame.split_first_chunk().unwrap();
    let (first, rest) = rest.split_at(u32::from_be_bytes(*length) as usize);
    (caps, [sps, pps, first.to_vec(), rest[4..].to_vec()])
}

fn frame(units: &[&[u8]]) -> Vec<u8> {
    let length = |unit: &[u8]| u32::try_from(unit.len()).unwrap().to_be_bytes();
    let units = units.iter().map(|unit| [&length(unit), *unit].concat());
    units.flatten().collect()
}

#[test]
fn a_frame_stays_unchanged_unless_one_pps_fits_all_its_slices() {
    let (caps, [_, pps, first, second]) = units();
    let mut rewriter = rewriter_for(&caps).unwrap();
    let mut is_rewritten = |units: &[&[u8]]| rewriter.rewrite(&frame(units)).is_some();
    assert!(is_rewritten(&[&pps, &first, &second]));
    assert!(!is_rewritten(&[&second]));
    assert!(!is_rewritten(&[&first, &second, &first, &second]));
    assert!(!is_rewritten(&[&first, &second, &pps]));
    assert!(is_rewritten(&[&first, &second]));
}

#[test]
fn rewriting_stops_if_the_decoder_may_have_other_parameter_sets() {
    let (caps, [sps, pps, first, second]) = units();
    let slices = frame(&[&first, &second]);
    let mut second_layer = pps.clone();
    second_layer[1] |= 1 << 3;
    let mut screen_content = sps;
    screen_content[3] = 9;
    for cause in [
        frame(&[&second_layer]),
        frame(&[&screen_content]),
        [&frame(&[&pps]), &slices[..9]].concat(),
    ] {
        let mut stream = Stream::default();
        // Repeated caps must not restore the parameter sets in them.
        let mut rewrite = |frame: &[u8]| {
            stream.set_caps(&caps);
            stream.rewriter.as_mut().unwrap().rewrite(frame)
        };
        assert!(rewrite(&slices).is_some());
        rewrite(&cause);
        assert_eq!(rewrite(&slices), None);
    }
}

#[test]
fn the_filter_is_skipped_only_at_half_the_size_or_less() {
    let mut video = ProbeBuilder::new(3840, 2160, 60).build().video;
    let size = |width, height| Resolution { width, height };
    assert!(!applies(&video, size(1920, 1080)));
    "hevc".clone_into(&mut video.codec);
    assert!(applies(&video, size(1920, 1080)) && !applies(&video, size(2560, 1440)));
    video.rotation = 90;
    assert!(applies(&video, size(1080, 1920)) && !applies(&video, size(1920, 1080)));
    "tff".clone_into(&mut video.field_order);
    assert!(!applies(&video, size(1080, 1920)));
}
