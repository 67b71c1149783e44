//! Pure: everything that exists only for older format levels.
//!
//! A node writes old bytes and applies old rules until its cluster has been upgraded, and old data
//! folders contain logs to replay. Nothing here can be removed or changed after a release.

pub(crate) mod account;
mod audio_sync;
mod deletion;
pub mod limits;
mod proposal;
pub mod wording;
