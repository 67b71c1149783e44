//! The tus request handlers, and the headers that all tus responses share.

use axum::Router;
use axum::extract::{MatchedPath, Path, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use node_ingest::upload::{self, Handle};
use protocol::id::{BlobHash, UploadId};

use super::headers::{
    self, TUS_CHECKSUM_ALGORITHM, TUS_EXTENSION, TUS_MAX_SIZE, TUS_RESUMABLE, TUS_VERSION,
};
use super::problem::Error;
use super::{create, head_and_patch, link, terminated, unfinished};
use crate::access::authenticate::Owner;
use crate::route;

/// How long browsers may cache the result of a preflight, in seconds.
const PREFLIGHT_AGE: HeaderValue = HeaderValue::from_static("86400");

/// Entry in `cors_origins` that allows every web origin.
const ANY_ORIGIN: &str = "*";

/// The routes for uploads.
pub fn router(handle: Handle) -> Router {
    route::router(super::routes(), "")
        .layer(middleware::from_fn_with_state(
            handle.clone(),
            tus_middleware,
        ))
        .with_state(handle)
}

/// Middleware: checks the protocol version, and adds the headers that every response needs.
async fn tus_middleware(State(handle): State<Handle>, request: Request, next: Next) -> Response {
    let origin = request.headers().get(header::ORIGIN).cloned();
    let method = headers::effective_method(request.method(), request.headers());
    let mut response = if method == Method::OPTIONS {
        let is_link = request.uri().path().starts_with("/upload/");
        options(
            &handle,
            if is_link {
                link::EXTENSIONS
            } else {
                headers::EXTENSIONS
            },
        )
    } else if method == Method::GET || headers::is_version_supported(request.headers()) {
        next.run(request).await
    } else {
        Error::Version.into_response()
    };
    let answer = response.headers_mut();
    answer.insert(TUS_RESUMABLE, HeaderValue::from_static(headers::VERSION));
    answer.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    allow_origin(&handle, origin, answer);
    response
}

/// Adds CORS headers (WHATWG Fetch, 3.2) for the configured origins only. Otherwise any website
/// could fill this node's disk.
fn allow_origin(handle: &Handle, origin: Option<HeaderValue>, answer: &mut HeaderMap) {
    answer.insert(
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static(headers::EXPOSED),
    );
    let allowed = &handle.options().cors_origins;
    if allowed.is_empty() {
        return;
    }
    answer.append(header::VARY, HeaderValue::from_static("Origin"));
    let Some(origin) = origin else { return };
    if !allowed
        .iter()
        .any(|name| name == ANY_ORIGIN || origin == name.as_bytes())
    {
        return;
    }
    answer.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    for (name, value) in [
        (
            header::ACCESS_CONTROL_ALLOW_METHODS,
            "DELETE, GET, HEAD, OPTIONS, PATCH, POST, PUT",
        ),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, headers::ALLOWED),
    ] {
        answer.insert(name, HeaderValue::from_static(value));
    }
    answer.insert(header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_AGE);
}

fn options(handle: &Handle, extensions: &'static str) -> Response {
    let mut response = StatusCode::NO_CONTENT.into_response();
    let answer = response.headers_mut();
    answer.insert(TUS_VERSION, HeaderValue::from_static(headers::VERSION));
    answer.insert(TUS_EXTENSION, HeaderValue::from_static(extensions));
    answer.insert(TUS_MAX_SIZE, HeaderValue::from(handle.size_max_bytes()));
    let names = headers::CHECKSUMS.map(|(name, _)| name).join(",");
    if let Ok(names) = HeaderValue::try_from(names) {
        answer.insert(TUS_CHECKSUM_ALGORITHM, names);
    }
    response
}

pub(super) async fn collection(
    State(handle): State<Handle>,
    path: MatchedPath,
    request: Request,
) -> Result<Response, Error> {
    match headers::effective_method(request.method(), request.headers()) {
        Method::POST => create::create(&handle, path.as_str(), request).await,
        Method::GET => Ok(unfinished::list(&handle, path.as_str(), &request)),
        _ => Err(Error::Method),
    }
}

pub(super) async fn one(
    State(handle): State<Handle>,
    Path(upload): Path<String>,
    path: MatchedPath,
    request: Request,
) -> Result<Response, Error> {
    let method = headers::effective_method(request.method(), request.headers());
    dispatch(&handle, method, upload, base(path.as_str()), request).await
}

/// Handles a request for one upload of the collection at `base`.
pub(super) async fn dispatch(
    handle: &Handle,
    method: Method,
    upload: String,
    base: &str,
    request: Request,
) -> Result<Response, Error> {
    let upload = visible_upload(handle, &method, upload, owner(&request)).await?;
    match method {
        Method::HEAD => head_and_patch::head(handle, base, upload).await,
        Method::PATCH => head_and_patch::patch(handle, upload, request).await,
        Method::DELETE => {
            if handle.terminate_offline(upload).await? {
                return Ok(StatusCode::NO_CONTENT.into_response());
            }
            let is_finished = terminated::terminate_finished(handle.catalogue(), upload)
                .await
                .map_err(upload::Error::from)?;
            match handle.abort(upload).await {
                // The upload was completed on another node.
                Err(upload::Error::NotFound(_)) if is_finished => {}
                ended => ended?,
            }
            Ok(StatusCode::NO_CONTENT.into_response())
        }
        Method::GET => unfinished::bytes(handle, upload, request.headers()),
        _ => Err(Error::Method),
    }
}

pub(super) async fn chunk(
    State(handle): State<Handle>,
    Path((upload, chunk)): Path<(String, u32)>,
    request: Request,
) -> Result<Response, Error> {
    let upload = visible_upload(&handle, &Method::PUT, upload, owner(&request)).await?;
    match *request.method() {
        Method::PUT => head_and_patch::put_chunk(&handle, upload, chunk, request).await,
        _ => Err(Error::Method),
    }
}

/// Parses an upload id and checks that the upload is visible to the client.
async fn visible_upload(
    handle: &Handle,
    method: &Method,
    upload: String,
    owner: Option<BlobHash>,
) -> Result<UploadId, Error> {
    let upload: UploadId = upload.parse().map_err(|_| Error::NoUpload(upload))?;
    // An upload that belongs to a token is hidden from all other clients.
    let is_theirs = handle.owner_of(upload).await? == owner;
    let is_terminated = handle
        .find(upload)
        .is_ok_and(|live| live.meta().is_terminated)
        || terminated::is_terminated(handle.catalogue(), upload);
    if !is_theirs || is_terminated {
        return Err(Error::NoUpload(upload.to_string()));
    }
    // A client must upload a deleted video again, but can still terminate its old upload.
    if *method != Method::DELETE && Box::pin(handle.is_deleted(upload)).await? {
        return Err(Error::NoUpload(upload.to_string()));
    }
    Ok(upload)
}

/// The API token that the request was authenticated with.
pub(super) fn owner(request: &Request) -> Option<BlobHash> {
    request.extensions().get::<Owner>().map(|owner| owner.0)
}

/// Derives the collection's path from the route of a single upload.
fn base(pattern: &str) -> &str {
    pattern.rsplit_once('/').map_or("", |(base, _)| base)
}
