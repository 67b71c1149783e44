//! Pure: everything that exists only for older format levels.

mod probe;
pub mod readiness;
pub mod refusal;
mod rules;
