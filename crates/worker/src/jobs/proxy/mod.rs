//! Encodes a video or a range of it with a preset, and verifies it by decoding every frame.

mod alignment;
mod audio;
mod colour_tags;
mod encoder;
mod file;
pub mod format;
mod frame_header;
mod master;
mod pieces;
pub mod pipeline;
mod prores;
mod verify;
mod video;

use std::cell::Cell;
use std::fmt::Display;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::Gpu;
use protocol::media::FrameRange;
use protocol::media::manifest::{Manifest, Object, Proxy};
use protocol::media::probe::{Alpha, Probe, VideoTrack};
use protocol::subclip::{Clock, Method};
use protocol::worker::{FileStep, ProxyTask, Request, Task};

use self::audio::Audio;
use self::pipeline::Plan;
use self::video::EncodedVideo;
pub(crate) use self::video::install_lut;
use crate::base::pipeline::internal;
use crate::decode::elements::Error;
use crate::decode::shared_frames::FrameReceiver;
use crate::jobs::fallback;
use crate::jobs::file_pieces::Pieces;
use crate::jobs::probe;
use crate::source::frame_map;
use crate::write::output::Output;

/// Folder for temporary files.
const SCRATCH: &str = "parts";

/// Renders `task` from `input` into `output`, and reports progress.
pub(crate) fn run(
    task: &ProxyTask,
    gpu: Option<&Gpu>,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    Job::of_proxy(task, gpu).run(None, input, filename, output, progress)
}

/// Renders `task` while a ladder renders the same frames, from the ladder's `decoded` frames if given.
pub(crate) fn run_beside(
    task: &ProxyTask,
    decoded: Option<FrameReceiver>,
    input: &str,
    filename: &str,
    output: &Output,
) -> Result<Manifest, Failure> {
    let job = Job {
        // The ladder would have to wait for a slower path.
        can_fall_back: false,
        ..Job::of_proxy(task, None)
    };
    job.run(decoded, input, filename, output, &mut |_, _| ())
}

/// Encodes exactly `frames` of the source as `task` encodes a proxy, for a subclip or a pull.
pub(crate) fn render_range(
    task: &ProxyTask,
    frames: FrameRange,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    if !task.preset.is_for_ranges() {
        let reason = "a review file or a preset with overlays needs the whole video";
        return Err(Error::Preset(reason.to_owned()).into());
    }
    if frames.start >= frames.end || frames.end > task.probe.video.frames {
        return Err(internal("the range is empty or outside the video"));
    }

    let job = Job {
        task,
        frames,
        gpu: None,
        can_fall_back: true,
        stem: "clip",
    };
    let mut manifest = job.run(None, input, filename, output, progress)?;

    manifest.subclip = manifest.proxy.take().map(|proxy| proxy.object);
    manifest.method = Some(Method::Encode(task.preset.codec));
    // The decoder also reports damage in the frames that lead up to the range.
    manifest.damage.retain_mut(|damage| {
        damage.start = damage.start.max(frames.start);
        damage.end = damage.end.min(frames.end);
        damage.start < damage.end
    });
    Ok(manifest)
}

/// The frames of a source that are encoded to one file.
struct Job<'a> {
    task: &'a ProxyTask,
    frames: FrameRange,
    gpu: Option<&'a Gpu>,
    can_fall_back: bool,
    /// The start of the file's name.
    stem: &'static str,
}

impl<'a> Job<'a> {
    const fn of_proxy(task: &'a ProxyTask, gpu: Option<&'a Gpu>) -> Self {
        Self {
            task,
            frames: match task.step {
                FileStep::Video(frames) | FileStep::Audio(frames) => frames,
                FileStep::Whole | FileStep::Join => pipeline::all_frames(&task.probe),
            },
            gpu,
            // After a failure on a GPU, the node tries software first.
            can_fall_back: gpu.is_none(),
            stem: "proxy",
        }
    }

    fn run(
        &self,
        decoded: Option<FrameReceiver>,
        input: &str,
        filename: &str,
        output: &Output,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<Manifest, Failure> {
        let (can_fall_back, decoded) = (self.can_fall_back, Cell::new(decoded));
        let render = |probe: &Probe, progress: fallback::Progress<'_>| {
            let mut task = self.task.clone();
            task.probe.clone_from(probe);
            let decoded = decoded.take();
            let plan = match decoded {
                Some(_) => pipeline::plan_without_decoder(&task, self.frames)?,
                None => pipeline::plan(&task, self.frames, self.gpu)?,
            };
            render(&plan, decoded, self.stem, input, filename, output, progress)
        };

        let probe = &self.task.probe;
        match self.task.step {
            FileStep::Whole | FileStep::Audio(_) => {
                fallback::run(probe.clone(), can_fall_back, output, progress, render)
            }
            // A safer path would decode from the start, so the catalogue makes the file one job instead.
            FileStep::Video(_) => {
                let render = |progress: fallback::Progress<'_>| render(probe, progress);
                let manifest = fallback::run_piece(can_fall_back, output, progress, &render)?;
                let path = Some(probe.render_path());
                Ok(Manifest { path, ..manifest })
            }
            FileStep::Join => render(probe, progress),
        }
    }
}

