//! Samples keep their channel and their time, whatever the version of the demuxer.

use super::codecs::position;
use super::{H264, RATE, Source, VIDEO, decoded, floats, peak};
use crate::first_or_all;
use crate::platform::has_ffmpeg_5;

/// A tone that starts at 700 ms.
const BEEP: &str = "-f lavfi -i aevalsrc=0.5*cos(2*PI*440*t)*gte(t\\,0.7):s=48000:d=1";

#[track_caller]
fn check_onset(source: &Source, expected_ms: usize) {
    // FFmpeg 5 declares the delay of Opus without adding it to the timestamps.
    let is_early = source.probe.audio[0].codec == "opus" && has_ffmpeg_5();
    let expected_ms = expected_ms - if is_early { 7 } else { 0 };

    let proxy = decoded(&source.proxy().1, "-vn -ar 48000 -f f32le");
    for samples in [source.rendition(), floats(&proxy)] {
        let onset = samples.iter().position(|sample| sample.abs() > 0.2);
        let ms = onset.expect("a beep") * 1000 / RATE;
        assert!(ms.abs_diff(expected_ms) <= 2, "{}: {ms} ms", source.name());
    }
}

#[test]
fn surround_pcm_in_mov_keeps_its_channel_order() {
    let cases = [
        (121_u8, 2, "pcm_s24le"),
        (123, 1, "pcm_s16be"),
        (124, 0, "pcm_s16le -movflags empty_moov"),
    ];
    for (tag, centre, options) in first_or_all(2, cases) {
        let mut channels = ["0"; 6];
        channels[centre] = "0.5*sin(2*PI*440*t)";
        let audio = format!("aevalsrc={}:c=5.1(side):s=48000:d=1", channels.join("|"));
        let arguments = format!("{VIDEO} -f lavfi -i {audio} {H264} -c:a {options}");
        let source = Source::changed("a.mov", &arguments, |_, bytes| {
            let at = position(bytes, b"chan\0\0\0\0") + 8;
            bytes[at..at + 4].copy_from_slice(&[0, tag, 0, 6]);
        });

        let proxy = floats(&decoded(&source.proxy().1, "-vn -f f32le"));
        let first = proxy.iter().position(|sample| sample.abs() > 0.2);
        assert_eq!(first.map(|at| at % 6), Some(centre), "{tag}");
        let level = peak(&source.rendition()[RATE / 4..RATE / 2]);
        assert!((0.3..0.4).contains(&level), "{tag}: {level}");
    }
}

#[test]
fn the_codec_delay_of_matroska_is_subtracted_once() {
    let arguments = |codec: &str| format!("{VIDEO} {BEEP} {H264} -c:a {codec}");
    for codec in ["aac", "ac3", "libopus"] {
        check_onset(
            &Source::new(&format!("{codec}.mkv"), &arguments(codec)),
            700,
        );
    }

    // FFmpeg 5 writes `CodecDelay` only for Opus, so put one in place of the track's UID.
    let source = Source::changed("pcm.mkv", &arguments("pcm_s16le"), |_, bytes| {
        let at = position(bytes, b"\xd7\x81\x02\x73\xc5\x88") + 3;
        bytes[at..at + 2].copy_from_slice(&[0x56, 0xaa]);
        bytes[at + 3..at + 11].copy_from_slice(&44_000_000_u64.to_be_bytes());
    });
    check_onset(&source, 656);
}

#[test]
fn one_lost_packet_does_not_shift_later_audio() {
    let cases = [
        ("opus.mkv", "libopus"),
        ("short.mkv", "libopus -frame_duration 10"),
        ("resampled.mkv", "aac -ar 44100"),
    ];
    for (name, codec) in first_or_all(1, cases) {
        let loss = "-bsf:a noise=amount=0:drop=eq(n\\,20)";
        let arguments = format!("{VIDEO} {BEEP} {H264} -c:a {codec} {loss}");
        check_onset(&Source::new(name, &arguments), 700);
    }
}
