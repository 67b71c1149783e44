//! Unusual kinds of PCM, and tracks that can't be decoded.

use std::path::Path;
use std::process::Command;

use protocol::subclip::Mode;

use super::{H264, MODES, Source, VIDEO, decoded, floats, peak, samples, tone};
use crate::first_or_all;
use crate::render::amplitude;

pub(super) fn position(bytes: &[u8], mark: &[u8]) -> usize {
    let at = bytes.windows(mark.len()).rposition(|window| window == mark);
    at.expect("the file has the box")
}

/// Turns the last sample entry of a MOV file into `ipcm` or `fpcm`, which ffmpeg 5 can't write.
fn to_iso_pcm(bytes: &mut [u8], format: &str) {
    let entry = position(bytes, b"stsd") + 12;
    let size = u32::from_be_bytes(*bytes[entry..].first_chunk().expect("a box size"));
    let kind = if format.starts_with('f') {
        b"fpcm"
    } else {
        b"ipcm"
    };
    let bits: u8 = format[1..3].parse().expect("a bit depth");
    bytes[entry + 4..entry + 8].copy_from_slice(kind);
    // Version 0 with two channels. ffmpeg leaves the sample size at 16 and a high rate at 0.
    let is_high = bytes[entry + 17] == 2;
    bytes[entry + 16..entry + 32].copy_from_slice(b"\0\0\0\0\0\0\0\0\0\x02\0\x10\0\0\0\0");
    if is_high {
        bytes[entry + 32..entry + 36].fill(0);
    }
    let config = [0, 0, 0, 0, u8::from(format.ends_with("le")), bits];
    let config = [&(size - 36).to_be_bytes()[..], b"pcmC", &config].concat();
    bytes[entry + 36..][..config.len()].copy_from_slice(&config);
}

#[test]
fn ipcm_and_fpcm_are_decoded_at_all_sizes_and_byte_orders() {
    let first = [
        ("s16be", ""),
        ("f32le", ""),
        ("s24le", "-ar 96000"),
        ("s24be", "-movflags frag_keyframe+empty_moov"),
    ];
    let others = [
        "s16le", "s24be", "s24le", "s32be", "s32le", "f32be", "f64be", "f64le",
    ];
    let cases = first.into_iter().chain(others.map(|format| (format, "")));
    for (format, options) in first_or_all(first.len(), cases) {
        let audio = format!(
            "{} -af pan=stereo|c0=c0 -c:a pcm_{format}",
            tone("0.5", "1")
        );
        let arguments = format!("{VIDEO} {audio} -c:v mjpeg {options}");
        let name = format!("{format}{}.mov", options.len());
        let source = Source::changed(&name, &arguments, |_, bytes| to_iso_pcm(bytes, format));
        let track = &source.probe.audio[0];
        let rate = if options == "-ar 96000" {
            96_000
        } else {
            48_000
        };
        assert_eq!(
            (&*track.codec, track.channels, track.sample_rate),
            ("iso_pcm", 2, rate)
        );
        assert_eq!(track.sample_bits.to_string(), format[1..3]);
        assert!(source.probe.warnings.is_empty(), "{:?}", source.probe);
        let found = amplitude(&source.rendition(), 440.0);
        assert!((found - 0.5).abs() < 0.02, "{name}: {found}");
        if format == "s24be" {
            let found = amplitude(&samples(&source.proxy().1, 0), 440.0);
            assert!((found - 0.5).abs() < 0.001, "{name}: {found}");
            source.subclip(5, 20, Mode::Smart);
        }
    }
}

#[test]
fn blu_ray_pcm_with_24_bits_is_decoded_exactly() {
    let layouts = [("mono", 1), ("stereo", 2), ("5.1(side)", 6), ("7.1", 8)];
    for (layout, channels) in first_or_all(3, layouts) {
        let tones = (1..=channels).map(|number| format!("0.1*sin(2*PI*{number}*440*t)"));
        let tones = tones.collect::<Vec<_>>().join("|");
        let audio = format!("-f lavfi -i aevalsrc={tones}:c={layout}:s=48000:d=1");
        let codec = "-c:a pcm_bluray -sample_fmt s32 -pes_payload_size 0";
        let source = Source::new("a.m2ts", &format!("{VIDEO} {audio} {H264} {codec}"));
        let track = &source.probe.audio[0];
        assert_eq!(
            (&*track.codec, track.channels, track.sample_bits),
            ("bluray_pcm", channels, 24)
        );
        let all = |file: &Path| floats(&decoded(file, "-vn -t 0.9 -f f32le"));
        assert!(all(&source.proxy().1) == all(&source.path), "{layout}");
        assert!(amplitude(&source.rendition(), 440.0) > 0.02, "{layout}");
    }
}

