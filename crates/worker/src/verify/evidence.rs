//! Pure: decides whether lost frames are due to the source, by comparing a decoder's input and output.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use super::frame_order::REORDERED_MAX;

/// Why frames are lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// The source has no data for them.
    Missing,
    /// The decoder can't use their data, or that of their references.
    Undecodable,
    Unknown,
}

impl Cause {
    /// Whether the source is shown to be damaged, so that other frames may replace the lost ones.
    /// A decoder that `can_race` also reports errors in an intact source.
    pub(super) const fn is_damage(self, can_race: bool) -> bool {
        match self {
            Self::Missing => true,
            Self::Undecodable => !can_race,
            Self::Unknown => false,
        }
    }
}

/// Follows the frames that enter and leave one decoder.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    /// The frames in the decoder, by timestamp.
    pending: BTreeMap<u64, Coded>,
    has_untimed_frames: bool,
    has_delta_frames: bool,
    /// The latest output, unless its timestamp is not that of an input.
    latest: Option<Coded>,
    /// The number of inputs without an output, since the last call of [`Self::cause`].
    skipped: u64,
    /// The frame at the latest sign of damage, until a keyframe ends its effects.
    damaged_at: Option<u64>,
}

/// A frame that enters the decoder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Coded {
    /// A keyframe, and the count of discarded frames before it.
    Key {
        discarded: u64,
    },
    Delta,
}

impl Evidence {
    pub(super) fn input(&mut self, pts: Option<u64>, frame: Coded) {
        self.has_delta_frames |= frame == Coded::Delta;
        self.has_untimed_frames |= pts.is_none();
        self.pending.extend(pts.map(|pts| (pts, frame)));
    }

    /// Takes a decoded frame, and returns its input. The end of the stream is at `u64::MAX`.
    pub(super) fn output(&mut self, pts: Option<u64>) -> Option<Coded> {
        self.latest = None;
        let pts = pts?;

        let later = self.pending.split_off(&pts);
        self.skipped += std::mem::replace(&mut self.pending, later).len() as u64;
        self.latest = self.pending.remove(&pts);
        self.latest
    }

    /// Why `lost` frames are missing before the latest output, whose number is `frame`. Call this
    /// for every frame, with `has_error` if the decoder has complained since the previous one.
    pub(super) fn cause(&mut self, frame: u64, lost: u64, has_error: bool) -> Cause {
        let skipped = std::mem::take(&mut self.skipped);
        if has_error || skipped < lost {
            self.damaged_at = Some(frame);
        }

        // After a splice, decoders silently skip the leading frames, whose references are gone.
        let is_key = matches!(self.latest, Some(Coded::Key { .. }));
        let are_leading = is_key && self.has_delta_frames && lost <= REORDERED_MAX;
        let cause = if skipped == 0 && !self.has_untimed_frames {
            Cause::Missing
        } else if self.damaged_at.is_some() || are_leading {
            Cause::Undecodable
        } else {
            Cause::Unknown
        };

        // The decoder works ahead, so a recent error can be about a frame after this keyframe.
        if is_key {
            self.damaged_at = self.damaged_at.filter(|at| frame <= at + REORDERED_MAX);
        }
        cause
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The cause of each loss in `stream`. `K` is a keyframe, `p` another frame and `e` one with an
    /// error. The source lacks `-`, and the decoder skips `x`.
    fn causes(stream: &str) -> Vec<Cause> {
        let mut evidence = Evidence::default();
        let (mut causes, mut lost) = (Vec::new(), 0);
        for (frame, letter) in (0..).zip(stream.chars()) {
            match letter {
                '-' => {}
                'K' => evidence.input(Some(frame), Coded::Key { discarded: 0 }),
                _ => evidence.input(Some(frame), Coded::Delta),
            }
            if matches!(letter, '-' | 'x') {
                lost += 1;
                continue;
            }

            evidence.output(Some(frame));
            let cause = evidence.cause(frame, lost, letter == 'e');
            if std::mem::take(&mut lost) > 0 {
                causes.push(cause);
            }
        }
        causes
    }

    #[test]
    fn a_loss_needs_a_sign_of_damage() {
        use Cause::{Missing, Undecodable, Unknown};
        assert_eq!(causes("Kpxp"), [Unknown]);
        assert_eq!(causes("Kp--pxp"), [Missing, Undecodable]);
        assert_eq!(causes("Kp-xp"), [Undecodable]);
        assert_eq!(causes("KeKxp"), [Undecodable]);
        assert_eq!(causes("KpxxK"), [Undecodable]);
    }

    #[test]
    fn damage_explains_no_loss_in_a_later_gop() {
        let stream = format!("Ke{}xpKxp", "p".repeat(30));
        assert_eq!(causes(&stream), [Cause::Undecodable, Cause::Unknown]);
    }
}
