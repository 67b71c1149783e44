//! Pure: everything that exists only for older format levels.

pub(crate) mod audio;
mod probe;
pub mod refusal;
mod rules;
