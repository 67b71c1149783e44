//! Serves downloads of several files: each as a list that a client saves, and as a ZIP archive.

mod card;
pub(crate) mod frames;
pub(crate) mod list;
mod request;
mod videos;
pub(crate) mod zip;

use api_types::library::download::{ArchiveSummary, DownloadList};
use api_types::problem::Problem;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use node_base::runtime::blocking;
use protocol::id::{CardId, VideoId};
use serde::Deserialize;

use self::card::CardFiles;
use self::list::{Download, List};
use self::videos::Selection;
use crate::access::permissions::Access;
use crate::editing::export::model::MediaFiles;
use crate::error::Error;
use crate::server::extract::{Form, Id, Json, Query};
use crate::state::Api;

/// Maximum size of the list of videos in bytes: about 200 000 ids.
pub(crate) const LIST_MAX_BYTES: usize = 8 << 20;

#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WantedArchive)]
pub(crate) struct VideosForm {
    /// Video ids, separated by commas.
    videos: String,
    /// Files to include: `originals` (the default) or `proxies`, the newest one of each video.
    #[serde(default)]
    #[schema(value_type = String)]
    media: MediaFiles,
    /// Include the files with this preset instead: edit proxies, review files or masters.
    #[serde(default)]
    preset: Option<String>,
    /// Name of the archive, without the extension.
    #[serde(default)]
    name: Option<String>,
    /// Only return the number and size of the files.
    #[serde(default)]
    summary: bool,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct LayoutQuery {
    /// Put different files with the same name into separate folders, so that an NLE doesn't link to
    /// the wrong one. This is the default; with `false`, they are numbered instead.
    #[param(nullable = false)]
    separate_names: Option<bool>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct CardQuery {
    /// Only the files in this folder of the card and in its subfolders, such as `Day 1/Interviews`.
    folder: Option<String>,
}

/// List the files of several videos to download
///
/// They have the same paths as in the ZIP archive of `POST /api/v1/archive`.
#[utoipa::path(post, path = "/api/v1/downloads", tag = "videos", params(LayoutQuery),
    request_body(content = VideosForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, body = DownloadList),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "None of the videos has the requested file")))]
pub(crate) async fn list_downloads(
    State(api): State<Api>,
    access: Access,
    Query(layout): Query<LayoutQuery>,
    Form(form): Form<VideosForm>,
) -> Result<Json<DownloadList>, Error> {
    let (list, _) = Box::pin(list_of(&api, access, &layout, &form)).await?;
    Ok(Json(list.body()))
}

/// Download the files of several videos as a ZIP archive
///
/// Files from a camera card are placed in a folder named after the card, under their original
/// paths. The original of a spanned recording includes all of its `parts`, and an image sequence is
/// a folder of frames.
/// Files that are unfinished or can't be read are listed in `MISSING FILES.txt`, and the header
/// `Reelmesh-Missing-Files` has their number. Stills and audio files need no proxy. Outdated files
/// are included, and listed in `OUTDATED FILES.txt`.
#[utoipa::path(post, path = "/api/v1/archive", tag = "videos", params(LayoutQuery),
    request_body(content = VideosForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, body = ArchiveSummary, description = "With `summary`; otherwise the archive (`application/zip`)"),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "None of the videos has the requested file"),
        (status = 422, body = Problem)))]
pub(crate) async fn of_videos(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(layout): Query<LayoutQuery>,
    Form(form): Form<VideosForm>,
) -> Result<Response, Error> {
    let (list, summary) = Box::pin(list_of(&api, access, &layout, &form)).await?;
    if form.summary {
        return Ok(Json(summary).into_response());
    }
    zip::send(&api, caller, form.name.as_deref().unwrap_or("videos"), list).await
}

/// Download a ZIP archive, without a summary
///
/// The same as `POST /api/v1/archive` without `summary`. Use it in generated clients, which expect
/// one type of response for each operation.
#[utoipa::path(post, path = "/api/v1/archive.zip", tag = "videos", params(LayoutQuery),
    request_body(content = VideosForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, content_type = "application/zip"),
        (status = 409, body = Problem, description = "None of the videos has the requested file")))]
pub(crate) async fn download_zip(
    api: State<Api>,
    caller: Caller,
    access: Access,
    Query(layout): Query<LayoutQuery>,
    Form(form): Form<VideosForm>,
) -> Result<Response, Error> {
    if form.summary {
        return Err(Error::bad_query("For a summary, use POST /api/v1/archive."));
    }
    of_videos(api, caller, access, Query(layout), Form(form)).await
}

