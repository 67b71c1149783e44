//! Nodes, membership and cluster-wide settings.

pub(crate) mod address;
pub mod nodes;
pub(crate) mod pools;
pub(crate) mod status;
