//! Pure: refines a candidate offset to the sample and checks that the excerpts agree on it.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_precision_loss,
    reason = "hours of sound have fewer samples than a double counts"
)]

use std::ops::Range;

use crate::gcc_phat::Correlator;
use crate::{Candidate, Excerpt, ExcerptSamples};

/// Maximum clock drift between camera and recorder: 150 ppm.
const DRIFT_MAX: f64 = 150e-6;
/// Ridge term that pulls the drift towards zero for short videos. It is the squared ratio of a
/// measurement error of 5 samples to a typical drift of 50 ppm.
const DRIFT_RIDGE: f64 = 1e10;
/// Tolerance around an offset, in samples: half a millisecond, in which sound travels 17 cm.
const TOLERANCE: usize = 8;
/// Number of correlation peaks tried for each excerpt.
const PEAKS: usize = 5;
/// Above this correlation an excerpt's score barely grows, because one clap resembles any other.
const SCORE_KNEE: f32 = 20.0;
/// Baseline score of an excerpt at an unrelated offset.
const BASELINE: f32 = 3.5;
/// Minimum total scores for a plausible match and for a confident one. Both rise by `CHANCE` per
/// excerpt, because more excerpts give more offset and drift combinations to try, which raises the
/// best score reached by chance.
const PLAUSIBLE_MIN: f32 = 12.0;
const CONFIDENT_MIN: f32 = 30.0;
const CHANCE: f32 = 1.6;
/// Minimum number of supporting excerpts for a confident match. One is not enough, because a single
/// sound can resemble many others.
const SUPPORT_MIN: usize = 4;
/// Minimum correlation at which an excerpt supports an offset.
const SUPPORT: f32 = 8.0;
/// The margin by which a confident offset must beat a rival offset that also correlates. For each
/// excerpt, the two correlations are compared as a log ratio. At least `CLEAR_PARTS` ratios must
/// reach `CLEAR`, and their sum must reach `CLEAR_SUM`. This matters for songs: their bars repeat,
/// and only the other sounds in the take tell the offsets apart.
const CLEAR: f32 = 0.5;
const CLEAR_PARTS: usize = 2;
const CLEAR_SUM: f32 = 1.5;
/// If any excerpt's log ratio is this low, that excerpt favours the rival offset. Both offsets may
/// then be wrong, so the match is not confident.
const LOG_RATIO_MIN: f32 = -0.3;
/// Minimum envelope correlation in every stretch that has audible content, in percent. Nearly all
/// uncut takes reach 19. Edited videos reach at most 16, unless the material from other takes is
/// very short.
const CORRELATION_MIN_PERCENT: i32 = 17;

/// The alignment of a video with an audio recording.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Alignment {
    /// Sample of the recording at which the video starts; negative if the video started first. With
    /// clock drift, this offset is exact at the middle of the video.
    pub start: i64,
    /// How much faster the recorder's clock ran, in parts per million.
    pub drift_ppm: i32,
    /// Whether the match is confident. Otherwise a user has to confirm it.
    pub is_sure: bool,
    /// Score of the match, for ranking it against other offsets.
    pub support: f32,
}

/// Finds the exact alignment near `candidate`; `None` if the excerpts do not match.
pub fn check(candidate: &Candidate, heard: &[ExcerptSamples]) -> Option<Alignment> {
    let mut comparison = Correlator::default();
    let mut fits = heard
        .chunk_by(|one, other| offset(&one.excerpt) == offset(&other.excerpt))
        .filter_map(|heard| {
            let parts = heard.iter();
            let parts =
                parts.map(|heard| ExcerptCorrelation::new(candidate, heard, &mut comparison));
            Some((offset(&heard[0].excerpt), Fit::new(parts.collect())?))
        });
    let (_, own) = fits
        .next()
        .filter(|(offset, _)| *offset == candidate.start)?;
    if own.support < own.chance(PLAUSIBLE_MIN) {
        return None;
    }
    let supporting = own
        .parts
        .iter()
        .filter(|part| part.correlation(own.line) >= SUPPORT);
    let is_sure = supporting.count() >= SUPPORT_MIN
        && own.support >= own.chance(CONFIDENT_MIN)
        && candidate.min_correlation_percent >= CORRELATION_MIN_PERCENT
        && fits.all(|(_, rival)| own.is_clearer_than(&rival));
    Some(Alignment {
        start: own.line.start.round() as i64,
        drift_ppm: (own.line.drift * 1e6).round() as i32,
        is_sure,
        support: own.support,
    })
}

