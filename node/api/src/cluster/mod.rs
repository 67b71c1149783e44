//! Nodes, membership and cluster-wide settings.

pub mod alerts;
pub(crate) mod backup;
pub(crate) mod ca;
pub(crate) mod connection;
pub(crate) mod format_level;
pub(crate) mod health;
pub mod load;
pub mod membership;
pub(crate) mod metrics;
pub(crate) mod node;
pub(crate) mod node_urls;
pub(crate) mod origin_move;
pub mod origin_sweep;
pub(crate) mod pool;
pub(crate) mod sites;
