//! Renders review files, and checks them with FFmpeg, which shares no muxing code with ours.

use std::path::{Path, PathBuf};
use std::process::Command;

use media::verify;
use protocol::id::BlobHash;
use protocol::media::manifest::Proxy;
use protocol::preset::overlays::{Logo, Mask, Position, SubtitleBurnIn};
use protocol::preset::{EditCodec, Overlays, Preset};
use protocol::transcript::Cue;
use protocol::worker::{FileTask, Recording, Request};

use super::probe::probe;
use super::{first_or_all, named_or_all};

/// One second of mono audio with a click at sample 12,000.
const CLICK: &str = "-f lavfi -i aevalsrc=0.9*eq(n\\,12000):s=48000:d=1";

/// Runs `program` with the words of `before`, then `path`, then the words of `after`.
fn run(program: &str, before: &str, path: &Path, after: &str) -> Vec<u8> {
    let mut command = Command::new(program);
    command
        .args(["-v", "error"])
        .args(before.split_whitespace());
    let output = command.arg(path).args(after.split_whitespace()).output();
    let output = output.expect("FFmpeg is installed");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{before}");
    output.stdout
}

/// A source file in a temporary folder.
struct Source {
    folder: tempfile::TempDir,
    path: PathBuf,
}

impl Source {
    fn new(options: &str) -> Self {
        gst::init().expect("GStreamer is installed");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("source.mov");
        run("ffmpeg", options, &path, "");
        Self { folder, path }
    }

    /// Renders and verifies a proxy.
    fn render(&self, preset: &Preset, change: impl Fn(&mut FileTask)) -> (PathBuf, Proxy) {
        let output = tempfile::tempdir_in(&self.folder).expect("a folder").keep();
        let facts = probe(&self.path).expect("a video");
        let mut task = testkit_base::samples::proxy_task(facts, preset, None);
        change(&mut task);
        let request = Request {
            input: self.path.display().to_string(),
            parts: Vec::new(),
            filename: "source.mov".to_owned(),
            output: output.display().to_string(),
            task: task.into(),
            gpu: None,
        };
        worker::render(&request, &mut |_| ()).expect("rendered");
        let manifest = verify::unit(&output, &request.task).expect("verified");
        let proxy = manifest.proxy.expect("a proxy");
        (output.join(&proxy.object.name), proxy)
    }
}

/// The built-in preset `review`, with another codec.
fn review(codec: EditCodec) -> Preset {
    let [_, review] = Preset::built_in_review();
    Preset { codec, ..review }
}

fn with(codec: EditCodec, overlays: Overlays) -> Preset {
    Preset {
        overlays: Some(Box::new(overlays)),
        ..review(codec)
    }
}

/// The values of `entries` for the video stream, separated by commas.
fn video_facts(path: &Path, entries: &str) -> String {
    let options = format!("-count_frames -select_streams v -of csv=p=0 -show_entries {entries}");
    let text = String::from_utf8(run("ffprobe", &options, path, "")).expect("text");
    text.trim().to_owned()
}

/// The position of the loudest sample in the first audio track.
fn click(path: &Path) -> usize {
    let bytes = run("ffmpeg", "-i", path, "-map 0:a:0 -ac 1 -f s16le -");
    let samples = bytes.as_chunks().0.iter().copied().map(i16::from_le_bytes);
    let loudest = samples.enumerate().max_by_key(|(_, it)| it.unsigned_abs());
    loudest.expect("audio").0
}

/// The frames as displayed, scaled to `width` by `height` RGB pixels.
fn frames(path: &Path, width: usize, height: usize) -> Vec<Vec<[u8; 3]>> {
    let options = format!("-vsync 0 -s {width}x{height} -pix_fmt rgb24 -f rawvideo -");
    let bytes = run("ffmpeg", "-i", path, &options);
    let frames = bytes.as_chunks().0.chunks(width * height);
    frames.map(<[_]>::to_vec).collect()
}

fn assert_near(found: [u8; 3], expected: [u8; 3]) {
    let mut pairs = found.into_iter().zip(expected);
    let is_near = pairs.all(|(found, expected)| found.abs_diff(expected) <= 6);
    assert!(is_near, "{found:?} instead of {expected:?}");
}

