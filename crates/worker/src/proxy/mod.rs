//! Creates an edit proxy, and verifies it by decoding every frame.

mod effects;
mod encoder;
pub mod pipeline;
mod prores;
mod verify;
mod video;

use protocol::failure::{Failure, FailureClass};
use protocol::gpu::Gpu;
use protocol::media::FrameRange;
use protocol::media::manifest::{Manifest, Object, Proxy};
use protocol::media::probe::Probe;
use protocol::subclip::Clock;
use protocol::worker::{ProxyTask, Request, Task};

use self::pipeline::Plan;
use self::video::EncodedVideo;
use super::input::Input;
use super::output::Output;
use super::pipeline::internal;
use super::probe;
use crate::audio::file_tracks::{ExportAudio, Part};
use crate::container::mp4::cut::{Chunk, Cut, Span, TrackCut};
use crate::container::mp4::mov_tracks::{self, Coding};
use crate::container::mp4::movie::Movie;
use crate::container::mp4::write::{Brand, FileLayout, Start};
use crate::subclip::copy;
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
    let task = &pipeline::plan(task, gpu)?;
    let mut steps = Steps::new(task, progress);
    let scratch = output.subfolder(SCRATCH)?;
    let encoded = video::run(task, input, filename, &scratch, &mut |done| {
        steps.report(done);
    })?;
    steps.end(Steps::pictures(task));
    let map = task.probe.video.variable_frame_rate.then(|| {
        let starts = encoded.frames.iter().map(|frame| frame.at_ns);
        frame_map::map(starts, task.probe.video.frame_rate, task.probe.video.frames)
    });
    let shown = map.as_ref().map_or(encoded.frames.len(), Vec::len) as u64;
    let part = Part {
        frames: FrameRange {
            start: 0,
            end: shown,
        },
        rate: task.probe.video.frame_rate,
    };
    let mut sound = ExportAudio::default();
    for track in &task.sound {
        sound.add(track, Input::new(input, &task.probe), 0, part, &scratch)?;
        steps.end(Steps::sound(task));
    }
    if let Some(recording) = &task.recording {
        let input = Input::new(&recording.input, &recording.probe);
        for track in &task.recorded {
            sound.add(track, input, recording.start_ns, part, &scratch)?;
            steps.end(Steps::sound(task));
        }
    }
    let object = write(
        task,
        &encoded,
        map.as_deref(),
        &sound,
        output,
        &mut |done, total| {
            steps.report(Steps::writing(task).saturating_mul(done) / total.max(1));
        },
    )?;
    steps.end(Steps::writing(task));
    let comparison = encoded.comparison;
    drop((encoded, sound));
    scratch.remove()?;
    let facts = probe_proxy(output, &object, filename)?;
    check_facts(task, &facts, comparison, shown)?;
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

/// Tracks overall progress in source frames. Each step is weighted roughly by the time it takes.
struct Steps<'a> {
    before: u64,
    total: u64,
    report: &'a mut dyn FnMut(u64, u64),
}

impl<'a> Steps<'a> {
    fn new(task: &Plan, report: &'a mut dyn FnMut(u64, u64)) -> Self {
        let tracks = (task.sound.len() + task.recorded.len()) as u64;
        let sound = Self::sound(task).saturating_mul(tracks);
        Self {
            before: 0,
            total: Self::pictures(task) + sound + Self::writing(task),
            report,
        }
    }

    fn pictures(task: &Plan) -> u64 {
        task.probe.pictures()
    }

    fn sound(task: &Plan) -> u64 {
        Self::pictures(task) / 32 + 1
    }

    fn writing(task: &Plan) -> u64 {
        Self::pictures(task) / 16 + 1
    }

    fn report(&mut self, done: u64) {
        (self.report)(self.before.saturating_add(done), self.total);
    }

    fn end(&mut self, step: u64) {
        self.before = self.before.saturating_add(step);
        self.report(0);
    }
}

