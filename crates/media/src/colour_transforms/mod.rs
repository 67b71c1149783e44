//! Pure: LUTs that convert log footage to BT.709.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod curves;
mod table;

pub use table::lut;
