//! Samples of the commands and records that concern the cluster as a whole.

pub(super) mod ca;
pub(super) mod origin;
