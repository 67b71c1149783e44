//! Tracks that a demuxer misses or misreads, and the names of unsupported codecs.

use std::fs;
use std::path::Path;

use protocol::subclip::Mode;

use super::codecs::position;
use super::{RATE, Source, VIDEO, frame_numbers, peak, samples, tone};
use crate::audio_files::made;
use crate::first_or_all;
use crate::probe::probe;
use crate::render::amplitude;

type Bytes = &'static [u8];

/// Replaces every `from` in `bytes`.
fn replace(bytes: &mut [u8], from: &[u8], to: &[u8]) {
    while bytes.windows(from.len()).any(|window| window == from) {
        let at = position(bytes, from);
        bytes[at..at + to.len()].copy_from_slice(to);
    }
}

#[test]
fn audio_that_starts_late_plays_at_its_time() {
    let cases = [
        ("a.vob", 25, 3, "-c:a ac3 -f dvd"),
        ("a.mpg", 25, 3, "-c:a mp2"),
        ("a.flv", 5, 7, "-c:a aac"),
    ];
    for (name, rate, start, options) in first_or_all(1, cases) {
        let video = format!("-f lavfi -i testsrc2=s=256x144:r={rate}:d={start}.6");
        let audio = format!("-itsoffset {start} {}", tone("0.5", "0.6"));
        let source = Source::new(name, &format!("{video} {audio} {options}"));
        assert!(source.probe.warnings.is_empty(), "{:?}", source.probe);
        let check = |samples: &[f32], second: u64| {
            let onset = samples.iter().position(|it| it.abs() > 0.2).expect(name);
            let ms = (onset * 1000 / RATE) as u64;
            assert!(ms.abs_diff(second * 1000) <= 20, "{name}: {ms} ms");
        };
        check(&source.rendition(), start);
        check(&samples(&source.proxy().1, 0), start);
        let subclip = source.subclip((start - 1) * rate, source.probe.video.frames, Mode::Smart);
        check(&samples(&subclip.1, 0), 1);
    }
}

#[test]
fn a_listed_track_that_the_demuxer_omits_causes_a_warning() {
    // A Matroska track gets the video's number, and a substream the id of TrueHD.
    let patches: [(&str, Bytes, Bytes); 2] = [
        ("a.mkv", b"\xd7\x81\x02\x73\xc5", b"\xd7\x81\x01"),
        ("a.vob", b"\x80\x01\x00\x01\x0b\x77", b"\xb0"),
    ];
    for (name, from, to) in patches {
        let arguments = format!("{VIDEO} {} -c:v mpeg2video -c:a ac3", tone("0.5", "0.02"));
        let source = Source::changed(name, &arguments, |_, bytes| replace(bytes, from, to));
        let warning = "An audio track was skipped because it can't be read.";
        assert_eq!(source.probe.warnings, [warning], "{name}");
    }
}

#[test]
fn dv_above_25_mbit_plays_with_its_audio() {
    let tones = format!("{} {}", tone("0.2", "1"), tone("0.4", "1"));
    let options = "-map 0 -map 1 -map 2 -t 0.2 -af pan=stereo|c0=c0 -pix_fmt yuv422p";
    let cases = [
        (
            "ntsc.dv",
            "720x480 -vf fps=30000/1001,trim=end_frame=5",
            "853x480",
        ),
        ("50.dv", "720x576", "1024x576"),
        ("100.dv", "1440x1080", "1920x1080"),
        ("50.avi", "720x576", "1024x576"),
        ("50.mov", "720x576", "1024x576"),
    ];
    for (name, size, display) in first_or_all(1, cases) {
        let codecs = format!("-s {size} -c:v dvvideo -c:a pcm_s16le");
        let arguments = format!("{VIDEO} {tones} {options} {codecs}");
        let Some(source) = Source::unless_refused(name, &arguments) else {
            continue;
        };
        let video = &source.probe.video;
        assert_eq!(video.display.to_string(), display, "{name}");
        assert_eq!((video.frames, source.probe.audio.len()), (5, 2), "{name}");
        assert!(peak(&source.rendition()) > 0.15, "{name}");

        let (proxy, subclip) = (source.proxy(), source.subclip(1, 4, Mode::Smart));
        if name == "50.dv" {
            assert_eq!(frame_numbers(&proxy.1), [0, 1, 2, 3, 4]);
        }
        assert_eq!(frame_numbers(&subclip.1).len(), 3, "{name}");
        for (_folder, file) in [proxy, subclip] {
            let peaks = [0, 1].map(|track| peak(&samples(&file, track)));
            let error = (peaks[0] - 0.2).abs() + (peaks[1] - 0.4).abs();
            assert!(error < 0.01, "{name}: {peaks:?}");
        }
    }
}

