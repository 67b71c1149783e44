//! Creates the services of each subject, and registers them in their start order.

pub(super) mod api;
pub(super) mod cluster;
pub(super) mod core;
pub(super) mod ingest;
pub(super) mod notify;
pub(super) mod publish;
pub(super) mod render;
pub(super) mod storage;

use tokio::sync::watch;

/// The warnings of a service, as sentences for an operator.
type Warnings = watch::Receiver<Vec<String>>;
