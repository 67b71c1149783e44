//! Counts decoded frames, retimes them from 0, and passes only the requested range.

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::media::{FrameRange, FrameRate};

use crate::base::pipeline::stream_time;

/// Minimum interval between frames at a variable rate: one tick of 90 kHz, rounded up.
const MIN_DISTANCE_NS: u64 = 11_112;

/// How the frames of a source are numbered and timed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Timing {
    /// The constant rate, or the nearest one to a variable rate.
    pub(crate) rate: FrameRate,
    /// Keep the source's own timestamps.
    pub(crate) variable: bool,
    /// Frames to pass.
    pub(crate) frames: FrameRange,
    /// How the number of a frame is determined.
    pub(crate) numbering: FrameNumbering,
}

/// How the gate, which filters decoded frames, determines the number of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FrameNumbering {
    /// By counting, because all frames arrive in order, starting with the first.
    Arrival,
    /// Like [`Self::Arrival`], but starting with this frame.
    ArrivalFrom(u64),
    /// From its timestamp, which counts from frame 0.
    Time,
}

#[derive(Debug, Default)]
struct FrameFilter {
    segment: Option<gst::FormattedSegment<gst::ClockTime>>,
    /// Stream time of the first frame.
    origin: Option<i64>,
    /// New timestamp of the last frame, in nanoseconds.
    last: Option<u64>,
    /// The number of the next frame, if frames are counted.
    arrived: u64,
    passed: u64,
    ended: bool,
}

/// The gate's decision for a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FrameAction {
    /// The frame is before the range, or is a duplicate.
    Drop,
    /// The frame is after the range, as are all that follow.
    End,
    /// The frame passes with this timestamp and duration, in nanoseconds.
    Pass { at: u64, duration: u64 },
}

/// Installs the gate on `pad`, the source pad of the element after the decoder.
///
/// Frames that pass start at 0. At a constant rate, their timestamps are those of the rate. At a
/// variable rate, they are the source's own, in stream time, because raw timestamps are off by the
/// edit list.
pub(crate) fn install(pad: &gst::Pad, timing: Timing) {
    drop_events_at_end(pad);
    let gate = Mutex::new(FrameFilter {
        arrived: match timing.numbering {
            FrameNumbering::ArrivalFrom(first) => first,
            _ => 0,
        },
        ..FrameFilter::default()
    });
    let types = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    pad.add_probe(types, move |pad, info| {
        let mut gate = gate.lock();
        match &mut info.data {
            Some(gst::PadProbeData::Event(event)) => {
                if let gst::EventView::Segment(segment) = event.view() {
                    let first = gate.segment.is_none();
                    gate.segment = segment.segment().downcast_ref::<gst::ClockTime>().cloned();
                    if !first {
                        return gst::PadProbeReturn::Handled;
                    }
                    let plain = gst::FormattedSegment::<gst::ClockTime>::new();
                    *event = gst::event::Segment::builder(&plain)
                        .seqnum(event.seqnum())
                        .build();
                }
                gst::PadProbeReturn::Ok
            }
            Some(gst::PadProbeData::Buffer(buffer)) => {
                // `Handled`, not `Drop`: with `Drop`, GStreamer 1.22 releases a buffer that the
                // Rust bindings have released already, and logs an error.
                if gate.ended {
                    return gst::PadProbeReturn::Handled;
                }
                match gate.decide(buffer.pts(), timing) {
                    FrameAction::Drop => gst::PadProbeReturn::Handled,
                    FrameAction::End => {
                        gate.ended = true;
                        drop(gate);
                        pad.push_event(gst::event::Eos::new());
                        gst::PadProbeReturn::Handled
                    }
                    FrameAction::Pass { at, duration } => {
                        let buffer = buffer.make_mut();
                        buffer.set_pts(gst::ClockTime::from_nseconds(at));
                        buffer.set_dts(gst::ClockTime::NONE);
                        buffer.set_duration(gst::ClockTime::from_nseconds(duration));
                        gst::PadProbeReturn::Ok
                    }
                }
            }
            _ => gst::PadProbeReturn::Ok,
        }
    });
}

/// Drops events sent to the element of `pad` once `pad` is at EOS. Parsers keep updating their tags
/// while the file is read, and a pad at EOS rejects those events with an error.
fn drop_events_at_end(pad: &gst::Pad) {
    let element = pad.parent_element();
    let Some(sink) = element.and_then(|element| element.static_pad("sink")) else {
        return;
    };
    let pad = pad.downgrade();
    sink.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |_, _| {
        match pad.upgrade() {
            Some(pad) if pad.pad_flags().contains(gst::PadFlags::EOS) => {
                gst::PadProbeReturn::Handled
            }
            _ => gst::PadProbeReturn::Ok,
        }
    });
}

