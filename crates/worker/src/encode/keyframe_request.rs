//! Decides whether a keyframe request names the time of its frame.
//!
//! GStreamer drops a request without a time while the previous keyframe is still in the encoder,
//! and SVT-AV1 holds back more than 40 frames. In GStreamer 1.22, however, x264 ignores requests
//! that have a time.

use gst::prelude::*;
use protocol::worker::Encoder;

/// The time for the request that `pad` sends to its encoder before the frame at `pts`.
pub(crate) fn running_time(pad: &gst::Pad, pts: gst::ClockTime) -> Option<gst::ClockTime> {
    let factory = pad.peer()?.parent_element()?.factory()?;
    if !Encoder::SvtAv1.is_element(&factory.name()) {
        return None;
    }

    let event = pad.sticky_event::<gst::event::Segment>(0)?;
    let segment = event.segment().downcast_ref::<gst::ClockTime>()?;
    segment.to_running_time(pts)
}
