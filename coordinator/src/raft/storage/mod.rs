//! Durable storage of the Raft log and its snapshots.

pub(crate) mod backlog;
pub mod disk;
pub(crate) mod files;
pub(crate) mod journal;
pub(crate) mod keys;
pub(crate) mod log_store;
pub(crate) mod record;
pub(crate) mod snapshots;
pub(crate) mod space;
pub(crate) mod writer;
