//! Nodes, membership and cluster-wide settings.

pub(crate) mod address;
pub mod nodes;
