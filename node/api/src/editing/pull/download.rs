//! Serves `/api/v1/pulls/files/{id}`: a pulled movie, put together while it is downloaded.

use std::sync::Arc;

use api_types::problem::Problem;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::render::generation::Stage;
use protocol::id::GenerationId;

use crate::access::permissions::Access;
use crate::editing::file::RenderedFile;
use crate::error::Error;
use crate::server::extract::Id;
use crate::state::Api;

/// Download a pulled movie
///
/// Take the URL from the `downloads` of a pull. Like an original, the file needs the permission to
/// download originals, and its download is recorded in the audit log.
#[utoipa::path(get, path = "/api/v1/pulls/files/{id}", tag = "clips", operation_id = "download_pulled_file",
    params(("id" = String, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content(("video/quicktime"), ("video/mp4"), ("application/octet-stream"))),
        (status = 206, content(("video/quicktime"), ("video/mp4"), ("application/octet-stream"))),
        (status = 404, body = Problem, description = "The file has expired or was lost, or its original has changed"),
        (status = 409, body = Problem, description = "The original is only in a cold archive"),
        (status = 416, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<GenerationId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (generation, stem) = api.catalog.read(|catalog| {
        let found = catalog.current_pulled_file(id).and_then(|generation| {
            let video = catalog.video(generation.video)?;
            let is_there = generation.stage == Stage::Published && access.0.sees(video.project);
            is_there.then(|| (Arc::clone(generation), video.stem()))
        });
        let (generation, stem) = found.ok_or_else(Error::pulled_file_not_found)?;
        access.check(catalog, Permission::DownloadOriginal, generation.video)?;
        Ok::<_, Error>((generation, stem))
    })?;

    let file = match RenderedFile::open(&api, &generation).await {
        Err(error) if error.code() == "object_not_found" => Err(Error::pulled_file_not_found()),
        opened => opened,
    }?;
    api.transient.uses.add([file.video]);
    file.download(&api, caller, &stem, &headers).await
}
