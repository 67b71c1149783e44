//! Pure: short lists of frame ranges.

use protocol::media::FrameRange;
use protocol::sequence::list::FrameList;
use protocol::sequence::{FrameNumber, NumberRange};

/// Number of ranges that a record keeps.
const KEPT: usize = 64;

/// The frames that show another image in `new` than in `old`, in few enough ranges for a command.
pub fn changed_ranges(old: Option<&FrameList>, new: &FrameList) -> Vec<NumberRange> {
    match old {
        Some(old) => bounded(new.changes_since(old, None)),
        None => new.range().into_iter().collect(),
    }
}

/// Sorts and joins ranges. If too many remain, the smallest gaps between them are closed.
pub(super) fn bounded(ranges: impl IntoIterator<Item = NumberRange>) -> Vec<NumberRange> {
    let mut ranges: Vec<_> = ranges
        .into_iter()
        .filter(|it| it.first <= it.last)
        .collect();
    ranges.sort_unstable();
    join(&mut ranges, 1);
    if ranges.len() > KEPT {
        let gaps = ranges.windows(2);
        let mut gaps: Vec<u64> = gaps.map(|two| two[1].first.abs_diff(two[0].last)).collect();
        gaps.sort_unstable();
        let distance = gaps[gaps.len() - KEPT];
        join(&mut ranges, distance);
    }
    ranges
}

fn join(sorted: &mut Vec<NumberRange>, distance: u64) {
    sorted.dedup_by(|next, kept| {
        let is_near = next.first <= kept.last.saturating_add_unsigned(distance);
        if is_near {
            kept.last = kept.last.max(next.last);
        }
        is_near
    });
}

/// The parts of `ranges` that are inside `within`.
pub(super) fn clipped(
    ranges: &[NumberRange],
    within: NumberRange,
) -> impl Iterator<Item = NumberRange> {
    let parts = ranges.iter().map(move |range| NumberRange {
        first: range.first.max(within.first),
        last: range.last.min(within.last),
    });
    parts.filter(|part| part.first <= part.last)
}

pub(super) fn touches(ranges: &[NumberRange], other: NumberRange) -> bool {
    clipped(ranges, other).next().is_some()
}

/// The numbers of `frames` in a sequence that starts at `first`.
pub(super) fn numbers(first: FrameNumber, frames: FrameRange) -> NumberRange {
    NumberRange {
        first: first.saturating_add_unsigned(frames.start),
        last: first.saturating_add_unsigned(frames.end.saturating_sub(1)),
    }
}

/// The smallest range that contains all of `ranges`.
pub(super) fn hull(ranges: impl IntoIterator<Item = NumberRange>) -> Option<NumberRange> {
    ranges.into_iter().reduce(|a, b| NumberRange {
        first: a.first.min(b.first),
        last: a.last.max(b.last),
    })
}

pub(super) const fn length(range: NumberRange) -> u64 {
    range.last.abs_diff(range.first).saturating_add(1)
}

pub(super) const fn single(number: FrameNumber) -> NumberRange {
    NumberRange {
        first: number,
        last: number,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounded_ranges_cover_every_frame_and_keep_the_largest_gaps() {
        let frames = || (0..1000).map(|it| single(it * it));
        let kept = bounded(frames().rev());
        assert_eq!(kept.len(), KEPT);
        assert!(frames().all(|frame| touches(&kept, frame)));
        assert_eq!(kept.last(), Some(&single(999 * 999)));
        assert_eq!(bounded([single(2), single(1), single(4)]).len(), 2);
    }
}
