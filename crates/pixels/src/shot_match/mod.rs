//! Pure: finds the frames of one version of a video in another version.
//!
//! The new version can be re-edited, regraded and reframed. A window of frames around the target
//! frame is compared with each shot of the new version at every offset. Motion identifies the exact
//! frame; in a static shot, the distance from the cuts does.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "a film has far less than 2^31 frames, and a window less than 2^8"
)]

use std::ops::Range;

use crate::signature::{self, CELLS, Cells, Signature, Signatures};

/// Radius of the comparison window around the target frame, in frames.
const WINDOW: usize = 48;
/// Approximate number of frames sampled from the window.
const SAMPLES: usize = 32;
/// Minimum number of overlapping frames for a comparison.
const OVERLAP_MIN: isize = 4;
/// If a comment's frame was trimmed away, the maximum distance in frames to a substitute frame.
const TRIMMED_MAX: isize = 12;
/// Number of frames sampled to decide how the frame rate was converted.
const FITTED: usize = 24;
/// Maximum costs for a possible match and for a confident one.
const COST_MAX: f32 = 1.0;
const COST_SURE: f32 = 0.6;
/// Minimum cost margin over the second-best shot for a confident match.
const RIVAL_MIN: f32 = 0.15;
/// Costs closer than this count as equal, which indicates a static shot.
const COST_SAME: f32 = 0.01;
/// Minimum correlation of two frames: for the quick prefilter, and for accepting a substitute
/// frame.
const PREFILTER_MIN: f32 = 0.5;
const SAME_MIN: f32 = 0.85;

/// One version of a video.
#[derive(Debug, Clone, Copy)]
pub struct VideoVersion<'a> {
    pub signatures: &'a Signatures,
    /// Frames per second, as a fraction.
    pub rate: (u32, u32),
}

/// The position of a comment's frames in the new version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MatchedRange {
    pub frames: Range<u64>,
    pub is_sure: bool,
}

/// Finds each comment's frame range in `new`. An entry is `None` if those frames were removed.
pub fn match_ranges(
    old: VideoVersion<'_>,
    new: VideoVersion<'_>,
    comments: &[Range<u64>],
) -> Vec<Option<MatchedRange>> {
    let one_by_one = Comparison::new(old, new, (1, 1));
    let ratio = (
        u64::from(new.rate.0) * u64::from(old.rate.1),
        u64::from(new.rate.1) * u64::from(old.rate.0),
    );
    if ratio.0 == ratio.1 {
        return one_by_one.match_ranges(comments);
    }
    // A rate conversion either keeps every frame and changes the speed, or drops or repeats frames.
    // Use the model that fits better.
    let in_time = Comparison::new(old, new, ratio);
    let is_faster = one_by_one.misfit() < in_time.misfit();
    let comparison = if is_faster { one_by_one } else { in_time };
    comparison.match_ranges(comments)
}

/// Two versions, normalised to the same frame rate and image area.
struct Comparison {
    old: Vec<Cells>,
    new: Vec<Cells>,
    /// The grid cells that are outside the black bars in both versions.
    cells: Vec<usize>,
    old_shots: Vec<Range<usize>>,
    new_shots: Vec<Range<usize>>,
    /// Frames of the new version for each frame of the old one, as a fraction.
    ratio: (u64, u64),
}

/// A matched frame of the new version, numbered at the old version's frame rate.
#[derive(Debug, Clone, Copy)]
struct MatchedFrame {
    frame: usize,
    is_sure: bool,
}

impl Comparison {
    fn new(old: VideoVersion<'_>, new: VideoVersion<'_>, ratio: (u64, u64)) -> Self {
        let old_frames = &old.signatures.frames;
        let new_frames = at_rate(&new.signatures.frames, ratio);
        let old_bars = old.signatures.bars.unwrap_or_default();
        let new_bars = new.signatures.bars.unwrap_or_default();
        let all: Vec<usize> = (0..CELLS).collect();
        let with = |old, new, cells| Self {
            old,
            new,
            cells,
            old_shots: shots(old_frames),
            new_shots: shots(&new_frames),
            ratio,
        };
        if old_bars.is_near(new_bars) {
            let wide = |frames: &[Signature]| frames.iter().map(|f| f.map(f32::from)).collect();
            return with(wide(old_frames), wide(&new_frames), all);
        }
        // The black bars either cover part of the image, or the image was scaled down to fit
        // between them. Try both interpretations.
        let is_seen = |cell: &usize| old_bars.shows(*cell) && new_bars.shows(*cell);
        let hidden = with(
            signature::without_bars(old_frames, old_bars),
            signature::without_bars(&new_frames, new_bars),
            all.iter().copied().filter(is_seen).collect(),
        );
        let smaller = with(
            signature::spread(old_frames, old_bars),
            signature::spread(&new_frames, new_bars),
            all,
        );
        if hidden.fit() > smaller.fit() {
            hidden
        } else {
            smaller
        }
    }

