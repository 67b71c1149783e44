//! Archives, storage policies, verification and the storage report.

pub(crate) mod archives;
pub(crate) mod import;
pub(crate) mod last_use;
pub(crate) mod originals;
pub(crate) mod policies;
pub(crate) mod selection;
pub(crate) mod status;
pub(crate) mod usage;
pub(crate) mod verify;
mod verify_run;
