//! Serves `/api/v1/videos/{id}/grade`: the ASC CDL of one video.

use api_types::editing::file::Impact;
use api_types::problem::Problem;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::editing::grade::SetGrade;
use catalog::library::video::Video;
use media::interchange::cdl;
use media::interchange::read::Place;
use media::interchange::read::grades::Grades;
use node_base::runtime::blocking;
use protocol::grade::Cdl;
use protocol::id::VideoId;
use serde::Deserialize;

use super::impact;
use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::server::immutable;
use crate::state::Api;

/// Set the grade of a video
///
/// The grade is an ASC CDL, which is applied before the video's LUT or view. Numbers are rounded to
/// six decimal places. An image sequence is rendered again, and so are the proxies that have a LUT.
/// Approvals stay. The response is `null` for a grade that changes nothing.
#[utoipa::path(put, path = "/api/v1/videos/{id}/grade", tag = "videos",
    params(("id" = VideoId, Path)), request_body = Cdl,
    responses((status = 200, body = Option<Cdl>), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn set_grade(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(grade): Json<Cdl>,
) -> Result<Json<Option<Cdl>>, Error> {
    let grade = grade.checked().map_err(|error| unusable("grade", &error))?;
    set(&api, caller, video, grade).await.map(Json)
}

/// Count the rendered files that setting a grade would make outdated
#[utoipa::path(post, path = "/api/v1/videos/{id}/grade/estimate", tag = "videos",
    params(("id" = VideoId, Path)), request_body = Cdl,
    responses((status = 200, body = Impact), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn estimate_grade(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(grade): Json<Cdl>,
) -> Result<Json<Impact>, Error> {
    let grade = grade.checked().map_err(|error| unusable("grade", &error))?;
    stem_and_grade(&api, video)?;

    let grade = Some(grade).filter(|grade| *grade != Cdl::IDENTITY);
    let command = SetGrade { video, grade }.into();
    impact::of(&api, caller, vec![command]).await.map(Json)
}

/// Remove the grade of a video
#[utoipa::path(delete, path = "/api/v1/videos/{id}/grade", tag = "videos",
    params(("id" = VideoId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn remove_grade(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
) -> Result<StatusCode, Error> {
    set(&api, caller, video, Cdl::IDENTITY).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportQuery {
    /// The ID, clip name or reel of the grade to use.
    #[serde(default)]
    name: Option<String>,
    /// Only return the file's grade, and leave the video unchanged.
    #[serde(default)]
    dry_run: bool,
}

/// Set the grade of a video from a file
///
/// The body is a `.cdl`, `.cc` or `.ccc` file, an EDL or an ALE. If it has different grades, the one
/// that is named after the video or the start of its name is used.
#[utoipa::path(post, path = "/api/v1/videos/{id}/grade/import", tag = "videos",
    params(("id" = VideoId, Path), ImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 200, body = Option<Cdl>), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn import_grade(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Query(query): Query<ImportQuery>,
    body: Bytes,
) -> Result<Json<Option<Cdl>>, Error> {
    let is_dry_run = query.dry_run;
    let (stem, _) = stem_and_grade(&api, video)?;
    let own = api
        .catalog
        .read(|all| all.video(video).map(|it| place(all, it)));
    let own = own.unwrap_or_default();
    let select = move || Grades::parse(&body, None)?.select(query.name.as_deref(), &stem, &own);
    let grade = blocking(select).await;
    let grade = grade.map_err(|error| unusable("file", &error))?;
    if is_dry_run {
        return Ok(Json(Some(grade).filter(|it| *it != Cdl::IDENTITY)));
    }
    set(&api, caller, video, grade).await.map(Json)
}

#[derive(Debug, Clone, Copy, Default, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
enum GradeFormat {
    #[default]
    Cdl,
    Cc,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExportQuery {
    /// `cdl` (the default) or `cc`.
    #[serde(default)]
    #[param(inline)]
    format: GradeFormat,
}

/// Download the grade of a video as a file
///
/// For a video without a grade, the file changes nothing.
#[utoipa::path(get, path = "/api/v1/videos/{id}/grade/export", tag = "videos",
    params(("id" = VideoId, Path), ExportQuery),
    responses((status = 200, content_type = "application/xml"), (status = 404, body = Problem)))]
pub(crate) async fn export_grade(
    State(api): State<Api>,
    Id(video): Id<VideoId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Error> {
    let (stem, grade) = stem_and_grade(&api, video)?;
    let grade = grade.unwrap_or(Cdl::IDENTITY);
    let (extension, text) = match query.format {
        GradeFormat::Cdl => ("cdl", cdl::decision_list(&stem, &grade)),
        GradeFormat::Cc => ("cc", cdl::correction(&stem, &grade)),
    };
    let filename = format!("{stem}.{extension}");
    Ok(immutable::document("application/xml", &filename, text))
}

/// The known folders and the fields of a video, which tell shots with the same name apart.
pub(super) fn place(catalog: &Catalog, video: &Video) -> Place {
    let mut folders = catalog.folders_of(video);
    folders.extend(video.sequence().map(|sequence| sequence.folder.clone()));
    Place::new(folders, &video.fields)
}

fn stem_and_grade(api: &Api, id: VideoId) -> Result<(String, Option<Cdl>), Error> {
    let found = api
        .catalog
        .read(|catalog| catalog.video(id).map(|it| (it.stem(), it.grade())));
    found.ok_or_else(|| Error::video_not_found(id))
}

async fn set(api: &Api, caller: Caller, video: VideoId, grade: Cdl) -> Result<Option<Cdl>, Error> {
    stem_and_grade(api, video)?;
    let grade = Some(grade).filter(|grade| *grade != Cdl::IDENTITY);
    let command = SetGrade { video, grade };
    api.catalog.propose(caller, command.into()).await?;
    Ok(grade)
}

pub(super) fn unusable(what: &str, reason: &dyn std::fmt::Display) -> Error {
    Error::bad_request(
        "bad_grade",
        format!("This {what} cannot be used: {reason}."),
    )
}
