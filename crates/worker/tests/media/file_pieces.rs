//! Tests that a file that is joined from pieces equals the one that a single job renders.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use media::verify;
use protocol::file::Output;
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::preset::overlays::{Logo, Overlays, Position};
use protocol::preset::{BurnIn, EditCodec, Lut, Preset};
use protocol::subclip::Mode;
use protocol::worker::{FileTask, LadderTask, Recording, Step, Task};
use testkit_base::samples;

use crate::audio_files::made;
use crate::render::{ladder, probe, render, rendered};
use crate::{first_or_all, named_or_all};

const VIDEO: &str = "-f lavfi -i testsrc2=s=256x144:r=30000/1001:d=2.4";
const AUDIO: &str = "-f lavfi -i anoisesrc=d=2.4:r=48000:a=0.3:seed=1";

/// File names, and the options that make them.
const SOURCES: [(&str, &str); 6] = [
    (
        "drop-frame.mov",
        "-c:v libx264 -g 20 -timecode 00:00:59;00 -c:a aac",
    ),
    (
        "open-gop.mp4",
        "-c:v libx264 -x264-params open-gop=1:keyint=20:scenecut=0 -c:a aac",
    ),
    (
        "variable.mp4",
        "-vf select=lt(mod(n\\,7)\\,5) -vsync vfr -c:v libx264 -g 20 -c:a aac",
    ),
    (
        "interlaced.mov",
        "-vf setfield=tff -flags +ildct+ilme -c:v libx264 -g 20 -c:a pcm_s24le",
    ),
    (
        "held.mp4",
        "-vf trim=end_frame=30 -c:v libx264 -g 20 -c:a aac",
    ),
    ("stream.ts", "-c:v libx264 -g 20 -c:a ac3"),
];

struct Source {
    folder: tempfile::TempDir,
    path: PathBuf,
    probe: Probe,
}

