//! Pure: whether two sounds are alike for the whole time in which they overlap, or only for a part of it.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "fewer frames than a float counts"
)]

use std::ops::Range;

use crate::bands::{Bands, HALF};

/// Fastest difference of two clocks.
const DRIFT_MAX: f64 = 150e-6;
/// Of all halves of a second, the share that is less lively than what counts as clearly heard.
const LIVELY: f64 = 0.9;
/// Halves of a second in which something is clearly heard, and which are compared together.
const STRETCH: f32 = 8.0;
/// Least overlap, as a share of the shorter sound.
const OVERLAP_MIN: f64 = 0.25;

/// The likeness of the stretch that is least alike if the video begins at `start`, a frame of the recording.
///
/// It is a correlation, and one if too little is heard. Silence says nothing, so a stretch lasts until enough
/// was heard in either of them. Something else that lasts less than about four seconds is not noticed.
pub(crate) fn least_likeness(recording: &Bands, video: &Bands, start: i64) -> f32 {
    let from = start.max(0);
    let to = (start + video.frames() as i64).min(recording.frames() as i64);
    let halves = (to - from).max(0) as usize / HALF;
    // A film may end with the beginning of the recording, which is all that can be heard of it then.
    if ((halves * HALF) as f64) < recording.frames().min(video.frames()) as f64 * OVERLAP_MIN {
        return 0.0;
    }
    let there = from as usize..from as usize + halves * HALF;
    let here = (from - start) as usize..(from - start) as usize + halves * HALF;
    let mut weights = weights(&recording.lively()[there.start / HALF..], halves);
    // The place is exact at the middle, and the clocks may differ.
    let reach = 1 + (video.frames() as f64 / 2.0 * DRIFT_MAX) as usize;
    let video = video.changes(here);
    let products = products(&recording.changes(there), &video, reach);
    for (number, weight) in weights.iter_mut().enumerate() {
        *weight = weight.max(together(&video, number * HALF..(number + 1) * HALF));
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
        least = least.min(likeness(&products[begin..end], &weights[begin..end]));
        heard -= weights[begin];
    }
    least
}

/// How much is heard in each half of a second: one if it is clear.
fn weights(lively: &[f32], halves: usize) -> Vec<f32> {
    let lively = &lively[..halves.min(lively.len())];
    let mut order = lively.to_vec();
    order.sort_unstable_by(f32::total_cmp);
    let clear = order.get((order.len() as f64 * LIVELY) as usize);
    let clear = clear.copied().unwrap_or(0.0).max(f32::MIN_POSITIVE);
    lively
        .iter()
        .map(|lively| (lively / clear).min(1.0))
        .collect()
}

/// How far all bands change together, as those of speech and music do; those of noise do not.
fn together(bands: &[Vec<f32>], frames: Range<usize>) -> f32 {
    let (mut all, mut each) = (0.0, 0.0);
    for frame in frames {
        let changes = bands.iter().map(|band| band[frame]);
        each += changes.clone().map(|change| change * change).sum::<f32>();
        all += changes.sum::<f32>().powi(2);
    }
    // It is about one for noise, and a few times as much if an automatic gain moves all bands of it.
    ((all / each.max(f32::MIN_POSITIVE) - 4.0) / 3.0).clamp(0.0, 1.0)
}

/// Sums over half a second.
struct Products {
    /// Of both, for each number of frames by which the video is moved.
    moved: Vec<f32>,
    /// Of each with itself.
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
                // At the edges a few frames are missing.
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

/// The correlation over a stretch, where it is highest.
fn likeness(products: &[Products], weights: &[f32]) -> f32 {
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
