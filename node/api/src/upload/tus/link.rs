//! The part of tus that guests of an upload link can use: create, resume and cancel a plain upload.
//!
//! Guests can't list or read uploads, and responses say nothing about the project or the cluster.

use axum::extract::{Path, Request, State};
use axum::http::{HeaderName, header};
use axum::response::Response;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::upload::link::link_account;
use node_ingest::upload::{self, Handle};

use super::headers::{self, Creation, Metadata, UPLOAD_EXPIRES, UPLOAD_LENGTH, UPLOAD_OFFSET};
use super::problem::Error;
use super::{create, handlers};
use crate::access::authenticate::Owner;
use crate::upload::link::open_link;

/// The tus extensions that upload links support.
pub(super) const EXTENSIONS: &str =
    "creation,creation-with-upload,termination,expiration,checksum,checksum-trailer";

const RESPONSE_HEADERS: [HeaderName; 4] = [
    header::LOCATION,
    UPLOAD_OFFSET,
    UPLOAD_LENGTH,
    UPLOAD_EXPIRES,
];

pub(super) async fn create(
    State(handle): State<Handle>,
    Path(link): Path<String>,
    mut request: Request,
) -> Result<Response, Error> {
    let caller = authenticate(&handle, &link, &mut request)?;
    // Other kinds of upload take up disk space before they count against the link's limit.
    let Creation::Upload {
        length: Some(_),
        is_part: false,
    } = headers::creation(request.headers())?
    else {
        let problem = "an upload link accepts only whole files of a known size".to_owned();
        return Err(upload::Error::Invalid(problem).into());
    };
    let metadata = Metadata::parse(request.headers())?.filename_only();
    let path = format!("/upload/{link}/uploads");
    redact(create::create_in(&handle, caller, &path, metadata, request).await)
}

pub(super) async fn resume(
    State(handle): State<Handle>,
    Path((link, upload)): Path<(String, String)>,
    mut request: Request,
) -> Result<Response, Error> {
    authenticate(&handle, &link, &mut request)?;
    request.headers_mut().remove(UPLOAD_LENGTH);
    // Ignore a method override, with which a guest could read the upload.
    let method = request.method().clone();
    redact(handlers::dispatch(&handle, method, upload, "", request).await)
}

/// Makes the link the owner of the request, even if the browser is signed in.
fn authenticate(handle: &Handle, link: &str, request: &mut Request) -> Result<Caller, Error> {
    let link = open_link(handle.catalogue(), link);
    let link = link.ok_or_else(|| Error::Project(crate::Error::link_not_found()))?;
    let account = link_account(link.id);
    request.extensions_mut().insert(Owner(account));
    Ok(Caller::Client(Actor {
        who: Principal::Account(account),
        project: link.project,
    }))
}

fn redact(result: Result<Response, Error>) -> Result<Response, Error> {
    use upload::Error::{ChecksumMismatch, Empty, Name, NotFound, Offset, TooLarge, TooMuch};

    let mut response = result.map_err(|error| match error {
        Error::Upload(
            ChecksumMismatch
            | Empty
            | Name(_)
            | NotFound(_)
            | Offset { .. }
            | TooLarge { .. }
            | TooMuch { .. },
        ) => error,
        Error::Upload(error) => Error::Redacted(error),
        _ => error,
    })?;
    let mut all = std::mem::take(response.headers_mut());
    for name in RESPONSE_HEADERS {
        if let Some(value) = all.remove(&name) {
            response.headers_mut().insert(name, value);
        }
    }
    Ok(response)
}
