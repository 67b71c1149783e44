//! Collects the timestamps at the start of a video stream, to find when its first frame is shown.

use container::first_gop::{FirstGop, FrameType, Role};
use container::frame_header::{self, Order};
use protocol::media::FrameRate;

/// Number of frames that are searched for the earliest one; more than any reorder depth.
const FRAMES: usize = 40;

/// The start of a video stream. All times are stream times in nanoseconds.
#[derive(Debug, Default)]
pub(super) struct StreamStart {
    pub(super) first_gop: FirstGop,
    /// The earliest time of the demuxer's first buffers. A parser can drop those.
    pub(super) demuxed_ns: Option<i64>,
    demuxed: usize,
    /// The first decodable frames in decoding order.
    frames: Vec<(Option<i64>, FrameType)>,
    /// The decoding time of the first keyframe, or of its last leading frame.
    decoded_ns: Option<i64>,
}

impl StreamStart {
    pub(super) fn new(codec: &str) -> Self {
        Self {
            first_gop: FirstGop::new(codec),
            ..Self::default()
        }
    }

    /// Takes the time of a buffer that leaves the demuxer. Returns whether more are needed.
    pub(super) fn push_demuxed(&mut self, time: Option<i64>) -> bool {
        // Frames before 0 are references for others, and are not displayed.
        let times = [self.demuxed_ns, time.filter(|time| *time >= 0)];
        self.demuxed_ns = times.into_iter().flatten().min();
        self.demuxed += 1;
        self.demuxed < FRAMES
    }

    /// Takes a buffer with one frame or field; see [`FirstGop::push`].
    pub(super) fn push(
        &mut self,
        (pts, dts): (Option<i64>, Option<i64>),
        frame_type: impl Fn() -> Option<FrameType>,
    ) -> Role {
        let role = self.first_gop.push(pts, &frame_type);
        if matches!(role, Role::FirstKeyframe | Role::FirstRecoveryPoint) {
            self.frames.clear();
        }
        if role != Role::Other {
            self.decoded_ns = dts;
        }
        if matches!(role, Role::FirstKeyframe | Role::Other) && self.frames.len() < FRAMES {
            self.frames.extend(frame_type().map(|kind| (pts, kind)));
        }
        role
    }

    /// The time of the first decodable frame in presentation order.
    pub(super) fn first_frame_ns(&self, rate: FrameRate) -> Option<i64> {
        let times = self.frames.iter().filter_map(|(pts, _)| *pts);
        let Some(earliest) = times.filter(|pts| *pts >= 0).min() else {
            return self.decoded_ns;
        };
        if self.frames.iter().all(|(pts, _)| pts.is_some()) {
            return Some(earliest);
        }
        // In a program stream only some frames have a timestamp, so count back from one of them.
        let order = |(_, kind): &(_, FrameType)| match kind {
            FrameType::Reordered => Order::Immediate,
            _ => Order::Delayed,
        };
        let orders: Vec<Order> = self.frames.iter().map(order).collect();
        let positions = frame_header::times(&orders)?;
        let stamped = self.frames.iter().position(|it| it.0 == Some(earliest))?;
        let earlier = positions
            .iter()
            .filter(|position| **position < positions[stamped]);
        earliest.checked_sub_unsigned(rate.frame_to_ns(earlier.count() as u64))
    }
}
