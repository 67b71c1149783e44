//! Pure: decides which attempts use which GPU, and how they fall back to software.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod fallback;
pub mod pool;
pub mod status;
#[cfg(test)]
mod tests;
