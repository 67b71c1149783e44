//! Every track is played, or named in a warning.

mod captions;

use std::fs;
use std::path::{Path, PathBuf};

use protocol::media::probe::Probe;
use protocol::worker::{SubtitlesTask, Task};

use crate::audio_files::made;
use crate::render::{probe, rendered};

const VIDEO: &str = "-f lavfi -i color=s=64x48:r=25:d=1";
const VTT: &str = "WEBVTT\n\nfirst\n00:00.200 --> 00:00.600 line:0\nHello <i>you</i>\n";

/// Makes a file from [`VIDEO`] and [`VTT`].
fn subtitled(folder: &Path, name: &str, options: &str) -> PathBuf {
    let text = folder.join("a.vtt");
    fs::write(&text, VTT).expect("writable");
    let arguments = format!("{VIDEO} -i {} -c:v mpeg4 {options}", text.display());
    made(folder, name, &arguments)
}

/// Overwrites the start of each occurrence of `from`.
fn patch(path: &Path, from: &[u8], to: &[u8]) {
    let mut bytes = fs::read(path).expect("generated");
    let starts: Vec<usize> = (0..bytes.len())
        .filter(|at| bytes[*at..].starts_with(from))
        .collect();
    assert!(!starts.is_empty(), "{from:?}");

    for at in starts {
        bytes[at..at + to.len()].copy_from_slice(to);
    }
    fs::write(path, bytes).expect("writable");
}

/// Renders the subtitles, and formats each cue as `TRACK START-END TEXT`.
fn cues(path: &Path, probe: &Probe) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let task = Task::Subtitles(SubtitlesTask {
        probe: probe.clone(),
    });
    let manifest = rendered(path, folder.path(), &task).expect("rendered");

    let mut all = Vec::new();
    for (number, track) in manifest.subtitles.iter().enumerate() {
        let bytes = fs::read(folder.path().join(&track.segments[0].object.name)).expect("written");
        for cue in media::transcript::parse(&bytes, None).expect("has cues") {
            all.push(format!(
                "{number} {}-{} {}",
                cue.start_ms, cue.end_ms, cue.text
            ));
        }
    }
    all
}

/// Asserts that the file has one warning, which contains `expected`, or none if that is empty.
#[track_caller]
fn check_warning(path: &Path, expected: &str) -> Probe {
    let found = probe(path).expect("playable");
    let warnings = &found.warnings;
    assert!(
        warnings.len() == usize::from(!expected.is_empty()) && warnings.concat().contains(expected),
        "{}: {warnings:?}",
        path.display()
    );
    found
}

#[test]
fn webvtt_in_matroska_and_webm_becomes_subtitles() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let expected = ["0 200-600 Hello you", "1 200-600 Hello you"];

    let options = "-map 0 -map 1 -map 1 -c:s:0 copy -c:s:1 srt -disposition:s:0 forced";
    let path = subtitled(folder.path(), "a.mkv", options);
    let mut found = check_warning(&path, "");
    assert_eq!(cues(&path, &found), expected);
    assert_eq!(found.subtitles[1].label.as_deref(), Some("Forced"));

    // A probe from before format level 5 lists no WebVTT tracks.
    found.subtitles.retain(|track| track.source.is_none());
    assert_eq!(cues(&path, &found), expected[..1]);

    // mkvmerge uses another codec ID, and stores only the text in the block.
    patch(&path, b"D_WEBVTT/SUBTITLES", b"S_TEXT/WEBVTT\0\0\0\0\0");
    patch(&path, b"first\nline:0\n", &[b' '; 13]);
    assert_eq!(cues(&path, &check_warning(&path, "")), expected);

    let path = subtitled(folder.path(), "a.webm", "-c:v libvpx -c:s copy");
    assert_eq!(cues(&path, &check_warning(&path, "")), expected[..1]);
}

#[test]
fn further_video_tracks_and_programmes_are_named() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let arguments = format!("{VIDEO} -map 0 -map 0 -c:v mpeg2video");
    for name in ["a.mkv", "a.ts", "a.avi", "a.mov"] {
        check_warning(
            &made(folder.path(), name, &arguments),
            "multiple video tracks",
        );
    }

    let arguments = format!("{arguments} -program st=0 -program st=1");
    check_warning(
        &made(folder.path(), "b.ts", &arguments),
        "several programmes",
    );
}

#[test]
fn other_subtitles_and_data_are_named_but_camera_metadata_is_not() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = subtitled(folder.path(), "a.mkv", "-c:s srt");
    patch(&path, b"S_TEXT/UTF8", b"S_ARIBSUB\0\0");
    check_warning(&path, "(S_ARIBSUB)");

    let path = subtitled(folder.path(), "a.mp4", "-c:s ttml -timecode 01:00:00:00");
    check_warning(&path, "(TTML)");
    patch(&path, b"stpp", b"wxyz");
    patch(&path, b"\0subt", b"\0abcd");
    check_warning(&path, "A data track was skipped because its format (wxyz)");
    patch(&path, b"\0abcd", b"\0meta");
    check_warning(&path, "");
}

#[test]
fn audio_tracks_beyond_the_limit_are_named() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let tracks = "-map 1 ".repeat(34);
    let arguments =
        format!("{VIDEO} -f lavfi -i sine=r=8000:d=1 -map 0 {tracks} -c:v mpeg4 -c:a pcm_s16le");
    check_warning(
        &made(folder.path(), "a.mov", &arguments),
        "default: 33, 34.",
    );
}
