//! Keeps the first frame that a ladder decodes, for the posters that the same worker makes next.

use std::cell::RefCell;
use std::sync::{Arc, OnceLock};

use gst::prelude::*;
use gst_video::{VideoFormat, VideoInfo};
use protocol::media::probe::Probe;
use protocol::worker::LadderTask;

use crate::decode::elements::is_progressive;
use crate::source::Input;
use crate::stage;

#[derive(Default)]
struct Kept {
    probe: Option<Probe>,
    frame: Arc<OnceLock<gst::Sample>>,
}

thread_local! {
    /// `None` unless this thread renders a single original.
    static KEPT: RefCell<Option<Kept>> = const { RefCell::new(None) };
}

/// Declares that all further tasks of this thread read the same original.
pub fn enable() {
    KEPT.with_borrow_mut(|kept| {
        kept.get_or_insert_default();
    });
}

/// Copies frame 0 when it reaches `pad`, which follows the gate of the ladder `task`.
pub(crate) fn capture(task: &LadderTask, pad: &gst::Pad) {
    let video = &task.probe.video;
    let is_whole = task.frames.len() == video.frames;
    // Other frames are deinterlaced or reduced before the gate.
    let is_as_decoded = matches!(video.codec.as_str(), "h264" | "hevc") && is_progressive(video);
    if KEPT.with_borrow(Option::is_none) || !is_whole || !is_as_decoded {
        return;
    }

    let frame = Arc::new(OnceLock::new());
    KEPT.set(Some(Kept {
        probe: Some(task.probe.clone()),
        frame: Arc::clone(&frame),
    }));

    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        if let Some(sample) = info.buffer().and_then(|buffer| copy(pad, buffer)) {
            frame.get_or_init(|| sample);
        }
        gst::PadProbeReturn::Remove
    });
}

/// Frame 0 of `input`, if a ladder has decoded it.
pub(super) fn get(input: Input<'_>) -> Option<gst::Sample> {
    KEPT.with_borrow(|kept| {
        let kept = kept.as_ref()?;
        let is_current = kept.probe.as_ref() == Some(input.probe);
        kept.frame.get().filter(|_| is_current).cloned()
    })
}

/// The decoder's own buffer would keep its pool alive. Frames of a GPU have another format.
fn copy(pad: &gst::Pad, buffer: &gst::BufferRef) -> Option<gst::Sample> {
    let caps = pad.current_caps()?;
    if VideoInfo::from_caps(&caps).ok()?.format() != VideoFormat::I420 {
        return None;
    }

    let copied = stage::copy(buffer, &caps)?;
    Some(gst::Sample::builder().buffer(&copied).caps(&caps).build())
}
