//! Makes a demuxed video track yield the frames that the probe has counted, at their times.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use container::coded_frames::Counter;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::Probe;
use protocol::media::programme::Programme;

use super::avi_clock::AviClock;
use super::codec::can_have_field_images;
use super::frame_list::{Expected, FrameList, Start};
use super::numbering::{Method, Numbering};
use crate::base::pipeline::{Pipeline, Running, codec_data, filter_buffers, on_buffer};
use crate::source::formats::is_packetised;

/// Names the metadata that marks a frame which is decoded but not shown.
const HIDDEN: &str = "timestamp/x-reelmesh-hidden";

/// Prepares `running`, whose entry gets the video track of the file with `probe` from a demuxer.
pub(super) fn install(running: &Running, probe: &Probe) -> Result<(), Failure> {
    let entry = running.pad(Pipeline::ENTRY, "src")?;
    // Probes from before format level 3 have the parser's own timestamps.
    if probe.found.programme != Programme::Unknown {
        complete_start_codes(&entry, &probe.container, &probe.video.codec);
    }
    let has_dropped_frames = probe.container == "avi" && probe.video.variable_frame_rate;
    let lead_in = &probe.found.lead_in;
    if !lead_in.skips_frames() && lead_in.cut_off.is_none() && !has_dropped_frames {
        return Ok(());
    }
    // The probe has counted the buffers at the same place.
    let parsed = parser_output(&entry).filter(|_| !is_framed(probe));
    let coded = parsed.as_ref().unwrap_or(&entry);
    // A pipeline that copies the stream has no decoder.
    let decoded = running.pad(Pipeline::DECODED, "src").ok();
    skip_lead_in(coded, decoded.as_ref(), probe);
    if let Some(decoded) = decoded.filter(|_| has_dropped_frames) {
        time_by_chunks(&entry, coded, &decoded, probe);
    }
    Ok(())
}

/// The frames that the decoder of `running` must output, after [`install`].
pub(crate) fn frame_list(running: &Running, probe: &Probe) -> Result<FrameList, Failure> {
    let (path, is_variable) = (probe.render_path(), probe.video.variable_frame_rate);
    let (method, end) = if is_variable {
        let count = probe.found.source_frames.unwrap_or(0);
        (Method::CountedVariable(count), u64::MAX)
    } else if path.repeats_lost_frames() {
        (Method::Timed, probe.source_frames())
    } else {
        (Method::Counted, probe.source_frames())
    };
    let expected = Expected {
        frames: 0..end,
        path,
        is_variable,
        start: Start::File,
        // A demuxer's timestamps can repeat.
        is_damaged: true,
        is_to_end: true,
    };
    Ok(FrameList {
        coded: coded_pad(running, path, is_framed(probe))?,
        numbering: Numbering::new(method, probe.video.frame_rate),
        expected,
        has_lead_in: probe.found.lead_in.skips_frames(),
    })
}

/// Whether each buffer of the demuxer is a frame. A parser would split two field images.
fn is_framed(probe: &Probe) -> bool {
    is_packetised(&probe.container) || can_have_field_images(&probe.video)
}

/// The pad that passes each frame that the source has. A parser can drop intact frames, so its
/// output counts only if the entry's buffers aren't frames, or if `path` is the last one.
pub(super) fn coded_pad(
    running: &Running,
    path: RenderPath,
    is_framed: bool,
) -> Result<gst::Pad, Failure> {
    let entry = running.pad(Pipeline::ENTRY, "src")?;

    let parsed = parser_output(&entry).filter(|_| !is_framed || path == RenderPath::Recovery);
    Ok(parsed.unwrap_or(entry))
}

/// The source pad of the parser that follows `entry`, if there is one.
fn parser_output(entry: &gst::Pad) -> Option<gst::Pad> {
    let next = entry.peer()?.parent_element()?;
    let is_parser = next.factory()?.klass().contains("Parser");
    next.static_pad("src").filter(|_| is_parser)
}