/// Writes the file: the index, the timecode, then video and audio interleaved. Reports the
/// bytes written and their total.
fn write(
    task: &Plan,
    encoded: &EncodedVideo,
    map: Option<&[u32]>,
    sound: &ExportAudio,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Object, Failure> {
    let rate = task.probe.video.frame_rate;
    let index = mov_tracks::index(
        Some(&mov_tracks::VideoDescription {
            coding: Coding::Edit(task.preset.codec),
            size: task.size,
            timescale: rate.num(),
            source: &task.probe,
            colour: encoded.colour,
            record: encoded.avcc.as_deref(),
            compression: encoded.compression,
        }),
        &sound.described(),
    );
    let to_failure = |error: &dyn std::fmt::Display| internal(&error.to_string());
    let movie = Movie::parse(&index).map_err(|error| to_failure(&error))?;
    let frames = map.map_or(encoded.frames.len(), <[u32]>::len) as u64;
    let duration = frames * u64::from(rate.den());
    let mut files = vec![
        encoded
            .file
            .try_clone()
            .map_err(|error| to_failure(&error))?,
    ];
    let mut cuts = Vec::new();
    let samples = std::iter::once(None).chain(sound.samples().map(Some));
    for (track, samples) in movie.tracks.iter().zip(samples) {
        let chunks = match samples {
            None => video_chunks(encoded, map, rate.den(), rate.num()),
            Some(samples) => {
                files.push(
                    samples
                        .file
                        .try_clone()
                        .map_err(|error| to_failure(&error))?,
                );
                samples.chunks(files.len() - 1)
            }
        };
        cuts.push(TrackCut {
            track,
            chunks,
            delay: 0,
            media_time: 0,
            shown: duration,
            shift: 0,
            parameter_sets: None,
        });
    }
    let cut = Cut {
        timescale: rate.num(),
        duration,
        tracks: cuts,
        main_video: 0,
        begins_with_key: true,
    };
    let start = Clock::of(&task.probe).map(|clock| clock.start());
    // The timecode track stores the nominal frame rate in one byte.
    let start = start.filter(|start| u8::try_from(start.counting().per_second()).is_ok());
    let start = start.map(|timecode| Start {
        timecode,
        rate,
        frames,
        reel: task.probe.reel.as_deref(),
    });
    let layout = FileLayout::of(&cut, Brand::Mov, start).map_err(|error| to_failure(&error))?;
    let mut writer = output.stream()?;
    copy::write(&layout, &files, &mut writer, progress)?;
    writer.finish("proxy", "mov")
}

/// Groups frames into half-second chunks. `map` gives the source frame for each output frame.
fn video_chunks(
    encoded: &EncodedVideo,
    map: Option<&[u32]>,
    ticks: u32,
    timescale: u32,
) -> Vec<Chunk> {
    let frames = map.map_or(encoded.frames.len(), <[u32]>::len);
    let per_chunk = usize::try_from(timescale / ticks.max(1) / 2)
        .unwrap_or(1)
        .max(1);
    let mut chunks: Vec<Chunk> = Vec::new();
    for frame in 0..frames {
        let source_frame = map.map_or(frame, |map| usize::try_from(map[frame]).unwrap_or(0));
        let Some(encoded_frame) = encoded.frames.get(source_frame) else {
            continue;
        };
        if frame % per_chunk == 0 {
            chunks.push(Chunk {
                start: frame as u64 * u64::from(ticks),
                duration: 0,
                spans: Vec::new(),
            });
        }
        if let Some(chunk) = chunks.last_mut() {
            chunk.duration += u64::from(ticks);
            chunk.spans.push(Span {
                file: 0,
                offset: encoded_frame.offset,
                count: 1,
                size: encoded_frame.size,
                duration: ticks,
                composition: 0,
                sync: true,
            });
        }
    }
    chunks
}

/// Probes the proxy as if it were a source.
fn probe_proxy(output: &Output, object: &Object, filename: &str) -> Result<Probe, Failure> {
    probe::run(&Request {
        input: output.path(object),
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
    let encoded = if source.video.variable_frame_rate {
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
    let tracks = task.sound.iter().chain(&task.recorded);
    let wanted: Vec<u16> = tracks.map(|track| track.channels).collect();
    if found != wanted {
        return mismatch(format!(
            "its audio tracks have {found:?} channels instead of {wanted:?}"
        ));
    }
    let start = |clock: Option<Clock>| clock.map(|clock| clock.start().to_string());
    let (wanted, found) = (start(Clock::of(&task.probe)), start(Clock::of(facts)));
    if wanted != found {
        return mismatch(format!(
            "its timecode starts at {found:?} instead of {wanted:?}"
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
