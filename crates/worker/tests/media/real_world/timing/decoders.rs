//! A decoder's bug never changes an output, and every output reports the damage of its source.
//!
//! Replacing the race's workaround affects the whole process, which nextest starts for each test.

use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};

use gst::prelude::*;
use protocol::failure::{Failure, FailureCode};
use protocol::media::FrameRange;
use protocol::media::fallback::{Fallback, RenderPath};
use protocol::media::manifest::Manifest;
use protocol::media::probe::{Alpha, Probe};
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{LadderTask, Task, Urgency};
use tempfile::TempDir;
use testkit_base::samples;

use super::outputs::{FRAMES, Source, frame_numbers};
use super::{MPEG2, MPEG4, X264_OPEN, X265};
use crate::render::{joined, probe};
use crate::{first_or_all, pieces, stringouts};

/// A task, and the frames of the video that its output shows.
struct Job {
    name: &'static str,
    task: Task,
    frames: Range<u8>,
}

struct Rendered {
    manifest: Manifest,
    file: PathBuf,
    _folder: TempDir,
}

impl Job {
    /// Each kind of job that decodes, for `frames` where it can render a part of the video.
    fn of_every_kind(probe: &Probe, frames: Range<u8>) -> Vec<Self> {
        let (video, part) = (&probe.video, range(&frames));
        let item = stringouts::piece(probe, part.start..part.end, video.display, video.frame_rate);

        vec![
            Self::segment(probe, frames.clone()),
            Self::subclip(probe, frames.clone()),
            Self::proxy(probe, "prores-proxy"),
            Self::proxy(probe, "h264"),
            Self {
                name: "string-out",
                task: Task::StringoutPiece(Box::new(item)),
                frames,
            },
        ]
    }

    fn segment(probe: &Probe, frames: Range<u8>) -> Self {
        let whole = pieces::one_pass(probe, probe.video.display);
        if !probe.video.random_access {
            return Self {
                name: "rendition",
                task: Task::Ladder(whole),
                frames: 0..FRAMES,
            };
        }

        let task = LadderTask {
            frames: range(&frames),
            cuts: vec![frames.start.into()],
            keys: vec![frames.start.into()],
            first_segment: 1,
            cells: None,
            by_index: true,
            urgency: Urgency::Requested,
            ..whole
        };
        Self {
            name: "segment",
            task: Task::Ladder(task),
            frames,
        }
    }

    fn subclip(probe: &Probe, frames: Range<u8>) -> Self {
        let task = samples::subclip_task(probe.clone(), range(&frames), Mode::Encode);
        Self {
            name: "subclip",
            task: Task::from(task),
            frames,
        }
    }

    fn proxy(probe: &Probe, name: &'static str) -> Self {
        let mut presets = Preset::built_in()
            .into_iter()
            .chain(Preset::built_in_review());
        let preset = presets
            .find(|preset| preset.name == name)
            .expect("built in");
        Self {
            name,
            task: samples::proxy_task(probe.clone(), &preset, None).into(),
            frames: 0..FRAMES,
        }
    }

    fn run(&self, source: &Source) -> Result<Rendered, Failure> {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let request = samples::request(&source.path, "in.mov", folder.path(), self.task.clone());
        worker::render(&request, &mut |_| ())?;
        let manifest = media::verify::unit(folder.path(), &self.task)?;

        let proxy = manifest.proxy.as_ref().map(|proxy| &proxy.object);
        let object = proxy.or(manifest.subclip.as_ref());
        let file = match manifest.tracks.first() {
            Some(track) => joined(folder.path(), track),
            None => folder.path().join(&object.expect("a file").name),
        };
        Ok(Rendered {
            manifest,
            file,
            _folder: folder,
        })
    }

    fn label(&self, source: &Source) -> String {
        format!("{}, {}", source.path.display(), self.name)
    }
}

fn range(frames: &Range<u8>) -> FrameRange {
    FrameRange {
        start: frames.start.into(),
        end: frames.end.into(),
    }
}

/// Generates a video without audio. `rest` continues the video filters.
fn generate(name: &str, rest: &str) -> (Source, Probe) {
    let source = Source::at_rate(name, "25", FRAMES, "", rest);
    let probe = probe(&source.path).expect(name);
    (source, probe)
}

/// Puts a video on a path that replaces lost frames, as damage anywhere in it does.
fn tolerant(mut probe: Probe) -> Probe {
    probe.take_path(Fallback {
        path: RenderPath::Pieces,
        code: FailureCode::FramesLost,
    });
    probe
}

/// Checks that each frame of each job has the number `shown`, and that no job reports damage.
fn check_exact(source: &Source, jobs: &[Job], shown: fn(u8) -> u8) {
    let run = |job: &Job| {
        let label = job.label(source);
        let output = job.run(source).expect(&label);
        let damage = &output.manifest.damage;
        assert!(damage.is_empty(), "{label}: {damage:?}");
        output
    };
    let outputs: Vec<Rendered> = jobs.iter().map(run).collect();

    let files: Vec<_> = outputs.iter().map(|output| output.file.as_path()).collect();
    for (job, numbers) in jobs.iter().zip(frame_numbers(&files)) {
        let expected: Vec<u8> = job.frames.clone().map(shown).collect();
        assert_eq!(numbers, expected, "{}", job.label(source));
    }
}

