//! Videos, and how they are found, organised and deleted.

pub(crate) mod download;
pub(crate) mod filter;
pub(crate) mod ls;
pub(crate) mod rm;
pub(crate) mod show;
pub(crate) mod trash;
