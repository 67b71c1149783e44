//! Tests of archives, storage policies, verification and the storage report.

mod alerts;
mod deletions;
mod import;
mod originals;
pub(super) mod policies;
mod usage;
mod verify;
