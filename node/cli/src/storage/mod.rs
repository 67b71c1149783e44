//! Archives, storage policies, verification and the storage report.

pub(crate) mod archives;
pub(crate) mod deletions;
pub(crate) mod import;
pub(crate) mod kept_copies;
pub(crate) mod originals;
pub(crate) mod policies;
mod progress;
pub(crate) mod selection;
mod take_over;
mod traffic;
pub(crate) mod usage;
pub(crate) mod verify;
