//! Pure: follows the visible part of a timeline item through nesting and speed changes to the
//! frames of a video. Readers describe each step, and only this module turns them into frames.

use protocol::media::FrameRange;

use super::time_map::TimeMap;
use super::{Doubt, Placed};

/// A range of time, in the unit of the timeline's format. It can begin before zero.
pub(super) type Window = (i64, i64);

/// Upper bound for times, which leaves room to add them without overflow.
const TIME_MAX: i64 = i64::MAX / 4;

/// A time that is within this fraction of a frame boundary is on it. NLEs round speeds and times.
const TOLERANCE_DIVISOR: i128 = 50;

/// The part of an item that a timeline shows.
#[derive(Debug, Clone, Copy)]
pub(super) struct Visible {
    /// The part of `cut` that is outside of transitions.
    alone: Option<Window>,
    /// The part between the edit points; `None` if the item is only visible during a transition.
    pub(super) cut: Option<Window>,
    /// The cut and its transitions.
    pub(super) shown: Window,
    /// Whether it has a time map, which can also be at normal speed.
    pub(super) is_retimed: bool,
    pub(super) changes_speed: bool,
    pub(super) certainty: Certainty,
    /// How much longer the cut lasts than its media, after [`Self::held`].
    held: i64,
}

/// How exactly a timeline says which frames an event shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum Certainty {
    #[default]
    Exact,
    /// The cut is the likeliest reading, and the shown frames cover all readings.
    Widened,
    /// The event can show any frame of its source.
    Unknown,
}

/// The transitions at the start and at the end of an event's range.
///
/// For [`super::Range::Frames`], they count source frames at its rate, in source order. For an EDL,
/// they count frames of the timeline, in playback order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Transitions {
    /// Frames that are shown before and after the range.
    pub added: [u64; 2],
    /// Frames of the range itself that are part of a transition.
    pub included: [u64; 2],
    /// Whether the event is only visible during a transition, and has no cut of its own.
    pub is_whole_event: bool,
    /// Whether to add the frames that the range covers only partly, in a video at another rate.
    pub adds_partial_frames: bool,
}

impl Visible {
    pub(super) const ALL: Self = Self {
        alone: Some((-TIME_MAX, TIME_MAX)),
        cut: Some((-TIME_MAX, TIME_MAX)),
        shown: (-TIME_MAX, TIME_MAX),
        is_retimed: false,
        changes_speed: false,
        certainty: Certainty::Exact,
        held: 0,
    };

    /// A cut with the lengths of its [`Transitions`].
    pub(super) fn new((start, end): Window, added: [i64; 2], included: [i64; 2]) -> Self {
        Self {
            alone: intersection((start, end), (start + included[0], end - included[1])),
            cut: (start != end).then_some((start, end)),
            shown: (start - added[0], end + added[1]),
            ..Self::ALL
        }
    }

    /// The visible part of an item that lasts for `cut`, or for `shown` with its transitions.
    pub(super) fn of_item(self, cut: Window, shown: Window) -> Option<Self> {
        let shown = match self.certainty {
            Certainty::Unknown => shown,
            _ => intersection(self.shown, shown)?,
        };
        let item = Self {
            cut: self.cut.and_then(|own| intersection(own, cut)),
            shown,
            certainty: self.certainty.min(Certainty::Widened),
            ..self
        };
        Some(item.alone_in(cut))
    }

    /// Counts everything outside of `window` as part of a transition.
    pub(super) fn alone_in(self, window: Window) -> Self {
        let alone = self.alone.and_then(|own| intersection(own, window));
        Self { alone, ..self }
    }

    /// Converts to another time base.
    pub(super) fn map(self, convert: impl Fn(Window) -> Window) -> Self {
        let converted = |window| {
            let (start, end) = convert(window);
            (bounded(start.into()), bounded(end.into()))
        };
        Self {
            alone: self.alone.map(converted),
            cut: self.cut.map(converted),
            shown: converted(self.shown),
            ..self
        }
    }

    pub(super) fn shifted(self, by: i64) -> Self {
        self.map(|(start, end)| (start.saturating_add(by), end.saturating_add(by)))
    }

    /// Converts from the time of a retimed item to that of its source.
    pub(super) fn retimed(self, map: &TimeMap) -> Self {
        let linear = Self {
            is_retimed: true,
            changes_speed: self.changes_speed || !map.is_normal(),
            ..self.map(|window| map.source(window))
        };
        let shown = map.source(map.around_easing(self.shown));
        linear.or(Self { shown, ..linear })
    }

    /// Applies a time effect that can't be read.
    pub(super) fn unknown(self) -> Self {
        let certainty = Certainty::Unknown;
        Self { certainty, ..self }
    }

