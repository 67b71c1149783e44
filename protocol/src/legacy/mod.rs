//! Pure: everything that exists only for older format levels.

mod rules;
