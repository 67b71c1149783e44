//! Pure: energy envelopes of frequency bands, prepared for cross-correlation.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    reason = "fewer frames than a float counts"
)]

use std::fmt;
use std::ops::Range;

use realfft::num_complex::Complex;

use crate::fourier::Fourier;

/// Hop size between analysis frames, in samples: 25 ms.
pub(crate) const HOP: usize = 400;
/// Number of bands.
pub(crate) const BANDS: usize = 12;
/// Frames per FFT block: 26 seconds.
pub(crate) const BLOCK: usize = 1024;
/// Frequency bins of a block, which is zero-padded to twice its length.
pub(crate) const BINS: usize = BLOCK + 1;
/// Frames in half a second.
pub(crate) const HALF: usize = 20;
/// Radius in frames of the moving average that is subtracted from an envelope. This removes slow
/// changes, which come from the environment rather than from the audio content.
const TREND_RADIUS: usize = 40;
/// Radius in frames of the local variance that normalises an envelope, so that loud passages do not
/// dominate.
const VARIANCE_RADIUS: usize = 200;
/// Envelopes that change by less than this fraction of their level are those of a test tone. Even
/// steady noise changes several times as much.
const STEADY_MAX: f32 = 0.01;
/// Half seconds at each end that don't count for steadiness, because the trend spreads the start and
/// the end of a tone over them.
const EDGE_HALVES: usize = 4;

/// The band envelopes of an audio signal. One second takes 4 kB.
#[derive(Clone)]
pub struct Bands {
    samples: u64,
    frames: usize,
    /// How much the envelopes change in each half second.
    activity: Vec<f32>,
    is_steady: bool,
    /// For each block, the spectrum of each band's envelope.
    blocks: Vec<Vec<Complex<f32>>>,
}

impl Bands {
    /// Number of samples read.
    pub fn samples(&self) -> u64 {
        self.samples
    }

    pub(crate) fn new(samples: u64, energies: &[Vec<f32>; BANDS]) -> Self {
        let frames = energies[0].len();
        let mut fourier = Fourier::new(2 * BLOCK);
        let mut blocks = vec![vec![Complex::default(); BANDS * BINS]; frames.div_ceil(BLOCK)];
        let mut activity = vec![0.0; frames.div_ceil(HALF)];
        for (band, energies) in energies.iter().enumerate() {
            let mut changes = changes(energies);
            for (activity, changes) in activity.iter_mut().zip(changes.chunks(HALF)) {
                *activity += changes.iter().map(|change| change.abs()).sum::<f32>();
            }
            normalize(&mut changes);
            for (block, changes) in blocks.iter_mut().zip(changes.chunks(BLOCK)) {
                let spectrum = &mut block[band * BINS..(band + 1) * BINS];
                fourier.forward(changes.iter().copied(), spectrum);
            }
        }
        Self {
            samples,
            frames,
            is_steady: is_steady(&activity, energies),
            activity,
            blocks,
        }
    }

    /// Whether the signal is a constant tone, whose normalised envelopes are only rounding noise.
    pub(crate) fn is_steady(&self) -> bool {
        self.is_steady
    }

    pub(crate) fn frames(&self) -> usize {
        self.frames
    }

    /// Activity in each half second: the sum of the absolute envelope values.
    pub(crate) fn activity(&self) -> &[f32] {
        &self.activity
    }

    /// The envelope of each band over `frames`.
    pub(crate) fn changes(&self, frames: Range<usize>) -> Vec<Vec<f32>> {
        let mut fourier = Fourier::new(2 * BLOCK);
        let mut part = vec![0.0; 2 * BLOCK];
        let mut spectrum = vec![Complex::default(); BINS];
        let mut changes = vec![Vec::new(); BANDS];
        for (number, block) in self.blocks.iter().enumerate() {
            let within = |frame: usize| frame.clamp(number * BLOCK, (number + 1) * BLOCK);
            let (from, to) = (within(frames.start), within(frames.end));
            if from == to {
                continue;
            }
            for (changes, band) in changes.iter_mut().zip(block.chunks_exact(BINS)) {
                spectrum.copy_from_slice(band);
                fourier.inverse(&mut spectrum, &mut part);
                let part = &part[from - number * BLOCK..to - number * BLOCK];
                changes.extend(part.iter().map(|change| change / (2 * BLOCK) as f32));
            }
        }
        changes
    }

    pub(crate) fn blocks(&self) -> &[Vec<Complex<f32>>] {
        &self.blocks
    }
}

impl fmt::Debug for Bands {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Bands")
            .field("samples", &self.samples)
            .finish_non_exhaustive()
    }
}

fn is_steady(activity: &[f32], energies: &[Vec<f32>; BANDS]) -> bool {
    let levels = energies.iter().flatten().map(|energy| energy.sqrt().sqrt());
    let limit = STEADY_MAX * levels.sum::<f32>() / activity.len().max(1) as f32;
    let inner = activity.get(EDGE_HALVES..activity.len().saturating_sub(EDGE_HALVES));
    inner.is_some_and(|inner| !inner.is_empty() && inner.iter().all(|change| *change < limit))
}

/// Detrends the energies by subtracting their moving average.
fn changes(energies: &[f32]) -> Vec<f32> {
    // The fourth root compresses less than a logarithm: loud passages should weigh more, because
    // noise masks quiet ones.
    let levels: Vec<f32> = energies.iter().map(|energy| energy.sqrt().sqrt()).collect();
    let slow = average(&levels, TREND_RADIUS);
    levels
        .iter()
        .zip(slow)
        .map(|(one, slow)| one - slow)
        .collect()
}

/// Normalises an envelope to a local variance of about one.
fn normalize(changes: &mut [f32]) {
    let squares: Vec<f32> = changes.iter().map(|change| change * change).collect();
    let whole = squares.iter().sum::<f32>() / squares.len().max(1) as f32;
    for (change, local) in changes.iter_mut().zip(average(&squares, VARIANCE_RADIUS)) {
        // Set a lower limit on the variance. Otherwise a nearly flat envelope would be amplified
        // into noise, and silence would cause a division by zero.
        let deviation = local.max(whole * 0.01).max(1e-12).sqrt();
        // Clip outliers, because a single bang says little about the offset.
        *change = (*change / deviation).clamp(-3.0, 3.0);
    }
}

/// Centred moving average with a radius of `around` values.
fn average(values: &[f32], around: usize) -> impl Iterator<Item = f32> {
    let mut sums = vec![0.0_f64];
    let mut sum = 0.0;
    sums.extend(values.iter().map(|value| {
        sum += f64::from(*value);
        sum
    }));
    (0..values.len()).map(move |at| {
        let (from, to) = (
            at.saturating_sub(around),
            (at + around + 1).min(sums.len() - 1),
        );
        ((sums[to] - sums[from]) / (to - from) as f64) as f32
    })
}
