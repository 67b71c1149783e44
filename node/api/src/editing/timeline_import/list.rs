//! Serves `/api/v1/imports/list`: exports confirmed events, in order, as a new timeline.

use api_types::editing::timeline_import::ImportCuts;
use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use catalog::access::users::Permission;

use super::sequence;
use crate::access::permissions::Access;
use crate::editing::export::{ExportQuery, Fallback, Request};
use crate::error::Error;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Default title of the timeline.
const TITLE: &str = "Cuts";

const ONLY_CUTS: &str = "The new timeline has only cuts: it doesn't keep transitions, speed changes, the track layout or the record start.";

/// Export confirmed events as a new timeline
///
/// The timeline contains exactly these events, in this order. To convert a timeline, send the events
/// and the `frame_rate` of `POST /api/v1/imports?repeats=true&stills_and_audio=true`.
///
/// It has only cuts, and doesn't keep transitions, speed changes, the track layout or the record
/// start. The `Reelmesh-Remarks` header says so, and lists anything that the format cannot
/// represent, as percent-encoded text.
///
/// Without `media_folder`, proxies use their path in one of this node's delivery folders, in-place
/// media uses its path on external storage, and other files are referred to by name only.
#[utoipa::path(post, path = "/api/v1/imports/list", tag = "clips", params(ExportQuery),
    request_body = ImportCuts,
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn write(
    State(api): State<Api>,
    access: Access,
    Query(query): Query<ExportQuery>,
    Json(cuts): Json<ImportCuts>,
) -> Result<Response, Error> {
    let request = Request::parse(&query, Fallback::LocalPath)?.with_warning(ONLY_CUTS);

    let videos = sequence::by_video(&cuts.cuts)?;
    let mut exported = Vec::with_capacity(videos.len());
    for events in &videos {
        exported.push(api.catalog.read(|catalog| {
            access.check(catalog, Permission::Watch, events.video)?;
            sequence::exported(catalog, query.media, events, cuts.handles).map_err(Error::from)
        })?);
    }

    let layout = sequence::conformed(&exported, &cuts)?;

    let title = cuts.title.as_deref().map_or("", str::trim);
    let title = if title.is_empty() { TITLE } else { title };
    Ok(request
        .write(&api, &access, title, exported, layout)
        .await?)
}
