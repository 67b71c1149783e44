//! Pure: real-valued FFTs of a fixed length.

use std::sync::Arc;

use realfft::num_complex::Complex;
use realfft::{ComplexToReal, RealFftPlanner, RealToComplex};

/// Forward and inverse FFT of `length` samples. The generic FFT code is instantiated only here.
#[derive(Clone)]
pub(crate) struct Fourier {
    length: usize,
    forward: Arc<dyn RealToComplex<f32>>,
    inverse: Arc<dyn ComplexToReal<f32>>,
    input: Vec<f32>,
    scratch: Vec<Complex<f32>>,
}

impl Fourier {
    /// `length` must be even.
    pub(crate) fn new(length: usize) -> Self {
        let mut planner = RealFftPlanner::<f32>::new();
        let forward = planner.plan_fft_forward(length);
        let inverse = planner.plan_fft_inverse(length);
        let scratch = forward.get_scratch_len().max(inverse.get_scratch_len());
        Self {
            length,
            forward,
            inverse,
            input: vec![0.0; length],
            scratch: vec![Complex::default(); scratch],
        }
    }

    pub(crate) fn length(&self) -> usize {
        self.length
    }

    /// Number of frequency bins.
    pub(crate) fn bins(&self) -> usize {
        self.length / 2 + 1
    }

    /// Writes the FFT of `samples`, zero-padded to the full length, into `spectrum`.
    pub(crate) fn forward(
        &mut self,
        samples: impl Iterator<Item = f32>,
        spectrum: &mut [Complex<f32>],
    ) {
        let samples = samples.chain(std::iter::repeat(0.0));
        for (to, sample) in self.input.iter_mut().zip(samples) {
            *to = sample;
        }
        self.forward
            .process_with_scratch(&mut self.input, spectrum, &mut self.scratch)
            .expect("the buffers have the planned lengths");
    }

    /// Writes the inverse FFT of `spectrum` into `samples`. `spectrum` is overwritten.
    pub(crate) fn inverse(&mut self, spectrum: &mut [Complex<f32>], samples: &mut [f32]) {
        // The DC and Nyquist bins of a real signal have no imaginary part; clear any rounding
        // error.
        spectrum[0].im = 0.0;
        spectrum[self.length / 2].im = 0.0;
        self.inverse
            .process_with_scratch(spectrum, samples, &mut self.scratch)
            .expect("the buffers have the planned lengths");
    }
}
