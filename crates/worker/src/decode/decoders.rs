//! Sets the threads of video decoders, and works around their bugs that lose frames.
//!
//! At the start of an open GOP, libav allocates stand-ins for the missing references. gst-libav
//! files them under the keyframe, and takes the keyframe off its list of pending frames when libav
//! frees one. [`keep_newest_frame`] and [`resend_discarded_frames`] deal with the two consequences.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::{VideoCodecFrameFlags, VideoDecoder};

use super::attempt::{self, Threads};
use super::decoder_errors;
use crate::base::pipeline::factory_name;

const THREADS: &str = "max-threads";
/// H.264 has at most this many references, and each try adds at least one stand-in.
const REFERENCES_MAX: usize = 16;

/// A test's replacement for [`keep_newest_frame`].
pub(crate) static RACE_WORKAROUND: OnceLock<fn(&gst::Element)> = OnceLock::new();

/// Prepares `element` if it is a video decoder, or else the decoders in it.
pub(crate) fn prepare(element: &gst::Element) {
    let name = factory_name(element);
    if let Some(bin) = element.downcast_ref::<gst::Bin>() {
        bin.children().iter().for_each(prepare);
    }
    if name == "alphacombine" {
        keep_last_frame(element);
    }
    if !element.is::<VideoDecoder>() {
        return;
    }

    decoder_errors::listen();
    if !name.starts_with("avdec_") || element.find_property(THREADS).is_none() {
        return;
    }
    if attempt::threads() == Some(Threads::One) {
        element.set_property(THREADS, 1_i32);
    }

    let has_threads = element.property::<i32>(THREADS) != 1;
    match (name.as_str(), has_threads, RACE_WORKAROUND.get()) {
        ("avdec_h264", false, _) => resend_discarded_frames(element),
        ("avdec_h264" | "avdec_h265", _, Some(replacement)) => replacement(element),
        ("avdec_h264" | "avdec_h265", true, None) => keep_newest_frame(element),
        _ => {}
    }
}

/// Hides the end of the alpha stream from `combiner`, which ends with the main stream anyway.
/// GStreamer 1.26 would stop at once, although the last alpha frame is still waiting.
fn keep_last_frame(combiner: &gst::Element) {
    let Some(pad) = combiner.static_pad("alpha") else {
        return;
    };

    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |_, info| {
        match info.event().map(|event| event.type_()) {
            Some(gst::EventType::Eos) => gst::PadProbeReturn::Handled,
            _ => gst::PadProbeReturn::Ok,
        }
    });
}

/// Protects the frame that a thread of `decoder` is about to start.
///
/// With each output, gst-libav discards the frames without a buffer that precede it in the list. If
/// the output isn't in the list, that includes the newest frame, unless its thread was fast enough.
/// The caps of the first output are sent just before, under the same lock.
fn keep_newest_frame(decoder: &gst::Element) {
    let Some(pad) = decoder.static_pad("src") else {
        return;
    };

    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |pad, info| {
        let is_caps = info.event().map(|event| event.type_()) == Some(gst::EventType::Caps);
        let decoder = pad.parent_element().and_downcast::<VideoDecoder>();
        let Some(decoder) = decoder.filter(|_| is_caps) else {
            return gst::PadProbeReturn::Ok;
        };

        let is_keyframe_listed = decoder.frame(0).is_some();
        let mut pending = decoder.frames();
        if !is_keyframe_listed && let Some(newest) = pending.last_mut() {
            newest.unset_flags(VideoCodecFrameFlags::DECODE_ONLY);
        }
        gst::PadProbeReturn::Ok
    });
}

/// Gives a frame to the single-threaded `decoder` again if it got no buffer.
///
/// The H.264 decoder frees stand-ins before it allocates the keyframe, so the whole GOP would be
/// corrupt. It keeps the other stand-ins, so a later try succeeds.
fn resend_discarded_frames(decoder: &gst::Element) {
    let Some(pad) = decoder.static_pad("sink") else {
        return;
    };

    let is_sending = AtomicBool::new(false);
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let Some(buffer) = info.buffer() else {
            return gst::PadProbeReturn::Ok;
        };
        // Each try passes this probe too.
        if is_sending.swap(true, Ordering::Relaxed) {
            return gst::PadProbeReturn::Ok;
        }

        let send = || pad.chain(buffer.clone());
        let result = (0..REFERENCES_MAX)
            .find_map(|_| decoder_errors::unless_discarded(send))
            .unwrap_or_else(send);
        is_sending.store(false, Ordering::Relaxed);

        info.flow_res = result;
        gst::PadProbeReturn::Handled
    });
}
