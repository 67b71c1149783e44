//! Pure: how alike two short sounds are at each place.

#![allow(clippy::cast_precision_loss, reason = "few samples")]

use realfft::num_complex::Complex;

use crate::RATE;
use crate::fourier::Fourier;

/// Frequencies that every microphone hears, in hertz.
const LOWEST: usize = 120;
const HIGHEST: usize = 7000;

/// How much of the energy of a frequency is left out: all of it with 1.
const PHASE: f32 = 0.8;

/// Compares short sounds; keeps what it has planned.
#[derive(Default)]
pub(crate) struct Comparison(Option<Fourier>);

impl Comparison {
    /// How alike both are where `video` begins at each sample of `recording`: squares with an average of one.
    pub(crate) fn likeness(&mut self, recording: &[f32], video: &[f32]) -> Vec<f32> {
        let Some(places) = recording.len().checked_sub(video.len()) else {
            return Vec::new();
        };
        let length = recording.len().next_power_of_two().max(2);
        let planned = self.0.take().filter(|planned| planned.length() == length);
        let fourier = self
            .0
            .insert(planned.unwrap_or_else(|| Fourier::new(length)));
        let one = spectrum(fourier, recording);
        let other = spectrum(fourier, video);
        let bin = |frequency: usize| frequency * length / RATE as usize;
        // Nearly only the phase counts, so that neither echoes nor hum hide the place; noise counts less.
        let mut product = vec![Complex::default(); one.len()];
        for index in bin(LOWEST)..bin(HIGHEST).min(one.len() - 1) {
            let cross = one[index] * other[index].conj();
            product[index] = cross / cross.norm().max(1e-20).powf(PHASE);
        }
        // The same a quarter of a turn later: together they do not depend on how a microphone turns phases.
        let mut turned: Vec<_> = product
            .iter()
            .map(|bin| Complex::new(bin.im, -bin.re))
            .collect();
        let mut squares = vec![0.0; places + 1];
        let mut wave = vec![0.0; length];
        for spectrum in [&mut product, &mut turned] {
            fourier.inverse(spectrum, &mut wave);
            for (square, sample) in squares.iter_mut().zip(&wave) {
                *square += sample * sample;
            }
        }
        let average = squares.iter().sum::<f32>() / squares.len() as f32;
        for square in &mut squares {
            *square /= average.max(f32::MIN_POSITIVE);
        }
        squares
    }
}

fn spectrum(fourier: &mut Fourier, samples: &[f32]) -> Vec<Complex<f32>> {
    let mut spectrum = vec![Complex::default(); fourier.bins()];
    let finite = |sample: &f32| if sample.is_finite() { *sample } else { 0.0 };
    fourier.forward(samples.iter().map(finite), &mut spectrum);
    spectrum
}
