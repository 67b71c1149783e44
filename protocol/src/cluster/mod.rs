//! Pure: nodes, membership and cluster-wide settings.

pub mod alert;
pub mod alpn;
pub mod bandwidth;
pub mod ca;
pub mod check;
pub mod config_file;
pub mod join;
pub mod node_status;
pub mod origin;
pub mod origin_peer;
pub mod raft;
pub mod readiness;
pub mod refusal;
pub mod rendezvous;
pub mod rendition;
pub mod result;
pub mod settings;
pub mod site;
pub mod throughput;

/// Maximum length in bytes of the name, site or version of a node, or of an encoder name.
pub const NAME_MAX_BYTES: usize = 64;