fn render(
    task: &Plan,
    decoded: Option<FrameReceiver>,
    stem: &str,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let mut steps = Steps::new(task, progress);
    let scratch = output.subfolder(SCRATCH)?;
    let encode_video = |steps: &mut Steps<'_>| {
        let mut report = |done| steps.report(done);
        let video = video::run(task, decoded, input, filename, &scratch, &mut report)?;
        steps.end(Steps::video(task));
        check_comparison(video.index.comparison).map(|()| video)
    };
    let decode_audio = |steps: &mut Steps<'_>| {
        let audio = audio::run(task, input, &scratch, &mut || steps.tick());
        steps.end(Steps::audio(task));
        audio
    };

    let (video, audio) = match task.step {
        FileStep::Whole => (encode_video(&mut steps)?, decode_audio(&mut steps)?),
        FileStep::Join => {
            let all = Pieces::open(output)?;
            let video = pieces::read_video(task, &all)?;
            (video, pieces::read_audio(task, &all)?)
        }
        FileStep::Video(_) => {
            let manifest = pieces::write_video(task, encode_video(&mut steps)?, output)?;
            return scratch.remove().map(|()| manifest);
        }
        FileStep::Audio(_) => {
            let manifest = pieces::write_audio(&decode_audio(&mut steps)?, output)?;
            return scratch.remove().map(|()| manifest);
        }
    };

    let (object, frame_map) = write_file(task, stem, &video, &audio, &scratch, output, &mut steps)?;
    let comparison = video.index.comparison;
    drop((video, audio));
    scratch.remove()?;

    let facts = fallback::outside_attempt(|| probe_proxy(output, &object, filename))?;
    check_facts(task, &facts)?;
    Ok(Manifest {
        frames: Some(task.frames),
        proxy: Some(Proxy {
            object,
            facts,
            decoded: comparison.decoded,
            alike: comparison.alike,
            frame_map,
        }),
        ..Manifest::default()
    })
}

/// Writes the file. Also returns the source frame that each frame shows, if frames are repeated.
fn write_file(
    task: &Plan,
    stem: &str,
    video: &EncodedVideo,
    audio: &Audio,
    scratch: &Output,
    output: &Output,
    steps: &mut Steps<'_>,
) -> Result<(Object, Option<Vec<u32>>), Failure> {
    let (source, slate) = (&task.probe.video, task.slate_frames());
    let map = (repeats_frames(source) && task.is_whole()).then(|| {
        let delay_ns = source.frame_rate.frame_to_ns(slate);
        let after_slate = video.index.frames.iter().skip(usize::from(slate > 0));
        let starts = after_slate.map(|frame| frame.at_ns.saturating_sub(delay_ns));
        frame_map::map(starts, source.frame_rate, source.frames)
    });

    let mut report = |done: u64, total: u64| {
        steps.report(Steps::writing(task).saturating_mul(done) / total.max(1));
    };
    let file = file::write(
        task,
        video,
        map.as_deref(),
        audio,
        scratch,
        output,
        &mut report,
    )?;
    let object = file.finish(stem, task.preset.codec.extension())?;
    steps.end(Steps::writing(task));

    Ok((object, video.index.sources.clone().or(map)))
}

/// Whether the proxy can show an encoded frame more than once.
fn repeats_frames(video: &VideoTrack) -> bool {
    video.variable_frame_rate || video.held_frames > 0
}

/// Tracks overall progress in source frames. Each step is weighted roughly by the time it takes.
struct Steps<'a> {
    before: u64,
    /// Progress within the audio.
    ticks: u64,
    total: u64,
    report: &'a mut dyn FnMut(u64, u64),
}

impl<'a> Steps<'a> {
    fn new(task: &Plan, report: &'a mut dyn FnMut(u64, u64)) -> Self {
        let (video, audio, writing) = (Self::video(task), Self::audio(task), Self::writing(task));
        let total = match task.step {
            FileStep::Whole => video + audio + writing,
            FileStep::Video(_) => video,
            FileStep::Audio(_) => audio,
            FileStep::Join => writing,
        };
        Self {
            before: 0,
            ticks: 0,
            total,
            report,
        }
    }

