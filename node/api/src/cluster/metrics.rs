//! Serves `/metrics`, adding the pools and workers, which Prometheus doesn't scrape.

use axum::extract::State;
use axum::response::Response;
use node_telemetry::metrics;

use super::{health, node, pool};
use crate::state::Api;

pub(crate) async fn prometheus(State(api): State<Api>) -> Response {
    // A partial catalogue doesn't have the other workers or the queue.
    if !api.catalog.has_no_replica() {
        metrics::farm(&pool::all(&api), &node::all(&api));
        let reports = api.live.vitals.borrow().clone();
        let usage = api.catalog.read(|catalog| catalog.usage(&reports));
        metrics::storage(&usage, api.catalog.node());
    }
    health::prometheus(&api)
}
