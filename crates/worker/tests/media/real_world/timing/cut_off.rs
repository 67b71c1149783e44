//! A recording that ends at any byte of its last frame plays up to the frame before it.

use std::fs;

use protocol::media::FrameRange;
use protocol::worker::Task;

use super::outputs::Source;
use super::{MPEG2, X264, X265};
use crate::render::{ladder, probe, rendered};

const PACKET_BYTES: usize = 188;
/// The last frame of H.264 is a keyframe in the first video, and a B-frame in the second.
const LENGTHS: [u8; 2] = [16, 20];
/// The cuts are in the start code and the slice header, or in the block header.
const KEPT_BYTES: std::ops::Range<usize> = 3..8;

/// Turns a file into one that ends the given number of bytes after the given offset.
type Cut = fn(&[u8], usize, usize) -> Vec<u8>;

fn truncated(bytes: &[u8], from: usize, kept: usize) -> Vec<u8> {
    bytes[..bytes.len().min(from + kept)].to_vec()
}

/// The file was allocated in advance.
fn zero_filled(bytes: &[u8], from: usize, kept: usize) -> Vec<u8> {
    [truncated(bytes, from, kept), vec![0; 1000]].concat()
}

/// Only whole packets are demuxed, so zeros before the start code move the cut to a packet's end.
fn at_packet_end(bytes: &[u8], from: usize, kept: usize) -> Vec<u8> {
    let room = PACKET_BYTES - from % PACKET_BYTES;
    let zeros = vec![0; room.saturating_sub(kept)];
    [&bytes[..from], &zeros, &bytes[from..from + kept.min(room)]].concat()
}

/// Cuts a file at each of the first bytes of its last unit whose first bytes satisfy `is_unit`.
///
/// `make test` tries every third combination, which includes each length, cut and byte count.
fn sweep(name: &str, codec: &str, is_unit: fn(&[u8]) -> bool, cuts: &[Cut]) {
    let mut failures = Vec::new();
    let mut is_tried = [true, false, false].into_iter().cycle();
    for frames in LENGTHS {
        let rest = format!(",noise=alls=30:allf=t {codec}");
        let source = Source::at_rate(name, "25", frames, "", &rest);
        let bytes = fs::read(&source.path).expect("it was generated");
        let from = bytes.windows(5).rposition(is_unit).expect("a frame");
        for (number, cut) in cuts.iter().enumerate() {
            for kept in KEPT_BYTES {
                if is_tried.next() == Some(false) && !crate::is_long_run() {
                    continue;
                }
                fs::write(&source.path, cut(&bytes, from, kept)).expect("writable");
                if let Err(error) = render(&source, frames.into()) {
                    failures.push(format!(
                        "{frames} frames, cut {number}, {kept} bytes: {error}"
                    ));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

/// Renders a video that had `frames` frames. The worker verifies that it renders all it has counted.
fn render(source: &Source, frames: u64) -> Result<(), String> {
    let found = probe(&source.path)?;
    let end = found.video.frames;
    if !(frames - 1..=frames).contains(&end) {
        return Err(format!("{end} frames"));
    }
    let mut task = ladder(&found, FrameRange { start: 0, end });
    task.renditions.truncate(1);
    let folder = tempfile::tempdir().expect("a temporary folder");
    rendered(&source.path, folder.path(), &Task::Ladder(task)).map(drop)
}

#[test]
fn h264_in_a_transport_stream_can_end_anywhere() {
    let is_slice = |it: &[u8]| matches!(it, [0, 0, 1, kind, _] if matches!(kind & 0x9f, 1 | 5));
    sweep("in.ts", X264, is_slice, &[at_packet_end, zero_filled]);
}

#[test]
fn hevc_in_a_transport_stream_can_end_anywhere() {
    let is_slice = |it: &[u8]| matches!(it, [0, 0, 1, ..64, 1]);
    sweep("in.ts", X265, is_slice, &[at_packet_end, zero_filled]);
}

#[test]
fn mpeg2_in_a_transport_stream_can_end_anywhere() {
    let is_first_slice = |it: &[u8]| it.starts_with(&[0, 0, 1, 1]);
    sweep(
        "in.ts",
        MPEG2,
        is_first_slice,
        &[at_packet_end, zero_filled],
    );
}

#[test]
fn matroska_can_end_anywhere() {
    // Track 1, and a time and flags that are unlikely in coded video.
    let is_block = |it: &[u8]| matches!(it, [0x81, 0..=3 | 0xff, _, 0 | 0x80, 0]);
    for codec in crate::first_or_all(1, [X264, X265]) {
        sweep("in.mkv", codec, is_block, &[truncated, zero_filled]);
    }
}
