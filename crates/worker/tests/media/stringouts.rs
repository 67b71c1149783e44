//! Tests the pieces and the audio of string-outs.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, FrameRate, Resolution};
use protocol::preset::Lut;
use protocol::stringout::{Conform, Format, Piece};
use protocol::worker::{Recording, StringoutAudioTask, StringoutPieceTask, Task};
use tempfile::TempDir;
use testkit_base::samples;

use super::audio_files::made;
use super::numbered::{read, set};
use super::render::{joined, ladder, probe, rendered};
use super::subclips::grey;
use super::{first_or_all, named_or_all};

const SIZE: Resolution = samples::resolution(128, 72);

/// The task for the frames `source` as one piece of a string-out with `size` and `rate`.
pub(super) fn piece(
    probe: &Probe,
    source: Range<u64>,
    size: Resolution,
    rate: FrameRate,
) -> StringoutPieceTask {
    let Range { start, end } = source;
    let item = Conform {
        source: FrameRange { start, end },
        source_rate: probe.video.frame_rate,
        rate,
    };
    StringoutPieceTask {
        piece: Piece {
            format: Format { size, rate },
            item: Some(item),
            offsets: FrameRange {
                start: 0,
                end: item.frames(),
            },
        },
        probe: Some(probe.clone()),
        lut: None,
        grade: None,
        recording: None,
        renditions: vec![samples::rendition("full", size, 4000)],
        gop_frames: 50,
        segment_frames: 100,
        threads: 2,
    }
}

/// The verified result of a task, and its first track as a file.
pub(super) struct Rendered {
    folder: TempDir,
    manifest: Manifest,
    pub(super) file: PathBuf,
}

impl Rendered {
    fn of(input: &Path, task: &Task) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let manifest = rendered(input, folder.path(), task);
        let manifest = manifest.unwrap_or_else(|error| panic!("{}: {error}", input.display()));
        let file = joined(folder.path(), &manifest.tracks[0]);
        Self {
            folder,
            manifest,
            file,
        }
    }

    pub(super) fn piece(input: &Path, task: &StringoutPieceTask) -> Self {
        Self::of(input, &Task::StringoutPiece(Box::new(task.clone())))
    }

    fn numbers(&self, rotation: u16) -> Vec<u64> {
        let frames = grey(&self.file).into_iter();
        frames
            .map(|it| read(&it, rotation).expect("a number"))
            .collect()
    }

    pub(super) fn pcm(&self) -> Vec<i16> {
        let name = &self.manifest.subclip.as_ref().expect("it is audible").name;
        left(&std::fs::read(self.folder.path().join(name)).expect("it was verified"))
    }

    fn decoded(&self, options: &str) -> Vec<u8> {
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg.arg("-i").arg(&self.file).args(options.split(' '));
        ffmpeg
            .arg("-")
            .output()
            .expect("ffmpeg is installed")
            .stdout
    }
}

fn left(pcm: &[u8]) -> Vec<i16> {
    let samples = pcm.chunks_exact(4);
    samples
        .map(|it| i16::from_le_bytes([it[0], it[1]]))
        .collect()
}

fn rate(text: &str) -> FrameRate {
    FrameRate::parse(text).expect("a frame rate")
}

#[test]
fn pieces_show_the_conformed_frames_of_the_renditions() {
    gst::init().unwrap();
    let names = ["n-variable.mp4", "n-tff.mov", "n-90.mp4", "n-open-gop.mp4"];
    let cases = set().into_iter().filter(|case| case.core);
    for case in named_or_all(&names, cases, |case| case.name) {
        let path = case.file();
        let mut probe = probe(&path).unwrap();
        let end = probe.video.frames;
        let numbers = if probe.video.variable_frame_rate {
            let task = Task::Ladder(ladder(&probe, FrameRange { start: 0, end }));
            Rendered::of(&path, &task).numbers(case.rotation)
        } else {
            (0..end).collect()
        };
        for (source, to, can_seek) in [
            (end / 2..end / 2 + 1, "25", true),
            (end - 7..end, "59.94", true),
            (2..9, "15", false),
        ] {
            probe.video.random_access &= can_seek;
            let mut task = piece(&probe, source, probe.video.display.even(), rate(to));
            task.piece.offsets.start = task.piece.offsets.end / 3;
            let (item, offsets) = (task.piece.item.unwrap(), task.piece.offsets);
            let expected: Vec<u64> = (offsets.start..offsets.end)
                .map(|offset| numbers[usize::try_from(item.source_frame(offset)).unwrap()])
                .collect();
            let found = Rendered::piece(&path, &task).numbers(case.rotation);
            assert_eq!(found, expected, "{} at {to} fps", case.name);
        }
    }
}

