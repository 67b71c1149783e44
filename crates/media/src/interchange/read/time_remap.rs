//! Pure: the time mapping of an item in Final Cut Pro 7 XML: its in point, its frame rate and its
//! Time Remap effect.

use protocol::media::FrameRate;
use roxmltree::Node;

use super::fcp7xml::{child, is_true, number, text};
use super::time_map::{TimeMap, is_time_effect};
use super::visible::{Visible, Window, bounded};

/// Premiere's ticks per second.
const TICKS: i128 = 254_016_000_000;

/// Source times count thousandths of a frame.
const PER_FRAME: i64 = 1000;

/// Normal speed, in thousandths of a percent.
const NORMAL: i64 = 100_000;

/// Converts the visible part of an item from frames of its sequence to frames of its source.
#[derive(Debug)]
pub(super) struct Remap<'a, 'input> {
    pub(super) item: Node<'a, 'input>,
    /// The item's start and end in the sequence.
    pub(super) record: Window,
    /// Its in and out points.
    pub(super) points: Window,
    pub(super) sequence_rate: FrameRate,
    pub(super) item_rate: FrameRate,
    pub(super) source_rate: FrameRate,
    /// Length of the source, at its rate.
    pub(super) length: Option<u64>,
}

impl Remap<'_, '_> {
    pub(super) fn in_source(&self, mut visible: Visible) -> Visible {
        let frozen = number(self.item, "stillframeoffset").filter(|frame| *frame > 0);
        if let Some(frame) = frozen.filter(|_| is_true(self.item, "stillframe")) {
            let frame = bounded(frame.into());
            return visible.retimed(&TimeMap::linear((0, frame), (1, frame)));
        }

        let mut remap = None;
        let filters = self.item.children().filter(|it| it.has_tag_name("filter"));
        for effect in filters.filter_map(|filter| child(filter, "effect")) {
            if remap.is_none() && text(effect, "effectid") == Some("timeremap") {
                remap = Some(effect);
            } else if text(effect, "name").is_some_and(is_time_effect) {
                visible = visible.unknown();
            }
        }

        let own = self.with_points_at(self.item_rate, remap, visible);
        if self.item_rate == self.sequence_rate {
            return own;
        }

        // The points should count at the item's rate, but Premiere and Resolve can mean that of the
        // sequence.
        let (written, lasts) = (self.points.1 - self.points.0, self.record.1 - self.record.0);
        let misfit = |rate| fine(written).abs_diff(self.passed(lasts, rate));
        if let Some(map) = self.of_ticks(self.record, self.source_rate)
            && remap.is_none()
        {
            self.in_frames(visible.map(|window| map.source(window)), self.source_rate)
        } else if misfit(self.item_rate) + PER_FRAME.unsigned_abs() < misfit(self.sequence_rate) {
            own
        } else {
            self.with_points_at(self.sequence_rate, remap, visible)
                .or(own)
        }
    }

    /// The source frames if the in and out points count at `rate`.
    fn with_points_at(
        &self,
        rate: FrameRate,
        remap: Option<Node<'_, '_>>,
        visible: Visible,
    ) -> Visible {
        let (first, last) = (fine(self.points.0), fine(self.points.1));
        let from_in = |frame: i64| first + self.passed(frame - self.record.0, rate);
        let from_out = |frame: i64| last + self.passed(frame - self.record.1, rate);
        // Premiere's out point can be one frame short.
        let stretched =
            visible.map(|(start, end)| (from_in(start), from_in(end).max(from_out(end))));
        let Some(effect) = remap else {
            return self.in_frames(stretched, rate);
        };

        let speed = parameter(effect, "speed").and_then(|speed| decimal(speed, "value"));
        let is_set = |id| parameter(effect, id).is_some_and(|flag| is_true(flag, "value"));
        let is_reversed = speed.is_some_and(i64::is_negative) || is_set("reverse");
        let speed = speed.map_or(0, i64::abs);

        // The points should count frames of the stretched clip, but some NLEs write source frames.
        let (written, lasts) = (last - first, from_in(self.record.1) - first);
        let used = bounded(i128::from(lasts) * i128::from(speed) / i128::from(NORMAL));
        if speed != 0 && written.abs_diff(used) < written.abs_diff(lasts) {
            let (from, to) = if is_reversed {
                (last, first)
            } else {
                (first, last)
            };
            let map = TimeMap::linear((self.record.0, from), (self.record.1, to));
            return self.in_frames(visible.retimed(&map), rate);
        }

        // At a constant reverse speed, the keyframes of some NLEs are off by one frame.
        let is_variable = is_set("variablespeed");
        let keyframes = keyframes(effect, (first, last)).filter(|map| {
            !is_reversed || (map.is_reversed() && (is_variable || self.length.is_none()))
        });
        let constant = || {
            if is_reversed {
                let end = rescaled(fine(bounded(self.length?.into())), self.source_rate, rate);
                return Some(TimeMap::linear((0, end), (NORMAL, end - speed)));
            }
            let ticks = self.of_ticks((first, last), rate);
            ticks.or_else(|| Some(TimeMap::linear((0, 0), (NORMAL, speed))))
        };
        let source = match keyframes.or_else(|| constant().filter(|_| speed != 0 && !is_variable)) {
            Some(map) => stretched.retimed(&map),
            None => stretched.unknown(),
        };
        self.in_frames(source, rate)
    }

