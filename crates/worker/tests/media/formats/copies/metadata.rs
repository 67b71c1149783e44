//! Copies keep their source's metadata and data tracks, and mark them so that guests get neither.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use container::mp4::movie::{Kind, Movie};
use container::redact::Redactor;
use protocol::file::Output;
use protocol::media::isobmff::Boxes;
use protocol::media::manifest::Manifest;

use super::export::{Decoded, Export, INSTANT, PULL, SMART, task};
use super::{range, table};
use crate::pieces::{self, Plan};
use crate::probe::probe;
use crate::{first_or_all, platform};

const CAMERA: &str = "-metadata creation_time=2026-12-20T09:30:00Z -timecode 10:00:00:00";
const KEYS: &str = "-movflags use_metadata_tags -metadata com.apple.quicktime.make=Example -metadata com.apple.quicktime.model=Cine1 -metadata com.arri.camera.ColorGammaSxS=LOG-C -metadata com.apple.quicktime.location.ISO6709=+48.8577+002.2950/";
const USER_DATA: &str = "-metadata make=Example -metadata location=+48.8577+002.2950/";
const H264: &str = "-c:v libx264 -preset ultrafast -g 10";
/// A top-level box with the camera's XML, as in Sony's files.
const META: &[u8] = b"\0\0\0\x24meta\0\0\0\0\0\0\0\x18xml \0\0\0\0<Example/>\n\0";

/// Runs ffmpeg in `folder`, and returns its standard output.
fn ffmpeg(folder: &Path, arguments: &str) -> Vec<u8> {
    let mut command = Command::new("ffmpeg");
    command
        .current_dir(folder)
        .args(["-v", "error", "-nostdin"]);
    let output = command.args(arguments.split(' ')).output().expect("ffmpeg");
    assert!(output.status.success(), "{output:?}");
    output.stdout
}

fn position(bytes: &[u8], text: &[u8]) -> Option<usize> {
    bytes.windows(text.len()).position(|window| window == text)
}

/// Two seconds of video, with [`META`] and a `gpmd` track that has the sample `GPS-n` for every ten
/// frames.
fn camera_file(folder: &Path, name: &str, options: &str) -> PathBuf {
    gst::init().expect("GStreamer is installed");
    let time = |n: u32| format!("00:00:0{},{:03}", n * 400 / 1000, n * 400 % 1000);
    let cue = |n: u32| format!("{}\n{} --> {}\nGPS-{n}\n\n", n + 1, time(n), time(n + 1));
    let cues = (0..5).map(cue).collect::<Vec<_>>().concat();
    fs::write(folder.join("data.srt"), cues).expect("writable");
    let inputs = "-f lavfi -i testsrc2=s=128x72:r=25:d=2 -i data.srt";
    let arguments = format!("{inputs} {options} {CAMERA} -c:s mov_text -tag:s tx3g {name}");
    ffmpeg(folder, &arguments);

    let path = folder.join(name);
    let mut bytes = fs::read(&path).expect("a file");
    for (text, data) in [(b"tx3g", b"gpmd"), (b"sbtl", b"meta")] {
        let at = position(&bytes, text).expect("a text track");
        bytes[at..at + 4].copy_from_slice(data);
    }
    bytes.extend(META);
    fs::write(&path, bytes).expect("writable");
    path
}

fn ffmpeg_of(path: &Path, arguments: &str) -> Vec<u8> {
    let name = path.file_name().expect("a name").to_string_lossy();
    let folder = path.parent().expect("a folder");
    ffmpeg(folder, &format!("-i {name} {arguments}"))
}

/// The numbers of the `GPS-n` samples that ffmpeg reads from the data track of `path`.
fn data_samples(path: &Path) -> String {
    let data = ffmpeg_of(path, "-map 0:d:0 -c copy -f data -");
    let digits = data.into_iter().filter(u8::is_ascii_digit);
    digits.map(char::from).collect()
}

/// The frame at which the second sample of the data track starts, even without the edit list.
fn frame_of_second_sample(file: &[u8]) -> u64 {
    let moov = Boxes::new(file).find(*b"moov").expect("an index");
    let movie = Movie::parse(moov).expect("a valid index");
    let track = movie.of_kind(Kind::Other).next().expect("a data track");
    assert_eq!(track.edits[0].media_time, Some(0));

    let sample = track.samples.iter().nth(1).expect("two samples");
    sample.time.unsigned_abs() * 25 / u64::from(track.timescale)
}

/// Replaces the copy at `path` with the file that a guest gets.
fn redact(path: &Path, manifest: &Manifest) {
    let bytes = fs::read(path).expect("a file");
    let redacted = Redactor::new(manifest.private.clone(), 0).redact(bytes);
    fs::write(path, redacted).expect("writable");
}

/// Checks that `path` has no location and no data track.
fn check_is_anonymous(path: &Path) {
    let bytes = fs::read(path).expect("a file");
    for text in ["48.8577", "loci", "GPS-", "gpmd", "Example"] {
        assert_eq!(position(&bytes, text.as_bytes()), None, "{text}");
    }
    assert_eq!(probe(path).expect("playable").found.recording.place, None);
}

