//! Keeps the first frame that a ladder decodes, for the posters that the same worker makes next.

use std::cell::RefCell;
use std::sync::{Arc, OnceLock};

use gst::prelude::*;
use gst_video::{VideoFormat, VideoFrameRef, VideoInfo};
use protocol::media::Resolution;
use protocol::media::probe::{Probe, VideoTrack};
use protocol::worker::LadderTask;

use crate::decode::elements::{crop, upright};
use crate::jobs::ladder::pipeline::{is_progressive, needs_tone_mapping};
use crate::source::Input;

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
    if KEPT.with_borrow(Option::is_none) || !is_whole || !needs_no_filter(video) {
        return;
    }

    let frame = Arc::new(OnceLock::new());
    KEPT.set(Some(Kept {
        probe: Some(task.probe.clone()),
        frame: Arc::clone(&frame),
    }));

    let size = video.display.even();
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        if let Some(sample) = info.buffer().and_then(|buffer| copy(pad, buffer, size)) {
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

/// Whether the poster pipeline would output the same frame as the ladder's gate.
fn needs_no_filter(video: &VideoTrack) -> bool {
    matches!(video.codec.as_str(), "h264" | "hevc")
        && (video.bit_depth, video.chroma.as_str()) == (8, "4:2:0")
        && video.pixel_aspect == (1, 1)
        && is_progressive(video)
        && !needs_tone_mapping(video)
        && crop(video).is_empty()
        && upright(video).is_empty()
}

/// The decoder's own buffer would keep its pool alive.
fn copy(pad: &gst::Pad, buffer: &gst::BufferRef, size: Resolution) -> Option<gst::Sample> {
    let caps = pad.current_caps()?;
    let info = VideoInfo::from_caps(&caps).ok()?;
    let format = (info.format(), info.width(), info.height());
    if format != (VideoFormat::I420, size.width, size.height) {
        return None;
    }

    let source = VideoFrameRef::from_buffer_ref_readable(buffer, &info).ok()?;
    let mut copied = gst::Buffer::with_size(info.size()).ok()?;
    let mut target = VideoFrameRef::from_buffer_ref_writable(copied.make_mut(), &info).ok()?;
    source.copy(&mut target).ok()?;
    drop(target);

    Some(gst::Sample::builder().buffer(&copied).caps(&caps).build())
}
