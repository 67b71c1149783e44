//! Gives a demuxer bytes that announce a file's tracks, before it reads the file.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use gst::prelude::*;

/// Makes `demuxer` read `preamble` before the first buffer from the source's `pad`. The demuxer
/// adds its pads, and the data that it finds in the preamble is discarded. It can't seek afterwards.
pub(super) fn insert(pad: &gst::Pad, demuxer: &gst::Element, preamble: Vec<u8>) {
    // An empty answer keeps the demuxer from pulling, with which it would choose what to read first.
    let queries = gst::PadProbeType::QUERY_UPSTREAM | gst::PadProbeType::PUSH;
    pad.add_probe(queries, |_, info| {
        match info.query().map(gst::QueryRef::view) {
            Some(gst::QueryView::Scheduling(_)) => gst::PadProbeReturn::Handled,
            _ => gst::PadProbeReturn::Ok,
        }
    });
    let is_in_preamble = Arc::new(AtomicBool::new(true));
    let (flag, preamble) = (is_in_preamble.clone(), gst::Buffer::from_slice(preamble));
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, _| {
        // The demuxer starts again at the file's first buffer, which is marked as a discontinuity.
        // It also reports a persistent error there.
        let _flow = pad.peer().map(|sink| sink.chain(preamble.clone()));
        flag.store(false, Ordering::Relaxed);
        gst::PadProbeReturn::Remove
    });
    demuxer.connect_pad_added(move |_, pad| {
        let is_in_preamble = is_in_preamble.clone();
        let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
        pad.add_probe(mask, move |_, info| {
            let is_discarded = match info.event() {
                // A parser that gets a gap before its first frame invents a format.
                Some(event) => event.type_() == gst::EventType::Gap,
                None => is_in_preamble.load(Ordering::Relaxed),
            };
            if is_discarded {
                gst::PadProbeReturn::Handled
            } else {
                gst::PadProbeReturn::Ok
            }
        });
    });
}
