//! Repeats the previous frame for each frame that is not coded.
//!
//! The index counts such a frame, but decoders output nothing for it. In GStreamer 1.22, that of
//! `qtrle` outputs it with the previous frame's timestamp.

use std::collections::BTreeSet;
use std::sync::Arc;

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::probe::Probe;

use crate::base::pipeline::{Pipeline, Running, on_buffer};
use crate::source::demuxed_video::mpeg4_counter;

/// A smaller frame of `qtrle` means that nothing has changed.
const QTRLE_CHANGE_MIN_BYTES: usize = 8;

/// Prepares `running`, whose entry gets the samples of the file with `probe`.
pub(super) fn repeat_mpeg4(running: &Running, probe: &Probe) -> Result<(), Failure> {
    if probe.video.codec != "mpeg4" {
        return Ok(());
    }
    let uncoded = Arc::new(Mutex::new(BTreeSet::new()));
    let (found, counter) = (Arc::clone(&uncoded), Mutex::new(None));
    on_buffer(&running.pad(Pipeline::ENTRY, "src")?, move |pad, buffer| {
        if let Some(caps) = pad.current_caps()
            && let Ok(bytes) = buffer.map_readable()
        {
            let mut counter = counter.lock();
            let counter = counter.get_or_insert_with(|| mpeg4_counter("mpeg4", &caps));
            // The placeholder of a packed B-frame stands for a frame that is decoded.
            if counter.shown(&bytes) == 0 && !counter.is_packed() {
                found.lock().extend(buffer.pts());
            }
        }
    });

    let output = running.pad(Pipeline::DECODED, "src")?;
    let previous = Mutex::new(None::<gst::Buffer>);
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    running
        .pad(Pipeline::DECODED, "sink")?
        .add_probe(types, move |_, info| {
            let is_end = info
                .event()
                .is_some_and(|it| it.type_() == gst::EventType::Eos);
            let next = info.buffer().and_then(|buffer| buffer.pts());
            let Some(next) = next.or_else(|| is_end.then_some(gst::ClockTime::MAX)) else {
                return gst::PadProbeReturn::Ok;
            };
            let held = std::mem::replace(&mut *previous.lock(), info.buffer().cloned());
            let due = {
                let mut uncoded = uncoded.lock();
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

/// Makes unchanged frames of `qtrle` bypass the decoder of `running`. It has no delay,
/// so its latest output is the frame to repeat.
pub(super) fn repeat_qtrle(running: &Running, probe: &Probe) -> Result<(), Failure> {
    if probe.video.codec != "qtrle" {
        return Ok(());
    }

    let latest = Arc::new(Mutex::new(None::<gst::Buffer>));
    let at_output = Arc::clone(&latest);
    on_buffer(
        &running.pad(Pipeline::DECODED, "sink")?,
        move |_, buffer| {
            *at_output.lock() = Some(buffer.clone());
        },
    );

    let output = running.pad(Pipeline::DECODED, "src")?;
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    running
        .pad(Pipeline::ENTRY, "src")?
        .add_probe(types, move |_, info| {
            let Some(coded) = info.buffer() else {
                if info.event().map(|event| event.type_()) == Some(gst::EventType::Segment) {
                    *latest.lock() = None;
                }
                return gst::PadProbeReturn::Ok;
            };
            let held = latest.lock().clone();
            let Some(mut copy) = held.filter(|_| coded.size() < QTRLE_CHANGE_MIN_BYTES) else {
                return gst::PadProbeReturn::Ok;
            };

            let fields = copy.make_mut();
            fields.set_pts(coded.pts());
            fields.set_duration(coded.duration());
            fields.unset_flags(gst::BufferFlags::DISCONT);
            info.flow_res = output.push(copy);
            gst::PadProbeReturn::Handled
        });
    Ok(())
}
