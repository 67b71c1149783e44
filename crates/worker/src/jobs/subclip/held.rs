//! Pure: adapts a subclip of a video whose last frame is held.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::borrow::Cow;

use protocol::subclip::Mode;
use protocol::worker::{Encoder, SubclipTask};

/// Ends the hold at the out point of `task`. The result has held frames only if the subclip shows
/// some. They aren't in the file, so such a subclip is encoded in every mode.
pub(super) fn adapt(task: &SubclipTask) -> Cow<'_, SubclipTask> {
    if task.probe.video.held_frames == 0 {
        return Cow::Borrowed(task);
    }
    let held = task
        .frames
        .end
        .saturating_sub(task.probe.frames_before_hold());
    let mut task = task.clone();
    task.probe.set_held_frames(held);
    if held > 0 {
        task.mode = Mode::Encode;
        task.encoder.get_or_insert(Encoder::X264);
    }
    Cow::Owned(task)
}
