//! Tests edit proxies and subclips of videos with a synced external audio recording.

use std::fs;
use std::path::{Path, PathBuf};

use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{FileTask, Output, Recording, Request, Task};
use testkit_base::samples;

use super::audio_files::made;
use super::render::{probe, rendered};
use super::subclips::audio_of;

const RATE: usize = 48_000;
/// The recording began this many samples before the video.
const EARLIER: usize = 24_000;

struct Take {
    folder: tempfile::TempDir,
    video: PathBuf,
    facts: Probe,
    recording: Recording,
}

impl Take {
    /// A 4 s video, and a 3 s recording whose sample values count upwards.
    fn new(container: &str) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let video = made(
            folder.path(),
            &format!("a.{container}"),
            "-f lavfi -i testsrc2=s=320x180:r=25:d=4 -f lavfi -i sine=440:r=48000:d=4 -c:v libx264 -g 12 -c:a aac",
        );
        let counting = "-f lavfi -i aevalsrc=mod(n\\,30000)/32768:s=48000:d=3 -c:a pcm_s16le";
        let audio = made(folder.path(), "a.wav", counting);
        Self {
            facts: probe(&video).expect("readable"),
            recording: Recording {
                input: audio.to_str().expect("a plain path").to_owned(),
                parts: Vec::new(),
                probe: probe(&audio).expect("readable"),
                start_ns: -500_000_000,
            },
            folder,
            video,
        }
    }

    /// Runs `task` on the files of the recording, with its results in the folder `recording`.
    fn run_recording(&self, task: Task) -> Result<Output, Failure> {
        let input = Path::new(&self.recording.input);
        let output = self.folder.path().join("recording");
        fs::create_dir_all(&output).expect("writable");
        let request = Request {
            parts: self.recording.parts.clone(),
            ..samples::request(input, "a.wav", &output, task)
        };
        worker::render(&request, &mut |_| ())
    }

    fn render(&self, name: &str, task: &Task) -> (PathBuf, Manifest) {
        let folder = self.folder.path().join(name);
        let manifest = rendered(&self.video, &folder, task).expect(name);
        let file = manifest.subclip.as_ref();
        let file = file.or_else(|| Some(&manifest.proxy.as_ref()?.object));
        (folder.join(&file.expect("a file").name), manifest)
    }
}

/// Checks that the second track has the recording from the sample `first` on, and then silence.
#[track_caller]
fn check(file: &Path, first: usize, length: usize) {
    let bytes = audio_of(file, 1);
    let samples = bytes
        .chunks_exact(2)
        .map(|pair| i16::from_le_bytes([pair[0], pair[1]]));
    let samples: Vec<i16> = samples.collect();
    assert_eq!(samples.len(), length);
    let heard = (3 * RATE - first).min(length);
    for at in [0, 1, heard / 2, heard - 1] {
        let expected = i16::try_from((first + at) % 30_000).expect("small");
        // Allow a difference of 1 for rounding in the audio generator.
        assert!(
            samples[at].abs_diff(expected) <= 1,
            "{at}: {} {expected}",
            samples[at]
        );
    }
    assert!(samples[heard..].iter().all(|sample| *sample == 0));
}

#[test]
fn the_recording_follows_the_camera_audio_track() {
    let take = Take::new("mp4");
    let recording = Some(Box::new(take.recording.clone()));
    let preset = Preset::built_in()
        .into_iter()
        .find(|preset| preset.name == "prores-proxy");
    let preset = preset.expect("built in");
    let task = Task::from(FileTask {
        recording,
        ..samples::proxy_task(take.facts.clone(), &preset, None)
    });
    let (proxy, manifest) = take.render("proxy", &task);
    check(&proxy, EARLIER, 4 * RATE);
    let facts = manifest.proxy.expect("a proxy").facts;
    assert_eq!(facts.audio.len(), 2);

    let subclip = |take: &Take, mode| {
        Task::from(FileTask {
            recording: Some(Box::new(take.recording.clone())),
            ..samples::subclip_task(take.facts.clone(), FrameRange { start: 25, end: 50 }, mode)
        })
    };
    for mode in [Mode::Instant, Mode::Smart] {
        let (file, _) = take.render(mode.as_str(), &subclip(&take, mode));
        assert!(file.extension().is_some_and(|ending| ending == "mov"));
        check(&file, EARLIER + RATE, RATE);
    }
    // This file has no frame index.
    let take = Take::new("mkv");
    let (file, _) = take.render("sequential", &subclip(&take, Mode::Smart));
    check(&file, EARLIER + RATE, RATE);
}

#[test]
fn a_take_with_one_file_per_track_is_one_recording() {
    let mut take = Take::new("mp4");
    let folder = take.folder.path().to_owned();
    let wave = |name: &str, samples: &str, codec: &str| {
        let options = format!("-f lavfi -i aevalsrc={samples}:s=48000 -c:a {codec}");
        made(&folder, name, &options).display().to_string()
    };
    let pcm = |path: &str, filter: &str| {
        let options = format!("-i {path} -af {filter} -f s16le");
        fs::read(made(&folder, "samples.raw", &options)).expect("readable")
    };
    let files = [
        take.recording.input.clone(),
        wave("b.wav", "sin(n/9)/2:d=3", "pcm_s16le"),
        wave("c.wav", "sin(n/5)/2|sin(n/7)/2:d=3", "pcm_s16le"),
    ];
    for (samples, codec) in [("0:d=2", "pcm_s16le"), ("0:d=3", "pcm_f32le")] {
        take.recording.parts = vec![wave("other.wav", samples, codec)];
        let failure = take.run_recording(Task::Probe).expect_err("they differ");
        assert_eq!(failure.code.name(), "parts_mismatch");
    }
    take.recording.parts = files[1..].to_vec();
    let Ok(Output::Probe(joined)) = take.run_recording(Task::Probe) else {
        panic!("the files were not joined");
    };
    let channels: Vec<u16> = joined.audio.iter().map(|track| track.channels).collect();
    assert_eq!((channels, joined.video.frames), (vec![1, 1, 2], 75));
    take.recording.probe = *joined;

    // A subclip of the synced video has every track after the camera's.
    let frames = FrameRange { start: 25, end: 50 };
    let task = Task::from(FileTask {
        recording: Some(Box::new(take.recording.clone())),
        ..samples::subclip_task(take.facts.clone(), frames, Mode::Instant)
    });
    let (subclip, _) = take.render("clip", &task);
    for (track, file) in (1..).zip(&files) {
        let is_equal = audio_of(&subclip, track) == pcm(file, "atrim=1.5:2.5");
        assert!(is_equal, "track {track}");
    }

    // A subclip of the take itself is one polyphonic file.
    let task = samples::subclip_task(take.recording.probe.clone(), frames, Mode::Smart);
    let task = Task::from(task);
    take.run_recording(task.clone()).expect("cut");
    let output = folder.join("recording");
    let manifest = media::verify::unit(&output, &task).expect("verified");
    let subclip = output.join(manifest.subclip.expect("a file").name);
    assert_eq!(probe(&subclip).expect("readable").audio.len(), 3);
    let is_equal =
        pcm(&subclip.display().to_string(), "pan=mono|c0=c1") == pcm(&files[1], "atrim=1:2");
    assert!(is_equal);
}
