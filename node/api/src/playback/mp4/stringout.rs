//! Downloads the file of a rendered string-out, or saves it as a video.

use std::time::Duration;

use api_types::library::video::Video;
use api_types::problem::Problem;
use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::colour_transform::{ColourTransform, SetColourTransform, TransformScope};
use catalog::editing::stringout::render::Rendered;
use catalog::editing::stringout::timeline::Timeline;
use catalog::playback::DeliveryCommand;
use node_base::runtime::{join, spawn};
use node_ingest::upload::generated::GeneratedFile;
use protocol::id::StringoutId;
use tracing::warn;

use super::layout::Layout;
use super::source::Source;
use crate::access::authenticate::Owner;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::video;
use crate::server::extract::{Id, Json};
use crate::state::Api;
use crate::upload::tus;
use crate::view::damage;

/// How long a request waits for the copy. Shorter than the timeouts of common clients and proxies.
const COPY_WAIT: Duration = Duration::from_secs(5);

/// Download a rendered string-out
#[utoipa::path(get, path = "/api/v1/stringouts/{id}/download", tag = "stringouts",
    params(("id" = StringoutId, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "video/mp4"),
        (status = 206, content_type = "video/mp4"),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The string-out is not rendered"),
        (status = 416, body = Problem)))]
pub(crate) async fn download_stringout(
    State(api): State<Api>,
    Id(id): Id<StringoutId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (timeline, rendered) = find(&api, id)?;
    super::of_timeline(&api, &timeline, rendered, &headers).await
}

/// Save a rendered string-out as a video
///
/// The file is added to the string-out's project like an upload. If it is large, the video is still
/// `uploading` when the request returns. If the copy then fails, the video is removed.
#[utoipa::path(post, path = "/api/v1/stringouts/{id}/video", tag = "stringouts",
    params(("id" = StringoutId, Path)),
    responses(
        (status = 201, body = Video),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The string-out is not rendered"),
        (status = 413, body = Problem),
        (status = 507, body = Problem)))]
pub(crate) async fn save_stringout_as_video(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    owner: Option<Extension<Owner>>,
    Id(id): Id<StringoutId>,
) -> Result<Response, Error> {
    let (timeline, rendered) = find(&api, id)?;
    let project = access.project(&api.catalog, Some(timeline.project))?;
    let caller = caller.in_project(api.catalog.node(), project);
    let uploads = api.uploads.clone();
    let uploads = uploads.ok_or_else(|| Error::only_renders(None))?;
    let damaged = api.catalog.read(|catalog| {
        let spans = damage::damaged_items(catalog, &timeline, &rendered.pieces);
        (!spans.is_empty()).then_some(spans)
    });

    // The task continues if the client disconnects.
    let task = spawn(async move {
        let layout = Layout::of(&api, Source::of_timeline(&api, &timeline, rendered)).await?;
        let size_bytes = layout.size_bytes();
        let file = GeneratedFile {
            filename: super::filename(&timeline.name),
            size_bytes,
            owner: owner.map(|Extension(Owner(owner))| owner),
        };
        let bytes = layout.stream(api.edge.clone(), 0..size_bytes);
        let imported = Box::pin(uploads.import_generated(caller, file, bytes, COPY_WAIT));
        Ok(match imported.await {
            Ok(id) => {
                // The sources' LUTs are baked in, so the project's LUT must not be applied again.
                let no_lut = SetColourTransform {
                    of: TransformScope::Video(id),
                    colour_transform: Some(ColourTransform::Off),
                };
                let command = Command::SetColourTransform(no_lut);
                if let Err(error) = api.catalog.propose(Caller::Node, command).await {
                    warn!(video = %id, %error, "cannot turn off the LUT of a saved string-out");
                }

                if let Some(spans) = damaged {
                    let command = Command::Delivery(DeliveryCommand::InheritDamage(id, spans));
                    if let Err(error) = api.catalog.propose(Caller::Node, command).await {
                        warn!(video = %id, %error, "cannot record the damage of a saved string-out");
                    }
                }
                (StatusCode::CREATED, Json(video::shown(&api, id)?)).into_response()
            }
            // The sender is this node, which has failed to read a segment.
            Err(node_ingest::upload::Error::Gone(why)) => {
                return Err(node_storage::edge::Error::Unavailable(why.into()).into());
            }
            Err(error) => tus::error_response(error),
        })
    });
    join::<Result<Response, Error>>(task).await
}

fn find(api: &Api, id: StringoutId) -> Result<(Timeline, Rendered), Error> {
    let timeline = crate::editing::stringout::timeline(api, id)?;
    let rendered = api.catalog.read(|catalog| catalog.rendered(&timeline));
    let rendered = rendered.ok_or_else(|| {
        let detail = "The string-out has not been rendered since it was last changed. Render it, and try again when it is ready.";
        Error::conflict("stringout_not_rendered", detail)
    })?;
    Ok((timeline, rendered))
}
