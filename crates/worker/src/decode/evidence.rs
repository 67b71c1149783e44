//! Pure: decides why frames are lost and how far damage reaches, from a decoder's input and output.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use crate::decode::frame_order::REORDERED_MAX;

/// Why frames are lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The source has no data for them.
    Missing,
    /// The decoder can't use their data, or that of their references.
    Undecodable,
    Unknown,
}

impl Cause {
    /// Whether the source is shown to be damaged, so that other frames may replace the lost ones.
    /// A decoder that `can_race` also reports errors in an intact source.
    pub(crate) const fn is_damage(self, can_race: bool) -> bool {
        match self {
            Self::Missing => true,
            Self::Undecodable => !can_race,
            Self::Unknown => false,
        }
    }
}

/// Follows the frames that enter and leave one decoder.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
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
    /// The pending frames that were in the decoder when it reported an error.
    suspects: BTreeSet<u64>,
    gop: Gop,
}

/// Whether the latest output is damaged, or can refer to a damaged frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Gop {
    #[default]
    Intact,
    Damaged,
    /// Damaged, but a keyframe entered the decoder this many outputs ago.
    Ending(u64),
}

/// A frame that enters the decoder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Coded {
    /// A keyframe, and the count of discarded frames before it.
    Key {
        discarded: u64,
    },
    Delta,
}

impl Evidence {
    pub(crate) fn input(&mut self, pts: Option<u64>, frame: Coded) {
        self.has_delta_frames |= frame == Coded::Delta;
        self.has_untimed_frames |= pts.is_none();
        self.pending.extend(pts.map(|pts| (pts, frame)));
        if self.gop == Gop::Damaged && frame != Coded::Delta {
            self.gop = Gop::Ending(0);
        }
    }

    /// Takes a decoded frame, and returns its input. The end of the stream is at `u64::MAX`.
    pub(crate) fn output(&mut self, pts: Option<u64>) -> Option<Coded> {
        self.latest = pts.and_then(|pts| self.take_pending(pts));
        let is_suspect = pts.is_some_and(|pts| self.suspects.remove(&pts));

        self.gop = match (self.latest, self.gop) {
            (Some(Coded::Key { .. }), _) if !is_suspect => Gop::Intact,
            // Without timestamps, the keyframe can't be recognised, but it must have left by now.
            (None, Gop::Ending(REORDERED_MAX..)) => Gop::Intact,
            (_, Gop::Ending(outputs)) => Gop::Ending(outputs + 1),
            (_, gop) => gop,
        };
        self.latest
    }

    fn take_pending(&mut self, pts: u64) -> Option<Coded> {
        let later = self.pending.split_off(&pts);
        self.skipped += std::mem::replace(&mut self.pending, later).len() as u64;
        self.pending.remove(&pts)
    }

    /// Marks the latest output as damaged, and the rest of its GOP.
    pub(crate) const fn mark_gop(&mut self) {
        self.gop = Gop::Damaged;
    }

    /// Takes a decoder's error. The decoder works ahead, so the error can be about any frame that it
    /// holds, and a keyframe among those doesn't end the damage.
    pub(crate) fn mark_pending(&mut self) {
        self.mark_gop();
        self.suspects = self.pending.keys().copied().collect();
    }

    /// Whether the latest output is damaged, or can refer to a damaged frame.
    pub(crate) fn is_damaged(&self) -> bool {
        self.gop != Gop::Intact
    }

    /// Why `lost` frames are missing before the latest output, whose number is `frame`. Call this
    /// for every frame, with `has_error` if the decoder has complained since the previous one.
    pub(crate) fn cause(&mut self, frame: u64, lost: u64, has_error: bool) -> Cause {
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

    /// The first and last damaged frame, if frame 24 has an error and the output is `delay` behind.
    fn damage(gop: u64, delay: u64, is_timed: bool) -> (u64, u64) {
        let mut evidence = Evidence::default();
        let mut damaged = Vec::new();
        for input in 0..100 {
            let coded = match input % gop {
                0 => Coded::Key { discarded: 0 },
                _ => Coded::Delta,
            };
            evidence.input(is_timed.then_some(input), coded);

            if let Some(frame) = input.checked_sub(delay) {
                evidence.output(Some(frame));
                if input == 24 {
                    evidence.mark_pending();
                }
                damaged.extend(evidence.is_damaged().then_some(frame));
            }
        }
        (damaged[0], damaged[damaged.len() - 1])
    }

    #[test]
    fn damage_lasts_until_an_intact_keyframe() {
        assert_eq!(damage(12, 0, true), (24, 35));
        assert_eq!(damage(12, 1, true), (23, 35));
        assert_eq!(damage(11, 4, true), (20, 32));
        assert_eq!(damage(1, 3, true), (21, 24));
        assert_eq!(damage(12, 1, false), (23, 50));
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
