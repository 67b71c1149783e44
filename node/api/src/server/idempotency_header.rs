//! Implements the `Idempotency-Key` and `Reelmesh-Consistency` headers.
//!
//! `Idempotency-Key` makes a retried change take effect once, whichever nodes it is sent to.
//! `Reelmesh-Consistency` selects how fresh the data of a read must be.

use std::time::Duration;

use axum::Extension;
use axum::body::{Body, Bytes, HttpBody as _, to_bytes};
use axum::extract::{FromRequest as _, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use coordinator::raft::{Handle, idempotency};
use protocol::id::BlobHash;
use uuid::Uuid;

use crate::access::authenticate::Owner;
use crate::error::Error;

const KEY: &str = "idempotency-key";
const CONSISTENCY: &str = "reelmesh-consistency";
/// Maximum key length in bytes.
const KEY_MAX: usize = 255;

/// Marks a request that has already been applied. A handler needs it if its own change makes its
/// checks fail, as an item that was restored is no longer in the trash.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Repeated;

/// Middleware: applies a change with an `Idempotency-Key` at most once.
pub(crate) async fn once(
    Extension(catalog): Extension<Handle>,
    request: Request,
    next: Next,
) -> Response {
    if !request.headers().contains_key(KEY) {
        return next.run(request).await;
    }
    match serve(catalog, request, next).await {
        Ok(response) => response,
        Err(error) => error.into_response(),
    }
}

async fn serve(catalog: Handle, request: Request, next: Next) -> Result<Response, Error> {
    let given = key(request.headers())?;
    let owner = request.extensions().get::<Owner>();
    let mut hasher = blake3::Hasher::new_derive_key("reelmesh 2026 idempotency key v1");
    if let Some(Owner(token)) = owner {
        hasher.update(token.as_bytes());
    }
    hasher.update(given.as_bytes());
    let key = BlobHash::from(hasher.finalize());

    let (parts, body) = request.into_parts();
    // The extractor applies the body limit of the route.
    let body = Bytes::from_request(Request::from_parts(parts.clone(), body), &())
        .await
        .map_err(|rejection| Error::bad_body(rejection.status(), rejection.body_text()))?;
    // Leave out the host, which HTTP/2 includes in the URI, because a retry may go to another node.
    let target = parts.uri.path_and_query();
    let target = target.map_or("", |target| target.as_str());
    let mut hasher = blake3::Hasher::new();
    for part in [parts.method.as_str().as_bytes(), target.as_bytes(), &body] {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    let fingerprint = BlobHash::from(hasher.finalize());
    let removes = parts.method == Method::DELETE;
    let was_done = || {
        catalog.read(|all| {
            all.stored_replies(&key)
                .is_some_and(|stored| stored.request == fingerprint)
        })
    };
    let mut request = Request::from_parts(parts, Body::from(body));
    if was_done() {
        request.extensions_mut().insert(Repeated);
    }
    let response = idempotency::served(key, fingerprint, next.run(request)).await;
    // A repeated DELETE finds nothing, but its first attempt succeeded.
    if removes && response.status() == StatusCode::NOT_FOUND && was_done() {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    Ok(response)
}

fn key(headers: &HeaderMap) -> Result<&str, Error> {
    let mut values = headers.get_all(KEY).iter();
    let value = values.next().and_then(|value| value.to_str().ok());
    match (value, values.next()) {
        (Some(value), None) if (1..=KEY_MAX).contains(&value.len()) => Ok(value),
        _ => Err(Error::bad_request(
            "bad_idempotency_key",
            format!(
                "Idempotency-Key must be a single header of 1 to {KEY_MAX} printable characters."
            ),
        )),
    }
}

/// Middleware: for a linearizable read, waits until this node's catalogue has every previously
/// acknowledged change. Other reads can be slightly stale, but still find every object that exists.
pub(crate) async fn consistent(
    State(catalog): State<Handle>,
    request: Request,
    next: Next,
) -> Response {
    let requested = request.headers().get(CONSISTENCY);
    match requested.map(HeaderValue::as_bytes) {
        None | Some(b"local") => found(&catalog, request, next).await,
        Some(b"linearizable") => match catalog.linearize().await {
            Ok(()) => next.run(request).await,
            Err(error) => Error::from(error).into_response(),
        },
        Some(_) => {
            let detail = "Reelmesh-Consistency must be \"linearizable\" or \"local\".";
            Error::bad_request("bad_consistency", detail).into_response()
        }
    }
}

/// Middleware: turns a 404 into 410 if the request's change was committed, because 404 would imply
/// that nothing happened. In debug builds, it also checks that the request commits only once.
pub(crate) async fn own_write(
    State(is_in_steps): State<bool>,
    request: Request,
    next: Next,
) -> Response {
    let (response, commits) = idempotency::count_commits(next.run(request)).await;
    debug_assert!(
        is_in_steps || commits <= 1,
        "a request must be atomic: use `propose_all`, `side_step` or `Idempotency::Steps`"
    );
    if commits > 0 && response.status() == StatusCode::NOT_FOUND {
        return Error::gone().into_response();
    }
    response
}

/// Maximum size of a request body that is buffered for a retry.
const KEPT_MAX_BYTES: u64 = 64 << 10;
/// Time limit for catching up with the leader before a retry.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

/// Runs a request, and on a 404 catches up with the leader and retries it. The object may have just
/// been created through another node.
async fn found(catalog: &Handle, request: Request, next: Next) -> Response {
    if request
        .body()
        .size_hint()
        .upper()
        .is_none_or(|size| size > KEPT_MAX_BYTES)
    {
        return next.run(request).await;
    }
    let (parts, body) = request.into_parts();
    let Ok(body) = to_bytes(body, usize::MAX).await else {
        let detail = "The request ended before its body was complete.";
        return Error::bad_request("bad_body", detail).into_response();
    };
    let request = || Request::from_parts(parts.clone(), body.clone().into());
    let before = *catalog.changes().borrow();
    let response = next.clone().run(request()).await;
    if response.status() != StatusCode::NOT_FOUND {
        return response;
    }
    let caught_up = tokio::time::timeout(CATCH_UP_WITHIN, catalog.linearize()).await;
    match caught_up {
        Ok(Ok(())) if *catalog.changes().borrow() == before => response,
        Ok(Ok(())) => next.run(request()).await,
        _ if !catalog.is_catching_up() => response,
        _ => Error::unavailable(
            "starting",
            "This node has just started and is still catching up with the cluster. Try again in a moment, or use another node.",
        )
        .into_response(),
    }
}

/// Generates the id of a new object. A retry with the same idempotency key gets the same id.
pub(crate) fn new_id() -> Uuid {
    idempotency::id_bytes().map_or_else(Uuid::now_v7, |bytes| {
        uuid::Builder::from_custom_bytes(bytes).into_uuid()
    })
}