    /// Adds the frames of another possible reading of the same item.
    pub(super) fn or(mut self, other: Self) -> Self {
        let (start, end) = self.shown;
        self.shown = (start.min(other.shown.0), end.max(other.shown.1));
        self.certainty = self.certainty.max(other.certainty);
        if self.shown != (start, end) {
            self.certainty = self.certainty.max(Certainty::Widened);
        }
        self
    }

    /// Converts to whole frames, of which there are `num` in `den` units of time.
    pub(super) fn in_frames(self, num: i128, den: i128) -> Self {
        let nearest = |time: i64| bounded((i128::from(time) * num + den / 2).div_euclid(den));
        let rounded = |(start, end): Window| {
            let (start, end) = if self.is_retimed {
                outwards((start, end), num, den)
            } else {
                (nearest(start), nearest(end))
            };
            (start < end).then_some((start, end))
        };
        Self {
            alone: self.alone.and_then(rounded),
            cut: self.cut.and_then(rounded),
            shown: outwards(self.shown, num, den),
            ..self
        }
    }

    /// The range of an event, and its transitions.
    pub(super) fn into_range(self) -> (FrameRange, Transitions) {
        let (start, end) = self.cut.unwrap_or(self.shown);
        let frames = frame_range((start, end));
        let included = |(from, to): Window| [from - start.max(0), end - to].map(unsigned);
        let transitions = Transitions {
            added: [start.max(0) - self.shown.0, self.shown.1 - end.max(0)].map(unsigned),
            included: self.alone.map_or([frames.len(); 2], included),
            is_whole_event: self.cut.is_none(),
            adds_partial_frames: false,
        };
        (frames, transitions)
    }

    /// Removes the time after the end of media that lasts for `length`, and the transition before
    /// its start. The NLE holds a frame there.
    pub(super) fn held(self, length: i64) -> Self {
        let first = self.cut.map_or(0, |(start, _)| start.min(0));
        Self {
            held: self.cut.map_or(0, |(_, end)| end - length),
            ..self.map(|(start, end)| (start.max(first), end.min(length)))
        }
    }

    /// Clips the frames to a video of `length` frames; `None` if more than half of the cut is
    /// outside. Up to `spare` frames can be outside without raising a doubt; transitions count for
    /// neither. Up to `rounding` frames can be outside without counting as missing.
    pub(super) fn within(self, length: i64, spare: i64, rounding: i64) -> Option<Placed> {
        let cut = self.cut.unwrap_or(self.shown);
        let frames = intersection(cut, (0, length))?;
        let (alone, needed, shown) = match self.certainty {
            Certainty::Exact => (self.alone, self.shown, self.shown),
            Certainty::Widened => (self.alone, cut, self.shown),
            Certainty::Unknown => (None, frames, (0, length)),
        };

        let beyond = |(start, end): Window| (-start).max(0) + (end - length).max(0);
        let (outside, missing) = (alone.map_or(0, beyond), beyond(needed));
        (outside <= (cut.1 - cut.0) / 2).then(|| Placed {
            frames: frame_range(frames),
            shown: frame_range((shown.0, shown.1.min(length))),
            missing_frames: unsigned(if missing > rounding { missing } else { 0 }),
            held_frames: unsigned(if self.held > rounding && missing == 0 {
                self.held
            } else {
                0
            }),
            doubt: (outside > spare).then(|| Doubt::Outside(unsigned(outside))),
        })
    }
}

impl Transitions {
    /// Combines the transitions of two uses of the same range.
    pub(super) fn merge(&mut self, other: Self) {
        self.added = [0, 1].map(|side| self.added[side].max(other.added[side]));
        self.included = [0, 1].map(|side| self.included[side].min(other.included[side]));
        self.is_whole_event &= other.is_whole_event;
    }
}

/// The frames that `window` touches, of which there are `num` in `den` units of time.
pub(super) fn outwards((start, end): Window, num: i128, den: i128) -> Window {
    let tolerance = den / TOLERANCE_DIVISOR;
    let start = bounded((i128::from(start) * num + tolerance).div_euclid(den));
    let end = bounded((i128::from(end) * num - tolerance + den - 1).div_euclid(den));
    (start, end.max(start + 1))
}

pub(super) fn bounded(time: i128) -> i64 {
    let max = i128::from(TIME_MAX);
    i64::try_from(time.clamp(-max, max)).expect("clamped")
}

/// Converts to frames, without those before frame 0.
pub(super) fn frame_range((start, end): Window) -> FrameRange {
    FrameRange {
        start: unsigned(start),
        end: unsigned(end),
    }
}

/// Negative numbers become 0.
pub(super) fn unsigned(frames: i64) -> u64 {
    u64::try_from(frames).unwrap_or(0)
}

fn intersection(one: Window, other: Window) -> Option<Window> {
    let (start, end) = (one.0.max(other.0), one.1.min(other.1));
    (start < end).then_some((start, end))
}