impl Source {
    fn new((name, options): (&str, &str)) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = made(folder.path(), name, &format!("{VIDEO} {AUDIO} {options}"));
        let probe = probe(&path).expect("readable");
        assert!(probe.video.random_access, "{name}");
        Self {
            folder,
            path,
            probe,
        }
    }

    fn all_frames(&self) -> FrameRange {
        FrameRange {
            start: 0,
            end: self.probe.video.frames,
        }
    }

    fn encoding(&self, preset: &Preset, lut: Option<&Lut>) -> FileTask {
        samples::proxy_task(self.probe.clone(), preset, lut)
    }

    fn new_folder(&self) -> PathBuf {
        tempfile::tempdir_in(&self.folder).expect("writable").keep()
    }

    /// Renders the file of `task` in `folder`.
    fn file(&self, task: &Task, folder: &Path) -> (PathBuf, Manifest) {
        let manifest = rendered(&self.path, folder, task).expect("rendered");
        let proxy = manifest.proxy.as_ref().map(|proxy| &proxy.object);
        let name = &proxy.or(manifest.subclip.as_ref()).expect("a file").name;
        (folder.join(name), manifest)
    }

    /// Renders `pieces` with `render`, and passes them to `join` as a node does.
    fn join(
        &self,
        pieces: &[Task],
        join: &Task,
        render: impl Fn(&Task, &Path) -> Manifest,
    ) -> (PathBuf, Manifest) {
        let output = self.new_folder();
        let inputs = output.join(FileTask::PIECES_FOLDER);
        fs::create_dir(&inputs).expect("writable");
        let mut video = fs::File::create(inputs.join(FileTask::VIDEO_FILE)).expect("writable");

        let mut manifests = Vec::new();
        for task in pieces {
            let folder = self.new_folder();
            let manifest = render(task, &folder);
            let fingerprint = manifest.piece.as_ref().map(|piece| piece.fingerprint);
            assert_eq!(fingerprint, join.as_file().map(|it| it.spec.fingerprint()));
            for object in manifest.objects() {
                fs::copy(folder.join(&object.name), inputs.join(&object.name)).expect("copied");
            }
            if let (Some(piece), Some(_)) = (&manifest.piece, manifest.frames) {
                let samples = fs::read(folder.join(&piece.samples[0].name)).expect("written");
                video.write_all(&samples).expect("writable");
            }
            manifests.push(manifest);
        }
        verify::seams(&manifests).expect("the pieces fit together");

        let text = serde_json::to_vec(&manifests).expect("plain data");
        fs::write(inputs.join(FileTask::MANIFESTS_FILE), text).expect("writable");
        self.file(join, &output)
    }

    /// Returns the file of one job and the joined one.
    fn both(&self, task: &FileTask) -> [PathBuf; 2] {
        let (pieces, join) = split(&FileTask {
            threads: 1,
            ..task.clone()
        });

        let (whole, expected) = self.file(&task.clone().into(), &self.new_folder());
        let (joined, found) = self.join(&pieces, &join, |task, folder| {
            rendered(&self.path, folder, task).expect("a piece")
        });
        let map = |manifest: Manifest| manifest.proxy.map(|proxy| proxy.frame_map);
        assert_eq!(map(found), map(expected), "{}", self.path.display());
        [whole, joined]
    }

    /// Renders `task` into `folder` with the same frames of a ladder; `None` if only the ladder is.
    fn with_ladder(&self, task: &FileTask, folder: &Path) -> Option<Manifest> {
        let ladder = match task.step {
            Step::Video(frames) => LadderTask {
                cuts: vec![frames.start],
                keys: vec![frames.start],
                gop_frames: 30,
                ..ladder(&self.probe, frames)
            },
            _ => ladder(&self.probe, self.all_frames()),
        };
        let ladder = Task::Ladder(LadderTask {
            proxy: Some(Box::new(task.clone())),
            ..ladder
        });

        let output = self.new_folder();
        render(&self.path, &output, ladder.clone()).expect("the ladder");
        let moved = fs::rename(output.join(LadderTask::PROXY_FOLDER), folder);
        verify::unit(&output, &ladder).expect("a valid ladder");

        let task = Task::from(task.clone());
        moved
            .ok()
            .map(|()| verify::unit(folder, &task).expect("a valid proxy"))
    }

    /// Asserts that sharing a ladder's decode, whole or in pieces, doesn't change the proxy.
    fn assert_identical_with_ladder(&self, encoding: &FileTask) {
        let (whole, _) = self.file(&encoding.clone().into(), &self.new_folder());
        let label = format!(
            "{} as {}",
            self.path.display(),
            encoding.preset().expect("a preset").codec
        );

        let folder = self.new_folder();
        let manifest = self.with_ladder(encoding, &folder).expect(&label);
        let shared = folder.join(manifest.proxy.expect("a file").object.name);
        assert_identical(&[whole.clone(), shared], &label);

        let (pieces, join) = split(encoding);
        // The middle piece is rendered alone, as after a failure.
        let (joined, _) = self.join(&pieces, &join, |task, folder| match task {
            Task::File(piece) if [0, 2].map(|it| &pieces[it]).contains(&task) => {
                self.with_ladder(piece, folder).expect(&label)
            }
            _ => rendered(&self.path, folder, task).expect("a piece"),
        });
        assert_identical(&[whole, joined], &label);
    }
}

/// The tasks of three pieces, which start at a keyframe and between keyframes, and of the audio if it
/// isn't copied. Also returns their join.
fn split(task: &FileTask) -> (Vec<Task>, Task) {
    let at = |step| {
        Task::from(FileTask {
            step,
            ..task.clone()
        })
    };
    let FrameRange { start, end } = task.spec.frames;

    let video = [(start, 20), (20, 47), (47, end)]
        .map(|(start, end)| Step::Video(FrameRange { start, end }));
    let steps = video.into_iter().chain(task.preset().map(|_| Step::Audio));
    (steps.map(at).collect(), at(Step::Join))
}