    /// Sums the best correlation that each of a sample of old frames has with the new version.
    fn fit(&self) -> f32 {
        let best = |old: &Cells| {
            let some = self.new.iter().step_by(self.new.len() / 2000 + 5);
            some.map(|new| correlation(&self.cells, old, new))
                .fold(0.0, f32::max)
        };
        let some = self.old.iter().step_by(self.old.len() / 40 + 1);
        some.map(best).sum()
    }

    /// Sums the lowest match cost for each of a sample of old frames.
    fn misfit(&self) -> f32 {
        let some = (0..self.old.len()).step_by(self.old.len() / FITTED + 1);
        some.map(|frame| {
            let matches = self.matches(frame);
            let costs = matches.iter().map(|one| one.cost);
            costs.fold(COST_MAX, f32::min)
        })
        .sum()
    }

    fn match_ranges(&self, comments: &[Range<u64>]) -> Vec<Option<MatchedRange>> {
        comments
            .iter()
            .map(|comment| self.match_range(comment))
            .collect()
    }

    fn match_range(&self, comment: &Range<u64>) -> Option<MatchedRange> {
        let first = usize::try_from(comment.start).ok()?;
        let last = usize::try_from(comment.end.checked_sub(1)?)
            .ok()?
            .max(first);
        let length = last - first;
        let begin = self.find(first);
        if length == 0 {
            return begin.map(|found| self.at_new_rate(found.frame, found.frame, found.is_sure));
        }
        let end = self.find(last);
        let is_plausible = |a: usize, b: usize| a <= b && (b - a).abs_diff(length) <= length / 2;
        if let (Some(a), Some(b)) = (begin, end)
            && is_plausible(a.frame, b.frame)
        {
            return Some(self.at_new_rate(a.frame, b.frame, a.is_sure && b.is_sure));
        }
        // One end of the range was trimmed, or its shots are no longer adjacent.
        let (start, stop) = if let Some(found) = begin {
            (found.frame, found.frame.saturating_add(length))
        } else if let Some(found) = end {
            (found.frame.saturating_sub(length), found.frame)
        } else {
            let middle = self.find(first + length / 2)?.frame;
            let start = middle.saturating_sub(length / 2);
            (start, start.saturating_add(length))
        };
        let stop = stop.min(self.new.len() - 1);
        Some(self.at_new_rate(start.min(stop), stop, false))
    }

    /// Converts the inclusive range `first` to `last` from the old frame rate to the new one.
    fn at_new_rate(&self, first: usize, last: usize, is_sure: bool) -> MatchedRange {
        let frame = |frame: usize| rescaled(frame as u64, self.ratio);
        MatchedRange {
            frames: frame(first)..frame(last).max(frame(first)) + 1,
            is_sure,
        }
    }

    /// Finds frame `target` of the old version.
    fn find(&self, target: usize) -> Option<MatchedFrame> {
        let matches = self.matches(target);
        let best = matches.first().filter(|best| best.cost <= COST_MAX)?;
        let is_alone = matches
            .get(1)
            .is_none_or(|rival| rival.cost > best.cost + RIVAL_MIN);
        let position = target as isize + best.offset;
        let (start, end) = (best.shot.start as isize, best.shot.end as isize);
        let frame = position.clamp(start, end - 1);
        // The shot was found, but this frame may have been trimmed from it.
        let is_trimmed = frame != position;
        let (old, new) = (&self.old[target], &self.new[frame as usize]);
        let is_there = !is_trimmed
            || frame.abs_diff(position) <= TRIMMED_MAX.unsigned_abs()
                && robust_correlation(&self.cells, old, new) >= SAME_MIN;
        is_there.then_some(MatchedFrame {
            frame: frame as usize,
            is_sure: !is_trimmed && is_alone && best.cost < COST_SURE,
        })
    }

