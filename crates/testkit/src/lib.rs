//! Fixtures shared by the tests of all crates that depend on `catalog`.
//!
//! The unit tests of `catalog` see a second copy of their own types here, so they can use only
//! fixtures with `protocol` types. Integration tests have no such limit.

pub mod cluster;
pub mod commands;
pub mod world;

pub use testkit_base::{golden, probe, samples};
