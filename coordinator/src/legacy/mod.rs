//! Everything that exists only for older format levels.

pub(crate) mod envelope;
