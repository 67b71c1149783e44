//! Serves videos and string-outs as plain MP4 files, which are remuxed from their segments.

mod layout;
mod source;
pub(crate) mod stringout;

use std::sync::Arc;

use api_types::problem::Problem;
use axum::body::Body;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use catalog::editing::stringout::render::Rendered;
use catalog::editing::stringout::timeline::Timeline;
use protocol::id::VideoId;
use serde::Deserialize;

use crate::error::Error;
use crate::server::extract::{Id, Query};
use crate::server::immutable::{self, Answer, Meta};
use crate::state::Api;
use layout::Layout;
pub(crate) use layout::Layouts;
use source::Source;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct Mp4Query {
    /// A rendition's name, such as `720p`. Defaults to the largest complete H.264 rendition.
    pub(crate) rendition: Option<String>,
}

/// Download a video as an MP4 file
///
/// The file is remuxed from a rendition without re-encoding. It has the audio track that plays by
/// default, and the video's start timecode.
#[utoipa::path(get, path = "/api/v1/videos/{id}/mp4", tag = "videos",
    params(("id" = VideoId, Path), Mp4Query, ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "video/mp4"),
        (status = 206, content_type = "video/mp4"),
        (status = 400, body = Problem, description = "The video has no such rendition"),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The rendition is incomplete, or the file is a still image"),
        (status = 416, body = Problem)))]
pub(crate) async fn download_mp4(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(query): Query<Mp4Query>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    of_video(&api, id, query.rendition.as_deref(), &headers).await
}

/// Responds with the MP4 file of a video, or with the range that `headers` request.
pub(crate) async fn of_video(
    api: &Api,
    id: VideoId,
    rendition: Option<&str>,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let (source, name) = api.catalog.read(|it| Source::of_video(it, id, rendition))?;
    Ok(respond(api, Layout::of(api, source).await?, &name, headers))
}

/// Like [`of_video`], for a rendered timeline.
pub(crate) async fn of_timeline(
    api: &Api,
    timeline: &Timeline,
    rendered: Rendered,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let layout = Layout::of(api, Source::of_timeline(api, timeline, rendered)).await?;
    Ok(respond(api, layout, &timeline.name, headers))
}

fn respond(api: &Api, layout: Arc<Layout>, name: &str, headers: &HeaderMap) -> Response {
    let meta = Meta {
        size_bytes: layout.size_bytes(),
        content_type: "video/mp4",
        cache_control: immutable::REVALIDATE,
        etag: &layout.etag,
    };
    match immutable::answer(headers, &meta) {
        Answer::Ready(response) => response,
        Answer::Body(mut response, range) => {
            *response.body_mut() = Body::from_stream(layout.stream(api.edge.clone(), range));
            immutable::set_filename(&mut response, &filename(name));
            response
        }
    }
}

fn filename(name: &str) -> String {
    let stem = name.strip_suffix(".mp4").unwrap_or(name);
    protocol::name::fitted(&stem.replace(['/', '\\'], "_"), ".mp4")
}
