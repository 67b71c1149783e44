//! Pure: everything that exists only for older format levels.
//!
//! Old data folders contain logs to replay, and a cluster stays at the previous format level while
//! its nodes are upgraded. What this module makes `apply` do can't change after a release.

pub(crate) mod account;
mod audio_sync;
pub(crate) mod files;
mod migrations;
mod rejection;
pub(crate) mod rules;
pub(crate) mod texts;