fn preset(codec: EditCodec) -> Preset {
    let [_, review] = Preset::built_in_review();
    Preset {
        codec,
        overlays: None,
        burn_in: BurnIn::default(),
        ..review
    }
}

fn output_of(program: &str, arguments: &[&str]) -> (Vec<u8>, String) {
    let output = Command::new(program).args(arguments).output();
    let output = output.expect("FFmpeg is installed");
    let log = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{log}");
    (output.stdout, log)
}

fn text(path: &Path) -> &str {
    path.to_str().expect("a plain path")
}

#[track_caller]
fn assert_identical([whole, joined]: &[PathBuf; 2], label: &str) {
    let read = |path| fs::read(path).expect("written");
    assert!(read(whole) == read(joined), "{label}");
}

/// The PSNR of `file` in millibels, against `reference` from its frame `first`.
fn psnr(file: &Path, reference: &Path, first: u64) -> i64 {
    let filter = format!(
        "[0:v]settb=1,setpts=N[a];[1:v]trim=start_frame={first},settb=1,setpts=N[b];[a][b]psnr=shortest=1"
    );
    let (file, reference) = (text(file), text(reference));
    let arguments = [
        "-i", file, "-i", reference, "-lavfi", &filter, "-f", "null", "-",
    ];
    let (_, log) = output_of("ffmpeg", &arguments);

    let (_, rest) = log.split_once("average:").expect("a result");
    let (whole, fraction) = rest.split_once('.').expect("a finite number");
    format!("{whole}{}", &fraction[..2])
        .parse()
        .expect("digits")
}

/// Checks that two H.264 files differ only in their encoded frames, which are equally good.
#[track_caller]
fn assert_equivalent(files: &[PathBuf; 2], reference: &Path, first: u64) {
    let entries = "stream=codec_name,width,height,start_time,duration,nb_read_frames,color_space:stream_tags=timecode:frame=pts";
    let [expected, found] = files.each_ref().map(|file| {
        let describe = [
            "-v",
            "error",
            "-count_frames",
            "-select_streams",
            "v",
            "-show_entries",
            entries,
            "-of",
            "csv",
            text(file),
        ];
        let (description, errors) = output_of("ffprobe", &describe);
        // x264 names itself in the first frame of each piece.
        let description = String::from_utf8_lossy(&description).replace("side_data,", "");
        let description: String = description
            .split([',', '\n'])
            .filter(|it| !it.is_empty())
            .collect::<Vec<_>>()
            .join(" ");
        let (audio, _) = output_of("ffmpeg", &["-i", text(file), "-vn", "-f", "md5", "-"]);
        (description, errors, audio)
    });
    assert_eq!(found, expected);

    let [whole, joined] = files.each_ref().map(|file| psnr(file, reference, first));
    assert!(joined >= whole - 50, "{joined} instead of {whole}");
}

#[test]
fn prores_and_dnxhr_files_are_identical() {
    let codecs = [
        EditCodec::ProresProxy,
        EditCodec::DnxhrLb,
        EditCodec::ProresHq,
    ];
    for (number, case) in first_or_all(3, SOURCES).into_iter().enumerate() {
        let source = Source::new(case);
        let own = codecs[number % codecs.len()].to_string();
        for codec in named_or_all(&[&own], codecs.map(|it| (it.to_string(), it)), |it| &it.0) {
            let files = source.both(&source.encoding(&preset(codec.1), None));
            assert_identical(&files, &format!("{} as {}", case.0, codec.0));
        }
    }
}

