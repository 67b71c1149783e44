//! Checks by the stream's own headers that the samples of a cut decode to the frames of its index.

use container::first_gop::{FrameType, LOST_HEAD_BYTES, is_lost};
use container::mp4::cut::{Cut, Error, Span};
use container::mp4::lead_in::frame_type;
use protocol::failure::Failure;
use protocol::media::fallback::index_mismatch;

use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::write::file::cannot_cut;

/// Number of frames that are searched for B-frames.
pub(super) const SEARCHED_FRAMES: usize = 64;
/// Maximum size of the headers before the first slice of a frame.
const HEAD_MAX_BYTES: u32 = 16 << 10;

/// Checks that `cut` of `source` has the data of all its frames, that it starts with a keyframe, and
/// that its index reorders frames if the stream does.
pub(super) fn run(cut: &Cut<'_>, codec: &str, source: &Original) -> Result<(), Failure> {
    let video = &cut.tracks[cut.main_video];
    let head = |offset: u64, size: u32| {
        let mut head = vec![0; size as usize];
        let read = source.read_exact_at(&mut head, offset);
        read.map_err(|error| unreadable(&error))?;
        Ok::<_, Failure>(head)
    };
    let type_of = |span: &Span| {
        let head = head(span.offset, span.size.min(HEAD_MAX_BYTES));
        head.map(|head| frame_type(video.track, &head))
    };
    for span in video.spans().filter(|span| span.size >= LOST_HEAD_BYTES) {
        for sample in 0..u64::from(span.count) {
            let offset = span.offset + sample * u64::from(span.size);
            if is_lost(codec, &head(offset, LOST_HEAD_BYTES)?) {
                return Err(cannot_cut(Error::LostFrames));
            }
        }
    }
    let Some(first) = video.spans().next() else {
        return Ok(());
    };
    let spans = || video.spans().take(SEARCHED_FRAMES);
    let is_reordered = |span: &Span| span.composition != first.composition;
    if !spans().any(is_reordered) {
        without_b_frames(spans().map(type_of))?;
    }
    match type_of(first)? {
        FrameType::Closed | FrameType::Open => Ok(()),
        _ => Err(cannot_cut(Error::NoStart)),
    }
}

/// Checks the `types` of frames that an index doesn't reorder.
pub(super) fn without_b_frames(
    types: impl Iterator<Item = Result<FrameType, Failure>>,
) -> Result<(), Failure> {
    for frame_type in types {
        if frame_type? == FrameType::Reordered {
            return Err(index_mismatch("B-frames have no composition offsets"));
        }
    }
    Ok(())
}
