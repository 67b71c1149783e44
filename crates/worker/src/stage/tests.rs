//! Runs the element on generated frames.

use std::collections::BTreeSet;
use std::time::Duration;

use gst_video::VideoFormat;
use protocol::failure::{Failure, FailureCode};
use protocol::media::Resolution;
use protocol::media::probe::Probe;
use protocol::preset::{Lut, LutInput};
use testkit_base::probe::ProbeBuilder;
use testkit_base::samples::resolution;

use super::layout::INPUT_FORMATS;
use super::{Colours, Plan, Request};
use crate::base::pipeline::{
    Caps, Pipeline, Running, app_sink, app_source, chain, element, raw_video,
};
use crate::decode::colour::HD;

const SIZE: Resolution = resolution(48, 16);
const PIXELS: usize = 48 * 16;

fn probe() -> Probe {
    gst::init().unwrap();
    let mut probe = ProbeBuilder::new(SIZE.width, SIZE.height, 1).build();
    probe.video.colour = HD;
    probe
}

fn frames(format: &str) -> Caps {
    raw_video()
        .with("format", format)
        .size(SIZE)
        .with("framerate", (25, 1))
}

/// The first frame of `source` after the stage. `input` is the frame of an `appsrc`.
fn run(source: Pipeline, input: Option<gst::Buffer>, plan: &Plan) -> Result<gst::Buffer, Failure> {
    let running = Running::build(&chain![source, plan.after_gate(), app_sink(0, 0)])?;
    running.play()?;
    if let Some(input) = input {
        running.app_source()?.push_buffer(input).unwrap();
    }

    let sample = running.next_sample(0, Duration::from_mins(1))?;
    running.drain_bus()?;
    Ok(sample.unwrap().buffer_owned().unwrap())
}

fn process(format: &str, input: gst::Buffer, request: Request) -> Result<gst::Buffer, Failure> {
    let source = app_source().set("caps", frames(format));
    run(source.into(), Some(input), &Plan::new(&probe(), request))
}

#[test]
fn every_format_gives_the_same_colour() {
    let plan = Plan::new(&probe(), Request::new(SIZE, VideoFormat::I420));
    let packed = ["v210", "Y210", "Y410", "r210", "I420_10BE"];

    for format in INPUT_FORMATS.split(", ").chain(packed) {
        let info = gst_video::VideoFormatInfo::from_format(VideoFormat::from_string(format));
        let colorimetry = if info.is_rgb() { "sRGB" } else { "bt709" };
        let source = element("videotestsrc")
            .set("num-buffers", 1)
            .set("pattern", "solid-color")
            .set("foreground-color", 0xffbf_00bf_u32);
        let source = chain![source, frames(format).with("colorimetry", colorimetry)];

        let frame = run(source, None, &plan).expect(format);

        // The 75% magenta bar in BT.709.
        let expected = if info.is_gray() {
            [63, 128, 128]
        } else {
            [63, 193, 204]
        };
        let frame = frame.map_readable().unwrap();
        let found = [0, PIXELS, PIXELS * 5 / 4].map(|plane| frame[plane + 3]);
        let is_close = found.iter().zip(expected).all(|(a, b)| a.abs_diff(b) <= 2);
        assert!(is_close, "{format}: {found:?}");
    }
}

#[test]
fn a_frame_that_needs_no_change_is_not_copied() {
    gst::init().unwrap();
    let input = gst::Buffer::from_slice(vec![128; PIXELS * 3 / 2]);

    let output = process("I420", input.clone(), Request::new(SIZE, VideoFormat::I420));

    let address = |buffer: &gst::Buffer| buffer.map_readable().unwrap().as_ptr();
    assert_eq!(address(&output.unwrap()), address(&input));
}

#[test]
fn a_frame_that_is_too_short_fails_the_job() {
    gst::init().unwrap();
    let input = gst::Buffer::from_slice(vec![128; PIXELS]);

    let output = process("I420", input, Request::new(SIZE, VideoFormat::Y42b));

    assert_eq!(output.unwrap_err().code, FailureCode::NotDecodable);
}

/// Twelve 10-bit codes are only three 8-bit ones, and the LUT spreads them over half of its range.
#[test]
fn the_lut_of_a_review_file_gets_ten_bits() {
    gst::init().unwrap();
    let luma = (0..PIXELS).map(|at| 496 + u16::try_from(at % 48 / 4).unwrap());
    let samples = luma.chain(std::iter::repeat_n(512, PIXELS / 2));
    let input = gst::Buffer::from_slice(samples.flat_map(u16::to_le_bytes).collect::<Vec<_>>());

    // A step from black to white between the two middle points of 34.
    let points = 0..34_u32.pow(3);
    let lut = Lut {
        name: "step".to_owned(),
        size: 34,
        input: LutInput::Levels,
        table: points
            .flat_map(|at| [1, 34, 34 * 34].map(|step| u16::from(at / step % 34 > 16) * u16::MAX))
            .collect(),
    };
    let request = Request {
        colours: Colours::Review,
        lut: Some(lut),
        ..Request::new(SIZE, VideoFormat::I420)
    };

    let output = process("I420_10LE", input, request).unwrap();

    let output = output.map_readable().unwrap();
    let levels: BTreeSet<u8> = output[..48].iter().step_by(4).copied().collect();
    assert_eq!(levels.len(), 12, "{levels:?}");
}
