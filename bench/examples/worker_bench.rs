//! Runs one media worker task in this process and prints its timings as JSON.
//!
//! - `worker_bench stills FILE`: posters in three sizes, each as JPEG and as WebP
//! - `worker_bench ladder FILE`: a ladder with one small rendition
//! - `worker_bench cells FILE`: the same ladder with its scrubbing thumbnails
//! - `worker_bench full FILE`: the default ladder of a 16:9 video, with its scrubbing thumbnails
//! - `worker_bench requested FILE`: the first GOP in 1080p, as for a viewer who is waiting for it
//!
//! The rendered files are kept if a third argument names an empty folder.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, bail};
use media::verify;
use protocol::media::VideoCodec;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition, Resolution};
use protocol::worker::{LadderTask, Output, Request, StillsTask, Task, Urgency};

/// Width, height and kbit/s of the default renditions.
const LADDER: [(u32, u32, u32); 4] = [
    (1920, 1080, 5000),
    (1280, 720, 2800),
    (852, 480, 1500),
    (640, 360, 800),
];
/// Maximum keyframe interval.
const GOP_MS: u64 = 2000;
const SEGMENT_MS: u64 = 4000;

fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let (Some(what), Some(file)) = (arguments.next(), arguments.next()) else {
        bail!("usage: worker_bench stills|ladder|cells|full|requested FILE [FOLDER]");
    };
    let temporary = tempfile::tempdir()?;
    let folder = arguments.next();
    let folder = folder.map_or_else(|| temporary.path().to_owned(), PathBuf::from);
    let began = Instant::now();
    gst::init()?;
    let loaded = began.elapsed();
    let file = Path::new(&file).canonicalize()?;
    let mut request = Request {
        input: file.to_string_lossy().into_owned(),
        parts: Vec::new(),
        filename: "bench.mp4".to_owned(),
        output: folder.to_string_lossy().into_owned(),
        task: Task::Probe,
        gpu: None,
    };
    let Output::Probe(probe) = render(&request)? else {
        bail!("the probe found nothing");
    };
    request.task = task(&what, &probe);
    let (began, before) = (Instant::now(), processor());
    render(&request)?;
    let (took, after) = (began.elapsed(), processor());
    verify::unit(&folder, &request.task)?;
    #[expect(clippy::print_stdout, reason = "this is what it is for")]
    {
        println!(
            "{{\"wall_ms\":{},\"processor_ms\":{},\"load_ms\":{}}}",
            took.as_millis(),
            after - before,
            loaded.as_millis()
        );
    }
    Ok(())
}

fn render(request: &Request) -> anyhow::Result<Output> {
    worker::render(request, &mut |_| ())
        .map_err(|failure| anyhow::anyhow!("{} {}", failure.message, failure.detail))
}

fn task(what: &str, probe: &Probe) -> Task {
    if what == "stills" {
        return Task::Stills(StillsTask {
            probe: probe.clone(),
            widths: vec![320, 640, 1280],
        });
    }
    let rate = probe.video.frame_rate;
    let in_ms = |ms| u32::try_from(rate.frames_in_ms(ms)).unwrap_or(u32::MAX);
    let sizes = match what {
        "full" => &LADDER[..],
        "requested" => &LADDER[..1],
        _ => &LADDER[LADDER.len() - 1..],
    };
    let rendition = |&(width, height, video_kbps): &(u32, u32, u32)| Rendition {
        name: format!("{height}p"),
        resolution: Resolution { width, height },
        video_kbps,
        skipped: 0,
        codec: VideoCodec::H264,
    };
    let renditions = sizes.iter().map(rendition).collect();
    let gop_frames = in_ms(GOP_MS);
    let mut task = LadderTask {
        probe: probe.clone(),
        frames: FrameRange {
            start: 0,
            end: probe.video.frames,
        },
        renditions,
        kept: None,
        cuts: Vec::new(),
        first_segment: 0,
        keys: Vec::new(),
        gop_frames,
        segment_frames: in_ms(SEGMENT_MS),
        threads: 2,
        cells: (what != "ladder").then(|| worker::jobs::thumbnails::sprites::pipeline::plan(probe)),
        by_index: false,
        proxy: None,
        urgency: Urgency::Background,
    };
    if what == "requested" {
        task.frames.end = task.frames.end.min(gop_frames.into());
        (task.cuts, task.keys) = (vec![0], vec![0]);
        (task.cells, task.by_index, task.urgency) = (None, true, Urgency::Requested);
    }
    Task::Ladder(task)
}

/// Processor time of this process, in milliseconds.
fn processor() -> u64 {
    let text = std::fs::read_to_string("/proc/self/stat").context("no /proc");
    let ticks = text.ok().and_then(|text| {
        let (_, rest) = text.rsplit_once(") ")?;
        let mut fields = rest.split(' ').skip(11);
        let user: u64 = fields.next()?.parse().ok()?;
        let system: u64 = fields.next()?.parse().ok()?;
        Some(user + system)
    });
    ticks.unwrap_or(0) * 10
}
