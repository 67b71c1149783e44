//! Splits a recording as cameras do, and checks every frame and click of the joined video.

use std::fs;
use std::ops::Range;
use std::path::PathBuf;

use protocol::failure::{Failure, FailureClass};
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{FileTask, Output, Request, Task, Urgency};
use tempfile::TempDir;
use testkit_base::samples;

use super::{AUDIO_STREAM, VIDEO_STREAM, convert_all};
use crate::audio_files::made;
use crate::first_or_all;
use crate::render::{audio, joined, ladder};

/// Eight bars that show the frame number in binary.
const BARS: &str = "geq=lum=40+160*mod(floor(N/pow(2\\,floor(X/16)))\\,2):cb=128:cr=128";
/// A click of 2 ms every 0.4 s, starting at 0.1 s.
const CLICKS: &str = "aevalsrc=0.8*sin(6283*t)*between(mod(n\\,19200)\\,4800\\,4896):s=48000";
const X264: &str = "-c:v libx264 -preset veryfast -x264-params keyint=10:scenecut=0:b-adapt=0";
const MPEG2: &str = "-c:v mpeg2video -g 10 -bf 2 -q:v 2 -sc_threshold 1000000000";
const DV: &str = "-s 720x576 -sws_flags neighbor -pix_fmt yuv420p -c:v dvvideo";
/// Output options for [`numbers`] and [`clicks`].
const TO_BARS: &str = "-vf scale=8:1:flags=area -fps_mode passthrough -pix_fmt gray -f rawvideo";
const TO_PCM: &str = "-ac 1 -f s16le";
const TIMECODE: &str = "10:11:12:13";
const FRAMES: u64 = 60;
/// The frames in each file.
const SPLITS: [Range<u64>; 3] = [0..20, 20..40, 40..FRAMES];
/// Audio samples per frame.
const SAMPLES: u64 = 1920;

/// The files of one recording.
struct Card {
    folder: TempDir,
    files: Vec<PathBuf>,
}

fn video_input(frames: &Range<u64>) -> String {
    let Range { start, end } = frames;
    let trim = format!("trim=start_frame={start}:end_frame={end},setpts=PTS-STARTPTS");
    format!("-f lavfi -i color=s=128x64:r=25,{BARS},{trim}")
}

/// The audio of `frames`, with `extra` samples more at its end.
fn audio_input(frames: &Range<u64>, extra: i64) -> String {
    let start = frames.start * SAMPLES;
    let end = (frames.end * SAMPLES).saturating_add_signed(extra);
    format!("-f lavfi -i {CLICKS},atrim=start_sample={start}:end_sample={end},asetpts=PTS-STARTPTS")
}

impl Card {
    fn new() -> Self {
        Self {
            folder: tempfile::tempdir().expect("a temporary folder"),
            files: Vec::new(),
        }
    }

    fn add(&mut self, extension: &str, arguments: &str) {
        let name = format!("{}.{extension}", self.files.len());
        self.files.push(made(self.folder.path(), &name, arguments));
    }

    /// Encodes each file separately, with `extra` samples of audio.
    fn encoded(extension: &str, codecs: &str, extra: i64) -> Self {
        let mut card = Self::new();
        for frames in &SPLITS {
            let (video, audio) = (video_input(frames), audio_input(frames, extra));
            let timecode = if frames.start == 0 {
                TIMECODE
            } else {
                "11:00:00:00"
            };
            card.add(
                extension,
                &format!("{video} {audio} {codecs} -timecode {timecode}"),
            );
        }
        card
    }

