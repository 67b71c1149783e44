//! Converts the plain-text errors of axum's own extractors into problem documents.

use axum::body::to_bytes;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::Error;

/// Maximum number of bytes read from an error body.
const TEXT_MAX_BYTES: usize = 4 << 10;

/// Middleware: replaces an error response that is plain text or empty, and keeps its headers.
pub(crate) async fn to_problem(request: Request, next: Next) -> Response {
    let response = next.run(request).await;
    let status = response.status();
    let kind = response.headers().get(header::CONTENT_TYPE);
    let is_plain = kind.is_none_or(|kind| kind.as_bytes().starts_with(b"text/plain"));
    if status.as_u16() < 400 || !is_plain {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let text = to_bytes(body, TEXT_MAX_BYTES).await.unwrap_or_default();
    let error = error(status, &String::from_utf8_lossy(&text));
    let (problem, body) = error.into_response().into_parts();
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.extend(problem.headers);
    parts.status = problem.status;
    Response::from_parts(parts, body)
}

fn error(status: StatusCode, text: &str) -> Error {
    let detail = format!("The request is invalid: {}.", text.trim_end_matches('.'));
    match status {
        _ if status.is_server_error() => Error::internal("handle the request", &text),
        StatusCode::PAYLOAD_TOO_LARGE => {
            Error::bad_body(status, "The request body is larger than this route allows.")
        }
        // The rejections of `Path` differ from those of bodies only in their text.
        _ if text.starts_with("Invalid URL") => Error::bad_id(detail),
        _ => Error::bad_body(status, detail),
    }
}
