//! Pure: finds candidate offsets by cross-correlating the band envelopes of two signals.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "fewer frames than a float counts"
)]

use realfft::num_complex::Complex;

use crate::bands::{BANDS, BINS, BLOCK, Bands, HOP};
use crate::coverage::min_correlation;
use crate::fourier::Fourier;

/// Maximum number of candidates returned.
const CANDIDATES_MAX: usize = 3;
/// Minimum prominence of a peak, in tenths of the standard deviation over all offsets.
const PROMINENCE_MIN: u32 = 50;
/// Minimum overlap of the two signals in frames: three seconds.
const OVERLAP_MIN: usize = 120;
/// Number of rivals, or next-best offsets, that a candidate is compared with.
const RIVALS: usize = 2;
/// Radius of a peak in frames.
const PEAK_RADIUS: usize = 12;

/// An approximate offset at which the two signals correlate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candidate {
    /// Sample of the recording at which the video begins; negative if the video began first.
    pub start: i64,
    /// Height of the peak, in tenths of the standard deviation over all offsets.
    pub prominence: u32,
    /// Sample at the middle of the video.
    pub middle: u64,
    /// Correlation of the worst-matching stretch, in percent. It is low for a video edited from
    /// several takes, which contains only part of the recording.
    pub min_correlation_percent: i32,
}

/// The most likely offsets of `video` in `recording`, best first. Returns at most three, and none
/// if no peak stands out.
pub fn find_candidates(recording: &Bands, video: &Bands) -> Vec<Candidate> {
    if recording.is_steady() || video.is_steady() {
        return Vec::new();
    }
    let mut scores = Scores::new(recording, video);
    std::iter::from_fn(|| scores.next())
        .take_while(|candidate| candidate.prominence >= PROMINENCE_MIN)
        .take(CANDIDATES_MAX)
        .map(|candidate| {
            let frame = (candidate.start as f64 / HOP as f64).round() as i64;
            let least = min_correlation(recording, video, frame);
            Candidate {
                min_correlation_percent: (least * 100.0) as i32,
                ..candidate
            }
        })
        .collect()
}

/// Returns the best offsets other than `candidate`. In a song with repeated bars, these can score
/// as well as the correct one.
pub(crate) fn rivals(recording: &Bands, video: &Bands, candidate: &Candidate) -> Vec<Candidate> {
    let mut scores = Scores::new(recording, video);
    scores.suppress(candidate.start);
    std::iter::from_fn(|| scores.next()).take(RIVALS).collect()
}

/// The correlation at each offset.
struct Scores {
    find_candidates: Vec<f32>,
    /// The offset of the first score, in frames of the recording.
    first: i64,
    deviation: f32,
    middle: u64,
}

impl Scores {
    fn new(recording: &Bands, video: &Bands) -> Self {
        let shorter = recording.frames().min(video.frames());
        let (mut scores, first) = correlate(recording, video);
        let overlap_min = OVERLAP_MIN.min(shorter.div_ceil(2)).max(1) as i64;
        let (mut sum, mut count) = (0.0, 0);
        for (index, score) in scores.iter_mut().enumerate() {
            let start = index as i64 + first;
            let end = (start + video.frames() as i64).min(recording.frames() as i64);
            let overlap = end - start.max(0);
            if overlap < overlap_min {
                *score = 0.0;
                continue;
            }
            *score /= (overlap as f32).sqrt();
            sum += f64::from(score.abs());
            count += 1;
        }
        Self {
            find_candidates: scores,
            first,
            // Estimate the standard deviation from the mean absolute value, which is less sensitive
            // to peaks. Otherwise the many peaks of a repetitive song would inflate it until none
            // of them stood out.
            deviation: (1.25 * sum / f64::from(count.max(1))).max(1e-9) as f32,
            middle: video.samples() / 2,
        }
    }

    /// Removes and returns the highest remaining peak.
    fn next(&mut self) -> Option<Candidate> {
        let scores = self.find_candidates.iter().enumerate();
        let (index, score) = scores.max_by(|one, other| one.1.total_cmp(other.1))?;
        if *score <= 0.0 {
            return None;
        }
        let frame = (index as i64 + self.first) as f64
            + f64::from(interpolate_peak(&self.find_candidates, index));
        let candidate = Candidate {
            start: (frame * HOP as f64) as i64,
            prominence: (score * 10.0 / self.deviation) as u32,
            middle: self.middle,
            min_correlation_percent: 100,
        };
        self.suppress(candidate.start);
        Some(candidate)
    }

    fn suppress(&mut self, start: i64) {
        let index = (start / HOP as i64 - self.first).max(0) as usize;
        let near = index.saturating_sub(PEAK_RADIUS)
            ..(index + PEAK_RADIUS + 1).min(self.find_candidates.len());
        if let Some(near) = self.find_candidates.get_mut(near) {
            near.fill(0.0);
        }
    }
}

/// Parabolic interpolation: the distance of the true peak from `index`, at most half a step.
fn interpolate_peak(scores: &[f32], index: usize) -> f32 {
    let at = |index: Option<usize>| index.and_then(|index| scores.get(index)).copied();
    let (Some(before), Some(after)) = (at(index.checked_sub(1)), at(Some(index + 1))) else {
        return 0.0;
    };
    let bend = before - 2.0 * scores[index] + after;
    if bend < 0.0 {
        (0.5 * (before - after) / bend).clamp(-0.5, 0.5)
    } else {
        0.0
    }
}

/// Cross-correlates the envelopes. Returns a score for each offset in frames, and the offset of the
/// first score.
fn correlate(recording: &Bands, video: &Bands) -> (Vec<f32>, i64) {
    let (blocks, others) = (recording.blocks(), video.blocks());
    if blocks.is_empty() || others.is_empty() {
        return (Vec::new(), 0);
    }
    let mut fourier = Fourier::new(2 * BLOCK);
    let mut part = vec![0.0; 2 * BLOCK];
    let mut sum = vec![Complex::default(); BINS];
    // Overlap-add: a pair of blocks yields twice as many offsets as a block has frames.
    let mut scores = vec![0.0; (blocks.len() + others.len()) * BLOCK];
    for number in 0..blocks.len() + others.len() - 1 {
        sum.fill(Complex::default());
        for (from, other) in others.iter().enumerate() {
            let Some(block) = (number + from + 1)
                .checked_sub(others.len())
                .and_then(|at| blocks.get(at))
            else {
                continue;
            };
            for band in 0..BANDS {
                let range = band * BINS..(band + 1) * BINS;
                let products = block[range.clone()].iter().zip(&other[range]);
                for (sum, (one, other)) in sum.iter_mut().zip(products) {
                    sum.re += one.re * other.re + one.im * other.im;
                    sum.im += one.im * other.re - one.re * other.im;
                }
            }
        }
        fourier.inverse(&mut sum, &mut part);
        let (after, before) = part.split_at(BLOCK);
        let scores = &mut scores[number * BLOCK..(number + 2) * BLOCK];
        for (score, part) in scores.iter_mut().zip(before.iter().chain(after)) {
            *score += part;
        }
    }
    (scores, -((others.len() * BLOCK) as i64))
}
