//! Converts a variable frame rate to a constant one.
//!
//! A frame is repeated until the next one is due, and dropped if two are due at once.

use std::ops::Range;
use std::sync::Arc;

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::media::{FrameRange, FrameRate};

use crate::source::frame_map::FrameMapper;

/// The source frame that each output frame shows; complete at the end of the stream.
#[derive(Debug, Clone)]
pub(crate) struct FrameSchedule(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    mapper: FrameMapper,
    rate: FrameRate,
    /// The range of output frames to produce.
    frames: FrameRange,
    /// The current source frame, and its position in the source.
    current: Option<gst::Buffer>,
    number: u32,
    map: Vec<u32>,
    ended: bool,
}

/// Installs the conversion on `pad`, where source frames arrive with their own timestamps, counted
/// from the first. Only the output frames in `frames` leave the pad.
pub(crate) fn install(pad: &gst::Pad, rate: FrameRate, frames: FrameRange) -> FrameSchedule {
    let state = Arc::new(Mutex::new(State {
        mapper: FrameMapper::new(rate),
        rate,
        frames,
        current: None,
        number: 0,
        map: Vec::new(),
        ended: false,
    }));
    let schedule = FrameSchedule(Arc::clone(&state));
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    pad.add_probe(types, move |pad, info| {
        let mut state = state.lock();
        match &info.data {
            Some(gst::PadProbeData::Event(event)) => {
                if event.type_() == gst::EventType::Eos && !state.ended {
                    state.ended = true;
                    let end = state.frames.end;
                    let rest = state.mapper.up_to(end);
                    // Ignore the result, because the pipeline itself reports downstream failures.
                    let _ended = state.push_copies(pad, rest);
                }
                gst::PadProbeReturn::Ok
            }
            Some(gst::PadProbeData::Buffer(buffer)) => {
                if state.ended {
                    info.flow_res = Err(gst::FlowError::Eos);
                    return gst::PadProbeReturn::Handled;
                }
                let at_ns = buffer.pts().map_or(0, gst::ClockTime::nseconds);
                let next = buffer.clone();
                let due = state.mapper.until(at_ns);
                let is_last = due.end >= state.frames.end;
                let pushed = state.push_copies(pad, due);
                if state.current.replace(next).is_some() {
                    state.number += 1;
                }
                state.ended = is_last;
                drop(state);
                if is_last {
                    pad.push_event(gst::event::Eos::new());
                }
                // Discard the original frame with `Handled`. With `Drop`, GStreamer 1.22 releases
                // the buffer twice (see `frame_range::install`).
                info.flow_res = pushed;
                gst::PadProbeReturn::Handled
            }
            _ => gst::PadProbeReturn::Ok,
        }
    });
    schedule
}

impl State {
    /// Pushes a copy of the current source frame for each of the output `frames` that is in range.
    fn push_copies(
        &mut self,
        pad: &gst::Pad,
        frames: Range<u64>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let requested = frames.start.max(self.frames.start)..frames.end.min(self.frames.end);
        let (Some(current), Some(peer)) = (&self.current, pad.peer()) else {
            return Ok(gst::FlowSuccess::Ok);
        };
        for frame in requested {
            let mut copy = current.copy();
            let at = self.rate.frame_to_ns(frame);
            let fields = copy.make_mut();
            fields.set_pts(gst::ClockTime::from_nseconds(at));
            let next = self.rate.frame_to_ns(frame + 1);
            fields.set_duration(gst::ClockTime::from_nseconds(next - at));
            self.map.push(self.number);
            // Bypasses the probes of this pad, which have already seen the frame.
            peer.chain(copy)?;
        }
        Ok(gst::FlowSuccess::Ok)
    }
}

impl FrameSchedule {
    pub(crate) fn map(&self) -> Vec<u32> {
        let mut state = self.0.lock();
        std::mem::take(&mut state.map)
    }
}
