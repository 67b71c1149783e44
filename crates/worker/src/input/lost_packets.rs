//! Inserts silence for lost audio packets whose gap is short enough to be mistaken for jitter.
//!
//! audioresample closes gaps of up to 31 ms, and the audio timeline those of up to 20 ms. Unlike
//! jitter, a loss follows regular timestamps and lasts a whole number of packets.

use std::sync::Mutex;

use gst::prelude::*;

use crate::audio::lock;

/// Matroska and FLV round timestamps to milliseconds.
const ROUNDING_NS: u64 = 1_500_000;
/// Almost any gap is close to a multiple of a shorter packet.
const PACKET_MIN_NS: u64 = 8_000_000;
/// The audio timeline fills longer gaps.
const GAP_MAX_NS: u64 = 40_000_000;
/// Timestamps are regular after this many punctual packets of the same duration.
const REGULAR_PACKETS: u32 = 4;

/// Fills the gaps in the input of each resampler in `pipeline`.
pub(crate) fn fill(pipeline: &gst::Pipeline) {
    for element in pipeline.iterate_elements().into_iter().flatten() {
        let factory = element.factory();
        if factory.is_some_and(|factory| factory.name() == "audioresample")
            && let Some(sink) = element.static_pad("sink")
        {
            let detector = Mutex::new(LossDetector::default());
            sink.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
                if let Some(buffer) = info.buffer_mut()
                    && let Some(filled) = with_silence(&mut lock(&detector), pad, buffer)
                {
                    *buffer = filled;
                }
                gst::PadProbeReturn::Ok
            });
        }
    }
}

/// Prepends silence to the interleaved, signed samples of `buffer`; `None` if no packet was lost.
fn with_silence(
    detector: &mut LossDetector,
    pad: &gst::Pad,
    buffer: &gst::Buffer,
) -> Option<gst::Buffer> {
    let caps = pad.current_caps()?;
    let format = gst_audio::AudioInfo::from_caps(&caps).ok()?;
    let bytes_per_second = u64::from(format.bpf()) * u64::from(format.rate());
    let packet_ns = (buffer.size() as u64 * 1_000_000_000).checked_div(bytes_per_second)?;
    let start_ns = buffer.pts()?.nseconds();
    let lost = detector.lost_before(start_ns, packet_ns);
    // A flagged gap restarts the resampler, which keeps the pieces of a track identical.
    if lost == 0 || buffer.flags().contains(gst::BufferFlags::DISCONT) {
        return None;
    }

    let mut bytes = vec![0_u8; buffer.size() * usize::try_from(lost).ok()?];
    bytes.extend_from_slice(buffer.map_readable().ok()?.as_slice());
    let mut filled = gst::Buffer::from_mut_slice(bytes);
    let gap_ns = lost * packet_ns;
    let timing = filled.get_mut()?;
    timing.set_pts(gst::ClockTime::from_nseconds(
        start_ns.saturating_sub(gap_ns),
    ));
    timing.set_duration(gst::ClockTime::from_nseconds(gap_ns + packet_ns));
    Some(filled)
}

#[derive(Debug, Default)]
struct LossDetector {
    /// The end and the duration of the previous packet.
    end_ns: u64,
    packet_ns: u64,
    regular_packets: u32,
}

impl LossDetector {
    /// Records the next packet, and returns the number of packets that are missing before it.
    fn lost_before(&mut self, start_ns: u64, packet_ns: u64) -> u64 {
        let is_regular = self.regular_packets >= REGULAR_PACKETS && packet_ns >= PACKET_MIN_NS;
        let limit = if is_regular {
            GAP_MAX_NS / packet_ns
        } else {
            0
        };
        let lost = (0..=limit).find(|count| {
            let expected_ns = self.end_ns.saturating_add(count * packet_ns);
            packet_ns == self.packet_ns && start_ns.abs_diff(expected_ns) <= ROUNDING_NS
        });

        *self = Self {
            end_ns: start_ns.saturating_add(packet_ns),
            packet_ns,
            regular_packets: lost.map_or(0, |_| self.regular_packets.saturating_add(1)),
        };
        lost.unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lost(packet_ms: u64, starts_ms: &[u64]) -> u64 {
        let mut detector = LossDetector::default();
        starts_ms
            .iter()
            .map(|ms| detector.lost_before(ms * 1_000_000, packet_ms * 1_000_000))
            .sum()
    }

    #[test]
    fn whole_packets_are_lost_and_jitter_is_ignored() {
        assert_eq!(lost(20, &[0, 20, 41, 60, 80, 121, 140]), 1);
        assert_eq!(lost(10, &[0, 10, 20, 30, 40, 70, 90]), 3);
        assert_eq!(lost(20, &[0, 20, 40, 60, 80, 113, 120]), 0);
        assert_eq!(lost(20, &[0, 27, 35, 66, 70, 110, 120]), 0);
        assert_eq!(lost(0, &[0, 0, 0, 0, 0, 20]), 0);
    }
}
