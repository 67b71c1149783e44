//! Renders ranges of MXF, MPEG-TS, interlaced and variable-rate files, and compares them with the
//! whole video.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::worker::{LadderTask, Task, Urgency};

use super::audio_files::made;
use super::render::{joined, ladder, probe, rendered};
use super::{first_or_all, named_or_all, platform};

/// Eight bars that show the frame number in binary.
const NUMBERED: &str = "geq=lum=40+160*mod(floor(N/pow(2\\,floor(X/16)))\\,2):cb=128:cr=128";
/// Drops some frames and keeps the timestamps of the others.
const UNEVEN: &str = ",select=not(between(n\\,20\\,40)*mod(n\\,3)+eq(n\\,59)) -fps_mode vfr";
const X264: &str = "-c:v libx264 -preset veryfast -x264-params keyint=15:scenecut=0:b-adapt=0";
const X265: &str =
    "-c:v libx265 -x265-params frame-threads=1:log-level=none:keyint=15:scenecut=0:b-adapt=0";
const MPEG2: &str = "-c:v mpeg2video -g 15 -bf 2 -q:v 2 -sc_threshold 1000000000";
const INTERLACED: &str = "-flags +ildct+ilme -top 1";

/// Makes a video of `frames` numbered frames. `rest` continues its filters.
fn numbered(folder: &Path, name: &str, frames: u32, rest: &str) -> PathBuf {
    let source = format!("-f lavfi -i color=s=128x64:r=25,trim=end_frame={frames}");
    made(folder, name, &format!("{source} -vf {NUMBERED}{rest}"))
}

/// An on-demand render of `frames`, or a render of the whole video by its demuxer.
fn task(probe: &Probe, frames: Option<FrameRange>) -> LadderTask {
    let end = probe.video.frames;
    let mut task = ladder(probe, frames.unwrap_or(FrameRange { start: 0, end }));
    task.renditions.truncate(1);
    task.renditions[0].resolution.width = 128;
    task.renditions[0].resolution.height = 64;
    (task.cells, task.urgency) = (None, Urgency::Requested);
    if let Some(frames) = frames {
        (task.cuts, task.keys) = (vec![frames.start], vec![frames.start]);
        task.first_segment = frames.start / 12;
    }
    task
}

/// Renders `task`, and returns the numbers in the frames of its first track, and its frame map.
fn numbers(input: &Path, task: LadderTask) -> Result<(Vec<u8>, Vec<u32>), String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let manifest = rendered(input, folder.path(), &Task::Ladder(task))?;
    let file = joined(folder.path(), &manifest.tracks[0]);
    let bars = "-vf scale=8:1:flags=area -fps_mode passthrough -pix_fmt gray -f rawvideo";
    let arguments = format!("-i {} {bars}", file.display());
    let bars = fs::read(made(folder.path(), "bars", &arguments)).expect("decoded");
    let number = |bars: &[u8]| {
        bars.iter()
            .rfold(0, |sum, bar| sum << 1 | u8::from(*bar > 120))
    };
    let numbers = bars.chunks(8).map(number).collect();
    Ok((numbers, manifest.frame_map.unwrap_or_default()))
}

/// Checks that ranges at the start, within GOPs and at the end show the frames of the whole video.
fn check_ranges(input: &Path) -> Probe {
    let name = input.file_name().expect("a file").display();
    let found = probe(input).unwrap_or_else(|error| panic!("{name}: {error}"));
    assert!(found.video.random_access, "{name}");
    let mut old = found.clone();
    old.remove_seeking();
    old.video.random_access = false;
    let whole = numbers(input, task(&old, None));
    let (whole, map) = whole.unwrap_or_else(|error| panic!("{name}: {error}"));
    assert_eq!(whole.len(), 84, "{name}");
    assert!(
        found.video.variable_frame_rate || whole.iter().copied().eq(0..84),
        "{name}"
    );
    for range in first_or_all(2, [29..41_usize, 72..84, 0..12, 59..71]) {
        let (start, end) = (range.start as u64, range.end as u64);
        let piece = numbers(input, task(&found, Some(FrameRange { start, end })));
        let map = map.get(range.clone()).unwrap_or_default().to_vec();
        assert_eq!(piece, Ok((whole[range].to_vec(), map)), "{name}");
    }
    found
}

/// Checks the cases with these `names`, or all of them in a long run.
fn check_all(names: &[&str], cases: &[(&str, String)]) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (name, rest) in named_or_all(names, cases, |case| case.0) {
        let file = numbered(folder.path(), name, 84, rest);
        if platform::refuses(&file) {
            continue;
        }

        let found = check_ranges(&file);
        let is_interlaced = found.video.field_order != "progressive";
        assert_eq!(is_interlaced, name.contains("interlaced"), "{name}");
        let is_variable = found.video.variable_frame_rate;
        assert_eq!(is_variable, name.contains("variable"), "{name}");
    }
}

