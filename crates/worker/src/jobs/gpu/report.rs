//! Renders sample sources on a GPU and in software, and compares the results.

use protocol::media::VideoCodec;
use std::time::Instant;

use protocol::failure::Failure;
use protocol::gpu::{Comparison, Gpu, Stages};
use protocol::media::manifest::Track;
use protocol::media::{FrameRange, Rendition, Resolution};
use protocol::worker::{LadderTask, Request, Task, Urgency};

use super::plan::LadderPlan;
use super::trial::reason;
use crate::base::pipeline::{Running, chain, element, internal, raw_video};
use crate::decode::fingerprint::Fingerprint;
use crate::jobs::ladder;
use crate::verify::frame_check;
use crate::write::fragments;
use crate::write::output::Output;

/// The rendered part of each source. It starts at a B-frame whose GOP is open, so a decoder has to
/// seek to the GOP before it; see `samples/generate.sh`.
const RENDERED: FrameRange = FrameRange { start: 25, end: 75 };
const FRAMES: u32 = 50;
const GOP_FRAMES: u32 = 25;

/// Name and MOV file of each 1080p sample source. The files are stored because not every node has an
/// HEVC encoder. The ProRes file is too large for that, and is generated.
const SOURCES: [(&str, Option<&[u8]>); 4] = [
    ("H.264", Some(include_bytes!("samples/report-h264.mov"))),
    (
        "HEVC 10-bit",
        Some(include_bytes!("samples/report-hevc.mov")),
    ),
    (
        "HEVC 10-bit HDR",
        Some(include_bytes!("samples/report-hlg.mov")),
    ),
    ("ProRes 422", None),
];