/// The offset of the video in the recording, measured between the midpoints of the excerpt.
fn offset(excerpt: &Excerpt) -> i64 {
    let twice = |range: &Range<u64>| (range.start + range.end).cast_signed();
    (twice(&excerpt.recording) - twice(&excerpt.video)) / 2
}

/// The offset and drift that the excerpts support best.
struct Fit {
    parts: Vec<ExcerptCorrelation>,
    line: Line,
    support: f32,
}

impl Fit {
    fn new(parts: Vec<ExcerptCorrelation>) -> Option<Self> {
        let support = |line: Line| -> f32 {
            let correlation = parts.iter().map(|part| part.correlation(line));
            correlation
                .map(|correlation| score(correlation) - BASELINE)
                .sum()
        };
        let lines = lines(&parts).map(|line| (support(line), line));
        let (support, line) = lines.max_by(|one, other| one.0.total_cmp(&other.0))?;
        Some(Self {
            line: refine(&parts, line),
            parts,
            support,
        })
    }

    /// Raises the threshold `support` by the score that these excerpts can reach by chance.
    fn chance(&self, support: f32) -> f32 {
        support + CHANCE * self.parts.len() as f32
    }

    fn is_clearer_than(&self, rival: &Self) -> bool {
        if rival.support < rival.chance(PLAUSIBLE_MIN) {
            return true;
        }
        let ratios = rival.parts.iter().filter_map(|there| {
            let here = self.parts.iter().find(|here| here.shares_range(there))?;
            let correlation = |part: &ExcerptCorrelation, line| part.correlation(line).max(SUPPORT);
            Some((correlation(here, self.line) / correlation(there, rival.line)).ln())
        });
        let ratios: Vec<f32> = ratios.collect();
        ratios.iter().filter(|ratio| **ratio >= CLEAR).count() >= CLEAR_PARTS
            && ratios.iter().all(|ratio| *ratio > LOG_RATIO_MIN)
            && ratios.iter().sum::<f32>() >= CLEAR_SUM
    }
}

/// The cross-correlation of one excerpt.
struct ExcerptCorrelation {
    excerpt: Excerpt,
    /// Midpoint of the excerpt, in samples from the middle of the video.
    at: f64,
    /// The offset that corresponds to the first correlation value.
    first: f64,
    correlation: Vec<f32>,
    /// Sliding maximum of the correlation, with a radius of `TOLERANCE` samples.
    near: Vec<f32>,
}

/// A linear clock model: the offset at the middle of the video, and its change per sample.
#[derive(Debug, Clone, Copy)]
struct Line {
    start: f64,
    drift: f64,
}

impl ExcerptCorrelation {
    fn new(candidate: &Candidate, heard: &ExcerptSamples, comparison: &mut Correlator) -> Self {
        let (recording, video) = (&heard.excerpt.recording, &heard.excerpt.video);
        let correlation = comparison.correlation(&heard.recording, &heard.video);
        let near = (0..correlation.len()).map(|index| {
            let near =
                index.saturating_sub(TOLERANCE)..(index + TOLERANCE + 1).min(correlation.len());
            correlation[near].iter().copied().fold(0.0, f32::max)
        });
        Self {
            excerpt: heard.excerpt.clone(),
            at: (video.start + video.end) as f64 / 2.0 - candidate.middle as f64,
            first: recording.start as f64 - video.start as f64,
            near: near.collect(),
            correlation,
        }
    }

    /// Whether both excerpts cover the same range of the video or of the recording.
    fn shares_range(&self, other: &Self) -> bool {
        let middle = |range: &Range<u64>| range.start + range.end;
        let (one, other) = (&self.excerpt, &other.excerpt);
        one.video == other.video || middle(&one.recording) == middle(&other.recording)
    }