#[test]
fn pieces_are_padded_bt709_with_one_init_segment() {
    let folder = tempfile::tempdir().unwrap();
    let inverting = Lut {
        name: "negative".to_owned(),
        size: 2,
        input: protocol::preset::LutInput::Levels,
        table: (0..8_u16)
            .flat_map(|at| [0, 1, 2].map(|bit| (1 - (at >> bit & 1)) * u16::MAX))
            .collect(),
    };
    let mut inits = BTreeSet::new();
    let sop = "(1.2 0.8 1)(0.1 0 -0.05)(1 1.3 0.9)";
    let grade = Some(protocol::grade::Cdl::parse(Some(sop), Some("0.5")).unwrap());
    for (format, lut, is_gap, expected) in [
        ("yuv420p", None, false, [40, 200, 60]),
        ("yuvj420p", None, false, [40, 200, 60]),
        ("yuv422p10le", None, false, [40, 200, 60]),
        (
            "yuv420p",
            Some((inverting.clone(), None)),
            false,
            [215, 55, 195],
        ),
        // OpenColorIO's result for the grade, inverted.
        ("yuv420p", Some((inverting, grade)), false, [159, 126, 167]),
        ("yuv420p", None, true, [0, 0, 0]),
    ] {
        let options = format!(
            "-f lavfi -i color=0x28c83c:s=96x96:d=1 -c:v libx264 -colorspace smpte170m -pix_fmt {format}"
        );
        let mut path = made(folder.path(), "a.mp4", &options);
        let mut task = piece(&probe(&path).unwrap(), 3..4, SIZE, rate("25"));
        if let Some((lut, grade)) = lut {
            (task.lut, task.grade) = (Some(lut), grade);
        }
        if is_gap {
            (task.piece.item, task.probe, path) = (None, None, PathBuf::new());
            task.piece.offsets.end = 230;
        }
        let result = Rendered::piece(&path, &task);
        assert_eq!(result.manifest.subclip, None);
        inits.insert(result.manifest.tracks[0].init.name.clone());
        let rgb = result.decoded(
            "-frames:v 1 -sws_flags accurate_rnd+full_chroma_int -pix_fmt rgb24 -f rawvideo",
        );
        for (x, expected) in [(14, [0; 3]), (40, expected), (88, expected), (114, [0; 3])] {
            let found = &rgb[(36 * 128 + x) * 3..][..3];
            let is_close = found.iter().zip(expected).all(|(a, b)| a.abs_diff(b) <= 4);
            assert!(
                is_close,
                "{format} at {x}: {found:?} instead of {expected:?}"
            );
        }
    }
    assert_eq!(inits.len(), 1);
}

/// The sRGB value 0.25 has the light of 0.29 on a BT.1886 display.
#[test]
fn an_srgb_item_keeps_its_light() {
    let folder = tempfile::tempdir().unwrap();
    for (transfer, expected) in [("iec61966-2-1", 79), ("bt709", 71)] {
        let options = format!(
            "-f lavfi -i color=s=128x72:d=1,geq=lum=71:cb=128:cr=128 -c:v libx264 -x264-params colorprim=bt709:transfer={transfer}:colormatrix=bt709"
        );
        let path = made(folder.path(), "a.mp4", &options);
        let task = piece(&probe(&path).unwrap(), 3..4, SIZE, rate("25"));

        let frame = Rendered::piece(&path, &task).decoded("-frames:v 1 -f rawvideo");

        let luma = frame[36 * 128 + 64];
        assert!(luma.abs_diff(expected) <= 1, "{transfer}: {luma}");
    }
}