/// Compares `gpu` with software for each sample source that it has a stage for. Works in `output`,
/// and reports progress, whose total is not known.
pub(crate) fn run(
    gpu: &Gpu,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Vec<Comparison>, Failure> {
    let mut ticks = 0;
    let mut tick = || {
        ticks += 1;
        progress(ticks, ticks + 1);
    };
    let mut comparisons = Vec::new();
    for (name, stored) in SOURCES {
        let mut comparison = Comparison {
            source: name.to_owned(),
            stages: Vec::new(),
            frames: FRAMES,
            gpu_ms: 0,
            software_ms: 0,
            problem: None,
        };
        let folder = output.subfolder("sample")?;
        let result = generate(stored, &folder, &mut tick)
            .map_err(|error| format!("The sample could not be generated: {}.", reason(error)))
            .and_then(|(input, task)| {
                compare(&task, &input, gpu, &folder, &mut comparison, &mut tick)
            });
        comparison.problem = result.err();
        folder.remove()?;
        if !comparison.stages.is_empty() || comparison.problem.is_some() {
            comparisons.push(comparison);
        }
    }
    Ok(comparisons)
}

/// Writes a sample source. Returns its path and the task that renders it.
fn generate(
    stored: Option<&[u8]>,
    folder: &Output,
    tick: &mut dyn FnMut(),
) -> Result<(String, LadderTask), Failure> {
    let input = folder.path(&folder.write("source", "mov", stored.unwrap_or_default())?);
    if stored.is_none() {
        encode_prores(&input, tick)?;
    }

    let probe = crate::jobs::probe::run(&Request {
        input: input.clone(),
        parts: Vec::new(),
        filename: "sample.mov".to_owned(),
        output: String::new(),
        task: Task::Probe,
        gpu: None,
    })?;
    let renditions = [(1920, 1080, 5000), (1280, 720, 2800), (640, 360, 800)];
    let renditions = renditions.map(|(width, height, video_kbps)| Rendition {
        name: format!("{height}p"),
        resolution: Resolution { width, height },
        video_kbps,
        skipped: 0,
        codec: VideoCodec::H264,
    });
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let task = LadderTask {
        probe,
        frames: RENDERED,
        renditions: renditions.into(),
        kept: None,
        cuts: Vec::new(),
        first_segment: 0,
        keys: Vec::new(),
        gop_frames: GOP_FRAMES,
        segment_frames: GOP_FRAMES,
        threads: u16::try_from(cores).unwrap_or(u16::MAX),
        cells: None,
        by_index: true,
        urgency: Urgency::Background,
        proxy: None,
    };
    Ok((input, task))
}

fn encode_prores(path: &str, tick: &mut dyn FnMut()) -> Result<(), Failure> {
    let source = element("videotestsrc")
        .set("num-buffers", RENDERED.end)
        .set("pattern", "smpte75")
        .set("horizontal-speed", 48);
    let frames = raw_video()
        .with("format", "I422_10LE")
        .with("width", 1920)
        .with("height", 1080)
        .with("framerate", (25, 1))
        .with("colorimetry", "bt709");
    let file = element("filesink").set("location", path);

    let running = Running::build(&chain![source, frames, "avenc_prores", "qtmux", file])?;
    running.run(|| {
        tick();
        true
    })?;
    Ok(())
}

/// Renders `task` in both ways, and records the stages and times in `comparison`.
fn compare(
    task: &LadderTask,
    input: &str,
    gpu: &Gpu,
    folder: &Output,
    comparison: &mut Comparison,
    tick: &mut dyn FnMut(),
) -> Result<(), String> {
    comparison.stages = stage_names(LadderPlan::new(task, &task.renditions, gpu).stages());
    if comparison.stages.is_empty() {
        return Ok(());
    }

    let mut render = |gpu: Option<&Gpu>, name: &str, ms: &mut u64| {
        let mut run = || {
            let output = folder.subfolder(name)?;
            let began = Instant::now();
            let manifest = ladder::run(task, gpu, None, input, &output, &mut |_, _| tick())?;
            *ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
            let tracks = manifest.tracks.iter();
            tracks
                .map(|track| frames(track, &output))
                .collect::<Result<Vec<_>, Failure>>()
        };
        run().map_err(|error| format!("{name} rendering failed: {}.", reason(error)))
    };
    let expected = render(None, "Software", &mut comparison.software_ms)?;
    let found = render(Some(gpu), "GPU", &mut comparison.gpu_ms)?;
    for ((rendition, expected), found) in task.renditions.iter().zip(expected).zip(found) {
        let name = &rendition.name;
        if found.len() != expected.len() {
            return Err(format!(
                "The {name} rendition has {} of {} frames.",
                found.len(),
                expected.len()
            ));
        }
        let differs = |(a, b): (&[Fingerprint; 3], &[Fingerprint; 3])| {
            a.iter().zip(b).any(|(a, b)| !a.is_similar_to(b))
        };
        if let Some(frame) = found.iter().zip(&expected).position(differs) {
            return Err(format!(
                "Frame {frame} of the {name} rendition differs from software rendering."
            ));
        }
    }
    Ok(())
}

/// Fingerprints of all frames of `track`. Each segment is decoded on its own.
fn frames(track: &Track, output: &Output) -> Result<Vec<[Fingerprint; 3]>, Failure> {
    let avcc = frame_check::parameter_sets(&output.path(&track.init))?;
    let (sender, receiver) = std::sync::mpsc::channel();
    for segment in &track.segments {
        let samples = fragments::samples(&output.read(&segment.object)?);
        let samples = samples.map_err(|error| internal(&error.to_string()))?;
        let sender = sender.clone();
        frame_check::decode_each("h264", &avcc, samples, move |sample| {
            sender.send(Fingerprint::of_components(sample)?).ok()
        })?;
    }
    Ok(receiver.try_iter().collect())
}

fn stage_names(stages: Stages) -> Vec<String> {
    let all = [
        ("decode", stages.decode),
        ("deinterlace", stages.deinterlace),
        ("scale", stages.scale),
        ("rotate", stages.rotate),
        ("encode", stages.sessions > 0),
    ];
    let used = all.into_iter().filter(|(_, is_used)| *is_used);
    used.map(|(name, _)| name.to_owned()).collect()
}