impl FrameFilter {
    fn decide(&mut self, pts: Option<gst::ClockTime>, timing: Timing) -> FrameAction {
        let (rate, range) = (timing.rate, timing.frames);
        let frame = match timing.numbering {
            FrameNumbering::Arrival | FrameNumbering::ArrivalFrom(_) => {
                let frame = self.arrived;
                self.arrived += 1;
                if frame < range.start {
                    return FrameAction::Drop;
                }
                frame
            }
            // Pass every frame. The conversion to a constant rate selects them by timestamp.
            FrameNumbering::Time if timing.variable => {
                self.origin = Some(0);
                range.start
            }
            // A decoder may also output the frames between the keyframe and the range.
            FrameNumbering::Time => match pts.map(|pts| rate.ns_to_frame(pts.nseconds())) {
                Some(frame) if frame >= range.start + self.passed => frame,
                _ => return FrameAction::Drop,
            },
        };
        if frame >= range.end {
            return FrameAction::End;
        }
        self.passed = frame + 1 - range.start;
        if !timing.variable {
            // The probe has checked all frame intervals, so the frame number is exact even if
            // timestamps are rounded, or missing as in AVI.
            let at = rate.frame_to_ns(frame);
            let duration = rate.frame_to_ns(frame + 1) - at;
            return FrameAction::Pass { at, duration };
        }
        let (at, duration) = self.source_time(pts, rate);
        FrameAction::Pass { at, duration }
    }

    /// Returns a frame's timestamp and duration. The timestamp is the source's stream time, counted
    /// from its first frame.
    fn source_time(&mut self, pts: Option<gst::ClockTime>, rate: FrameRate) -> (u64, u64) {
        let frame_ns = rate.frame_to_ns(1);
        let segment = self.segment.as_ref();
        let time = segment.and_then(|segment| stream_time(segment, pts));
        let elapsed = time.map(|time| {
            let origin = *self.origin.get_or_insert(time);
            u64::try_from(time - origin).unwrap_or(0)
        });
        let at = match (elapsed, self.last) {
            (Some(at), Some(last)) => at.max(last + MIN_DISTANCE_NS),
            (None, Some(last)) => last + frame_ns,
            (Some(at), None) => at,
            (None, None) => 0,
        };
        self.last = Some(at);
        (at, frame_ns)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gate() -> FrameFilter {
        FrameFilter {
            segment: Some(gst::FormattedSegment::new()),
            ..FrameFilter::default()
        }
    }

    const RANGE: FrameRange = FrameRange { start: 0, end: 100 };

    fn timestamp(gate: &mut FrameFilter, ms: u64, variable: bool) -> u64 {
        let timing = Timing {
            rate: FrameRate::new(30_000, 1001).expect("not zero"),
            variable,
            frames: RANGE,
            numbering: FrameNumbering::Arrival,
        };
        match gate.decide(Some(gst::ClockTime::from_mseconds(ms)), timing) {
            FrameAction::Pass { at, .. } => at,
            action => panic!("{action:?}"),
        }
    }

    #[test]
    fn only_frames_of_the_range_pass() {
        gst::init().expect("GStreamer is installed");
        let mut gate = gate();
        let rate = FrameRate::new(30_000, 1001).expect("not zero");
        let timing = Timing {
            rate,
            variable: false,
            frames: FrameRange { start: 4, end: 7 },
            numbering: FrameNumbering::Time,
        };
        // Frames 1 to 3 are before the range; 5 is repeated; 7 is after it.
        let actions = [1, 2, 3, 4, 5, 5, 6, 7].map(|frame| {
            let pts = gst::ClockTime::from_nseconds(rate.frame_to_ns(frame));
            match gate.decide(Some(pts), timing) {
                FrameAction::Pass { at, .. } => Some(rate.ns_to_frame(at)),
                FrameAction::Drop => None,
                FrameAction::End => Some(u64::MAX),
            }
        });
        let (drop, end) = (None, Some(u64::MAX));
        assert_eq!(
            actions,
            [drop, drop, drop, Some(4), Some(5), drop, Some(6), end]
        );
        assert_eq!(gate.decide(None, timing), FrameAction::Drop);
    }

    #[test]
    fn frames_before_the_range_are_counted_and_dropped() {
        gst::init().expect("GStreamer is installed");
        let mut gate = gate();
        let rate = FrameRate::new(25, 1).expect("not zero");
        let timing = Timing {
            rate,
            variable: false,
            frames: FrameRange { start: 2, end: 4 },
            numbering: FrameNumbering::Arrival,
        };
        let actions = [(); 6].map(|()| gate.decide(None, timing));
        let pass = |frame: u64| FrameAction::Pass {
            at: frame * 40_000_000,
            duration: 40_000_000,
        };
        let (drop, end) = (FrameAction::Drop, FrameAction::End);
        assert_eq!(actions, [drop, drop, pass(2), pass(3), end, end]);
    }

    #[test]
    fn rounded_timestamps_become_exact() {
        gst::init().expect("GStreamer is installed");
        let mut gate = gate();
        let times = [66, 100, 133, 167, 200].map(|ms| timestamp(&mut gate, ms, false));
        let rate = FrameRate::new(30_000, 1001).expect("not zero");
        assert_eq!(times, [0, 1, 2, 3, 4].map(|frame| rate.frame_to_ns(frame)));
    }

    #[test]
    fn variable_rate_timestamps_are_kept() {
        gst::init().expect("GStreamer is installed");
        let mut gate = gate();
        let times = [40, 57, 57, 900].map(|ms| timestamp(&mut gate, ms, true));
        assert_eq!(times, [0, 17_000_000, 17_011_112, 860_000_000]);
    }
}