    /// Cuts one transport stream into three files, each time in the middle of a frame.
    fn transport_stream(extension: &str, packet_bytes: usize, codecs: &str) -> Self {
        let mut card = Self::new();
        let (video, audio) = (video_input(&(0..FRAMES)), audio_input(&(0..FRAMES), 0));
        let arguments = format!("{video} {audio} -vf noise=c0s=20:c0f=t {codecs}");
        let whole = made(card.folder.path(), &format!("all.{extension}"), &arguments);
        let whole = fs::read(whole).expect("made");
        let packets: Vec<&[u8]> = whole.chunks(packet_bytes).collect();
        let video_pid = if packet_bytes == 192 {
            [0x10, 0x11]
        } else {
            [1, 0]
        };
        let continues_frame = |at: &usize| packets[*at][packet_bytes - 187..][..2] == video_pid;
        let [first, second] = [2, 3].map(|fifths| {
            let cut = (packets.len() * fifths / 5..packets.len()).find(continues_frame);
            cut.expect("a frame has several packets")
        });
        for range in [0..first, first..second, second..packets.len()] {
            let path = card.folder.path().join(range.start.to_string());
            fs::write(&path, packets[range].concat()).expect("written");
            card.files.push(path);
        }
        card
    }

    /// Writes a video file and two mono audio files for each clip.
    fn p2(codec: &str, pcm: &str, clips: &[Range<u64>], extra: i64) -> Self {
        let mut card = Self::new();
        for frames in clips {
            let tags = format!("-timecode {TIMECODE} -metadata reel_name=A001");
            let video = video_input(frames);
            card.add("mxf", &format!("{video} {codec} {tags} -f mxf_opatom"));
            for gain in [1, 0] {
                let audio = audio_input(frames, extra);
                let rest = format!("-af volume={gain} -c:a {pcm} -f mxf_opatom");
                card.add("mxf", &format!("{audio} {rest}"));
            }
        }
        card
    }

    fn run(&self, files: &[PathBuf], task: &Task) -> Result<(Output, PathBuf), Failure> {
        let output = tempfile::tempdir_in(&self.folder).expect("a folder").keep();
        let text = |path: &PathBuf| path.to_str().expect("a plain path").to_owned();
        let request = Request {
            input: text(&files[0]),
            parts: files[1..].iter().map(text).collect(),
            filename: "clip".to_owned(),
            output: text(&output),
            task: task.clone(),
            gpu: None,
        };
        Ok((worker::render(&request, &mut |_| ())?, output))
    }

    fn probe(&self, files: &[PathBuf]) -> Result<Probe, Failure> {
        match self.run(files, &Task::Probe)?.0 {
            Output::Probe(probe) => Ok(*probe),
            other => panic!("{other:?}"),
        }
    }

    fn render(&self, task: &Task) -> (Manifest, PathBuf) {
        let (_, folder) = self.run(&self.files, task).expect("rendered");
        (media::verify::unit(&folder, task).expect("valid"), folder)
    }

    fn ladder_numbers(&self, probe: &Probe, frames: FrameRange) -> Vec<u64> {
        let file = self.rendition(probe, frames);
        numbers(&convert_all(&[(file.as_path(), VIDEO_STREAM, TO_BARS)])[0])
    }

    fn rendition(&self, probe: &Probe, frames: FrameRange) -> PathBuf {
        let mut task = ladder(probe, frames);
        task.renditions.truncate(1);
        task.renditions[0].resolution.width = 128;
        task.renditions[0].resolution.height = 64;
        (task.cells, task.urgency) = (None, Urgency::Requested);
        if frames.start > 0 {
            (task.cuts, task.keys) = (vec![frames.start], vec![frames.start]);
            task.first_segment = 1;
        }
        let (manifest, folder) = self.render(&Task::Ladder(task));
        joined(&folder, &manifest.tracks[0])
    }

