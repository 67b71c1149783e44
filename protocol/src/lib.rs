//! Pure: types shared between processes, and the rules for changing them.
//!
//! Everything here is plain data: no clock, disk, network or random numbers. [`codec`] encodes
//! records for the wire and the disk at a given [`format_level`]. Stored enums are append-only, and
//! their variants have explicit numbers.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

// `#[derive(Record)]` refers to this crate by its name.
extern crate self as protocol;

pub use name::natural_cmp;
pub use record_derive::Record;

pub mod id;
pub mod name;
pub mod time;

pub mod media;

pub mod fields;
pub mod file;
pub mod grade;
pub mod marker;
pub mod preset;
pub mod review_link;
pub mod role;
pub mod safety;
pub mod search;
pub mod sequence;
pub mod stringout;
pub mod subclip;
pub mod transcript;
pub mod usage;
pub mod webhook;

pub mod failure;
pub mod gpu;
pub mod job;
pub mod worker;

pub mod api_token;
pub mod archive_index;
pub mod blob;
pub mod chunk_hashes;
pub mod codec;
pub mod download;
pub mod error_code;
pub mod format_level;
pub mod frame;
pub mod legacy;
pub mod record;
pub mod upload;

pub mod cluster;

#[cfg(test)]
mod fuzz;
