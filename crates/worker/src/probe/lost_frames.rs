//! Finds frames whose data is lost: where a copy was interrupted or a card failed, a file has zeros
//! or the data of other files.

use std::path::Path;

use crate::codec::VideoCodec;
use crate::container::mp4::random_access::Access;
use crate::container::mp4::samples::Sample;
use crate::input::original::Original;
use crate::input::sample_reader::nal_length_bytes;

/// Maximum number of frames to look at, spread over the video: each may be a seek on the disk.
const FRAMES_MAX: usize = 4096;
/// First bytes of a frame to look at.
const HEAD_BYTES: usize = 16;
/// Codecs of which no frame begins with so many zeros.
const CODECS: [&str; 11] = [
    "av1", "dnxhd", "h264", "hevc", "mjpeg", "mpeg1", "mpeg2", "mpeg4", "prores", "vp8", "vp9",
];

/// A frame of the video at `path` whose data cannot be that of a frame; `None` if there is none
/// among those looked at. `caps` are those of the container.
pub(super) fn lost_frame(
    path: &Path,
    access: &Access,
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
        // Smaller samples repeat a frame, or say that nothing has changed.
        let size = u64::from(sample.size);
        size >= HEAD_BYTES as u64
            && file.has(sample.offset..sample.offset.saturating_add(size))
            && file.read_exact_at(&mut head, sample.offset).is_ok()
            && !can_start_frame(head, size, length_bytes)
    };
    let count = usize::try_from(access.runs().frames()).unwrap_or(usize::MAX);
    let step = count.div_ceil(FRAMES_MAX).max(1);
    let mut frames = access.frames().step_by(step).peekable();
    // The first frame can be decoded, so if it looks lost, the file is of a kind unknown here.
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
