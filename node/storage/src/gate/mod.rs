//! The gate: the only code that destroys originals, on nodes and in archives.
//!
//! It removes a copy only if other copies are verified, or if the catalogue has recorded the
//! deletion and nothing holds it. A file that the catalogue doesn't know is set aside instead.
//! The stores delete only with a [`Permit`], which no other module can create.

pub(crate) mod archive;
pub mod found;
mod gc;
pub mod leader;
pub(crate) mod revision;
mod status;
pub mod sweep;

use coordinator::raft::Handle;
use protocol::id::BlobHash;

pub use gc::UnknownOriginals;
#[cfg(test)]
pub(crate) use {gc::sweep as sweep_store, status::LocalStatus, status::local_status};

use crate::blob::{self, Store};

/// Permission to destroy a file.
#[derive(Debug, Clone, Copy)]
pub struct Permit(());

#[cfg(any(test, feature = "testing"))]
impl Permit {
    /// For tests that simulate a lost file.
    pub const FOR_TESTS: Self = Self(());
}

/// Removes a source that a worker has fetched. Does nothing on a node that stores originals.
pub(crate) fn evict(catalog: &Handle, store: &Store, hash: &BlobHash) -> Result<(), blob::Error> {
    if catalog.has_no_replica() {
        store.remove(hash, Permit(()))?;
    }
    Ok(())
}
