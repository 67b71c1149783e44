//! Pure: finds the place of a video in sound that was recorded apart, by what both have heard.
//!
//! The microphone of a camera hears the same as that of the recorder, but from further away, with other
//! noise and at another volume, and its clock runs a little faster or slower.
//! So both are compared in two steps, and sound is never in memory as a whole:
//!
//! 1. [`Listener`] keeps how the energy of each band changes, and [`places`] finds where that is alike,
//!    and whether it is all the time: an edited film has only parts of a recording.
//! 2. [`excerpts`] names short parts of both, and [`check`] finds the exact sample in them, and whether
//!    the parts agree about it.
//!
//! A separate crate, because it is always compiled with optimisation.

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

pub use band_energy::Listener;
pub use bands::Bands;
pub use candidates::{Candidate, places};
pub use excerpts::{Excerpt, Heard, excerpts};
pub use refine::{Place, check};

/// Samples per second of all sound that is compared.
pub const RATE: u32 = 16_000;
