//! Pure: cross-correlates two audio excerpts (GCC-PHAT).

#![allow(clippy::cast_precision_loss, reason = "few samples")]

use realfft::num_complex::Complex;

use crate::RATE;
use crate::fourier::Fourier;

/// The frequency range that any microphone picks up, in hertz.
const LOWEST: usize = 120;
const HIGHEST: usize = 7000;

/// Exponent of the PHAT weighting; 1 would discard the magnitude entirely.
const PHAT_EXPONENT: f32 = 0.8;

/// Cross-correlates excerpts and caches the FFT plan.
#[derive(Default)]
pub(crate) struct Correlator(Option<Fourier>);

impl Correlator {
    /// The squared correlation envelope for each lag of `video` within `recording`, normalised to a
    /// mean of one.
    pub(crate) fn correlation(&mut self, recording: &[f32], video: &[f32]) -> Vec<f32> {
        let Some(max_lag) = recording.len().checked_sub(video.len()) else {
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
        // PHAT weighting keeps mostly the phase, so that reverberation and hum do not hide the
        // peak. The remaining magnitude gives noisy bins less weight.
        let mut product = vec![Complex::default(); one.len()];
        for index in bin(LOWEST)..bin(HIGHEST).min(one.len() - 1) {
            let cross = one[index] * other[index].conj();
            // `norm` would call `hypotf`, which needs glibc 2.35. Squaring in f64 can't overflow.
            let magnitude = Complex::new(f64::from(cross.re), f64::from(cross.im))
                .norm_sqr()
                .sqrt();
            #[expect(
                clippy::cast_possible_truncation,
                reason = "it is the magnitude of an f32"
            )]
            let magnitude = magnitude as f32;
            product[index] = cross / magnitude.max(1e-20).powf(PHAT_EXPONENT);
        }
        // The Hilbert transform (a 90° phase shift). Adding the squares of both gives the envelope,
        // which does not depend on a microphone's phase shift.
        let mut turned: Vec<_> = product
            .iter()
            .map(|bin| Complex::new(bin.im, -bin.re))
            .collect();
        let mut squares = vec![0.0; max_lag + 1];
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
