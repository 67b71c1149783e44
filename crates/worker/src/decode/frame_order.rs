//! Pure: compares the frames that a decoder outputs with those that the container lists.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use protocol::media::fallback::RenderPath;

use crate::source::frame_list::{Expected, Start};

/// A frame that is this far behind can't be late because of reordering, so it is lost.
pub(crate) const REORDERED_MAX: u64 = 16;
/// Number of frames that a decoder can output after the last one. libav repeats the last frame of
/// some MPEG-4 streams.
const SURPLUS_MAX: u64 = 2;

/// How the decoder's output differs from what is expected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mismatch {
    /// This frame, and maybe later ones, are missing.
    Lost(u64),
    /// This frame is output in another position.
    Order(u64),
    /// This frame depends on frames before the start.
    Incomplete(u64),
    /// This many frames follow the last one.
    Surplus(u64),
}

/// What to do with a decoded frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Step {
    /// The frames before it that the decoder has left out.
    pub(crate) lost: Range<u64>,
    pub(crate) is_shown: bool,
}

/// Follows the frames of one decoder.
#[derive(Debug)]
pub(crate) struct FrameOrder {
    pub(crate) expected: Expected,
    next: u64,
    first_lost: Option<u64>,
    /// The first lost frame at which the source isn't shown to be damaged.
    first_unexplained: Option<u64>,
    /// The highest frame so far, and the last one that followed a gap. Both can precede the range.
    latest: Option<u64>,
    after_gap: Option<u64>,
    surplus: u64,
}

impl FrameOrder {
    pub(crate) const fn new(expected: Expected) -> Self {
        Self {
            next: expected.frames.start,
            expected,
            first_lost: None,
            first_unexplained: None,
            latest: None,
            after_gap: None,
            surplus: 0,
        }
    }

    /// Whether lost frames must be replaced by copies of another.
    pub(crate) const fn fills(&self) -> bool {
        self.expected.path.repeats_lost_frames() && !self.expected.is_variable
    }

    /// Takes the next decoded frame. It `is_incomplete` if it lacks references that can be before
    /// the start.
    pub(crate) fn push(&mut self, frame: u64, is_incomplete: bool) -> Result<Step, Mismatch> {
        let Expected { frames, start, .. } = self.expected.clone();
        let is_shown = (self.next..frames.end).contains(&frame);
        if is_shown && is_incomplete && start == Start::Seek {
            return Err(Mismatch::Incomplete(frame));
        }
        // GStreamer gives a frame that is late the timestamp of the one before it.
        let latest = self.latest.unwrap_or(frame);
        let is_near_gap = self
            .after_gap
            .is_some_and(|it| latest <= it + REORDERED_MAX);
        let is_late = self.latest >= Some(frame) && is_near_gap;
        if frame > latest + 1 || self.latest.is_none() && frame > frames.start {
            self.after_gap = Some(frame);
        }
        let is_explained = self.expected.path == RenderPath::Recovery || self.expected.is_damaged;
        if is_late && !is_explained {
            return Err(Mismatch::Order(frame));
        }
        if is_late && self.expected.path == RenderPath::Recovery {
            // The frame wasn't lost: the source has the wrong time for it.
            self.first_unexplained = None;
        }
        self.surplus += u64::from(frame >= frames.end);
        let lost = self.lose(frame.min(frames.end))?;
        self.next += u64::from(is_shown);
        self.latest = self.latest.max(Some(frame));
        match self.intolerable_loss() {
            Some(first) if frame > first + REORDERED_MAX => Err(Mismatch::Lost(first)),
            _ => Ok(Step { lost, is_shown }),
        }
    }

    /// Takes the end of the stream, and returns the frames that were still expected.
    pub(crate) fn end(&mut self) -> Result<Range<u64>, Mismatch> {
        let lost = self.lose(self.expected.frames.end)?;
        self.check_losses()?;
        if self.latest.is_none() && !lost.is_empty() {
            return Err(Mismatch::Lost(lost.start));
        }
        let is_counted = self.expected.is_to_end && self.expected.path != RenderPath::Recovery;
        if is_counted && self.surplus > SURPLUS_MAX {
            return Err(Mismatch::Surplus(self.surplus));
        }
        Ok(lost)
    }