/// List the files of a card to download
///
/// They have their exact paths on the card. The frames of its image sequences are included.
#[utoipa::path(get, path = "/api/v1/cards/{id}/downloads", tag = "cards",
    params(("id" = CardId, Path), CardQuery),
    responses((status = 200, body = DownloadList), (status = 404, body = Problem)))]
pub(crate) async fn list_card_downloads(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<CardId>,
    Query(query): Query<CardQuery>,
) -> Result<Json<DownloadList>, Error> {
    let card = CardFiles::of(&api, &access, id, query.folder.as_deref()).await?;
    Ok(Json(card.list(&api).await?.body()))
}

/// Download all files of a card as a ZIP archive
///
/// The files are placed in a folder named after the card, under their original paths, with the
/// frames of its image sequences. Files of the uploaded folder that are missing, can't be read or are
/// in projects that you can't see are listed in `MISSING FILES.txt`, and the header
/// `Reelmesh-Missing-Files` has the number of its entries.
#[utoipa::path(get, path = "/api/v1/cards/{id}/archive", tag = "cards",
    params(("id" = CardId, Path), CardQuery),
    responses((status = 200, content_type = "application/zip"), (status = 404, body = Problem)))]
pub(crate) async fn of_card(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<CardId>,
    Query(query): Query<CardQuery>,
) -> Result<Response, Error> {
    let mut card = CardFiles::of(&api, &access, id, query.folder.as_deref()).await?;
    request::assign_paths(&mut card.files);

    let title = card.title.clone();
    zip::send(&api, caller, &title, card.list(&api).await?).await
}

/// Responds with the frames of an image sequence. The caller records the download.
pub(super) async fn zip_of_sequence(api: &Api, id: VideoId) -> Result<Response, Error> {
    let file = api.catalog.read(|catalog| {
        let video = catalog.video(id).filter(|video| video.blob.is_some())?;
        Some(videos::original(catalog, video))
    });
    let mut files = vec![file.ok_or_else(|| Error::original_not_found(id))?];
    request::assign_paths(&mut files);

    let name = files[0].name.clone();
    let list = request::look_up(api, files).await?;
    Ok(zip::Archive::new(api, list).respond(api, &name).await)
}

async fn list_of(
    api: &Api,
    access: Access,
    layout: &LayoutQuery,
    form: &VideosForm,
) -> Result<(List, ArchiveSummary), Error> {
    let videos: Result<Vec<VideoId>, _> = form.videos.split(',').map(str::parse).collect();
    let videos = videos.map_err(|error| {
        Error::bad_query(format!("The `videos` parameter is invalid: {error}."))
    })?;
    let media = form
        .preset
        .as_ref()
        .map_or(form.media, |_| MediaFiles::Proxies);
    let selection = Selection {
        videos,
        media,
        preset: form.preset.clone(),
        has_separate_names: layout.separate_names.unwrap_or(true),
    };

    let catalog = api.catalog.read(Catalog::clone);
    let (chosen, access) = blocking(move || (selection.choose(&catalog, &access), access)).await;
    let chosen = chosen?;
    if chosen.files.is_empty() {
        return Err(Error::no_files(match (media, &form.preset) {
            (MediaFiles::Originals, _) => "None of these videos has finished uploading.",
            (_, None) => "None of these videos has a finished edit proxy.",
            (_, Some(_)) => "None of these videos has a finished file with this preset.",
        }));
    }

    let mut list = request::look_up(api, chosen.files).await?;
    let originals: Vec<VideoId> = list
        .files
        .iter()
        .filter_map(Download::original_of)
        .collect();
    // A master counts as an original.
    api.catalog.read(|catalog| {
        let mut ids = originals.iter();
        ids.try_for_each(|id| access.check(catalog, Permission::DownloadOriginal, *id))
    })?;

    let parts = originals
        .iter()
        .filter(|id| chosen.parts.contains(id))
        .count();
    let unavailable = list.missing.iter().map(|it| it.name.clone()).collect();
    list.missing.extend(chosen.unfinished);
    let summary = ArchiveSummary {
        files: (list.files.len() - parts) as u64,
        parts: parts as u64,
        size_bytes: list.files.iter().map(|file| file.size_bytes).sum(),
        unavailable,
        missing: list.missing.clone(),
        outdated: list.outdated_paths(),
    };
    Ok((list, summary))
}
