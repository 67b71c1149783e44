//! CORS middleware: lets a web UI served by another node fail over to this node's API.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::allowed_hosts::Names;
use super::middleware;

/// Seconds for which browsers may cache the result of a preflight.
const PREFLIGHT_AGE: &str = "7200";

pub(crate) async fn allow(State(names): State<Names>, request: Request, next: Next) -> Response {
    let path = request.uri().path();
    // Uploads have a CORS allow-list of their own.
    let is_shared = path.starts_with("/api/v1/") && !path.starts_with("/api/v1/uploads");
    let host = middleware::authority(&request).unwrap_or_default();
    if !is_shared || !names.is_from_other_node(request.headers(), host) {
        return next.run(request).await;
    }
    let origin = request.headers().get(header::ORIGIN).cloned();
    let is_preflight = request.method() == Method::OPTIONS;
    let mut response = if is_preflight {
        StatusCode::NO_CONTENT.into_response()
    } else {
        next.run(request).await
    };
    let headers = response.headers_mut();
    if let Some(origin) = origin {
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    }
    headers.append(header::VARY, HeaderValue::from_static("Origin"));
    headers.insert(
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static(
            "Content-Disposition, Reelmesh-Outdated, Reelmesh-Pending, Reelmesh-Remarks",
        ),
    );
    if is_preflight {
        allow_changes(headers);
    }
    response
}

fn allow_changes(headers: &mut HeaderMap) {
    for (name, value) in [
        (
            header::ACCESS_CONTROL_ALLOW_METHODS,
            "DELETE, GET, PATCH, POST, PUT",
        ),
        (
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            "Content-Type, Idempotency-Key, Reelmesh-Consistency",
        ),
        (header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_AGE),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
}
