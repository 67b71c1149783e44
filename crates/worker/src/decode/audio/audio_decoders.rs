//! Makes audio decoders skip the packets that they can't decode, without failing or losing sync.

use std::sync::Arc;

use parking_lot::Mutex;
use protocol::failure::Failure;

use crate::base::pipeline::{on_buffer, pad_of};

/// The libav decoders that output the samples of each packet before they get the next one.
pub(super) const IMMEDIATE_DECODERS: [&str; 7] = [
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

/// Corrects the timestamps of one of the [`IMMEDIATE_DECODERS`].
///
/// In GStreamer 1.22, a packet that libav rejects stays in the decoder's queue, and its timestamp
/// goes to the next samples. All later audio is then early by the length of the damage.
pub(super) fn keep_in_sync(decoder: &gst::Element) -> Result<(), Failure> {
    let at_sink = Arc::new(Mutex::new(Lag::default()));
    let at_source = Arc::clone(&at_sink);

    on_buffer(&pad_of(decoder, "sink")?, move |_, buffer| {
        at_sink.lock().start_packet(buffer.pts());
    });
    on_buffer(&pad_of(decoder, "src")?, move |_, buffer| {
        at_source.lock().correct(buffer);
    });
    Ok(())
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
