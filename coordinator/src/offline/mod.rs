//! Keeps a node working while it can't reach a majority of the voters.
//!
//! The node stores what it accepts as [`Pending`] items, shows them in a local view of the
//! catalogue, and imports them when the majority is back. Each node writes only its own records, and
//! only Raft changes the catalogue.
//!
//! See `is_disconnected`, `disconnected_since`, `accepts_offline`, `pending` and `with_local_view`
//! of [`crate::raft::Handle`]. Tests of other crates call `simulate_outage` on an in-memory handle.

pub(crate) mod folder;
mod pending;
mod sync;
#[cfg(test)]
mod tests;
pub(crate) mod view;

pub use folder::stored_filenames;
pub use pending::{Error, ITEMS_MAX, Pending};
pub use sync::{Hooks, Service};
