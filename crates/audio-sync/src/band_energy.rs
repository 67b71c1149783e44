//! Pure: measures the energy in each frequency band of an audio stream.

#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "small positive numbers"
)]

use std::fmt;

use realfft::num_complex::Complex;

use crate::RATE;
use crate::bands::{BANDS, Bands, HOP};
use crate::fourier::Fourier;

/// Length of an analysis frame in samples.
const WINDOW: usize = 1024;
/// The frequency range covered by the bands, in hertz.
const LOWEST: f32 = 150.0;
const HIGHEST: f32 = 6000.0;

/// Analyses one audio channel from start to end, in chunks of any length.
pub struct BandAnalyser {
    /// Buffered samples that the next frame starts with.
    rest: Vec<f32>,
    samples: u64,
    energies: [Vec<f32>; BANDS],
    fourier: Fourier,
    window: Vec<f32>,
    edges: [usize; BANDS + 1],
    spectrum: Vec<Complex<f32>>,
}

impl BandAnalyser {
    pub fn new() -> Self {
        let fourier = Fourier::new(WINDOW);
        Self {
            rest: Vec::new(),
            samples: 0,
            energies: std::array::from_fn(|_| Vec::new()),
            spectrum: vec![Complex::default(); fourier.bins()],
            fourier,
            window: (0..WINDOW).map(hann).collect(),
            edges: edges(),
        }
    }

    pub fn read(&mut self, samples: &[f32]) {
        self.samples += samples.len() as u64;
        // Work in chunks, so that a long input is not copied in full.
        for part in samples.chunks(64 * HOP) {
            self.rest.extend_from_slice(part);
            let mut from = 0;
            while from + WINDOW <= self.rest.len() {
                self.frame(from);
                from += HOP;
            }
            self.rest.drain(..from);
        }
    }

    pub fn finish(self) -> Bands {
        Bands::new(self.samples, &self.energies)
    }

    fn frame(&mut self, from: usize) {
        let samples = &self.rest[from..from + WINDOW];
        let weighted = samples.iter().zip(&self.window).map(|(sample, weight)| {
            // A damaged file can contain NaN or infinite samples.
            if sample.is_finite() {
                sample.clamp(-8.0, 8.0) * weight
            } else {
                0.0
            }
        });
        self.fourier.forward(weighted, &mut self.spectrum);
        for (energies, edge) in self.energies.iter_mut().zip(self.edges.windows(2)) {
            let bins = &self.spectrum[edge[0]..edge[1]];
            energies.push(bins.iter().map(Complex::norm_sqr).sum());
        }
    }
}

impl Default for BandAnalyser {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for BandAnalyser {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Listener")
            .field("samples", &self.samples)
            .finish_non_exhaustive()
    }
}

/// The first bin of each band, and the end of the last.
fn edges() -> [usize; BANDS + 1] {
    let edge = |band: usize| {
        let frequency = LOWEST * (HIGHEST / LOWEST).powf(band as f32 / BANDS as f32);
        (frequency * WINDOW as f32 / RATE as f32).round() as usize
    };
    std::array::from_fn(edge)
}

fn hann(index: usize) -> f32 {
    0.5 - 0.5 * (std::f32::consts::TAU * index as f32 / WINDOW as f32).cos()
}