    /// The new shots that could contain frame `target` of the old version, best first.
    fn matches(&self, target: usize) -> Vec<Match> {
        let is_around = |shot: &&Range<usize>| shot.contains(&target);
        let Some(old) = self.old_shots.iter().find(is_around) else {
            return Vec::new();
        };
        let mut matches: Vec<Match> = self
            .new_shots
            .iter()
            .filter_map(|new| self.best_in(target, old, new))
            .collect();
        matches.sort_by(|a, b| a.cost.total_cmp(&b.cost));
        matches
    }

    /// Finds the offset at which the frames around `target` best match the shot `new`.
    fn best_in(&self, target: usize, old: &Range<usize>, new: &Range<usize>) -> Option<Match> {
        let near = old.start.max(target.saturating_sub(WINDOW))..old.end.min(target + WINDOW + 1);
        let offsets =
            new.start as isize - near.end as isize..new.end as isize - near.start as isize;
        let costs: Vec<(f32, isize)> = offsets
            .filter_map(|offset| Some((self.cost(target, &near, offset, new)?, offset)))
            .collect();
        let least = costs.iter().min_by(|a, b| a.0.total_cmp(&b.0))?;
        // In a static shot many offsets tie. Prefer aligning the in points, then the out points.
        let is_same = |offset: &isize| {
            let mut costs = costs.iter();
            costs.any(|(cost, other)| other == offset && *cost < least.0 + COST_SAME)
        };
        let in_points = new.start as isize - old.start as isize;
        let out_points = new.end as isize - old.end as isize;
        let aligned = [in_points, out_points].into_iter().find(is_same);
        Some(Match {
            cost: least.0,
            offset: aligned.unwrap_or(least.1),
            shot: new.clone(),
        })
    }

    /// The cost of matching the frames in `near` with the frames of `shot` that are `offset` later;
    /// `None` if they cannot match.
    fn cost(
        &self,
        target: usize,
        near: &Range<usize>,
        offset: isize,
        shot: &Range<usize>,
    ) -> Option<f32> {
        let first = (near.start as isize).max(shot.start as isize - offset);
        let end = (near.end as isize).min(shot.end as isize - offset);
        if end - first < OVERLAP_MIN {
            return None;
        }
        let pair = |frame: isize| {
            let new = &self.new[(frame + offset) as usize];
            (&self.old[frame as usize], new)
        };
        let (old, new) = pair((target as isize).clamp(first, end - 1));
        if correlation(&self.cells, old, new) < PREFILTER_MIN {
            return None;
        }
        let step = ((end - first) as usize / SAMPLES).max(1);
        let mut sums = [Sums::default(); CELLS];
        for frame in (first..end).step_by(step) {
            let (old, new) = pair(frame);
            for (cell, sums) in sums.iter_mut().enumerate() {
                sums.add(old[cell], new[cell]);
            }
        }
        let count = sums[0].count;
        let moved = unexplained_motion(&self.cells, &sums);
        let still = robust_correlation(
            &self.cells,
            &sums.map(|sums| sums.x / count),
            &sums.map(|sums| sums.y / count),
        );
        Some(8.0 * (1.0 - still) + moved + 0.5 / count)
    }
}

/// The best offset in one shot.
struct Match {
    cost: f32,
    offset: isize,
    shot: Range<usize>,
}

/// The fraction of the motion in one version that the other does not explain. A linear change in
/// brightness is ignored, so that a grade does not count as motion.
fn unexplained_motion(cells: &[usize], sums: &[Sums; CELLS]) -> f32 {
    /// Variance caused by encoding noise.
    const NOISE: f32 = 1.0;
    let mut cells: Vec<Spread> = cells.iter().map(|cell| sums[*cell].spread()).collect();
    let all = |cells: &[Spread]| {
        let mut sum = Spread::default();
        for cell in cells {
            sum.x += cell.x;
            sum.y += cell.y;
            sum.both += cell.both;
        }
        sum
    };
    let total = all(&cells);
    let gain = (total.both / total.x.max(f32::EPSILON)).max(0.0);
    // Drop the worst-fitting cells, which may contain burnt-in timecode.
    let error = |cell: &Spread| cell.y - 2.0 * gain * cell.both + gain * gain * cell.x;
    cells.sort_by(|a, b| error(a).total_cmp(&error(b)));
    cells.truncate(cells.len() - cells.len() / 10);
    let Spread { x, y, both } = all(&cells);
    let explained = both.max(0.0) * both.max(0.0) / (x * y).max(f32::EPSILON);
    let noise = NOISE * sums[0].count * cells.len() as f32;
    let rest = |movement: f32| movement * (1.0 - explained) / (movement + noise);
    rest(x).max(rest(y))
}

