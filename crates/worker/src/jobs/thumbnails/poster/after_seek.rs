//! Discards the frames after a seek that can't be decoded.
//!
//! A demuxer doesn't always resume at a keyframe: tsdemux seeks by the clock, and other demuxers
//! return to the start of the file, which can be in the middle of a GOP.

use std::sync::Arc;

use container::first_gop::FrameType;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;

use crate::base::pipeline::{Pipeline, Running, internal};
use crate::source::sample_reader::nal_length_bytes;

/// Number of frames that are searched for a keyframe. A stream with periodic intra refresh has none.
const SEARCHED_FRAMES: u32 = 1200;

#[derive(Debug, Clone, Copy)]
enum State {
    /// This many frames have been discarded since a seek.
    Searching(u32),
    /// Frames before this time are leading frames, which can refer to the previous GOP.
    Decoding(Option<gst::ClockTime>),
}

/// Makes the decoder of `running` start at a keyframe after each seek.
pub(super) fn start_at_keyframe(running: &Running, codec: &str) -> Result<(), Failure> {
    let decoded = running.element(Pipeline::DECODED)?.static_pad("sink");
    let decoder = decoded.as_ref().and_then(|it| it.peer()?.parent_element());
    let coded = decoder.and_then(|decoder| decoder.static_pad("sink"));
    let (coded, decoded) = coded
        .zip(decoded)
        .ok_or_else(|| internal("there is no decoder"))?;
    let state = Arc::new(Mutex::new(State::Decoding(None)));
    let at_input = Arc::clone(&state);
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_FLUSH;
    let codec = codec.to_owned();
    coded.add_probe(types, move |pad, info| {
        let mut state = at_input.lock();
        match (info.buffer(), *state) {
            (Some(buffer), State::Searching(count)) => {
                if !is_keyframe(&codec, pad, buffer, count == 0) && count < SEARCHED_FRAMES {
                    *state = State::Searching(count + 1);
                    return gst::PadProbeReturn::Handled;
                }
                *state = State::Decoding(buffer.pts());
            }
            (Some(_), State::Decoding(_)) => {}
            (None, _) => *state = State::Searching(0),
        }
        gst::PadProbeReturn::Ok
    });
    decoded.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        match (info.buffer().and_then(|it| it.pts()), *state.lock()) {
            (Some(own), State::Decoding(Some(key))) if own < key => gst::PadProbeReturn::Handled,
            _ => gst::PadProbeReturn::Ok,
        }
    });
    Ok(())
}

/// Reads the frame's header, because h264parse and h265parse flag any first frame after a seek as a
/// keyframe. An HEVC header is enough, but that of H.264 identifies only IDR frames.
fn is_keyframe(codec: &str, pad: &gst::Pad, buffer: &gst::BufferRef, is_first: bool) -> bool {
    let is_reliable = !is_first || codec != "h264";
    let is_flagged = is_reliable && !buffer.flags().contains(gst::BufferFlags::DELTA_UNIT);
    let length_bytes = pad.current_caps().and_then(|caps| nal_length_bytes(&caps));
    buffer.map_readable().is_ok_and(|bytes| {
        let kind = FrameType::of(codec, &bytes, length_bytes, is_flagged);
        matches!(kind, FrameType::Closed | FrameType::Open)
    })
}
