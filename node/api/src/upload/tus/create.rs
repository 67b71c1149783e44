//! `POST`: creates an upload, a partial upload, or a file from partial uploads.

use api_types::upload::resume::Resume;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use catalog::access::caller::Caller;
use coordinator::raft;
use node_ingest::upload::shape::Shape;
use node_ingest::upload::{Begin, Handle};
use protocol::id::{ProjectId, UploadId};
use protocol::upload::{ChunkHash, FileKey};

use super::handlers;
use super::head_and_patch::{self, DataHeaders};
use super::headers::{self, Creation, Metadata};
use super::problem::Error;
use crate::access::permissions::Access;

/// Chooses the project if the metadata names none. Only a new upload is refused for that.
type ChooseProject =
    fn(&Access, &raft::Handle, Option<ProjectId>) -> Result<ProjectId, crate::Error>;

/// The file name to use if the client sends none.
const NAMELESS: &str = "upload";

pub(super) async fn create(
    handle: &Handle,
    path: &str,
    request: Request,
) -> Result<Response, Error> {
    let metadata = Metadata::parse(request.headers())?;
    let caller = caller(handle, &metadata, &request, Access::upload_project)?;
    create_in(handle, caller, path, metadata, request).await
}

/// The request's caller, scoped to the project named in the upload's metadata.
pub(super) fn caller(
    handle: &Handle,
    metadata: &Metadata,
    request: &Request,
    choose: ChooseProject,
) -> Result<Caller, Error> {
    let project = project(handle, metadata, request, choose).map_err(Error::Project)?;
    let caller: Option<&Caller> = request.extensions().get();
    let caller = caller.ok_or_else(|| Error::Project(crate::Error::forbidden()))?;
    Ok(caller.in_project(handle.catalogue().node(), project))
}

/// Resolves the project named in the metadata, by id or name. A pack has its sequence's project.
fn project(
    handle: &Handle,
    metadata: &Metadata,
    request: &Request,
    choose: ChooseProject,
) -> Result<ProjectId, crate::Error> {
    let access = request
        .extensions()
        .get::<Access>()
        .cloned()
        .unwrap_or_default();
    let catalogue = handle.catalogue();
    if let Ok(Some(sequence)) = metadata.sequence()
        && let Some(project) = catalogue.read(|all| Some(all.video(sequence)?.project))
    {
        return access.project(catalogue, Some(project));
    }
    let requested = metadata.project().map(|text| {
        let named = catalogue.read(|all| all.project_called(text).map(|project| project.id));
        let id = text.parse().ok().or(named);
        id.ok_or_else(|| crate::Error::project_not_found(text))
    });
    choose(&access, catalogue, requested.transpose()?)
}

pub(super) async fn create_in(
    handle: &Handle,
    caller: Caller,
    path: &str,
    metadata: Metadata,
    request: Request,
) -> Result<Response, Error> {
    let creation = headers::creation(request.headers())?;
    let begin = Begin {
        filename: metadata.filename().unwrap_or(NAMELESS),
        metadata: metadata.raw.clone(),
        owner: handlers::owner(&request),
        location: metadata.location(),
        sequence: metadata.sequence()?,
        intake: metadata.intake()?,
        ..Begin::default()
    };
    let (length, is_part) = match creation {
        Creation::Final(parts) => return join(handle, caller, path, begin, parts).await,
        Creation::Upload { length, is_part } => (length, is_part),
    };
    let is_measured = length.is_some();
    let shape = match (is_part, is_measured) {
        (true, _) => Shape::Part {
            is_measured,
            joined: None,
        },
        (false, true) => Shape::Whole,
        (false, false) => Shape::Unmeasured,
    };
    let begin = Begin {
        size_bytes: length.unwrap_or_default(),
        shape,
        ..begin
    };
    // Validate everything before creating the upload.
    let piece = headers::is_chunk(request.headers())
        .then(|| DataHeaders::read(request.headers(), 0))
        .transpose()?;
    let opened = match metadata.resume()?.filter(|_| is_measured && !is_part) {
        Some(resume) => Box::pin(handle.begin_for(caller, with_key(begin, &resume), true)).await?,
        None => handle.begin(caller, begin).await?,
    };
    let mut response = StatusCode::CREATED.into_response();
    if let Some(piece) = piece {
        head_and_patch::receive(handle, &opened, piece, request, response.headers_mut()).await?;
    }
    let answer = response.headers_mut();
    locate(path, opened.live.upload(), answer)?;
    head_and_patch::add_upload_headers(handle, &opened, answer);
    Ok(response)
}

/// Makes `begin` find an earlier upload, and move it to this node.
fn with_key<'a>(mut begin: Begin<'a>, resume: &Resume) -> Begin<'a> {
    if let Some(location) = &mut begin.location {
        location.expected = resume.blake3;
    }
    Begin {
        key: Some(FileKey::from_bytes(*resume.key.as_bytes())),
        first: resume
            .first_chunk
            .map(|it| ChunkHash::from_bytes(*it.as_bytes())),
        is_fresh: resume.is_fresh,
        is_here: true,
        ..begin
    }
}

/// Concatenates partial uploads. Responds only once the file is complete, because the client needs
/// the video's id.
async fn join(
    handle: &Handle,
    caller: Caller,
    path: &str,
    begin: Begin<'_>,
    parts: Vec<UploadId>,
) -> Result<Response, Error> {
    let live = handle.begin_joined(caller, begin, parts).await?;
    handle.join(&live).await?;
    handle.wait_for_copies(live.video()).await;
    let mut response = StatusCode::CREATED.into_response();
    let answer = response.headers_mut();
    locate(path, live.upload(), answer)?;
    head_and_patch::video(handle, live.upload(), live.video(), answer);
    Ok(response)
}

/// Sets `Location` to a path without a host, because the node does not know which address the
/// client uses.
fn locate(path: &str, upload: UploadId, answer: &mut HeaderMap) -> Result<(), Error> {
    let location = format!("{}/{upload}", path.trim_end_matches('/'));
    let location = HeaderValue::try_from(location).map_err(|_| Error::NoUpload(path.to_owned()))?;
    answer.insert(header::LOCATION, location);
    Ok(())
}