#[test]
fn a_copy_has_the_metadata_and_data_of_its_range_and_guests_get_neither() {
    let sources = [
        ("keys.mov", format!("{H264} {KEYS}")),
        ("user-data.mp4", format!("{H264} {USER_DATA}")),
        ("user-data.mov", format!("-c:v prores {USER_DATA}")),
    ];
    let folder = tempfile::tempdir().expect("a temporary folder");

    for (name, options) in first_or_all(2, sources) {
        let path = camera_file(folder.path(), name, &options);
        let source = probe(&path).expect(name);
        assert!(source.found.recording.place.is_some(), "{name}");

        for output in [PULL, INSTANT, SMART] {
            let label = format!("{name} {output:?}");
            let export = Export::render(&path, task(&source, range(15, 28), output));
            let Export { manifest, path, .. } = &export.expect(&label);

            let found = probe(path).expect(&label);
            assert_eq!(found.found.recording, source.found.recording, "{label}");
            assert_eq!(data_samples(path), "12", "{label}");
            assert_eq!(manifest.lost_metadata, [""; 0], "{label}");

            let frames = Decoded::of(path, 0, false).frames;
            let bytes = fs::read(path).expect("a file");
            assert!(position(&bytes, META).is_some(), "{label}");
            let start = manifest.frames.expect("a range").start;
            assert_eq!(frame_of_second_sample(&bytes), 20 - start, "{label}");
            redact(path, manifest);
            check_is_anonymous(path);
            assert_eq!(Decoded::of(path, 0, false).frames, frames, "{label}");
        }

        let encoded = task(&source, range(15, 28), &Output::H264);
        check_is_anonymous(&Export::render(&path, encoded).expect(name).path);
    }
}

#[test]
fn a_location_in_the_video_stream_is_in_no_rendition_and_in_no_guests_copy() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mdpm = "17ee8c60-f84d-11d9-8cd6-0800200c9a66+MDPM\x02N48.8577E2";
    let options = format!("{H264} -bsf:v h264_metadata=sei_user_data={mdpm}");
    let path = camera_file(folder.path(), "mdpm.mp4", &options);
    let source = probe(&path).expect("playable");
    let frames = Decoded::of(&path, 0, false).frames;

    let copy = task(&source, range(0, 50), INSTANT);
    let copy = Export::render(&path, copy).expect("copied");
    assert!(position(&fs::read(&copy.path).expect("a file"), b"48.8577").is_some());
    redact(&copy.path, &copy.manifest);
    let renditions = pieces::render(&path, &source, source.video.display, Plan::Passthrough);
    let renditions = renditions.expect("rendered");

    for path in [&copy.path, &renditions.files[0]] {
        check_is_anonymous(path);
        assert_eq!(Decoded::of(path, 0, false).frames, frames);
    }
}

#[test]
fn what_a_pull_cannot_keep_is_listed() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let chapters = ";FFMETADATA1\n[CHAPTER]\nTIMEBASE=1/1\nSTART=0\nEND=2\ntitle=Intro\n";
    fs::write(folder.path().join("chapters"), chapters).expect("writable");
    let fragments = format!("{H264} {USER_DATA} -movflags frag_keyframe+empty_moov");

    for (name, options, lost) in [
        ("fragments.mp4", fragments, "the gpmd track"),
        (
            "chapters.mp4",
            format!("-i chapters {H264}"),
            "the chapters and markers",
        ),
    ] {
        let path = camera_file(folder.path(), name, &options);
        let source = probe(&path).expect(name);
        let pull = task(&source, range(10, 20), PULL);

        let export = Export::render(&path, pull).expect(name);

        assert_eq!(export.manifest.lost_metadata, [lost], "{name}");
        let found = probe(&export.path).expect(name);
        assert_eq!(found.found.recording, source.found.recording, "{name}");
    }
}

#[test]
fn a_pull_from_mxf_names_its_writer_and_has_avids_atoms_of_its_frames() {
    let words = |kind: &[u8], words: &[u32]| {
        let words = words.iter().flat_map(|word| word.to_be_bytes());
        kind.iter().copied().chain(words).collect::<Vec<_>>()
    };
    let cases = [
        // 4:2:2 with 10 bits, and two fields.
        ("dnxhr.mxf", words(b"ADHR0001", &[1271, 0, 2, 0, 0])),
        ("dnxhd-fields.mxf", words(b"APRG0001", &[2, 0])),
    ];

    for (name, atom) in cases {
        let path = table::file(name);
        if platform::refuses(&path) {
            continue;
        }
        let source = probe(&path).expect(name);
        let pull = task(&source, range(1, 2), PULL);

        let export = Export::render(&path, pull).expect(name);

        let bytes = fs::read(&export.path).expect("a file");
        assert!(position(&bytes, &atom).is_some(), "{name}");
        let tags = ffmpeg_of(&export.path, "-map_metadata 0 -f ffmetadata -");
        assert!(position(&tags, b"product_version=").is_some(), "{name}");
    }
}