    fn correlation(&self, line: Line) -> f32 {
        let index = self.index(line);
        let near = index.and_then(|index| self.near.get(index));
        near.copied().unwrap_or(BASELINE)
    }

    /// The offset of the highest correlation near `line`.
    fn peak_near(&self, line: Line) -> Option<f64> {
        let index = self.index(line)?;
        let near =
            index.saturating_sub(TOLERANCE)..(index + TOLERANCE + 1).min(self.correlation.len());
        let best =
            near.max_by(|one, other| self.correlation[*one].total_cmp(&self.correlation[*other]));
        Some(self.first + best? as f64)
    }

    fn index(&self, line: Line) -> Option<usize> {
        let index = (line.start + line.drift * self.at - self.first).round();
        #[expect(clippy::cast_sign_loss, reason = "it is not negative")]
        (index >= 0.0).then_some(index as usize)
    }

    fn peaks(&self) -> Vec<f64> {
        let mut order: Vec<usize> = (0..self.correlation.len()).collect();
        let count = (PEAKS * 16).min(order.len());
        let by_correlation = |one: &usize, other: &usize| {
            self.correlation[*other].total_cmp(&self.correlation[*one])
        };
        if count < order.len() {
            order.select_nth_unstable_by(count, by_correlation);
            order.truncate(count);
        }
        order.sort_unstable_by(by_correlation);
        let mut peaks: Vec<usize> = Vec::new();
        for index in order {
            if peaks.len() < PEAKS && peaks.iter().all(|peak| peak.abs_diff(index) > TOLERANCE) {
                peaks.push(index);
            }
        }
        peaks
            .into_iter()
            .map(|peak| self.first + peak as f64)
            .collect()
    }
}

/// Refines `line` by a least-squares fit through the peaks of the excerpts that support it.
fn refine(parts: &[ExcerptCorrelation], line: Line) -> Line {
    let supporting = parts
        .iter()
        .filter(|part| part.correlation(line) >= SUPPORT);
    let points: Vec<(f64, f64)> = supporting
        .filter_map(|part| Some((part.at, part.peak_near(line)?)))
        .collect();
    if points.is_empty() {
        return line;
    }
    let average =
        |value: fn(&(f64, f64)) -> f64| points.iter().map(value).sum::<f64>() / points.len() as f64;
    let (at, start) = (average(|point| point.0), average(|point| point.1));
    let (mut slope, mut spread) = (0.0, DRIFT_RIDGE);
    for point in &points {
        slope += (point.0 - at) * (point.1 - start);
        spread += (point.0 - at) * (point.0 - at);
    }
    let drift = slope / spread;
    Line {
        start: start - drift * at,
        drift,
    }
}

/// Converts the correlation of an excerpt to a score, which grows logarithmically above `SCORE_KNEE`.
fn score(correlation: f32) -> f32 {
    if correlation > SCORE_KNEE {
        SCORE_KNEE * (1.0 + 0.1 * (correlation / SCORE_KNEE).ln())
    } else {
        correlation
    }
}

/// Candidate lines: one without drift through each peak, and one through each pair of peaks from
/// different excerpts.
fn lines(parts: &[ExcerptCorrelation]) -> impl Iterator<Item = Line> {
    let peaks: Vec<(f64, f64)> = parts
        .iter()
        .flat_map(|part| part.peaks().into_iter().map(|start| (part.at, start)))
        .collect();
    (0..peaks.len()).flat_map(move |number| {
        let one = peaks[number];
        let alike = Line {
            start: one.1,
            drift: 0.0,
        };
        let others: Vec<Line> = peaks[number..]
            .iter()
            .filter(|other| other.0 > one.0)
            .map(|other| {
                let drift = (other.1 - one.1) / (other.0 - one.0);
                let start = one.1 - drift * one.0;
                Line { start, drift }
            })
            .filter(|line| line.drift.abs() <= DRIFT_MAX)
            .collect();
        std::iter::once(alike).chain(others)
    })
}
