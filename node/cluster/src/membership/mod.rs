//! How nodes and pool workers join the cluster and leave it.

pub mod config_file;
pub mod exclusion;
pub mod join;
pub mod members;
pub mod pool_join;
pub mod secret_join;
