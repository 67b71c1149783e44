//! Archives, storage policies, verification and the storage report.

pub(crate) mod import;
pub(crate) mod originals;
pub(crate) mod policies;
mod progress;
pub(crate) mod selection;
pub(crate) mod usage;
pub(crate) mod verify;