#[test]
fn an_unrecorded_pair_of_dv50_is_no_track() {
    // The header declares two pairs, and ffprobe lists both, but the second has only filler.
    let arguments = format!("{VIDEO} {} -t 0.2 -target ntsc-dv50", tone("0.2", "1"));
    if let Some(source) = Source::unless_refused("one.dv", &arguments) {
        assert_eq!(source.probe.audio.len(), 1);
    }
}

#[test]
fn screen_capture_and_legacy_audio_codecs_play() {
    let cases = [
        ("nellymoser.flv", "-c:v flashsv -c:a nellymoser -ar 44100"),
        ("swf.flv", "-c:a adpcm_swf -ar 44100"),
        ("g726.avi", "-c:v zmbv -c:a g726 -ar 8000"),
        (
            "s302m.ts",
            "-c:a s302m -strict -2 -af pan=stereo|c0=c0|c1=c0",
        ),
    ];
    for (name, options) in first_or_all(1, cases) {
        let source = Source::new(name, &format!("{VIDEO} {} {options}", tone("0.5", "1")));
        assert_eq!(source.probe.video.frames, 25, "{name}");
        let found = amplitude(&source.rendition(), 440.0);
        assert!(found > 0.3, "{name}: {found}");
    }
}

#[test]
fn unsupported_codecs_are_named() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let message = |path: &Path| match probe(path) {
        Ok(found) => found.warnings.concat(),
        Err(failure) => failure.message,
    };
    let cases: [(&str, &str, Bytes, Bytes, &str); 9] = [
        ("a.avi", "-c:v utvideo", b"", b"", "video codec: Ut Video."),
        ("a.mkv", "-c:v utvideo", b"", b"", "video codec: Ut Video."),
        ("a.asf", "-c:v utvideo", b"", b"", "video codec: Ut Video."),
        ("b.mkv", "-c:v snow -c:a mp2", b"", b"", "`V_SNOW`"),
        ("c.mkv", "-c:a mp2", b"A_MPEG/L2", b"A_NEW", "(A_NEWG/L2)"),
        (
            "b.avi",
            "-c:a adpcm_yamaha",
            b"",
            b"",
            "(wave_format_0x0020)",
        ),
        (
            "a.ts",
            "-c:v ffv1",
            b"",
            b"",
            "video codec: stream type 0x06.",
        ),
        (
            "a.mxf",
            "",
            b"\x02\x04\x60\x01",
            b"\x02\x23",
            "codec: FFV1 in MXF.",
        ),
        (
            "b.mxf",
            "",
            b"\x01\x02\x06\x03\x00",
            b"\x01\x02\x17",
            "codec: AAC in MXF.",
        ),
    ];
    for (name, options, from, to, expected) in cases {
        let arguments = format!("{VIDEO} {} -t 0.2 {options}", tone("0.5", "1"));
        let path = made(folder.path(), name, &arguments);
        if !from.is_empty() {
            let mut bytes = fs::read(&path).expect("generated");
            replace(&mut bytes, from, to);
            fs::write(&path, bytes).expect("writable");
        }
        let message = message(&path);
        assert!(message.contains(expected), "{name}: {message}");
    }
}