    /// Checks a ladder, a piece, a proxy and subclips. Clicks can be off by `tolerance` samples.
    fn check(&self, tolerance: u64) -> Probe {
        let probe = self.probe(&self.files).expect("joined");
        let video = &probe.video;
        assert_eq!((video.frames, video.variable_frame_rate), (FRAMES, false));
        assert!(video.random_access);
        assert_eq!(probe.found.parts as usize, self.files.len() - 1);
        assert_eq!(probe.warnings, Vec::<String>::new());
        let note = format!("recorded in {} files", self.files.len());
        assert!(probe.notices.iter().any(|notice| notice.contains(&note)));
        let [all, part] = [(0, FRAMES), (17, 44)].map(|(start, end)| FrameRange { start, end });
        let expected = |frames: FrameRange| (frames.start..frames.end).collect::<Vec<_>>();
        let check_clicks = |found: Vec<u64>, frames: FrameRange| {
            let range = frames.start * SAMPLES..frames.end * SAMPLES;
            let expected = (4800..range.end).step_by(19_200);
            let expected: Vec<u64> = expected
                .filter_map(|at| at.checked_sub(range.start))
                .collect();
            let is_near = |(a, b): (&u64, &u64)| a.abs_diff(*b) <= tolerance;
            let is_equal =
                found.len() == expected.len() && found.iter().zip(&expected).all(is_near);
            assert!(is_equal, "{found:?} instead of {expected:?}");
        };
        let [whole, piece] = [all, part].map(|frames| self.rendition(&probe, frames));
        let (manifest, folder) = self.render(&audio(&probe).expect("it has audio"));
        let track = joined(&folder, &manifest.tracks[0]);

        let mut presets = Preset::built_in().into_iter();
        let preset = presets.find(|preset| preset.name == "prores-proxy");
        let task = samples::proxy_task(probe.clone(), &preset.expect("built in"), None);
        let (manifest, folder) = self.render(&FileTask { threads: 1, ..task }.into());
        let proxy = folder.join(manifest.proxy.expect("a proxy").object.name);
        let mut files = vec![("proxy".to_owned(), proxy, all)];

        let is_copyable = video.codec == "h264";
        let modes = [Mode::Smart, Mode::Instant, Mode::Encode];
        for mode in modes.into_iter().take(if is_copyable { 3 } else { 1 }) {
            let (manifest, folder) = self.render(&Task::from(FileTask {
                threads: 1,
                ..samples::subclip_task(probe.clone(), part, mode)
            }));
            let subclip = folder.join(manifest.subclip.expect("a subclip").name);
            files.push((format!("{mode:?}"), subclip, part));
        }

        let mut jobs = vec![
            (whole.as_path(), VIDEO_STREAM, TO_BARS),
            (piece.as_path(), VIDEO_STREAM, TO_BARS),
            (track.as_path(), AUDIO_STREAM, TO_PCM),
        ];
        for (_, file, _) in &files {
            jobs.push((file.as_path(), VIDEO_STREAM, TO_BARS));
            jobs.push((file.as_path(), AUDIO_STREAM, TO_PCM));
        }
        let mut decoded = convert_all(&jobs).into_iter();
        let mut next = || decoded.next().expect("each job has an output");
        for frames in [all, part] {
            assert_eq!(numbers(&next()), expected(frames));
        }
        let found = clicks(&next());
        // Remove the delay of the AAC encoder, which depends on the player.
        let delayed = found.iter().map(|at| at + 4800 - found[0]);
        check_clicks(delayed.collect(), all);
        for (kind, _, frames) in &files {
            assert_eq!(numbers(&next()), expected(*frames), "{kind}");
            check_clicks(clicks(&next()), *frames);
        }
        probe
    }

    fn check_mismatch(&self, files: &[PathBuf], reason: &str) {
        let failure = self.probe(files).expect_err("they do not fit");
        let kind = (failure.class, failure.code.name());
        assert_eq!(kind, (FailureClass::Input, "parts_mismatch"));
        assert!(failure.detail.contains(reason), "{failure:?}");
    }
}

/// The numbers that the frames show.
fn numbers(bars: &[u8]) -> Vec<u64> {
    let bit = |sum: u64, bar: &u8| sum << 1 | u64::from(*bar > 120);
    let numbers = bars.chunks(8).map(|bars| bars.iter().rfold(0, bit));
    numbers.collect()
}

