//! Serves `/api/v1/cards/match`: identifies the card of a folder before it is uploaded.

use api_types::problem::Problem;
use axum::extract::State;
use node_base::card_manifest::{CardManifest, CardMatch};
use node_ingest::upload::card_identity::{
    CardHistory, Incoming, Matcher, accepts_empty_file, stored_id,
};
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::upload::card::{CardLocation, FILES_MAX};

use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;

/// Maximum request body size: enough for a full card with the longest paths.
pub(crate) const MANIFEST_MAX_BYTES: usize = 12 << 20;

/// Identify the card of a folder
///
/// Returns the card key under which to upload the folder's files. An existing card's key is
/// returned if that card has the same name, shares a recording with the folder, and has no
/// different recording at any of the folder's paths. This request changes nothing.
#[utoipa::path(post, path = "/api/v1/cards/match", tag = "cards", request_body = CardManifest,
    responses((status = 200, body = CardMatch), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn match_card(
    State(api): State<Api>,
    access: Access,
    Json(manifest): Json<CardManifest>,
) -> Result<Json<CardMatch>, Error> {
    let project = access.upload_project(&api.catalog, manifest.project)?;
    if manifest.files.len() > FILES_MAX {
        return Err(Error::bad_query(format!(
            "A card can have at most {FILES_MAX} files."
        )));
    }
    let (matcher, history) = (matcher(&api, project), CardHistory::default());
    Ok(Json(matcher.identify(&manifest, &history).await))
}

/// Chooses the card for a stored video (or an empty file, if `video` is `None`) so that no
/// recording is overwritten. Returns the card and the file's location on it. The location is `None`
/// if nothing has to be added to the card.
pub(crate) async fn destination(
    api: &Api,
    project: ProjectId,
    video: Option<VideoId>,
    location: CardLocation,
) -> (CardId, Option<CardLocation>) {
    let stored = |card| api.catalog.read(|all| stored_id(all, card, project));
    let requested = stored(location.card);
    let location = if let Some(video) = api.catalog.read(|all| all.video(video?).cloned()) {
        let file = Incoming {
            video: Some(video.id),
            size_bytes: video.size_bytes,
            blob: video.blob,
            first_chunk: None,
        };
        matcher(api, project).destination(location, file).await
    } else {
        let applies = api.catalog.read(|all| {
            if location.expected.is_none() {
                return accepts_empty_file(all, requested, &location.path);
            }
            // The client reports that an empty file now has content.
            let empty = all.card(requested).map(|card| &card.empty);
            empty.is_some_and(|empty| empty.contains(&location.path))
        });
        applies.then_some(location)
    };
    location.map_or((requested, None), |location| {
        let card = stored(location.card);
        (card, Some(CardLocation { card, ..location }))
    })
}

pub(super) fn matcher(api: &Api, project: ProjectId) -> Matcher<'_> {
    Matcher {
        catalog: &api.catalog,
        blobs: &api.blobs,
        remote: Some(&api.originals),
        project,
    }
}
