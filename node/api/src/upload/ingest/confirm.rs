//! Serves `/api/v1/ingest/confirm`: checks that a sequence has all frames of a card's shot.

use api_types::problem::Problem;
use api_types::upload::ingest::ConfirmShot;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use node_ingest::sequence::stored_sequence;
use node_ingest::upload::card_identity::stored_id;
use node_ingest::upload::offline::add_to_manifest;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;
use crate::upload::card::{card_of_key, from_upload_error};

/// Confirm that a shot of an uploaded folder is stored
///
/// Compares the frames with the sequence. The folder's card is not safe to erase until this has
/// succeeded for each shot that `needs_confirmation`.
#[utoipa::path(post, path = "/api/v1/ingest/confirm", tag = "uploads", request_body = ConfirmShot,
    responses(
        (status = 204),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The sequence lacks a frame of the folder"),
        (status = 503, body = Problem, description = "The frames are still being indexed; try again")))]
pub(crate) async fn confirm_shot(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<ConfirmShot>,
) -> Result<StatusCode, Error> {
    let project = access.project(&api.catalog, Some(request.project))?;
    let card = card_of_key(&request.card)?;
    let ConfirmShot {
        path,
        video,
        frames,
        ..
    } = request;

    // The packs may have gone to another node.
    api.catalog.linearize().await?;
    api.catalog
        .read(|all| access.check(all, Permission::Edit, video))?;
    let stored = Box::pin(stored_sequence(&api.originals, video, true)).await;
    let stored = stored.ok_or_else(|| Error::video_not_found(video))?;
    if stored.is_pending {
        let detail = "The frames are still being indexed. Try again in a moment.";
        return Err(Error::unavailable("busy", detail));
    }

    let card = api.catalog.read(|all| stored_id(all, card, project));
    let stored_bytes = stored
        .packed_bytes(&frames)
        .filter(|size_bytes| *size_bytes > 0);
    let mut entry = api
        .catalog
        .read(|all| all.manifest_entry(card, &path).cloned())
        .filter(|entry| entry.pattern().is_some() && Some(entry.size_bytes) == stored_bytes)
        .ok_or_else(|| {
            Error::frames_not_stored(format!(
                "Not all frames of {path} are stored, so its folder isn't safe to erase. Upload the folder again."
            ))
        })?;

    entry.sequence = Some(video);
    entry.revision = Some(stored.revision);
    let caller = caller.in_project(api.catalog.node(), project);
    let added = add_to_manifest(&api.catalog, caller, card, vec![entry]).await;
    added.map_err(from_upload_error)?;
    Ok(StatusCode::NO_CONTENT)
}
