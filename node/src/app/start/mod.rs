//! Creates the node's services, one submodule per area, and registers them in start order.

pub(super) mod api;
pub(super) mod backups;
pub(super) mod cluster;
pub(super) mod core;
mod https;
pub(super) mod ingest;
mod migration;
pub(super) mod notify;
pub(super) mod publish;
pub(super) mod render;
pub(super) mod storage;
pub(super) mod sync;

use tokio::sync::watch;

/// The warnings of a service, as sentences for an operator.
type Warnings = watch::Receiver<Vec<String>>;
