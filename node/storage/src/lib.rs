//! Services that every feature of a node uses: storage, peers, authentication and telemetry.

pub mod auth;
pub mod backups;
pub mod blob;
pub mod cluster;
pub mod edge;
pub mod empty_trash;
pub mod link;
pub mod mount;
pub mod node_status;
pub mod offline;
pub mod origin;
pub mod playlists;
pub mod renditions;
pub mod sequence;
pub mod telemetry;
pub mod test_overrides;