#[test]
fn a_proxy_from_the_decode_of_a_ladder_is_identical() {
    let others = [
        (
            "deep.mov",
            "-c:v libx265 -x265-params frame-threads=1 -preset ultrafast -pix_fmt yuv420p10le -g 20 -c:a aac",
        ),
        (
            "full-range.mp4",
            "-c:v libx264 -pix_fmt yuvj420p -g 20 -c:a aac",
        ),
        ("intra.mov", "-c:v prores_aw -c:a pcm_s16le"),
        (
            "broadcast.mxf",
            "-c:v mpeg2video -pix_fmt yuv422p -g 12 -bf 2 -c:a pcm_s24le",
        ),
    ];
    let cases = SOURCES.into_iter().chain(others).enumerate();
    let named = ["variable.mp4", "interlaced.mov"];

    for (number, case) in named_or_all(&named, cases, |(_, case)| case.0) {
        let source = Source::new(case);
        let codec = [EditCodec::DnxhrLb, EditCodec::ProresProxy][number % 2];
        let preset = Preset {
            burn_in: BurnIn {
                timecode: false,
                name: true,
            },
            ..preset(codec)
        };
        source.assert_identical_with_ladder(&source.encoding(&preset, None));
    }
}

#[test]
fn a_proxy_that_fails_does_not_affect_its_ladder() {
    let source = Source::new(SOURCES[0]);
    let overlays = Overlays {
        logo: Some(Logo {
            image: Some(protocol::id::BlobHash::of(b"")),
            position: Position::TopLeft,
            opacity_percent: 100,
        }),
        ..Overlays::default()
    };
    // The task lacks this logo.
    let preset = Preset {
        overlays: Some(Box::new(overlays)),
        ..preset(EditCodec::ProresProxy)
    };
    let encoding = source.encoding(&preset, None);

    assert!(
        source
            .with_ladder(&encoding, &source.new_folder())
            .is_none()
    );
}

#[test]
fn slates_burn_ins_luts_and_synced_audio_are_identical() {
    let source = Source::new(SOURCES[2]);
    let audio = made(
        source.folder.path(),
        "take.wav",
        "-f lavfi -i sine=440:r=44100:d=2",
    );
    let table =
        (0..8_u16).flat_map(|it| [it & 1, it >> 1 & 1, it >> 2].map(|on| 9000 + on * 40_000));
    let lut = Lut {
        name: "flat".to_owned(),
        size: 2,
        input: protocol::preset::LutInput::Levels,
        table: table.collect(),
    };
    let [_, review] = Preset::built_in_review();
    let preset = Preset {
        codec: EditCodec::ProresLt,
        lut: Some(lut.hash()),
        burn_in: BurnIn {
            timecode: true,
            name: true,
        },
        ..review
    };
    assert_eq!(preset.slate_frames(), 1);

    let encoding = FileTask {
        recording: Some(Box::new(Recording {
            input: text(&audio).to_owned(),
            parts: Vec::new(),
            probe: probe(&audio).expect("readable"),
            start_ns: 300_000_000,
        })),
        ..source.encoding(&preset, Some(&lut))
    };
    assert_identical(&source.both(&encoding), "all options");
}

#[test]
fn a_subclip_with_a_preset_is_identical() {
    let source = Source::new(SOURCES[0]);
    let frames = FrameRange { start: 7, end: 66 };
    let output = Output::of_preset(&preset(EditCodec::DnxhrHqx));

    let files = source.both(&samples::file_task(source.probe.clone(), frames, output));
    assert_identical(&files, "a range");
}

#[test]
fn h264_proxies_and_review_files_are_equally_good() {
    let source = Source::new(SOURCES[0]);
    for codec in [EditCodec::H264Intra, EditCodec::H264] {
        let files = source.both(&source.encoding(&preset(codec), None));
        assert_equivalent(&files, &source.path, 0);
    }
}

#[test]
fn encoded_subclips_are_equally_good() {
    for case in first_or_all(1, [SOURCES[0], SOURCES[5]]) {
        let source = Source::new(case);
        let frames = FrameRange { start: 7, end: 66 };
        let task = samples::subclip_task(source.probe.clone(), frames, Mode::Encode);
        assert_equivalent(&source.both(&task), &source.path, frames.start);
    }
}
