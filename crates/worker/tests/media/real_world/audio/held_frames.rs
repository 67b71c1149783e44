//! Audio that starts before the first frame or ends after the last.

use protocol::media::FrameRange;
use protocol::subclip::Mode;
use protocol::worker::{AudioTask, Task};

use super::{H264, MODES, RATE, Source, VIDEO, frame_numbers, peak, samples, tone};
use crate::first_or_all;
use crate::render::{audio, joined, ladder, rendered, stills};

/// One second of video with three seconds of audio.
fn longer(name: &str, options: &str) -> Source {
    Source::new(name, &format!("{VIDEO} {} {options}", tone("0.5", "3")))
}

/// The frames that `start..end` show if frame 24 is held.
fn held(start: u64, end: u64) -> Vec<u64> {
    (start..end).map(|frame| frame.min(24)).collect()
}

fn check_ladder(source: &Source, start: u64, end: u64, expected: &[u64]) {
    let folder = source.folder.path().join(format!("{start}-{end}"));
    let task = Task::Ladder(ladder(&source.probe, FrameRange { start, end }));
    let manifest = rendered(&source.path, &folder, &task)
        .unwrap_or_else(|error| panic!("{}: {error:?}", source.name()));
    let found = frame_numbers(&joined(&folder, &manifest.tracks[0]));
    assert_eq!(found, expected, "{} {start}..{end}", source.name());
    assert!(!manifest.sheets.is_empty());
}

#[track_caller]
fn check_tone_until(samples: &[f32], end: usize) {
    let last = peak(&samples[end - RATE / 10..end - RATE / 20]);
    assert!(last > 0.3, "{last}");
}

#[test]
fn the_last_flac_block_of_matroska_counts_towards_the_length() {
    let inputs = format!("{VIDEO} {}", tone("0.5", "3.06"));
    let probe = Source::new("a.mkv", &format!("{inputs} {H264} -c:a flac")).probe;
    assert_eq!(probe.audio[0].duration_ns, 3_060_000_000);
    assert_eq!(probe.video.frames, 77);
}

#[test]
fn the_last_frame_is_held_in_every_container() {
    let interlaced = "-vf setfield=tff -flags +ildct+ilme -c:v mpeg2video -q:v 2 -c:a mp2";
    let cases = [
        ("a.mp4", format!("{H264} -c:a aac")),
        ("a.mkv", format!("{H264} -c:a flac")),
        ("interlaced.ts", interlaced.to_owned()),
        ("a.mov", "-c:v prores_ks -c:a pcm_s24le".to_owned()),
        (
            "fragments.mp4",
            format!("{H264} -movflags frag_keyframe+empty_moov"),
        ),
        ("a.ts", format!("{H264} -c:a ac3")),
        ("a.avi", "-c:v mpeg4 -q:v 2 -c:a pcm_s16le".to_owned()),
    ];
    for (name, options) in first_or_all(3, cases) {
        let source = longer(name, &options);
        let (probe, frames) = (&source.probe, source.probe.video.frames);
        // Codec padding can add a frame.
        assert!((74..=76).contains(&frames), "{name}: {frames}");
        assert_eq!(probe.source_frames(), 25, "{name}");
        assert_eq!(probe.video.duration_ns, frames * 40_000_000, "{name}");
        assert!(
            probe.warnings.is_empty() && probe.web.entries.is_empty(),
            "{probe:?}"
        );
        check_ladder(&source, 0, frames, &held(0, frames));
        if probe.video.random_access {
            check_ladder(&source, 0, 13, &held(0, 13));
            check_ladder(&source, 13, 39, &held(13, 39));
            check_ladder(&source, 52, frames, &held(52, frames));
        }
        check_tone_until(&source.rendition(), 3 * RATE);
        rendered(
            &source.path,
            &source.folder.path().join("poster"),
            &stills(probe),
        )
        .expect(name);
    }
}

