//! Pure: selects the short excerpts of two signals that are compared sample by sample.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "small positive numbers"
)]

use std::ops::Range;

use crate::candidates::rivals;
use crate::{Bands, Candidate, RATE};

/// Length of a video excerpt in samples (one second), and half of that.
const LENGTH: u64 = RATE as u64;
const HALF: u64 = LENGTH / 2;
/// Maximum number of excerpts for a candidate. Half are spread evenly; the rest are the most active
/// ones.
const EXCERPTS_MAX: usize = 14;
/// Maximum number of excerpts for each rival offset.
const RIVAL_EXCERPTS_MAX: usize = 6;
/// Maximum total length of all excerpts in samples: one minute.
const SUM_MAX: u64 = 60 * RATE as u64;
/// Search radius around the candidate offset, in samples: 50 ms. The maximum clock drift is added
/// to it.
const SEARCH_RADIUS: u64 = 800;
const DRIFT_MAX: f64 = 150e-6;

/// Sample ranges of the recording and the video to cross-correlate. Both are within bounds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Excerpt {
    pub recording: Range<u64>,
    pub video: Range<u64>,
}

/// An excerpt with its samples.
#[derive(Debug, Clone)]
pub struct ExcerptSamples {
    pub excerpt: Excerpt,
    pub recording: Vec<f32>,
    pub video: Vec<f32>,
}

/// Selects the excerpts for verifying `candidate`, at most one minute in total.
///
/// Some excerpts are taken at rival offsets that sound similar, because a song can repeat its bars.
pub fn excerpts(recording: &Bands, video: &Bands, candidate: &Candidate) -> Vec<Excerpt> {
    let parts = parts(recording, video, candidate.start);
    let others = rivals(recording, video, candidate);
    let at_rivals = others.into_iter().flat_map(|rival| {
        // Pair the same video range with another part of the recording, and vice versa.
        let moved = candidate.start - rival.start;
        let parts = parts
            .iter()
            .flat_map(move |at| [Some(*at), at.checked_add_signed(moved)]);
        let excerpts = parts
            .flatten()
            .filter_map(move |at| excerpt(recording, video, &rival, at));
        excerpts.take(RIVAL_EXCERPTS_MAX)
    });
    let own = parts
        .iter()
        .filter_map(|at| excerpt(recording, video, candidate, *at));
    let mut left = SUM_MAX;
    let excerpts = own.chain(at_rivals).take_while(|excerpt| {
        let lengths = [&excerpt.recording, &excerpt.video].map(|range| range.end - range.start);
        let rest = left.checked_sub(lengths.iter().sum());
        left = rest.unwrap_or(0);
        rest.is_some()
    });
    excerpts.collect()
}

/// The excerpt that starts at sample `at` of the video; `None` if it is too short or the recording
/// does not cover its whole search range.
fn excerpt(recording: &Bands, video: &Bands, candidate: &Candidate, at: u64) -> Option<Excerpt> {
    let length = LENGTH.min(video.samples().checked_sub(at)?);
    if length < HALF {
        return None;
    }
    let reach = SEARCH_RADIUS + (at.abs_diff(candidate.middle) as f64 * DRIFT_MAX) as u64;
    let from = at.checked_add_signed(candidate.start)?.checked_sub(reach)?;
    let to = from + length + 2 * reach;
    (to <= recording.samples()).then(|| Excerpt {
        recording: from..to,
        video: at..at + length,
    })
}

/// Start samples of the video excerpts, most active first.
fn parts(recording: &Bands, video: &Bands, start: i64) -> Vec<u64> {
    let candidate = Candidate {
        start,
        prominence: 0,
        middle: video.samples() / 2,
        min_correlation_percent: 100,
    };
    let heard = |activity: &[f32], half: u64| -> f32 {
        let half = half as usize;
        activity.iter().skip(half).take(2).sum()
    };
    let mut parts: Vec<(u64, f32)> = (0..video.samples() / HALF)
        .map(|half| half * HALF)
        .filter(|at| excerpt(recording, video, &candidate, *at).is_some())
        .map(|at| {
            let there = at.saturating_add_signed(start);
            let activity = heard(video.activity(), at / HALF)
                * heard(recording.activity(), (there + HALF / 2) / HALF);
            (at, activity)
        })
        .collect();
    let mut chosen: Vec<(u64, f32)> = Vec::new();
    let spread = parts.len().div_ceil(EXCERPTS_MAX / 2).max(1);
    for parts in parts.chunks(spread) {
        chosen.extend(parts.iter().max_by(|one, other| one.1.total_cmp(&other.1)));
    }
    chosen.dedup_by(|one, other| one.0.abs_diff(other.0) < LENGTH);
    parts.sort_by(|one, other| other.1.total_cmp(&one.1));
    for part in parts {
        if chosen.len() < EXCERPTS_MAX
            && chosen
                .iter()
                .all(|other| part.0.abs_diff(other.0) >= LENGTH)
        {
            chosen.push(part);
        }
    }
    chosen.sort_by(|one, other| other.1.total_cmp(&one.1));
    chosen.into_iter().map(|(at, _)| at).collect()
}
