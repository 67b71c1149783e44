//! Pure: audio sync by waveform: aligns a video with separately recorded audio.
//!
//! The camera's microphone picks up the same scene as the recorder's, but from further away, with
//! different noise and at a different level. Its clock also runs slightly faster or slower. The
//! signals are compared in two steps, and neither is ever held in memory in full:
//!
//! 1. [`BandAnalyser`] computes the energy envelope of each frequency band. [`find_candidates`] cross-correlates
//!    the envelopes to find candidate offsets, and measures whether they match throughout, because
//!    an edited video contains only parts of a recording.
//! 2. [`excerpts`] selects short excerpts of both signals. [`check`] cross-correlates them
//!    (GCC-PHAT) to find the offset to the sample, and checks that they agree on it.
//!
//! This is a separate crate so that it is always compiled with optimisation.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

mod band_energy;
mod bands;
pub(crate) mod candidates;
mod coverage;
mod excerpts;
mod fourier;
mod gcc_phat;
pub(crate) mod refine;

pub use band_energy::BandAnalyser;
pub use bands::Bands;
pub use candidates::{Candidate, find_candidates};
pub use excerpts::{Excerpt, ExcerptSamples, excerpts};
pub use refine::{Alignment, check};

/// Sample rate of all audio passed to this crate, in hertz.
pub const RATE: u32 = 16_000;