/// Gives each HEVC packet of an MPEG container that leaves `pad` a start code of four bytes.
///
/// FFmpeg's remuxer leaves the first of those bytes at the end of the previous packet. h265parse
/// then gives every frame the previous frame's timestamps.
pub(crate) fn complete_start_codes(pad: &gst::Pad, container: &str, codec: &str) {
    let is_affected = codec == "hevc" && matches!(container, "ts" | "ps");
    let Some(parser) = pad.peer().filter(|_| is_affected) else {
        return;
    };
    on_buffer(&parser, |_, buffer| {
        let mut start = [0; 3];
        if buffer.copy_to_slice(0, &mut start).is_ok() && start == [0, 0, 1] {
            buffer
                .make_mut()
                .prepend_memory(gst::Memory::from_slice([0]));
        }
    });
}

/// Whether the leading frames of the first GOP stay in the stream. In H.264 they can be reference
/// frames, and a decoder that misses one can output garbage until the next keyframe.
pub(crate) fn keeps_leading_frames(probe: &Probe) -> bool {
    probe.video.codec == "h264"
}

fn is_hidden(buffer: &gst::BufferRef) -> bool {
    let mut metas = buffer.iter_meta::<gst::ReferenceTimestampMeta>();
    metas.any(|meta| meta.reference().iter().any(|it| it.name() == HIDDEN))
}

/// Discards the undecodable frames.
fn skip_lead_in(coded: &gst::Pad, decoded: Option<&gst::Pad>, probe: &Probe) {
    let (lead_in, keeps_leading) = (probe.found.lead_in.clone(), keeps_leading_frames(probe));
    let seen = AtomicU32::new(0);
    filter_buffers(coded, move |_, buffer| {
        let position = seen.fetch_add(1, Ordering::Relaxed);
        let is_leading = lead_in.leading.contains(&position);
        // An error in the last frame would make avdec discard the frames that it still holds.
        let is_cut_off = lead_in.cut_off == Some(position);
        if position < lead_in.before_keyframe || is_cut_off || is_leading && !keeps_leading {
            return false;
        }
        if is_leading {
            // Decoders copy this metadata to the frame that they decode from the buffer.
            let mark = gst::Caps::new_empty_simple(HIDDEN);
            gst::ReferenceTimestampMeta::add(buffer.make_mut(), &mark, gst::ClockTime::ZERO, None);
        }
        true
    });
    if let Some(decoded) = decoded.filter(|_| keeps_leading) {
        filter_buffers(decoded, |_, buffer| !is_hidden(buffer));
    }
}

/// Gives the decoded frames of an AVI file the times of their chunks.
fn time_by_chunks(entry: &gst::Pad, coded: &gst::Pad, decoded: &gst::Pad, probe: &Probe) {
    let times = Arc::new(Mutex::new(VecDeque::new()));
    let (queued, entry, codec) = (times.clone(), entry.downgrade(), probe.video.codec.clone());
    let start_ns = probe.found.lead_in.start_ns.map_or(0, i64::unsigned_abs);
    let state = Mutex::new(None);
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_FLUSH;
    coded.add_probe(types, move |_, info| {
        let mut state = state.lock();
        let Some(buffer) = info.buffer() else {
            // A seek discards the frames in the decoder.
            *state = None;
            queued.lock().clear();
            return gst::PadProbeReturn::Ok;
        };
        if state.is_none() {
            let caps = entry.upgrade().and_then(|pad| pad.current_caps());
            *state = caps.map(|caps| (AviClock::new(&caps), mpeg4_counter(&codec, &caps)));
        }
        if let (Some((clock, counter)), Ok(bytes)) = (state.as_mut(), buffer.map_readable())
            && !is_hidden(buffer)
            && counter.shown(&bytes) > 0
        {
            queued.lock().push_back(clock.time(buffer).max(start_ns));
        }
        gst::PadProbeReturn::Ok
    });
    filter_buffers(decoded, move |_, buffer| {
        // libav repeats the last frame if the stream ends with a VOP that is not coded.
        let Some(time) = times.lock().pop_front() else {
            return false;
        };
        buffer
            .make_mut()
            .set_pts(gst::ClockTime::from_nseconds(time));
        true
    });
}

/// A counter that recognises the VOPs without an image in MPEG-4, and otherwise counts buffers.
pub(crate) fn mpeg4_counter(codec: &str, caps: &gst::CapsRef) -> Counter {
    if codec != "mpeg4" {
        return Counter::Buffers;
    }
    let mut counter = Counter::new(codec);
    if let Some(headers) = codec_data(caps) {
        counter.shown(&headers);
    }
    counter
}
