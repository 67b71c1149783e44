//! A node's media storage: originals, the origin and the caches, and transfers between sites.

pub mod archive;
pub mod bandwidth;
pub mod blob;
pub mod deletion_guard;
pub mod edge;
pub mod empty_trash;
pub mod folders;
pub mod mount;
pub mod offline;
pub mod origin;
pub mod playlists;
pub mod policies;
pub mod renditions;
mod reserve;
pub mod sequence;
pub mod usage_history;