#[test]
fn a_slate_shifts_neither_timecode_nor_audio() {
    let cases = [
        (EditCodec::H264, "24", "00:00:00:00", "23:59:59:23", 2000),
        (
            EditCodec::H264,
            "30000/1001",
            "00:01:00;02",
            "00:00:59;29",
            1602,
        ),
        (
            EditCodec::ProresProxy,
            "25",
            "01:00:00:00",
            "00:59:59:24",
            1920,
        ),
        (
            EditCodec::DnxhrLb,
            "24000/1001",
            "10:00:00:01",
            "10:00:00:00",
            2002,
        ),
        (
            EditCodec::H264Intra,
            "30000/1001",
            "00:00:00;00",
            "23:59:59;29",
            1602,
        ),
    ];
    let starts = ["00:01:00;02", "01:00:00:00"];
    for (codec, rate, start, slate, silence) in named_or_all(&starts, cases, |case| case.2) {
        // Each frame is brighter than the one before.
        let source = Source::new(&format!(
            "-f lavfi -i color=s=320x180:r={rate},trim=end_frame=20,geq=60+8*N:128:128 {CLICK} -af atrim=end=0.6 -c:v libx264 -c:a pcm_s16le -timecode {start}"
        ));
        let (file, proxy) = source.render(&review(codec), |_| ());
        let found = video_facts(&file, "stream=nb_read_frames:stream_tags=timecode");
        assert_eq!(found, format!("21,{slate}"), "{codec}");
        assert_eq!(proxy.facts.video.frames, 21);
        assert_eq!(click(&file), 12_000 + silence, "{codec}");
        let (original, shown) = (frames(&source.path, 16, 9), frames(&file, 16, 9));
        assert_near(shown[0][0], [16; 3]);
        for (original, shown) in original.iter().zip(&shown[1..]) {
            assert_near(shown[4 * 16 + 8], original[4 * 16 + 8]);
        }
    }
}

#[test]
fn a_review_file_is_plain_whatever_the_source() {
    let red = "-f lavfi -i color=0xc03020:s=320x180:r=25:d=0.4";
    let gap = "-vf select=not(between(n\\,3\\,4)) -vsync vfr";
    let pq = "-pix_fmt yuv420p10le -vf setparams=color_primaries=bt2020:color_trc=smpte2084:colorspace=bt2020nc";
    let cases = [
        ("-vf setsar=2 -colorspace smpte170m", "640,180", true),
        (pq, "320,180", false),
        (
            "-flags +ildct+ilme -top 1 -colorspace smpte170m",
            "320,180",
            true,
        ),
        ("-pix_fmt yuvj422p -colorspace smpte170m", "320,180", true),
        (gap, "320,180", false),
    ];
    for (options, size, is_red) in first_or_all(2, cases) {
        let source = Source::new(&format!("{red} -c:v libx264 {options}"));
        let (file, _) = source.render(&review(EditCodec::H264), |_| ());
        assert_eq!(file.extension().unwrap(), "mp4");
        let entries = "stream=width,height,sample_aspect_ratio,pix_fmt,color_range,color_space,color_transfer,color_primaries,field_order,avg_frame_rate,duration,nb_read_frames";
        let plain = "1:1,yuv420p,tv,bt709,bt709,bt709,progressive,25/1,0.440000,11";
        assert_eq!(
            video_facts(&file, entries),
            format!("{size},{plain}"),
            "{options}"
        );
        if is_red {
            assert_near(frames(&file, 16, 9)[5][4 * 16 + 8], [0xc0, 0x30, 0x20]);
        }
    }
}

#[test]
fn synced_audio_replaces_the_camera_audio() {
    let video = "-f lavfi -i color=s=64x64:r=25:d=1";
    let source = Source::new(&format!("{video} {CLICK} -c:v libx264 -c:a pcm_s16le"));
    let wave = source.folder.path().join("take.wav");
    let quiet = "-f lavfi -i aevalsrc=0|0|0.4*eq(n\\,22050)|0|0|0:c=5.1:s=44100:d=2";
    run("ffmpeg", quiet, &wave, "");
    let [clean, _] = Preset::built_in_review();
    let (file, proxy) = source.render(&clean, |task| {
        task.recording = Some(Box::new(Recording {
            input: wave.display().to_string(),
            parts: Vec::new(),
            probe: probe(&wave).unwrap(),
            start_ns: -100_000_000,
        }));
    });
    assert!(click(&file).abs_diff(19_200) <= 1, "{}", click(&file));
    let [track] = &proxy.facts.audio[..] else {
        panic!("{:?}", proxy.facts.audio);
    };
    assert_eq!((track.codec.as_str(), track.channels), ("aac", 2));
    assert_eq!(proxy.facts.video.frames, 25);
}

