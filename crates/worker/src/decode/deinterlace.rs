//! Deinterlaces in software, and works around the deinterlacer's first frame and its timestamps.

use std::collections::VecDeque;
use std::sync::Arc;

use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::{VideoFrameRef, VideoInfo};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::probe::VideoTrack;

use crate::base::pipeline::{Element, Pipeline, Running, element, internal, on_buffer, pad_of};
use crate::source::codec::is_progressive;

const NAME: &str = "deinterlacer";
/// A sample that changes by more than this is moving, and not only noisy.
const MOTION_MIN: u8 = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Deinterlace {
    Yadif,
    /// Needs no neighbouring frames.
    Linear,
}

/// Makes a progressive frame from one field of each 8-bit frame, so that the frame count matches the
/// source. `None` if `video` is progressive.
pub(crate) fn deinterlace(video: &VideoTrack, method: Deinterlace) -> Option<Element> {
    let keeps_top = !video.keeps_bottom_field();
    let deinterlacer = element("deinterlace")
        .named(NAME)
        .set("mode", "interlaced")
        .set("fields", if keeps_top { "top" } else { "bottom" });

    (!is_progressive(video)).then(|| match method {
        Deinterlace::Yadif => deinterlacer
            .set("method", "yadif")
            .on_build(move |deinterlacer| uncomb_first_frame(deinterlacer, keeps_top)),
        Deinterlace::Linear => deinterlacer.set("method", "linear"),
    })
}

/// Gives the frames that reach the gate the timestamps that they had after decoding, if `running`
/// deinterlaces in software.
///
/// deinterlace 1.22 gives each frame the timestamp of the previous one. At a variable rate, every
/// frame would be early, and the frame after a gap would fill it.
pub(super) fn restore_times(running: &Running) -> Option<()> {
    running.element(NAME).ok()?;
    let times = Arc::new(Mutex::new(VecDeque::new()));
    let queued = Arc::clone(&times);

    on_buffer(
        &running.pad(Pipeline::DECODED, "src").ok()?,
        move |_, buffer| {
            queued.lock().push_back(buffer.pts());
        },
    );
    on_buffer(
        &running.pad(Pipeline::GATE, "sink").ok()?,
        move |_, buffer| {
            if let Some(pts) = times.lock().pop_front() {
                buffer.make_mut().set_pts(pts);
            }
        },
    );
    Some(())
}

enum State {
    BeforeFirst,
    Holding(gst::Buffer),
    Done,
}

/// Keeps yadif from combing the first frame.
///
/// yadif finds motion by comparing each field with those before it. The first frame has none, so moving
/// parts can pass for still ones. That frame therefore waits for the second one. Where the two differ,
/// its discarded field is replaced by the kept one; still parts keep both fields.
fn uncomb_first_frame(deinterlacer: &gst::Element, keeps_top: bool) -> Result<(), Failure> {
    let upstream = pad_of(deinterlacer, "sink")?.peer();
    let upstream = upstream.ok_or_else(|| internal("the deinterlacer is not linked"))?;

    // The held frame is pushed from the upstream pad, because that must come before its next event.
    let state = Mutex::new(State::BeforeFirst);
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    upstream.add_probe(types, move |source, info| {
        if info.event().is_some_and(|event| !event.is_serialized()) {
            return gst::PadProbeReturn::Ok;
        }

        let mut state = state.lock();
        match (std::mem::replace(&mut *state, State::Done), info.buffer()) {
            (State::BeforeFirst, None) => *state = State::BeforeFirst,
            (State::BeforeFirst, Some(first)) => {
                *state = State::Holding(first.clone());
                return gst::PadProbeReturn::Handled;
            }
            (State::Holding(first), second) => {
                drop(state);
                let Some(sink) = source.peer() else {
                    return gst::PadProbeReturn::Remove;
                };
                let uncombed = second.and_then(|it| uncombed(&sink, &first, it, keeps_top));
                // An error here also fails the push that follows, whose result goes upstream.
                let _flow = sink.chain(uncombed.unwrap_or(first));
                return gst::PadProbeReturn::Remove;
            }
            (State::Done, _) => return gst::PadProbeReturn::Remove,
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// A copy of `first` that has only the kept field wherever `second` differs from it.
fn uncombed(
    pad: &gst::Pad,
    first: &gst::Buffer,
    second: &gst::Buffer,
    keeps_top: bool,
) -> Option<gst::Buffer> {
    let info = VideoInfo::from_caps(pad.current_caps()?.as_ref()).ok()?;
    let mut copy = first.copy_deep().ok()?;
    let mut frame = VideoFrameRef::from_buffer_ref_writable(copy.make_mut(), &info).ok()?;
    let next = VideoFrameRef::from_buffer_ref_readable(second, &info).ok()?;

    for (plane, index) in (0..info.n_planes()).zip(0..) {
        let [stride, next_stride] = [frame.plane_stride(), next.plane_stride()]
            .map(|strides| strides[index].unsigned_abs() as usize);
        let pairs = frame
            .plane_data_mut(plane)
            .ok()?
            .chunks_exact_mut(2 * stride);
        let next_pairs = next.plane_data(plane).ok()?.chunks_exact(2 * next_stride);

        for (pair, next_pair) in pairs.zip(next_pairs) {
            let (top, bottom) = pair.split_at_mut(stride);
            let (next_top, next_bottom) = next_pair.split_at(next_stride);
            let columns = top
                .iter_mut()
                .zip(bottom)
                .zip(next_top.iter().zip(next_bottom));
            for ((top, bottom), (next_top, next_bottom)) in columns {
                if top.abs_diff(*next_top).max(bottom.abs_diff(*next_bottom)) > MOTION_MIN {
                    let kept = if keeps_top { *top } else { *bottom };
                    (*top, *bottom) = (kept, kept);
                }
            }
        }
    }

    drop(frame);
    Some(copy)
}
