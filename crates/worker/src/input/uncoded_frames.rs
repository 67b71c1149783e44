//! Repeats the previous frame for each frame of an MP4 or MOV file that is not coded.
//!
//! The index counts such a frame, but the MPEG-4 decoder outputs nothing for it, and that of
//! `qtrle` gives it the previous frame's timestamp.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::probe::Probe;

use super::demuxed_video::mpeg4_counter;
use crate::audio::lock;
use crate::pipeline::{Pipeline, Running, internal};

/// Prepares `running`, whose entry gets the samples of the file with `probe`.
pub(super) fn install(running: &Running, probe: &Probe) -> Result<(), Failure> {
    let pad = |element, name| {
        let pad = running.element(element)?.static_pad(name);
        pad.ok_or_else(|| internal("an element has no pad"))
    };
    if probe.video.codec == "qtrle" {
        restamp(
            &pad(Pipeline::ENTRY, "src")?,
            &pad(Pipeline::DECODED, "sink")?,
        );
    }
    if probe.video.codec != "mpeg4" {
        return Ok(());
    }
    let uncoded = Arc::new(Mutex::new(BTreeSet::new()));
    let (found, counter) = (Arc::clone(&uncoded), Mutex::new(None));
    pad(Pipeline::ENTRY, "src")?.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        if let Some((buffer, caps)) = info.buffer().zip(pad.current_caps())
            && let Ok(bytes) = buffer.map_readable()
        {
            let mut counter = lock(&counter);
            let counter = counter.get_or_insert_with(|| mpeg4_counter("mpeg4", &caps));
            // The placeholder of a packed B-frame stands for a frame that is decoded.
            if counter.shown(&bytes) == 0 && !counter.is_packed() {
                lock(&found).extend(buffer.pts());
            }
        }
        gst::PadProbeReturn::Ok
    });
    let output = pad(Pipeline::DECODED, "src")?;
    let previous = Mutex::new(None::<gst::Buffer>);
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    pad(Pipeline::DECODED, "sink")?.add_probe(types, move |_, info| {
        let is_end = info
            .event()
            .is_some_and(|it| it.type_() == gst::EventType::Eos);
        let next = info.buffer().and_then(|buffer| buffer.pts());
        let Some(next) = next.or_else(|| is_end.then_some(gst::ClockTime::MAX)) else {
            return gst::PadProbeReturn::Ok;
        };
        let held = std::mem::replace(&mut *lock(&previous), info.buffer().cloned());
        let due = {
            let mut uncoded = lock(&uncoded);
            uncoded.remove(&next);
            let later = uncoded.split_off(&next);
            std::mem::replace(&mut *uncoded, later)
        };
        for (pts, mut copy) in due.into_iter().zip(held.iter().cycle().cloned()) {
            copy.make_mut().set_pts(pts);
            // The next frame gets the same result, and returns it to the decoder.
            if output.push(copy).is_err() {
                break;
            }
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Gives each frame of a decoder without delay the timestamp of its latest input.
fn restamp(coded: &gst::Pad, decoded: &gst::Pad) {
    let latest = Arc::new(Mutex::new(None));
    let at_input = Arc::clone(&latest);
    coded.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        *lock(&at_input) = info.buffer().and_then(|buffer| buffer.pts());
        gst::PadProbeReturn::Ok
    });
    decoded.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        if let Some(buffer) = info.buffer_mut() {
            buffer.make_mut().set_pts(*lock(&latest));
        }
        gst::PadProbeReturn::Ok
    });
}
