//! Fixtures shared by the tests of all crates.
//!
//! This crate depends on `protocol` and `catalog`, so their unit tests see a second copy of their
//! own types here. The unit tests of `catalog` can use only fixtures with `protocol` types, and
//! those of `protocol` can use none. Integration tests have no such limit.

pub mod cache;
pub mod cluster;
pub mod golden;
pub mod probe;
pub mod world;
