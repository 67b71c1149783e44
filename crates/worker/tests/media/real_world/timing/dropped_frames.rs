//! The frame before a gap is held, so that audio stays in sync.

use super::outputs::{FRAMES, Source};
use super::{MPEG2, X264};
use crate::first_or_all;

/// Drops frames 20 to 29, and keeps the timestamps of the others.
const GAP: &str = ",select=not(between(n\\,20\\,29)) -fps_mode passthrough";

fn held() -> Vec<u8> {
    let shown = |frame| if (20..30).contains(&frame) { 19 } else { frame };
    (0..FRAMES).map(shown).collect()
}

fn check(name: &str, codecs: &str) {
    let found = Source::new(name, &format!("{GAP} {codecs}")).check(&held());
    assert_eq!(found.found.source_frames, Some(50));
}

#[test]
fn unchanged_frames_of_quicktime_animation_keep_their_time() {
    let rest = ",select=not(between(n\\,2\\,5)),fps=25 -c:v qtrle";
    let source = Source::at_rate("in.mov", "25", 24, "", rest);
    let held = |frame| if (2..6).contains(&frame) { 1 } else { frame };
    source.check(&(0..24).map(held).collect::<Vec<_>>());
}

#[test]
fn empty_avi_chunks_hold_a_frame() {
    check("in.avi", "-c:v huffyuv -c:a pcm_s16le");
}

#[test]
fn empty_avi_chunks_hold_a_frame_of_mjpeg() {
    check("in.avi", "-c:v mjpeg -c:a pcm_s16le");
}

#[test]
fn empty_avi_chunks_hold_an_interlaced_frame() {
    let codecs = "-c:v mpeg2video -q:v 2 -flags +ildct+ilme+low_delay -top 1 -c:a pcm_s16le";
    check("in.avi", codecs);
}

#[test]
fn a_gap_in_a_transport_stream_holds_a_frame() {
    check("in.ts", MPEG2);
}

#[test]
fn a_gap_in_an_interlaced_transport_stream_holds_a_frame() {
    check("in.ts", &format!("{MPEG2} -flags +ildct+ilme -top 1"));
}

#[test]
fn a_gap_of_a_second_in_a_transport_stream_holds_a_frame() {
    let held = |frame| if (10..35).contains(&frame) { 9 } else { frame };
    let gap = ",select=not(between(n\\,10\\,34)) -fps_mode passthrough";
    let cases = [("in.ts", MPEG2), ("in.m2ts", &format!("{X264} -c:a ac3"))];
    for (name, codecs) in first_or_all(1, cases) {
        let source = Source::new(name, &format!("{gap} {codecs}"));
        source.check(&(0..FRAMES).map(held).collect::<Vec<_>>());
    }
}

#[test]
fn a_gap_in_matroska_holds_a_frame_of_prores() {
    check("in.mkv", "-c:v prores -c:a pcm_s16le");
}

#[test]
fn a_gap_in_flv_holds_a_frame() {
    check("in.flv", &format!("{X264} -c:a aac"));
}

/// Empties the essence elements of frames 20 to 29, and turns their data into fill items.
fn with_empty_elements(mut bytes: Vec<u8>) -> Vec<u8> {
    const PICTURE: &[u8] = b"\x06\x0e\x2b\x34\x01\x02\x01\x01\x0d\x01\x03\x01\x15";
    const FILL: &[u8] = b"\x06\x0e\x2b\x34\x01\x01\x01\x02\x03\x01\x02\x10\x01\0\0\0";
    let keys = bytes.windows(PICTURE.len()).enumerate();
    let keys = keys.filter(|(_, key)| *key == PICTURE);
    let lengths: Vec<usize> = keys.map(|(at, _)| at + 16).collect();
    for at in &lengths[20..30] {
        let length = u32::from_be_bytes(*bytes[*at..].first_chunk().expect("a BER length"));
        let items = [&[0x83, 0, 0, 0], FILL, &(length - 20).to_be_bytes()].concat();
        bytes[*at..][..items.len()].copy_from_slice(&items);
    }
    bytes
}

#[test]
fn empty_mxf_elements_hold_a_frame() {
    let codecs = [
        " -c:v dnxhd -profile:v dnxhr_lb -pix_fmt yuv422p",
        " -c:v mpeg2video -q:v 2 -g 10 -sc_threshold 1000000000",
        " -c:v libx264 -preset veryfast -g 1",
    ];
    for codec in first_or_all(2, codecs) {
        Source::new("in.mxf", codec)
            .changed(with_empty_elements)
            .check(&held());
    }
}

/// Marks frames 20 to 29 of an MPEG-4 stream at 25 fps as not coded.
fn with_uncoded_frames(mut bytes: Vec<u8>) -> Vec<u8> {
    let starts = bytes.windows(4).enumerate();
    let starts = starts.filter(|(_, code)| *code == [0, 0, 1, 0xb6]);
    let headers: Vec<usize> = starts.map(|(at, _)| at + 4).collect();
    for (frame, header) in headers.into_iter().enumerate().take(30).skip(20) {
        // `vop_coded` is bit 10, or bit 11 in the first frame of a second.
        bytes[header + 1] &= if frame == 25 { !0x10 } else { !0x20 };
    }
    bytes
}

fn check_uncoded(name: &str) {
    let source = Source::new(
        name,
        " -c:v mpeg4 -g 30 -q:v 2 -sc_threshold 1000000000 -c:a pcm_s16le",
    );
    source.changed(with_uncoded_frames).check(&held());
}

#[test]
fn uncoded_mpeg4_frames_in_avi_hold_a_frame() {
    check_uncoded("in.avi");
}

#[test]
fn uncoded_mpeg4_frames_in_matroska_hold_a_frame() {
    check_uncoded("in.mkv");
}

#[test]
fn uncoded_mpeg4_frames_in_mov_hold_a_frame() {
    check_uncoded("in.mov");
}

fn check_packed(name: &str, b_frames: u8) {
    let rest = format!(" -c:v libxvid -bf {b_frames} -q:v 2 -c:a pcm_s16le");
    let source = Source::new(name, &rest);
    // The encoder loses its last frames.
    let decoded = source.decoded();
    let count = decoded.last().expect("frames") + 1;
    assert!(count >= FRAMES - 3, "{decoded:?}");
    let found = source.check(&(0..count).collect::<Vec<_>>());
    assert!(!found.video.variable_frame_rate);
}

#[test]
fn packed_b_frames_are_counted_once() {
    check_packed("in.avi", 2);
}

#[test]
fn single_packed_b_frames_are_counted_once() {
    check_packed("in.avi", 1);
}
