//! Decides where decoded audio has gaps and overlaps, for all outputs.
//!
//! Audio plays continuously while it is within [`SYNC_TOLERANCE_NS`] of its timestamps, and then
//! returns to them. This is decided before the resampler, which would close gaps of up to 31 ms.
//! After it, timestamps have no jitter, and each jump is flagged as a discontinuity.
//!
//! A lost packet is a gap even within the tolerance. Unlike jitter, a loss follows regular
//! timestamps and lasts a whole number of packets.

use container::audio_clock::{SYNC_TOLERANCE_NS, is_jitter, samples_in};
use parking_lot::Mutex;

use crate::base::pipeline::{Element, audio_info, element, on_buffer, pad_of};
use crate::base::ticks_to_ns;

/// Matroska and FLV round timestamps to milliseconds.
const ROUNDING_NS: u64 = 1_500_000;
/// Almost any gap is close to a multiple of a shorter packet.
const PACKET_MIN_NS: u64 = 8_000_000;
/// A longer gap exceeds the tolerance, however late the audio was before it.
const GAP_MAX_NS: u64 = 2 * SYNC_TOLERANCE_NS;
/// Timestamps are regular after this many punctual packets of the same duration.
const REGULAR_PACKETS: u32 = 4;

/// A resampler whose input is retimed. Every pipeline that decodes audio for an output has one, even
/// if the sample rate stays the same.
pub(crate) fn resampler() -> Element {
    element("audioresample").on_build(|resampler| {
        let detector = Mutex::new(GapDetector::default());
        on_buffer(&pad_of(resampler, "sink")?, move |pad, buffer| {
            if let Some(format) = audio_info(pad) {
                retime(&mut detector.lock(), &format, buffer.make_mut());
            }
        });
        Ok(())
    })
}

fn retime(detector: &mut GapDetector, format: &gst_audio::AudioInfo, buffer: &mut gst::BufferRef) {
    if buffer.flags().contains(gst::BufferFlags::DISCONT) {
        detector.run = None;
    }

    let stamped_ns = buffer.pts().map(gst::ClockTime::nseconds);
    let samples = buffer.size() as u64 / u64::from(format.bpf().max(1));
    match detector.continued_at(stamped_ns, samples, format.rate().max(1)) {
        Some(ns) => buffer.set_pts(gst::ClockTime::from_nseconds(ns)),
        None if stamped_ns.is_some() => buffer.set_flags(gst::BufferFlags::DISCONT),
        None => {}
    }
}

#[derive(Debug, Default)]
struct GapDetector {
    run: Option<Run>,
    losses: LossDetector,
}

/// The samples since the last gap or overlap.
#[derive(Debug, Clone, Copy)]
struct Run {
    start_ns: u64,
    samples: u64,
    rate: u32,
}

impl GapDetector {
    /// Records the next packet, and returns its exact time if it continues the previous one.
    fn continued_at(&mut self, stamped_ns: Option<u64>, samples: u64, rate: u32) -> Option<u64> {
        let packet_ns = ticks_to_ns(samples, rate);
        let follows_loss = stamped_ns.is_some_and(|ns| self.losses.lost_before(ns, packet_ns) > 0);

        if let Some(run) = &mut self.run
            && run.rate == rate
            && !follows_loss
        {
            let end_ns = run.start_ns.saturating_add(ticks_to_ns(run.samples, rate));
            let off_ns = stamped_ns.map_or(0, |ns| ns.abs_diff(end_ns));
            if is_jitter(samples_in(off_ns.cast_signed(), rate).unsigned_abs(), rate) {
                run.samples += samples;
                return Some(end_ns);
            }
        }

        self.run = stamped_ns.map(|start_ns| Run {
            start_ns,
            samples,
            rate,
        });
        None
    }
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
    fn the_tolerance_is_20_ms_at_every_sample_rate() {
        let stamped_ms = [0, 119, 181, 320, 421, 521, 600];
        let played_ms = [None, Some(100), Some(200), Some(300), None, Some(521), None];
        for rate in [8000, 44_100, 48_000, 192_000] {
            let mut detector = GapDetector::default();
            let found = stamped_ms.map(|ms| {
                let ns = detector.continued_at(Some(ms * 1_000_000), u64::from(rate / 10), rate);
                ns.map(|ns| ns / 1_000_000)
            });
            assert_eq!(found, played_ms, "{rate} Hz");
        }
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
