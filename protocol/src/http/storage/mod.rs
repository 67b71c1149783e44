//! Pure: HTTP bodies for archives, storage policies, verification and the storage report.

pub mod originals;
pub mod usage;
pub mod policies;
pub mod import;
pub mod verify;
