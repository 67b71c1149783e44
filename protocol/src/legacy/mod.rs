//! Pure: everything that exists only for older format levels.

pub mod readiness;
pub mod refusal;
mod rules;