/// Overwrites all packets of an audio track in an MP4 file.
fn destroy(path: &Path, bytes: &mut [u8], track: usize) {
    let mut command = Command::new("ffprobe");
    command.args([
        "-v",
        "error",
        "-of",
        "csv=p=0",
        "-show_entries",
        "packet=size,pos",
    ]);
    let output = command
        .args(["-select_streams", &format!("a:{track}")])
        .arg(path)
        .output();
    let packets = String::from_utf8(output.expect("ffprobe is installed").stdout).expect("text");
    for packet in packets.lines() {
        let mut numbers = packet.split(',').filter_map(|it| it.parse::<usize>().ok());
        if let Some((size, offset)) = numbers.next().zip(numbers.next()) {
            bytes[offset..offset + size].fill(0x55);
        }
    }
}

/// Checks that the audio track `skipped` (from 0) is skipped, and that the others keep their
/// positions. Track `n` has the amplitude `0.2 * (n + 1)`.
fn check_skipped(source: &Source, tracks: u16, skipped: u16, why: &str) {
    let (name, probe) = (source.name(), &source.probe);
    let warning = format!("Audio track {} was skipped because {why}", skipped + 1);
    assert!(
        probe.warnings.len() == 1 && probe.warnings[0].starts_with(&warning),
        "{probe:?}"
    );
    let kept: Vec<u16> = (0..tracks).filter(|track| *track != skipped).collect();
    if kept.is_empty() {
        assert!(probe.audio.is_empty(), "{name}");
    } else {
        let outputs = worker::jobs::audio::pipeline::outputs(probe).expect(name);
        assert_eq!(outputs[0].tracks, kept, "{name}");
        assert!(peak(&source.rendition()) > 0.2, "{name}");
    }
    let (_folder, proxy) = source.proxy();
    for (number, track) in kept.into_iter().enumerate() {
        let found = amplitude(&samples(&proxy, number), 440.0);
        assert!(
            (found - 0.2 * f64::from(track + 1)).abs() < 0.05,
            "{name}: {found}"
        );
    }
    for mode in MODES {
        source.subclip(5, 20, mode);
    }
}

fn with_tracks(tracks: u16) -> String {
    let inputs = (1..=tracks).map(|number| tone(&format!("0.2*{number}"), "1"));
    let maps = (0..=tracks).map(|number| format!("-map {number}"));
    let arguments = inputs.chain(maps).collect::<Vec<_>>().join(" ");
    format!("{VIDEO} {arguments} {H264} -c:a aac")
}

#[test]
fn a_track_with_an_unsupported_codec_is_skipped() {
    for (name, codec, count) in [("a.mkv", "tta", 2), ("a.mov", "nellymoser", 1)] {
        for (tracks, skipped) in first_or_all(count, [(3, 1), (1, 0), (3, 0)]) {
            let arguments = format!(
                "{} -c:a:{skipped} {codec} -ar:a:{skipped} 44100",
                with_tracks(tracks)
            );
            let source = Source::changed(name, &arguments, |_, bytes| {
                if codec == "nellymoser" {
                    // Make its four-character code an unknown one.
                    let at = position(bytes, b"nmos");
                    bytes[at] = b'x';
                }
            });
            check_skipped(&source, tracks, skipped, "its codec");
        }
    }
}

#[test]
fn a_track_with_garbage_is_skipped() {
    for (tracks, skipped) in [(1, 0), (3, 1)] {
        let change = |path: &Path, bytes: &mut Vec<u8>| destroy(path, bytes, skipped.into());
        let source = Source::changed("a.mp4", &with_tracks(tracks), change);
        check_skipped(&source, tracks, skipped, "its data can't be decoded.");
    }
}

#[test]
fn a_track_with_garbage_in_an_audio_only_file_is_skipped() {
    let arguments = format!("{} -map 0 -map 0 -c:a aac", tone("0.5", "1"));
    let source = Source::changed("a.m4a", &arguments, |path, bytes| destroy(path, bytes, 0));
    let warning = "Audio track 1 was skipped because its data can't be decoded.";
    assert_eq!(source.probe.warnings, [warning]);
    assert!((amplitude(&source.rendition(), 440.0) - 0.5).abs() < 0.02);
}

