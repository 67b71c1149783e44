//! Links the encoders of an edit proxy, also at frame sizes that GStreamer does not list.

use std::sync::atomic::{AtomicU64, Ordering};

use gst::prelude::*;
use protocol::failure::Failure;

use super::alignment::aligned;
use crate::base::pipeline::{Pipeline, Running, internal};

/// Links encoder `lane` to its input, and passes only every `lanes`th frame to it.
pub(super) fn link(running: &Running, lane: u16, lanes: u16) -> Result<(), Failure> {
    let index = usize::from(lane);
    let input = running.element(&Pipeline::encoder_input(index))?;
    let encoder = running.element(&Pipeline::encoder(index))?;
    let pad = |element: &gst::Element, name: &str| {
        let pad = element.static_pad(name);
        pad.ok_or_else(|| internal(&format!("an element has no pad {name}")))
    };
    let (from, to) = (pad(&input, "src")?, pad(&encoder, "sink")?);
    let is_dnxhd = encoder
        .factory()
        .is_some_and(|factory| factory.name() == "avenc_dnxhd");
    if is_dnxhd {
        accept_any_size(&to, "video/x-raw,format={Y42B,I422_10LE}");
        accept_any_size(&pad(&encoder, "src")?, "video/x-dnxhd");
        align_frames(&to, running);
    }
    let checks = if is_dnxhd {
        gst::PadLinkCheck::empty()
    } else {
        gst::PadLinkCheck::DEFAULT
    };
    from.link_full(&to, checks)
        .map_err(|error| internal(&format!("the encoder does not accept the frames: {error}")))?;
    if lanes == 1 {
        return Ok(());
    }

    // Behind the queue, the other lanes' frames would fill it while this encoder is busy, and stop
    // all of them.
    let queue = pad(&running.element(&Pipeline::lane(index))?, "sink")?;
    let count = AtomicU64::new(0);
    queue.add_probe(gst::PadProbeType::BUFFER, move |_, _| {
        let number = count.fetch_add(1, Ordering::Relaxed);
        if number % u64::from(lanes) == u64::from(lane) {
            gst::PadProbeReturn::Ok
        } else {
            // Discard the frame with `Handled`. With `Drop`, GStreamer 1.22 releases the buffer
            // twice (see `frame_range::install`).
            gst::PadProbeReturn::Handled
        }
    });
    Ok(())
}

fn align_frames(pad: &gst::Pad, running: &Running) {
    let failure_slot = running.failure_slot();
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, probe| {
        let caps = pad.current_caps();
        let info = caps.and_then(|caps| gst_video::VideoInfo::from_caps(&caps).ok());
        let Some((buffer, info)) = probe.buffer_mut().zip(info) else {
            return gst::PadProbeReturn::Ok;
        };

        let Some(frame) = aligned(buffer, &info) else {
            let _ = failure_slot.set(internal("a frame cannot be aligned"));
            return gst::PadProbeReturn::Handled;
        };
        *buffer = frame;
        gst::PadProbeReturn::Ok
    });
}

/// Answers caps queries so that `pad` accepts `caps` with any frame size.
///
/// GStreamer 1.22 lists only the two frame sizes of the original DNxHD for its encoder. `DNxHR` has
/// no such limit, and neither has libav, which does the encoding.
fn accept_any_size(pad: &gst::Pad, caps: &'static str) {
    let queries = gst::PadProbeType::QUERY_DOWNSTREAM | gst::PadProbeType::QUERY_UPSTREAM;
    pad.add_probe(queries, move |_, info| {
        let Some(gst::PadProbeData::Query(query)) = &mut info.data else {
            return gst::PadProbeReturn::Ok;
        };
        match query.view_mut() {
            gst::QueryViewMut::Caps(query) => {
                let Ok(caps) = caps.parse::<gst::Caps>() else {
                    return gst::PadProbeReturn::Ok;
                };
                let requested = match query.filter() {
                    Some(filter) => caps.intersect(filter),
                    None => caps,
                };
                query.set_result(&requested);
                gst::PadProbeReturn::Handled
            }
            gst::QueryViewMut::AcceptCaps(query) => {
                query.set_result(true);
                gst::PadProbeReturn::Handled
            }
            _ => gst::PadProbeReturn::Ok,
        }
    });
}
