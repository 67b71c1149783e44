//! Audio that is stored only in the frames of a DV tape capture.

use std::path::Path;

use protocol::subclip::Mode;

use super::{RATE, Source, VIDEO, decoded, floats, peak, tone};
use crate::audio_files::made;

const PAL: &str = "-target pal-dv";
const NTSC: &str = "-target ntsc-dv";
/// 12-bit codes that are linear, and their level.
const LOUD: (u8, f32) = (0x1f, 0.015_14);
const QUIET: (u8, f32) = (0x10, 0.007_81);

/// Ten frames with a 16-bit tone.
fn frames(target: &str) -> Vec<Vec<u8>> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let arguments = format!("{VIDEO} {} -t 0.5 {target}", tone("0.5", "1"));
    let bytes = std::fs::read(made(folder.path(), "a.dv", &arguments)).expect("generated");
    let frame_bytes = if target == PAL { 144_000 } else { 120_000 };
    let frames = bytes.chunks(frame_bytes).take(10);
    frames.map(<[u8]>::to_vec).collect()
}

/// Replaces the audio of `frame` with two constant 12-bit pairs, given by their high bytes.
fn set_pairs(frame: &mut [u8], pairs: [u8; 2]) {
    let sequences = frame.len() / 12_000;
    for (number, sequence) in frame.chunks_mut(12_000).enumerate() {
        let high = pairs[number * 2 / sequences];
        for block in sequence[480..].chunks_mut(1280) {
            block[8..80].copy_from_slice(&[high, high, 0].repeat(24));
            if block[3] == 0x50 {
                block[4] = block[4] & 0xc0 | if sequences == 12 { 16 } else { 15 };
                block[5] = 0x30;
                block[7] = block[7] & 0xc0 | 0x11;
            }
        }
    }
}

/// A type 1 AVI file. Frames from `split` on are in an extension, as after the first gigabyte.
fn type_1(frames: &[Vec<u8>], split: usize) -> Vec<u8> {
    let size = |length: usize| u32::try_from(length).expect("a small file");
    let words =
        |words: &[u32]| -> Vec<u8> { words.iter().flat_map(|it| it.to_le_bytes()).collect() };
    let chunk = |id: &[u8], parts: &[&[u8]]| {
        let data = parts.concat();
        [id, &words(&[size(data.len())]), &data].concat()
    };
    let (scale, rate, height) = match frames[0].len() {
        144_000 => (1, 25, 576),
        _ => (1001, 30_000, 480),
    };
    let (count, frame_us) = (size(frames.len()), scale * 1_000_000 / rate);
    let parts = [&frames[..split], &frames[split..]];

    let header = |index: &[u32]| {
        let main = [frame_us, 0, 0, 0, size(split), 0, 1, 0, 720, height];
        let avih = chunk(b"avih", &[&words(&main), &[0; 16]]);
        let stream = words(&[0, 0, 0, scale, rate, 0, count]);
        let strh = chunk(b"strh", &[b"iavsdvsd", &stream, &[0; 20]]);
        let indx = chunk(
            b"indx",
            &[&words(&[4, 2]), b"00__", &[0; 12], &words(index)],
        );
        let strf = chunk(b"strf", &[&[0; 32]]);
        let strl = chunk(b"LIST", &[b"strl", &strh, &strf, &indx]);
        chunk(b"LIST", &[b"hdrl", &avih, &strl])
    };
    // Appends the RIFF chunk of `part`, and returns its entry in the super index.
    let append = |file: &mut Vec<u8>, head: &[u8], part: &[Vec<u8>]| {
        let start = file.len() + 8 + head.len() + 12;
        let (mut data, mut entries) = (Vec::new(), Vec::new());
        for frame in part {
            entries.extend([size(start + data.len() + 8), size(frame.len())]);
            data.extend(chunk(b"00__", &[frame]));
        }
        let kind = words(&[0x0100_0002, size(part.len())]);
        let index = chunk(b"ix00", &[&kind, b"00__", &[0; 12], &words(&entries)]);
        let movi = chunk(b"LIST", &[b"movi", &data, &index]);
        file.extend(chunk(b"RIFF", &[head, &movi]));
        [
            size(start + data.len()),
            0,
            size(index.len()),
            size(part.len()),
        ]
    };

    let mut file = Vec::new();
    let head = [b"AVI ", &header(&[0; 8])[..]].concat();
    let first = append(&mut file, &head, parts[0]);
    let second = append(&mut file, b"AVIX", parts[1]);
    file[12..8 + head.len()].copy_from_slice(&header(&[first, second].concat()));
    file
}

