//! Archives, storage policies, verification and the storage report.

pub(crate) mod originals;
mod progress;
pub(crate) mod selection;
pub(crate) mod usage;
pub(crate) mod policies;
pub(crate) mod import;
pub(crate) mod verify;
