//! Drops frames that need not be decoded before the in point.
//!
//! The frames from the keyframe to the in point are decoded but not displayed. In most files, half
//! of them are non-reference frames, which need not even be decoded.

use std::os::unix::fs::FileExt;

use container::mp4::cut::{Chunk, Span, TrackCut};

/// Maximum number of NAL units to inspect. A delimiter, parameter sets and SEI can precede the
/// first slice of a frame.
const NAL_UNITS_MAX: usize = 16;

/// Drops the non-reference frames of `video` before the first displayed frame. `source` has its
/// samples.
///
/// Only H.264 is supported; other codecs are left as they are.
pub(super) fn drop_frames(video: &mut TrackCut<'_>, source: &impl FileExt) {
    let Some(record) = video.track.box_of_entry(*b"avcC") else {
        return;
    };
    // `lengthSizeMinusOne` of ISO/IEC 14496-15, 5.3.3.1.
    let length_bytes = record.get(4).map_or(4, |byte| usize::from(byte & 3) + 1);
    let (shown, shift) = (video.media_time, video.shift);
    for chunk in &mut video.chunks {
        if chunk.start > shown {
            break;
        }
        drop_from_chunk(chunk, shown, shift, |offset| {
            is_non_reference(source, offset, length_bytes)
        });
    }
}

/// Drops non-reference frames that end before `shown` from `chunk`. The frame before each of them
/// lasts longer instead, so that all others keep their timestamps. The first frame always stays: it
/// may be the keyframe.
fn drop_from_chunk(
    chunk: &mut Chunk,
    shown: u64,
    shift: i64,
    is_non_reference: impl Fn(u64) -> bool,
) {
    let mut at = i64::try_from(chunk.start).unwrap_or(i64::MAX);
    let shown = i64::try_from(shown).unwrap_or(i64::MAX);
    let mut remaining: Vec<Span> = Vec::with_capacity(chunk.spans.len());
    for span in std::mem::take(&mut chunk.spans) {
        let duration = i64::from(span.duration);
        let displayed_at = at.saturating_add(span.composition).saturating_add(shift);
        // Leave a margin of one more frame duration, so that rounded timestamps cannot cause the
        // first displayed frame to be dropped.
        let ends_before = displayed_at.saturating_add(2 * duration) <= shown;
        at = at.saturating_add(duration.saturating_mul(span.count.into()));
        let can_drop = ends_before && span.count == 1 && !span.sync;
        match remaining.last_mut() {
            Some(before) if can_drop && before.count == 1 && is_non_reference(span.offset) => {
                before.duration = before.duration.saturating_add(span.duration);
            }
            _ => remaining.push(span),
        }
    }
    chunk.spans = remaining;
}

/// Whether the frame at `offset` is a non-reference frame: `nal_ref_idc` of its first slice is zero
/// (H.264, 7.4.1). If that cannot be read, the frame is kept.
fn is_non_reference(source: &impl FileExt, mut offset: u64, length_bytes: usize) -> bool {
    for _ in 0..NAL_UNITS_MAX {
        let mut head = [0; 5];
        let head = &mut head[..=length_bytes];
        if source.read_exact_at(head, offset).is_err() {
            return false;
        }
        let (length, kind) = head.split_at(length_bytes);
        if matches!(kind[0] & 0x1f, 1..=5) {
            return kind[0] & 0x60 == 0;
        }
        let length = length
            .iter()
            .fold(0, |sum, byte| sum << 8 | u64::from(*byte));
        offset += length_bytes as u64 + length;
    }
    false
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn non_reference_frames_before_the_first_displayed_one_are_dropped() {
        let span = |offset, composition| Span {
            file: 0,
            offset,
            count: 1,
            size: 1,
            duration: 10,
            composition,
            sync: offset == 0,
        };
        // In decoding order: the keyframe, 3, 1, 2, 6, 4, 5; of these, 1, 2, 4 and 5 are
        // non-reference frames.
        let spans = [10, 30, 0, 0, 30, 0, 0];
        let mut chunk = Chunk {
            start: 0,
            duration: 70,
            spans: (0..)
                .zip(spans)
                .map(|(at, shift)| span(at, shift))
                .collect(),
        };
        let is_non_reference = |offset| ![0, 1, 4].contains(&offset);
        let shows = |chunk: &Chunk| {
            let mut at = 0;
            let mut shows = Vec::new();
            for span in &chunk.spans {
                shows.push((span.offset, at + span.composition));
                at += i64::from(span.duration);
            }
            (shows, at)
        };
        let (before, end) = shows(&chunk);
        // Playback starts at time 60. The frame directly before that is always kept.
        drop_from_chunk(&mut chunk, 60, 0, is_non_reference);
        let (after, new_end) = shows(&chunk);
        assert_eq!(new_end, end);
        let left: Vec<u64> = after.iter().map(|(offset, _)| *offset).collect();
        assert_eq!(left, [0, 1, 4, 5, 6], "{before:?}");
        assert!(after.iter().all(|frame| before.contains(frame)));
    }

    #[test]
    fn non_reference_frames_are_recognised() {
        let mut file = tempfile::tempfile().unwrap();
        // An SEI message of two bytes, then a slice.
        file.write_all(&[0, 0, 0, 2, 6, 5, 0, 0, 0, 1, 0x01])
            .unwrap();
        file.write_all(&[0, 0, 0, 1, 0x41]).unwrap();
        assert!(is_non_reference(&file, 0, 4));
        assert!(!is_non_reference(&file, 11, 4));
        assert!(!is_non_reference(&file, 15, 4), "after the end");
    }
}
