//! The connection limit, and load shedding once it is reached.
//!
//! At the limit, health checks and metrics are still served, and other clients are asked to retry
//! later.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tower::ServiceExt as _;

use crate::error::Error;

/// Maximum concurrent connections. Each browser tab uses one, and a few more while it loads.
const CONNECTIONS_MAX: usize = 8192;
/// Extra connections above the limit, used to report the overload. Any further connections have to
/// wait.
const RESERVED: usize = 64;

/// Limits the number of open connections.
#[derive(Debug)]
pub(crate) struct ConnectionLimiter {
    all: Arc<Semaphore>,
    reserved: Arc<Semaphore>,
}

/// A permit for one connection.
#[derive(Debug)]
pub(crate) struct ConnectionPermit {
    _permit: OwnedSemaphorePermit,
    /// Whether the permit comes from the reserve, in which case only health checks and metrics are
    /// served.
    pub(crate) is_reserved: bool,
}

impl ConnectionLimiter {
    pub(crate) fn new() -> Self {
        Self::with(CONNECTIONS_MAX, RESERVED)
    }

    fn with(all: usize, reserved: usize) -> Self {
        Self {
            all: Arc::new(Semaphore::new(all)),
            reserved: Arc::new(Semaphore::new(reserved)),
        }
    }

    /// Waits until a connection slot is free.
    pub(crate) async fn take(&self) -> ConnectionPermit {
        let (permit, is_reserved) = tokio::select! {
            biased;
            permit = Arc::clone(&self.all).acquire_owned() => (permit, false),
            permit = Arc::clone(&self.reserved).acquire_owned() => (permit, true),
        };
        ConnectionPermit {
            _permit: permit.expect("a semaphore that is never closed"),
            is_reserved,
        }
    }
}

/// Routes for reserved connections: serves health checks and metrics, and responds 503 to
/// everything else.
pub(crate) fn routes(all: Router) -> Router {
    Router::new().fallback(answer).with_state(all)
}

async fn answer(State(all): State<Router>, request: Request) -> Response {
    if matches!(request.uri().path(), "/healthz" | "/readyz" | "/metrics") {
        let Ok(response) = all.oneshot(request).await;
        return response;
    }
    let mut response = Error::too_many_connections().into_response();
    let close = HeaderValue::from_static("close");
    response.headers_mut().insert(header::CONNECTION, close);
    response
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::http::StatusCode;
    use axum::routing::get;
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn the_last_connections_are_reserved() {
        let connection_slots = ConnectionLimiter::with(2, 1);
        let taken = [
            connection_slots.take().await,
            connection_slots.take().await,
            connection_slots.take().await,
        ];
        let reserved = taken.each_ref().map(|slot| slot.is_reserved);
        assert_eq!(reserved, [false, false, true]);
        assert!(connection_slots.take().now_or_never().is_none(), "it waits");
        drop(taken);
        assert!(!connection_slots.take().await.is_reserved);
    }

    #[tokio::test]
    async fn only_health_checks_are_answered() {
        let all = Router::new()
            .route("/healthz", get(async || "fine"))
            .route("/", get(async || "a page"));
        let routes = routes(all);
        for (path, status) in [
            ("/healthz", StatusCode::OK),
            ("/", StatusCode::SERVICE_UNAVAILABLE),
        ] {
            let request = Request::builder().uri(path).body(Body::empty()).unwrap();
            let response = routes.clone().oneshot(request).await.unwrap();
            assert_eq!(response.status(), status, "{path}");
            let is_closed = response.headers().contains_key(header::CONNECTION);
            assert_eq!(is_closed, status != StatusCode::OK);
        }
    }
}
