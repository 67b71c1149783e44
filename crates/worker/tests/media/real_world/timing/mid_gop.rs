//! Streams that start between keyframes begin with their first decodable frame.

use protocol::media::probe::Probe;

use super::outputs::{FRAMES, Source, warns};
use super::{MPEG2, MPEG4, X264, X264_OPEN, X265};

/// Drops the first five coded frames, so that the first keyframe is frame 15.
const LATE: &str = "-bsf:v noise=drop=lt(n\\,5)";
/// Like [`LATE`], for containers in which all tracks start together.
const LATE_WITH_AUDIO: &str = "-bsf:v noise=drop=lt(n\\,5),setts=pts=PTS-0.2/TB:dts=DTS-0.2/TB -af atrim=start=0.2,asetpts=N/SR/TB";

fn check(source: &Source) -> Probe {
    let found = source.check(&(15..FRAMES).collect::<Vec<_>>());
    assert!(warns(&found, "starts between keyframes"), "{found:?}");
    assert!(!found.video.variable_frame_rate);
    found
}

fn late(name: &str, codecs: &str) -> Probe {
    check(&Source::new(name, &format!(" {codecs} {LATE}")))
}

#[test]
fn h264_in_a_transport_stream_keeps_its_audio_in_sync() {
    let found = late("in.ts", &format!("{X264} -c:a ac3"));
    assert!(found.video.random_access);
}

#[test]
fn open_gop_mpeg2_in_a_transport_stream_loses_its_leading_frames() {
    assert!(late("in.ts", MPEG2).video.random_access);
}

#[test]
fn open_gop_h264_in_m2ts_loses_its_leading_frames() {
    late("in.m2ts", &format!("{X264_OPEN} -c:a ac3"));
}

#[test]
fn hevc_in_a_transport_stream_loses_its_rasl_frames() {
    assert!(late("in.ts", X265).video.random_access);
}

#[test]
fn a_transport_stream_that_is_cut_within_a_frame_starts_at_a_keyframe() {
    let source = Source::new("in.ts", &format!(",noise=alls=12:allf=t {MPEG2}"));
    let source = source.changed(|bytes| bytes[bytes.len() / 10 / 188 * 188..].to_vec());
    assert!(check(&source).video.random_access);
}

#[test]
fn a_program_stream_that_is_cut_at_a_pack_starts_at_a_keyframe() {
    let source = Source::new("in.vob", &format!(",noise=alls=12:allf=t {MPEG2} -c:a mp2"));
    check(&source.changed(|bytes| bytes[bytes.len() / 10 / 2048 * 2048..].to_vec()));
}

#[test]
fn open_gop_h264_in_matroska_starts_at_a_keyframe() {
    late("in.mkv", &format!("{X264_OPEN} -c:a pcm_s16le"));
}

#[test]
fn open_gop_h264_in_mp4_and_mov_starts_at_a_keyframe() {
    late("in.mp4", X264_OPEN);
    late("in.mov", &format!("{X264_OPEN} -c:a pcm_s16le"));
}

#[test]
fn hevc_in_matroska_gets_a_decodable_poster() {
    late("in.mkv", &format!("{X265} -c:a pcm_s16le"));
}

#[test]
fn the_warning_counts_the_skipped_frames_of_matroska() {
    let found = late("in.mkv", &format!("{X264} -c:a pcm_s16le"));
    assert!(warns(&found, " 10 frames that can't"), "{found:?}");
    assert!(!warns(&found, "stated duration"), "{found:?}");
}

#[test]
fn remuxed_hevc_in_a_transport_stream_keeps_its_timestamps() {
    let source = || Source::new("in.ts", &format!(" {X265}"));
    let whole = source().remuxed("copy.ts", "");
    let whole = whole.check(&(0..FRAMES).collect::<Vec<_>>());
    assert_eq!(whole.found.keyframes.frames, [0, 15, 30, 45]);
    assert!(whole.video.random_access);
    let late = check(&source().remuxed("copy.ts", LATE));
    assert_eq!(late.found.keyframes.frames, [0, 15, 30]);
}

#[test]
fn vp8_in_webm_starts_at_a_keyframe() {
    late("in.webm", "-c:v libvpx -g 15 -keyint_min 15 -c:a libopus");
}

#[test]
fn h264_in_flv_starts_at_a_keyframe() {
    late("in.flv", &format!("{X264} -c:a aac"));
}

#[test]
fn mpeg4_in_avi_starts_at_a_keyframe() {
    let rest = format!(" {MPEG4} -c:a pcm_s16le {LATE_WITH_AUDIO}");
    check(&Source::new("in.avi", &rest));
}

#[test]
fn mpeg2_in_mxf_starts_at_a_keyframe_and_keeps_its_timecode() {
    // The muxer needs a keyframe first. Its two leading frames are 13 and 14.
    let late = "-bsf:v noise=drop=lt(n\\,13),setts=pts=PTS-13:dts=DTS-13 -af atrim=start=0.52,asetpts=N/SR/TB";
    let rest = format!(" {MPEG2} -timecode 01:00:00:13 {late}");
    let found = check(&Source::new("in.mxf", &rest));
    assert_eq!(found.timecode.expect("a timecode").text, "01:00:00:15");
}

#[test]
fn an_mp4_without_an_edit_list_starts_at_a_keyframe() {
    let muxer = "-use_editlist 0 -movflags negative_cts_offsets -c:a pcm_s16le";
    // The muxer moves the first stored frame, which is frame 8, to the start.
    let late = LATE_WITH_AUDIO.replace("start=0.2", "start=0.32");
    let rest = format!(" {X264} {muxer} {late}");
    check(&Source::new("in.mov", &rest));
}

#[test]
fn hevc_in_mp4_loses_its_rasl_frames() {
    late("in.mp4", X265);
}

#[test]
fn a_stream_that_starts_with_a_keyframe_skips_nothing() {
    let source = Source::new("in.vob", &format!(" {MPEG2} -c:a mp2"));
    let found = source.check(&(0..FRAMES).collect::<Vec<_>>());
    assert!(!found.found.lead_in.skips_frames() && found.warnings.is_empty());
}
