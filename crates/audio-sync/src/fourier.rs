//! Pure: Fourier transforms of one length.

use std::sync::Arc;

use realfft::num_complex::Complex;
use realfft::{ComplexToReal, RealFftPlanner, RealToComplex};

/// Transforms `length` samples; all code that is generic over numbers is compiled here, once.
#[derive(Clone)]
pub(crate) struct Fourier {
    length: usize,
    forward: Arc<dyn RealToComplex<f32>>,
    inverse: Arc<dyn ComplexToReal<f32>>,
    input: Vec<f32>,
    scratch: Vec<Complex<f32>>,
}

impl Fourier {
    /// `length` is even.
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

    /// Number of frequencies.
    pub(crate) fn bins(&self) -> usize {
        self.length / 2 + 1
    }

    /// Writes the frequencies of `samples` into `spectrum`; missing samples are zeros.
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

    /// Writes the samples of `spectrum`, which is used up.
    pub(crate) fn inverse(&mut self, spectrum: &mut [Complex<f32>], samples: &mut [f32]) {
        // Rounding leaves a little there, where a real signal has nothing.
        spectrum[0].im = 0.0;
        spectrum[self.length / 2].im = 0.0;
        self.inverse
            .process_with_scratch(spectrum, samples, &mut self.scratch)
            .expect("the buffers have the planned lengths");
    }
}
