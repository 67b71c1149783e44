//! Pure: frame processing: the frame stage, and matching frames between versions.
//!
//! This is a separate crate so that it is always compiled with optimisation. Otherwise a test that
//! renders one second of video would take a minute.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]
#![allow(
    clippy::inline_always,
    reason = "inlined code is compiled for the target features of its caller"
)]

pub mod colour;
pub mod shot_match;
pub mod signature;
pub mod stage;
mod vector;
