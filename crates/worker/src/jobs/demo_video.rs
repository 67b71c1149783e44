//! Generates a short demo video, so that a new library has something to play.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, anyhow, ensure};
use protocol::failure::Failure;
use protocol::media::elements::SVG;
use protocol::media::{FrameRange, FrameRate};

use crate::base::installed;
use crate::base::pipeline::{
    Element, Pipeline, Running, caps, chain, element, link_to, queue, raw_video, unlinked,
};
use crate::decode::frame_range::{self, FrameNumbering, Timing};
use crate::decode::gate;

const RATE: u32 = 25;
const SAMPLE_RATE: u32 = 48_000;
const SAMPLES_PER_BUFFER: u32 = 1024;
const TIMEOUT: Duration = Duration::from_mins(10);

/// Writes an MP4 file of about `seconds` seconds: 1080p25 with a quiet tone.
pub fn write(file: &Path, seconds: u32) -> anyhow::Result<()> {
    write_with_size(file, seconds, (1920, 1080))
}

/// Like [`write()`], with another width and height. The captions are laid out for 1080p.
pub fn write_with_size(file: &Path, seconds: u32, size: (u32, u32)) -> anyhow::Result<()> {
    gst::init().context("cannot load GStreamer")?;
    let seconds = seconds.clamp(4, 600);
    let frames = seconds * RATE / 4 * 4;
    let failed = |failure: Failure| {
        anyhow!(
            "cannot generate the demo video: {} {}",
            failure.message,
            failure.detail
        )
    };
    let running = Running::build(&description(file, frames, size)).map_err(failed)?;

    // Each scene starts at 0 in its own segment, so the gate has to give all frames continuous times.
    let timing = Timing {
        rate: FrameRate::new(RATE, 1).context("not zero")?,
        variable: false,
        frames: FrameRange {
            start: 0,
            end: frames.into(),
        },
        numbering: FrameNumbering::Arrival,
    };
    frame_range::install(&running.pad(Pipeline::GATE, "src").map_err(failed)?, timing);

    let start = Instant::now();
    running.run(|| start.elapsed() < TIMEOUT).map_err(failed)?;
    ensure!(
        start.elapsed() < TIMEOUT,
        "the demo video took longer than ten minutes"
    );
    Ok(())
}

fn description(file: &Path, frames: u32, (width, height): (u32, u32)) -> Pipeline {
    let tone = element("audiotestsrc")
        .set(
            "num-buffers",
            frames * (SAMPLE_RATE / RATE) / SAMPLES_PER_BUFFER,
        )
        .set("samplesperbuffer", SAMPLES_PER_BUFFER)
        .set("freq", 220)
        .set("volume", "0.15");
    // The queues are unlimited, because the muxer waits for both tracks while x264 fills its
    // look-ahead.
    let mut pipeline = chain![
        element("concat").named("scenes"),
        gate(),
        element("x264enc")
            .set("speed-preset", "veryfast")
            .set("bitrate", 6000)
            .set("key-int-max", 50),
        caps("video/x-h264").with("profile", "high"),
        "h264parse",
        queue(0),
        element("mp4mux").named("mux").set("faststart", true),
        element("filesink").set("location", file.to_string_lossy().into_owned()),
        unlinked(),
        tone,
        caps("audio/x-raw")
            .with("rate", SAMPLE_RATE)
            .with("channels", 2),
        "audioconvert",
        element("avenc_aac").set("bitrate", 128_000),
        "aacparse",
        queue(0),
        link_to("mux"),
    ];

    let format = raw_video()
        .with("width", width)
        .with("height", height)
        .with("framerate", (RATE, 1))
        .with("pixel-aspect-ratio", (1, 1));
    for (number, (source, text)) in (1..).zip(scenes()) {
        pipeline.push(chain![
            source.set("num-buffers", frames / 4),
            format.clone(),
            "videoconvert",
            caption(text, number),
            "videoconvert",
            raw_video()
                .with("format", "I420")
                .with("colorimetry", "bt709"),
            "queue",
            link_to("scenes"),
        ]);
    }
    pipeline
}

/// The test pattern and the caption of each scene.
fn scenes() -> [(Element, &'static str); 4] {
    let pattern = |name| element("videotestsrc").set("pattern", name);
    let pinwheel = pattern("pinwheel")
        .set("horizontal-speed", 12)
        .set("foreground-color", 0xff2b_6cb0_u32)
        .set("background-color", 0xff10_1820_u32);
    let rings = pattern("zone-plate")
        .set("kx2", 6)
        .set("ky2", 6)
        .set("kt", 9);
    let spokes = pattern("spokes").set("horizontal-speed", 8);
    let ball = pattern("ball")
        .set("motion", "sweep")
        .set("animation-mode", "frames")
        .set("flip", true);

    [
        (pinwheel, "Reelmesh"),
        (rings, "Uploaded in chunks over QUIC"),
        (spokes, "Rendered in a sandboxed worker"),
        (ball, "Played from your own origin"),
    ]
}

/// The element that draws a caption on a bar. A machine that can't draw text gets no captions.
fn caption(text: &str, number: usize) -> Option<Element> {
    if installed::has(SVG) {
        return Some(element(SVG).set("data", svg_caption(text, number)));
    }

    installed::has("textoverlay").then(|| {
        element("textoverlay")
            .set("text", format!("{text} ({number} of 4)"))
            .set("font-desc", "DejaVu Sans 56px")
            .set("auto-resize", false)
            .set("shaded-background", true)
            .set("shading-value", 210)
            .set("halignment", "left")
            .set("valignment", "bottom")
            .set("xpad", 160)
            .set("ypad", 130)
    })
}

fn svg_caption(text: &str, number: usize) -> String {
    format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 1920 1080'>\
         <rect x='110' y='850' width='1700' height='130' rx='18' fill='#0b0f14' fill-opacity='0.82'/>\
         <text x='160' y='935' font-family='DejaVu Sans' font-size='56' fill='#f2f4f7'>{text}</text>\
         <text x='1760' y='935' text-anchor='end' font-family='DejaVu Sans' font-size='40' \
         fill='#8fa3b8'>{number} of 4</text></svg>"
    )
}