/// The samples at which clicks start.
fn clicks(pcm: &[u8]) -> Vec<u64> {
    let mut clicks: Vec<u64> = Vec::new();
    for (at, sample) in (0..).zip(pcm.as_chunks().0) {
        let is_loud = i16::from_le_bytes(*sample).unsigned_abs() > 6000;
        if is_loud && clicks.last().is_none_or(|last| at > last + 2400) {
            clicks.push(at);
        }
    }
    clicks
}

fn timecode(probe: &Probe) -> Option<&str> {
    Some(&probe.timecode.as_ref()?.text)
}

#[test]
fn avchd_that_is_cut_within_a_frame_is_joined() {
    let card = Card::transport_stream("m2ts", 192, &format!("{X264} -c:a ac3"));
    card.check(16);
}

#[test]
fn mpeg2_in_a_transport_stream_is_joined() {
    Card::transport_stream("ts", 188, &format!("{MPEG2} -c:a mp2")).check(16);
}

#[test]
fn the_ends_of_transport_streams_show_which_continues_which() {
    let card = Card::transport_stream("m2ts", 192, &format!("{X264} -c:a ac3"));
    let ends = card.files.chunks(1).map(|file| {
        let ends = card.probe(file).expect("readable").found.ends;
        ends.expect("it could be joined")
    });
    let ends: Vec<_> = ends.collect();
    assert!(ends.iter().all(|it| it.format == ends[0].format));
    let stamps: Vec<_> = ends.iter().filter_map(|it| it.timestamps).collect();
    assert_eq!(stamps[2].1 - stamps[0].0, (FRAMES - 1) * 3600);
    assert!(stamps[0].1.abs_diff(stamps[1].0) <= 4 * 3600, "{stamps:?}");
    for order in [[1, 0], [0, 0]] {
        card.check_mismatch(&order.map(|at| card.files[at].clone()), "does not start");
    }
}

#[test]
fn chapters_of_one_continuous_mp4_stream_are_joined() {
    let mut card = Card::new();
    let (video, audio) = (video_input(&(0..FRAMES)), audio_input(&(0..FRAMES), 0));
    let chapters = "-f segment -segment_frames 20,40 -reset_timestamps 1";
    let arguments = format!("{video} {audio} {X264} -bf 0 -c:a aac {chapters}");
    let arguments = format!("{arguments} -avoid_negative_ts disabled");
    made(card.folder.path(), "%d.mp4", &arguments);
    let path = |number| card.folder.path().join(format!("{number}.mp4"));
    card.files = (0..3).map(path).collect();
    card.check(16);
}

#[test]
fn open_gops_across_a_split_are_decoded() {
    let mut card = Card::new();
    let parts = "-f segment -segment_frames 15,35 -segment_format_options use_editlist=0";
    let video = video_input(&(0..FRAMES));
    let arguments = format!("{video} {MPEG2} {parts} -reset_timestamps 1");
    made(card.folder.path(), "%d.mp4", &arguments);
    let path = |number| card.folder.path().join(format!("{number}.mp4"));
    card.files = (0..3).map(path).collect();
    let probe = card.probe(&card.files).expect("joined");
    assert_eq!(probe.video.frames, FRAMES);
    for (start, end) in [(0, FRAMES), (19, 44)] {
        let numbers = card.ladder_numbers(&probe, FrameRange { start, end });
        assert_eq!(numbers, (start..end).collect::<Vec<_>>());
    }
}

#[test]
fn aac_priming_and_longer_audio_do_not_add_up() {
    let tags = "-metadata creation_time=2024-05-06T07:08:09Z -metadata location=+48.1+011.5/";
    let card = Card::encoded("mp4", &format!("{X264} -c:a aac {tags}"), 700);
    // Packets of AAC cannot be cut, so a file's audio can be off by half of one.
    let probe = card.check(512 + 16);
    let first = card.probe(&card.files[..1]).expect("readable");
    assert!(first.found.recording.at.is_some());
    assert_eq!(probe.found.recording, first.found.recording);
    assert_eq!(timecode(&probe), Some(TIMECODE));
}

