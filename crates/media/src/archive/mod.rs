//! Pure: multi-file archives for downloads.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod paths;
pub mod zip;