/// Returns `None` if dvdemux is missing.
fn source(name: &str, bytes: &[u8]) -> Option<Source> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join(name);
    std::fs::write(&path, bytes).expect("written");
    (!crate::platform::refuses(&path)).then(|| Source::probed(name, folder, path))
}

/// The first channel of an audio track, resampled to [`RATE`].
fn samples(file: &Path, track: usize) -> Vec<f32> {
    let arguments = format!("-map 0:a:{track} -af pan=mono|c0=c0 -ar {RATE} -f f32le");
    floats(&decoded(file, &arguments))
}

/// The peak in the middle of a frame.
fn level(samples: &[f32], frame: usize, target: &str) -> f32 {
    let length = if target == PAL { RATE / 25 } else { 1602 };
    peak(&samples[frame * length..][600..1000])
}

#[test]
fn type_1_avi_plays_in_sync_across_dropped_frames() {
    for target in [PAL, NTSC] {
        let mut frames = frames(target);
        frames[3].clear();
        frames[4].clear();
        let Some(source) = source("a.avi", &type_1(&frames, 7)) else {
            return;
        };
        assert_eq!(
            (source.probe.video.frames, source.probe.audio.len()),
            (10, 1)
        );
        assert!(source.probe.warnings.is_empty(), "{:?}", source.probe);

        let check = |samples: &[f32], first: usize| {
            for (frame, bytes) in frames.iter().enumerate().skip(first) {
                let expected = if bytes.is_empty() { 0.0 } else { 0.35 };
                let level = level(samples, frame - first, target);
                assert!((level - expected).abs() < 0.05, "{target} {frame}: {level}");
            }
        };
        check(&source.rendition(), 0);
        check(&samples(&source.proxy().1, 0), 0);
        check(&samples(&source.subclip(2, 10, Mode::Smart).1, 0), 2);
    }
}

#[test]
fn a_second_pair_is_a_track_unless_it_is_silent() {
    for (name, target) in [("a.dv", PAL), ("a.avi", NTSC)] {
        let mut frames = frames(target);
        let source = |frames: &[Vec<u8>]| match name {
            "a.dv" => source(name, &frames.concat()),
            _ => source(name, &type_1(frames, 5)),
        };
        let check = |samples: &[f32], frame: usize, expected: f32| {
            let level = level(samples, frame, target);
            assert!((level - expected).abs() < 0.001, "{name} {frame}: {level}");
        };

        for frame in &mut frames {
            set_pairs(frame, [LOUD.0, 0]);
        }
        let Some(silent) = source(&frames) else {
            return;
        };
        assert_eq!(silent.probe.audio.len(), 1, "{name}");
        check(&silent.rendition(), 5, LOUD.1);

        for frame in &mut frames[6..] {
            set_pairs(frame, [LOUD.0, QUIET.0]);
        }
        let dubbed = source(&frames).expect("dvdemux is installed");
        assert!(dubbed.probe.warnings.is_empty(), "{:?}", dubbed.probe);
        assert!(peak(&dubbed.rendition()) > 0.01, "{name}");
        for (_folder, file) in [dubbed.proxy(), dubbed.subclip(0, 9, Mode::Smart)] {
            let [first, second] = [0, 1].map(|track| samples(&file, track));
            check(&first, 7, LOUD.1);
            check(&second, 4, 0.0);
            check(&second, 7, QUIET.1);
        }
    }
}

#[test]
fn audio_in_dv_frames_that_is_not_played_causes_a_warning() {
    let mut frames = frames(PAL);
    for frame in &mut frames {
        set_pairs(frame, [LOUD.0, QUIET.0]);
    }
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, frames.concat()).expect("written");
    let input = file.path().display();

    for (name, options, expected) in [
        (
            "a.mov",
            "-an -video_track_timescale 25 -write_tmcd 0",
            "the file has no audio track",
        ),
        ("type-2.avi", "-map 0:v -map 0:a:0", "a second stereo pair"),
    ] {
        let source = Source::new(name, &format!("-f dv -i {input} {options} -c copy"));
        let warnings = &source.probe.warnings;
        assert!(
            matches!(&warnings[..], [it] if it.contains(expected)),
            "{warnings:?}"
        );
    }
}
