//! Blob store for originals, addressed by the hash of their contents.
//!
//! A file is complete and verified when it enters, and only [`crate::deletion_guard`] removes it.
//! Disks corrupt data silently, so every chunk is verified before it is sent.

pub mod bucket;
mod chunk_hashes;
mod create;
mod damage;
mod digest;
pub mod evict;
pub(crate) mod extent;
mod extents;
pub mod file_hash;
pub(crate) mod frame_lists;
pub mod in_place;
pub mod labels;
mod link_speed;
mod partial;
mod ranges;
pub mod reading;
pub mod register;
mod relay;
pub mod replicate;
mod salvage;
pub mod scrub;
mod server;
pub mod store;
pub mod transfer;
pub mod unmerge;

pub use partial::Parts;
pub use reading::Original;
pub use server::Server;
pub use store::{Error, Pin, Store};
pub use transfer::Fetcher;

#[cfg(any(test, feature = "testing"))]
pub mod fixture;
#[cfg(test)]
mod tests;
