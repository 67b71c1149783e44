//! Raft over QUIC between nodes, and joining the cluster.

pub mod ca;
pub mod ca_server;
pub mod exclusion;
pub mod format_level;
pub mod join;
pub mod members;
mod peer;
pub mod pool_join;
mod raft_client;
mod raft_server;
pub mod restart;
pub mod rpc;
pub mod settings;

pub use peer::{Peers, REMOVED_FROM_POOL};
pub use raft_client::{ANY, Client, RefusalReason};
pub use raft_server::Server;