#[test]
fn ranges_of_long_gop_mxf_files_match_the_whole() {
    let cases = [
        ("h264.mxf", format!(" {X264}")),
        ("open.mxf", format!(" {X264}:open-gop=1")),
        ("mpeg2.mxf", format!(" {MPEG2}")),
        (
            "interlaced.mxf",
            format!(" {MPEG2} {INTERLACED} -pix_fmt yuv422p"),
        ),
    ];
    check_all(&["open.mxf", "interlaced.mxf"], &cases);
}

#[test]
fn ranges_of_intra_frame_mxf_files_match_the_whole() {
    let cases = [
        (
            "h264.mxf",
            " -c:v libx264 -g 1 -pix_fmt yuv422p10le".to_owned(),
        ),
        (
            "dnxhr.mxf",
            ",scale=256:128 -c:v dnxhd -profile:v dnxhr_lb -pix_fmt yuv422p".to_owned(),
        ),
        ("prores.mxf", " -c:v prores".to_owned()),
        ("jpeg2000.mxf", " -c:v jpeg2000 -pix_fmt yuv422p".to_owned()),
        (
            "interlaced-dv.mxf",
            ",scale=720:576:flags=neighbor -c:v dvvideo".to_owned(),
        ),
    ];
    check_all(&["dnxhr.mxf"], &cases);
}

#[test]
fn ranges_of_transport_streams_match_the_whole() {
    let cases = [
        ("h264.ts", format!(" {X264}")),
        ("open.ts", format!(" {X264}:open-gop=1")),
        (
            "interlaced.m2ts",
            format!(" {X264}:open-gop=1 {INTERLACED}"),
        ),
        ("hevc.ts", format!(" {X265}")),
        ("mpeg2.ts", format!(" {MPEG2}")),
        ("variable.ts", format!("{UNEVEN} {X264}")),
    ];
    check_all(&["interlaced.m2ts", "hevc.ts"], &cases);
}

#[test]
fn ranges_of_interlaced_and_variable_rate_files_match_the_whole() {
    let cases = [
        ("interlaced.mp4", format!(" {X264} {INTERLACED}")),
        ("interlaced.mkv", format!(" {X264} {INTERLACED}")),
        ("mpeg2.mov", format!(" {MPEG2}")),
        ("variable.mkv", format!("{UNEVEN} {X264}")),
        ("vp8.webm", " -c:v libvpx -g 15".to_owned()),
        (
            "variable-vp9.webm",
            format!("{UNEVEN} -c:v libvpx-vp9 -g 15"),
        ),
        ("av1.mp4", " -c:v libaom-av1 -cpu-used 8 -g 15".to_owned()),
    ];
    check_all(&["interlaced.mp4", "variable.mkv"], &cases);
}

/// Encodes 84 numbered frames as pairs of H.264 fields, which x264 cannot write. All macroblocks are
/// uncompressed (ITU-T H.264, 7.3).
fn field_coded() -> Vec<u8> {
    let golomb = |value: u32| {
        format!(
            "{}{:b}",
            "0".repeat((value + 1).ilog2() as usize),
            value + 1
        )
    };
    let aligned = |bits: String| format!("{bits}{}", "0".repeat(bits.len().wrapping_neg() % 8));
    let mut stream = Vec::new();
    let mut unit = |header: u8, bits: String| {
        stream.extend([0, 0, 0, 1, header]);
        for byte in aligned(bits + "1").as_bytes().chunks(8) {
            let byte = byte.iter().fold(0, |sum, bit| sum << 1 | bit & 1);
            if byte < 4 && stream.ends_with(&[0, 0]) {
                stream.push(3);
            }
            stream.push(byte);
        }
    };
    for (frame, bottom) in (0..84).flat_map(|frame| [(frame, 0), (frame, 1)]) {
        let number = frame % 15;
        let is_idr = number == 0 && bottom == 0;
        if is_idr {
            // Main profile, 8 by 2 pairs of macroblocks, and 50 fields per second.
            let (size, timing) = (golomb(7) + &golomb(1), format!("{:032b}{:032b}", 1, 50));
            let header = format!("{:08b}{:016b}111{}{}0", 77, 30, golomb(4), golomb(2));
            unit(0x67, format!("{header}{size}0010100001{timing}10000"));
            unit(0x68, "1100111000111000".to_owned());
        }
        let (id, marking) = if is_idr {
            (golomb(frame), "00")
        } else {
            (String::new(), "0")
        };
        let order = 2 * number + bottom;
        let mut bits = format!(
            "1{}1{number:04b}1{bottom}{id}{order:08b}{marking}1",
            golomb(7)
        );
        for block in 0..16 {
            let luma = format!("{:08b}", 40 + 160 * (frame >> (block % 8) & 1));
            bits = aligned(bits + &golomb(25)) + &luma.repeat(256) + &"10000000".repeat(128);
        }
        unit(if is_idr { 0x65 } else { 0x61 }, bits);
    }
    stream
}

