//! Very low and very high frame rates, very short videos, and NTSC rates in milliseconds.

use super::X264;
use super::outputs::Source;
use crate::first_or_all;
use crate::platform::has_ffmpeg_5;
use crate::render::probe;

fn check(name: &str, rate: &str, frames: u8, codec: &str) {
    let source = Source::at_rate(name, rate, frames, "", &format!(" {codec}"));
    let video = source.check(&(0..frames).collect::<Vec<_>>()).video;
    assert_eq!(video.frame_rate.to_string(), rate, "{name}");
    assert!(!video.variable_frame_rate, "{name}");
}

#[test]
fn a_frame_every_five_seconds_is_rendered() {
    check("in.mkv", "1/5", 12, X264);
}

#[test]
fn a_frame_every_twenty_seconds_is_rendered() {
    check("in.mkv", "1/20", 3, X264);
}

#[test]
fn a_frame_per_minute_is_rendered() {
    check("in.mp4", "1/60", 9, X264);
}

#[test]
fn a_few_frames_per_second_are_rendered() {
    check("in.avi", "4", 20, "-c:v mjpeg");
    check("in.flv", "8", 30, X264);
}

#[test]
fn low_rates_are_kept_in_a_transport_stream() {
    check("in.ts", "1", 12, X264);
    check("in.ts", "1/5", 4, X264);
}

#[test]
fn longer_audio_holds_the_last_frame_if_the_clock_wraps() {
    // B-frames make the clock start below zero. With the offset, it wraps after the first frames.
    for (rate, frames, options, expected) in
        [("1/5", 4, "", 5), ("1", 18, " -output_ts_offset 95435", 22)]
    {
        let audio = "-f lavfi -i sine=d=21.6:r=32000";
        let source = Source::at_rate("in.ts", rate, frames, audio, &format!(" {X264}{options}"));
        let found = probe(&source.path).expect("accepted");
        assert_eq!(found.video.frame_rate.to_string(), rate);
        assert_eq!(found.frames_before_hold(), u64::from(frames), "{rate}");
        assert_eq!(found.video.frames, expected, "{rate}");
        // tsdemux can round a timestamp down by some nanoseconds.
        let duration_ms = found.audio[0].duration_ns.div_ceil(1_000_000);
        assert_eq!(duration_ms / 100, 216, "{rate}");
    }
}

#[test]
fn audio_before_the_first_pcr_stays_in_sync() {
    let late = format!(",trim=start_frame=35 -fps_mode passthrough {X264}");
    Source::new("in.ts", &late).check(&(35..60).collect::<Vec<_>>());
}

#[test]
fn the_highest_rate_is_found_in_milliseconds() {
    check("in.mkv", "240", 60, X264);
}

#[test]
fn slow_motion_with_a_fast_clock_has_the_highest_rate() {
    let clock = ",settb=1/2400,setpts=N*10-floor(N/25)";
    let mut rest = format!("{clock} -fps_mode passthrough -enc_time_base 1:2400 {X264}");
    if !has_ffmpeg_5() {
        // setpts clears the durations, so the edit list would end where the last frame starts.
        rest.push_str(" -bsf:v setts=pts=PTS:dts=DTS:duration=1/(240*TB)");
    }

    for name in first_or_all(1, ["in.mov", "in.mkv", "in.ts"]) {
        let source = Source::at_rate(name, "240", 250, "", &rest);
        let video = probe(&source.path).expect("accepted").video;
        assert_eq!(video.frame_rate.to_string(), "240", "{name}");
        assert_eq!(video.frames, 249, "{name}");
    }
}

#[test]
fn a_declared_rate_just_above_the_highest_is_conformed() {
    let cases = [
        ("in.avi", " -c:v mjpeg"),
        (
            "in.mxf",
            " -c:v dnxhd -profile:v dnxhr_lb -pix_fmt yuv422p -strict -1",
        ),
    ];
    for (name, codec) in first_or_all(1, cases) {
        let source = Source::at_rate(name, "1201/5", 24, "", codec);
        let video = source.check(&(0..24).collect::<Vec<_>>()).video;
        assert_eq!(video.frame_rate.to_string(), "240", "{name}");
    }
}

#[test]
fn a_higher_rate_is_refused_with_that_reason() {
    let source = Source::at_rate("in.mkv", "1000", 60, "", &format!(" {X264}"));
    let error = probe(&source.path).expect_err("refused");
    assert!(error.starts_with("frame_rate_too_high"), "{error}");
}

#[test]
fn a_single_frame_is_rendered() {
    check("in.mkv", "25", 1, X264);
    check("in.avi", "25", 1, "-c:v mpeg4");
}

#[test]
fn two_frames_are_rendered() {
    check("in.ts", "25", 2, X264);
    check("in.flv", "25", 2, X264);
}

fn conformed_rate(name: &str, rate: &str, filters: &str) -> String {
    let rest = format!("{filters} -fps_mode passthrough -enc_time_base 1:60000 {X264}");
    let found = probe(&Source::at_rate(name, rate, 30, "", &rest).path).expect("accepted");
    found.video.frame_rate.to_string()
}

#[test]
fn pulldown_has_the_rate_of_film() {
    let fields = ",settb=1/60000,setpts=floor(N*5/2)*1001";
    for name in first_or_all(1, ["in.mkv", "in.flv", "in.mp4"]) {
        let rate = conformed_rate(name, "30000/1001", fields);
        assert_eq!(rate, "24000/1001", "{name}");
    }
}

#[test]
fn ntsc_with_dropped_frames_keeps_its_rate_in_milliseconds() {
    for rate in first_or_all(1, ["30000/1001", "60000/1001"]) {
        let rest = format!(",select=mod(n\\,4) -fps_mode passthrough {X264}");
        let found = probe(&Source::at_rate("in.mkv", rate, 30, "", &rest).path);
        assert_eq!(found.expect("accepted").video.frame_rate.to_string(), rate);
    }
}

#[test]
fn unusual_rates_with_dropped_frames_keep_their_rate() {
    let rest = format!(",select=not(between(n\\,6\\,7)) -fps_mode passthrough {X264}");
    let held = |frame| if (6..8).contains(&frame) { 5 } else { frame };
    let cases = [
        ("in.mov", "12"),
        ("in.mkv", "18"),
        ("in.ts", "5"),
        ("in.mp4", "90"),
    ];
    for (name, rate) in first_or_all(3, cases) {
        let source = Source::at_rate(name, rate, 20, "", &rest);
        let found = source.check(&(0..20).map(held).collect::<Vec<_>>());
        assert_eq!(found.video.frame_rate.to_string(), rate, "{name}");
    }
}

#[test]
fn the_delay_of_an_audio_encoder_is_no_gap_in_avi() {
    let cases = [("50", "libmp3lame"), ("120", "libmp3lame"), ("60", "aac")];
    for (rate, codec) in first_or_all(1, cases) {
        let rest = format!(" -c:v mjpeg -c:a {codec}");
        let source = Source::at_rate("in.avi", rate, 30, "-f lavfi -i sine=d=0.25", &rest);
        let video = probe(&source.path).expect("accepted").video;
        assert_eq!(
            (video.frames, video.variable_frame_rate),
            (30, false),
            "{rate}"
        );
    }
}
