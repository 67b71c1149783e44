//! Makes audio decoders skip the packets that they can't decode, without failing or losing sync.

use std::sync::Arc;

use gst::prelude::*;
use parking_lot::Mutex;

/// The libav decoders that output the samples of each packet before they get the next one.
const IMMEDIATE_DECODERS: [&str; 7] = [
    "avdec_aac",
    "avdec_aac_latm",
    "avdec_ac3",
    "avdec_alac",
    "avdec_dca",
    "avdec_eac3",
    "avdec_mp3float",
];
/// Smaller differences between a packet's time and that of its samples come from rounding.
const ROUNDING: gst::ClockTime = gst::ClockTime::from_mseconds(2);

/// Whether `error` only means that a decoder has produced no audio, because its part of a track is
/// too short or damaged. The decoder ends its stream as usual, so that part is silent. After any
/// error that stops the stream, the source reports an error too.
pub(crate) fn is_silence(error: &gst::message::Error) -> bool {
    let source = error.src();
    source.is_some_and(ObjectExt::is::<gst_audio::AudioDecoder>)
        && error.error().matches(gst::StreamError::Decode)
}

/// Corrects the timestamps of the audio decoders in `pipeline`.
///
/// In GStreamer 1.22, a packet that libav rejects stays in the decoder's queue, and its timestamp
/// goes to the next samples. All later audio is then early by the length of the damage.
pub(crate) fn keep_in_sync(pipeline: &gst::Pipeline) {
    for decoder in pipeline.iterate_elements().into_iter().flatten() {
        let factory = decoder.factory();
        if factory.is_some_and(|it| IMMEDIATE_DECODERS.contains(&it.name().as_str()))
            && let Some((sink, source)) = decoder.static_pad("sink").zip(decoder.static_pad("src"))
        {
            let at_sink = Arc::new(Mutex::new(Lag::default()));
            let at_source = Arc::clone(&at_sink);
            sink.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
                at_sink
                    .lock()
                    .start_packet(info.buffer().and_then(|buffer| buffer.pts()));
                gst::PadProbeReturn::Ok
            });
            source.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
                if let Some(buffer) = info.buffer_mut() {
                    at_source.lock().correct(buffer);
                }
                gst::PadProbeReturn::Ok
            });
        }
    }
}

/// Tracks how far the timestamps of a decoder are behind those of its packets.
#[derive(Debug, Default)]
struct Lag {
    /// The time of the current packet, until its first samples are output.
    pending: Option<gst::ClockTime>,
    /// Whether the previous packet had no output.
    follows_loss: bool,
    behind: gst::ClockTime,
}

impl Lag {
    fn start_packet(&mut self, pts: Option<gst::ClockTime>) {
        self.follows_loss = self.pending.is_some();
        self.pending = pts;
    }

    fn correct(&mut self, buffer: &mut gst::Buffer) {
        let Some(pts) = buffer.pts() else {
            return;
        };
        if let Some(packet) = self.pending.take()
            && (self.follows_loss || self.behind > ROUNDING)
        {
            self.behind = packet.saturating_sub(pts);
        }
        if self.behind > ROUNDING {
            let buffer = buffer.make_mut();
            buffer.set_pts(pts.saturating_add(self.behind));
            // Without the flag, audioresample closes short gaps.
            if std::mem::take(&mut self.follows_loss) {
                buffer.set_flags(gst::BufferFlags::DISCONT);
            }
        }
    }
}
