//! Reads a large request body into one buffer.
//!
//! axum's extractors keep all chunks and then copy them, which needs twice the memory.

use axum::body::{Body, HttpBody as _};
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use futures::{TryStreamExt as _, stream};

/// Smaller bodies are left as they are.
pub(crate) const MIN_BYTES: usize = 8 << 20;

/// Middleware: joins the chunks of a body of known size. Nothing is read until the handler reads it.
pub(crate) async fn join(State(max_bytes): State<usize>, request: Request, next: Next) -> Response {
    let size_bytes = request
        .body()
        .size_hint()
        .exact()
        .and_then(|size| usize::try_from(size).ok())
        .filter(|size| (MIN_BYTES..=max_bytes).contains(size));
    let request = request.map(|body| match size_bytes {
        Some(size_bytes) => Body::from_stream(stream::once(read(body, size_bytes))),
        None => body,
    });
    next.run(request).await
}

async fn read(body: Body, size_bytes: usize) -> Result<Vec<u8>, axum::Error> {
    let mut bytes = Vec::with_capacity(size_bytes);
    let mut chunks = body.into_data_stream();
    while let Some(chunk) = chunks.try_next().await? {
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}