/// Running sums for the correlation of two series.
#[derive(Debug, Clone, Copy, Default)]
struct Sums {
    count: f32,
    x: f32,
    y: f32,
    xx: f32,
    yy: f32,
    xy: f32,
}

/// Sums of squared deviations from the means, and of their cross products.
#[derive(Debug, Clone, Copy, Default)]
struct Spread {
    x: f32,
    y: f32,
    both: f32,
}

impl Sums {
    fn add(&mut self, x: f32, y: f32) {
        self.count += 1.0;
        self.x += x;
        self.y += y;
        self.xx += x * x;
        self.yy += y * y;
        self.xy += x * y;
    }

    fn spread(&self) -> Spread {
        let count = self.count.max(1.0);
        Spread {
            x: self.xx - self.x * self.x / count,
            y: self.yy - self.y * self.y / count,
            both: self.xy - self.x * self.y / count,
        }
    }
}

fn sums(cells: &[usize], old: &Cells, new: &Cells) -> Sums {
    let mut sums = Sums::default();
    for cell in cells {
        sums.add(old[*cell], new[*cell]);
    }
    sums
}

/// Pearson correlation of two frames, damped so that it is low if either is blank.
fn correlation(cells: &[usize], old: &Cells, new: &Cells) -> f32 {
    let sums = sums(cells, old, new);
    let spread = sums.spread();
    spread.both / ((spread.x + sums.count) * (spread.y + sums.count)).sqrt()
}

/// Like [`correlation`], but ignores the worst-fitting fifth of the cells, which text or a logo may
/// cover.
fn robust_correlation(cells: &[usize], old: &Cells, new: &Cells) -> f32 {
    let mut kept = cells.to_vec();
    for _ in 0..2 {
        let sums = sums(&kept, old, new);
        let spread = sums.spread();
        let gain = spread.both / spread.x.max(f32::EPSILON);
        let base = (sums.y - gain * sums.x) / sums.count.max(1.0);
        let error = |cell: &usize| (new[*cell] - gain * old[*cell] - base).abs();
        kept = cells.to_vec();
        kept.sort_by(|a, b| error(a).total_cmp(&error(b)));
        kept.truncate(cells.len() - cells.len() / 5);
    }
    correlation(&kept, old, new)
}

/// Splits a video into shots by detecting cuts.
fn shots(video: &[Signature]) -> Vec<Range<usize>> {
    /// Thresholds for a cut: the summed change of all cells, and its ratio to the changes of nearby
    /// frames.
    const CUT_MIN: u32 = 5 * CELLS as u32;
    const AROUND: u32 = 2;
    let change = |pair: &[Signature]| -> u32 {
        let cells = pair[0].iter().zip(&pair[1]);
        cells.map(|(a, b)| u32::from(a.abs_diff(*b))).sum()
    };
    let changes: Vec<u32> = video.windows(2).map(change).collect();
    let is_cut = |at: &usize| {
        let before = &changes[at.saturating_sub(3)..*at];
        let after = changes.iter().skip(at + 1).take(3);
        let around = before.iter().chain(after).max().copied().unwrap_or(0);
        changes[*at] > CUT_MIN && changes[*at] > AROUND * around
    };
    let mut start = 0;
    let mut shots = Vec::new();
    for cut in (0..changes.len()).filter(is_cut) {
        shots.push(start..cut + 1);
        start = cut + 1;
    }
    if start < video.len() {
        shots.push(start..video.len());
    }
    shots
}

/// Resamples `frames` to the frame rate of the other version.
fn at_rate(frames: &[Signature], ratio: (u64, u64)) -> Vec<Signature> {
    let position = |frame: u64| usize::try_from(rescaled(frame, ratio)).unwrap_or(usize::MAX);
    let frames = (0..).map_while(|frame| frames.get(position(frame)));
    frames.copied().collect()
}

fn rescaled(frame: u64, (num, den): (u64, u64)) -> u64 {
    let frame = u128::from(frame) * u128::from(num) / u128::from(den.max(1));
    u64::try_from(frame).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
