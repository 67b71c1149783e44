//! Tests of archives, storage policies, verification and the storage report.

mod originals;
mod usage;
pub(super) mod policies;
mod alerts;
mod verify;
