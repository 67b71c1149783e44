//! Pure: the looks of log footage as LUTs.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod curves;
mod table;

pub use table::lut;
