//! Pure: speech detection, and the input, output and models of the Whisper engines.
//!
//! A recording is recognised in pieces, which can run on different nodes:
//!
//! 1. [`prepare`] detects speech, moves the ends of the piece to pauses, and writes only the speech
//!    to a WAV file. Whisper would invent sentences for silence and noise.
//! 2. The caller runs [`faster_whisper`], or `whisper-cli` with [`engine_arguments`]. Both read the
//!    same model, and write the same JSON.
//! 3. [`read_output`] groups the engine's tokens into words on the recording's timeline.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

mod activity;
mod engine;
pub mod faster_whisper;
pub mod model;
mod piece;
pub mod sample;
mod timing;
mod words;

pub use engine::{Error, Recognised, Word, engine_arguments, read_output, used_gpu};
pub use piece::{Layout, Prepared, prepare};

/// The sample rate of Whisper's models, in Hz.
pub const SAMPLE_RATE: u32 = 16_000;
