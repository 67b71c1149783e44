//! A recording that was cut off plays, can be cut, and gets a proxy.

use super::outputs::{Source, warns};
use super::{MPEG2, X264};
use crate::render::probe;

/// Checks a file without its last tenth. Its frames are those that ffmpeg decodes, apart from
/// one that is incomplete.
fn check(name: &str, codecs: &str) {
    let source = Source::new(name, &format!(" {codecs}"));
    let source = source.changed(|bytes| bytes[..bytes.len() * 9 / 10].to_vec());
    let frames = probe(&source.path).expect("accepted").video.frames;
    let frames = usize::try_from(frames).expect("few");
    let decoded = source.decoded();
    // qtdemux ends all tracks where the first one is truncated.
    let spare = if name == "in.mp4" { 15 } else { 1 };
    assert!(
        frames > 40 && frames + spare >= decoded.len(),
        "{frames}: {decoded:?}"
    );
    source.check(&decoded[..frames]);
}

#[test]
fn a_truncated_fragmented_mp4_can_be_cut() {
    let muxer = "-movflags frag_keyframe+empty_moov+delay_moov -c:a alac";
    check("in.mp4", &format!("{X264} -bf 0 {muxer}"));
}

#[test]
fn a_truncated_matroska_file_can_be_cut() {
    check("in.mkv", &format!("{X264} -c:a pcm_s16le"));
}

#[test]
fn a_truncated_avi_file_can_be_cut() {
    check("in.avi", "-c:v mpeg4 -q:v 2 -c:a pcm_s16le");
}

#[test]
fn a_truncated_mxf_file_can_be_cut() {
    check("in.mxf", MPEG2);
}

#[test]
fn missing_b_frames_at_the_end_leave_the_rate_constant() {
    // The last coded frame is the P-frame 49, whose B-frames are 46 to 48.
    let rest = format!(" {X264} -bsf:v noise=drop=gt(n\\,46) -af atrim=end=2");
    let source = Source::new("in.ts", &rest);
    let found = source.check(&(0..46).chain([49]).collect::<Vec<_>>());
    assert!(!found.video.variable_frame_rate && warns(&found, "cut off"));
}
