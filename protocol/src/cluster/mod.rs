//! Pure: nodes, membership and cluster-wide settings.

pub mod alert;
pub mod alpn;
pub mod bandwidth;
pub mod ca;
pub mod check;
pub mod join;
pub mod node_status;
pub mod raft;
pub mod rendition;
pub mod result;
pub mod throughput;
