//! Checks by the stream's own headers that the samples of a cut decode to the frames of its index.

use protocol::failure::Failure;
use protocol::media::fallback::index_mismatch;

use super::cannot_cut;
use crate::container::first_gop::FrameType;
use crate::container::mp4::cut::{Cut, Error, Span};
use crate::container::mp4::lead_in::frame_type;
use crate::input::check::Refusal;
use crate::input::original::Original;

/// Number of frames that are searched for B-frames.
const SEARCHED_FRAMES: usize = 64;
/// Maximum size of the headers before the first slice of a frame.
const HEAD_MAX_BYTES: u32 = 16 << 10;

/// Checks that `cut` of `source` starts with a keyframe, and that its index reorders frames if the
/// stream does.
pub(super) fn run(cut: &Cut<'_>, source: &Original) -> Result<(), Failure> {
    let video = &cut.tracks[cut.main_video];
    let type_of = |span: &Span| {
        let mut head = vec![0; span.size.min(HEAD_MAX_BYTES) as usize];
        let read = source.read_exact_at(&mut head, span.offset);
        read.map_err(|error| Refusal::Unreadable.with_detail(error.to_string()))?;
        Ok::<_, Failure>(frame_type(video.track, &head))
    };
    let Some(first) = video.spans().next() else {
        return Ok(());
    };
    let spans = || video.spans().take(SEARCHED_FRAMES);
    let is_reordered = |span: &Span| span.composition != first.composition;
    if !spans().any(is_reordered) {
        for span in spans() {
            if type_of(span)? == FrameType::Reordered {
                return Err(index_mismatch("B-frames have no composition offsets"));
            }
        }
    }
    match type_of(first)? {
        FrameType::Closed | FrameType::Open => Ok(()),
        _ => Err(cannot_cut(Error::NoStart)),
    }
}