/// Makes an HEVC decoder lose its ninth frame, without an error.
fn lose_a_frame(decoder: &gst::Element) {
    if !decoder.name().contains("265") {
        return;
    }

    let count = AtomicU32::new(0);
    let pad = decoder.static_pad("src").expect("a source pad");
    pad.add_probe(gst::PadProbeType::BUFFER, move |_, _| {
        match count.fetch_add(1, Ordering::Relaxed) {
            8 => gst::PadProbeReturn::Handled,
            _ => gst::PadProbeReturn::Ok,
        }
    });
}

fn lose_a_frame_with_threads(decoder: &gst::Element) {
    if decoder.property::<i32>("max-threads") != 1 {
        lose_a_frame(decoder);
    }
}

/// A video without frames 20 to 29, and a job that reads all of it from a demuxer.
fn variable_rate(name: &str) -> (Source, Job) {
    let gap = ",select=not(between(n\\,20\\,29)) -fps_mode passthrough";
    let (source, mut probe) = generate(name, &format!("{gap} {X265}"));
    probe.video.random_access = false;

    (source, Job::segment(&probe, 0..FRAMES))
}

#[test]
fn decoding_can_start_at_an_open_gop() {
    let cases = [
        ("hevc.mp4", X265),
        ("h264.mov", X264_OPEN),
        ("hevc.ts", X265),
        ("h264.ts", X264_OPEN),
        ("mpeg2.mkv", MPEG2),
    ];
    for (name, codec) in first_or_all(3, cases) {
        let (source, probe) = generate(name, &format!(" {codec}"));
        check_exact(&source, &Job::of_every_kind(&probe, 33..50), |frame| frame);
    }
}

#[test]
fn an_open_gop_of_hevc_is_decoded_with_threads_at_the_first_attempt() {
    let (source, probe) = generate("in.mp4", &format!(" {X265}"));
    let job = Job::segment(&probe, 15..28);

    for _ in 0..10 {
        // A second attempt starts with an empty folder.
        let folder = tempfile::tempdir().expect("a temporary folder");
        let marker = folder.path().join("marker");
        std::fs::write(&marker, "").expect("writable");

        let request = samples::request(&source.path, "in.mp4", folder.path(), job.task.clone());
        worker::render(&request, &mut |_| ()).expect("rendered");
        assert!(marker.exists());
    }
}

/// The race happens with GStreamer 1.26 and later, most often on a busy machine.
#[test]
fn the_fallback_alone_gives_50_exact_subclips_of_hevc() {
    worker::replace_race_workaround(|_| ());

    for name in first_or_all(1, ["in.mp4", "in.ts"]) {
        let (source, probe) = generate(name, &format!(" {X265}"));
        // The race loses a frame soon after keyframe 15, which can be before the in point.
        let subclip = |round: u8| Job::subclip(&probe, 15 + round % 13..32 + round % 5);
        let jobs: Vec<Job> = (0..25).map(subclip).collect();
        check_exact(&source, &jobs, |frame| frame);
    }
}

#[test]
fn a_frame_that_threads_lose_is_decoded_again_on_any_path() {
    worker::replace_race_workaround(lose_a_frame_with_threads);

    let (source, probe) = generate("in.mp4", &format!(" {X265}"));
    for probe in [probe.clone(), tolerant(probe)] {
        check_exact(&source, &Job::of_every_kind(&probe, 18..40), |frame| frame);
    }
}

#[test]
fn a_frame_that_threads_lose_is_decoded_again_at_a_variable_rate() {
    worker::replace_race_workaround(lose_a_frame_with_threads);

    for name in first_or_all(1, ["in.mkv", "in.ts"]) {
        let (source, job) = variable_rate(name);
        check_exact(&source, &[job], |frame| match frame {
            20..30 => 19,
            _ => frame,
        });
    }
}

#[test]
fn a_frame_that_one_thread_loses_is_reported_at_a_variable_rate() {
    let (source, job) = variable_rate("in.mkv");
    worker::replace_race_workaround(lose_a_frame);

    let damage = job.run(&source).expect("rendered").manifest.damage;
    assert_eq!(damage, [FrameRange { start: 8, end: 10 }]);
}

#[test]
fn a_frame_of_an_intact_source_is_never_replaced() {
    let (source, probe) = generate("in.mp4", &format!(" {X265}"));
    worker::replace_race_workaround(lose_a_frame);

    for job in Job::of_every_kind(&tolerant(probe), 18..40) {
        let failure = job.run(&source).err().expect(job.name);
        assert_eq!(failure.code, FailureCode::FramesLost, "{}", job.name);
        assert!(failure.message.contains("no damage"), "{failure:?}");
    }
}

