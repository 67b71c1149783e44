//! Pure: the short parts of two sounds that are compared closely.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "small positive numbers"
)]

use std::ops::Range;

use crate::candidates::rivals;
use crate::{Bands, Candidate, RATE};

/// Samples of a part of the video, and of half of it: a second.
const LENGTH: u64 = RATE as u64;
const HALF: u64 = LENGTH / 2;
/// Most parts in which a candidate is compared: as many that are spread evenly as of the liveliest.
const MOST: usize = 14;
/// Of those, the ones in which it is compared with another place.
const RIVAL_MOST: usize = 6;
/// Most samples of all excerpts together: a minute.
const SUM_MAX: u64 = 60 * RATE as u64;
/// How far the exact place may be from the candidate, in samples: 50 ms, and as much as two clocks differ.
const REACH: u64 = 800;
const DRIFT_MAX: f64 = 150e-6;

/// Samples of both that are compared closely. All ranges lie within the sounds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Excerpt {
    pub recording: Range<u64>,
    pub video: Range<u64>,
}

/// An excerpt with its samples.
#[derive(Debug, Clone)]
pub struct Heard {
    pub excerpt: Excerpt,
    pub recording: Vec<f32>,
    pub video: Vec<f32>,
}

/// The excerpts by which `candidate` is checked; at most a minute in sum.
///
/// Some belong to other places that sound alike: a song may repeat its bars.
pub fn excerpts(recording: &Bands, video: &Bands, candidate: &Candidate) -> Vec<Excerpt> {
    let parts = parts(recording, video, candidate.start);
    let others = rivals(recording, video, candidate);
    let at_rivals = others.into_iter().flat_map(|rival| {
        // The same part of the video elsewhere in the recording, and the other way round.
        let moved = candidate.start - rival.start;
        let parts = parts
            .iter()
            .flat_map(move |at| [Some(*at), at.checked_add_signed(moved)]);
        let excerpts = parts
            .flatten()
            .filter_map(move |at| excerpt(recording, video, &rival, at));
        excerpts.take(RIVAL_MOST)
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

/// The part of the video that begins at sample `at`, if the recording has it wherever the exact place is.
fn excerpt(recording: &Bands, video: &Bands, place: &Candidate, at: u64) -> Option<Excerpt> {
    let length = LENGTH.min(video.samples().checked_sub(at)?);
    if length < HALF {
        return None;
    }
    let reach = REACH + (at.abs_diff(place.middle) as f64 * DRIFT_MAX) as u64;
    let from = at.checked_add_signed(place.start)?.checked_sub(reach)?;
    let to = from + length + 2 * reach;
    (to <= recording.samples()).then(|| Excerpt {
        recording: from..to,
        video: at..at + length,
    })
}

/// Where the parts of the video begin, the liveliest first.
fn parts(recording: &Bands, video: &Bands, start: i64) -> Vec<u64> {
    let place = Candidate {
        start,
        prominence: 0,
        middle: video.samples() / 2,
        least_percent: 100,
    };
    let heard = |lively: &[f32], half: u64| -> f32 {
        let half = half as usize;
        lively.iter().skip(half).take(2).sum()
    };
    let mut parts: Vec<(u64, f32)> = (0..video.samples() / HALF)
        .map(|half| half * HALF)
        .filter(|at| excerpt(recording, video, &place, *at).is_some())
        .map(|at| {
            let there = at.saturating_add_signed(start);
            let lively = heard(video.lively(), at / HALF)
                * heard(recording.lively(), (there + HALF / 2) / HALF);
            (at, lively)
        })
        .collect();
    let mut chosen: Vec<(u64, f32)> = Vec::new();
    let spread = parts.len().div_ceil(MOST / 2).max(1);
    for parts in parts.chunks(spread) {
        chosen.extend(parts.iter().max_by(|one, other| one.1.total_cmp(&other.1)));
    }
    chosen.dedup_by(|one, other| one.0.abs_diff(other.0) < LENGTH);
    parts.sort_by(|one, other| other.1.total_cmp(&one.1));
    for part in parts {
        if chosen.len() < MOST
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
