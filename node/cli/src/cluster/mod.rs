//! Nodes, membership and cluster-wide settings.

pub(crate) mod address;
pub mod findings;
pub mod nodes;
pub(crate) mod pools;
pub(crate) mod sites;
pub(crate) mod status;