#[test]
fn overlays_are_upright_and_in_place_in_a_rotated_video() {
    let stored = Source::new(
        "-f lavfi -i color=0x808080:s=360x640:r=25:d=0.12 -c:v libx264 -colorspace bt709",
    );
    let logo = stored.folder.path().join("logo.png");
    run(
        "ffmpeg",
        "-f lavfi -i color=lime:s=8x8,format=rgba -frames 1",
        &logo,
        "",
    );
    let png = std::fs::read(logo).unwrap();
    let mut overlays = Overlays {
        mask: Some(Mask {
            width: 239,
            height: 100,
            opacity_percent: 50,
        }),
        logo: Some(Logo {
            image: Some(BlobHash::of(&png)),
            position: Position::BottomLeft,
            opacity_percent: 100,
        }),
        ..Overlays::default()
    };
    overlays.text.top_right = "{shot} {frame}".to_owned();
    for degrees in first_or_all(1, [90, 270]) {
        let path = stored.path.display();
        let options = if crate::platform::has_ffmpeg_5() {
            format!("-i {path} -c copy -metadata:s:v rotate={degrees}")
        } else {
            format!("-display_rotation {degrees} -i {path} -c copy")
        };
        let source = Source::new(&options);
        for codec in [EditCodec::H264, EditCodec::ProresLt] {
            let (file, _) = source.render(&with(codec, overlays.clone()), |task| {
                task.logo = Some(png.clone());
                task.spec.values.insert("shot".to_owned(), "█".repeat(200));
            });
            let frame = &frames(&file, 640, 360)[2];
            let at = |x: usize, y: usize| frame[y * 640 + x];
            assert_near(at(320, 180), [128; 3]);
            assert_near(at(320, 340), [64; 3]);
            assert_near(at(24, 336), [0, 255, 0]);
            assert!(at(560, 13)[1] > 200, "{codec}: {:?}", at(560, 13));
            // The long value stays inside the margins.
            assert_near(at(1, 13), [64; 3]);
            assert_near(at(638, 13), [64; 3]);
        }
    }
}

#[test]
fn a_subtitle_is_burned_in_only_during_its_cue() {
    let source = Source::new("-f lavfi -i color=0x808080:s=320x180:r=25:d=0.4 -c:v libx264");
    let mut preset = review(EditCodec::H264);
    preset.overlays.as_mut().unwrap().subtitles = Some(SubtitleBurnIn::default());
    let (file, _) = source.render(&preset, |task| {
        task.subtitles = vec![Cue {
            start_ms: 120,
            end_ms: 240,
            text: "█".repeat(20),
            ..Cue::default()
        }];
    });
    // The line is above the timecode, and the first frame is the slate.
    let shown = frames(&file, 320, 180);
    let lit = (1..shown.len()).filter(|at| shown[*at][153 * 320 + 158][1] > 160);
    assert_eq!(lit.collect::<Vec<_>>(), [4, 5, 6]);
}

#[test]
fn repeated_frames_of_an_edit_proxy_follow_the_slate() {
    let source = Source::new(
        "-f lavfi -i color=s=320x180:r=25:d=0.4,geq=60+16*N:128:128 -vf select=not(between(n\\,3\\,4)) -vsync vfr -c:v libx264",
    );
    let counting = review(EditCodec::ProresProxy);
    let slate_only = Overlays {
        slate: counting.overlays.as_ref().unwrap().slate.clone(),
        ..Overlays::default()
    };
    let original = frames(&source.path, 16, 9);
    for preset in [with(counting.codec, slate_only), counting] {
        let (file, proxy) = source.render(&preset, |_| ());
        let map = proxy.frame_map.unwrap();
        assert_eq!(map, [0, 1, 2, 2, 2, 3, 4, 5, 6, 7]);
        let shown = frames(&file, 16, 9);
        assert_eq!(shown.len(), 11);
        for (shown, index) in shown[1..].iter().zip(map) {
            assert_near(shown[72], original[index as usize][72]);
        }
    }
}
