//! Serves `/api/v1/cards/manifest`: records which files a card must have.

use api_types::problem::Problem;
use api_types::upload::card::ExpectedFiles;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::upload::manifest::ManifestEntry;
use node_ingest::upload::card_identity::{file_at, stored_id};
use node_ingest::upload::offline::add_to_manifest;
use protocol::time::Timestamp;

use super::card::{card_of_key, from_upload_error};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;

/// Add files to a card's manifest
///
/// Send the listing of a folder before its files. The card is not safe to erase until it has every
/// listed file. Entries replace those with the same path, and all others stay. Stored files that
/// you can't edit are ignored.
#[utoipa::path(post, path = "/api/v1/cards/manifest", tag = "cards", request_body = ExpectedFiles,
    responses((status = 204), (status = 400, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn extend_manifest(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<ExpectedFiles>,
) -> Result<StatusCode, Error> {
    let project = access.upload_project(&api.catalog, request.project)?;
    let card = card_of_key(&request.key)?;
    let card = api.catalog.read(|all| stored_id(all, card, project));

    let files = request.files.into_iter().map(|file| ManifestEntry {
        path: file.path,
        size_bytes: file.size_bytes,
        hash: file.blake3,
        modified_at: file.modified_ms.map(Timestamp::from_millis),
        ..Default::default()
    });
    let folders = request.empty_folders.into_iter().map(|path| ManifestEntry {
        path,
        is_folder: true,
        ..Default::default()
    });
    let mut entries: Vec<ManifestEntry> = folders.chain(files).collect();
    api.catalog.read(|all| {
        entries.retain(|entry| {
            let stored = file_at(all, card, &entry.path);
            stored.is_none_or(|file| access.check(all, Permission::Edit, file.id).is_ok())
        });
    });

    let caller = caller.in_project(api.catalog.node(), project);
    let added = add_to_manifest(&api.catalog, caller, card, entries).await;
    added.map_err(from_upload_error)?;
    Ok(StatusCode::NO_CONTENT)
}