#[test]
fn pcm_that_is_longer_or_shorter_than_its_video_stays_in_sync() {
    for (codecs, extra) in [(X264, 700), (MPEG2, -700)] {
        let card = Card::encoded("mov", &format!("{codecs} -c:a pcm_s16be"), extra);
        assert_eq!(timecode(&card.check(16)), Some(TIMECODE));
    }
}

#[test]
fn interleaved_mxf_files_are_joined() {
    for codec in first_or_all(1, [MPEG2, X264, DV]) {
        let card = Card::encoded("mxf", &format!("{codec} -c:a pcm_s24le"), 0);
        assert_eq!(timecode(&card.check(16)), Some(TIMECODE));
    }
}

#[test]
fn p2_clips_are_joined_with_their_audio() {
    let intra = "-c:v libx264 -g 1 -pix_fmt yuv422p10le";
    let whole = std::slice::from_ref(&(0..FRAMES));
    let cases = [
        Card::p2(intra, "pcm_s24le", &SPLITS, -700),
        Card::p2(intra, "pcm_s16le", whole, 0),
        Card::p2(DV, "pcm_s16le", &SPLITS, 700),
    ];
    for card in first_or_all(1, cases) {
        let probe = card.check(16);
        let first = card.probe(&card.files[..1]).expect("readable");
        assert_eq!(probe.audio.len(), 2);
        assert_eq!(probe.video.display, first.video.display);
        assert_eq!(timecode(&probe), Some(TIMECODE));
        assert_eq!(probe.reel.as_deref(), Some("A001"));
    }
}

#[test]
fn files_with_different_formats_are_not_joined() {
    for (extension, audio) in first_or_all(1, [("mp4", "aac"), ("mxf", "pcm_s16le")]) {
        let mut card = Card::new();
        let inputs = format!("{} {}", video_input(&(0..5)), audio_input(&(0..5), 0));
        for change in ["", "-s 64x64", "-ac 2", "-an"] {
            card.add(extension, &format!("{inputs} {X264} -c:a {audio} {change}"));
        }
        let format = |file| {
            let ends = card.probe(std::slice::from_ref(file)).expect("readable");
            ends.found.ends.expect("it could be joined").format
        };
        for other in &card.files[1..] {
            assert_ne!(format(other), format(&card.files[0]));
            card.check_mismatch(&[card.files[0].clone(), other.clone()], "differ");
        }
    }
}

#[test]
fn long_mxf_recordings_at_an_ntsc_rate_are_joined() {
    /// The probe trusts the index tables only in videos of more than 3000 frames.
    const LOOPS: u64 = 7;
    const FILE_FRAMES: u64 = LOOPS * 256;
    let samples = FILE_FRAMES * 8008 / 5;
    let audio = format!("-f lavfi -i anullsrc=r=48000:cl=mono,atrim=end_sample={samples}");
    for (codec, is_p2) in first_or_all(1, [(MPEG2, false), ("-c:v libx264 -g 1", true)]) {
        let mut card = Card::new();
        let video = video_input(&(0..256)).replace("r=25", "r=30000/1001");
        let clip = made(card.folder.path(), "loop.mxf", &format!("{video} {codec}"));
        let video = format!("-stream_loop {} -i {}", LOOPS - 1, clip.display());
        if is_p2 {
            card.add("mxf", &format!("{video} -c:v copy -f mxf_opatom"));
            card.add("mxf", &format!("{audio} -f mxf_opatom"));
        } else {
            card.add("mxf", &format!("{video} {audio} -c:v copy"));
        }
        card.files.extend_from_within(..);
        let probe = card.probe(&card.files).expect("joined");
        assert_eq!(probe.video.frames, 2 * FILE_FRAMES);
        assert!(probe.found.seeking.audio);
        for start in [FILE_FRAMES - 6, 2 * FILE_FRAMES - 12] {
            let end = start + 12;
            let numbers = card.ladder_numbers(&probe, FrameRange { start, end });
            assert_eq!(numbers, (start..end).map(|it| it % 256).collect::<Vec<_>>());
        }
    }
}