#[test]
fn ranges_of_field_coded_avchd_match_the_whole() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let stream = folder.path().join("fields.h264");
    fs::write(&stream, field_coded()).expect("written");
    let time = if platform::has_ffmpeg_5() {
        "N*1800"
    } else {
        "round(N/50/TB)"
    };
    let arguments = format!("-i {} -c copy -bsf:v setts=ts={time}", stream.display());
    let found = check_ranges(&made(folder.path(), "fields.m2ts", &arguments));
    assert_eq!(found.video.field_order, "tff");
}

#[test]
fn a_long_transport_stream_keeps_its_exact_frame_rate() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let source = "-f lavfi -i color=s=16x16:r=25:d=600 -c:v mpeg2video";
    let video = probe(&made(folder.path(), "in.ts", source))
        .expect("readable")
        .video;
    let rate = (video.frame_rate.num(), video.frame_rate.den());
    assert_eq!(
        (rate, video.frames, video.random_access),
        ((25, 1), 15_000, true)
    );
}

#[test]
fn a_range_of_a_long_file_needs_only_its_own_bytes() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let folder = folder.path();
    let cases = [
        ("h264.mxf", X264),
        ("mpeg2.mxf", MPEG2),
        ("prores.mxf", "-c:v prores"),
        ("h264.ts", X264),
    ];
    let names = ["mpeg2.mxf", "h264.ts"];
    for (name, codec) in named_or_all(&names, cases, |case| case.0) {
        let clip = numbered(folder, &format!("clip-{name}"), 256, &format!(" {codec}"));
        let looped = format!("-stream_loop 12 -i {} -c copy", clip.display());
        let input = made(folder, name, &looped);
        let found = probe(&input).expect("readable");
        assert_eq!(found.video.frames, 13 * 256, "{name}");
        let file = fs::File::options().write(true).open(&input).expect("made");
        let third = file.metadata().expect("a file").len() / 3;
        let zeros = vec![0; usize::try_from(third).expect("small")];
        for offset in [0, 2 * third] {
            file.write_all_at(&zeros, offset).expect("written");
        }
        let range = |start| {
            Some(FrameRange {
                start,
                end: start + 12,
            })
        };
        let (piece, _) = numbers(&input, task(&found, range(6 * 256 + 100))).expect(name);
        assert!(piece.iter().copied().eq(100..112), "{name}: {piece:?}");
        let lost = numbers(&input, task(&found, range(256))).expect_err(name);
        let is_noticed = lost.contains("index_mismatch") || lost.contains("frames_lost");
        assert!(is_noticed, "{name}: {lost}");
    }
}

#[test]
fn irregular_files_are_left_to_the_demuxer() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let folder = folder.path();
    let make = |name, rest: &str| fs::read(numbered(folder, name, 84, rest)).expect("made");
    let (ts, mxf) = (
        make("in.ts", &format!(" {X264}")),
        make("in.mxf", &format!(" {MPEG2}")),
    );
    let middle = ts.len() / 188 / 2 * 188;
    let larger = format!(",scale=256:128 {X264} -output_ts_offset 3.36");
    for (name, bytes) in [
        ("repeated.ts", ts.repeat(2)),
        ("lost.ts", [&ts[..middle], &ts[middle + 5 * 188..]].concat()),
        (
            "resized.ts",
            [ts.clone(), make("larger.ts", &larger)].concat(),
        ),
        (
            "wrap.ts",
            make("wrap.ts", &format!(" {X264} -output_ts_offset 95441")),
        ),
        ("truncated.mxf", mxf[..mxf.len() * 2 / 3].to_vec()),
    ] {
        let input = folder.join(name);
        fs::write(&input, bytes).expect("written");
        let found = probe(&input).expect(name);
        assert!(
            !found.video.random_access && !found.is_read_in_parts(),
            "{name}"
        );
    }
}

#[test]
fn a_single_gop_of_the_copied_rendition_is_rendered() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let input = numbered(folder.path(), "in.mp4", 84, &format!(" {X264}"));
    let found = probe(&input).expect("readable");
    assert!(!found.found.seeking.video);
    let mut task = task(&found, Some(FrameRange { start: 30, end: 45 }));
    let mut kept = task.renditions[0].clone();
    kept.name = "copy".to_owned();
    task.kept = Some(kept);
    let (piece, _) = numbers(&input, task).expect("rendered");
    assert!(piece.iter().copied().eq(30..45), "{piece:?}");
}