#[test]
fn every_output_reports_damage_at_its_frame_in_the_source() {
    // One in this many bytes of frame 25 is changed. ProRes loses it, and the others conceal it.
    let cases = [
        ("in.mov", "-c:v prores_aw", 1),
        ("in.mp4", MPEG4, 100),
        ("in.mkv", MPEG2, 100),
    ];
    for (name, codec, bytes) in cases {
        let damage = format!("-bsf:v noise=amount=eq(n\\,25)*{bytes}");
        let (source, probe) = generate(name, &format!(",noise=alls=6:allf=t {codec} {damage}"));

        for job in Job::of_every_kind(&tolerant(probe), 16..40) {
            let label = job.label(&source);
            let found = job.run(&source).expect(&label).manifest.damage;
            let is_near = |frames: &FrameRange| (18..=27).contains(&frames.start);
            assert!(found.first().is_some_and(is_near), "{label}: {found:?}");
            assert!(found[0].end > 25, "{label}: {found:?}");
        }
    }
}

/// Generates a video whose keyframe 15 is zeroed after its first `kept_bytes`.
fn with_damaged_keyframe(name: &str, rest: &str, kept_bytes: usize) -> (Source, Probe) {
    let source = Source::at_rate(name, "25", FRAMES, "", rest);
    let options = "-v error -select_streams v -show_entries packet=size,pos,flags -of csv=p=0";
    let mut command = Command::new("ffprobe");
    let output = command.args(options.split(' ')).arg(&source.path).output();
    let list = String::from_utf8(output.expect("ffprobe is installed").stdout).expect("text");

    let keyframe = list.lines().filter(|line| line.contains('K')).nth(1);
    let fields = keyframe.expect("two keyframes").split(',');
    let numbers: Vec<usize> = fields.map_while(|field| field.parse().ok()).collect();
    let source = source.changed(|mut bytes| {
        bytes[numbers[1]..][kept_bytes..numbers[0]].fill(0);
        bytes
    });

    let probe = probe(&source.path).expect(name);
    (source, probe)
}

#[test]
fn a_damaged_keyframe_is_reported_until_the_end_of_its_gop() {
    let rest = format!(",noise=alls=6:allf=t {MPEG2}");
    let (source, probe) = with_damaged_keyframe("in.mxf", &rest, 1000);

    for job in Job::of_every_kind(&probe, 20..40) {
        let label = job.label(&source);
        let found = job.run(&source).expect(&label).manifest.damage;
        let covers = |frames: &FrameRange| frames.start <= 20 && frames.end == 30;
        assert!(found.first().is_some_and(covers), "{label}: {found:?}");
    }
}

#[test]
fn frames_after_a_lost_keyframe_keep_their_positions() {
    let (source, mut probe) = with_damaged_keyframe("in.mp4", &format!(" {X265}"), 0);
    let mut jobs = Job::of_every_kind(&tolerant(probe.clone()), 5..40);
    // This subclip counts its frames, and stops before the end of the video.
    probe.take_path(Fallback {
        path: RenderPath::OnePass,
        code: FailureCode::IndexMismatch,
    });
    jobs.push(Job::subclip(&probe, 5..40));

    for job in jobs {
        let label = job.label(&source);
        let output = job.run(&source).expect(&label);
        assert!(!output.manifest.damage.is_empty(), "{label}");

        let numbers = frame_numbers(&[output.file.as_path()]).remove(0);
        let intact: Vec<u8> = (30..job.frames.end).collect();
        assert_eq!(
            numbers[usize::from(30 - job.frames.start)..],
            intact,
            "{label}"
        );
    }
}

#[test]
fn a_video_with_an_alpha_stream_keeps_its_last_frame() {
    let cases = [
        ("vp9.webm", "libvpx-vp9"),
        ("vp8.webm", "libvpx -auto-alt-ref 0"),
        ("vp9.mkv", "libvpx-vp9"),
    ];
    for (name, codec) in first_or_all(1, cases) {
        let rest = format!(",format=yuva420p,lutyuv=a=220 -c:v {codec} -deadline realtime");
        let (source, probe) = generate(name, &rest);
        assert_ne!(probe.video.alpha, Alpha::None, "{name}");

        check_exact(&source, &Job::of_every_kind(&probe, 50..FRAMES), |frame| {
            frame
        });
    }
}

#[test]
fn unchanged_frames_are_not_damage() {
    let holds = ",select=lt(n\\,20)+between(n\\,30\\,54),fps=25,tpad=stop=9:stop_mode=clone,trim=end_frame=60";
    let shown = |frame: u8| match frame {
        20..30 => 19,
        _ => frame.min(54),
    };

    let cases = [
        ("in.mov", "qtrle -g 50"),
        (
            "fragments.mov",
            "qtrle -g 50 -movflags frag_keyframe+empty_moov",
        ),
        ("in.avi", "msvideo1"),
    ];
    for (name, codec) in first_or_all(1, cases) {
        let (source, probe) = generate(name, &format!("{holds} -c:v {codec}"));
        check_exact(&source, &Job::of_every_kind(&probe, 25..FRAMES), shown);
    }
}
