//! The deletion guard: the only code that destroys originals, on nodes and in archives.
//!
//! It removes a copy only if other copies are verified, or if the catalogue has recorded the
//! deletion and nothing holds it. A file that the catalogue doesn't know is set aside instead.
//!
//! On a node, `decision` has the whole rule as one pure function, `gc` carries out its verdicts, and
//! `sweep` says when. The store removes a file only with a [`Permit`], which only such a verdict
//! creates. Archives need an [`ArchivePermit`] from `archive`.

pub(crate) mod archive;
mod decision;
pub mod found;
mod gc;
pub mod leader;
pub(crate) mod revision;
mod status;
pub mod sweep;

pub(crate) use archive::ArchivePermit;
pub(crate) use gc::Permit;
#[cfg(test)]
pub(crate) use {gc::sweep as sweep_store, status::LocalStatus, status::local_status};