#[test]
fn an_audio_piece_can_lie_in_the_held_part() {
    for (name, codec) in first_or_all(1, [("a.mp4", "aac"), ("a.ts", "mp2")]) {
        let source = longer(name, &format!("{H264} -c:a {codec}"));
        let Ok(Task::Audio(whole)) = audio(&source.probe) else {
            panic!("{name} has no audio");
        };
        let task = Task::Audio(AudioTask {
            frames: 94..whole.frames_in_all,
            is_independent: true,
            ..whole
        });
        let folder = source.folder.path().join("piece");
        let manifest = rendered(&source.path, &folder, &task).expect(name);
        check_tone_until(
            &samples(&joined(&folder, &manifest.tracks[0]), 0),
            RATE * 9 / 10,
        );
    }
}

#[test]
fn the_last_frame_of_a_variable_rate_video_is_held() {
    let gap = "-vf select=not(between(n\\,5\\,9)) -vsync vfr";
    let source = longer("a.mp4", &format!("{gap} {H264}"));
    assert_eq!(
        (source.probe.video.frames, source.probe.source_frames()),
        (75, 20)
    );
    let mut expected = held(0, 75);
    expected[5..10].fill(4);
    check_ladder(&source, 0, 75, &expected);
    check_ladder(&source, 52, 75, &expected[52..]);
    assert_eq!(frame_numbers(&source.proxy().1), expected);
    assert_eq!(
        frame_numbers(&source.subclip(50, 60, Mode::Smart).1),
        [24; 10]
    );
}

#[test]
fn a_single_frame_lasts_as_long_as_its_audio() {
    let source = longer("a.mp4", &format!("-vf trim=end_frame=1 {H264}"));
    assert_eq!(
        (source.probe.video.frames, source.probe.source_frames()),
        (75, 1)
    );
    check_ladder(&source, 0, 75, &[0; 75]);
    check_ladder(&source, 26, 52, &[0; 26]);
    assert_eq!(frame_numbers(&source.proxy().1), [0; 75]);
}

#[test]
fn proxies_and_subclips_contain_the_held_frames_and_their_audio() {
    for name in first_or_all(1, ["a.mp4", "a.mkv"]) {
        let source = longer(name, &format!("{H264} -c:a aac"));
        let (_folder, proxy) = source.proxy();
        assert_eq!(frame_numbers(&proxy), held(0, source.probe.video.frames));
        check_tone_until(&samples(&proxy, 0), 3 * RATE);
        for mode in MODES {
            let count = if mode == Mode::Smart { 2 } else { 1 };
            for (start, end) in first_or_all(count, [(20, 30), (60, 70), (10, 20)]) {
                let (_folder, file) = source.subclip(start, end, mode);
                assert_eq!(frame_numbers(&file), held(start, end), "{name} {mode:?}");
                check_tone_until(&samples(&file, 0), RATE * 2 / 5);
            }
        }
    }
}

#[test]
fn audio_that_is_left_out_causes_a_warning_unless_it_is_padding() {
    let early = "The audio starts 0.4 s before the first frame. That part is left out.";
    let late = "The audio continues for 0.3 s after the last frame. That part is left out.";
    for name in first_or_all(1, ["a.mov", "a.mkv"]) {
        for (offset, seconds, expected) in [
            ("0", "1.05", &[][..]),
            ("0", "1.3", &[late]),
            ("0.4", "1.4", &[early]),
        ] {
            let audio = tone("0.5", seconds);
            let codecs = "-vsync passthrough -c:v mjpeg -c:a pcm_s16le";
            let source = Source::new(
                name,
                &format!("-itsoffset {offset} {VIDEO} {audio} {codecs}"),
            );
            assert_eq!(source.probe.video.frames, 25, "{name} {seconds}");
            assert_eq!(source.probe.warnings, expected, "{name} {seconds}");
        }
    }
}

#[test]
fn audio_that_starts_late_is_held_until_its_end() {
    for name in first_or_all(1, ["a.mov", "a.mkv"]) {
        let audio = tone("0.5", "1");
        let arguments = format!("{VIDEO} -itsoffset 0.8 {audio} {H264} -c:a pcm_s16le");
        assert_eq!(
            Source::new(name, &arguments).probe.video.frames,
            45,
            "{name}"
        );
    }
}

#[test]
fn a_video_with_held_frames_is_not_passed_through() {
    let probe = longer("a.mp4", H264).probe;
    let refused = probe.web.refused.as_deref();
    assert_eq!(refused, Some("its audio is longer than its video"));
}