#[test]
fn audio_has_exactly_the_samples_of_the_item() {
    let folder = tempfile::tempdir().unwrap();
    let counting = "-f lavfi -i aevalsrc=mod(n\\,30000)/32768:s=48000:d=4 -c:a pcm_s16le";
    let counted = |range: Range<i32>| range.map(|at| i16::try_from(at % 30_000).unwrap());
    let silence = |count| std::iter::repeat_n(0, count);
    let recording = made(folder.path(), "a.wav", counting);
    for name in first_or_all(1, ["a.mov", "a.mkv", "a.mxf"]) {
        let options = format!("-f lavfi -i color=gray:s=128x72:d=4 {counting}");
        let path = made(folder.path(), name, &options);
        // Three frames last 5,760 samples, and are conformed to 6,000.
        let mut task = piece(&probe(&path).unwrap(), 75..78, SIZE, rate("24"));
        task.piece.offsets.start = 1;
        let expected = counted(146_000..149_760).chain(silence(240));
        assert!(expected.eq(Rendered::piece(&path, &task).pcm()), "{name}");

        let mut synced = |start_ns| {
            task.recording = Some(Box::new(Recording {
                input: recording.to_str().unwrap().to_owned(),
                parts: Vec::new(),
                probe: probe(&recording).unwrap(),
                start_ns,
            }));
            Rendered::piece(&path, &task)
        };
        let expected = silence(2800).chain(counted(0..960)).chain(silence(240));
        assert!(expected.eq(synced(3_100_000_000).pcm()));
        let expected = counted(189_200..192_000).chain(silence(1200));
        assert!(expected.eq(synced(-900_000_000).pcm()));
        assert_eq!(synced(-60_000_000_000).manifest.subclip, None);
    }
    // An audio file plays over black.
    let probe = probe(&recording).unwrap();
    let second = probe.video.frame_rate.frames_in_ms(1000);
    let task = piece(&probe, second..2 * second, SIZE, probe.video.frame_rate);
    let result = Rendered::piece(&recording, &task);
    assert!(counted(48_000..96_000).eq(result.pcm()));
    let pixels = result.decoded("-fps_mode passthrough -pix_fmt gray -f rawvideo");
    assert_eq!(pixels.len(), 25 * 128 * 72);
    assert!(pixels.iter().all(|luma| *luma < 20));
}

#[test]
fn a_still_is_held_in_every_piece() {
    let folder = tempfile::tempdir().unwrap();
    let options = "-f lavfi -i color=white:s=96x96 -frames:v 1 -update 1";
    let path = made(folder.path(), "a.png", options);
    let mut task = piece(&probe(&path).unwrap(), 0..1, SIZE, rate("29.97"));
    task.piece.item = Some(Conform::held(150, rate("29.97")));
    task.piece.offsets = FrameRange {
        start: 90,
        end: 150,
    };
    let result = Rendered::piece(&path, &task);
    assert_eq!(result.manifest.subclip, None);
    let pixels = result.decoded("-fps_mode passthrough -pix_fmt gray -f rawvideo");
    assert_eq!(pixels.len(), 60 * 128 * 72);
    for frame in pixels.chunks(128 * 72) {
        assert!(frame[36 * 128 + 4] < 20 && frame[36 * 128 + 64] > 225);
    }
}

#[test]
fn encoding_does_not_move_the_audio() {
    gst::init().unwrap();
    let format = Format {
        size: SIZE,
        rate: rate("29.97"),
    };
    let task = StringoutAudioTask {
        format,
        frames: 75,
        kbps: 256,
        segment_frames: 30,
    };
    let mut pcm = vec![0; 120_120 * 4];
    pcm[100_000 * 4 + 1] = 100;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), pcm).unwrap();
    let result = Rendered::of(file.path(), &Task::StringoutAudio(task));
    let samples = left(&result.decoded("-f s16le"));
    let loudest = (0..samples.len()).max_by_key(|at| samples[*at]);
    assert_eq!(loudest, Some(100_000));
}
