//! Keeps the deinterlacer from combing the first frame.
//!
//! yadif finds motion by comparing each field with those before it. The first frame has none, so moving
//! parts can pass for still ones. That frame therefore waits for the second one. Where the two differ,
//! its discarded field is replaced by the kept one; still parts keep both fields.

use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::{VideoFrameRef, VideoInfo};
use parking_lot::Mutex;

use crate::base::pipeline::Pipeline;

/// A sample that changes by more than this is moving, and not only noisy.
const MOTION_MIN: u8 = 8;

enum State {
    BeforeFirst,
    Holding(gst::Buffer),
    Done,
}

/// Changes the first frame of yadif in `pipeline`, if it has one. Its frames have 8 bits.
pub(crate) fn install(pipeline: &gst::Pipeline) -> Option<()> {
    let deinterlacer = pipeline.by_name(Pipeline::SOFTWARE_DEINTERLACER)?;
    let is_set_to = |property: &str, nick: &str| {
        let value = deinterlacer.property_value(property);
        gst::glib::EnumValue::from_value(&value).is_some_and(|(_, value)| value.nick() == nick)
    };
    let keeps_top = is_set_to("fields", "top");
    let pad = deinterlacer.static_pad("sink");
    let pad = pad.filter(|_| is_set_to("method", "yadif"))?;

    // The held frame is pushed from the upstream pad, because that must come before its next event.
    let state = Mutex::new(State::BeforeFirst);
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    pad.peer()?.add_probe(types, move |source, info| {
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
    Some(())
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
