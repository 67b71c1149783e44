//! Detects frames whose data is lost.
//!
//! After an interrupted copy or a card failure, a file contains zeros or data from other files.

use std::path::Path;

use crate::codec::VideoCodec;
use crate::container::mp4::random_access::FrameIndex;
use crate::container::mp4::samples::Sample;
use crate::input::original::Original;
use crate::input::sample_reader::nal_length_bytes;

/// Maximum number of frames to check, spread over the video. Each can cost a disk seek.
const FRAMES_MAX: usize = 4096;
/// Number of bytes to check at the start of a frame.
const HEAD_BYTES: usize = 16;
/// Codecs in which a valid frame never starts with `HEAD_BYTES` zeros.
const CODECS: [&str; 11] = [
    "av1", "dnxhd", "h264", "hevc", "mjpeg", "mpeg1", "mpeg2", "mpeg4", "prores", "vp8", "vp9",
];

/// Returns the first checked frame of the video at `path` whose data is invalid, if any. `caps` are
/// the container's caps.
pub(super) fn lost_frame(
    path: &Path,
    access: &FrameIndex,
    codec: VideoCodec,
    caps: &gst::CapsRef,
) -> Option<u64> {
    if !CODECS.contains(&codec.name) {
        return None;
    }
    let file = Original::open(path).ok()?;
    let length_bytes = nal_length_bytes(caps);
    let is_lost = |sample: &Sample| {
        let mut head = [0; HEAD_BYTES];
        // Skip samples shorter than `HEAD_BYTES`. They only tell the decoder to repeat or skip a
        // frame.
        let size = u64::from(sample.size);
        size >= HEAD_BYTES as u64
            && file.has(sample.offset..sample.offset.saturating_add(size))
            && file.read_exact_at(&mut head, sample.offset).is_ok()
            && !can_start_frame(head, size, length_bytes)
    };
    let count = usize::try_from(access.runs().frames()).unwrap_or(usize::MAX);
    let step = count.div_ceil(FRAMES_MAX).max(1);
    let mut frames = access.frames().step_by(step).peekable();
    // The first frame is known to decode. If it fails the check, the check does not apply to this
    // file.
    if frames.peek().is_none_or(|(_, sample)| is_lost(sample)) {
        return None;
    }
    let mut lost = frames.filter(|(_, sample)| is_lost(sample));
    lost.next().map(|(frame, _)| frame)
}

/// Whether a coded frame of `size` bytes can begin with `head`. In H.264 and H.265, the length of the
/// first NAL unit takes `length_bytes` bytes.
fn can_start_frame(head: [u8; HEAD_BYTES], size: u64, length_bytes: Option<usize>) -> bool {
    let Some(length_bytes) = length_bytes else {
        return head != [0; HEAD_BYTES];
    };
    let length = head.iter().take(length_bytes);
    let length = length.fold(0, |sum, byte| sum << 8 | u64::from(*byte));
    length > 0 && length + length_bytes as u64 <= size
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_and_foreign_data_are_no_frames() {
        let head = |start: &[u8]| {
            let mut head = [0; HEAD_BYTES];
            head[..start.len()].copy_from_slice(start);
            head
        };
        assert!(!can_start_frame(head(&[]), 100, None));
        assert!(can_start_frame(head(&[0, 0, 1, 0xb6]), 100, None));
        let avc = |start: &[u8]| can_start_frame(head(start), 100, Some(4));
        assert!(!avc(&[]));
        assert!(avc(&[0, 0, 0, 96, 0x65]));
        assert!(!avc(&[0, 0, 0, 97, 0x65]));
        assert!(!avc(b"RIFF"));
        assert!(can_start_frame(head(&[98, 0x65]), 100, Some(1)));
    }
}
