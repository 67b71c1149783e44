//! Serves `/api/v1/ingest`: plans the upload of a listing, and prepares its card.

pub(crate) mod confirm;
mod library;
mod record;

use std::collections::BTreeSet;
use std::time::Duration;

use api_types::problem::Problem;
use api_types::upload::ingest::{IngestListing, IngestPlan, IngestRequest};
use axum::extract::State;
use catalog::access::caller::Caller;
use ingest_plan::{Draft, Mode};
use node_base::runtime::blocking;
use protocol::id::ProjectId;
use protocol::upload::IntakeError;
use tracing::debug;

use self::library::ProjectLibrary;
use crate::access::permissions::Access;
use crate::cluster::connection;
use crate::error::{Error, sentence};
use crate::server::extract::Json;
use crate::state::Api;

/// Time limit for catching up with the leader. Uploads must also work when an outage has just begun.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

/// Plan an upload
///
/// Returns the card and the image sequences of a listing, and for each file whether to send it.
/// Until the plan `is_final`, add the samples and hashes that it asks for, and repeat the request.
/// This request changes nothing.
#[utoipa::path(post, path = "/api/v1/ingest/plan", tag = "uploads", request_body = IngestRequest,
    responses((status = 200, body = IngestPlan), (status = 404, body = Problem), (status = 409, body = Problem), (status = 413, body = Problem), (status = 422, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn plan_ingest(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<IngestRequest>,
) -> Result<Json<IngestPlan>, Error> {
    let planned = Box::pin(plan(&api, caller, &access, request)).await?;
    Ok(Json(planned.draft.plan))
}

/// Plan an upload and prepare its card
///
/// Works like `POST /api/v1/ingest/plan`. It also records the card's manifest, file count and empty
/// files, and the card paths and source folders of the files that are already stored. Send the other
/// files once this request has returned a final plan.
#[utoipa::path(post, path = "/api/v1/ingest/prepare", tag = "uploads", request_body = IngestRequest,
    responses((status = 200, body = IngestPlan), (status = 404, body = Problem), (status = 409, body = Problem), (status = 413, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn prepare_ingest(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<IngestRequest>,
) -> Result<Json<IngestPlan>, Error> {
    let mut planned = Box::pin(plan(&api, caller, &access, request)).await?;

    let caller = caller.in_project(api.catalog.node(), planned.draft.plan.project);
    Box::pin(planned.record(&api, caller, &access)).await?;
    Ok(Json(planned.draft.plan))
}

/// A completed plan, with its listing.
struct Planned {
    listing: IngestListing,
    draft: Draft,
}

async fn plan(
    api: &Api,
    caller: Caller,
    access: &Access,
    request: IngestRequest,
) -> Result<Planned, Error> {
    catch_up(api).await?;
    let project = target_project(api, access, &request)?;

    // A disconnected site can't take image sequences.
    if !api.catalog.is_disconnected() || request.options.pattern.is_some() {
        return Box::pin(compare(api, caller, access, project, request, None)).await;
    }

    let mut first = Box::pin(compare(api, caller, access, project, request.clone(), None)).await?;
    if !first.draft.plan.is_final {
        // These shots may be sent as files after all, so they must stay out of the card's manifest.
        first.draft.shots.clear();
        first.draft.plan.shots.clear();
        for file in &mut first.draft.plan.files {
            file.shot = None;
        }
        return Ok(first);
    }

    // Shots that are completely stored need no upload. The frames of the others are sent as files.
    let mut stored = BTreeSet::new();
    let mut warning = None;
    for (shot, planned) in first.draft.shots.iter().zip(&first.draft.plan.shots) {
        if shot.stored_as.is_some() {
            stored.insert(planned.path.clone());
        } else if warning.is_none() {
            warning = Some(format!(
                "The frames of {} are uploaded as separate files and won't play as one video. Image sequences can't be uploaded while this site is disconnected.",
                planned.path
            ));
        }
    }

    let mut planned = first;
    if let Some(warning) = warning {
        planned = Box::pin(compare(api, caller, access, project, request, Some(stored))).await?;
        planned.draft.plan.warnings.push(warning);
    }
    // Clients don't open a duplicate, which would fail now.
    for shot in &mut planned.draft.plan.shots {
        shot.is_duplicate = shot.video.is_some();
    }
    Ok(planned)
}

/// Compares a listing with the library. If there is a set of `shots`, other frames count as files.
async fn compare(
    api: &Api,
    caller: Caller,
    access: &Access,
    project: ProjectId,
    request: IngestRequest,
    shots: Option<BTreeSet<String>>,
) -> Result<Planned, Error> {
    let (request, draft) = blocking(move || {
        let is_wanted = |path: &str| shots.as_ref().is_none_or(|paths| paths.contains(path));
        let draft = Draft::with_shots(&request.listing, &request.options, Mode::Upload, &is_wanted);
        (request, draft)
    })
    .await;
    let mut draft = draft.map_err(|error| from_plan_error(&error))?;

    let caller = caller.in_project(api.catalog.node(), project);
    let mut library = ProjectLibrary::new(api, project, request.options.into);
    library.fetch(caller, access, &request, &draft).await;

    let listing = request.listing;
    let planned = blocking(move || {
        draft.compare(&listing, &library);
        for &shot in &library.restricted_shots {
            draft.withhold_files_beside(&listing, shot);
        }
        Planned { listing, draft }
    });
    Ok(planned.await)
}

/// An outdated replica would report deleted files as stored.
async fn catch_up(api: &Api) -> Result<(), Error> {
    if connection::is_excluded(api) {
        let detail = format!(
            "{}, so it accepts no uploads. Use another node.",
            connection::REMOVED
        );
        return Err(Error::unavailable("not_leader", detail));
    }

    let caught_up = tokio::time::timeout(CATCH_UP_WITHIN, api.catalog.linearize()).await;
    if !matches!(caught_up, Ok(Ok(()))) {
        debug!("planning an upload without the leader");
    }
    Ok(())
}

/// Checks the destination and the permission to upload into it.
fn target_project(api: &Api, access: &Access, request: &IngestRequest) -> Result<ProjectId, Error> {
    let options = &request.options;
    let mut requested = request.project;
    if let Some(folder) = options.into {
        let owner = api
            .catalog
            .read(|all| all.project_of_folder(folder))
            .filter(|owner| access.0.sees(*owner) && requested.is_none_or(|named| named == *owner))
            .ok_or_else(|| Error::folder_not_found(&folder.to_string()))?;
        requested = Some(owner);
    }
    access.upload_project(&api.catalog, requested)
}

fn from_plan_error(error: &ingest_plan::Error) -> Error {
    let detail = sentence(error);
    match error {
        ingest_plan::Error::TooManyEntries(_) | ingest_plan::Error::TooManyCardFiles(_) => {
            Error::listing_too_large(detail)
        }
        ingest_plan::Error::BadPattern(_) => Error::bad_request("bad_pattern", detail),
        ingest_plan::Error::Intake(IntakeError::Field(_) | IntakeError::FieldsTooLarge) => {
            Error::bad_request("bad_field", detail)
        }
        ingest_plan::Error::Intake(IntakeError::Source | IntakeError::Destination) => {
            Error::bad_filename(detail)
        }
    }
}
