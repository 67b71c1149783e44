//! Creates an edit proxy or a review file, and verifies it by decoding every frame.

mod encoder;
mod file;
pub mod pipeline;
mod prores;
mod verify;
mod video;

use protocol::failure::{Failure, FailureClass};
use protocol::gpu::Gpu;
use protocol::media::FrameRange;
use protocol::media::manifest::{Manifest, Object, Proxy};
use protocol::media::probe::{Probe, VideoTrack};
use protocol::subclip::Clock;
use protocol::worker::{ProxyTask, Request, Task};

use self::file::Audio;
use self::pipeline::Plan;
pub(crate) use self::video::install_lut;
use super::input::Input;
use super::output::Output;
use super::probe;
use crate::audio::file_tracks::{ExportAudio, Part, sample_at};
use crate::audio::pipeline::SAMPLE_RATE;
use crate::audio::stereo_file::StereoTrack;
use crate::fallback;
use crate::video::frame_map;

/// Folder for temporary files.
const SCRATCH: &str = "parts";

/// Renders `task` from `input` into `output`, and reports progress.
pub(super) fn run(
    task: &ProxyTask,
    gpu: Option<&Gpu>,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    // After a failure on a GPU, the node tries software first.
    let (probe, can_fall_back) = (task.probe.clone(), gpu.is_none());
    fallback::run(probe, can_fall_back, output, progress, |probe, progress| {
        let mut task = task.clone();
        task.probe.clone_from(probe);
        let plan = pipeline::plan(&task, gpu)?;
        render(&plan, input, filename, output, progress)
    })
}

fn render(
    task: &Plan,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let mut steps = Steps::new(task, progress);
    let scratch = output.subfolder(SCRATCH)?;
    let encoded = video::run(task, input, filename, &scratch, &mut |done| {
        steps.report(done);
    })?;
    steps.end(Steps::video(task));
    let source = &task.probe.video;
    let slate = task.preset.slate_frames();
    let after_slate = &encoded.frames[usize::from(slate > 0)..];
    let map = repeats_frames(source).then(|| {
        let delay_ns = source.frame_rate.frame_to_ns(slate);
        let starts = after_slate
            .iter()
            .map(|frame| frame.at_ns.saturating_sub(delay_ns));
        frame_map::map(starts, source.frame_rate, source.frames)
    });
    let shown = map.as_ref().map_or(after_slate.len(), Vec::len) as u64;
    let part = Part {
        frames: FrameRange {
            start: 0,
            end: shown,
        },
        rate: task.probe.video.frame_rate,
    };
    let mut audio = ExportAudio::default();
    for track in &task.audio {
        audio.add(track, Input::new(input, &task.probe), 0, part, &scratch)?;
        steps.end(Steps::audio(task));
    }
    if let Some(recording) = &task.recording {
        let input = Input::new(&recording.input, &recording.probe);
        for track in &task.recorded {
            audio.add(track, input, recording.start_ns, part, &scratch)?;
            steps.end(Steps::audio(task));
        }
    }
    let stereo = (task.preset.codec.is_review() && audio.samples().next().is_some()).then(|| {
        let silence = sample_at(slate, part.rate, SAMPLE_RATE);
        let (_, length) = part.samples(SAMPLE_RATE);
        let recording = task.recording.as_ref().filter(|_| task.audio.is_empty());
        let probe = recording.map_or(&task.probe, |recording| &recording.probe);
        let tick = &mut || steps.report(0);
        StereoTrack::encode(probe, &audio, silence, length, &scratch, tick)
    });
    let stereo = stereo.transpose()?;
    let object = file::write(
        task,
        &encoded,
        map.as_deref(),
        stereo.as_ref().map_or(Audio::Tracks(&audio), Audio::Stereo),
        &scratch,
        output,
        &mut |done, total| {
            steps.report(Steps::writing(task).saturating_mul(done) / total.max(1));
        },
    )?;
    steps.end(Steps::writing(task));
    let comparison = encoded.comparison;
    let map = encoded.sources.clone().or(map);
    drop((encoded, audio, stereo));
    scratch.remove()?;
    let facts = fallback::outside_attempt(|| probe_proxy(output, &object, filename))?;
    check_facts(task, &facts, comparison, shown + slate)?;
    Ok(Manifest {
        frames: Some(FrameRange {
            start: 0,
            end: task.probe.video.frames,
        }),
        proxy: Some(Proxy {
            object,
            facts,
            decoded: comparison.decoded,
            alike: comparison.alike,
            frame_map: map,
        }),
        ..Manifest::default()
    })
}

/// Whether the proxy can show an encoded frame more than once.
fn repeats_frames(video: &VideoTrack) -> bool {
    video.variable_frame_rate || video.held_frames > 0
}

/// Tracks overall progress in source frames. Each step is weighted roughly by the time it takes.
struct Steps<'a> {
    before: u64,
    total: u64,
    report: &'a mut dyn FnMut(u64, u64),
}

impl<'a> Steps<'a> {
    fn new(task: &Plan, report: &'a mut dyn FnMut(u64, u64)) -> Self {
        let tracks = (task.audio.len() + task.recorded.len()) as u64;
        let audio = Self::audio(task).saturating_mul(tracks);
        Self {
            before: 0,
            total: Self::video(task) + audio + Self::writing(task),
            report,
        }
    }

    fn video(task: &Plan) -> u64 {
        task.preset.encoded_frames(&task.probe)
    }

    fn audio(task: &Plan) -> u64 {
        Self::video(task) / 32 + 1
    }

    fn writing(task: &Plan) -> u64 {
        Self::video(task) / 16 + 1
    }

    fn report(&mut self, done: u64) {
        (self.report)(self.before.saturating_add(done), self.total);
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

/// Checks that every frame of the proxy is at the right position, and that the metadata an NLE
/// needs matches the original.
fn check_facts(
    task: &Plan,
    facts: &Probe,
    comparison: verify::Comparison,
    frames: u64,
) -> Result<(), Failure> {
    let mismatch = |what: String| {
        Err(Failure::new(
            FailureClass::Verification,
            "proxy_mismatch",
            format!("The proxy does not match the original: {what}."),
            "",
        ))
    };
    let source = &task.probe;
    if facts.video.frames != frames {
        return mismatch(format!(
            "it has {} frames instead of {frames}",
            facts.video.frames
        ));
    }
    let encoded = if repeats_frames(&source.video) {
        comparison.encoded
    } else {
        frames
    };
    if comparison.decoded != encoded {
        return mismatch(format!(
            "only {} of its {encoded} frames can be decoded",
            comparison.decoded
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
    if facts.video.coded != task.size {
        return mismatch(format!(
            "its frame size is {} instead of {}",
            facts.video.coded, task.size
        ));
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
        expected = vec![crate::audio::pipeline::CHANNELS];
    }
    if found != expected {
        return mismatch(format!(
            "its audio tracks have {found:?} channels instead of {expected:?}"
        ));
    }
    let expected = task
        .preset
        .start_timecode(source)
        .map(|start| start.to_string());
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
