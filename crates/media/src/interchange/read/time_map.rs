//! Pure: a speed change, as the source time that each time of an item shows.

use super::visible::{Window, bounded};

/// Parts of the names of effects that change which frames an item shows.
const TIME_EFFECTS: [&str; 7] = [
    "framehold",
    "retimer",
    "speedramp",
    "timeeffect",
    "timeremap",
    "timewarp",
    "twixtor",
];

#[derive(Debug)]
pub(super) struct TimeMap {
    /// Pairs of a time in the item and its source time. The speed is constant between two of them,
    /// and continues before the first and after the last.
    keyframes: Vec<(i64, i64)>,
    /// The times at which the speed changes gradually, along a curve that each NLE computes itself.
    pub(super) eased: Vec<Window>,
}

impl TimeMap {
    /// Returns `None` if there are no keyframes.
    pub(super) fn new(keyframes: impl IntoIterator<Item = (i64, i64)>) -> Option<Self> {
        let mut keyframes: Vec<(i64, i64)> = keyframes
            .into_iter()
            .map(|(time, value)| (bounded(time.into()), bounded(value.into())))
            .collect();
        keyframes.sort_by_key(|(time, _)| *time);

        let eased = Vec::new();
        (!keyframes.is_empty()).then_some(Self { keyframes, eased })
    }

    /// A constant speed through two keyframes.
    pub(super) fn linear(first: (i64, i64), second: (i64, i64)) -> Self {
        Self::new([first, second]).expect("there are two keyframes")
    }

    /// The times of the first and the last keyframe.
    pub(super) fn times(&self) -> Window {
        let last = self.keyframes.len() - 1;
        (self.keyframes[0].0, self.keyframes[last].0)
    }

    pub(super) fn is_reversed(&self) -> bool {
        self.keyframes[0].1 > self.keyframes[self.keyframes.len() - 1].1
    }

    /// Whether it plays forwards at normal speed, apart from the factor 1000/1001.
    pub(super) fn is_normal(&self) -> bool {
        let is_normal = |pair: &[(i64, i64)]| {
            let (lasts, passed) = (pair[1].0 - pair[0].0, pair[1].1 - pair[0].1);
            (passed - lasts).abs() <= lasts / 500
        };
        self.keyframes.len() > 1 && self.keyframes.windows(2).all(is_normal)
    }

    /// The source times that `window` shows. A ramp can change direction at any keyframe.
    pub(super) fn source(&self, (start, end): Window) -> Window {
        let inner = self
            .keyframes
            .iter()
            .filter(|(time, _)| start < *time && *time < end);
        let values = inner.map(|(_, value)| *value).chain([self.at(end, end)]);

        let first = self.at(start, start + 1);
        let (low, high) = values.fold((first, first), |(low, high), value| {
            (low.min(value), high.max(value))
        });
        // A freeze frame still shows one frame.
        (low, high.max(low + 1))
    }

    /// Extends `window` over the eased parts in which it starts or ends.
    pub(super) fn around_easing(&self, window: Window) -> Window {
        let touched = self
            .eased
            .iter()
            .filter(|(from, to)| *from < window.1 && window.0 < *to);
        touched.fold(window, |(start, end), (from, to)| {
            (start.min(*from), end.max(*to))
        })
    }

    /// The source time at `time`, on the line that leads to `towards`. The map can jump at a keyframe.
    fn at(&self, time: i64, towards: i64) -> i64 {
        let next = self.keyframes.partition_point(|(own, _)| *own < towards);
        let next = next.max(1).min(self.keyframes.len() - 1);
        let (from, value) = self.keyframes[next.saturating_sub(1)];
        let (to, other) = self.keyframes[next];
        if from == to {
            return value;
        }

        let passed = i128::from(time) - i128::from(from);
        bounded(i128::from(value) + i128::from(other - value) * passed / i128::from(to - from))
    }
}

/// Whether an effect's name says that it retimes its item.
pub(super) fn is_time_effect(name: &str) -> bool {
    let name = name.to_ascii_lowercase().replace([' ', '_', '-'], "");
    TIME_EFFECTS.iter().any(|part| name.contains(part))
}
