//! Serves `/api/v1/pulls/zip`: a whole pull as one ZIP archive, with its pull list and checksums.

use api_types::editing::pull::{LIST_NAME, NewPull};
use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use catalog::access::caller::Caller;
use serde::Deserialize;

use super::events::Cut;
use super::{Snapshot, invalid};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::downloads::list::Download;
use crate::library::downloads::zip::Archive;
use crate::server::extract::Form;
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PullZipForm {
    /// The body of `POST /api/v1/pulls`, as JSON.
    pull: String,
    /// Name of the archive, without the extension. By default, it is the timeline's title.
    #[serde(default)]
    name: Option<String>,
    /// Download the pull even if some of its events are missing.
    #[serde(default)]
    partial: bool,
}

/// Download a pull as a ZIP archive
///
/// Request the pull with `POST /api/v1/pulls` first, and wait until it has finished. The archive
/// also has the pull list and an ASC MHL history. An interrupted download starts over. The node
/// interrupts it if a file doesn't match its hash.
#[utoipa::path(post, path = "/api/v1/pulls/zip", tag = "clips", operation_id = "download_pull_zip",
    request_body(content = PullZipForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, content_type = "application/zip"),
        (status = 409, body = Problem, description = "The pull is unfinished, or incomplete without `partial`"),
        (status = 422, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Form(form): Form<PullZipForm>,
) -> Result<Response, Error> {
    let request: NewPull = serde_json::from_str(&form.pull)
        .map_err(|error| invalid(format!("`pull` is not valid: {error}.")))?;
    let cut = Cut::of(&api, &access, &request).await?;
    let snapshot = Snapshot::take(&api, &access, &request, &cut).await?;
    let pull = snapshot.report(&api, &request, &cut);

    let Some(list) = pull.list_csv else {
        let detail = "The pull has not finished, or its files have expired. Start it again.";
        return Err(Error::conflict("pull_not_ready", detail));
    };
    if !pull.missing.is_empty() && !form.partial {
        let detail = format!(
            "The pull lacks {} of its events. Fix them, or accept a partial pull.",
            pull.missing.len()
        );
        return Err(Error::conflict("pull_incomplete", detail));
    }

    let files = snapshot.progress.into_iter().flat_map(|it| it.downloads);
    let files: Vec<Download> = files.chain([Download::text(LIST_NAME, list)]).collect();
    let name = form.name.or(pull.title).filter(|it| !it.trim().is_empty());

    let archive = Archive::new(&api, files.into()).with_history(&api);
    archive
        .send(&api, caller, name.as_deref().unwrap_or("Pull"))
        .await
}
