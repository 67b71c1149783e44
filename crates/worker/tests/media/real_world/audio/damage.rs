//! A damaged stretch of audio becomes silence, and the audio after it stays in sync.

use super::{H264, RATE, Source, peak, samples};
use crate::audio_files::made;
use crate::audio_pieces::{played, render_pieces};
use crate::first_or_all;
use crate::platform::has_ffmpeg_5;
use crate::render::probe;

const VIDEO: &str = "-f lavfi -i color=s=256x144:r=5:d=10";
/// Pauses from 8.5 s to 9 s.
const TONE: &str =
    "-f lavfi -i aevalsrc=0.3*cos(2*PI*440*t)*not(between(t\\,8.5\\,9)):s=48000:d=10";
const WARNING: &str = "Audio track 1 is damaged. The parts that can't be decoded are silent.";

/// A [`TONE`] whose packets from `from` to `to` seconds are garbage.
fn damaged(name: &str, codec: &str, from: &str, to: &str) -> Source {
    let seconds = match name.rsplit('.').next() {
        Some("mkv") if has_ffmpeg_5() => "pts/1000",
        Some("ts") if has_ffmpeg_5() => "pts/90000",
        _ => "pts*tb",
    };
    let noise = format!("-bsf:a noise=amount=between({seconds}\\,{from}\\,{to})");
    let arguments = format!("{VIDEO} {TONE} {H264} -ac 2 -strict -2 -c:a {codec} {noise}");
    Source::new(name, &arguments)
}

/// The time at which the tone resumes after its pause, in milliseconds.
fn resumes_ms(samples: &[f32]) -> Option<usize> {
    let from = RATE * 87 / 10;
    let onset = samples.get(from..)?.iter().position(|it| it.abs() > 0.1)?;
    Some((from + onset) * 1000 / RATE)
}

/// The rendition in one pass and in pieces, of which one covers 5 s to 6 s.
fn renditions(source: &Source) -> [Vec<f32>; 2] {
    let folder = source.folder.path().join("pieces");
    let pieces = render_pieces(&source.path, &folder, &[5, 6]);
    [source.rendition(), played(&folder, &pieces)]
}

#[test]
fn pieces_within_damage_are_silent_and_the_probe_warns() {
    let cases = [
        ("a.mp4", "7.5", Some(9000)),
        ("a.mp4", "20", None),
        ("a.ts", "7.5", Some(9000)),
    ];
    for (name, to, resumes) in first_or_all(2, cases) {
        let source = damaged(name, "aac", "1", to);
        assert_eq!(source.probe.warnings, [WARNING], "{name}");
        for found in renditions(&source) {
            assert!(peak(&found[..RATE / 2]) > 0.2, "{name}");
            assert!(peak(&found[2 * RATE..7 * RATE]) < 0.01, "{name}");
            assert_eq!(resumes_ms(&found), resumes, "{name}");
        }
    }
}

#[test]
fn audio_after_damage_stays_in_sync() {
    let cases = [
        // One packet, in a track that is resampled.
        ("a.mp4", "aac -ar 44100", "3.02"),
        ("a.mkv", "flac", "7.5"),
        ("a.ts", "ac3", "7.5"),
        ("a.mov", "alac", "7.5"),
        ("a.mkv", "aac", "7.5"),
        ("a.mkv", "libvorbis", "7.5"),
    ];
    for (name, codec, to) in first_or_all(3, cases) {
        let source = damaged(name, codec, "3", to);
        let found = resumes_ms(&source.rendition());
        let is_near = found.is_some_and(|ms| ms.abs_diff(9000) <= 3);
        assert!(is_near, "{name} {codec}: {found:?}");
    }
}

#[test]
fn flac_continues_after_a_damaged_frame_header() {
    for name in first_or_all(1, ["a.mkv", "a.mp4", "a.mka"]) {
        let video = if name == "a.mka" { "-vn" } else { H264 };
        let arguments = format!("{VIDEO} {TONE} {video} -strict -2 -c:a flac -frame_size 4608");
        let source = Source::changed(name, &arguments, |_, bytes| {
            // Frames 30 to 39 keep their sync code, but get a wrong checksum.
            for number in 30..40 {
                let is_header =
                    |header: &[u8]| header[..3] == [0xff, 0xf8, 0x5a] && header[4] == number;
                let start = bytes.windows(5).position(is_header).expect("a frame");
                bytes[start + 5] ^= 0xff;
            }
        });

        // The damage lasts from 2.88 s to 3.84 s.
        let heard = source.rendition();
        assert!(peak(&heard[3 * RATE..][..RATE / 2]) < 0.01, "{name}");
        assert!(peak(&heard[4 * RATE..][..RATE / 10]) > 0.15, "{name}");
        let found = resumes_ms(&heard);
        let is_near = found.is_some_and(|ms| ms.abs_diff(9000) <= 3);
        assert!(is_near, "{name}: {found:?}");
    }
}

#[test]
fn a_proxy_has_silence_in_place_of_damage() {
    let found = samples(&damaged("a.mp4", "aac", "1", "7.5").proxy().1, 0);
    assert!(peak(&found[2 * RATE..7 * RATE]) < 0.01);
    assert_eq!(resumes_ms(&found), Some(9000));
}

#[test]
fn an_audio_only_file_with_nothing_but_garbage_is_refused() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let arguments = "-f lavfi -i sine=r=48000:d=1 -c:a alac -bsf:a noise=amount=1";
    let error = probe(&made(folder.path(), "a.m4a", arguments)).expect_err("garbage");
    assert!(error.starts_with("not_decodable"), "{error}");
}