    /// Maps `window` to the source range that Premiere gives in ticks, which is the most precise.
    fn of_ticks(&self, window: Window, rate: FrameRate) -> Option<TimeMap> {
        let at = |name| {
            let ticks = i128::from(number(self.item, name)?) * i128::from(PER_FRAME);
            Some(bounded(
                ticks * i128::from(rate.num()) / (i128::from(rate.den()) * TICKS),
            ))
        };
        let (start, end) = (at("pproTicksIn")?, at("pproTicksOut")?);
        (start < end).then(|| TimeMap::linear((window.0, start), (window.1, end)))
    }

    /// Converts frames of the sequence to a source time at `rate`.
    fn passed(&self, frames: i64, rate: FrameRate) -> i64 {
        rescaled(fine(frames), self.sequence_rate, rate)
    }

    /// Converts source times at `rate` to frames of the source.
    fn in_frames(&self, visible: Visible, rate: FrameRate) -> Visible {
        let converted = |time| rescaled(time, rate, self.source_rate);
        visible
            .map(|(start, end)| (converted(start), converted(end)))
            .in_frames(1, PER_FRAME.into())
    }
}

/// Converts frames to thousandths of a frame.
fn fine(frames: i64) -> i64 {
    bounded(i128::from(frames) * i128::from(PER_FRAME))
}

fn rescaled(time: i64, from: FrameRate, to: FrameRate) -> i64 {
    let ticks = i128::from(time) * i128::from(from.den()) * i128::from(to.num());
    bounded(ticks / (i128::from(from.num()) * i128::from(to.den())))
}

fn parameter<'a, 'input>(effect: Node<'a, 'input>, id: &str) -> Option<Node<'a, 'input>> {
    effect
        .children()
        .filter(|node| node.has_tag_name("parameter"))
        .find(|node| text(*node, "parameterid") == Some(id))
}

/// The keyframes of the effect's graph, if they cover the item's in and out `points`.
fn keyframes(effect: Node<'_, '_>, points: Window) -> Option<TimeMap> {
    let nodes: Vec<Node<'_, '_>> = parameter(effect, "graphdict")?
        .children()
        .filter(|node| node.has_tag_name("keyframe"))
        .collect();
    let keyframes = nodes
        .iter()
        .map(|node| decimal(*node, "when").zip(decimal(*node, "value")));
    let mut map = TimeMap::new(keyframes.collect::<Option<Vec<_>>>()?)?;

    let curves = nodes.windows(2).filter(|pair| {
        let handle = child(pair[0], "outbez").or_else(|| child(pair[1], "inbez"));
        handle.is_some()
    });
    map.eased = curves
        .filter_map(|pair| decimal(pair[0], "when").zip(decimal(pair[1], "when")))
        .collect();

    let (first, last) = map.times();
    (first < last && first <= points.0.max(0) && points.1 <= last + PER_FRAME).then_some(map)
}

/// Parses the child element `name`, a decimal such as `150` or `47.5`, into thousandths.
fn decimal(node: Node<'_, '_>, name: &str) -> Option<i64> {
    let text = text(node, name)?;
    let (sign, digits) = match text.strip_prefix('-') {
        Some(digits) => (-1, digits),
        None => (1, text),
    };
    let (whole, decimals) = digits.split_once('.').unwrap_or((digits, ""));
    let decimals: String = decimals.chars().chain("000".chars()).take(3).collect();
    let whole: i64 = whole.parse::<i32>().ok()?.into();
    Some(sign * (whole * 1000 + decimals.parse::<i64>().ok()?))
}