    fn video(task: &Plan) -> u64 {
        task.skipped_frames() + task.encoded_frames()
    }

    /// One for each track, and one for each second of a review file's mix.
    fn audio(task: &Plan) -> u64 {
        let tracks = (task.audio.len() + task.recorded.len()) as u64;
        let ns = task.probe.video.frame_rate.frame_to_ns(task.frames.len());
        let is_mixed = task.preset.codec.is_review();
        tracks + u64::from(is_mixed) * (ns / 1_000_000_000 + 1)
    }

    /// A join only writes, so it needs finer steps to show that it isn't stalled.
    fn writing(task: &Plan) -> u64 {
        let share = if task.step == FileStep::Join { 1 } else { 16 };
        Self::video(task) / share + 1
    }

    fn report(&mut self, done: u64) {
        (self.report)(self.before.saturating_add(done), self.total);
    }

    fn tick(&mut self) {
        self.ticks += 1;
        self.report(self.ticks);
    }

    fn end(&mut self, step: u64) {
        self.before = self.before.saturating_add(step);
        self.report(0);
    }
}

/// Probes the proxy as if it were a source.
fn probe_proxy(output: &Output, object: &Object, filename: &str) -> Result<Probe, Failure> {
    probe::run(&Request {
        input: output.path(object),
        parts: Vec::new(),
        filename: filename.to_owned(),
        output: String::new(),
        task: Task::Probe,
        gpu: None,
    })
}

fn mismatch(what: impl Display) -> Result<(), Failure> {
    Err(Failure::new(
        FailureClass::Verification,
        FailureCode::ProxyMismatch,
        format!("The proxy does not match the original: {what}."),
        "",
    ))
}

/// Checks that every encoded frame decodes, and looks like the source frame at its position.
fn check_comparison(comparison: verify::Comparison) -> Result<(), Failure> {
    if comparison.decoded != comparison.encoded {
        return mismatch(format!(
            "only {} of its {} frames can be decoded",
            comparison.decoded, comparison.encoded
        ));
    }
    if comparison.alike != comparison.decoded {
        return mismatch(format!(
            "{} of its {} frames look different, starting at frame {}",
            comparison.decoded - comparison.alike,
            comparison.decoded,
            comparison.first_mismatch.unwrap_or(0),
        ));
    }
    Ok(())
}

/// Checks that the proxy has all frames, and that the metadata an NLE needs matches the original.
fn check_facts(task: &Plan, facts: &Probe) -> Result<(), Failure> {
    let source = &task.probe;
    let frames = task.frames.len() + task.slate_frames();
    if facts.video.frames != frames {
        return mismatch(format!(
            "it has {} frames instead of {frames}",
            facts.video.frames
        ));
    }
    if facts.video.coded != task.size {
        return mismatch(format!(
            "its frame size is {} instead of {}",
            facts.video.coded, task.size
        ));
    }
    if facts.video.field_order != task.format.field_order {
        return mismatch(format!(
            "its field order is {} instead of {}",
            facts.video.field_order, task.format.field_order
        ));
    }
    if master::keeps_alpha(&source.video, task.preset.codec) && facts.video.alpha == Alpha::None {
        return mismatch("it has no alpha channel");
    }
    if facts.video.frame_rate != task.probe.video.frame_rate || facts.video.variable_frame_rate {
        return mismatch(format!(
            "its frame rate is {} fps instead of {} fps",
            facts.video.frame_rate, task.probe.video.frame_rate
        ));
    }
    let found: Vec<u16> = facts.audio.iter().map(|track| track.channels).collect();
    let tracks = task.audio.iter().chain(&task.recorded);
    let mut expected: Vec<u16> = tracks.map(|track| track.channels).collect();
    if task.preset.codec.is_review() && !expected.is_empty() {
        expected = vec![crate::jobs::audio::pipeline::CHANNELS];
    }
    if found != expected {
        return mismatch(format!(
            "its audio tracks have {found:?} channels instead of {expected:?}"
        ));
    }
    let expected = task.start_timecode().map(|start| start.to_string());
    let found = Clock::of(facts).map(|clock| clock.start().to_string());
    if expected != found {
        return mismatch(format!(
            "its timecode starts at {found:?} instead of {expected:?}"
        ));
    }
    if facts.reel != source.reel {
        return mismatch(format!(
            "its reel is {:?} instead of {:?}",
            facts.reel, source.reel
        ));
    }
    Ok(())
}