    /// Whether no more frames are expected.
    pub(crate) const fn is_complete(&self) -> bool {
        self.next >= self.expected.frames.end
    }

    /// Forbids replacing the lost frame `frame`, on any path. The failure follows once the frame
    /// can't just be late.
    pub(crate) fn reject_loss(&mut self, frame: u64) {
        self.first_unexplained.get_or_insert(frame);
    }

    /// Whether a loss fails only because the source isn't shown to be damaged.
    pub(crate) const fn has_rejected_loss(&self) -> bool {
        self.first_unexplained.is_some() && self.tolerates_loss()
    }

    /// Checks that no frame was lost so far, unless another can replace it.
    pub(crate) fn check_losses(&self) -> Result<(), Mismatch> {
        self.intolerable_loss()
            .map_or(Ok(()), |first| Err(Mismatch::Lost(first)))
    }

    /// Gives up the frames before `frame`.
    fn lose(&mut self, frame: u64) -> Result<Range<u64>, Mismatch> {
        let lost = self.next..frame.max(self.next);
        if lost.is_empty() {
            return Ok(lost);
        }
        // One pass would show an earlier frame here, which this decoder doesn't have.
        let is_first = lost.start == self.expected.frames.start;
        let lacks_previous = self.latest.is_none() || self.expected.is_variable && is_first;
        if lacks_previous && self.expected.start == Start::Seek && self.tolerates_loss() {
            return Err(Mismatch::Lost(lost.start));
        }
        self.first_lost.get_or_insert(lost.start);
        self.next = lost.end;
        Ok(lost)
    }

    const fn tolerates_loss(&self) -> bool {
        self.expected.is_variable || self.fills()
    }

    fn intolerable_loss(&self) -> Option<u64> {
        self.first_lost
            .filter(|_| !self.tolerates_loss())
            .or(self.first_unexplained)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lost frames if the decoder outputs `frames` where 10 to 15 are expected.
    fn lost(path: RenderPath, frames: &[u64]) -> Result<Vec<u64>, Mismatch> {
        let mut order = FrameOrder::new(Expected {
            frames: 10..15,
            path,
            is_variable: false,
            start: Start::Seek,
            is_damaged: false,
            is_to_end: true,
        });
        let mut lost = Vec::new();
        for frame in frames {
            lost.extend(order.push(*frame, false)?.lost);
        }
        lost.extend(order.end()?);
        Ok(lost)
    }

    #[test]
    fn a_gap_is_a_loss_unless_its_frame_comes_later() {
        use RenderPath::{Copy, Pieces};
        assert_eq!(lost(Copy, &[9, 10, 11, 11, 12, 13, 14, 15]), Ok(vec![]));
        assert_eq!(lost(Copy, &[10, 13, 14]), Err(Mismatch::Lost(11)));
        assert_eq!(lost(Pieces, &[10, 13]), Ok(vec![11, 12, 14]));
        for path in [Copy, Pieces] {
            assert_eq!(lost(path, &[10, 12, 13, 13]), Err(Mismatch::Order(13)));
            assert_eq!(lost(path, &[6, 8, 8, 9, 10]), Err(Mismatch::Order(8)));
        }
        let surplus = lost(Copy, &[10, 11, 12, 13, 14, 15, 16, 17]);
        assert_eq!(surplus, Err(Mismatch::Surplus(3)));
    }

    #[test]
    fn the_first_frame_after_a_seek_is_only_replaced_by_an_earlier_one() {
        let path = RenderPath::Pieces;
        assert_eq!(lost(path, &[9, 11, 12, 13, 14]), Ok(vec![10]));
        assert_eq!(lost(path, &[11, 12, 13, 14]), Err(Mismatch::Lost(10)));
        assert_eq!(lost(path, &[]), Err(Mismatch::Lost(10)));
    }
}
