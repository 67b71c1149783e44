//! Services that every feature of a node uses: storage, peers, authentication and telemetry.

pub mod auth;
pub mod blob;
pub mod cluster;
pub mod edge;
pub mod empty_trash;
pub mod mount;
pub mod node_status;
pub mod origin;
pub mod playlists;
pub mod telemetry;
