//! Tells clients the node's version, and refuses Reelmesh clients that are too old for it.

use api_types::VERSION_HEADER;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use crate::error::Error;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The major and minor version of the last release, whose clients work during a rolling upgrade.
const OLDEST_CLIENT: (u32, u32) = (0, 4);

/// Middleware for all requests to the API.
pub(crate) async fn check(request: Request, next: Next) -> Response {
    if !request.uri().path().starts_with("/api/v1/") {
        return next.run(request).await;
    }

    let mut response = if let Some(client) = outdated_client(request.headers()) {
        let detail = format!(
            "This client (version {client}) is too old for this node (version {VERSION}). Install the client of the node's version."
        );
        Error::bad_request("client_too_old", detail).into_response()
    } else {
        next.run(request).await
    };

    let version = HeaderValue::from_static(VERSION);
    response.headers_mut().insert(VERSION_HEADER, version);
    response
}

/// The version in a `User-Agent` such as `reelmesh/0.3.0`, if it is too old.
fn outdated_client(headers: &HeaderMap) -> Option<&str> {
    let agent = headers.get(header::USER_AGENT)?.to_str().ok()?;
    let version = agent.strip_prefix("reelmesh/")?.split(' ').next()?;
    let mut numbers = version.split('.').map(|number| number.parse().ok());
    let release = (numbers.next()??, numbers.next()??);

    (release < OLDEST_CLIENT).then_some(version)
}
