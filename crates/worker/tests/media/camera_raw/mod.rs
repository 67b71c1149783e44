//! Tests probing and rendering of camera raw, with a stand-in for the vendor's element.

mod stand_in;

use std::path::Path;

use protocol::media::FrameRange;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::Task;
use testkit_base::samples;

use self::stand_in::{FRAMES, level};
use super::acceptance::proxy;
use super::render::{amplitude, audio, ffmpeg, ladder, left_channel, rendered, stills};
use super::subclips::{cut, grey};

/// Brightness of all frames of a file.
fn levels(path: &Path) -> Vec<u8> {
    let frames = grey(path);
    frames.iter().map(|frame| frame[frame.len() / 2]).collect()
}

#[test]
fn clips_are_read_by_an_installed_element() {
    stand_in::register();
    let folder = tempfile::tempdir().expect("a temporary folder");
    let clip = folder.path().join("original");
    std::fs::write(&clip, "raw").expect("writable");
    let facts = worker::jobs::probe::run(&samples::probe_request(&clip, "A001_C001.BRAW"));
    let facts = facts.expect("there is an element");
    media::verify::facts(&facts).expect("plausible");
    assert_eq!(
        (facts.container.as_str(), facts.video.frames),
        ("braw", FRAMES)
    );
    assert_eq!(facts.reel.as_deref(), Some("A001"));
    let start = facts
        .timecode
        .as_ref()
        .map(|timecode| timecode.text.as_str());
    assert_eq!(start, Some("10:00:00:00"));

    let part = FrameRange { start: 26, end: 52 };
    for (name, task) in [
        ("part", Task::Ladder(ladder(&facts, part))),
        ("stills", stills(&facts)),
    ] {
        rendered(&clip, &folder.path().join(name), &task).expect(name);
    }
    let audio_track = folder.path().join("sound");
    let manifest =
        rendered(&clip, &audio_track, &audio(&facts).expect("offered")).expect("rendered");
    let samples = left_channel(&audio_track, &manifest.tracks[0]);
    assert!(amplitude(&samples, 440.0) > 0.2);

    let presets = Preset::built_in();
    let (_folder, path, _) = proxy(&clip, &facts, &presets[0]).expect("made");
    let expected: Vec<u8> = (0..FRAMES).map(level).collect();
    let input = ["-i", path.to_str().expect("a plain path")];
    let options = "-vf crop=2:2 -pix_fmt yuv422p -f rawvideo";
    let frames = ffmpeg(&input, options, Path::new("-"));
    let luma: Vec<u8> = frames.into_iter().step_by(8).collect();
    assert_eq!(luma, expected);
    let whole = FrameRange {
        start: 0,
        end: FRAMES,
    };
    let clips = [whole, part].map(|frames| {
        let (_folder, path) = cut(&clip, &facts, frames, Mode::Encode).expect("cut");
        levels(&path)
    });
    assert_eq!(clips[0].len(), expected.len());
    assert_eq!(clips[0][26..52], clips[1]);
}
