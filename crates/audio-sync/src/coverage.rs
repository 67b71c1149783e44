//! Pure: measures whether two signals match throughout their overlap or only in part.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "fewer frames than a float counts"
)]

use std::ops::Range;

use crate::bands::{Bands, HALF};

/// Maximum clock drift between camera and recorder: 150 ppm.
const DRIFT_MAX: f64 = 150e-6;
/// A half second counts as clearly audible if its activity reaches this quantile.
const AUDIBLE_QUANTILE: f64 = 0.9;
/// Length of each stretch of audio that is correlated separately, counted in clearly audible half
/// seconds.
const STRETCH: f32 = 8.0;
/// Minimum overlap, as a fraction of the shorter signal.
const OVERLAP_MIN: f64 = 0.25;

/// The correlation of the worst-matching stretch, with the video starting at frame `start` of the
/// recording.
///
/// Returns 1 if too little is audible. Silence carries no information, so a stretch extends until
/// either signal has had enough audible content. Unrelated audio shorter than about four seconds
/// goes unnoticed.
pub(crate) fn min_correlation(recording: &Bands, video: &Bands, start: i64) -> f32 {
    let from = start.max(0);
    let to = (start + video.frames() as i64).min(recording.frames() as i64);
    let halves = (to - from).max(0) as usize / HALF;
    // Reject a short overlap. An edited video can end with the start of the recording, and would
    // otherwise count as matching throughout.
    if ((halves * HALF) as f64) < recording.frames().min(video.frames()) as f64 * OVERLAP_MIN {
        return 0.0;
    }
    let there = from as usize..from as usize + halves * HALF;
    let here = (from - start) as usize..(from - start) as usize + halves * HALF;
    let mut weights = weights(&recording.activity()[there.start / HALF..], halves);
    // The offset is exact only at the middle of the video; allow for clock drift towards the ends.
    let reach = 1 + (video.frames() as f64 / 2.0 * DRIFT_MAX) as usize;
    let video = video.changes(here);
    let products = products(&recording.changes(there), &video, reach);
    for (number, weight) in weights.iter_mut().enumerate() {
        *weight = weight.max(band_coherence(&video, number * HALF..(number + 1) * HALF));
    }
    let mut least = 1.0_f32;
    let (mut end, mut heard) = (0, 0.0);
    for begin in 0..halves {
        while heard < STRETCH && end < halves {
            heard += weights[end];
            end += 1;
        }
        if heard < STRETCH {
            break;
        }
        least = least.min(correlation(&products[begin..end], &weights[begin..end]));
        heard -= weights[begin];
    }
    least
}

/// The weight of each half second by its activity: 1 if it is clearly audible.
fn weights(activity: &[f32], halves: usize) -> Vec<f32> {
    let activity = &activity[..halves.min(activity.len())];
    let mut order = activity.to_vec();
    order.sort_unstable_by(f32::total_cmp);
    let clear = order.get((order.len() as f64 * AUDIBLE_QUANTILE) as usize);
    let clear = clear.copied().unwrap_or(0.0).max(f32::MIN_POSITIVE);
    activity
        .iter()
        .map(|activity| (activity / clear).min(1.0))
        .collect()
}

/// How strongly the bands vary together, from 0 to 1. They do in speech and music, but not in
/// noise.
fn band_coherence(bands: &[Vec<f32>], frames: Range<usize>) -> f32 {
    let (mut all, mut each) = (0.0, 0.0);
    for frame in frames {
        let changes = bands.iter().map(|band| band[frame]);
        each += changes.clone().map(|change| change * change).sum::<f32>();
        all += changes.sum::<f32>().powi(2);
    }
    // The ratio is about 1 for noise, and a few times that if automatic gain control moves all
    // bands of the noise together.
    ((all / each.max(f32::MIN_POSITIVE) - 4.0) / 3.0).clamp(0.0, 1.0)
}

/// Sums of products over half a second.
struct Products {
    /// Cross products, one for each lag of the video in frames.
    moved: Vec<f32>,
    /// The energy of each signal.
    own: [f32; 2],
}

fn products(recording: &[Vec<f32>], video: &[Vec<f32>], reach: usize) -> Vec<Products> {
    let frames = recording.first().map_or(0, Vec::len);
    let product = |one: &[f32], other: &[f32]| -> f32 {
        one.iter().zip(other).map(|(one, other)| one * other).sum()
    };
    let half = |half: Range<usize>| {
        let mut sums = Products {
            moved: vec![0.0; 2 * reach + 1],
            own: [0.0; 2],
        };
        for (recording, video) in recording.iter().zip(video) {
            let video = &video[half.clone()];
            sums.own[0] += product(&recording[half.clone()], &recording[half.clone()]);
            sums.own[1] += product(video, video);
            for (moved, sum) in sums.moved.iter_mut().enumerate() {
                // At the edges of the overlap, the shifted range is clamped, so it can be off by a
                // few frames.
                let from = (half.start + moved).saturating_sub(reach);
                *sum += product(&recording[from.min(frames)..], video);
            }
        }
        sums
    };
    (0..frames / HALF)
        .map(|number| half(number * HALF..(number + 1) * HALF))
        .collect()
}

/// The normalised correlation over a stretch, at the best lag.
fn correlation(products: &[Products], weights: &[f32]) -> f32 {
    let sum = |value: &dyn Fn(&Products) -> f32| -> f32 {
        let parts = products.iter().zip(weights);
        parts
            .map(|(products, weight)| value(products) * weight)
            .sum()
    };
    let own = sum(&|products| products.own[0]) * sum(&|products| products.own[1]);
    let moved = (0..products[0].moved.len()).map(|moved| sum(&|products| products.moved[moved]));
    moved.fold(f32::MIN, f32::max) / own.sqrt().max(f32::MIN_POSITIVE)
}