#[test]
fn an_empty_track_is_skipped() {
    for (tracks, skipped) in [(1, 0), (2, 0)] {
        let arguments = format!("{} -filter:a:0 atrim=end_sample=0", with_tracks(tracks));
        check_skipped(
            &Source::new("a.mkv", &arguments),
            tracks,
            skipped,
            "it contains no audio.",
        );
    }
    let source = Source::changed("a.mp4", &with_tracks(2), |_, bytes| {
        // Zero the duration and the entry counts of the last track.
        for (kind, offset) in [
            ("mdhd", 20),
            ("elst", 8),
            ("stts", 8),
            ("stsc", 8),
            ("stsz", 12),
            ("stco", 8),
        ] {
            let at = position(bytes, kind.as_bytes()) + offset;
            bytes[at..at + 4].fill(0);
        }
    });
    check_skipped(&source, 2, 1, "it contains no audio.");
}

#[test]
fn a_track_that_tsdemux_does_not_expose_causes_a_warning() {
    let unsupported =
        "An audio track was skipped because its codec (DTS) is not supported in transport streams.";
    let unknown = "A track in an unknown format was skipped. It may contain audio.";
    // The first programme has no video, so the stream is rewritten with other PIDs.
    let rewritten = "-map 1 -program st=3 -program st=0:st=1:st=2 -mpegts_start_pid 0x300";
    let cases = [
        ("dca", "", Some(unsupported)),
        ("flac", "", Some(unknown)),
        ("ac3", rewritten, None),
        ("dca", rewritten, Some(unsupported)),
        ("pcm_s16le", "", Some(unknown)),
        ("ac3", "", None),
    ];
    for (codec, options, warning) in first_or_all(3, cases) {
        let arguments = format!("{} -strict -2 -c:a:0 {codec} {options}", with_tracks(2));
        let source = Source::new("a.ts", arguments.trim_end());
        let warnings = &source.probe.warnings;
        let (programmes, audio) = warnings.split_at(usize::from(options == rewritten));
        assert!(programmes.iter().all(|text| text.contains("programmes")));
        assert_eq!(audio, warning.as_slice(), "{arguments}");
        assert_eq!(source.probe.audio.len(), 2 - usize::from(warning.is_some()));
        assert!(peak(&source.rendition()) > 0.2, "{arguments}");
    }
}

#[test]
fn flac_with_32_bits_plays_from_its_first_frame() {
    // One second at a constant level of 0.25, in three frames. FFmpeg 5 can't encode it.
    let parts: [&[u8]; 6] = [
        b"fLaC\x80\0\0\x22",
        b"\x3e\x80\x3e\x80\x00\x00\x0f\x00\x00\x0f\x0b\xb8\x01\xf0\x00\x00\xbb\x80",
        &[0; 16],
        b"\xff\xf8\x7a\x0e\x00\x3e\x7f\xe6\x01\x00\x00\x00\x09\xe5\x33",
        b"\xff\xf8\x7a\x0e\x01\x3e\x7f\x8d\x01\x00\x00\x00\x09\xab\x3f",
        b"\xff\xf8\x7a\x0e\x02\x3e\x7f\x30\x01\x00\x00\x00\x09\x79\x2b",
    ];
    let source = Source::changed("a.flac", &tone("0", "1"), |_, bytes| {
        *bytes = parts.concat();
    });

    let heard = source.rendition();
    for at in [8000, 24_000, 40_000] {
        assert!((heard[at] - 0.25).abs() < 0.02, "{at}: {}", heard[at]);
    }
}

#[test]
fn lossless_audio_keeps_its_bit_depth() {
    let cases = [
        ("a.mkv", "flac -sample_fmt s32", 24),
        ("a.mkv", "flac -sample_fmt s16", 16),
        ("a.mov", "alac -sample_fmt s32p", 24),
        ("a.mkv", "truehd -strict -2 -sample_fmt s32", 24),
        ("a.mkv", "aac", 0),
    ];
    for (name, codec, bits) in cases {
        let options = format!("{VIDEO} {} {H264} -c:a {codec}", tone("0", "1"));
        let probe = Source::new(name, &options).probe;
        assert_eq!(probe.audio[0].sample_bits, bits, "{codec}");
    }
}

#[test]
fn flac_with_eight_channels_keeps_their_order() {
    let audio = "-f lavfi -i aevalsrc=0.1|0.2|0.3|0.4|0.5|0.6|0.7|0.8:c=7.1:s=48000:d=1";
    let source = Source::new("a.mkv", &format!("{VIDEO} {audio} {H264} -c:a flac"));
    let (_folder, proxy) = source.proxy();

    let levels = floats(&decoded(&proxy, "-f f32le"));
    let tenths: Vec<String> = levels[..8].iter().map(|it| format!("{it:.1}")).collect();
    assert_eq!(tenths.join(" "), "0.1 0.2 0.3 0.4 0.5 0.6 0.7 0.8");
}
