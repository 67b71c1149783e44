//! Makes the stream time of a Matroska file equal to its block timestamps.
//!
//! matroskademux 1.22 counts stream time from the first block in the file, but switches to counting
//! from 0 when an earlier block follows. Video with B-frames is stored before audio that starts
//! earlier, so without the correction its first frame would be early by that difference, and all
//! audio late.

use gst::prelude::*;

/// Corrects the GStreamer segment events that leave `pad`, if it belongs to matroskademux.
pub(crate) fn correct(pad: &gst::Pad) {
    let factory = pad.parent_element().and_then(|element| element.factory());
    if factory.is_none_or(|factory| factory.name() != "matroskademux") {
        return;
    }
    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && let gst::EventView::Segment(segment) = event.view()
            && let Some(counted) = segment.segment().downcast_ref::<gst::ClockTime>()
        {
            let mut segment = counted.clone();
            segment.set_time(segment.start());
            *event = gst::event::Segment::builder(&segment)
                .seqnum(event.seqnum())
                .build();
        }
        gst::PadProbeReturn::Ok
    });
}
